using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Policy.Live;

/// <summary>Schedules replanning for rules with a date specification (hours, weekdays and so on), whose result changes
/// periodically. If the configuration has such a rule, the coordinator replans at every full minute so that the rule
/// takes effect on time. Pacemaker replans only every 15 minutes.</summary>
internal static class DateSpecRecheck
{
    private const int Minute = 60;

    /// <summary>Returns the Unix time of the next full minute; null if no rule has a date specification.</summary>
    public static long? NextRecheck(Configuration configuration, long now) =>
        RulesOf(configuration).Any(HasDateSpec)
            ? now + Minute - ((now + ClockCorrection.Of(configuration)) % Minute) : null;

    private static bool HasDateSpec(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.Any(HasDateSpec),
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
