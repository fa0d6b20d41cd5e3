using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Counting votes. The engine's quorum flag says whether it is worth trying; what is committed rests on this.
/// </summary>
internal static class VoteChecks
{
    /// <summary>Votes of every voter by name: of the committed configuration, or of the engine's node list while there
    /// is
    /// none.</summary>
    public static ValueMap<int> Voters(ReplicaState state) =>
        state.Log.Cib.Configuration.Nodes.Any(node => node.Kind == NodeKind.Member)
            ? state.Log.Cib.Configuration.Nodes
                .Where(node => node.Kind == NodeKind.Member)
                .ToValueMap(node => node.Name, node => node.Votes)
            : state.Nodes.ToValueMap(node => state.NameOf(node.NodeId), node => node.Votes);

    /// <summary>More than half of all votes.</summary>
    public static int Quorum(ReplicaState state) => (Total(state) / 2) + 1;

    /// <summary>Votes of these nodes.</summary>
    public static int Votes(ReplicaState state, IEnumerable<uint> nodes)
    {
        var votes = 0;
        foreach (var node in nodes)
        {
            votes += VotesOf(state, state.NameOf(node));
        }

        return votes;
    }

    // These two are asked at each word of each disk, so they build nothing.
    private static int VotesOf(ReplicaState state, string name)
    {
        var isConfigured = false;
        foreach (var node in state.Log.Cib.Configuration.Nodes)
        {
            isConfigured |= node.Kind == NodeKind.Member;
            if (node.Kind == NodeKind.Member && node.Name == name)
            {
                return node.Votes;
            }
        }

        return isConfigured ? 0 : Voters(state).GetValueOrDefault(name);
    }

    private static int Total(ReplicaState state)
    {
        var (total, isConfigured) = (0, false);
        foreach (var node in state.Log.Cib.Configuration.Nodes)
        {
            isConfigured |= node.Kind == NodeKind.Member;
            total += node.Kind == NodeKind.Member ? node.Votes : 0;
        }

        return isConfigured ? total : Voters(state).Values.Sum();
    }

    /// <summary>True when these nodes may form an epoch: they have a majority; or exactly half of the votes, and every
    /// other voter is confirmed harmless. Those may be up again at once: with half of the votes they cannot form
    /// anything without one of these, so every later epoch knows what this one committed.</summary>
    public static bool MayForm(ReplicaState state, IReadOnlyCollection<uint> nodes, ValueList<string> fenceBasis)
    {
        var own = Votes(state, nodes);
        return own >= Quorum(state) || (IsHalf(state, own) && Missing(state, nodes, fenceBasis).IsEmpty);
    }

    /// <summary>True when the engine lacks quorum, and every vote that is missing here is vouched for: then it is worth
    /// trying all the same.</summary>
    public static bool IsVouchedFor(ReplicaState state, ValueList<LinkMember> members) =>
        !state.Log.Meta.FenceBasis.IsEmpty
        && MayForm(state, [.. members.Select(member => member.NodeId)], state.Log.Meta.FenceBasis);

    /// <summary>True for at least half of all votes.</summary>
    public static bool IsHalf(ReplicaState state, int votes) => votes > 0 && votes * 2 >= Total(state);

    /// <summary>Who can be in an epoch, and whose promises do not count: nodes whose disk was lost, and nodes without
    /// any epoch where others have one (a wiped disk looks like a new one). Every majority that counts is one of disks
    /// that remember.</summary>
    public static (List<uint> Able, ValueList<uint> Learners) WhoCounts(
        ReplicaState state, ImmutableSortedDictionary<uint, ClusterMessage.Status> statuses)
    {
        var able = statuses.Where(status => status.Value.Disk != DiskState.Failed).ToList();
        var nodes = able.Select(status => status.Key).ToList();
        var isKnown = statuses.Values.Any(status => status.Log.Epoch > 0);
        var learners = able
            .Where(status => status.Value.Disk == DiskState.Lost || (isKnown && status.Value.Log.Epoch == 0))
            .Select(status => status.Key)
            .ToValueList();
        return (nodes, learners);
    }

    /// <summary>True when all voters are among these, and one of them remembers an epoch: nobody else can know more, so
    /// they may form one though too many have lost their disks. It holds only for those who have promised: who is here
    /// and does not answer in the end may be the one that knows.</summary>
    public static bool IsEveryone(ReplicaState state, List<uint> nodes, bool isKnown) =>
        isKnown && Missing(state, nodes, []).IsEmpty;

    /// <summary>True when what these members have on disk is committed: a majority of all votes, or, in an epoch that
    /// rests
    /// on confirmed fencing, every member.</summary>
    public static bool IsCommitted(ReplicaState state, List<uint> persisted, ReplicaPhase.Working working) =>
        Votes(state, persisted) >= Quorum(state) || IsWithAll(state, persisted, working);

    // Before the epoch has begun its members are those that have its base.
    private static bool IsWithAll(ReplicaState state, List<uint> persisted, ReplicaPhase.Working working)
    {
        if (working.Start is not { } start)
        {
            return working.Adopted.All(persisted.Contains);
        }

        foreach (var (node, _) in working.Promises)
        {
            if (!persisted.Contains(node) && IsMember(start, state.NameOf(node)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool IsMember(CibChange.StartEpoch start, string name)
    {
        foreach (var member in start.Members)
        {
            if (member.Node == name)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Nodes that left cleanly and did not come back, as the log says to its end: they run nothing. Who is
    /// joining is no such node, though it has not reported yet.</summary>
    public static IEnumerable<string> CleanlyLeft(ReplicaState state) =>
        CommitMachine.BaseState(state).Status.Nodes
            .Where(node => node is { Expected: "down", IsProcessUp: false, Join: "down" })
            .Select(node => node.Name);

    /// <summary>Nodes that cannot write their log and say that they have stopped everything. Their word counts where
    /// one of these voters has all that they had: an epoch without the log that knows the most would lose what was
    /// committed.
    /// </summary>
    public static IEnumerable<string> StoppedWithoutDisk(
        ReplicaState state, ImmutableSortedDictionary<uint, ClusterMessage.Status> statuses, List<uint> voters) =>
        statuses
            .Where(status => status.Value.Disk == DiskState.Failed
                && status.Value.FenceBasis.Contains(state.NameOf(status.Key))
                && voters.Any(voter => HasAllOf(statuses[voter].Log, status.Value.Log)))
            .Select(status => state.NameOf(status.Key));

    private static bool HasAllOf(LogPosition own, LogPosition other) =>
        own.Epoch > other.Epoch || (own.Epoch == other.Epoch && own.Index >= other.Index);

    /// <summary>Voters that are not among these nodes and not known to be harmless.</summary>
    public static ValueList<string> Missing(ReplicaState state, IEnumerable<uint> nodes, ValueList<string> fenceBasis)
    {
        var names = nodes.Select(state.NameOf).ToHashSet(StringComparer.Ordinal);
        return Voters(state)
            .Where(voter => voter.Value > 0 && !names.Contains(voter.Key) && !fenceBasis.Contains(voter.Key))
            .Select(voter => voter.Key)
            .ToValueList();
    }
}
