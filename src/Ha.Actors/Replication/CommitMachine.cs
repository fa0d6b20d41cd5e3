using System.Collections.Immutable;
using Akka.Event;
using Ha.Actors.Coordination;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Replicates changes within an epoch: the leader assigns an index, every member appends and persists the
/// entry, and the entry is committed once a quorum has it on disk. This corresponds to log replication in
/// Raft.</summary>
/// <remarks>
/// <para>Only the leader (the node that proposed the epoch) assigns log indexes, so two different entries never share
/// an epoch and an index.</para>
/// <para>A member appends an entry only if it belongs to the current view and epoch, and continues the member's log by
/// index and hash (Raft's log matching). Otherwise a delayed entry of an old epoch, or a message that the engine
/// skipped, would make the replicas diverge. A gap is repaired by forming a new epoch.</para>
/// <para>A member acknowledges an entry only after it is on disk. Delivery proves nothing: corosync can deliver a
/// message to its sender alone, and an entry in memory is lost in a crash.</para>
/// <para>An entry is committed when a quorum has acknowledged it with a matching hash in this epoch; see
/// <see cref="VoteChecks.IsCommitted"/>. Acknowledgments are multicast, so each member computes the commit index
/// itself. Only committed entries are applied to the CIB.</para>
/// <para>The leader's first entry is <c>StartEpoch</c>, like the no-op entry of a new Raft leader. Committing it also
/// commits the base. A node is active only from then on, so it never acts on a CIB that lacks an earlier epoch's
/// commits.</para>
/// <para>A client gets <c>Ok</c> only for a committed change, and <c>Fail</c> only for a change that can never take
/// effect. If the deadline passes after the change was sent, the answer is <c>Unknown</c>, because a later epoch may
/// still commit it. Request IDs are deduplicated, so a retry does not apply a change twice.</para>
/// <para>A node whose entry hashes or CIB digest differ from those of a majority discards its log and rejoins as a
/// learner. A node that cannot decode an entry stops voting instead of skipping the entry. In both cases it would
/// otherwise act on a wrong CIB.</para>
/// <para>The cluster clock carries over from epoch to epoch, so a jump of a host's wall clock neither expires failures
/// nor causes fencing.</para>
/// </remarks>
internal static class CommitMachine
{
    /// <summary>The start of the request ID of an epoch's first entry.</summary>
    public const string StartPrefix = "epoch-";

    private static readonly Func<ClusterMessage.Append, object?, LogEntry> s_entryOf = static (message, _) => new(
        message.Index, message.Epoch, message.RequestId, message.Principal, message.Change, ReplicaLog.HashOf(
            new LogHash(message.Before), message.Index, message.Epoch, message.RequestId, message.Principal,
            message.Change.Span));

    /// <summary>Enters the working phase after enough members have adopted the base. The leader then sends the epoch's
    /// first entry, which names the members and the coordinator.</summary>
    public static ReplicaState Begin(StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting)
    {
        Must.Hold(adopting is { HasAdopted: true, HasMissed: false });
        Must.Hold(state.Log.Meta.LogEpoch == adopting.Epoch);
        var working = new ReplicaPhase.Working(
            adopting.View, adopting.Epoch, adopting.FenceBasis, adopting.Promises, adopting.Adopted,
            ImmutableSortedDictionary<uint, ClusterMessage.Persisted>.Empty, adopting.Leader, state.Log.LastIndex,
            state.Log.LastHash, ImmutableSortedSet.Create<string>(StringComparer.Ordinal), null)
        {
            BeganAt = step.Now,
            AdoptionBeganAt = adopting.BeganAt,
        };
        var next = state with
        {
            Phase = working, WasActive = true, WasInMinority = false, IsResuming = false, HasHandedOver = false,
            InheritsEpoch = false,
        };
        if (working.Leader != state.Local!.Value.NodeId || working.Adopted.IsEmpty)
        {
            return next;
        }

        var members = working.Adopted
            .Select(node => new EpochMember(state.NameOf(node), working.Promises[node].Incarnation))
            .OrderBy(member => member.Node, StringComparer.Ordinal)
            .ToValueList();
        var start = new CibChange.StartEpoch(
            working.Epoch, members, (state.Quorum?.Nodes ?? []).Select(state.NameOf).ToValueList(),
            state.NameOf(CoordinatorOf(state, working)), [.. working.FenceBasis.Nodes(Absence.Stopped)],
            ClusterClock.ClockOf(step, state));
        return AssignIndex(step, next, $"{StartPrefix}{working.Epoch}", step.Config.Self, CibCodec.Encode(start));
    }

