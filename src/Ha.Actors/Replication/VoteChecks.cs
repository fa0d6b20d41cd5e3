using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The quorum rules for forming an epoch and committing an entry. Safety depends on these counts; the engine's
/// quorum flag only decides whether a formation is attempted.</summary>
/// <remarks>
/// <para>Votes come from the committed configuration, and from the engine's node list only until there is one. The
/// engine's settings can differ between hosts, and its two-node mode gives both sides of a partition quorum. The
/// configuration changes by one vote at a time, so old and new majorities overlap (Raft's single-server membership
/// change).</para>
/// <para>An epoch needs more than half of all votes. Any two majorities share a node, so each epoch includes a node
/// that holds all earlier commits.</para>
/// <para>Exactly half of the votes suffice if every other voter is fenced or has shut down cleanly. This lets one node
/// of two continue. An entry in such an epoch needs the acknowledgment of every member, so any later majority still
/// includes a node that holds it. With a witness store, <see cref="ClaimRules"/> apply instead.</para>
/// <para>A fenced node's vote is never counted for its peers. The fenced node could reboot and form a second majority
/// with a node that has a stale log, which would lose committed entries. Less than half therefore continues only on an
/// administrator's word; see <see cref="LastHostRules"/>.</para>
/// <para>A node that lost its log is a learner, and its promise does not count. It could otherwise complete a majority
/// that lacks the entries it once acknowledged. The exception is a formation in which every voter has promised and one
/// still has its log, because no absent node can then hold more.</para>
/// <para>A node that cannot write its log may declare itself stopped only if a present voter's log is at least as up to
/// date. Otherwise the epoch would start without the newest committed entries. For half of the votes, its fence basis
/// must also name none of them. It cannot erase that basis, and could continue from its older log once it can write
/// again.</para>
/// <para>A node that is still joining does not count as cleanly shut down. Otherwise its peer would continue alone
/// while the joining node is running.</para>
/// </remarks>
internal static class VoteChecks
{
    /// <summary>Returns the votes of each voter by name, from the committed configuration, or from the engine's node
    /// list if no nodes are configured yet.</summary>
    public static ValueMap<int> Voters(ReplicaState state) =>
        state.Log.Cib.Configuration.Nodes.Any(node => node.Kind == NodeKind.Member)
            ? state.Log.Cib.Configuration.Nodes
                .Where(node => node.Kind == NodeKind.Member)
                .ToValueMap(node => node.Name, node => node.Votes)
            : state.Nodes.ToValueMap(node => state.NameOf(node.NodeId), node => node.Votes);

    /// <summary>Returns the smallest number of votes that is more than half of the total.</summary>
    public static int Quorum(ReplicaState state) => (Total(state) / 2) + 1;

    /// <summary>Returns the sum of the given nodes' votes.</summary>
    public static int Votes(ReplicaState state, IEnumerable<uint> nodes)
    {
        var votes = 0;
        foreach (var node in nodes)
        {
            votes += VotesOf(state, state.NameOf(node));
        }

        return votes;
    }

    // VotesOf and Total run for every acknowledgment, so they avoid allocations once nodes are configured.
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

    /// <summary>Returns true if these nodes may form an epoch. They need a majority, or exactly half of the votes with
    /// all other voters in the fence basis. Half is safe even if the fenced nodes reboot at once: they cannot form a
    /// majority without one of these nodes, so every later epoch includes this epoch's commits.</summary>
    public static bool MayForm(ReplicaState state, IReadOnlyCollection<uint> nodes, ValueList<BasisEntry> fenceBasis)
    {
        var (proven, latest) = VotesOfLog(state);
        fenceBasis = ClaimRules.EffectiveBasis(state, fenceBasis);
        if (!HasVotesToForm(proven, nodes, fenceBasis))
        {
            return false;
        }

        // Other nodes may know that the latest change is committed. Half of the votes on one side of that change need
        // not share a node with a majority on the other side.
        var added = Total(latest) - Total(proven);
        return added == 0 || (added > 0 && Votes(proven, nodes) >= Quorum(proven))
            || HasVotesToForm(latest, nodes, fenceBasis);
    }

    /// <summary>Returns true if these nodes have at least half of the votes, also if the log's uncommitted changes
    /// take effect.</summary>
    public static bool MayFence(ReplicaState state, IReadOnlyCollection<uint> nodes) =>
        IsAtLeastHalf(state, Votes(state, nodes))
        && VotesOfLog(state).Latest is var latest && IsAtLeastHalf(latest, Votes(latest, nodes));

    private static bool HasVotesToForm(
        ReplicaState state, IReadOnlyCollection<uint> nodes, ValueList<BasisEntry> fenceBasis)
    {
        var own = Votes(state, nodes);
        if (own >= Quorum(state))
        {
            return true;
        }

        if (!IsAtLeastHalf(state, own))
        {
            return LastHostRules.AreOthersConfirmed(state, nodes, fenceBasis);
        }

        return fenceBasis.AssumedOff is null
            ? Missing(state, nodes, fenceBasis).IsEmpty : UnfencedPairRules.MayFormAlone(state, nodes, fenceBasis);
    }

