using Ha.InformationBase.Model;

namespace Ha.Policy.Live;

/// <summary>Rules on hours, weekdays and the like, which hold again and again. Pacemaker plans anew every quarter of an
/// hour for them; here that is done at each full minute, so that they act when they say, and only where there are any.
/// </summary>
internal static class HoursAndDays
{
    private const int Minute = 60;

    /// <summary>Seconds since 1970 at which one of them may hold or not hold any more; null where there are none.
    /// </summary>
    public static long? NextLook(Configuration configuration, long now) =>
        RulesOf(configuration).Any(IsOne) ? ((now / Minute) + 1) * Minute : null;

    private static bool IsOne(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.Any(IsOne),
        DateExpression date => date.Specification is not null,
        _ => false,
    };

    private static IEnumerable<Rule> RulesOf(Configuration configuration) =>
        configuration.Constraints.SelectMany(ConstraintContent.RulesIn)
            .Concat(SetsOf(configuration).Select(set => set.Rule).OfType<Rule>());

    private static IEnumerable<AttributeSet> SetsOf(Configuration configuration) =>
        configuration.Properties
            .Concat(configuration.ResourceDefaults)
            .Concat(configuration.OperationDefaults)
            .Concat(configuration.Nodes.SelectMany(node => node.Attributes.Concat(node.Utilization)))
            .Concat(configuration.Templates.SelectMany(template => template.Meta.Concat(template.Parameters)))
            .Concat(configuration.Resources.SelectMany(ResourceTree.Of)
                .SelectMany(resource => resource.Meta.Concat(resource.Parameters).Concat(resource.Utilization)));
}
