using System.Collections.Immutable;
using Ha.Actors.Replication;

namespace Ha.Simulation.Fakes;

/// <summary>A host's simulated log store. Synced writes survive a crash; a write in flight may or may not. The disk can
/// be slow, hung, full, failing or corrupted.</summary>
public sealed class SimulatedDisk(SimulatedScheduler scheduler, Random random, string host) : ILogStore
{
    private LogSnapshot? _snapshot;
    private ImmutableList<LogEntry> _entries = [];
    private Action? _pendingWrite;
    private Func<ILogStore, Task>? _mirrored;
    private LogMeta? _ofEarlierBoot;
    private int _boot;
    private bool _isOpen;

    // The writes that wait while the disk hangs; null while it does not. Each has its own task, because only the first
    // continuation of a task runs on the simulation's thread.
    private List<TaskCompletionSource>? _hung;

    /// <summary>The name of the host that owns the disk.</summary>
    public string Host => host;

    /// <summary>The stored log metadata.</summary>
    public LogMeta Meta { get; private set; } = LogMeta.Empty;

    /// <summary>The index of the last stored log entry.</summary>
    public long LastIndex => _entries.IsEmpty ? _snapshot?.Index ?? 0 : _entries[^1].Index;

    /// <summary>The maximum duration of an fsync.</summary>
    public TimeSpan LongestSync { get; set; } = TimeSpan.FromMilliseconds(4);

    /// <summary>While not empty, every write and open fails with this message.</summary>
    public string Failure { get; set; } = "";

    /// <summary>If true, the next write fails and this flag is cleared.</summary>
    public bool FailsOnce { get; set; }

    /// <summary>True if the log is corrupted and has not been reopened since.</summary>
    public bool IsCorrupted { get; private set; }

    /// <summary>Called after each durable write with the old and the new metadata. The new metadata is null if a
    /// corrupted log was discarded.</summary>
    public Action<LogMeta, LogMeta?>? OnStored { get; set; }

    /// <summary>Called with a description if this simulated disk and its mirror, the production log store on real
    /// files, differ after a crash.</summary>
    public Action<string>? OnMismatch { get; set; }

    /// <summary>The production store on real files, which receives the same writes; null in most runs.</summary>
    internal MirrorStore? Mirror { get; set; }

    /// <summary>Simulates a power loss or a daemon crash. A write in flight is applied completely or not at all,
    /// because a torn page fails the database's checksums and rolls back its transaction.</summary>
    public void Crash()
    {
        var survives = random.Next(2) == 0;
        var found = Mirror?.Crash(_mirrored);
        survives = found is null || IsCorrupted ? survives : !Matches(found);
        if (_pendingWrite is { } write && survives)
        {
            write();
        }

        if (found is not null && !IsCorrupted && !Matches(found))
        {
            OnMismatch?.Invoke($"{found} is found in the files of {host}; {Peek()} was written");
        }

        _pendingWrite = null;
        _mirrored = null;
        _isOpen = false;
        _boot++;
    }

    /// <summary>Makes every write wait until <see cref="EndHang"/>, as on a frozen file system.</summary>
    public void Hang() => _hung ??= [];

    /// <summary>Lets the waiting write continue.</summary>
    public void EndHang()
    {
        _hung?.ForEach(write => scheduler.After(TimeSpan.Zero, write.SetResult));
        _hung = null;
    }

    /// <summary>Like the production store, ignores a fence basis that was written before this boot.</summary>
    public void Boot() => _ofEarlierBoot = Meta;

    private bool Matches(LogOpening found) => found is LogOpening.Opened opened && opened.Meta == Meta
        && opened.Snapshot?.Index == _snapshot?.Index && opened.Snapshot?.Hash == _snapshot?.Hash
        && opened.Entries.SequenceEqual(_entries);

    /// <summary>Flips one bit in a stored log entry. The next open detects the corruption.</summary>
    public void Corrupt()
    {
        if (_entries.IsEmpty)
        {
            return;
        }

        IsCorrupted = true;
        var index = random.Next(_entries.Count);
        var bytes = _entries[index].Change.ToArray();
        bytes[random.Next(bytes.Length)] ^= 4;
        _entries = _entries.SetItem(index, _entries[index] with { Change = bytes });
    }