    // A node may hold several changes of votes without knowing that any is committed. A change names the revision that
    // it was computed from, which proves that the previous one is committed. Counting with older votes would be unsafe,
    // because majorities overlap only across one change.
    private static (ReplicaState Proven, ReplicaState Latest) VotesOfLog(ReplicaState state)
    {
        var (latest, proven) = (state.Log.Cib, state.Log.Cib);
        foreach (var entry in state.Log.Entries.Skip((int)(state.Log.CommitIndex - state.Log.SnapshotIndex)))
        {
            if (entry.TryRead(out var change, out _) && change is CibChange.SetConfiguration set
                && CibChanges.Apply(latest, set) is { IsRefused: false } applied)
            {
                (proven, latest) = (set.ExpectedRevision is null ? proven : latest, applied.Cib);
            }
        }

        ReplicaState With(Cib cib) =>
            cib.Revision == state.Log.Cib.Revision ? state : state with { Log = state.Log with { Cib = cib } };
        var hasVoters = proven.Configuration.Nodes.Any(node => node.Kind == NodeKind.Member);
        return (With(proven), With(hasVoters ? latest : proven));
    }

    /// <summary>Returns true if there is a fence basis and the members can form an epoch with it. A formation is then
    /// attempted even if the engine reports no quorum.</summary>
    public static bool MayFormWithFenceBasis(ReplicaState state, ValueList<LinkMember> members) =>
        !state.Log.Meta.FenceBasis.IsEmpty
        && MayForm(state, [.. members.Select(member => member.NodeId)], state.Log.Meta.FenceBasis);

    /// <summary>Returns true if <paramref name="votes"/> is positive and at least half of the total.</summary>
    public static bool IsAtLeastHalf(ReplicaState state, int votes) => votes > 0 && votes * 2 >= Total(state);

    /// <summary>Returns the nodes that can take part in an epoch, and the learners among them, whose promises do not
    /// count. A learner is a node that has lost its log, or that has never been in an epoch although others have. The
    /// second case is needed because a wiped disk looks like a new one.</summary>
    public static (List<uint> Able, ValueList<uint> Learners) ClassifyMembers(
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

    /// <summary>Returns true if these nodes include every voter and <paramref name="isKnown"/> is true, meaning that at
    /// least one of them still has its log. They may then form an epoch even if too many are learners, because no
    /// absent node can have a newer log. For the final check, pass the nodes that promised: a node that is present but
    /// never promises may have the newest log.</summary>
    public static bool HasAllVoters(ReplicaState state, List<uint> nodes, bool isKnown) =>
        isKnown && Missing(state, nodes, []).IsEmpty;

    /// <summary>Returns true if an entry that these nodes have on disk is committed: they have a majority of all votes,
    /// or they are all the members of the epoch. The second case applies to an epoch that formed with half of the
    /// votes.</summary>
    public static bool IsCommitted(ReplicaState state, List<uint> persisted, ReplicaPhase.Working working) =>
        Votes(state, persisted) >= Quorum(state) || IsAckedByAll(state, persisted, working);

    // Returns true if all members of the epoch have acknowledged. Until the epoch's first entry is committed, its
    // members are the nodes that adopted the base.
    private static bool IsAckedByAll(ReplicaState state, List<uint> persisted, ReplicaPhase.Working working)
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

    /// <summary>Returns the nodes that shut down cleanly and have not returned, according to the whole log including
    /// uncommitted entries. They run no resources. A node that is in the middle of joining is excluded.</summary>
    public static IEnumerable<string> CleanlyLeft(ReplicaState state) =>
        CommitMachine.CibWithUncommitted(state).Status.Nodes
            .Where(node => node is { Expected: "down", IsProcessUp: false, Join: "down" })
            .Select(node => node.Name);

    /// <summary>Returns the nodes that cannot write their log and report that they have stopped all resources. A node
    /// is included only if one of the voters has a log at least as up to date. Otherwise an epoch without that node
    /// could lose committed entries.</summary>
    public static IEnumerable<string> StoppedWithoutDisk(
        ReplicaState state, ImmutableSortedDictionary<uint, ClusterMessage.Status> statuses, List<uint> voters) =>
        statuses
            .Where(status => status.Value.Disk == DiskState.Failed
                && status.Value.FenceBasis.HasStopped(state.NameOf(status.Key))
                && !MayBeExcludedBy(state, voters, status.Value.FenceBasis)
                && voters.Any(voter => IsAtLeastAsUpToDate(statuses[voter].Log, status.Value.Log)))
            .Select(status => state.NameOf(status.Key));

    /// <summary>Returns true if another node's fence basis may let it form an epoch that has none of these nodes. That
    /// is impossible if they are a majority.</summary>
    public static bool MayBeExcludedBy(ReplicaState state, List<uint> nodes, ValueList<BasisEntry> fenceBasis) =>
        Votes(state, nodes) < Quorum(state)
        && nodes.Select(state.NameOf).Any(name => VotesOf(state, name) > 0
            && (fenceBasis.HasStopped(name) || fenceBasis.Has(Absence.Claimed, name)));

    public static bool IsAtLeastAsUpToDate(LogPosition own, LogPosition other) =>
        own.Epoch > other.Epoch || (own.Epoch == other.Epoch && own.Index >= other.Index);

    /// <summary>Returns the voters that are neither among these nodes nor in the fence basis.</summary>
    public static ValueList<string> Missing(
        ReplicaState state, IEnumerable<uint> nodes, ValueList<BasisEntry> fenceBasis)
    {
        var names = nodes.Select(state.NameOf).ToHashSet(StringComparer.Ordinal);
        return Voters(state)
            .Where(voter => voter.Value > 0 && !names.Contains(voter.Key) && !fenceBasis.HasStopped(voter.Key))
            .Select(voter => voter.Key)
            .ToValueList();
    }
}
