using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>Chooses the leader of a view and determines which hosts are up. The view's leader orders the engine's
/// messages and need not be the leader of the epoch. A daemon's contacts are the peers with which it exchanges
/// heartbeats in both directions.</summary>
/// <remarks>
/// <para>The daemon whose contacts have the most votes becomes the leader. If a single link fails, a node that reaches
/// both ends then leads and relays their messages, so no node is excluded.</para>
/// <para>A tie goes to the daemon whose current view, if it leads one, has the most votes, and then to the lowest node
/// ID. Daemons with the same inputs therefore choose the same leader, and a returning node does not displace it.</para>
/// <para>While peers disagree about their contacts, the only candidates are this daemon and peers that already lead a
/// view. Otherwise this daemon could wait forever for a peer whose own leader it cannot reach.</para>
/// <para>A host counts as up if any member can reach it, even without a daemon. Otherwise a daemon restart would look
/// like a host failure and cause immediate fencing.</para>
/// <para>Unlike a Raft election, this choice needs no majority, and two leaders may exist at once. That is safe because
/// commits depend on epochs, not on views.</para>
/// </remarks>
internal static class LeaderChecks
{
    /// <summary>Returns the daemon that should lead the view: the one whose two-way contacts have the most votes. Ties
    /// go to the daemon that already leads the view with the most votes, and then to the lowest ID.</summary>
    /// <param name="state">This engine's state.</param>
    /// <param name="isAgreed">True if all peers in two-way contact report the same contacts, so all will choose the
    /// same leader. If false, peers that lead no view are skipped, because they follow a leader that this daemon may
    /// not reach.</param>
    public static LinkMember Choose(ViewState state, bool isAgreed)
    {
        var votes = state.Nodes.ToDictionary(node => node.NodeId, node => node.Votes);
        var best = RankOf(votes, state.Self, state.Mutual, state.IsLeading ? state.View : null);
        foreach (var (_, peer) in state.Peers)
        {
            var heartbeat = peer.Heartbeat;
            if (state.IsMutual(peer) && (isAgreed || heartbeat.LedView is not null)
                && RankOf(votes, heartbeat.Sender, heartbeat.Mutual, heartbeat.LedView) is var rank && rank.CompareTo(
                    best) > 0)
            {
                best = rank;
            }
        }

        return best.Member;
    }

    /// <summary>Returns the configured hosts that are up, with or without a running daemon. A host is up if this
    /// daemon, or a peer that exchanges heartbeats with it, can reach the host.</summary>
    public static ValueList<uint> HostsOf(ViewState state)
    {
        var hosts = new SortedSet<uint>(state.Mutual.Select(member => member.NodeId));
        hosts.UnionWith(OtherLiveHosts(state));
        foreach (var peer in state.Peers.Values.Where(state.IsMutual))
        {
            hosts.UnionWith(peer.Heartbeat.Mutual.Select(member => member.NodeId));
            hosts.UnionWith(peer.Heartbeat.Alive);
        }

        return hosts.Where(host => state.Nodes.Any(node => node.NodeId == host)).ToValueList();
    }

    /// <summary>Returns the hosts that are known to be up although their daemon is not in
    /// <see cref="ViewState.Mutual"/>. Either the host's kernel has responded, or its daemon's heartbeat shows that it
    /// can reach this node.</summary>
    public static ValueList<uint> OtherLiveHosts(ViewState state) => state.Alive.Keys
        .Concat(state.Peers.Where(peer => !state.IsMutual(peer.Value)
            && (peer.Value.Heartbeat.Receives.Contains(state.Self) || peer.Value.Heartbeat.Alive.Contains(
                state.Self.NodeId)))
            .Select(peer => peer.Key))
        .Distinct().Order().ToValueList();

    /// <summary>Returns the sum of the given nodes' votes.</summary>
    public static int VotesOf(ViewState state, IEnumerable<uint> nodes) =>
        nodes.Sum(number => state.Nodes.FirstOrDefault(node => node.NodeId == number)?.Votes ?? 0);

    private static Rank RankOf(
        Dictionary<uint, int> votes, LinkMember member, ValueList<LinkMember> contacts, View? led) =>
        new(VotesOf(votes, contacts), VotesOf(votes, led?.Members ?? []), member);

    private static int VotesOf(Dictionary<uint, int> votes, ValueList<LinkMember> members)
    {
        var sum = 0;
        foreach (var member in members)
        {
            sum += votes.GetValueOrDefault(member.NodeId);
        }

        return sum;
    }

    private readonly record struct Rank(int ContactVotes, int LedVotes, LinkMember Member) : IComparable<Rank>
    {
        public int CompareTo(Rank other) =>
            ContactVotes != other.ContactVotes ? ContactVotes.CompareTo(other.ContactVotes)
            : LedVotes != other.LedVotes ? LedVotes.CompareTo(other.LedVotes)
            : other.Member.CompareTo(Member);
    }
}
