using System.Collections.Immutable;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Durable commit on top of ordered messages, as a function: no clock, no disk, no network. Read this file
/// first;
/// <see cref="FormationMachine"/> forms epochs, <see cref="AdoptionMachine"/> brings members to one base,
/// <see cref="CommitMachine"/> takes changes.</summary>
/// <remarks>A change is committed when members with more than half of the configured votes have it on disk in the
/// active
/// epoch. An epoch needs promises of more than half of the votes, so two epochs share a member, and its log
/// decides.</remarks>
public static class ReplicaMachine
{
    /// <summary>How often an unfinished phase looks again.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>A replica without a connection.</summary>
    public static ReplicaState Start(ReplicaLog log, string damage, TimeSpan now) => new()
    {
        Log = log,
        InactiveSince = now,
        Disk = damage.Length == 0 ? DiskState.Sound : DiskState.Lost,
        Phase = new ReplicaPhase.Unstable("not connected to corosync yet", now),
    };

    /// <summary>What becomes of the replica, and what is to be done, in order.</summary>
    public static (ReplicaState Next, ImmutableArray<ReplicaEffect> Effects) Step(
        ReplicaConfig config, ReplicaState state, ReplicaInput input, TimeSpan now)
    {
        var turn = new Turn(config, now);
        var next = input switch
        {
            ReplicaInput.Engine { Event: var happened } => OnEngine(turn, state, happened),
            ReplicaInput.Received received => OnMessage(turn, state, received),
            ReplicaInput.Propose propose => CommitMachine.OnPropose(turn, state, propose),
            ReplicaInput.Stored { Write: var write } => OnStored(turn, state, write),
            ReplicaInput.StoreFailed failed => OnStoreFailed(turn, state, failed),
            ReplicaInput.Reopened reopened => OnReopened(turn, state, reopened),
            ReplicaInput.Silence silence => Look(turn, state with { IsSilent = silence.IsSilent }),
            ReplicaInput.FenceBasisConfirmed confirmed => Look(
                turn, FormationMachine.OnFenceBasis(turn, state, confirmed.Node)),
            _ => OnTime(turn, state),
        };
        if (HasSameEpoch(state, next))
        {
            return (next, turn.Effects);
        }

        var before = state.Epoch;
        if (before is EpochState.Active && next.Epoch is not EpochState.Active)
        {
            next = next with { InactiveSince = now };
        }

        if (!Equals(next.Epoch, before) && !turn.SaidMoved)
        {
            turn.Moved([]);
        }

        return (next, turn.Effects);
    }

    /// <summary>True while time alone may change something: the phase is on its way, or somebody waits for an answer.
    /// </summary>
    public static bool IsUnfinished(ReplicaState state) =>
        state.Phase is not (ReplicaPhase.Working or ReplicaPhase.Minority or ReplicaPhase.Unstable)
        || !state.Waiting.IsEmpty;

    // Nearly every step is one of an active epoch that stays as it is.
    private static bool HasSameEpoch(ReplicaState before, ReplicaState next) =>
        ReferenceEquals(before, next)
        || (before.Phase is ReplicaPhase.Working { Start: { } start } && next.Phase is ReplicaPhase.Working working
            && ReferenceEquals(start, working.Start));

    private static ReplicaState OnEngine(Turn turn, ReplicaState state, LinkEvent happened) => happened switch
    {
        LinkEvent.Connected connected => OnNodes(
            turn, state with { Local = connected.Local }, connected.Nodes, connected.IsTwoNode),
        LinkEvent.NodesRead read => OnNodes(turn, state, read.Nodes, read.IsTwoNode),
        LinkEvent.MembersChanged changed => Look(
            turn, state with { Members = changed.Members.Order().ToValueList() }),
        LinkEvent.RingChanged changed => Look(turn, state with { Ring = changed.Ring }),
        LinkEvent.QuorumChanged changed => Look(turn, state with { Quorum = changed }),
        LinkEvent.Lost lost => OnLost(turn, state, lost),
        _ => state,
    };

