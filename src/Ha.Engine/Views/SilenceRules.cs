using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>Handles peers that are silent but do not count as failed yet: reports them, remembers their near misses,
/// and ends the wait for those that are powered off.</summary>
/// <remarks>
/// <para>A report that a host is off only shortens the wait. The host is still fenced before its resources start
/// elsewhere, so a wrong report can cost a reset, but cannot make a resource run twice.</para>
/// <para>Each node accepts the report only if the peer is silent for it too, and if the peer's kernel does not answer.
/// A guest that was paused for a live migration is "off" on its old hypervisor while it runs on the new one.</para>
/// </remarks>
public static class SilenceRules
{
    private const int MissedHeartbeats = 3;
    private const int MaxNearMissesPerNode = 16;

    private static readonly TimeSpan s_shortestSilence = TimeSpan.FromSeconds(2);

    /// <summary>Returns one problem for each member whose heartbeats are overdue. With a long <c>lost-after</c>, the
    /// status would otherwise be HEALTHY while a host is dead, or while a silent leader blocks all recovery.</summary>
    public static IEnumerable<PeerProblem> ProblemsOf(ViewConfig config, ViewState state, TimeSpan now) =>
        from node in state.Nodes
        where state.Peers.GetValueOrDefault(node.NodeId) is { } peer && state.IsMutual(peer)
            && now - peer.At >= s_shortestSilence && now - peer.At >= config.HeartbeatInterval * MissedHeartbeats
        select new PeerProblem(
            node.Name, PeerProblemKind.NoHeartbeat,
            $"{node.Name} has stopped sending heartbeats, and will count as failed after {config.LostAfter.TotalSeconds:0.#} s of silence (lost-after). "
            + "Until then, this status may be out of date, and configuration changes and the recovery of resources may be delayed.");

    /// <summary>Returns true if the time between two heartbeats is long enough to be recorded.</summary>
    internal static bool IsGap(ViewConfig config, TimeSpan length) =>
        length >= config.HeartbeatInterval * MissedHeartbeats;

    /// <summary>Records a silence that has ended. Earlier ones that are not longer can never be the longest again, and
    /// are dropped.</summary>
    internal static ViewState WithNearMiss(ViewState state, uint node, TimeSpan length, TimeSpan now)
    {
        var longer = state.NearMisses.Where(miss => miss.Node == node && miss.Length > length)
            .Take(MaxNearMissesPerNode - 1);
        return state with
        {
            NearMisses = [.. state.NearMisses.Where(miss => miss.Node != node), .. longer, new(node, length, now)],
        };
    }

    /// <summary>Records a pause of this daemon. If the peers may have counted it as failed, their hosts count as up
    /// for one more <c>lost-after</c>. One node of two would otherwise fence its healthy peer as soon as it resumed,
    /// because that peer's heartbeats no longer list it.</summary>
    internal static ViewState AfterOwnPause(ViewConfig config, ViewState state, TimeSpan length, TimeSpan now)
    {
        state = IsGap(config, length) ? WithNearMiss(state, state.Self.NodeId, length, now) : state;
        return length < config.LostAfter / 2 ? state : state with
        {
            Alive = state.Alive.SetItems(state.Peers.Keys.Select(node => KeyValuePair.Create(node, now))),
        };
    }

    /// <summary>Accepts this node's own report, unless a heartbeat has arrived since the query began, and passes it on
    /// to the other nodes.</summary>
    internal static ViewState OnReportedOff(
        ViewConfig config, ViewState state, ViewInput.ReportedOff report, TimeSpan now, List<ViewEffect> effects)
    {
        if (state.Nodes.FirstOrDefault(node => node.Name == report.Node) is not { NodeId: var target }
            || LastSignOf(config, state, target)?.Id != report.SilentAfter)
        {
            return state;
        }

        var message = new EngineMessage.PoweredOff(target, report.Devices);
        var next = OnPoweredOff(config, state, message, now);
        if (next.ReportedOff.ContainsKey(target))
        {
            effects.AddRange(next.Peers.Keys.Select(node => new ViewEffect.Send(node, message)));
        }

        return next;
    }

    /// <summary>Counts a host as failed, as if <c>lost-after</c> had passed.</summary>
    internal static ViewState OnPoweredOff(
        ViewConfig config, ViewState state, EngineMessage.PoweredOff report, TimeSpan now)
    {
        // This node may have received one heartbeat more than the node that asked.
        var node = report.Node;
        var silentSince = now - config.SuspectAfter(state.Nodes.Count) + config.HeartbeatInterval;
        var peer = state.Peers.GetValueOrDefault(node);
        var hasAnswered = state.Alive.TryGetValue(node, out var answeredAt);
        if ((peer is null && !hasAnswered) || peer?.At > silentSince || (hasAnswered && answeredAt > silentSince))
        {
            return state;
        }

        return state with
        {
            Peers = state.Peers.Remove(node),
            Alive = state.Alive.Remove(node),
            Stalled = peer is null ? state.Stalled : state.Stalled.SetItem(node, peer.At),
            ReportedOff = state.ReportedOff.SetItem(node, report.Devices),
        };
    }

    /// <summary>Forgets old near misses, and publishes the silences if they have changed.</summary>
    internal static ViewState Publish(ViewConfig config, ViewState state, TimeSpan now, List<ViewEffect> effects)
    {
        var silentSince = now - config.SuspectAfter(state.Nodes.Count);
        var isAnySilent = state.Nodes.Any(node => LastSignOf(config, state, node.NodeId)?.At <= silentSince);
        if (!isAnySilent && state is { Silences.IsEmpty: true, NearMisses.IsEmpty: true, ReportedOff.IsEmpty: true })
        {
            return state;
        }

        // The peers behind one failed switch sent their last heartbeats up to one interval apart. They are published
        // together, so that this node does not take itself for part of a majority.
        silentSince += isAnySilent ? config.HeartbeatInterval * 1.25 : TimeSpan.Zero;
        var recent = state.NearMisses.Where(miss => now - miss.EndedAt < PeerSilence.RememberedFor).ToValueList();
        var silences = state.Nodes
            .Select(node => new PeerSilence(node.Name)
            {
                SilentAfter = LastSignOf(config, state, node.NodeId) is { } sign && sign.At <= silentSince
                    ? sign.Id : null,
                Longest = recent.FirstOrDefault(miss => miss.Node == node.NodeId)?.Length ?? TimeSpan.Zero,
                ReportedOffBy = state.ReportedOff.GetValueOrDefault(node.NodeId, ""),
            })
            .Where(silence => silence != new PeerSilence(silence.Node))
            .ToValueList();
        if (silences != state.Silences)
        {
            effects.Add(new ViewEffect.Publish(new LinkEvent.SilencesChanged(silences)));
        }

        return state with { NearMisses = recent, Silences = silences };
    }

    // Returns a node's last heartbeat or, if it has no daemon, its kernel's last answer. A host that is switched off
    // often loses its daemon first. Returns null if the node counts as failed.
    private static (TimeSpan At, long Id)? LastSignOf(ViewConfig config, ViewState state, uint node)
    {
        if (state.Peers.TryGetValue(node, out var peer))
        {
            return (peer.At, peer.Heartbeat.Number);
        }

        return state.Alive.TryGetValue(node, out var answeredAt)
            ? (answeredAt + config.ProbePause(state.Nodes.Count), -answeredAt.Ticks) : null;
    }
}
