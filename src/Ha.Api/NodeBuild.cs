using System.Reflection;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Tracks which ha version each node runs. After joining, a node publishes its version in a transient node
/// attribute, which older releases store like any other attribute.</summary>
internal static class NodeBuild
{
    private const string Attribute = "#ha-version";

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

    /// <summary>Returns an error if the change must wait for a rolling upgrade; otherwise null. The first release,
    /// which publishes no version, stops at a change type that it does not know.</summary>
    public static string? TooOld(CibChange change, Cib cib) =>
        change is CibChange.SetTicket && OfFirstRelease(cib) is { } old
            ? $"{old} runs a version that knows no tickets: upgrade it first" : null;

    /// <summary>Returns a member that runs the first release or has not published its version yet, or null if there is
    /// none.</summary>
    public static string? OfFirstRelease(Cib cib) => cib.Status.Nodes.FirstOrDefault(node =>
        node is { IsProcessUp: true, Join: "member" } && Of(node).Length == 0)?.Name;

    /// <summary>Returns the change that publishes this node's version, or null if none is needed or possible at
    /// present.</summary>
    public static CibChange? PendingAnnouncement(ReplicaView view, string version) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own && Of(own) != version
            ? new CibChange.SetAttribute(view.Self, Attribute, version, IsPermanent: false, "") : null;
}
