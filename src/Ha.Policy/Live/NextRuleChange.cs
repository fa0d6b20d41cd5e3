using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Live;

/// <summary>A future change in the result of a time-based rule.</summary>
/// <param name="At">The calendar time of the change, in Unix seconds.</param>
/// <param name="Id">The constraint or attribute set that contains the rule.</param>
/// <param name="Holds">The rule's result from that time on.</param>
/// <param name="Origin">Where the rule is defined in the configuration.</param>
public sealed record RuleChange(long At, string Id, bool Holds, Origin Origin);

/// <summary>Finds the next time at which a time-based rule changes its result. Has no side effects.</summary>
public static class NextRuleChange
{
    private const int Minute = 60;
    private const int Hour = 60 * Minute;

    // Limits the search to about a month in steps of minutes, five years in steps of hours, or a century in steps of
    // days.
    private const int MaxSteps = 45_000;

    /// <summary>Returns the next change of a rule that affects a resource, its ancestors or its descendants. Searches
    /// their constraints and attribute sets, the defaults, the cluster options and the node attributes. Returns null if
    /// no rule changes within the search limit.</summary>
    public static RuleChange? Next(Cib cib, string resource, long now)
    {
        var configuration = cib.Configuration;
        if (configuration.Resources.FirstOrDefault(one => ResourceTree.Of(one).Any(part => part.Id == resource))
            is not { } top)
        {
            return null;
        }

        var ids = Related(top, resource).ToList();
        var start = ClockCorrection.ToCalendar(cib, now);
        RuleChange? next = null;
        foreach (var (id, rule, origin) in OfConstraints(configuration, ids, top.Id).Concat(OfSets(configuration, ids)))
        {
            if (Has<DateExpression>(rule) && FindChange(cib, rule, start, next?.At, configuration.Resources
                .SelectMany(ResourceTree.Of).OfType<Primitive>().Where(one => ids.Contains(one.Id)).ToList())
                is var (at, holds))
            {
                next = new RuleChange(at, id, holds, origin);
            }
        }

        return next;
    }

    // Returns the resource with its ancestors and descendants, but not its siblings in a group.
    private static IEnumerable<string> Related(Resource top, string resource) => ResourceTree.Of(top)
        .Where(one => ResourceTree.Of(one).Any(part => part.Id == resource)
            || ResourceTree.Of(top).First(part => part.Id == resource) is var named
                && ResourceTree.Of(named).Any(part => part.Id == one.Id))
        .Select(one => one.Id);

    private static IEnumerable<(string Id, Rule Rule, Origin Origin)> OfConstraints(
        Configuration configuration, List<string> ids, string top)
    {
        var names = ids.Concat(configuration.Tags.Where(tag => tag.References.Any(ids.Contains)).Select(tag => tag.Id))
            .ToHashSet(StringComparer.Ordinal);
        return configuration.Constraints
            .Where(constraint => ConstraintContent.NamesIn(constraint).Any(names.Contains)
                || (constraint is LocationConstraint { ResourcePattern: { } pattern }
                    && LocationConstraints.Matches(pattern, top)))
            .SelectMany(constraint => ConstraintContent.RulesIn(constraint)
                .Select(rule => (constraint.Id, rule, constraint.Origin)));
    }

    private static IEnumerable<(string Id, Rule Rule, Origin Origin)> OfSets(
        Configuration configuration, List<string> ids)
    {
        var own = configuration.Resources.SelectMany(ResourceTree.Of).Where(one => ids.Contains(one.Id)).ToList();
        var templates = configuration.Templates
            .Where(template => own.OfType<Primitive>().Any(one => one.TemplateId == template.Id));
        return own.SelectMany(one => one.Meta.Concat(one.Parameters).Concat(one.Utilization))
            .Concat(templates.SelectMany(template => template.Meta.Concat(template.Parameters)))
            .Concat(configuration.ResourceDefaults)
            .Concat(configuration.OperationDefaults)
            .Concat(configuration.Properties)
            .Concat(configuration.Nodes.SelectMany(node => node.Attributes.Concat(node.Utilization)))
            .Where(set => set.Rule is not null)
            .Select(set => (set.Id, set.Rule!, set.Origin));
    }

