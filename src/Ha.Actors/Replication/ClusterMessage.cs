using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>A message between replicas. The engine delivers these to all members in one total order. The sender's
/// identity always comes from the engine, never from the message.</summary>
public closed record ClusterMessage
{
    /// <summary>A node's replication state. Every member sends it when the view changes or a new epoch is
    /// needed.</summary>
    /// <param name="View">The key of the view that the status applies to.</param>
    /// <param name="Incarnation">The random ID of this run of the sender's daemon. On the wire, it is the text of an
    /// <see cref="Membership.Applicant"/>.</param>
    /// <param name="ClusterId">The cluster's ID; empty if the sender has never promised an epoch.</param>
    /// <param name="Promised">The highest epoch that the sender has promised.</param>
    /// <param name="Log">The end of the sender's log.</param>
    /// <param name="WasActive">True if this incarnation has been a member of an epoch, and has no reason to wait
    /// for late nodes. If it is false on all members, they wait as after a cold start.</param>
    /// <param name="Disk">The state of the sender's log storage, which decides whether its vote counts.</param>
    /// <param name="FenceBasis">The nodes that the sender has recorded as fenced or confirmed off.</param>
    /// <param name="IsQuestion">True if members that have already sent their status should send it again.</param>
    /// <param name="Seconds">The cluster clock in Unix seconds; 0 if the sender does not have it yet.</param>
    public sealed record Status(
        string View, string Incarnation, string ClusterId, long Promised, LogPosition Log, bool WasActive,
        DiskState Disk, ValueList<BasisEntry> FenceBasis, bool IsQuestion, long Seconds) : ClusterMessage;

    /// <summary>Asks the participants to promise a new epoch, like Raft's RequestVote.</summary>
    /// <param name="View">The key of the view.</param>
    /// <param name="Epoch">The proposed epoch.</param>
    /// <param name="ClusterId">The cluster's random ID.</param>
    /// <param name="Participants">The nodes that are asked to promise.</param>
    /// <param name="Learners">The participants whose votes do not count, because they may have lost earlier
    /// promises.</param>
    /// <param name="FenceBasis">The nodes whose votes are not needed, because they were fenced or shut down
    /// cleanly.</param>
    /// <param name="BasisEpoch">The latest log epoch known to the nodes that reported the fence basis. In a later
    /// epoch, a fenced node may have rejoined.</param>
    public sealed record Propose(
        string View, long Epoch, string ClusterId, ValueList<uint> Participants, ValueList<uint> Learners,
        ValueList<BasisEntry> FenceBasis, long BasisEpoch) : ClusterMessage;

    /// <summary>A vote for an epoch, sent once it is on disk: the sender will never join a lower epoch. It carries the
    /// end of the sender's log. It also names the proposer, because two nodes may propose the same epoch.</summary>
    public sealed record Promise(string View, long Epoch, uint Proposer, string Incarnation, LogPosition Log)
        : ClusterMessage;

    /// <summary>Rejects a proposal because the sender has already promised the same or a higher epoch.</summary>
    public sealed record Refuse(string View, long Epoch, long Promised) : ClusterMessage;

    /// <summary>Fixes the set of promises from which all members choose the base. The proposer lists them explicitly,
    /// because the engine may not have delivered every promise to every member.</summary>
    public sealed record Close(string View, long Epoch, ValueList<ClosedPromise> Promises) : ClusterMessage;

    /// <summary>One chunk of the base log, for the nodes that lack it.</summary>
    /// <param name="View">The key of the view.</param>
    /// <param name="Epoch">The epoch that is being adopted.</param>
    /// <param name="ForNodes">The recipients.</param>
    /// <param name="After">The index after which the entries start. The snapshot, if any, ends at this index.</param>
    /// <param name="SnapshotBytes">The number of snapshot bytes sent before this message, which lets a recipient detect
    /// a lost chunk.</param>
    /// <param name="SnapshotPart">A chunk of the snapshot; empty if this message carries none.</param>
    /// <param name="SnapshotHash">The chain hash of the snapshot's last entry; empty if there is no snapshot.</param>
    /// <param name="Entries">Log entries, in order.</param>
    /// <param name="IsLast">True for the last message of the transfer.</param>
    public sealed record Transfer(
        string View, long Epoch, ValueList<uint> ForNodes, long After, long SnapshotBytes,
        ReadOnlyMemory<byte> SnapshotPart, string SnapshotHash, ValueList<WireEntry> Entries, bool IsLast)
        : ClusterMessage;

    /// <summary>Reports that the sender has the epoch's base on disk.</summary>
    public sealed record Adopted(string View, long Epoch, long Index, string Hash) : ClusterMessage;

    /// <summary>A log entry from the leader, which all members append (Raft's AppendEntries). Only the leader assigns
    /// indexes, so two different entries never share an epoch and an index. The hash of the previous entry reveals a
    /// gap.</summary>
    public sealed record Append(
        string View, long Epoch, long Index, string Before, string RequestId, string Principal,
        ReadOnlyMemory<byte> Change) : ClusterMessage;

    /// <summary>Forwards a proposed change to the leader, which assigns its log index.</summary>
    public sealed record Operation(
        string View, long Epoch, string RequestId, string Principal, ReadOnlyMemory<byte> Change) : ClusterMessage;

    /// <summary>Acknowledges that the sender has the log on disk up to this index.</summary>
    public sealed record Persisted(string View, long Epoch, long Index, string Hash) : ClusterMessage;

    /// <summary>The digest of the sender's CIB at a log index, used to detect diverged replicas.</summary>
    public sealed record Digest(string View, long Epoch, long Index, string Value) : ClusterMessage;

    /// <summary>A message that a node sends to check that the engine still delivers its own messages back to
    /// it. The number is its monotonic clock in milliseconds.</summary>
    public sealed record Echo(long Number) : ClusterMessage;

    /// <summary>A best-effort message to the daemon on one node. It is not written to the log.</summary>
    public sealed record DirectMessage(string To, ReadOnlyMemory<byte> Content) : ClusterMessage;

    /// <summary>A heartbeat that checks whether the sender can still reach the members of its epoch. Each member
    /// replies with <see cref="HeartbeatAck"/>.</summary>
    public sealed record Heartbeat(long Epoch, long Number) : ClusterMessage;

    /// <summary>Acknowledges the latest heartbeat from each listed node, and confirms that the sender's log has no
    /// later epoch without that node.</summary>
    public sealed record HeartbeatAck(long Epoch, ValueList<AckedHeartbeat> Heartbeats) : ClusterMessage;
}

