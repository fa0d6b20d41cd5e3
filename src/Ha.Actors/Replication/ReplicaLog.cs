using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The immutable in-memory log of a replica: a snapshot, the entries after it, and the CIB at the commit
/// index.</summary>
/// <remarks>
/// <para>Each entry's hash covers the previous hash. Two logs with the same hash at an index are therefore identical up
/// to that index (Raft's log matching property), and a missing or corrupt entry is detected on disk and in
/// transfers.</para>
/// <para>Only committed entries are applied to the CIB. An uncommitted entry may be truncated when the next epoch
/// forms, and its effects could not be undone.</para>
/// <para>Uncommitted entries survive a restart. The stored commit index lags behind, so such an entry may have been
/// committed with this node's acknowledgment.</para>
/// <para>A change that the CIB rejects still occupies its index. Applying is deterministic, so all replicas reject it
/// alike and a retry gets the same answer.</para>
/// <para>Snapshots include the recent request IDs. Otherwise a retry after compaction would apply a change
/// twice.</para>
/// </remarks>
public sealed record ReplicaLog
{
    /// <summary>The deduplication window, in log entries: a request ID that is among this many latest entries is not
    /// appended again. It is a fixed count, independent of compaction, so that all members deduplicate in the same
    /// way.</summary>
    public const int RequestWindow = 1000;

    private static readonly Func<LogEntry, string, string> s_hashAfter = static (entry, before) => HashOf(
        new LogHash(before), entry.Index, entry.Epoch, entry.RequestId, entry.Principal, entry.Change.Span).Hex;

    /// <summary>The persistent metadata, including the promised epoch. It is updated when a write is issued, so it can
    /// be ahead of the disk.</summary>
    public LogMeta Meta { get; init; } = LogMeta.Empty;

    /// <summary>The index of the last entry that the snapshot covers. Invariant: <see cref="SnapshotIndex"/> &lt;=
    /// <see cref="CommitIndex"/>.</summary>
    public long SnapshotIndex { get; init; }

    /// <summary>The chain hash of the last entry that the snapshot covers.</summary>
    public LogHash SnapshotHash { get; init; } = LogHash.Zero;

    /// <summary>The CIB at <see cref="SnapshotIndex"/>.</summary>
    public Cib SnapshotCib { get; init; } = Cib.Empty;

    /// <summary>The entries after the snapshot. Invariant: their indexes are consecutive from
    /// <see cref="SnapshotIndex"/> + 1, and each hash continues the chain.</summary>
    public ImmutableList<LogEntry> Entries { get; init; } = [];

    /// <summary>The highest index known to be on the local disk. It can be below <see cref="CommitIndex"/>, because
    /// other members can form the quorum.</summary>
    public long DurableIndex { get; init; }

    /// <summary>The highest index that is on disk or queued for writing. Invariant: <see cref="IssuedIndex"/> &lt;=
    /// <see cref="LastIndex"/>.</summary>
    public long IssuedIndex { get; init; }

    /// <summary>The highest index that is committed and applied to <see cref="Cib"/>. Invariant: it is at most
    /// <see cref="LastIndex"/>, and it never decreases unless the log is discarded or replaced by a snapshot.</summary>
    public long CommitIndex { get; init; }

    /// <summary>The CIB at <see cref="CommitIndex"/>.</summary>
    public Cib Cib { get; init; } = Cib.Empty;

    /// <summary>The log index of each request ID, for all entries in memory and the last <see cref="RequestWindow"/>
    /// entries of the snapshot.</summary>
    public ImmutableDictionary<string, long> Requests { get; init; } =
        ImmutableDictionary.Create<string, long>(StringComparer.Ordinal);

    /// <summary>The reasons why committed changes were rejected, by log index. Changes that took effect are not
    /// listed.</summary>
    public ImmutableDictionary<long, string> Refusals { get; init; } = ImmutableDictionary<long, string>.Empty;

    /// <summary>The index of the last entry.</summary>
    public long LastIndex => SnapshotIndex + Entries.Count;

    /// <summary>The chain hash of the last entry.</summary>
    public LogHash LastHash => Entries.IsEmpty ? SnapshotHash : Entries[^1].Hash;

