using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Finds the starts of clone instances that are about to set a node attribute on which a resource's location
/// depends, as with ocf:pacemaker:ping. Otherwise the resource would start on the node that reports first, and
/// stickiness would keep it there.</summary>
internal static class AttributeWaits
{
    /// <summary>The longest wait, counted from the beginning of the instance's start. Nothing tells which agent sets an
    /// attribute, so a slow start of an unrelated clone must not delay a failover for long.</summary>
    public const long LimitSeconds = 10;

    /// <summary>Returns true if one of the resource's location rules uses an attribute that the first node has and the
    /// second lacks.</summary>
    public static bool IsMissing(PolicyRun run, PolicyResource resource, PolicyNode present, PolicyNode missing) =>
        run.Cib.Configuration.Constraints.OfType<LocationConstraint>()
            .Where(location => !location.Rules.IsEmpty && AppliesTo(location, resource.Top()))
            .SelectMany(location => location.Rules).SelectMany(AttributesOf)
            .Any(name => missing.Attribute(name) is null && present.State?.Attributes.EffectiveValue(name) is not null);

    private static bool AppliesTo(LocationConstraint location, PolicyResource top) =>
        PolicyRun.AllOf(top).Any(part => part.Locations.Exists(applied => applied.Id == location.Id));

    private static IEnumerable<string> AttributesOf(RuleExpression expression) => expression switch
    {
        AttributeExpression test => [test.Attribute],
        Rule rule => rule.Expressions.SelectMany(AttributesOf).Concat(rule.ScoreAttribute is { } name ? [name] : []),
        _ => [],
    };
}