/// <summary>The sequence number of the latest heartbeat received from a node.</summary>
public sealed record AckedHeartbeat(uint Node, long Number);

/// <summary>A promise as the proposer received it and listed it in <see cref="ClusterMessage.Close"/>.</summary>
public sealed record ClosedPromise(uint Node, string Incarnation, LogPosition Log);

/// <summary>The state of a node's log storage, which decides whether the node may vote.</summary>
public enum DiskState
{
    /// <summary>The disk holds everything that the node has promised and acknowledged.</summary>
    Sound,

    /// <summary>The log was damaged or diverged from the majority, and was discarded. The node is a learner until it
    /// has adopted a peer's log.</summary>
    Lost,

    /// <summary>The log cannot be written, or holds an entry that cannot be decoded. The node takes no part in any
    /// epoch.</summary>
    Failed,
}

/// <summary>The end of a log. Logs are compared by epoch first and by index second, never by length alone.</summary>
/// <param name="Epoch">The last epoch whose base the node adopted.</param>
/// <param name="Index">The index of the last entry.</param>
/// <param name="Hash">The chain hash of the last entry.</param>
/// <param name="Commit">The highest index known to be committed.</param>
public sealed record LogPosition(long Epoch, long Index, string Hash, long Commit);

/// <summary>A log entry as it is sent in a transfer.</summary>
public sealed record WireEntry(
    long Index, long Epoch, string RequestId, string Principal, ReadOnlyMemory<byte> Change, string Hash)
{
    /// <summary>Converts this wire entry to a log entry.</summary>
    public LogEntry ToEntry() => new(Index, Epoch, RequestId, Principal, Change, new LogHash(Hash));

    /// <summary>Converts a log entry to its wire form.</summary>
    public static WireEntry Of(LogEntry entry) =>
        new(entry.Index, entry.Epoch, entry.RequestId, entry.Principal, entry.Change, entry.Hash.Hex);

    /// <inheritdoc/>
    public bool Equals(WireEntry? other) => other is not null && Index == other.Index && Hash == other.Hash;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Index, Hash);
}
