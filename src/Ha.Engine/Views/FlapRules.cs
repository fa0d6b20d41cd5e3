using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>How often the contact with one daemon broke recently.</summary>
/// <param name="Daemon">The daemon. A restarted daemon starts without a record.</param>
/// <param name="Breaks">The number of breaks.</param>
/// <param name="IsExcluded">True if the daemon's heartbeats do not count as contact.</param>
/// <param name="Until">The end of the exclusion or, if there is none, the time at which this record expires.</param>
public sealed record Flap(LinkMember Daemon, int Breaks, bool IsExcluded, TimeSpan Until)
{
    /// <summary>The time since which the excluded daemon has been outside this node's view, or null.</summary>
    public TimeSpan? AbsentSince { get; init; }
}

/// <summary>Excludes a peer for a while if the contact with it keeps breaking, like BGP's route flap damping.</summary>
/// <remarks>
/// <para>Every break and every return causes a new view. A path that passes heartbeats but drops large packets breaks
/// whenever a log is transferred, so no epoch would ever finish forming.</para>
/// <para>The exclusion applies to one link. If another member still has contact with the peer, that member leads the
/// view and relays the messages.</para>
/// <para>The view's leader is excluded at its first break, but only until a third node can have taken over from it.
/// Otherwise this node would go on sending all its messages over the link that has just broken, and its watchdog could
/// expire although the fault is the leader's.</para>
/// <para>An exclusion ends early if the peer has been absent for long and another member has brought it back into the
/// view. Otherwise the peer would depend on that one member, and be lost again if it failed.</para>
/// <para>A daemon excludes peers only while its remaining contacts have a majority of the votes. Otherwise it deletes
/// all records: the fault is probably on its own side, and an unreliable peer is better than no quorum.</para>
/// <para>One node of two never excludes the other. It keeps the record, to report the problem.</para>
/// </remarks>
public static class FlapRules
{
    private const int BreaksBeforeExclusion = 3;
    private const int MaxDoublings = 4;
    private const int AgreementsForNewLeader = 3;

    // Longer than the time that a host without a daemon gets before it is fenced, so that its resources can fail over.
    private static readonly TimeSpan s_shortestExclusion = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_startPerNode = TimeSpan.FromSeconds(4);

    /// <summary>Returns the length of a first exclusion, which is also how long a break is remembered. It lasts until
    /// every other node has had time to exclude the peer too.</summary>
    public static TimeSpan FirstExclusion(TimeSpan lostAfter, int nodes) =>
        TimeSpan.FromTicks(Math.Max(s_shortestExclusion.Ticks, lostAfter.Ticks * 2 * BreaksBeforeExclusion * nodes));

    /// <summary>Returns one problem for each excluded peer, and for the flapping peer of a two-node cluster.</summary>
    public static IEnumerable<PeerProblem> ProblemsOf(ViewState state)
    {
        foreach (var node in state.Nodes)
        {
            var advice = $"Check the network of {node.Name} for packet loss, and make sure that its MTU is at least 1280.";
            switch (state.Flaps.GetValueOrDefault(node.NodeId))
            {
                case { IsExcluded: true, Breaks: >= BreaksBeforeExclusion }:
                    yield return new PeerProblem(
                        node.Name, PeerProblemKind.LeftOut,
                        $"The connection to {node.Name} keeps breaking, so this node has suspended the connection and will retry later. {advice} To retry at once, restart ha on {node.Name}.");
                    break;
                case { Breaks: >= BreaksBeforeExclusion } when ViewMachine.IsTwoNode(state.Nodes):
                    yield return new PeerProblem(
                        node.Name, PeerProblemKind.LinkFlapping,
                        $"The connection to {node.Name} keeps breaking, which can block configuration changes and the recovery of resources. {advice}");
                    break;
            }
        }
    }

    /// <summary>Records the contacts that broke since <see cref="ViewState.Mutual"/> was computed, and starts and ends
    /// exclusions.</summary>
    internal static ViewState Update(ViewConfig config, ViewState state, TimeSpan now)
    {
        var flaps = state.Flaps;
        foreach (var (node, flap) in state.Flaps)
        {
            var isInView = state.View?.Members.Contains(flap.Daemon) is true;
            if (state.Peers.TryGetValue(node, out var peer) && peer.Heartbeat.Sender != flap.Daemon)
            {
                flaps = flaps.Remove(node);
            }
            else if (now >= flap.Until || (isInView && now - flap.AbsentSince >= PeriodOf(config, state) / 2))
            {
                flaps = flap.IsExcluded
                    ? flaps.SetItem(node, new Flap(flap.Daemon, flap.Breaks, false, now + PeriodOf(config, state)))
                    : flaps.Remove(node);
            }
            else if (flap.IsExcluded && isInView == flap.AbsentSince.HasValue)
            {
                flaps = flaps.SetItem(node, flap with { AbsentSince = isInView ? null : now });
            }
        }

        // While a large cluster starts, breaks come from the load and not from the network.
        var isStarting = state.Nodes.Count > EngineTiming.SmallCluster
            && now - state.StartedAt < s_startPerNode * state.Nodes.Count;
        foreach (var member in isStarting ? [] : state.Mutual)
        {
            if (IsBroken(state, member))
            {
                var breaks = (flaps.GetValueOrDefault(member.NodeId)?.Breaks ?? 0) + 1;
                flaps = flaps.SetItem(member.NodeId, RecordOf(config, state, member, breaks, now));
            }
        }

        var next = ReferenceEquals(flaps, state.Flaps) ? state : state with { Flaps = flaps };
        return flaps.IsEmpty || ViewMachine.IsTwoNode(state.Nodes) || HasMajority(next) ? next : next with
        {
            Flaps = ImmutableSortedDictionary<uint, Flap>.Empty,
        };
    }

    private static Flap RecordOf(ViewConfig config, ViewState state, LinkMember member, int breaks, TimeSpan now)
    {
        var counted = new Flap(member, breaks, IsExcluded: false, now + PeriodOf(config, state));
        if (ViewMachine.IsTwoNode(state.Nodes))
        {
            return counted;
        }

        if (breaks >= BreaksBeforeExclusion)
        {
            var factor = 1 << Math.Min(breaks - BreaksBeforeExclusion, MaxDoublings);
            return counted with { IsExcluded = true, Until = now + (PeriodOf(config, state) * factor) };
        }

        return state.View?.IsLedBy(member) is true
            ? counted with { IsExcluded = true, Until = now + (config.AgreementTimeout * AgreementsForNewLeader) }
            : counted;
    }

    private static TimeSpan PeriodOf(ViewConfig config, ViewState state) =>
        FirstExclusion(config.LostAfter, state.Nodes.Count);

    // A daemon that has exited or was replaced is not a broken contact.
    private static bool IsBroken(ViewState state, LinkMember member) =>
        state.Peers.TryGetValue(member.NodeId, out var peer)
            ? peer.Heartbeat.Sender == member && !peer.Heartbeat.Receives.Contains(state.Self)
            : state.Stalled.ContainsKey(member.NodeId);

    private static bool HasMajority(ViewState state) => 2 * LeaderChecks.VotesOf(
        state, state.Peers.Where(peer => state.IsMutual(peer.Value)).Select(peer => peer.Key).Append(state.Self.NodeId))
        > state.Nodes.Sum(node => node.Votes);
}
