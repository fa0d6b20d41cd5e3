using System.Reflection;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Tracks which ha version each node runs. After joining, a node publishes its version in a transient node
/// attribute, which older releases store like any other attribute.</summary>
internal static class NodeBuild
{
    private const string Attribute = NodeVersions.Attribute;
    private const string RestartAttribute = "#ha-completes-restarts";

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

    /// <summary>Returns an error if a member's version is too old for this change; otherwise null. The first release of
    /// ha does not support ticket changes, and its daemon would stop on receiving one.</summary>
    public static string? VersionError(CibChange change, Cib cib) =>
        change is CibChange.SetTicket && FirstReleaseMember(cib) is { } old
            ? $"{old} runs a version of ha that does not support tickets. Upgrade {old} first." : null;

    /// <summary>Returns an error if a change adds a witness while a member runs a release that would start resources on
    /// it; otherwise null. Witnesses came with the same release as restart requests.</summary>
    public static string? WitnessError(Cib before, Cib after) =>
        Witnesses.Of(after.Configuration).Except(Witnesses.Of(before.Configuration)).Any()
        && before.Status.Nodes.FirstOrDefault(node => node is { IsProcessUp: true, Join: "member" }
            && node.Attributes.FindFirst(RestartAttribute) is null) is { } old
            ? $"{old.Name} runs a version of ha that does not support witnesses (nodes that only vote), or has just joined and not yet reported its version. Upgrade {old.Name} if necessary, and try again."
            : null;

    /// <summary>Returns an error if a change adds a storage fence device while a member runs a release that would
    /// neither unfence itself nor wait for the watchdog; otherwise null.</summary>
    public static string? UnfencingError(Cib before, Cib after) =>
        DeviceTargets.Enabled(after.Configuration).Any(StorageFencing.IsDevice)
        && !DeviceTargets.Enabled(before.Configuration).Any(StorageFencing.IsDevice)
        && before.Status.Nodes.FirstOrDefault(node => node is { IsProcessUp: true, Join: "member" }
            && node.Attributes.FindFirst(RestartAttribute) is null) is { } old
            ? "The configuration was refused, because its storage fence device needs unfencing on every node. "
                + $"{old.Name} runs a version of ha without unfencing, or has just joined and not yet reported its version. Upgrade {old.Name} if necessary, and try again."
            : null;

    /// <summary>Returns the name of a member that has published no version, or null if there is none. Such a member
    /// either runs the first release of ha, which never publishes one, or has only just joined.</summary>
    public static string? FirstReleaseMember(Cib cib) => cib.Status.Nodes.FirstOrDefault(node =>
        node is { IsProcessUp: true, Join: "member" } && Of(node).Length == 0)?.Name;

    /// <summary>Returns the change that publishes this node's version. Returns null if that version is already
    /// published, or if the node has not yet joined an active epoch.</summary>
    public static CibChange? PendingAnnouncement(ReplicaView view, string version) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own && Of(own) != version
            ? new CibChange.SetAttribute(view.Self, Attribute, version, IsPermanent: false, "") : null;

    /// <summary>True if every member can act on <see cref="RestartRequests"/> as the coordinator.</summary>
    public static bool CanCompleteRestarts(Cib cib) => cib.Status.Nodes
        .Where(node => node is { IsMember: true, Expected: "member" })
        .All(node => node.Attributes.FindFirst(RestartAttribute) is not null);

    /// <summary>Returns the change that publishes this host's time zone, or null if none is due.</summary>
    public static CibChange? PendingTimeZone(ReplicaView view) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own
        && ClusterTimeZone.OfHost is { } zone && own.Attributes.FindFirst(ClusterTimeZone.Attribute) is null
            ? new CibChange.SetAttribute(view.Self, ClusterTimeZone.Attribute, zone, IsPermanent: false, "") : null;

    /// <summary>Returns the change that publishes this node's support for restart requests, or null if none is
    /// due.</summary>
    public static CibChange? PendingRestartSupport(ReplicaView view) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own
        && own.Attributes.FindFirst(RestartAttribute) is null
            ? new CibChange.SetAttribute(view.Self, RestartAttribute, "true", IsPermanent: false, "") : null;
}