    /// <summary>On the leader, assigns the next log index to a change that a member forwarded. Other nodes ignore the
    /// message.</summary>
    public static ReplicaState OnOperation(StepContext step, ReplicaState state, ClusterMessage.Operation message) =>
        state.Phase is ReplicaPhase.Working working && working.View.Key == message.View
        && working.Epoch == message.Epoch && working.Leader == state.Local!.Value.NodeId
            ? AssignIndex(step, state, message.RequestId, message.Principal, message.Change)
            : state;

    /// <summary>Appends an entry from the leader, and writes it unless another entry follows immediately.</summary>
    public static ReplicaState OnAppend(
        StepContext step, ReplicaState state, ClusterMessage.Append message, bool isFollowed)
    {
        // An Append message shows that the leader has started the epoch. A node that does not have the base log yet
        // cannot append the entry and must join a later epoch.
        var ready = state.Phase is ReplicaPhase.Adopting adopting
            && adopting.View.Key == message.View && adopting.Epoch == message.Epoch
                ? adopting is { HasAdopted: true, HasMissed: false }
                    ? Begin(step, state, adopting)
                    : state with { Phase = adopting with { HasMissed = true } }
                : state;
        if (ready.Phase is not ReplicaPhase.Working working
            || message.Index <= ready.Log.LastIndex
            || working.View.Key != message.View || working.Epoch != message.Epoch)
        {
            return ready;
        }

        // Log matching: the entry must directly continue this log. Single entries are not retransmitted, so a gap needs
        // a new epoch.
        if (message.Index != ready.Log.LastIndex + 1 || message.Before != ready.Log.LastHash.Hex)
        {
            step.Log(LogLevel.InfoLevel, "This node missed an update of the cluster state (CIB), and is resynchronizing with the other nodes.");
            return FormationMachine.Gather(step, ready, working.View);
        }

        // The entry depends only on the message, so simulated replicas share one instance.
        var entry = SharedWork.Of(message, (object?)null, s_entryOf);
        if (!entry.TryRead(out var change, out var error))
        {
            step.Log(LogLevel.ErrorLevel, $"Cannot decode a CIB update requested by {entry.Author} ({error}). "
                + "This node cannot keep its CIB up to date, so it no longer counts toward quorum. "
                + "Run 'ha version', upgrade this node if it is older than the others, and restart ha here.");
            return ready with
            {
                Disk = DiskState.Failed,
                Phase = new ReplicaPhase.Unstable($"This node cannot decode a CIB update ({error}). Run 'ha version' to compare the nodes' versions.", step.Now),
            };
        }

        var next = ready with
        {
            Log = ready.Log.Append(entry),
            Phase = working with { InFlight = working.InFlight.Remove(message.RequestId) },
        };
        if (working.Leader != ready.Local!.Value.NodeId && CanPlanAhead(step, ready, entry.Index))
        {
            step.PlanAhead(entry.Index, change!, isWaitedFor: false);
        }

        return isFollowed ? next : Persist(step, next);
    }

    /// <summary>Returns true if this node is the coordinator and <paramref name="index"/> directly follows the commit
    /// index. The coordinator can then run the scheduler for that entry before it is committed.</summary>
    private static bool CanPlanAhead(StepContext step, ReplicaState state, long index) =>
        state.Log.CommitIndex == index - 1
        && ((ReplicaPhase.Working)state.Phase).Start?.Coordinator == step.Config.Self;

