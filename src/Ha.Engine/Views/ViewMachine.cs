using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>The embedded engine's membership protocol as a pure state machine, without clock or network access. Each
/// engine announces in heartbeats which peers it receives. When the peers in two-way contact agree, one of them creates
/// a view and the others install it. <see cref="OrderMachine"/> orders the messages of a view.</summary>
/// <remarks>
/// <para>Views commit nothing, and different nodes may be in overlapping views. Safety comes from the epochs and
/// majorities of the replication layer. This layer guarantees only unique view IDs, one message order per view, and
/// that any loss ends in a new view.</para>
/// <para>A view's ID contains its leader's random process ID and a counter, so it is never reused. Otherwise a delayed
/// message of an old view could be accepted in a new one.</para>
/// <para>A view contains only daemons with two-way contact to the leader. A member behind a one-way link could
/// otherwise stay in the view without being able to take part.</para>
/// <para>A peer whose contact keeps breaking is excluded for a while; see <see cref="FlapRules"/>.</para>
/// <para>The leader waits until its contacts agree, or for a short timeout. Otherwise one failure would cause a series
/// of views, each of which starts a new epoch.</para>
/// <para>A daemon never reinstalls a view that it has left, because it has missed that view's messages. It reports the
/// view as broken instead.</para>
/// <para>If the engine's own thread was paused, the pause is not counted against its peers. Otherwise it would declare
/// them failed before reading their waiting heartbeats.</para>
/// <para>A host whose kernel responds stays in the view's host list after its daemon exits, so a daemon restart is not
/// treated as a host failure. A host whose daemon hangs is dropped after a longer timeout, so that it is fenced.</para>
/// <para>A silent peer whose fence device reports it as powered off counts as failed at once; see
/// <see cref="SilenceRules"/>.</para>
/// <para>A refused connection shows that a host is up only if its last known daemon closed its connections in an
/// orderly way. A firewall, or another machine at the same address, also sends TCP resets, and would delay the
/// failover.</para>
/// <para>A view is quorate if its hosts have a majority of the votes. One of two nodes is quorate only after it has
/// seen both, like corosync's two_node with wait_for_all. Otherwise two nodes that boot without a link would both be
/// quorate.</para>
/// </remarks>
public static class ViewMachine
{
    /// <summary>Returns the initial state of an engine that has received no heartbeats.</summary>
    public static ViewState Start(LinkMember self, ValueList<LinkNode> nodes, TimeSpan now) => new()
    {
        Self = self,
        Nodes = nodes,
        StartedAt = now,
        NextHeartbeatAt = now,
        Mutual = [self],
    };

    /// <summary>Processes one input and returns the new state and the effects, which the caller must perform in
    /// order.</summary>
    public static (ViewState Next, ImmutableArray<ViewEffect> Effects) Step(
        ViewConfig config, ViewState state, ViewInput input, TimeSpan now)
    {
        var effects = new List<ViewEffect>();

        // After a pause, or behind a long queue, the overdue tick comes first. Any other input could expire the peers
        // whose heartbeats are still unread. A multicast is exempt, because its caller has checked CanSend.
        if (input is not (ViewInput.TimePassed or ViewInput.Multicast or ViewInput.Leave)
            && now - state.NextHeartbeatAt >= config.HeartbeatInterval / 2)
        {
            state = OnTime(config, state, now, effects);
        }

        var next = input switch
        {
            ViewInput.Received { Message: EngineMessage.Heartbeat heartbeat } received =>
                received.From == heartbeat.Sender.NodeId
                ? OnHeartbeat(config, state, heartbeat, now, effects) : state,
            ViewInput.Received { Message: EngineMessage.OrderRequest request } received => EvaluateIfBroken(
                config, state, OrderMachine.OnOrderRequest(state, received.From, request, effects), now, effects),
            ViewInput.Received { Message: EngineMessage.Order order } received => EvaluateIfBroken(
                config, state, OrderMachine.OnOrder(state, received.From, order, effects), now, effects),
            ViewInput.Received { Message: EngineMessage.PoweredOff off } =>
                Evaluate(config, SilenceRules.OnPoweredOff(config, state, off, now), now, effects),
            ViewInput.ReportedOff off =>
                Evaluate(config, SilenceRules.OnReportedOff(config, state, off, now, effects), now, effects),
            ViewInput.Multicast multicast => OrderMachine.OnMulticast(state, multicast.Bytes, effects),
            ViewInput.MembersKnown known => Evaluate(config, state with { Members = known.Members }, now, effects),
            ViewInput.HostAnswered answered => OnHostProbeReply(config, state, answered, now, effects),
            ViewInput.DaemonExited ended => OnDaemonExited(config, state, ended.Daemon, now, effects),
            ViewInput.NodesChanged changed => OnNodes(config, state, changed.Nodes, now, effects),
            ViewInput.Leave => Leave(state, effects),
            ViewInput.TimePassed => OnTime(config, state, now, effects),
            _ => state,
        };
        return (next, [.. effects]);
    }

