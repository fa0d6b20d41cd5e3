using Ha.Actors.Coordination;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Daemon.Api;

/// <summary>Caches the scheduler's plan, so that concurrent requests compute it only once. While the cluster is idle, a
/// node answers without running the scheduler.</summary>
internal sealed class PlanCache
{
    private const int LargePlan = 200;

    private readonly Lock _gate = new();
    private (Cib Cib, long At, Plan Plan)? _last;

    /// <summary>How long the last plan took to compute.</summary>
    public TimeSpan LastDuration { get; private set; }

    /// <summary>Returns the plan for a state at a time given in Unix seconds.</summary>
    public Plan Of(ReplicaView view, long now)
    {
        lock (_gate)
        {
            if (_last is not { } last || !ReferenceEquals(last.Cib, view.Cib) || !IsCurrent(last.Plan, last.At, now))
            {
                var began = TimeProvider.System.GetTimestamp();
                _last = last = (view.Cib, now, PolicyEngine.Plan(view.Cib, now));
                LastDuration = TimeProvider.System.GetElapsedTime(began);
            }

            return last.Plan;
        }
    }

    // An expensive plan of an idle cluster is kept until it can change, although the ages in its texts then lag.
    private static bool IsCurrent(Plan plan, long plannedAt, long now) => plannedAt == now
        || (CoordinatorRules.IsStillValid(plan, plannedAt, now)
            && (plan.Resources.Count > LargePlan || !HasAges(plan)));

    private static bool HasAges(Plan plan) =>
        plan.Graph is not { RecheckAt: null, Actions.IsEmpty: true } || plan.Nodes.Any(node => node.IsUnclean);
}