    /// <summary>The end of the log, as this node reports it in its <c>Status</c> and <c>Promise</c> messages.</summary>
    public LogPosition Position => new(Meta.LogEpoch, LastIndex, LastHash.Hex, CommitIndex);

    /// <summary>Rebuilds the log from disk and applies the entries up to the stored commit index. Later entries are
    /// kept, and applied if an epoch commits them. If the log is unreadable, returns an empty log and the
    /// reason.</summary>
    public static (ReplicaLog Log, string Damage) Read(LogOpening opening)
    {
        if (opening is not LogOpening.Opened opened)
        {
            return (new ReplicaLog(), opening switch
            {
                LogOpening.Damaged damaged => damaged.Reason,
                LogOpening.Unusable unusable => unusable.Reason,
                _ => "unknown",
            });
        }

        var log = new ReplicaLog();
        if (opened.Snapshot is { } snapshot)
        {
            if (!SnapshotCodec.TryDecode(snapshot, out var read, out var error))
            {
                return (new ReplicaLog(), $"the saved copy of the CIB cannot be read: {error}");
            }

            log = read!;
        }

        log = log with
        {
            Meta = opened.Meta,
            Entries = log.Entries.AddRange(opened.Entries),
            Requests = log.Requests.SetItems(
                opened.Entries.Select(entry => KeyValuePair.Create(entry.RequestId, entry.Index))),
        };
        log = log with { DurableIndex = log.LastIndex, IssuedIndex = log.LastIndex };
        var committed = log.CommitTo(opened.Meta.Commit, out var damage);
        return damage.Length == 0 ? (committed, "") : (new ReplicaLog(), damage);
    }

    /// <summary>Returns the chain hash at an index, or null if the index is before the snapshot or after the last
    /// entry.</summary>
    public LogHash? HashAt(long index) =>
        index == SnapshotIndex ? SnapshotHash
        : index > SnapshotIndex && index <= LastIndex ? Entries[(int)(index - SnapshotIndex - 1)].Hash
        : null;

    /// <summary>Returns true if the request ID is among the last <see cref="RequestWindow"/> entries.</summary>
    public bool HasRecentRequest(string requestId) =>
        Requests.TryGetValue(requestId, out var index) && index > LastIndex - RequestWindow;

    /// <summary>Returns the log with the next entry committed and applied.</summary>
    /// <param name="change">The decoded change of that entry.</param>
    public ReplicaLog Commit(CibChange change)
    {
        Must.Hold(CommitIndex < LastIndex);
        var applied = CibChanges.Apply(Cib, change);
        return this with
        {
            Cib = applied.Cib,
            CommitIndex = CommitIndex + 1,
            Refusals = applied.IsRefused ? Refusals.SetItem(CommitIndex + 1, applied.Refusal) : Refusals,
        };
    }

    /// <summary>Commits and applies the entries up to <paramref name="index"/>, or up to the last entry if the log is
    /// shorter.</summary>
    /// <returns>The new log. If an entry cannot be decoded, the commit stops before it and <paramref name="error"/> has
    /// the reason.</returns>
    public ReplicaLog CommitTo(long index, out string error)
    {
        var log = this;
        error = "";
        while (log.CommitIndex < Math.Min(index, log.LastIndex))
        {
            var entry = log.Entries[(int)(log.CommitIndex - log.SnapshotIndex)];
            if (!entry.TryRead(out var change, out var reason))
            {
                error = $"saved CIB update number {entry.Index} cannot be read: {reason}";
                return log;
            }

            log = log.Commit(change!);
        }

        return log;
    }

    /// <summary>Returns the changes committed since the snapshot.</summary>
    public IEnumerable<CommittedChange> Committed()
    {
        foreach (var entry in Entries.TakeWhile(entry => entry.Index <= CommitIndex))
        {
            if (entry.TryRead(out var change, out _))
            {
                yield return new CommittedChange(
                    entry.Epoch, entry.Index, entry.RequestId, entry.Author, change!,
                    Refusals.GetValueOrDefault(entry.Index, ""));
            }
        }
    }