    /// <summary>Returns true if the two-node rule applies. Learners do not count, so adding one to a pair does not end
    /// its failover.</summary>
    public static bool IsTwoNode(ValueList<LinkNode> nodes) =>
        nodes.Count == 2 || nodes.Count(node => node.Votes > 0) == 2;

    /// <summary>Returns the time of the next timeout, which is no later than the next heartbeat.</summary>
    public static TimeSpan DueAt(ViewConfig config, ViewState state)
    {
        var due = state.NextHeartbeatAt;
        var suspectAfter = config.SuspectAfter(state.Nodes.Count);
        foreach (var (_, peer) in state.Peers)
        {
            due = Earlier(state, Earlier(state, due, peer.At + config.LostAfter), peer.At + suspectAfter);
        }

        foreach (var (_, answeredAt) in state.Alive)
        {
            due = Earlier(state, due, answeredAt + suspectAfter);
        }

        due = state.DisagreesSince is { } since ? Earlier(state, due, since + config.AgreementTimeout) : due;
        due = state.View is null ? Earlier(state, due, state.StartedAt + config.AgreementTimeout) : due;
        return state.Broken is null ? due : Earlier(state, due, state.MadeAt + config.RepairInterval);
    }

    // Returns the earlier deadline, ignoring one that had already passed at the last evaluation.
    private static TimeSpan Earlier(ViewState state, TimeSpan due, TimeSpan other) =>
        other > state.EvaluatedAt && other < due ? other : due;

    private static ViewState OnHeartbeat(
        ViewConfig config, ViewState state, EngineMessage.Heartbeat heartbeat, TimeSpan now, List<ViewEffect> effects)
    {
        var node = heartbeat.Sender.NodeId;
        var before = state.Peers.GetValueOrDefault(node);
        if (node == state.Self.NodeId || state.Nodes.All(known => known.NodeId != node)
            || (before?.Heartbeat.Sender == heartbeat.Sender && before.Heartbeat.Number >= heartbeat.Number))
        {
            return state;
        }

        if (heartbeat.IsLeaving)
        {
            return OnDaemonExited(config, state, heartbeat.Sender, now, effects);
        }

        var updated = state with
        {
            Peers = state.Peers.SetItem(node, new Peer(heartbeat, now)),
            Stalled = state.Stalled.Remove(node),
            ReportedOff = state.ReportedOff.Remove(node),
        };
        if (before?.Heartbeat.Sender == heartbeat.Sender && SilenceRules.IsGap(config, now - before.At))
        {
            updated = SilenceRules.WithNearMiss(updated, node, now - before.At, now);
            return Evaluate(config, OrderMachine.CheckCount(updated, heartbeat), now, effects);
        }

        var next = OrderMachine.CheckCount(updated, heartbeat);
        return before is not null && before.Heartbeat.HasSameContent(heartbeat) && next.Broken == state.Broken
            ? next : Evaluate(config, next, now, effects);
    }

    /// <summary>Reevaluates the view if <see cref="OrderMachine"/> has just marked it as broken because a message was
    /// lost.</summary>
    private static ViewState EvaluateIfBroken(
        ViewConfig config, ViewState before, ViewState next, TimeSpan now, List<ViewEffect> effects) =>
        next.Broken == before.Broken ? next : Evaluate(config, next, now, effects);

