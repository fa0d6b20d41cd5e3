using System.Collections.Immutable;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The replication protocol as a pure state machine, without clock, disk or network access. It adds durable
/// commits to the engine's ordered multicast. Start reading here: <see cref="FormationMachine"/> forms an epoch,
/// <see cref="AdoptionMachine"/> brings the members to one log, and <see cref="CommitMachine"/> replicates
/// changes.</summary>
/// <remarks>
/// <para>In Raft's terms, an epoch is a term, a promise is a vote, and the proposer of an epoch becomes its leader.
/// Unlike in Raft, the engine detects failures, every view change starts a new epoch, and logs are repaired only while
/// an epoch forms. The protocol is modeled in tests/Ha.Simulation.Tests/commit.pml.</para>
/// <para>A change is committed when members with a majority of the configured votes have it on disk in the active
/// epoch, or all members of an epoch that formed with half of the votes. The engine's delivery is not enough: an
/// isolated sender can be the only node that receives its message.</para>
/// <para>The quorum that forms an epoch shares a member with every quorum that committed before it, and the most
/// up-to-date promised log becomes the base. A committed entry is therefore in the log of every later epoch (Raft's
/// leader completeness).</para>
/// <para>Protocol messages carry the view key, and all but the status also carry the epoch. They take effect only in
/// that view and epoch, so a delayed message cannot change a later epoch's log.</para>
/// <para>The engine's quorum flag only decides whether to attempt a formation. An isolated node keeps that flag for
/// several seconds, but it cannot commit, and so it cannot start resources.</para>
/// <para>A view exists only when the group membership, the ring and the quorum report agree. They arrive on separate
/// channels, and a mix of old and new values could describe a partition that never existed.</para>
/// <para>A node whose disk fails stops voting until its log has been reopened. It then restores the entries that it
/// knew to be committed, because its commit index must not go back.</para>
/// </remarks>
public static class ReplicaMachine
{
    /// <summary>How often timeouts are checked while a formation or proposal is pending.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the initial state of a replica, which is not connected to the engine yet.</summary>
    public static ReplicaState Start(ReplicaLog log, string damage, TimeSpan now) => new()
    {
        Log = log,
        InactiveSince = now,
        Disk = damage.Length == 0 ? DiskState.Sound : DiskState.Lost,
        Phase = new ReplicaPhase.Unstable("This node is not connected to the cluster yet. Wait a moment. If this persists, run 'journalctl -u ha' to see why.", now),
    };

    /// <summary>Processes one input and returns the new state and the effects, which the caller must perform in
    /// order.</summary>
    public static (ReplicaState Next, ImmutableArray<ReplicaEffect> Effects) Step(
        ReplicaConfig config, ReplicaState state, ReplicaInput input, TimeSpan now)
    {
        var step = new StepContext(config, now);
        var next = input switch
        {
            ReplicaInput.Engine { Event: var happened } => OnEngine(step, state, happened),
            ReplicaInput.Received received => OnMessage(step, state, received),
            ReplicaInput.Propose propose => ClientProposals.OnPropose(step, state, propose),
            ReplicaInput.Stored { Write: var write } => OnStored(step, state, write),
            ReplicaInput.StoreFailed failed => OnStoreFailed(step, state, failed),
            ReplicaInput.Reopened reopened => OnReopened(step, state, reopened),
            ReplicaInput.Silence silence => UpdateView(step, state with { IsSilent = silence.IsSilent }),
            ReplicaInput.FenceBasisConfirmed { LogEpoch: not null } when state.HasHandedOver => state,
            ReplicaInput.FenceBasisConfirmed { LogEpoch: { } epoch } when epoch != state.Log.Meta.LogEpoch =>
                state.Phase is ReplicaPhase.Gathering stale ? FormationMachine.Gather(step, state, stale.View) : state,
            ReplicaInput.FenceBasisConfirmed { IsManual: true, Node: var node } when node != config.Self =>
                OnConfirmedOff(step, state, node),
            ReplicaInput.FenceBasisConfirmed { IsAssumed: true, Node: var peer } =>
                UnfencedPairMachine.OnAssumedOff(step, state, peer),
            ReplicaInput.FenceBasisConfirmed off => WithFenceBasis(step, state, [BasisEntry.Stopped(off.Node)]),
            ReplicaInput.ClaimGranted { Claim: var claim } => !ClaimRules.Accepts(state, claim) ? state
                : WithFenceBasis(step, state, [new(Absence.Claimed, claim.Peer)]),
            _ => OnTime(step, state),
        };
        next = DiskFailureRules.Recount(next, now);
        AssertInvariants(next);
        if (HasSameEpoch(state, next))
        {
            return (next, step.Effects);
        }

        var before = state.Epoch;
        if (before is EpochState.Active && next.Epoch is not EpochState.Active)
        {
            next = next with { InactiveSince = now };
        }

        if (!Equals(next.Epoch, before) && !step.HasPublished)
        {
            step.PublishState([]);
        }

        return (next, step.Effects);
    }

