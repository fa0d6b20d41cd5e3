using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>What an executor is told.</summary>
public abstract record ExecutorMessage
{
    private ExecutorMessage()
    {
    }

    /// <summary>This node is to stop everything that it runs, whatever others say: it leaves, or was fenced.</summary>
    public sealed record StopEverything(string Reason) : ExecutorMessage, IUrgent;

    /// <summary>The program is to end: <see cref="NodeEnding"/> says when it may.</summary>
    /// <param name="KeepsResources">It comes back at once, and what runs here goes on.</param>
    /// <param name="Timeout">How long it may wait for others while nothing is under way.</param>
    public sealed record Leave(bool KeepsResources, TimeSpan Timeout) : ExecutorMessage;

    /// <summary>Something happened to a resource: its monitors are due now.</summary>
    public sealed record LookAgain(string ResourceId) : ExecutorMessage;

    internal sealed record Ended(string OperationId, AgentResult Result) : ExecutorMessage;

    internal sealed record Due(string Key) : ExecutorMessage;

    internal sealed record Tick : ExecutorMessage;
}

/// <summary>This node has stopped what it was told to stop, as far as it can be stopped.</summary>
/// <param name="Reason">Why it was to stop.</param>
/// <param name="Remaining">What may run all the same.</param>
public sealed record EverythingStopped(string Reason, ValueList<string> Remaining);

/// <summary>The program that was told to leave may end now.</summary>
/// <param name="IsClean">As it was wanted.</param>
/// <param name="Text">What stays behind, as a sentence; empty for nothing.</param>
public sealed record NodeEnding(bool IsClean, string Text);

/// <summary>A result that is not committed yet.</summary>
internal sealed record PendingResult(OperationIntent Intent, CibChange.RecordResult Change);
