using Akka.Event;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>An input to <see cref="ReplicaMachine"/>.</summary>
public closed record ReplicaInput
{
    /// <summary>A connection, membership or quorum event from the engine. Messages arrive as <see cref="Received"/>
    /// instead.</summary>
    public sealed record Engine(LinkEvent Event) : ReplicaInput;

    /// <summary>A message from a replica, possibly this one. <c>IsFollowed</c> is true if the sender will send another
    /// log entry immediately. An appended entry is then written to disk together with the next one, or at the next
    /// tick.</summary>
    public sealed record Received(LinkMember Sender, ClusterMessage Message, bool IsFollowed = false) : ReplicaInput;

    /// <summary>A local client proposes a change.</summary>
    public sealed record Propose(
        string RequestId, string Principal, ReadOnlyMemory<byte> Change, TimeSpan DeadlineAt) : ReplicaInput
    {
        /// <summary>The only epoch in which the change may be appended; 0 for any epoch.</summary>
        public long OnlyInEpoch { get; init; }

        /// <summary>True if the change records this node's clean shutdown.</summary>
        public bool IsOwnLeave { get; init; }

        /// <summary>True if the change ends the cluster's maintenance mode.</summary>
        public bool EndsMaintenance { get; init; }

        /// <summary>See <see cref="UnfencedPairRules.NeedsProof"/>.</summary>
        public bool NeedsProof { get; init; }
    }

    /// <summary>A write has reached the disk.</summary>
    public sealed record Stored(StoreWrite Write) : ReplicaInput;

    /// <summary>A write failed, so the contents of the disk are unknown.</summary>
    public sealed record StoreFailed(string Reason) : ReplicaInput;

    /// <summary>The log was reopened after a storage failure and is writable again.</summary>
    /// <param name="Log">The log as read from disk; empty if it was damaged.</param>
    /// <param name="Damage">A description of the damage; empty if there is none.</param>
    public sealed record Reopened(ReplicaLog Log, string Damage) : ReplicaInput;

    /// <summary>The engine stopped or resumed delivering this node's own messages back to it.</summary>
    public sealed record Silence(bool IsSilent) : ReplicaInput;

    /// <summary>A node is confirmed to run no resources; see
    /// <see cref="ReplicaMessage.FenceBasisConfirmed"/>.</summary>
    public sealed record FenceBasisConfirmed(
        string Node, long? LogEpoch = null, bool IsManual = false, bool IsAssumed = false) : ReplicaInput;

    /// <summary>The witness store has granted a claim.</summary>
    public sealed record ClaimGranted(DueClaim Claim) : ReplicaInput;

    /// <summary>A timer tick, on which timeouts and deadlines are checked.</summary>
    public sealed record TimePassed : ReplicaInput;
}

/// <summary>A disk write that the replica requests.</summary>
public closed record StoreWrite
{
    /// <summary>Saves the log metadata with a newly promised epoch. The <c>Promise</c> message is sent when the write
    /// completes.</summary>
    public sealed record SavePromise(LogMeta Meta, string View) : StoreWrite;

    /// <summary>Saves only the metadata.</summary>
    public sealed record SaveMeta(LogMeta Meta) : StoreWrite;

    /// <summary>Appends entries to the log and saves the metadata.</summary>
    public sealed record AppendEntries(ValueList<LogEntry> Entries, LogMeta Meta, string View, long Epoch) : StoreWrite;

    /// <summary>Replaces the end of the log, or the whole log, with the base of an epoch.</summary>
    public sealed record AdoptBase(
        long KeepThrough, LogSnapshot? Snapshot, ValueList<LogEntry> Entries, LogMeta Meta, string View, long Epoch)
        : StoreWrite;

    /// <summary>Replaces the entries up to the snapshot's index with the snapshot.</summary>
    public sealed record CompactTo(LogSnapshot Snapshot) : StoreWrite;

    /// <summary>Tests the disk, and changes nothing in the log.</summary>
    public sealed record Test : StoreWrite;
}

/// <summary>A side effect that <see cref="ReplicaMachine"/> asks its actor to perform.</summary>
public closed record ReplicaEffect
{
    /// <summary>Multicasts a message to all members, in the order of the effects.</summary>
    public sealed record Send(ClusterMessage Message) : ReplicaEffect;

    /// <summary>Writes to disk, in the order of the effects.</summary>
    public sealed record Write(StoreWrite Target) : ReplicaEffect;

    /// <summary>Replies to the clients that proposed the change.</summary>
    public sealed record Answer(string RequestId, ChangeOutcome Outcome) : ReplicaEffect;

    /// <summary>Notifies subscribers that changes were committed or the epoch state changed.</summary>
    public sealed record PublishState(ValueList<CommittedChange> Changes) : ReplicaEffect;

    /// <summary>Lets the coordinator run the scheduler for a log entry that is not committed yet. If <c>IsWaitedFor</c>
    /// is true, sending the entry is delayed briefly until the coordinator has planned; see
    /// <see cref="AppendBatch"/>.</summary>
    public sealed record PlanAhead(long Index, CibChange Change, bool IsWaitedFor) : ReplicaEffect;

    /// <summary>Requests the fencing of nodes without which no epoch can form.</summary>
    public sealed record NeedsFencing(ValueList<string> Nodes) : ReplicaEffect;

    /// <summary>Writes a message to the daemon's diagnostic log.</summary>
    public sealed record LogMessage(LogLevel Level, string Text) : ReplicaEffect;
}