    private static ViewState OnHostProbeReply(
        ViewConfig config, ViewState state, ViewInput.HostAnswered answered, TimeSpan now, List<ViewEffect> effects)
    {
        if (answered.IsDaemonGone
            && (state.Peers.ContainsKey(answered.Node) || state.Stalled.ContainsKey(answered.Node)))
        {
            return state;
        }

        var next = state with
        {
            Alive = state.Alive.SetItem(answered.Node, now),
            ReportedOff = state.ReportedOff.Remove(answered.Node),
        };
        return state.Alive.ContainsKey(answered.Node) ? next : Evaluate(config, next, now, effects);
    }

    private static ViewState OnDaemonExited(
        ViewConfig config, ViewState state, LinkMember daemon, TimeSpan now, List<ViewEffect> effects) =>
        state.Peers.GetValueOrDefault(daemon.NodeId)?.Heartbeat.Sender == daemon || state.Stalled.ContainsKey(
            daemon.NodeId)
            ? Evaluate(
                config,
                state with
                {
                    Peers = state.Peers.Remove(daemon.NodeId),
                    Alive = state.Alive.SetItem(daemon.NodeId, now),
                    Stalled = state.Stalled.Remove(daemon.NodeId),
                },
                now,
                effects)
            : state;

    private static ViewState OnNodes(
        ViewConfig config, ViewState state, ValueList<LinkNode> nodes, TimeSpan now, List<ViewEffect> effects)
    {
        effects.Add(new ViewEffect.Publish(new LinkEvent.NodesRead(nodes, IsTwoNode(nodes))));
        bool IsKnown(uint number) => nodes.Any(node => node.NodeId == number);
        var next = state with
        {
            Nodes = nodes,
            Peers = state.Peers.RemoveRange(state.Peers.Keys.Where(node => !IsKnown(node))),
            Alive = state.Alive.RemoveRange(state.Alive.Keys.Where(node => !IsKnown(node))),
            Stalled = state.Stalled.RemoveRange(state.Stalled.Keys.Where(node => !IsKnown(node))),

            // Quorum is computed only when a view is installed, so the leader forces a new view after the node list
            // changes.
            Broken = state.IsLeading ? state.View!.Ring : state.Broken,
        };
        return Evaluate(config, next, now, effects);
    }

    private static ViewState Leave(ViewState state, List<ViewEffect> effects)
    {
        var heartbeat = HeartbeatOf(state) with { IsLeaving = true, LedView = null };
        effects.AddRange(Others(state).Select(node => new ViewEffect.Send(node.NodeId, heartbeat)));
        return state with { HeartbeatNumber = heartbeat.Number };
    }

    // Handles a timer tick. If the tick is late, this engine was paused and has unread heartbeats, so the peers'
    // timestamps are moved forward by the delay.
    private static ViewState OnTime(ViewConfig config, ViewState state, TimeSpan now, List<ViewEffect> effects)
    {
        var late = now - DueAt(config, state);
        var next = late < config.HeartbeatInterval / 2 ? state : state with
        {
            Peers = state.Peers.ToImmutableSortedDictionary(
                peer => peer.Key, peer => peer.Value with { At = NotAfter(peer.Value.At + late, now) }),
            Alive = state.Alive.ToImmutableSortedDictionary(host => host.Key, host => NotAfter(host.Value + late, now)),
            Stalled = state.Stalled.ToImmutableSortedDictionary(
                host => host.Key, host => NotAfter(host.Value + late, now)),
        };
        return Evaluate(config, SilenceRules.AfterOwnPause(config, next, late, now), now, effects);
    }

    private static TimeSpan NotAfter(TimeSpan at, TimeSpan now) => at < now ? at : now;

