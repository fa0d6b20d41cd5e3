using System.Reflection;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Which build a node runs. It says so itself when it has joined, by an attribute that lasts as long as its
/// program: nodes of releases that know nothing of it keep it as any other.</summary>
internal static class NodeBuild
{
    private const string Attribute = "#ha-version";

    /// <summary>The version of this build, without the commit hash.</summary>
    public static string Version =>
        typeof(NodeBuild).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
            .Split('+')[0] ?? "0";

    /// <summary>The build that a node says it runs; empty where it says nothing.</summary>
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

    /// <summary>Why a change has to wait for an upgrade: a node of the first release, which says no build, stops at
    /// changes that it does not know. Null where it need not.</summary>
    public static string? TooOld(CibChange change, Cib cib) =>
        change is CibChange.SetTicket && OfFirstRelease(cib) is { } old
            ? $"{old} runs a version that knows no tickets: upgrade it first" : null;

    /// <summary>A member that runs the first release, or has not said yet what it runs; null for none.</summary>
    public static string? OfFirstRelease(Cib cib) => cib.Status.Nodes.FirstOrDefault(node =>
        node is { IsProcessUp: true, Join: "member" } && Of(node).Length == 0)?.Name;

    /// <summary>What this node has still to say of itself; null for nothing.</summary>
    public static CibChange? Due(ReplicaView view, string version) =>
        view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" } own && Of(own) != version
            ? new CibChange.SetAttribute(view.Self, Attribute, version, IsPermanent: false, "") : null;
}