    /// <summary>Returns true if a timeout could change the state: an epoch is forming or a proposal is
    /// waiting.</summary>
    public static bool HasPendingWork(ReplicaState state) =>
        state.Phase is not (ReplicaPhase.Working or ReplicaPhase.Minority or ReplicaPhase.Unstable)
        || !state.Waiting.IsEmpty;

    private static void AssertInvariants(ReplicaState state)
    {
        // A node takes part only in the latest epoch that it has promised. Otherwise two epochs could both count it.
        var meta = state.Log.Meta;
        Must.Hold(state.Phase is not ReplicaPhase.Promising promising || promising.Epoch == meta.Promised);
        Must.Hold(state.Phase is not ReplicaPhase.Adopting adopting || adopting.Epoch == meta.Promised);
        Must.Hold(state.Phase is not ReplicaPhase.Working working
            || (working.Epoch == meta.Promised && working.Epoch == meta.LogEpoch));

        // A node whose engine has stopped delivering messages must be in the Unstable phase, which has no view.
        Must.Hold(!state.IsSilent || state.Phase is ReplicaPhase.Unstable);

        // A snapshot contains only committed entries, and no write covers an entry that the log does not have.
        Must.Hold(state.Log.SnapshotIndex <= state.Log.CommitIndex);
        Must.Hold(state.Log.IssuedIndex <= state.Log.LastIndex);
    }

    // Returns true if the step certainly left the epoch state unchanged, as nearly all steps do. This fast path avoids
    // building and comparing two EpochState objects.
    private static bool HasSameEpoch(ReplicaState before, ReplicaState next) =>
        ReferenceEquals(before, next)
        || (before.Phase is ReplicaPhase.Working { Start: { } start } && next.Phase is ReplicaPhase.Working working
            && ReferenceEquals(start, working.Start));

    private static ReplicaState OnEngine(StepContext step, ReplicaState state, LinkEvent linkEvent) => linkEvent switch
    {
        LinkEvent.Connected connected => OnNodes(
            step, state with { Local = connected.Local }, connected.Nodes, connected.IsTwoNode),
        LinkEvent.NodesRead read => OnNodes(step, state, read.Nodes, read.IsTwoNode),
        LinkEvent.MembersChanged changed => UpdateView(
            step, state with { Members = changed.Members.Order().ToValueList() }),
        LinkEvent.RingChanged changed => UpdateView(step, state with { Ring = changed.Ring }),
        LinkEvent.QuorumChanged changed => UpdateView(step, state with
        {
            Quorum = changed,
            HostAppearedAt = changed.Nodes.Except(state.Quorum?.Nodes ?? []).Any() ? step.Now : state.HostAppearedAt,
            HostLostAt = state.Quorum?.Nodes.Except(changed.Nodes).Any() is true ? step.Now : state.HostLostAt,
        }),
        LinkEvent.Lost lost => OnLost(step, state, lost),
        _ => state,
    };

    private static ReplicaState OnLost(StepContext step, ReplicaState state, LinkEvent.Lost lost)
    {
        step.Log(LogLevel.WarningLevel, lost.Reason);
        return state with
        {
            Members = [],
            Ring = null,
            Quorum = null,
            PendingStatuses = ImmutableSortedDictionary<uint, ClusterMessage.Status>.Empty,
            Phase = new ReplicaPhase.Unstable(lost.Reason, step.Now),
        };
    }