    /// <summary>Assigns the next log index to a change and multicasts the entry. Runs only on the leader.</summary>
    public static ReplicaState AssignIndex(
        StepContext step, ReplicaState state, string requestId, string principal, ReadOnlyMemory<byte> change)
    {
        var working = (ReplicaPhase.Working)state.Phase;
        Must.Hold(working.Leader == state.Local!.Value.NodeId);
        // Deduplicate: a member sends its waiting requests again in each new epoch, and clients retry with the same
        // request ID.
        if (state.Log.HasRecentRequest(requestId) || working.InFlight.Contains(requestId))
        {
            return state;
        }

        var index = working.AssignedIndex + 1;
        if (CanPlanAhead(step, state, index) && CibCodec.TryDecode(change.Span, out CibChange? read, out _))
        {
            step.PlanAhead(index, read!, CoordinatorRules.IsPlannedAhead(read!));
        }

        principal = LogSignatures.PrincipalOfNext(step, state, requestId, principal, change);
        step.Send(new ClusterMessage.Append(
            working.View.Key, working.Epoch, index, working.AssignedHash.Hex, requestId, principal, change));
        return state with
        {
            Phase = working with
            {
                AssignedIndex = index,
                AssignedHash = ReplicaLog.HashOf(
                    working.AssignedHash, index, working.Epoch, requestId, principal, change.Span),
                InFlight = working.InFlight.Add(requestId),
            },
        };
    }

    /// <summary>Acknowledges a batch of entries once it is on disk, and starts writing the next batch.</summary>
    public static ReplicaState OnAppended(StepContext step, ReplicaState state, StoreWrite.AppendEntries saved)
    {
        var last = saved.Entries[saved.Entries.Count - 1];
        var isAppending = state.IsAppending && last.Index < state.Log.IssuedIndex;
        // The log may have been truncated while the write was in progress. The write counts only if the log still holds
        // the same entry.
        var durable = state.Log.HashAt(last.Index) == last.Hash
            ? state with
            {
                IsAppending = isAppending,
                Log = state.Log with { DurableIndex = Math.Max(state.Log.DurableIndex, last.Index) },
            }
            : state with { IsAppending = isAppending };
        if (durable.Phase is ReplicaPhase.Working working && working.View.Key == saved.View
            && working.Epoch == saved.Epoch)
        {
            // Count this node's own acknowledgment immediately instead of waiting for the engine to deliver it back.
            var ack = new ClusterMessage.Persisted(saved.View, saved.Epoch, last.Index, last.Hash.Hex);
            step.Send(ack);
            return OnPersisted(step, Persist(step, durable), state.Local!.Value.NodeId, ack);
        }

        return Persist(step, durable);
    }

    /// <summary>Records a member's acknowledgment, then advances the commit index or detects that the logs have
    /// diverged.</summary>
    public static ReplicaState OnPersisted(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Persisted message)
    {
        if (state.Phase is not ReplicaPhase.Working working || working.View.Key != message.View
            || working.Epoch != message.Epoch || !working.Promises.ContainsKey(sender)
            || (sender == state.Local?.NodeId && working.Persisted.GetValueOrDefault(sender)?.Index >= message.Index))
        {
            return state;
        }

        var next = state with { Phase = working with { Persisted = working.Persisted.SetItem(sender, message) } };
        if (CommitRules.Agrees(state.Log, message))
        {
            // An acknowledgment at or below the commit index cannot commit anything new.
            return message.Index > state.Log.CommitIndex ? Commit(step, next) : next;
        }

        step.Log(LogLevel.ErrorLevel, $"{DivergenceErrors.OfLog} {state.NameOf(sender)}. {DivergenceErrors.Outlook}");
        var others = ((ReplicaPhase.Working)next.Phase).Persisted
            .Where(persisted => !CommitRules.Agrees(state.Log, persisted.Value))
            .Select(persisted => persisted.Key);
        return VoteChecks.Votes(state, others) >= VoteChecks.Quorum(state) ? DiscardDivergedLog(
            step, next, working.View) : next;
    }

