using Ha.Actors.Coordination;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Linux.Cgroups;

namespace Ha.Node.Hosting;

/// <summary>Gets this host's control groups ready while others still stop what is to start here, or are being fenced.
/// For that the node plans by itself, once in a transition; nothing is carried out of that plan.</summary>
internal sealed class ComingStarts(ResourceGroups groups, Func<ReplicaView> view, Func<long> now)
{
    // Resources times nodes. A larger plan takes longer than what it would save.
    private const int LargestPlan = 2000;

    // Where nothing is committed for so long, all wait for an agent: then this takes no step's time.
    private static readonly TimeSpan s_lull = TimeSpan.FromMilliseconds(25);

    private string _plannedFor = "";
    private bool _isPlanning;

    /// <summary>Resources whose agent is a program, and which the plan brings to a node from elsewhere.</summary>
    public static IEnumerable<string> Of(Plan plan, string node)
    {
        var here = plan.Graph.Actions
            .Where(action => action is { Kind: ActionKind.Operation, Agent.Class: "ocf" or "lsb" } && action.Node == node)
            .ToLookup(action => action.Task, action => action.ResourceId, StringComparer.Ordinal);
        return here["start"].Except(here["stop"], StringComparer.Ordinal);
    }

    /// <summary>Changes were committed. Returns at once.</summary>
    public void Hear(ValueList<CommittedChange> changes)
    {
        foreach (var change in changes.Select(one => one.Change).Where(CoordinatorMachine.LeadsToOperations))
        {
            groups.Expect();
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
            await Task.Delay(s_lull, TimeProvider.System).ConfigureAwait(false);
        }

        if (latest.IsActive && latest.Cib.Status.Nodes.Sum(node => node.History.Count) <= LargestPlan)
        {
            foreach (var resource in Of(PolicyEngine.Plan(latest.Cib, now(), withReasons: false), latest.Self))
            {
                groups.Prepare(resource);
            }
        }

        Volatile.Write(ref _isPlanning, false);
    }
}
