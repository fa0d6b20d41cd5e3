using System.Globalization;
using Ha.InformationBase.Model;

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
        if (after.Any(one => one.Id == resource && one.Targets.All(target => target == node)))
        {
            return "constraints or earlier failures exclude the other nodes";
        }

        var unplaced = after.Where(one => one.ActiveOn.Contains(node) && one.Targets.IsEmpty
            && !BooleanText.IsFalse(MetaAttributes.Of(cib.Configuration, one.Id, "critical")))
            .Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        return unplaced.Count > 0 && PolicyEngine.Plan(cib, now).Resources
            .FirstOrDefault(one => unplaced.Contains(one.Id) && !one.Targets.IsEmpty) is { } lost
            ? $"{lost.Id} could not move with it and would be stopped" : null;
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