    // A majority holds a different log or CIB, so this node's copy is wrong. Discard the log and rejoin as a learner,
    // which votes again after it has adopted the majority's log.
    private static ReplicaState DiscardDivergedLog(StepContext step, ReplicaState state, LinkView view)
    {
        step.Log(LogLevel.ErrorLevel, DivergenceErrors.FromMajority);
        return DiscardLog(step, state, view);
    }

    /// <summary>Discards this node's log and starts a formation in which the node is a learner.</summary>
    public static ReplicaState DiscardLog(StepContext step, ReplicaState state, LinkView view)
    {
        var next = state with
        {
            Disk = DiskState.Lost,
            IsAppending = false,
            Compared = null,
            Log = new ReplicaLog { Meta = state.Log.Meta with { LogEpoch = 0, Commit = 0 }, Cib = state.Log.Cib },
        };
        return FormationMachine.Gather(step, next, view);
    }

    /// <summary>Compares a member's CIB digest with the local one, and discards the log if a majority agrees on a
    /// different digest.</summary>
    public static ReplicaState OnDigest(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Digest message)
    {
        if (state.Compared is not { } compared || compared.Index != message.Index || compared.Own == message.Value
            || state.Phase is not ReplicaPhase.Working working || working.View.Key != message.View
            || working.Epoch != message.Epoch)
        {
            return state;
        }

        step.Log(
            LogLevel.ErrorLevel, $"{DivergenceErrors.OfState} {state.NameOf(sender)}. {DivergenceErrors.Outlook}");
        var others = compared.Others.SetItem(sender, message.Value);
        var alike = others.Where(other => other.Value == message.Value).Select(other => other.Key);
        return VoteChecks.Votes(state, alike) >= VoteChecks.Quorum(state)
            ? DiscardDivergedLog(step, state, working.View)
            : state with { Compared = compared with { Others = others } };
    }

    /// <summary>Answers the proposals whose deadline has passed, and writes any entries that are still only in
    /// memory.</summary>
    public static ReplicaState OnTime(StepContext step, ReplicaState state)
    {
        foreach (var waiting in state.Waiting.Values.Where(waiting => step.Now >= waiting.DeadlineAt).ToList())
        {
            // A change that was sent may still be committed later, so it must not be reported as failed.
            step.Answer(waiting.RequestId, waiting.WasSent
                ? new ChangeOutcome.Unknown(waiting.RequestId)
                : new ChangeOutcome.Fail(ClientProposals.WhyNot(state)) { IsLate = true });
            state = state with { Waiting = state.Waiting.Remove(waiting.RequestId) };
        }

        return Persist(step, state);
    }

    // Group commit: only one batch is written at a time, and entries that arrive meanwhile go into the next batch.
    private static ReplicaState Persist(StepContext step, ReplicaState state) =>
        state.IsAppending || state.Phase is not ReplicaPhase.Working ? state : Flush(step, state);

    /// <summary>Starts writing all entries that are only in memory. It is also called before this node promises an
    /// epoch, because the promise must not report entries that a crash could lose.</summary>
    public static ReplicaState Flush(StepContext step, ReplicaState state)
    {
        if (state.Log.IssuedIndex >= state.Log.LastIndex)
        {
            return state;
        }

        var (view, epoch) = state.Phase is ReplicaPhase.Working working ? (working.View.Key, working.Epoch) : ("", 0);
        var entries = state.Log.Entries.Skip((int)(state.Log.IssuedIndex - state.Log.SnapshotIndex)).ToValueList();
        var meta = state.Log.Meta with { Commit = state.Log.CommitIndex };
        step.Write(new StoreWrite.AppendEntries(entries, meta, view, epoch));
        return state with
        {
            IsAppending = true,
            Log = state.Log with { Meta = meta, IssuedIndex = state.Log.LastIndex },
        };
    }

