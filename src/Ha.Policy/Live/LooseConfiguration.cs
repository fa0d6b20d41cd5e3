using Ha.InformationBase.Model;

namespace Ha.Policy.Live;

/// <summary>Rewrites a configuration so that no resource depends on certain primitives, for
/// <see cref="MissingDependencies"/>. The primitives stay configured, so that they are still probed.</summary>
internal static class LooseConfiguration
{
    /// <summary>Moves the primitives to the end of their groups or out of their clones, and takes them out of all
    /// orderings and colocations.</summary>
    public static Configuration Without(Configuration configuration, HashSet<string> missing)
    {
        var targets = TargetsOf(configuration, missing);
        string? TargetOf(string id) => targets.GetValueOrDefault(id, id);
        ValueList<string> Ids(ValueList<string> ids) => [.. ids.Select(TargetOf).OfType<string>()];
        ValueList<ResourceSet> Sets(ValueList<ResourceSet> sets) =>
            [.. sets.Select(set => set with { Members = Ids(set.Members) }).Where(set => !set.Members.IsEmpty)];
        Constraint? Loosened(Constraint constraint) => constraint switch
        {
            OrderConstraint { First: { } first, Then: { } then } order =>
                TargetOf(first) is { } target && TargetOf(then) is not null ? order with { First = target } : null,
            ColocationConstraint { Resource: { } dependent, WithResource: { } primary } colocation =>
                TargetOf(primary) is { } target && TargetOf(dependent) is not null
                    ? colocation with { WithResource = target } : null,
            OrderConstraint order => Sets(order.Sets) is { IsEmpty: false } sets ? order with { Sets = sets } : null,
            ColocationConstraint colocation =>
                Sets(colocation.Sets) is { IsEmpty: false } sets ? colocation with { Sets = sets } : null,
            _ => constraint,
        };
        return configuration with
        {
            Resources = [.. configuration.Resources.SelectMany(top => Rearranged(top, missing))],
            Constraints = [.. configuration.Constraints.Select(Loosened).OfType<Constraint>()],
        };
    }

    /// <summary>Returns the other resources that the primitives depend on. <see cref="Without"/> also ends the indirect
    /// dependencies on these.</summary>
    public static IEnumerable<string> Prerequisites(Configuration configuration, HashSet<string> missing)
    {
        var targets = TargetsOf(configuration, missing);
        return configuration.Constraints
            .Select(constraint => constraint switch
            {
                OrderConstraint order => (Primary: order.First, Dependent: order.Then),
                ColocationConstraint colocation => (Primary: colocation.WithResource, Dependent: colocation.Resource),
                _ => (Primary: null, Dependent: null),
            })
            .Where(pair => pair is { Primary: not null, Dependent: { } id }
                && targets.GetValueOrDefault(id, id) is null)
            .Select(pair => targets.GetValueOrDefault(pair.Primary!, pair.Primary)).OfType<string>();
    }

    // An agent that is not installed bans its whole clone from the node, so such members get a clone of their own.
    private static Resource[] Rearranged(Resource top, HashSet<string> missing)
    {
        var group = (top is Clone { Child: var child } ? child : top) as Group;
        var parts = (group?.Members ?? []).ToLookup(member => missing.Contains(member.Id));
        if (group is null || parts.Count < 2)
        {
            return [top];
        }

        return top is not Clone clone ? [group with { Members = [.. parts[false], .. parts[true]] }] :
        [
            clone with { Child = group with { Members = [.. parts[false]] } },
            clone with { Id = $"{clone.Id}#new", Child = group with { Id = $"{group.Id}#new", Members = [.. parts[true]] } },
        ];
    }

    // Returns what takes the place of a resource that others depend on; null for nothing. A group counts as started
    // only with all its members, so its last remaining member stands for it.
    private static Dictionary<string, string?> TargetsOf(Configuration configuration, HashSet<string> missing)
    {
        var targets = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var top in configuration.Resources)
        {
            foreach (var resource in ResourceTree.Of(top))
            {
                var parts = ResourceTree.PrimitivesOutsideBundles(resource).Select(one => one.Id).ToList();
                var last = parts.FindLast(id => !missing.Contains(id));
                if (parts.Exists(missing.Contains) && (last is null || top is Group))
                {
                    targets[resource.Id] = last;
                }
            }
        }

        return targets;
    }
}
