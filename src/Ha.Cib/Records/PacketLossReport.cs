using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A node's report of the peers to which the network loses so many packets that connections break.</summary>
public static class PacketLossReport
{
    /// <summary>True if the paths from a node to all other members lose packets, and a path between two of those does
    /// not. Two nodes can tell at which end the fault is only by a third party.</summary>
    public static bool IsAtFault(Cib cib, string node)
    {
        if (!cib.Status.Nodes.Any(state => PeersOf(state).Length > 0) || cib.Status.Find(node) is not { } own)
        {
            return false;
        }

        // The daemons keep leaving and joining meanwhile.
        var others = cib.Status.Nodes.Where(state => state.IsMember == true && state.Name != node).ToList();
        if (others is [var peer])
        {
            return IsLossy(own, peer) && ThirdPartyReport.Of(own) is { LosesPings: true }
                && ThirdPartyReport.Of(peer) is { Steady: not null, LosesPings: false, Answers: true }
                && PeersOf(peer).Contains(node);
        }

        return others.TrueForAll(other => IsLossy(own, other))
            && others.Exists(one => others.Exists(other => other.Name != one.Name && !IsLossy(one, other)));
    }

    /// <summary>Returns the members that report loss on their path to a node. Loss in one direction shows mostly at
    /// the sender.</summary>
    public static IEnumerable<string> ReportedBy(Cib cib, string node) => cib.Status.Nodes
        .Where(state => state.IsMember == true && PeersOf(state).Contains(node)).Select(state => state.Name);

    private static bool IsLossy(NodeState one, NodeState other) =>
        PeersOf(one).Contains(other.Name) || PeersOf(other).Contains(one.Name);

    private static string[] PeersOf(NodeState state) => AttributeKeys.PacketLoss.WordsOf(state);
}