    // Evaluates the current state: expires silent peers, chooses the leader, creates or installs a view, and sends
    // heartbeats.
    private static ViewState Evaluate(ViewConfig config, ViewState before, TimeSpan now, List<ViewEffect> effects)
    {
        Must.Hold(!before.Peers.ContainsKey(before.Self.NodeId));
        var state = FlapRules.Update(config, ExpirePeers(config, before, now), now);
        var mutual = state.Peers.Values.Where(state.IsMutual).Select(peer => peer.Heartbeat.Sender)
            .Append(state.Self).Order().ToValueList();
        var isAgreed = state.Peers.Values.All(peer => !state.IsMutual(peer) || peer.Heartbeat.Mutual == mutual);
        state = state with
        {
            Mutual = mutual,
            HasSeenAll = state.HasSeenAll
                || state.Nodes.All(node => node.Votes == 0 || mutual.Any(member => member.NodeId == node.NodeId)),
            DisagreesSince = isAgreed ? null : state.DisagreesSince ?? now,
            EvaluatedAt = now,
        };
        state = SilenceRules.Publish(config, state, now, effects);

        // Choose a leader once all peers report the same two-way contacts, or once they have disagreed for too long. A
        // newly started engine waits briefly for peers before it forms a view alone.
        var isReady = isAgreed ? state.View is not null || mutual.Count > 1 || state.Nodes.Count == 1
                || now - state.StartedAt >= config.AgreementTimeout
            : now - state.DisagreesSince >= config.AgreementTimeout;
        if (isReady)
        {
            state = state with { Leader = LeaderChecks.Choose(state, isAgreed) };
            state = state.Leader == state.Self ? Lead(config, state, now, effects) : Follow(state, effects);
        }

        return SendHeartbeat(config, state, now, effects);
    }

    private static ViewState ExpirePeers(ViewConfig config, ViewState state, TimeSpan now)
    {
        var lost = state.Peers.Where(peer => now - peer.Value.At >= config.LostAfter).ToList();
        var silent = state.Alive.Where(host => now - host.Value >= config.LostAfter
            || (state.Stalled.TryGetValue(host.Key, out var lastHeartbeatAt)
                && now - lastHeartbeatAt >= config.StalledAfter))
            .Select(host => host.Key).ToList();
        return lost.Count + silent.Count == 0 ? state : state with
        {
            Peers = state.Peers.RemoveRange(lost.Select(peer => peer.Key)),
            Alive = state.Alive.RemoveRange(silent),
            Stalled = state.Stalled.SetItems(lost.Select(peer => KeyValuePair.Create(peer.Key, peer.Value.At))),
        };
    }

    /// <summary>On the leader, creates a new view if the members or hosts have changed, or if a message was lost in the
    /// current view.</summary>
    private static ViewState Lead(ViewConfig config, ViewState state, TimeSpan now, List<ViewEffect> effects)
    {
        var hosts = LeaderChecks.HostsOf(state);
        var isSame = state.IsLeading && state.View!.Members == state.Mutual && state.View.Hosts == hosts;
        if (isSame && (state.View!.Ring != state.Broken || now - state.MadeAt < config.RepairInterval))
        {
            return state;
        }

        // Nodes that join a large cluster at about the same time share one view. A loss takes effect at once, and so
        // does the last missing node.
        if (state.IsLeading && state.Nodes.Count > EngineTiming.SmallCluster && state.View!.Ring != state.Broken
            && state.Mutual.Count < state.Nodes.Count
            && now - state.MadeAt < config.HeartbeatInterval * (state.Nodes.Count / 4)
            && state.View.Members.All(state.Mutual.Contains) && state.View.Hosts.All(hosts.Contains))
        {
            return state;
        }

        var count = state.ViewsMade + 1;
        return Install(
            state with { ViewsMade = count, MadeAt = now },
            new View(View.IdOf(state.Self, count), state.Mutual, hosts),
            effects);
    }

    private static ViewState Follow(ViewState state, List<ViewEffect> effects)
    {
        if (state.Leader is not { } leader || state.Peers[leader.NodeId].Heartbeat.LedView is not { } view
            || view.Ring == state.View?.Ring || !view.Members.Contains(state.Self))
        {
            return state;
        }

        // This daemon left the view earlier and has missed messages, so it reports the view as broken instead of
        // rejoining it.
        return state.Left.TryGetValue(leader.NodeId, out var left) && left == view.Ring
            ? state with { Broken = view.Ring }
            : OrderMachine.DeliverBuffered(Install(state, view, effects), effects);
    }