    private static ReplicaState OnLost(Turn turn, ReplicaState state, LinkEvent.Lost lost)
    {
        turn.Note(LogLevel.WarningLevel, lost.Reason);
        return state with
        {
            Members = [],
            Ring = null,
            Quorum = null,
            Heard = ImmutableSortedDictionary<uint, ClusterMessage.Status>.Empty,
            Phase = new ReplicaPhase.Unstable(lost.Reason, turn.Now),
        };
    }

    private static ReplicaState OnNodes(Turn turn, ReplicaState before, ValueList<LinkNode> nodes, bool isTwoNode)
    {
        if (before.Nodes == nodes && before.IsTwoNode == isTwoNode)
        {
            return before;
        }

        if (nodes.Count == 2 && !isTwoNode)
        {
            turn.Note(LogLevel.WarningLevel, EpochReasons.OneOfTwo);
        }

        // Whoever was in the view already, and is known only now, was left out.
        var state = before with { Nodes = nodes, IsTwoNode = isTwoNode };
        return state.Phase.CurrentView is { IsQuorate: true } view
            && view.Members.Any(member => state.Knows(member.NodeId) && !before.Knows(member.NodeId))
                ? FormationMachine.Gather(turn, state, view)
                : state;
    }

    // Group, ring and quorum come by different ways: only when all three agree is there a view.
    private static ReplicaState Look(Turn turn, ReplicaState state)
    {
        if (state.IsSilent)
        {
            return state.Phase is ReplicaPhase.Unstable
                ? state
                : state with { Phase = new ReplicaPhase.Unstable("corosync delivers nothing", turn.Now) };
        }

        if (state.Local is not { } local || state.Ring is not { } ring || state.Quorum is not { } quorum
            || quorum.Ring != ring || !state.Members.Contains(local))
        {
            return state.Phase is ReplicaPhase.Unstable
                ? state
                : state with { Phase = new ReplicaPhase.Unstable("the membership is changing", turn.Now) };
        }

        var members = state.Members.Where(member => quorum.Nodes.Contains(member.NodeId)).ToValueList();
        var isQuorate = quorum.IsQuorate || VoteChecks.IsVouchedFor(state, members);
        var key = $"{ring}|{string.Join(',', members.Select(member => $"{member.NodeId}:{member.ProcessId}"))}";
        var view = new LinkView(key, members, isQuorate);
        if (state.Phase.CurrentView is { } current && current.Key == key && current.IsQuorate == isQuorate)
        {
            return state;
        }

        foreach (var member in members.Where(member => !state.Knows(member.NodeId)))
        {
            turn.Note(
                LogLevel.WarningLevel,
                $"node {member.NodeId} is there, and this host's corosync.conf has no such node: it is left out until its nodelist "
                + "names it on all hosts; then run corosync-cfgtool -R");
        }

        return isQuorate
            ? FormationMachine.Gather(turn, state, view)
            : state with { Phase = new ReplicaPhase.Minority(view, turn.Now) };
    }

    private static ReplicaState OnMessage(Turn turn, ReplicaState state, ReplicaInput.Received received)
    {
        // Who has no name here has no vote, and an epoch that names it otherwise than itself would never hold.
        var sender = received.Sender.NodeId;
        if (!state.Knows(sender))
        {
            return state;
        }

        return received.Message switch
        {
            ClusterMessage.Status message => FormationMachine.OnStatus(turn, state, sender, message),
            ClusterMessage.Propose message => FormationMachine.OnProposal(turn, state, sender, message),
            ClusterMessage.Promise message => FormationMachine.OnPromise(turn, state, sender, message),
            ClusterMessage.Refuse message => FormationMachine.OnRefusal(turn, state, message),
            ClusterMessage.Close message => FormationMachine.OnClose(turn, state, sender, message),
            ClusterMessage.Transfer message => AdoptionMachine.OnTransfer(turn, state, sender, message),
            ClusterMessage.Adopted message => AdoptionMachine.OnAdopted(turn, state, sender, message),
            ClusterMessage.Operation message => CommitMachine.OnOperation(turn, state, message),
            ClusterMessage.Append message => CommitMachine.OnAppend(turn, state, message, received.IsFollowed),
            ClusterMessage.Persisted message => CommitMachine.OnPersisted(turn, state, sender, message),
            ClusterMessage.Digest message => CommitMachine.OnDigest(turn, state, sender, message),
            _ => state,
        };
    }

