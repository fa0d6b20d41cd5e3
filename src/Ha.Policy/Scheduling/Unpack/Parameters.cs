using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Evaluates the parameters that a resource's agent receives on a node.</summary>
internal static class Parameters
{
    private const int AnyNode = -1;

    /// <summary>Returns the instance attributes after applying rules and templates, including those inherited from
    /// parents. The result is cached and must not be modified.</summary>
    public static IReadOnlyDictionary<string, string> Of(PolicyRun run, PolicyResource resource, PolicyNode? node)
    {
        var key = node is not null && DependsOnNode(resource) ? node.Index : AnyNode;
        var cache = resource.ParameterCache ??= [];
        if (!cache.TryGetValue(key, out var values))
        {
            values = new SortedDictionary<string, string>(StringComparer.Ordinal);
            for (var owner = resource; owner is not null; owner = owner.Parent)
            {
                Add(run, values, owner, node);
            }

            cache.Add(key, values);
        }

        return values;
    }

    private static void Add(
        PolicyRun run, SortedDictionary<string, string> values, PolicyResource owner, PolicyNode? node)
    {
        var sets = owner.Source.Parameters;
        if (sets.IsEmpty)
        {
            return;
        }

        var input = run.RuleInput with
        {
            NodeAttribute = node is null ? null : node.Attribute,
            Agent = owner.Agent,
        };
        foreach (var (name, pair) in AttributeSets.Unpack(sets, input, out var changesAt))
        {
            if (pair.Value is { } value)
            {
                values.TryAdd(name, value);
            }

            if (changesAt is { } at)
            {
                run.Recheck(at, "instance attribute evaluation");
            }
        }
    }

    private static bool DependsOnNode(PolicyResource resource)
    {
        for (var owner = resource; owner is not null; owner = owner.Parent)
        {
            foreach (var set in owner.Source.Parameters)
            {
                if (set.Rule is { } rule && RuleEvaluator.DependsOnNode(rule))
                {
                    return true;
                }
            }
        }

        return false;
    }
}