    // Advances the commit index to the highest index that a quorum has on disk.
    private static ReplicaState Commit(StepContext step, ReplicaState state)
    {
        // A committed entry can change the set of voters, so count the acknowledgments again after each advance.
        while (CommitRules.QuorumIndex(state) is var reached && reached > state.Log.CommitIndex)
        {
            state = Advance(step, state, reached);
            if (state.Phase is not ReplicaPhase.Working)
            {
                break;
            }
        }

        return state;
    }

    private static bool MayChangeMaintenance(CibChange change) => change is CibChange.SetConfiguration
        or CibChange.SetProperty { Name: MaintenanceRules.Option }
        or CibChange.SetAttribute { Name: AttributeName.Maintenance }
        or CibChange.SetMeta { Name: "maintenance" or "is-managed" };

    // The commit index normally reaches the disk with the next entry. A daemon that restarts without quorum before then
    // would not find maintenance mode in its CIB, and would stop its resources.
    private static ReplicaState SaveCommitIndex(StepContext step, ReplicaState state)
    {
        var meta = state.Log.Meta with { Commit = Math.Min(state.Log.CommitIndex, state.Log.IssuedIndex) };
        step.Write(new StoreWrite.SaveMeta(meta));
        return state with { Log = state.Log with { Meta = meta } };
    }

    /// <summary>Applies the entries up to <paramref name="reached"/> to the CIB, notifies subscribers and answers
    /// waiting clients.</summary>
    private static ReplicaState Advance(StepContext step, ReplicaState state, long reached)
    {
        Must.Hold(reached > state.Log.CommitIndex && reached <= state.Log.LastIndex);
        var log = state.Log;
        var changes = new List<CommittedChange>();
        var working = (ReplicaPhase.Working)state.Phase;
        var compared = state.Compared;
        for (var index = log.CommitIndex + 1; index <= reached; index++)
        {
            var entry = log.Entries[(int)(index - log.SnapshotIndex - 1)];
            if (!entry.TryRead(out var change, out var error))
            {
                step.Log(LogLevel.ErrorLevel, $"Cannot decode a CIB update ({error}). "
                    + "This node cannot keep its CIB up to date, so it no longer counts toward quorum. "
                    + "Run 'ha version', upgrade this node if it is older than the others, and restart ha here.");
                return state with
                {
                    Disk = DiskState.Failed,
                    Phase = new ReplicaPhase.Unstable("This node cannot decode a CIB update. Run 'ha version' to compare the nodes' versions.", step.Now),
                };
            }

            log = log.Commit(change!);
            changes.Add(new CommittedChange(
                entry.Epoch, index, entry.RequestId, entry.Author, change!, log.Refusals.GetValueOrDefault(index, ""))
            {
                Encoded = entry.Change,
            });
            if (change is CibChange.CheckDigest || CommitRules.IsDigestDue(step.Config, log))
            {
                var digest = CibCodec.Digest(log.Cib);
                var signed = RoleChecks.HasRestricted(state) ? LogSignatures.SnapshotOf(log, digest) : null;
                compared = new DigestPoint(index, digest, ImmutableSortedDictionary<uint, string>.Empty, signed);
                step.Send(new ClusterMessage.Digest(working.View.Key, working.Epoch, index, compared.Own));
            }

            if (change is CibChange.StartEpoch started && started.Epoch == working.Epoch)
            {
                working = working with { Start = started };
                step.Log(LogLevel.InfoLevel, EpochReasons.Started(started));
                step.Log(LogLevel.DebugLevel, $"the new cluster membership (sequence number {started.Epoch}) was recorded as entry {index} of the log of CIB changes");
            }
        }

        var clock = changes.Select(committed => committed.Change).OfType<CibChange.StartEpoch>()
            .Where(start => start.Epoch == working.Epoch)
            .Select(start => (TimeSpan?)ClusterClock.ClockAfter(step, state, working, start)).LastOrDefault()
            ?? state.Clock;
        var hasStarted = ((ReplicaPhase.Working)state.Phase).Start is null && working.Start is not null;
        // Publish the new state before answering, so that a client that gets Ok can read its own change.
        var next = state with { Log = log, Phase = working, Compared = compared, Clock = clock };
        next = changes.Exists(committed => MayChangeMaintenance(committed.Change)) ? SaveCommitIndex(step, next) : next;
        step.PublishState(changes.ToValueList());
        foreach (var waiting in next.Waiting.Values.ToList())
        {
            if (ClientProposals.TryAnswer(step, next, waiting)
                || (hasStarted && ClientProposals.TryFailStale(step, next, waiting)))
            {
                next = next with { Waiting = next.Waiting.Remove(waiting.RequestId) };
            }
            else if (hasStarted)
            {
                next = ClientProposals.SendWaiting(step, next, waiting);
            }
        }

        next = Compact(step, next);
        return hasStarted && working.Start!.Members.All(member => member.Node != step.Config.Self)
            ? OnLeftOutOfEpoch(step, next, working)
            : next;
    }

