using System.Collections.Immutable;
using Akka.Event;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Brings all members of a new epoch to the same log, called the base, before the epoch accepts changes. This
/// corresponds to log repair and InstallSnapshot in Raft.</summary>
/// <remarks>
/// <para>The base is the most up-to-date promised log: the highest epoch first, then the highest index (Raft's election
/// restriction, section 5.4.1). If the longest log won, a node that appended many entries while it was partitioned
/// would overwrite committed entries. Unlike in Raft, the leader need not hold the base: the member that holds it sends
/// it to the others.</para>
/// <para>A member discards its entries beyond the prefix that it shares with the base. They were never committed, and
/// keeping them would leave different entries at the same index on different nodes.</para>
/// <para>A transfer is accepted only if its hash chain is intact and ends in the base's hash. Each snapshot chunk
/// carries its offset. Otherwise a lost chunk would produce a corrupt snapshot.</para>
/// <para>The truncation, the new entries and the new log epoch are written in one transaction, and only then does the
/// member send <c>Adopted</c>. Otherwise a crash could leave a log that claims the new epoch without its base, and that
/// log could be chosen as the next base.</para>
/// <para>The epoch starts when all members that promised have adopted the base. After a timeout, it starts without the
/// slow ones if the rest have enough votes, so one slow disk cannot block the cluster.</para>
/// <para>A member that was left behind requests a new epoch once it has the base. Otherwise it would stay outside the
/// cluster until the next membership change.</para>
/// </remarks>
internal static class AdoptionMachine
{
    /// <summary>The number of status timeouts without progress after which the epoch starts without slow members, or
    /// formation restarts.</summary>
    private const int TimeoutFactor = 3;

    /// <summary>Chooses the base log from the final set of promises, which the proposer listed in its <c>Close</c>
    /// message, and enters the adopting phase. The node that holds the base sends it to the others.</summary>
    public static ReplicaState Begin(StepContext step, ReplicaState state, ReplicaPhase.Promising promising)
    {
        Must.Hold(promising.Promises.ContainsKey(state.Local!.Value.NodeId));
        // All members sort the same promises in the same way, so they choose the same base. The epoch must come before
        // the index.
        var (baseNode, best) = promising.Promises
            .OrderByDescending(promise => promise.Value.Log.Epoch)
            .ThenByDescending(promise => promise.Value.Log.Index)
            .ThenBy(promise => promise.Key)
            .Select(promise => (promise.Key, promise.Value.Log))
            .First();
        var adopting = new ReplicaPhase.Adopting(
            promising.View, promising.Epoch, promising.FenceBasis, promising.Promises, promising.Proposer, baseNode,
                best,
            null, false, [], HasMissed: false, step.Now);
        var losesLog = state.Local!.Value.NodeId != baseNode
            && state.Log.Meta.FenceBasis.AssumedOff is not null;
        if (losesLog)
        {
            step.Log(LogLevel.WarningLevel, $"This node had continued alone. It now takes the cluster state (CIB) of {state.NameOf(baseNode)}, and its resources are probed again.");
        }

        var next = state with { Phase = adopting, DiscardedLogs = state.DiscardedLogs + (losesLog ? 1 : 0) };
        if (state.Local!.Value.NodeId == baseNode)
        {
            SendBase(step, state, adopting);
        }

        return state.Log.LastIndex == best.Index && state.Log.LastHash.Hex == best.Hash
            ? Adopt(step, next, adopting, state.Log.LastIndex, null, [])
            : next;
    }

    /// <summary>Collects one chunk of the base from the node that holds it, and adopts the base after the last
    /// chunk.</summary>
    public static ReplicaState OnTransfer(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Transfer message)
    {
        if (state.Phase is not ReplicaPhase.Adopting adopting || adopting.HasAdopted
            || adopting.View.Key != message.View || adopting.Epoch != message.Epoch || sender != adopting.BaseNode
            || !message.ForNodes.Contains(state.Local!.Value.NodeId))
        {
            return state;
        }

        var soFar = adopting.Received ?? new TransferProgress(message.After, message.SnapshotHash, [], []);
        // Keep a snapshot chunk only if it continues at the expected offset. A gap is detected at the last message,
        // which carries the total size.
        soFar = soFar with
        {
            SnapshotParts = message.SnapshotPart.IsEmpty || message.SnapshotBytes != soFar.SnapshotBytes
                ? soFar.SnapshotParts : soFar.SnapshotParts.Add(message.SnapshotPart),
            Entries = soFar.Entries.AddRange(message.Entries),
        };
        var received = adopting with { Received = soFar, Since = step.Now };
        var next = state with { Phase = received };
        return !message.IsLast ? next
            : message.SnapshotBytes == soFar.SnapshotBytes ? VerifyAndAdopt(step, next, received, soFar)
            : DiscardTransfer(step, next, received, "part of the CIB copy that another node sent is missing");
    }

