using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that ends a running monitor when the node must stop its resource without quorum.
/// Some OCF agents retry a call to the cluster until the monitor's timeout.</summary>
public sealed partial class ExecutorActor
{
    /// <summary>Ends each running monitor of an OCF agent, by operation ID.</summary>
    private readonly Dictionary<string, CancellationTokenSource> _monitorEnds = new(StringComparer.Ordinal);

    private CancellationToken EndOf(OperationIntent intent) =>
        intent is { Agent.Class: "ocf", Entry.Interval.Ticks: > 0 }
            ? (_monitorEnds[intent.Id] = CancellationTokenSource.CreateLinkedTokenSource(_ports.End)).Token
            : _ports.End;

    private void EndIfMonitor(OperationIntent running) => _monitorEnds.GetValueOrDefault(running.Id)?.Cancel();

    // Returns true if the operation was a monitor that was ended, so that its result says nothing.
    private bool ForgetMonitor(OperationIntent finished)
    {
        _monitorEnds.Remove(finished.Id, out var end);
        using (end)
        {
            return end is { IsCancellationRequested: true };
        }
    }
}