    private static ReplicaState OnStored(Turn turn, ReplicaState state, StoreWrite write) => write switch
    {
        StoreWrite.SavePromise saved => FormationMachine.OnPromiseSaved(turn, state, saved),
        StoreWrite.AppendEntries saved => CommitMachine.OnAppended(turn, state, saved),
        StoreWrite.AdoptBase saved => AdoptionMachine.OnBaseSaved(turn, state, saved),
        _ => state,
    };

    private static ReplicaState OnStoreFailed(Turn turn, ReplicaState state, ReplicaInput.StoreFailed failed)
    {
        turn.Note(LogLevel.WarningLevel, $"the log cannot be written ({failed.Reason}): this node gives no votes until it can");
        if (state.Phase.CurrentView is { IsQuorate: true } view)
        {
            // The others hear of it, and go on without this node.
            turn.Send(FormationMachine.StatusOf(
                turn, state with { Disk = DiskState.Failed }, view, isQuestion: false));
        }

        return state with
        {
            Disk = DiskState.Failed,
            IsAppending = false,
            Phase = new ReplicaPhase.Unstable($"the log cannot be written: {failed.Reason}", turn.Now),
        };
    }

    // What is known to be committed stays known: the disk may lack the end of it, which is written again then.
    private static ReplicaState OnReopened(Turn turn, ReplicaState state, ReplicaInput.Reopened reopened)
    {
        turn.Note(
            LogLevel.WarningLevel,
            reopened.Damage.Length == 0
                ? "the log can be written again"
                : $"the log can be written again; it was damaged ({reopened.Damage}), and is taken from the others");
        var next = state with
        {
            Log = reopened.Damage.Length > 0 ? reopened.Log.CommitTo(state.Log.CommitIndex, out _)
                : Reconcile(turn, state.Log.Truncate(state.Log.CommitIndex), reopened.Log),
            Disk = reopened.Damage.Length == 0 ? DiskState.Sound : DiskState.Lost,
            HasStoppedAll = false,
            IsAppending = false,
            Phase = new ReplicaPhase.Unstable("the log was opened again", turn.Now),
        };
        return Look(turn, next);
    }

    // The disk may lack a whole snapshot, or have an end that was never committed: what took its place was not written.
    private static ReplicaLog Reconcile(Turn turn, ReplicaLog known, ReplicaLog disk)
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
        turn.Write(new StoreWrite.AdoptBase(
            common, snapshot, known.Entries.Skip((int)(common - known.SnapshotIndex)).ToValueList(), meta, "",
            meta.LogEpoch));
        return known with { Meta = meta, DurableIndex = common, IssuedIndex = known.LastIndex };
    }

    private static ReplicaState OnTime(Turn turn, ReplicaState state) =>
        CommitMachine.OnTime(turn, FormationMachine.OnTime(turn, state));
}

/// <summary>One step's inputs beside the state, and what it wants done.</summary>
public sealed class Turn(ReplicaConfig config, TimeSpan now)
{
    private List<ReplicaEffect>? _effects;

    internal ReplicaConfig Config => config;

    internal TimeSpan Now => now;

    internal bool SaidMoved { get; private set; }

    internal ImmutableArray<ReplicaEffect> Effects => _effects is { } effects ? [.. effects] : [];

    internal void Send(ClusterMessage message) => Add(new ReplicaEffect.Send(message));

    internal void Write(StoreWrite write) => Add(new ReplicaEffect.Write(write));

    internal void Answer(string requestId, ChangeOutcome outcome) =>
        Add(new ReplicaEffect.Answer(requestId, outcome));

    internal void Moved(ValueList<CommittedChange> changes)
    {
        SaidMoved = true;
        Add(new ReplicaEffect.Moved(changes));
    }

    internal void Foreseen(long index, CibChange change, bool isWaitedFor) =>
        Add(new ReplicaEffect.Foreseen(index, change, isWaitedFor));

    internal void NeedsFencing(ValueList<string> nodes) => Add(new ReplicaEffect.NeedsFencing(nodes));

    internal void Note(LogLevel level, string text) => Add(new ReplicaEffect.Note(level, text));

    private void Add(ReplicaEffect effect) => (_effects ??= []).Add(effect);
}
