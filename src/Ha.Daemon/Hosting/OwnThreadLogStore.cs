using Ha.Actors.Replication;
using Ha.Resources.Linux.Processes;

namespace Ha.Daemon.Hosting;

/// <summary>Calls a blocking log store outside the .NET thread pool. That pool starts with one thread per CPU, so a
/// hung disk would otherwise delay the actors and the engine's messages.</summary>
internal sealed class OwnThreadLogStore(ILogStore store) : ILogStore
{
    private readonly TaskFactory _threads = new(BlockingThreadPool.OfAgents);

    /// <inheritdoc/>
    public Task<LogOpening> Open(CancellationToken cancel) =>
        _threads.StartNew(() => store.Open(cancel), cancel).Unwrap();

    /// <inheritdoc/>
    public Task Append(IReadOnlyList<LogEntry> entries, LogMeta meta, CancellationToken cancel) =>
        Run(() => store.Append(entries, meta, cancel));

    /// <inheritdoc/>
    public Task SaveMeta(LogMeta meta, CancellationToken cancel) => Run(() => store.SaveMeta(meta, cancel));

    /// <inheritdoc/>
    public Task Adopt(
        long keepThrough, LogSnapshot? snapshot, IReadOnlyList<LogEntry> entries, LogMeta meta,
        CancellationToken cancel) => Run(() => store.Adopt(keepThrough, snapshot, entries, meta, cancel));

    /// <inheritdoc/>
    public Task Compact(LogSnapshot snapshot, CancellationToken cancel) => Run(() => store.Compact(snapshot, cancel));

    /// <inheritdoc/>
    public Task TestWrite(CancellationToken cancel) => Run(() => store.TestWrite(cancel));

    private Task Run(Func<Task> write) => _threads.StartNew(write, CancellationToken.None).Unwrap();
}
