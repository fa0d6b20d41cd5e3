using Ha.Actors.Transition;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that limits the number of probes that run at once.</summary>
public sealed partial class ExecutorActor
{
    private const int ProbesPerCore = 4;

    /// <summary>The resources whose next operation is a probe that waits for others to end, in order.</summary>
    private readonly List<string> _waitingProbes = [];

    private int RunningProbes => _running.Values.Count(one => one.Entry.IsProbe);

    // A probe's timeout runs while it waits for the processor, and a probe that times out causes a stop.
    // Without a limit, the first probes of a large cluster would start thousands of processes at once.
    private const int MaxProbes = 32;

    private int ProbeLimit => Math.Min(ProbesPerCore * _ports.Cores, MaxProbes);

    // The stops of a node without quorum must not wait for the probes of other resources.
    private bool MayRunProbe => _localCib is not null || RunningProbes < ProbeLimit;

    // What runs on this node comes first, because it counts as down until it has been probed.
    private List<OperationIntent> InProbeOrder(List<OperationIntent> operations) =>
        operations.Count <= ProbeLimit ? operations
            : [.. operations.OrderBy(one => _ports.Started.Find(one.ResourceId) is null)];

    private bool TryPostponeProbe(OperationIntent intent)
    {
        if (!intent.Entry.IsProbe || MayRunProbe)
        {
            return false;
        }

        _waitingProbes.Add(intent.ResourceId);
        return true;
    }

    private void RunWaitingProbes()
    {
        while (_waitingProbes is [var first, ..] && MayRunProbe)
        {
            _waitingProbes.RemoveAt(0);
            RunNext(first);
        }
    }

    // The recovery of a service waits for its probes on all nodes, so these do not wait for the limit.
    private void HurryProbesAfter(CibChange change)
    {
        if (_waitingProbes.Count == 0 || change is not CibChange.RecordResult { Failure: not null } failed)
        {
            return;
        }

        var needed = ServiceSet.Of(_view!.Cib.Configuration, failed.ResourceId)?.Needs ?? [failed.ResourceId];
        foreach (var resource in needed.Where(_waitingProbes.Remove))
        {
            RunNext(resource, isUrgent: true);
        }
    }
}