    /// <summary>Handles a committed epoch start that does not list this node as a member.</summary>
    private static ReplicaState OnLeftOutOfEpoch(StepContext step, ReplicaState next, ReplicaPhase.Working working)
    {
        if (working.Start!.Members.FirstOrDefault(member => member.Incarnation == step.Config.Incarnation) is { } alias)
        {
            // The epoch lists this daemon under a different node name. A new epoch would do the same, so wait for a new
            // view.
            var reason = EpochReasons.OtherName(step.Config.Self, alias.Node);
            step.Log(LogLevel.WarningLevel, reason);
            return next with { Phase = new ReplicaPhase.Unstable(reason, step.Now) };
        }

        step.Log(LogLevel.InfoLevel, EpochReasons.LeftOut);
        return FormationMachine.Gather(step, next, working.View);
    }

    // Chooses the coordinator: the node that has been a member the longest according to the adopted log. Ties go to the
    // lowest node ID. Nodes without a vote come later and witnesses last, because they may be small or far away.
    private static uint CoordinatorOf(ReplicaState state, ReplicaPhase.Working working)
    {
        var cib = CibWithUncommitted(state);
        var (status, witnesses) = (cib.Status, Witnesses.Of(cib.Configuration));
        return working.Adopted
            .OrderBy(node => witnesses.Contains(state.NameOf(node)))
            .ThenBy(node => cib.Configuration.Nodes.Any(one => one.Votes == 0 && one.Name == state.NameOf(node)))
            .ThenBy(node => status.Find(state.NameOf(node)) is { IsMember: true, MemberSince: > 0 and var since }
                ? since
                : long.MaxValue)
            .ThenBy(node => node)
            .First();
    }

    /// <summary>Returns the CIB with all log entries applied, including uncommitted ones.</summary>
    public static Cib CibWithUncommitted(ReplicaState state) =>
        state.Log.Entries.Skip((int)(state.Log.CommitIndex - state.Log.SnapshotIndex)).Aggregate(
            state.Log.Cib,
            static (cib, entry) => entry.TryRead(out var change, out _)
                ? CibChanges.Apply(cib, change!).Cib
                : cib);

    /// <summary>Replaces the committed entries with a snapshot once there are enough of them and all are on the local
    /// disk.</summary>
    private static ReplicaState Compact(StepContext step, ReplicaState state)
    {
        var log = state.Log;
        if (!CommitRules.IsSnapshotDue(step.Config, log) || state.IsAppending || log.DurableIndex < log.CommitIndex)
        {
            return state;
        }

        var compacted = RoleChecks.HasRestricted(state)
            ? LogSignatures.Compact(log, state.Compared?.Snapshot) : log.Compact();
        if (compacted is null)
        {
            return state;
        }

        step.Write(new StoreWrite.CompactTo(new LogSnapshot(
            compacted.SnapshotIndex, log.Meta.LogEpoch, compacted.SnapshotHash, SnapshotCodec.Encode(compacted))));
        return state with { Log = compacted };
    }
}
