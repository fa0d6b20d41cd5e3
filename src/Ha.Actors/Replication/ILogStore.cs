using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>One entry of the replicated log.</summary>
/// <param name="Index">The log index. Indexes start at 1 and have no gaps.</param>
/// <param name="Epoch">The epoch in which the leader assigned the index.</param>
/// <param name="RequestId">The client's unique ID for the request.</param>
/// <param name="Principal">The user or node that requested the change.</param>
/// <param name="Change">The change in its canonical encoding.</param>
/// <param name="Hash">The SHA-256 of the previous hash, index, epoch, request ID, principal and change.</param>
public sealed record LogEntry(
    long Index, long Epoch, string RequestId, string Principal, ReadOnlyMemory<byte> Change, LogHash Hash)
{
    // Caches the decoded change, which is needed both when the entry is appended and when it is committed.
    private CibChange? _read;

    private LogEntry(LogEntry other)
    {
        (Index, Epoch, RequestId, Principal, Change, Hash) =
            (other.Index, other.Epoch, other.RequestId, other.Principal, other.Change, other.Hash);
    }

    /// <summary>The user or node that requested the change, without the leader's signature.</summary>
    public string Author => LogSignatures.AuthorOf(Principal);

    /// <summary>Decodes the entry's change.</summary>
    /// <returns>False, with the reason in <paramref name="error"/>, if it cannot be decoded.</returns>
    public bool TryRead(out CibChange? change, out string error)
    {
        error = "";
        if (_read is null && CibCodec.TryDecode(Change.Span, out CibChange? read, out error))
        {
            _read = read;
        }

        change = _read;
        return change is not null;
    }

    /// <inheritdoc/>
    public bool Equals(LogEntry? other) => other is not null && Index == other.Index && Epoch == other.Epoch
        && RequestId == other.RequestId && Principal == other.Principal && Hash == other.Hash
        && Change.Span.SequenceEqual(other.Change.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Index, Hash);
}

/// <summary>A SHA-256 hash in the log's hash chain, as 64 hex digits. It identifies an entry and all entries before
/// it.</summary>
public readonly record struct LogHash(string Hex)
{
    /// <summary>The hash that precedes the first entry.</summary>
    public static LogHash Zero { get; } = new(new string('0', 64));

    /// <inheritdoc/>
    public override string ToString() => Hex;
}

/// <summary>The state that a replica persists in addition to its entries, like Raft's hard state.</summary>
/// <param name="ClusterId">A random ID created with the cluster's first epoch; empty before that.</param>
/// <param name="Promised">The highest epoch promised. The node never joins a lower one. Invariant: the value on disk
/// never decreases unless the log is lost.</param>
/// <param name="LogEpoch">The last epoch whose base was adopted. Invariant: it is at most the promised epoch.</param>
/// <param name="Commit">The commit index at the time of the write. It may lag behind the real commit index.</param>
/// <param name="FenceBasis">The nodes that were fenced, confirmed off or shut down cleanly, and have not joined an
/// epoch since. The store discards the list after a reboot.</param>
public sealed record LogMeta(
    string ClusterId, long Promised, long LogEpoch, long Commit, ValueList<BasisEntry> FenceBasis)
{
    /// <summary>The metadata of a node that has never promised an epoch.</summary>
    public static LogMeta Empty { get; } = new("", 0, 0, 0, []);
}

/// <summary>The complete replicated state at one log index.</summary>
public sealed record LogSnapshot(long Index, long Epoch, LogHash Hash, ReadOnlyMemory<byte> State);

/// <summary>The result of opening the log on disk.</summary>
public closed record LogOpening
{
    /// <summary>The log was read and passed its integrity checks.</summary>
    public sealed record Opened(LogMeta Meta, LogSnapshot? Snapshot, IReadOnlyList<LogEntry> Entries) : LogOpening;

    /// <summary>The log was damaged and has been moved aside; the store is empty and writable. The node must not vote
    /// until it has adopted a peer's log.</summary>
    /// <param name="Reason">A description of the damage, with the first bad index if known.</param>
    public sealed record Damaged(string Reason) : LogOpening;

    /// <summary>The log cannot be read or written at the moment (permissions, full disk, I/O error). The caller should
    /// retry later.</summary>
    public sealed record Unusable(string Reason) : LogOpening;
}

/// <summary>The durable log of one node. A write is on disk when its task completes. After an exception the write may
/// or may not be on disk, and the node must stop voting.</summary>
public interface ILogStore
{
    /// <summary>Reads and verifies the log. Call it again after a failed write; the store then reuses nothing from the
    /// earlier open.</summary>
    Task<LogOpening> Open(CancellationToken cancel);

    /// <summary>Appends entries and replaces the metadata in one transaction.</summary>
    Task Append(IReadOnlyList<LogEntry> entries, LogMeta meta, CancellationToken cancel);

    /// <summary>Replaces the metadata.</summary>
    Task SaveMeta(LogMeta meta, CancellationToken cancel);

    /// <summary>Installs the base log of a new epoch in one transaction. It moves aside the entries after
    /// <paramref name="keepThrough"/>, installs the snapshot if there is one, appends the given entries and replaces
    /// the metadata.</summary>
    Task Adopt(
        long keepThrough, LogSnapshot? snapshot, IReadOnlyList<LogEntry> entries, LogMeta meta,
            CancellationToken cancel);

    /// <summary>Replaces all entries up to the snapshot's index with the snapshot.</summary>
    Task Compact(LogSnapshot snapshot, CancellationToken cancel);

    /// <summary>Makes a durable write that changes neither the entries nor the metadata. It fails or hangs if a real
    /// write would.</summary>
    Task TestWrite(CancellationToken cancel);
}
