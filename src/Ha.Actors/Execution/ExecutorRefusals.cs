using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that drops committed operations which may no longer begin.</summary>
public sealed partial class ExecutorActor
{
    // Drops queued operations, except monitors, whose resource is in maintenance mode or that need unfencing. The next
    // ReportNode change then removes their pending entries from the CIB.
    private void DropUnmanaged(Cib cib)
    {
        bool IsVoid(QueuedOperation queued) => queued.Epoch > 0
            && queued.Intent.Entry.Operation != OperationName.Monitor
            && (MaintenanceRules.IsUnmanaged(cib, queued.Intent.ResourceId, _self)
                || MustBeUnfencedFirst(queued.Intent));

        // Hundreds of queues may hold only a probe.
        var candidates = _queued.Where(pair => pair.Value.Count != 1 || !pair.Value.Peek().Intent.Entry.IsProbe);
        foreach (var (resource, queue) in candidates.Where(pair => pair.Value.Any(IsVoid)).ToList())
        {
            _queued[resource] = new Queue<QueuedOperation>(queue.Where(queued => !IsVoid(queued)));
            _reportedEpoch = 0;
        }
    }

    // The local stops of a node that is being fenced make a new incarnation, whose report would cancel the fencing.
    private bool AwaitsOwnFencing(Cib cib) => _stopReason is not ("" or LeavingReason)
        && cib.Status.Find(_self) is { IsProcessUp: true, Join: "member" } && HasPendingFencing(cib);

    private bool HasPendingFencing(Cib cib) => cib.Status.Fencing.Any(
        record => record.Target == _self && record is { State: FencingState.Pending, Action: not "on" });

    // The scheduler starts nothing on a node that is not unfenced, but a plan can be older than the node's report. Such
    // an operation is dropped, and the next ReportNode change removes its pending entry.
    private bool MustBeUnfencedFirst(OperationIntent intent) =>
        intent.Entry.Operation is OperationName.Start or OperationName.Promote
        && UnfencingReport.Of(_view!.Cib, _self).State != UnfencingState.Ready;
}
