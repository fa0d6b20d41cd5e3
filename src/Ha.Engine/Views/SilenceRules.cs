using Ha.Actors.Messaging;

namespace Ha.Engine.Views;

/// <summary>Reports peers that are silent but do not count as failed yet. With a long <c>lost-after</c>, the status
/// would otherwise be HEALTHY while a host is dead, or while a silent leader blocks all recovery.</summary>
public static class SilenceRules
{
    private const int MissedHeartbeats = 3;

    private static readonly TimeSpan s_shortestSilence = TimeSpan.FromSeconds(2);

    /// <summary>Returns one problem for each member whose heartbeats are overdue.</summary>
    public static IEnumerable<PeerProblem> ProblemsOf(ViewConfig config, ViewState state, TimeSpan now) =>
        from node in state.Nodes
        where state.Peers.GetValueOrDefault(node.NodeId) is { } peer && state.IsMutual(peer)
            && now - peer.At >= s_shortestSilence && now - peer.At >= config.HeartbeatInterval * MissedHeartbeats
        select new PeerProblem(
            node.Name, PeerProblemKind.NoHeartbeat,
            $"{node.Name} has stopped sending heartbeats, and will count as failed after {config.LostAfter.TotalSeconds:0.#} s of silence ('lost-after' in nodes.conf). "
            + "Until then, this status may be out of date, and configuration changes and the recovery of resources may be delayed.");
}