    /// <summary>Returns the log with all committed entries folded into the snapshot.</summary>
    public ReplicaLog Compact()
    {
        var forgotten = CommitIndex - RequestWindow;
        return this with
        {
            SnapshotIndex = CommitIndex,
            SnapshotHash = HashAt(CommitIndex) ?? SnapshotHash,
            SnapshotCib = Cib,
            Entries = Entries.RemoveRange(0, (int)(CommitIndex - SnapshotIndex)),
            Requests = Requests.RemoveRange(
                Requests.Where(request => request.Value <= forgotten).Select(request => request.Key)),
            Refusals = Refusals.RemoveRange(Refusals.Keys.Where(index => index <= forgotten)),
        };
    }

    /// <summary>Creates the entry that would continue this log with the given change, without appending it.</summary>
    /// <param name="epoch">The active epoch.</param>
    /// <param name="requestId">The client's unique ID for the request.</param>
    /// <param name="principal">The user or node that requested the change.</param>
    /// <param name="change">The encoded change.</param>
    public LogEntry NextEntry(long epoch, string requestId, string principal, ReadOnlyMemory<byte> change) => new(
        LastIndex + 1, epoch, requestId, principal, change,
        HashOf(LastHash, LastIndex + 1, epoch, requestId, principal, change.Span));

    /// <summary>Returns the log with an entry appended. The caller must have checked that the entry continues the
    /// log.</summary>
    public ReplicaLog Append(LogEntry entry)
    {
        Must.Hold(entry.Index == LastIndex + 1);
        return this with { Entries = Entries.Add(entry), Requests = Requests.SetItem(entry.RequestId, entry.Index) };
    }

    /// <summary>Returns the log without the entries after <paramref name="index"/>, which must not be below the commit
    /// index.</summary>
    public ReplicaLog Truncate(long index)
    {
        var kept = Entries.RemoveRange((int)(index - SnapshotIndex), (int)(LastIndex - index));
        return this with
        {
            Entries = kept,
            DurableIndex = Math.Min(DurableIndex, index),
            IssuedIndex = Math.Min(IssuedIndex, index),
            Requests = Requests.RemoveRange(Entries.Skip((int)(index - SnapshotIndex)).Select(entry =>
                entry.RequestId)),
        };
    }

    /// <summary>Computes an entry's chain hash: the SHA-256 of the previous hash and all of the entry's
    /// fields.</summary>
    public static LogHash HashOf(
        LogHash before, long index, long epoch, string requestId, string principal, ReadOnlySpan<byte> change)
    {
        // Hash one contiguous buffer. Hashing the fields incrementally takes several times as long.
        var bytes = ArrayPool<byte>.Shared.Rent(
            32 + Encoding.UTF8.GetMaxByteCount(before.Hex.Length + requestId.Length + principal.Length)
            + change.Length);
        var length = Encoding.ASCII.GetBytes(before.Hex, bytes);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(length), index);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(length + 8), epoch);
        length += 16;
        foreach (var text in (ReadOnlySpan<string>)[requestId, principal])
        {
            var written = Encoding.UTF8.GetBytes(text, bytes.AsSpan(length + 8));
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(length), written);
            length += 8 + written;
        }

        change.CopyTo(bytes.AsSpan(length));
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes.AsSpan(0, length + change.Length), hash);
        ArrayPool<byte>.Shared.Return(bytes);
        return new LogHash(Convert.ToHexStringLower(hash));
    }

    /// <summary>Returns the index of the first entry that does not continue the hash chain, with the reason, or null if
    /// the chain is intact.</summary>
    public static (long Index, string Reason)? FirstBroken(LogHash before, long beforeIndex,
        IEnumerable<LogEntry> entries)
    {
        foreach (var entry in entries)
        {
            if (entry.Index != beforeIndex + 1)
            {
                return (beforeIndex + 1, $"CIB change log entry {beforeIndex + 1} is missing, and the next entry is {entry.Index}");
            }

            if (SharedWork.Of(entry, before.Hex, s_hashAfter) != entry.Hash.Hex)
            {
                return (entry.Index, $"CIB change log entry {entry.Index} has the wrong checksum");
            }

            (before, beforeIndex) = (entry.Hash, entry.Index);
        }

        return null;
    }
}
