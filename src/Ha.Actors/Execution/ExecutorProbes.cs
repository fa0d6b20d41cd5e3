using Ha.Actors.Transition;
using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>The part of the executor that limits the number of probes that run at once.</summary>
public sealed partial class ExecutorActor
{
    /// <summary>The resources whose next operation is a probe that waits for others to end, in order.</summary>
    private readonly Queue<string> _waitingProbes = new();

    private int RunningProbes => _running.Values.Count(one => one.Entry.IsProbe);

    // The stops of a node without quorum must not wait for the probes of other resources.
    private bool MayRunProbe => _localCib is not null || RunningProbes < LimitStage.MaxProbesPerNode;

    private bool TryPostponeProbe(OperationIntent intent)
    {
        if (!intent.Entry.IsProbe || MayRunProbe)
        {
            return false;
        }

        _waitingProbes.Enqueue(intent.ResourceId);
        return true;
    }

    private void RunWaitingProbes()
    {
        while (_waitingProbes.Count > 0 && MayRunProbe)
        {
            RunNext(_waitingProbes.Dequeue());
        }
    }
}
