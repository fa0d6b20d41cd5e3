using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Holds back starts that may depend on a resource of a member whose fencing has just failed.</summary>
/// <remarks>The target of a fencing request stops its resources without recording that, and then restarts its daemon.
/// Until the new daemon has probed them, the history shows them as running.</remarks>
internal sealed class FailedFencings
{
    private readonly List<(PolicyResource Resource, PolicyNode Node)> _doubtful = [];

    public FailedFencings(PolicyRun run)
    {
        foreach (var record in run.Cib.Status.Fencing)
        {
            var endsAt = record.CompletedAt + LiveInput.DaemonGraceSeconds;
            if (record is { State: FencingState.Failed, Action: not "on", Error: not FencingRecord.JoinedAgain }
                && run.Now < endsAt && run.FindNode(record.Target) is { IsOnline: true, State: { } state } node
                && (node.IsPending || state.ProcessSince <= record.RequestedAt))
            {
                run.Recheck(endsAt, "restart of a daemon after a failed fencing");
                _doubtful.AddRange(run.All().Where(one => one.IsPrimitive && one.ActiveOn.Contains(node))
                    .Select(one => (one, node)));
            }
        }
    }

    /// <summary>Returns why a start or promotion must wait; null if it need not.</summary>
    public Why? WaitOf(PolicyAction action, Func<RelatedProbes> relations)
    {
        foreach (var (other, node) in action.Task is Tasks.Start or Tasks.Promote ? _doubtful : [])
        {
            if (relations().AreRelated(action.Resource!, other))
            {
                return new Why(Cause.WaitsForProbe, $"{other.HistoryId} must be probed on {node.Name} first. Fencing of {node.Name} has failed, but {node.Name} stops its resources all the same");
            }
        }

        return null;
    }
}