    private static bool Has<T>(RuleExpression expression)
        where T : RuleExpression =>
        expression is T || (expression is Rule rule && rule.Expressions.Any(Has<T>));

    // Returns the search step in seconds for a rule's date specifications; null if it has none. The smallest step is
    // one minute, because the coordinator evaluates date specifications only at each full minute.
    private static int? StepOf(RuleExpression expression) => expression switch
    {
        Rule rule => rule.Expressions.Select(StepOf).Min(),
        DateExpression { Specification: { } ranges } =>
            ranges.ContainsKey("seconds") || ranges.ContainsKey("minutes") ? Minute
            : ranges.ContainsKey("hours") ? Hour : CalendarTime.SecondsPerDay,
        _ => null,
    };

    private static (long At, bool Holds)? FindChange(
        Cib cib, Rule rule, long now, long? before, IReadOnlyList<Primitive> resources)
    {
        var inputs = RuleInputs(cib, rule, resources);
        var step = StepOf(rule);
        var (first, changesAt) = EvaluateAll(rule, inputs, now, ClusterTimeZone.OffsetAt(cib, now));
        var at = now;
        for (var steps = 0; steps < MaxSteps; steps++)
        {
            var offset = (long)ClusterTimeZone.OffsetAt(cib, at).TotalSeconds;
            var grid = step is { } seconds ? ((((at + offset) / seconds) + 1) * seconds) - offset : (long?)null;
            if (RuleOutcome.Earlier(grid, changesAt > at ? changesAt : null) is not { } next || next >= before)
            {
                return null;
            }

            at = next;
            (var holds, changesAt) = EvaluateAll(rule, inputs, at, ClusterTimeZone.OffsetAt(cib, at));
            for (var index = 0; index < holds.Length; index++)
            {
                if (holds[index] != first[index])
                {
                    return (at, holds[index]);
                }
            }
        }

        return null;
    }

    private static (bool[] Holds, long? ChangesAt) EvaluateAll(
        Rule rule, IReadOnlyList<RuleInput> inputs, long at, TimeSpan offset)
    {
        long? changesAt = null;
        var holds = new bool[inputs.Count];
        for (var index = 0; index < inputs.Count; index++)
        {
            var outcome = RuleEvaluator.Evaluate(rule, inputs[index] with { Now = at, LocalOffset = offset });
            holds[index] = outcome.Holds;
            changesAt = RuleOutcome.Earlier(changesAt, outcome.ChangesAt);
        }

        return (holds, changesAt);
    }

    // Builds one rule input for each combination of node, primitive and operation. Nodes and operations are varied only
    // if the rule refers to them.
    private static List<RuleInput> RuleInputs(Cib cib, Rule rule, IReadOnlyList<Primitive> resources)
    {
        var dependsOnOperation = Has<OperationExpression>(rule);
        IReadOnlyList<string?> nodes = RuleEvaluator.DependsOnNode(rule)
            ? [.. cib.Configuration.Nodes.Select(node => node.Name)] : [null];
        return
        [
            .. from node in nodes
               from one in resources.Count == 0 ? [null] : resources.Cast<Primitive?>()
               from operation in !dependsOnOperation || one is null || one.Operations.IsEmpty
                   ? [null] : one.Operations.Cast<OperationDefinition?>()
               select new RuleInput
               {
                   Now = 0,
                   NodeAttribute = node is null ? null : name => AttributeOf(cib, node, name),
                   Agent = one?.Agent,
                   Operation = operation?.Name,
                   Interval = operation?.Interval ?? TimeSpan.Zero,
                   Parameter = name => one?.Parameters.EffectiveValue(name),
                   Meta = name => one?.Meta.EffectiveValue(name),
               },
        ];
    }

    /// <summary>Returns the value that a rule sees for a node attribute.</summary>
    internal static string? AttributeOf(Cib cib, string node, string name) => name switch
    {
        "#uname" => node,
        "#kind" => "cluster",
        "#id" => cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Id,
        "#is_dc" => cib.FindCoordinator()?.Name == node ? "true" : "false",
        "#cluster-name" => cib.Configuration.ClusterName,
        _ => cib.Status.Find(node)?.Attributes.EffectiveValue(name)
            ?? cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Attributes.EffectiveValue(name),
    };
}