    /// <summary>Announces the adoption to the other members once the base is on disk.</summary>
    public static ReplicaState OnBaseSaved(StepContext step, ReplicaState state, StoreWrite.AdoptBase saved)
    {
        // If this node had lost its log, it now holds a complete one again, so its vote counts from here on.
        if (state.Log.Meta.LogEpoch == saved.Epoch)
        {
            state = state with { Disk = DiskState.Sound };
        }

        if (state.Phase is ReplicaPhase.Adopting adopting && adopting.View.Key == saved.View
            && adopting.Epoch == saved.Epoch)
        {
            if (adopting.HasMissed)
            {
                // The epoch started without this node. Request a new epoch, which needs only a small transfer.
                return FormationMachine.Gather(step, state with { IsAppending = false }, adopting.View);
            }

            step.Send(new ClusterMessage.Adopted(saved.View, saved.Epoch, state.Log.LastIndex, state.Log.LastHash.Hex));
            return state with { IsAppending = false, Log = state.Log with { DurableIndex = state.Log.LastIndex } };
        }

        return state;
    }

    /// <summary>Records that a member has the base on disk, and starts the epoch once all members that promised have
    /// it.</summary>
    public static ReplicaState OnAdopted(
        StepContext step, ReplicaState state, uint sender, ClusterMessage.Adopted message)
    {
        switch (state.Phase)
        {
            case ReplicaPhase.Adopting adopting when adopting.View.Key == message.View
                && adopting.Epoch == message.Epoch:
                if (!adopting.Promises.ContainsKey(sender) || message.Hash != adopting.Base.Hash)
                {
                    step.Log(LogLevel.ErrorLevel, $"{state.NameOf(sender)} reported a cluster state (CIB) that differs from the CIB that the nodes agreed on. "
                        + "The report is ignored, and synchronization with that node is retried automatically.");
                    return state;
                }

                var next = adopting with { Adopted = adopting.Adopted.Add(sender), Since = step.Now };
                return next is { HasAdopted: true, HasMissed: false } && next.Promises.Keys.All(next.Adopted.Contains)
                    ? CommitMachine.Begin(step, state, next)
                    : state with { Phase = next };
            case ReplicaPhase.Working working when working.View.Key == message.View && working.Epoch == message.Epoch:
                return state with { Phase = working with { Adopted = working.Adopted.Add(sender) } };
            default:
                return state;
        }
    }

    /// <summary>Handles a stalled adoption: starts the epoch if the members with the base have enough votes, and
    /// otherwise restarts formation.</summary>
    public static ReplicaState OnTime(StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting)
    {
        if (step.Now - adopting.Since < step.Config.StatusTimeout * TimeoutFactor)
        {
            return state;
        }

        return adopting is { HasAdopted: true, HasMissed: false } && VoteChecks.MayForm(state, adopting.Adopted,
            adopting.FenceBasis)
            ? CommitMachine.Begin(step, state, adopting)
            : FormationMachine.Gather(step, state, adopting.View);
    }

    /// <summary>Verifies a complete transfer against the base's hash and adopts it.</summary>
    private static ReplicaState VerifyAndAdopt(
        StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting, TransferProgress received)
    {
        LogSnapshot? snapshot = null;
        var before = state.Log.HashAt(received.After);
        if (!received.SnapshotParts.IsEmpty)
        {
            snapshot = new LogSnapshot(received.After, 0, new LogHash(received.SnapshotHash),
                Join(received.SnapshotParts));
            before = snapshot.Hash;
        }

        var entries = received.Entries.Select(entry => entry.ToEntry()).ToValueList();
        var last = entries.IsEmpty ? before?.Hex : entries[entries.Count - 1].Hash.Hex;
        var isFromWitness = RoleChecks.IsRestricted(state, adopting.BaseNode);
        if (!isFromWitness && snapshot is null && HasDiverged(state.Log, adopting.Base, received.After, entries))
        {
            return OnCommittedEntriesLost(step, state, adopting);
        }

        if (before is null || last != adopting.Base.Hash
            || ReplicaLog.FirstBroken(before.Value, received.After, entries) is not null)
        {
            return DiscardTransfer(step, state, adopting, "the CIB updates received from another node failed checksum verification");
        }

        // An old log also has valid signatures, so a witness must not replace what this node knows to be committed.
        if (isFromWitness && (received.After < state.Log.CommitIndex
            || !LogSignatures.IsAuthentic(step.Config.Keys!, before.Value, snapshot, entries)))
        {
            return DiscardTransfer(
                step, state, adopting,
                $"only the witness {state.NameOf(adopting.BaseNode)} has the latest copy, and this node cannot verify it. "
                + "Start ha on the other nodes, or copy nodes.conf from a node that is up to date. If they are lost, see 'ha cluster recover --help'");
        }

        return Adopt(step, state, adopting, received.After, snapshot, entries);
    }

