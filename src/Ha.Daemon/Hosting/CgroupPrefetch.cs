using Ha.Actors.Coordination;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Daemon.Hosting;

/// <summary>Creates the cgroups for resources that are about to start on this host, so that their start is faster. This
/// happens while the resources are still being stopped elsewhere or their node is being fenced. To predict the starts,
/// this node runs the scheduler once for each transition; that plan is never executed.</summary>
internal sealed class CgroupPrefetch(ResourceCgroups groups, Func<ReplicaView> view, Func<long> now)
{
    // The largest cluster for which cgroups are created in advance, measured as resources times nodes. Above it,
    // running the scheduler takes longer than the time saved.
    private const int MaxPlanSize = 2000;

    // How long no change must have been committed before the scheduler is run. The transition is then waiting for an
    // agent, so the extra work does not delay it.
    private static readonly TimeSpan s_quietPeriod = TimeSpan.FromMilliseconds(25);

    private string _plannedFor = "";
    private bool _isPlanning;

    /// <summary>Returns the OCF and LSB resources that the plan starts on a node without first stopping them
    /// there.</summary>
    public static IEnumerable<string> Of(Plan plan, string node)
    {
        var here = plan.Graph.Actions
            .Where(action => action is { Kind: ActionKind.Operation, Agent.Class: "ocf" or "lsb" } && action.Node == node)
            .ToLookup(action => action.Task, action => action.ResourceId, StringComparer.Ordinal);
        return here["start"].Except(here["stop"], StringComparer.Ordinal);
    }

    /// <summary>Starts creating cgroups in the background if the committed changes begin a new transition or fencing.
    /// Does not block.</summary>
    public void OnCommitted(ValueList<CommittedChange> changes)
    {
        if (view().Cib.Status.CountHistories() > MaxPlanSize)
        {
            return;
        }

        foreach (var change in changes.Select(one => one.Change).Where(CoordinatorRules.LeadsToOperations))
        {
            groups.KeepWarm();
            var occasion = (change as CibChange.RecordIntent)?.TransitionId
                ?? (change as CibChange.RequestFencing)?.Record.Id;
            if (groups.HasScopes && occasion is not null && occasion != _plannedFor
                && !Interlocked.Exchange(ref _isPlanning, true))
            {
                _plannedFor = occasion;
                _ = Prepare();
            }
        }
    }

    private async Task Prepare()
    {
        var latest = view();
        for (var seen = -1L; seen != latest.CommitIndex; latest = view())
        {
            seen = latest.CommitIndex;
            await Task.Delay(s_quietPeriod, TimeProvider.System);
        }

        if (latest.IsActive)
        {
            foreach (var resource in Of(PolicyEngine.Plan(latest.Cib, now(), withReasons: false), latest.Self))
            {
                groups.Prepare(resource);
            }
        }

        Volatile.Write(ref _isPlanning, false);
    }
}