    // Installs a view. The quorum event comes first, so that the replica never combines the new members with the
    // previous ring.
    private static ViewState Install(ViewState state, View view, List<ViewEffect> effects)
    {
        Must.Hold(view.Members.Contains(state.Self));
        var votes = LeaderChecks.VotesOf(state, view.Hosts);
        var isQuorate = votes * 2 > state.Nodes.Sum(node => node.Votes)
            || (IsTwoNode(state.Nodes) && state.HasSeenAll && votes > 0);
        effects.Add(new ViewEffect.Publish(new LinkEvent.QuorumChanged(view.Ring, isQuorate, view.Hosts)));
        effects.Add(new ViewEffect.Publish(new LinkEvent.MembersChanged(view.Members, [], [])));
        effects.Add(new ViewEffect.Publish(new LinkEvent.RingChanged(view.Ring, view.Hosts)));
        return state with
        {
            View = view,
            Left = state.View is { } left ? state.Left.SetItem(left.Ring.Representative, left.Ring) : state.Left,
            Broken = null,
            Delivered = 0,
            Submitted = 0,
            Accepted = ImmutableSortedDictionary<uint, long>.Empty,
        };
    }

    // Sends a heartbeat if one is due or its contents have changed.
    private static ViewState SendHeartbeat(ViewConfig config, ViewState state, TimeSpan now, List<ViewEffect> effects)
    {
        var heartbeat = HeartbeatOf(state);
        var isDue = now >= state.NextHeartbeatAt;
        if (!isDue && state.LastHeartbeat is { } last && last.HasSameContent(heartbeat))
        {
            return state;
        }

        // While a large cluster starts, each new contact would otherwise cause a heartbeat between every two nodes.
        if (!isDue && state.Nodes.Count > EngineTiming.SmallCluster && state.LastHeartbeat is { } sent
            && OnlyAddsContacts(sent, heartbeat))
        {
            return state with { NextHeartbeatAt = NotAfter(state.NextHeartbeatAt, now + config.BatchDelay) };
        }

        foreach (var node in Others(state))
        {
            effects.Add(new ViewEffect.Send(node.NodeId, heartbeat));

            // A silent peer may have a hung daemon or a failed host. Probe the host's kernel to distinguish the two.
            if (isDue && !(state.Peers.TryGetValue(node.NodeId, out var peer) && state.IsMutual(peer)
                && now - peer.At < config.ProbeAfter(state.Nodes.Count))
                && !HasJustAnswered(config, state, node.NodeId, now))
            {
                effects.Add(new ViewEffect.ProbeHost(node.NodeId));
            }
        }

        return state with
        {
            HeartbeatNumber = heartbeat.Number,
            LastHeartbeat = heartbeat,
            NextHeartbeatAt = isDue ? now + config.HeartbeatInterval : state.NextHeartbeatAt,
        };
    }

    private static bool OnlyAddsContacts(EngineMessage.Heartbeat before, EngineMessage.Heartbeat after) =>
        before.Broken == after.Broken && before.LedView?.Ring == after.LedView?.Ring
        && before.Receives.All(after.Receives.Contains) && before.Mutual.All(after.Mutual.Contains)
        && before.Alive.All(host => after.Alive.Contains(host) || after.Mutual.Any(member => member.NodeId == host));

    private static bool HasJustAnswered(ViewConfig config, ViewState state, uint node, TimeSpan now) =>
        state.Alive.TryGetValue(node, out var answeredAt) && now - answeredAt < config.ProbePause(state.Nodes.Count);

    private static EngineMessage.Heartbeat HeartbeatOf(ViewState state) => new(
        state.Self, state.HeartbeatNumber + 1,
        state.Peers.Values.Select(peer => peer.Heartbeat.Sender).Where(state.IsAccepted).ToValueList(),
        state.Mutual,
        LeaderChecks.OtherLiveHosts(state), state.View?.Ring, state.IsLeading ? state.Delivered : state.Submitted,
        state.Broken,
        state.IsLeading && state.Leader == state.Self ? state.View : null, IsLeaving: false);

    private static IEnumerable<LinkNode> Others(ViewState state) =>
        state.Nodes.Where(node => node.NodeId != state.Self.NodeId);
}