    /// <summary>Takes a snapshot of the disk, as a hypervisor does, and returns the action that restores it.</summary>
    public Action TakeSnapshot()
    {
        var saved = (_snapshot, _entries, Meta);
        return () => (_snapshot, _entries, Meta) = saved;
    }

    /// <summary>Replaces the contents with those of another disk.</summary>
    public void CopyFrom(SimulatedDisk other) =>
        (_snapshot, _entries, Meta) = (other._snapshot, other._entries, other.Meta);

    /// <summary>Returns what opening the store would find, without changing anything.</summary>
    public LogOpening Peek()
    {
        var broken = ReplicaLog.FirstBroken(_snapshot?.Hash ?? LogHash.Zero, _snapshot?.Index ?? 0, _entries);
        return broken is { } first
            ? new LogOpening.Damaged(first.Reason)
            : new LogOpening.Opened(Meta, _snapshot, _entries);
    }

    /// <inheritdoc/>
    public Task<LogOpening> Open(CancellationToken cancel)
    {
        if (Failure.Length > 0)
        {
            return Task.FromResult<LogOpening>(new LogOpening.Unusable(Failure));
        }

        _isOpen = true;
        var opening = Peek();
        if (opening is LogOpening.Damaged)
        {
            // Like the production store, discard the damaged log and start with an empty one.
            (_snapshot, _entries) = (null, []);
            Meta = LogMeta.Empty;
            IsCorrupted = false;
            Mirror?.Reset();
            OnStored?.Invoke(Meta, null);
        }

        return Task.FromResult(opening is LogOpening.Opened opened && ReferenceEquals(Meta, _ofEarlierBoot)
            ? opened with { Meta = Meta with { FenceBasis = [] } } : opening);
    }

    /// <inheritdoc/>
    public Task Append(IReadOnlyList<LogEntry> entries, LogMeta meta, CancellationToken cancel) => Sync(
        () => _entries = _entries.AddRange(entries), meta, store => store.Append(entries, meta, cancel));

    /// <inheritdoc/>
    public Task SaveMeta(LogMeta meta, CancellationToken cancel) => Sync(
        static () => { }, meta, store => store.SaveMeta(meta, cancel));

    /// <inheritdoc/>
    public Task Adopt(
        long keepThrough, LogSnapshot? snapshot, IReadOnlyList<LogEntry> entries, LogMeta meta,
        CancellationToken cancel) =>
        Sync(
            () =>
            {
                _entries = snapshot is null ? _entries.RemoveAll(entry => entry.Index > keepThrough) : [];
                _snapshot = snapshot ?? (_snapshot?.Index > keepThrough ? null : _snapshot);
                _entries = _entries.AddRange(entries);
            },
            meta,
            store => store.Adopt(keepThrough, snapshot, entries, meta, cancel));

    /// <inheritdoc/>
    public Task Compact(LogSnapshot snapshot, CancellationToken cancel) => Sync(
        () =>
        {
            _snapshot = snapshot;
            _entries = _entries.RemoveAll(entry => entry.Index <= snapshot.Index);
        },
        null,
        store => store.Compact(snapshot, cancel));

    /// <inheritdoc/>
    public Task TestWrite(CancellationToken cancel) => Failure.Length > 0
        ? Task.FromException(new IOException(Failure)) : WaitWhileHung();

    private Task WaitWhileHung()
    {
        _hung?.Add(new TaskCompletionSource());
        return _hung?[^1].Task ?? Task.CompletedTask;
    }

    private async Task Sync(Action write, LogMeta? meta, Func<ILogStore, Task> mirrored)
    {
        var boot = _boot;
        if (Failure.Length > 0 || FailsOnce || !_isOpen)
        {
            var reason = Failure.Length > 0 ? Failure : "input/output error";
            FailsOnce = false;
            _isOpen = false;
            throw new IOException(reason);
        }

        _pendingWrite = () =>
        {
            var before = Meta;
            write();
            Meta = meta ?? Meta;
            OnStored?.Invoke(before, Meta);
        };
        _mirrored = mirrored;
        await scheduler.Delay(LongestSync * random.NextDouble());
        await WaitWhileHung();
        if (boot == _boot)
        {
            _pendingWrite?.Invoke();
            _pendingWrite = null;
            _mirrored = null;
            Mirror?.Write(mirrored);
        }
    }
}