    // Returns true if the transfer is complete and still does not continue this node's committed entries.
    private static bool HasDiverged(ReplicaLog log, LogPosition target, long after, ValueList<LogEntry> entries) =>
        after + entries.Count == target.Index && after <= log.CommitIndex
        && (after < log.CommitIndex || (entries.IsEmpty ? log.HashAt(after)?.Hex != target.Hash
            : log.HashAt(after) is not { } own || ReplicaLog.FirstBroken(own, after, [entries[0]]) is not null));

    // The base lacks entries that this node has committed. That is possible if both nodes of a pair continued without
    // fencing, or if another node's disk was restored to an older state and that node then voted. The newer epoch is
    // what the cluster runs on, so this node follows it.
    private static ReplicaState OnCommittedEntriesLost(
        StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting)
    {
        state = state with { DiscardedLogs = state.DiscardedLogs + 1 };
        if (state.Log.Meta.FenceBasis.AssumedOff is not null)
        {
            return CommitMachine.DiscardLog(step, state, adopting.View);
        }

        var reason = state.Log.Committed().Select(entry => entry.Change).OfType<CibChange.SetConfiguration>()
            .LastOrDefault()?.Reason;
        step.Log(
            LogLevel.WarningLevel,
            $"The cluster now uses the cluster state (CIB) of {state.NameOf(adopting.BaseNode)}, which lacks changes that this node had already applied. The disk of one of the other nodes was probably restored "
            + $"from a snapshot. This node had configuration revision {state.Log.Cib.Revision}{(reason is { Length: > 0 } ? $" (described as \"{reason}\")" : "")}, and now "
            + $"replaces its own CIB with that of {state.NameOf(adopting.BaseNode)}. If its configuration differs, it saves that in a file, which 'ha events' here names.");
        return CommitMachine.DiscardLog(step, state, adopting.View);
    }

    /// <summary>Discards an unusable transfer of the base log. No retransmission is requested: the base is transferred
    /// again in the next formation.</summary>
    private static ReplicaState DiscardTransfer(
        StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting, string reason)
    {
        step.Log(LogLevel.WarningLevel, $"Synchronization of the cluster state (CIB) failed because {reason}. It will be retried.");
        return state with { Phase = adopting with { Received = null } };
    }

    /// <summary>Replaces the log after <paramref name="keepThrough"/> with the base, in memory and in one disk
    /// transaction.</summary>
    private static ReplicaState Adopt(
        StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting, long keepThrough, LogSnapshot? snapshot,
        ValueList<LogEntry> entries)
    {
        Must.Hold(!adopting.HasAdopted && adopting.Epoch == state.Log.Meta.Promised);
        var meta = state.Log.Meta with
        {
            LogEpoch = adopting.Epoch,
            Commit = Math.Min(state.Log.Meta.Commit, keepThrough),
            FenceBasis = LastHostRules.BasisAfter(state, adopting.Promises.Keys, adopting.FenceBasis),
        };
        var log = state.Disk == DiskState.Lost && keepThrough == 0 ? new ReplicaLog() : state.Log;
        if (snapshot is not null)
        {
            if (!SnapshotCodec.TryDecode(snapshot, out var read, out var error))
            {
                step.Log(
                    LogLevel.ErrorLevel,
                    $"Cannot read the snapshot of the cluster state that another node sent. This node cannot rejoin the cluster until it "
                    + $"receives a readable snapshot. The transfer is retried automatically. Cause: {error}");
                return state with { Phase = adopting with { Received = null } };
            }

            log = read!;
            // Publish the snapshot's state, because subscribers apply the following changes to it.
            step.PublishState([]);
        }
        else if (keepThrough < log.LastIndex)
        {
            step.Log(
                LogLevel.InfoLevel,
                $"Discarding CIB changes that never took effect, because the rest of the cluster did not receive them (number of changes: {log.LastIndex - keepThrough}).");
            log = log.Truncate(keepThrough);
        }

        log = entries.Aggregate(log, static (soFar, entry) => soFar with
        {
            Entries = soFar.Entries.Add(entry),
            Requests = soFar.Requests.SetItem(entry.RequestId, entry.Index),
        });
        step.Write(new StoreWrite.AdoptBase(keepThrough, snapshot, entries, meta, adopting.View.Key, adopting.Epoch));
        return state with
        {
            Log = log with { Meta = meta, IssuedIndex = log.LastIndex },
            FormerFenceBasis = state.Log.Meta.FenceBasis,
            Phase = adopting with { HasAdopted = true, Received = null },
        };
    }

    /// <summary>Sends each member the part of the base that it lacks, with a snapshot if those entries have been
    /// compacted.</summary>
    private static void SendBase(StepContext step, ReplicaState state, ReplicaPhase.Adopting adopting)
    {
        var log = adopting.Promises.Values.Any(promise => UnfencedPairRules.NeedsSnapshot(state.Log, promise.Log))
            ? state.Log.Compact() : state.Log;
        var groups = adopting.Promises
            .Where(promise => promise.Value.Log.Hash != adopting.Base.Hash
                || promise.Value.Log.Index != adopting.Base.Index)
            .GroupBy(promise => CommonIndex(log, promise.Value.Log))
            .OrderBy(group => group.Key);
        foreach (var group in groups)
        {
            var nodes = group.Select(promise => promise.Key).ToValueList();
            var after = group.Key;
            var snapshotHash = "";
            var sent = 0;
            if (after < log.SnapshotIndex)
            {
                after = log.SnapshotIndex;
                snapshotHash = log.SnapshotHash.Hex;
                var bytes = SnapshotCodec.Encode(log);
                sent = bytes.Length;
                for (var start = 0; start < bytes.Length; start += step.Config.ChunkBytes)
                {
                    var part = bytes.AsMemory(start, Math.Min(step.Config.ChunkBytes, bytes.Length - start));
                    step.Send(new ClusterMessage.Transfer(
                        adopting.View.Key, adopting.Epoch, nodes, after, start, part, snapshotHash, [], IsLast: false));
                }
            }

            SendEntries(
                step, adopting, nodes, after, sent, snapshotHash, log.Entries.Skip((int)(after - log.SnapshotIndex)));
        }
    }

    private static void SendEntries(
        StepContext step, ReplicaPhase.Adopting adopting, ValueList<uint> nodes, long after, long sent,
        string snapshotHash, IEnumerable<LogEntry> entries)
    {
        var chunk = new List<WireEntry>();
        var bytes = 0;
        foreach (var entry in entries)
        {
            if (chunk.Count > 0 && bytes + entry.Change.Length > step.Config.ChunkBytes)
            {
                step.Send(new ClusterMessage.Transfer(
                    adopting.View.Key, adopting.Epoch, nodes, after, sent, default, snapshotHash,
                    chunk.ToValueList(), IsLast: false));
                chunk.Clear();
                bytes = 0;
            }

            chunk.Add(WireEntry.Of(entry));
            bytes += entry.Change.Length;
        }

        step.Send(new ClusterMessage.Transfer(
            adopting.View.Key, adopting.Epoch, nodes, after, sent, default, snapshotHash, chunk.ToValueList(),
            IsLast: true));
    }

    // Returns an index up to which a member's log is known to match this log. That is the member's last index if the
    // hashes match there. Otherwise it is the member's commit index, because every base contains all committed entries.
    private static long CommonIndex(ReplicaLog log, LogPosition position) =>
        log.HashAt(position.Index)?.Hex == position.Hash ? position.Index : Math.Min(position.Commit, log.LastIndex);

    private static byte[] Join(ValueList<ReadOnlyMemory<byte>> parts)
    {
        var bytes = new byte[parts.Sum(part => part.Length)];
        var at = 0;
        foreach (var part in parts)
        {
            part.Span.CopyTo(bytes.AsSpan(at));
            at += part.Length;
        }

        return bytes;
    }
}
