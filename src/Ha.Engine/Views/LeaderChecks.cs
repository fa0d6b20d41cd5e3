using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>Who leads, and which hosts are alive.</summary>
internal static class LeaderChecks
{
    /// <summary>Whoever hears most votes leads: with one broken cable it is somebody who hears both ends of it. Among
    /// equals it is the one who leads most already, then the lowest number.</summary>
    /// <param name="state">What this program knows.</param>
    /// <param name="isAgreed">All who hear each other see the same: then each of them chooses the same one, whether it
    /// leads already or not. Else one who leads nobody follows somebody whom this program may not hear.</param>
    public static LinkMember Choose(ViewState state, bool isAgreed)
    {
        var best = RankOf(state, state.Self, state.Mutual, state.IsLeading ? state.View : null);
        foreach (var (_, peer) in state.Peers)
        {
            var hello = peer.Hello;
            if (state.IsMutual(peer) && (isAgreed || hello.Led is not null)
                && RankOf(state, hello.Sender, hello.Mutual, hello.Led) is var rank && rank.CompareTo(best) > 0)
            {
                best = rank;
            }
        }

        return best.Member;
    }

    /// <summary>Hosts that are alive: one that answers any member is not lost, whatever became of its
    /// program.</summary>
    public static ValueList<uint> HostsOf(ViewState state)
    {
        var hosts = new SortedSet<uint>(state.Mutual.Select(member => member.NodeId));
        hosts.UnionWith(AliveBeside(state));
        foreach (var peer in state.Peers.Values.Where(state.IsMutual))
        {
            hosts.UnionWith(peer.Hello.Mutual.Select(member => member.NodeId));
            hosts.UnionWith(peer.Hello.Alive);
        }

        return hosts.Where(host => state.Nodes.Any(node => node.NodeId == host)).ToValueList();
    }

    /// <summary>Hosts that this program reaches, beside those of the programs that it is together with: their kernel
    /// answers, or the way is open in both directions to a program that is in no view with it.</summary>
    public static ValueList<uint> AliveBeside(ViewState state) => state.Alive.Keys
        .Concat(state.Peers.Where(peer => !state.IsMutual(peer.Value)
            && (peer.Value.Hello.Heard.Contains(state.Self) || peer.Value.Hello.Alive.Contains(state.Self.NodeId)))
            .Select(peer => peer.Key))
        .Distinct().Order().ToValueList();

    /// <summary>Votes of these nodes.</summary>
    public static int VotesOf(ViewState state, IEnumerable<uint> nodes) =>
        nodes.Sum(number => state.Nodes.FirstOrDefault(node => node.NodeId == number)?.Votes ?? 0);

    private static Rank RankOf(ViewState state, LinkMember member, ValueList<LinkMember> heard, View? led) => new(
        VotesOf(state, heard.Select(other => other.NodeId)),
        led is null ? 0 : VotesOf(state, led.Members.Select(other => other.NodeId)), member);

    private readonly record struct Rank(int Heard, int Led, LinkMember Member) : IComparable<Rank>
    {
        public int CompareTo(Rank other) =>
            Heard != other.Heard ? Heard.CompareTo(other.Heard)
            : Led != other.Led ? Led.CompareTo(other.Led)
            : other.Member.CompareTo(Member);
    }
}
