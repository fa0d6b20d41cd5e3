using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Live.Agents;

namespace Ha.Policy.Live;

/// <summary>Predicts the scheduler's response to a failure, for an agent that can also report it as degraded.</summary>
public static class FailoverRules
{
    /// <summary>Returns why a running primitive should not fail on its node; null if it would move, together with all
    /// critical resources that depend on it.</summary>
    /// <param name="now">The time in Unix seconds.</param>
    public static string? Obstacle(Cib cib, string resource, string node, long now)
    {
        var after = PolicyEngine.Plan(WithFailedStart(cib, resource, node, now), now).Resources;
        if (after.FirstOrDefault(one => one.Id == resource)?.AssignedTo is not { } target || target == node)
        {
            return "constraints or earlier failures exclude the other nodes";
        }

        var unplaced = after.Where(one => one.ActiveOn.Contains(node) && one.Targets.IsEmpty
            && !BooleanText.IsFalse(MetaAttributes.Of(cib.Configuration, one.Id, "critical")))
            .Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        return unplaced.Count > 0 && PolicyEngine.Plan(cib, now).Resources
            .FirstOrDefault(one => unplaced.Contains(one.Id) && !one.Targets.IsEmpty) is { } lost
            ? $"{lost.Id} could not move with it and would be stopped"
            : LostBalancer(cib, after, resource, node, target) is { } balancer
                ? $"the balancer {balancer} does not run on {target}, or has no servers there" : null;
    }

    // A balancer's colocation is optional, so its address could move without it. An address that still works must keep
    // all of its balancers. The failed one gains from the move if any of its balancers works on the target.
    private static string? LostBalancer(
        Cib cib, ValueList<ResourcePlan> after, string resource, string node, string target)
    {
        var plans = after.ToDictionary(one => one.Id, StringComparer.Ordinal);
        var balancers = DirectorPlacement.BalancersByClone(cib.Configuration);
        bool Serves(string id, string name) => plans.GetValueOrDefault(id)?.Targets.Contains(name) is true
            && cib.Status.Find(name)?.Attributes.EffectiveValue(DirectorReadiness.AttributeOf(id))
                != DirectorReadiness.NoServers;
        bool IsDegraded(string id) => cib.Status.Find(node)?.HistoryOf(id)?.Entries
            .Any(entry => entry is { ExitCode: OcfExit.Degraded, Interval.Ticks: > 0 }) is true;
        return (
            from order in cib.Configuration.Constraints.OfType<OrderConstraint>()
            where plans.GetValueOrDefault(order.Then ?? "") is { } plan
                && plan.ActiveOn.Contains(node) && plan.AssignedTo == target
            from balancer in balancers[order.First ?? ""]
            where Serves(balancer, node)
            group balancer by order.Then! into ofAddress
            let lost = ofAddress.Where(balancer => !Serves(balancer, target)).ToList()
            where ofAddress.Key == resource ? lost.Count == ofAddress.Count() : !IsDegraded(ofAddress.Key)
            from balancer in lost
            select balancer).FirstOrDefault();
    }

    private static Cib WithFailedStart(Cib cib, string resource, string node, long now)
    {
        var failure = new AttributeSet
        {
            Values =
            [
                new($"fail-count-{resource}#start_0", "INFINITY"),
                new($"last-failure-{resource}#start_0", now.ToString(CultureInfo.InvariantCulture)),
            ],
        };
        var nodes = cib.Status.Nodes
            .Select(state => state.Name == node ? state with { Attributes = state.Attributes.Add(failure) } : state);
        return cib with { Status = cib.Status with { Nodes = nodes.ToValueList() } };
    }
}
