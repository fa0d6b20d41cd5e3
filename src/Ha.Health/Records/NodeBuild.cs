using System.Reflection;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Records;

/// <summary>Tracks which ha version each node runs. After joining, a node publishes its version in a transient node
/// attribute, which older releases store like any other attribute.</summary>
internal static class NodeBuild
{
    /// <summary>The attribute by which releases without a feature level recognize level 2.</summary>
    public const string RestartAttribute = "#ha-completes-restarts";

    private const string Attribute = NodeVersions.Attribute;

    /// <summary>The version of this build, without the commit hash.</summary>
    public static string Version =>
        typeof(NodeBuild).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            .Split('+')[0] ?? "0";

    /// <summary>Returns the version that a node has published, or an empty string.</summary>
    public static string Of(NodeState? state)
    {
        foreach (var set in state is { IsProcessUp: true } ? state.Attributes : [])
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name == Attribute)
                {
                    return pair.Value ?? "";
                }
            }
        }

        return "";
    }

    /// <summary>Returns the change that publishes this node's version. Returns null if that version is already
    /// published, or if the node has not yet joined an active epoch.</summary>
    public static CibChange? PendingAnnouncement(ReplicaView view, string version) =>
        Pending(view, Attribute, version);

    /// <summary>Returns the next change that publishes something about this daemon, or null if none is due.</summary>
    /// <remarks>The time zone goes first, because it affects the first plan. The level precedes the attributes from
    /// which a lower one would be inferred.</remarks>
    public static CibChange? NextAnnouncement(ReplicaView view, string version) =>
        Pending(view, ClusterTimeZone.Attribute, ClusterTimeZone.OfHost)
        ?? Pending(view, FeatureLevels.Attribute, $"{FeatureLevels.Current}")
        ?? PendingAnnouncement(view, version)
        ?? Pending(view, RestartAttribute, "true")
        ?? FeatureLevels.PendingRise(view)
        ?? (view.IsCoordinator ? NewResources.PendingUpdate(view.Cib) : null);

    /// <summary>Returns the change that sets a transient attribute of this node. Returns null if the attribute has that
    /// value, or if the node has not yet joined an active epoch.</summary>
    public static CibChange? Pending(ReplicaView view, string name, string? value) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own
        && own.Attributes.FindFirst(name)?.Value != value
            && new CibChange.SetAttribute(view.Self, name, value, IsPermanent: false, "") is var change
            && (!view.IsRestricted || WitnessRules.MayPropose(view.Self, change)) ? change : null;
}