    private static ReplicaState OnNodes(
        StepContext step, ReplicaState before, ValueList<LinkNode> nodes, bool isTwoNode)
    {
        if (before.Nodes == nodes && before.IsTwoNode == isTwoNode)
        {
            return before;
        }

        if (nodes.Count == 2 && !isTwoNode)
        {
            step.Log(LogLevel.WarningLevel, EpochReasons.TwoNodeAdvice);
        }

        // A member that was already in the view but is new in the node list has been ignored so far. Form a new epoch
        // that includes it. A change of roles needs one too, because the leader may now be restricted.
        var state = before with { Nodes = nodes, IsTwoNode = isTwoNode };
        return state.Phase.CurrentView is { IsQuorate: true } view
            && view.Members.Any(member => (state.HasNode(member.NodeId) && !before.HasNode(member.NodeId))
                || (RoleChecks.IsRestricted(state, member.NodeId) && !RoleChecks.IsRestricted(before, member.NodeId)))
                ? FormationMachine.Gather(step, state, view)
                : state;
    }

    // Recomputes the view and starts a formation if it changed and is quorate. The group membership, the ring and the
    // quorum report arrive separately, and a view exists only when all three agree.
    private static ReplicaState UpdateView(StepContext step, ReplicaState state)
    {
        if (state.IsSilent)
        {
            return state.Phase is ReplicaPhase.Unstable
                ? state
                : state with { Phase = new ReplicaPhase.Unstable("Cluster communication has stalled: this node's messages are not being delivered, so it cannot take part in the cluster. "
                    + "Check the network between the nodes.", step.Now) };
        }

        if (state.Local is not { } local || state.Ring is not { } ring || state.Quorum is not { } quorum
            || quorum.Ring != ring || !state.Members.Contains(local))
        {
            return state.Phase is ReplicaPhase.Unstable
                ? state
                : state with { Phase = new ReplicaPhase.Unstable("Nodes are joining or leaving the cluster. Wait for the membership to settle.", step.Now) };
        }

        // Count only processes on hosts that the quorum service lists too. Corosync can keep a dead node's process in
        // the group.
        var members = state.Members.Where(member => quorum.Nodes.Contains(member.NodeId)).ToValueList();
        var needsEngine = step.Config.UsesCorosync
            && state.Log.Meta.FenceBasis.AssumedOff is not null;
        var isQuorate = quorum.IsQuorate || (!needsEngine && VoteChecks.MayFormWithFenceBasis(state, members));
        var key = $"{ring}|{string.Join(',', members.Select(member => $"{member.NodeId}:{member.ProcessId}"))}";
        var view = new LinkView(key, members, isQuorate);
        if (state.Phase.CurrentView is { } current && current.Key == key && current.IsQuorate == isQuorate)
        {
            return state;
        }

        foreach (var member in members.Where(member => !state.HasNode(member.NodeId)))
        {
            step.Log(
                LogLevel.WarningLevel,
                $"Ignoring node ID {member.NodeId}, which is connected but is not in this host's corosync.conf. Add it to the nodelist "
                + "on all hosts, then run 'corosync-cfgtool -R'.");
        }

        return isQuorate
            ? FormationMachine.Gather(step, state, view)
            : state with { Phase = new ReplicaPhase.Minority(view, step.Now), WasInMinority = true };
    }

    // An administrator confirms on one node that the other half is off. The engine still reports no quorum, so the
    // other nodes of this half take part in the formation only if they know that too.
    private static ReplicaState AdoptFenceBasis(StepContext step, ReplicaState state, ClusterMessage.Status status) =>
        state.Phase is ReplicaPhase.Minority { View: var view } && view.Key == status.View
        && status.Log.Epoch >= state.Log.Meta.LogEpoch && !FormationChecks.IsFromOtherCluster(state, status)
        && VoteChecks.Missing(state, view.Members.Select(member => member.NodeId), []) is var missing
        && !missing.IsEmpty && missing.All(name => status.FenceBasis.HasStopped(name))
            ? WithFenceBasis(step, state, status.FenceBasis.Where(one => missing.Contains(one.Node)))
            : state;

