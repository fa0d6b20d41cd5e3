using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Resources.Agents;

namespace Ha.Tests.Actors;

/// <summary>Hands of a node that is to run nothing: an agent that is asked all the same never answers.</summary>
internal sealed class NoAgents : IResourceAgents, IFenceAgents
{
    public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel) =>
        new TaskCompletionSource<AgentResult>().Task;

    public Task<FenceResult> Run(FenceRequest request, CancellationToken cancel) =>
        new TaskCompletionSource<FenceResult>().Task;
}

/// <summary>An engine that says nothing.</summary>
internal sealed class NoLink : IClusterLink
{
    public void Start(Action<LinkEvent> onEvent)
    {
    }

    public void Stop()
    {
    }

    public SendOutcome Multicast(ReadOnlyMemory<byte> message) => SendOutcome.Lost;
}

/// <summary>A disk with an empty log, or one that cannot even be asked.</summary>
internal sealed class EmptyStore(string trouble = "") : ILogStore
{
    public Task<LogOpening> Open(CancellationToken cancel) => trouble.Length == 0
        ? Task.FromResult<LogOpening>(new LogOpening.Opened(LogMeta.Empty, null, []))
        : Task.FromResult<LogOpening>(new LogOpening.Unusable(trouble));

    public Task Append(IReadOnlyList<LogEntry> entries, LogMeta meta, CancellationToken cancel) => Task.CompletedTask;

    public Task SaveMeta(LogMeta meta, CancellationToken cancel) => Task.CompletedTask;

    public Task Adopt(
        long keepThrough, LogSnapshot? snapshot, IReadOnlyList<LogEntry> entries, LogMeta meta,
        CancellationToken cancel) => Task.CompletedTask;

    public Task Compact(LogSnapshot snapshot, CancellationToken cancel) => Task.CompletedTask;

    public Task TestWrite(CancellationToken cancel) => Task.CompletedTask;
}