    // A confirmation replaces an assumption, and the next epoch accepts changes again.
    private static ReplicaState OnConfirmedOff(StepContext step, ReplicaState state, string node)
    {
        var meta = state.Log.Meta;
        if (meta.FenceBasis.AssumedOff != node)
        {
            return WithFenceBasis(step, state, [BasisEntry.Stopped(node), new(Absence.Confirmed, node)]);
        }

        var proven = meta with { FenceBasis = [BasisEntry.Stopped(node)] };
        step.Write(new StoreWrite.SaveMeta(proven));
        var next = state with { Log = state.Log with { Meta = proven } };
        return next.Phase.CurrentView is { IsQuorate: true } view
            ? FormationMachine.Gather(step, next, view) : UpdateView(step, next);
    }

    private static ReplicaState WithFenceBasis(StepContext step, ReplicaState state, IEnumerable<BasisEntry> added) =>
        UpdateView(step, added.Aggregate(state, (next, entry) => FormationMachine.OnFenceBasis(step, next, entry)));

    private static ReplicaState OnMessage(StepContext step, ReplicaState state, ReplicaInput.Received received)
    {
        // Ignore nodes that are not in the local node list. They have no vote, and their names are unknown. An epoch
        // would list such a node under a placeholder name, and the node would immediately request another epoch.
        var sender = received.Sender.NodeId;
        if (!state.HasNode(sender))
        {
            return state;
        }

        if (received.Message is ClusterMessage.Status status)
        {
            state = DiskFailureRules.AfterStatus(state, sender, status.Disk, step.Now);
        }

        return RoleChecks.Allowed(state, sender, received.Message) switch
        {
            ClusterMessage.Status message => FormationMachine.OnStatus(
                step, AdoptFenceBasis(step, state, message), sender, message),
            ClusterMessage.Propose message => FormationMachine.OnProposal(step, state, sender, message),
            ClusterMessage.Promise message => FormationMachine.OnPromise(step, state, sender, message),
            ClusterMessage.Refuse message => FormationMachine.OnRefusal(step, state, message),
            ClusterMessage.Close message => FormationMachine.OnClose(step, state, sender, message),
            ClusterMessage.Transfer message => AdoptionMachine.OnTransfer(step, state, sender, message),
            ClusterMessage.Adopted message => AdoptionMachine.OnAdopted(step, state, sender, message),
            ClusterMessage.Operation message => CommitMachine.OnOperation(step, state, message),
            ClusterMessage.Append message => CommitMachine.OnAppend(step, state, message, received.IsFollowed),
            ClusterMessage.Persisted message => CommitMachine.OnPersisted(step, state, sender, message),
            ClusterMessage.Digest message => CommitMachine.OnDigest(step, state, sender, message),
            _ => state,
        };
    }

    private static ReplicaState OnStored(StepContext step, ReplicaState state, StoreWrite write) => write switch
    {
        StoreWrite.SavePromise saved => FormationMachine.OnPromiseSaved(step, state, saved),
        StoreWrite.AppendEntries saved => CommitMachine.OnAppended(step, state, saved),
        StoreWrite.AdoptBase saved => AdoptionMachine.OnBaseSaved(step, state with { FormerFenceBasis = [] }, saved),
        _ => state,
    };

    private static ReplicaState OnStoreFailed(StepContext step, ReplicaState state, ReplicaInput.StoreFailed failed)
    {
        step.Log(LogLevel.WarningLevel, $"This node cannot write the cluster state (CIB) to disk, and does not count toward quorum until it can. Cause: {failed.Reason}");
        if (state.Phase.CurrentView is { IsQuorate: true } view)
        {
            // Report the failure, so that the other members form an epoch without this node.
            step.Send(FormationChecks.StatusOf(
                step, state with { Disk = DiskState.Failed }, view, isQuestion: false));
        }

        return state with
        {
            Disk = DiskState.Failed,
            IsAppending = false,
            Phase = new ReplicaPhase.Unstable($"This node cannot write the cluster state (CIB) to disk ({failed.Reason}).", step.Now),
        };
    }

    // Resumes after a storage failure. Unless the log is damaged, entries known to be committed are kept, and written
    // again if the disk lacks them.
    private static ReplicaState OnReopened(StepContext step, ReplicaState state, ReplicaInput.Reopened reopened)
    {
        step.Log(
            LogLevel.WarningLevel,
            reopened.Damage.Length == 0
                ? "This node can write the cluster state (CIB) to disk again."
                : $"This node can write to disk again after an earlier error, but its cluster state (CIB) is damaged ({reopened.Damage}). Another node will send it an intact CIB automatically.");
        var next = state with
        {
            Log = reopened.Damage.Length > 0 ? reopened.Log.CommitTo(state.Log.CommitIndex, out _)
                : Reconcile(step, state.Log.Truncate(state.Log.CommitIndex), reopened.Log),
            Disk = reopened.Damage.Length == 0 ? DiskState.Sound : DiskState.Lost,
            HasStoppedAll = false,
            FormerFenceBasis = [],
            IsAppending = false,
            Phase = new ReplicaPhase.Unstable("This node could not write the cluster state (CIB) to disk earlier. Writing works again, and the node is rejoining the cluster.", step.Now),
        };
        return UpdateView(step, next);
    }

    // Merges the committed log in memory with the reopened log on disk. After failed writes, the disk may lack entries
    // or a whole snapshot. It may also still hold uncommitted entries that the base log of a later epoch should have
    // replaced.
    private static ReplicaLog Reconcile(StepContext step, ReplicaLog known, ReplicaLog disk)
    {
        if (disk.CommitIndex >= known.CommitIndex
            || (disk.LastIndex >= known.CommitIndex && disk.HashAt(known.CommitIndex) == known.LastHash))
        {
            return disk.CommitTo(known.CommitIndex, out _);
        }

        var common = Math.Min(disk.LastIndex, known.LastIndex);
        while (common >= known.SnapshotIndex && disk.HashAt(common) != known.HashAt(common))
        {
            common--;
        }

        var isInSnapshot = common < known.SnapshotIndex;
        if (!isInSnapshot && common == disk.LastIndex)
        {
            return known with { Meta = disk.Meta, DurableIndex = common, IssuedIndex = common };
        }

        common = Math.Max(common, known.SnapshotIndex);
        var meta = disk.Meta with { Commit = known.CommitIndex };
        var snapshot = isInSnapshot
            ? new LogSnapshot(common, meta.LogEpoch, known.SnapshotHash, SnapshotCodec.Encode(known)) : null;
        step.Write(new StoreWrite.AdoptBase(
            common, snapshot, known.Entries.Skip((int)(common - known.SnapshotIndex)).ToValueList(), meta, "",
            meta.LogEpoch));
        return known with { Meta = meta, DurableIndex = common, IssuedIndex = known.LastIndex };
    }

    private static ReplicaState OnTime(StepContext step, ReplicaState state) =>
        CommitMachine.OnTime(step, FormationMachine.OnTime(step, state));
}

/// <summary>The context of one <see cref="ReplicaMachine"/> step. It provides the configuration and the current time,
/// and collects the effects.</summary>
public sealed class StepContext(ReplicaConfig config, TimeSpan now)
{
    private List<ReplicaEffect>? _effects;

    internal ReplicaConfig Config => config;

    internal TimeSpan Now => now;

    internal bool HasPublished { get; private set; }

    internal ImmutableArray<ReplicaEffect> Effects => _effects is { } effects ? [.. effects] : [];

    internal void Send(ClusterMessage message) => Add(new ReplicaEffect.Send(message));

    internal void Write(StoreWrite write) => Add(new ReplicaEffect.Write(write));

    internal void Answer(string requestId, ChangeOutcome outcome) =>
        Add(new ReplicaEffect.Answer(requestId, outcome));

    internal void PublishState(ValueList<CommittedChange> changes)
    {
        HasPublished = true;
        Add(new ReplicaEffect.PublishState(changes));
    }

    internal void PlanAhead(long index, CibChange change, bool isWaitedFor) =>
        Add(new ReplicaEffect.PlanAhead(index, change, isWaitedFor));

    internal void NeedsFencing(ValueList<string> nodes) => Add(new ReplicaEffect.NeedsFencing(nodes));

    internal void Log(LogLevel level, string text) => Add(new ReplicaEffect.LogMessage(level, text));

    private void Add(ReplicaEffect effect) => (_effects ??= []).Add(effect);
}
