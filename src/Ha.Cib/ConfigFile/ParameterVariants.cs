using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The parameters that a primitive's agent can receive: its own, its template's, and those of its group and
/// clone, in the scheduler's order of precedence.</summary>
/// <remarks>Rules are not evaluated, because node attributes and the time change without a new configuration. Each rule
/// gives one variant instead. Rules are not combined, because those for two sites never hold together.</remarks>
public sealed class ParameterVariants
{
    private readonly List<AttributeSet> _sets;

    private ParameterVariants(Primitive primitive, IEnumerable<Resource> ancestors)
    {
        Primitive = primitive;
        _sets = [.. ancestors.Prepend(primitive).SelectMany(owner => InOrder(owner.Parameters))];
    }

    /// <summary>The primitive, with its template applied.</summary>
    public Primitive Primitive { get; }

    /// <summary>True if the parameters can differ between nodes, or over time.</summary>
    public bool HasRules => _sets.Exists(set => set.Rule is not null);

    /// <summary>Every parameter of every set, by descending precedence.</summary>
    public IEnumerable<NameValue> Pairs => _sets.SelectMany(ValuesOf);

    /// <summary>Returns the parameters of each primitive that has a built-in agent.</summary>
    public static IEnumerable<ParameterVariants> OfBuiltInAgents(Configuration configuration)
    {
        IEnumerable<ParameterVariants> Within(Resource resource, Resource[] ancestors) => resource switch
        {
            Primitive own when configuration.WithTemplate(own) is { Agent.Class: "ha" } whole =>
                [new ParameterVariants(whole, ancestors)],
            Group group => group.Members.SelectMany(member => Within(member, [group, .. ancestors])),
            Clone clone => Within(clone.Child, [clone, .. ancestors]),
            _ => [],
        };
        return configuration.Resources.SelectMany(top => Within(top, []));
    }

    /// <summary>Returns the effective parameters if no rule holds, if one rule holds, and for each operation that has
    /// parameters of its own.</summary>
    /// <param name="names">The parameters that matter.</param>
    internal IEnumerable<List<NameValue>> All(IReadOnlySet<string> names)
    {
        var ranked = _sets.Index().SelectMany(set => ValuesOf(set.Item).Where(pair => names.Contains(pair.Name))
            .Select(pair => (Rank: set.Index, set.Item.Rule, Pair: pair))).ToList();
        var always = ranked.Where(one => one.Rule is null).DistinctBy(one => one.Pair.Name).ToList();
        var ofRules = ranked.Where(one => one.Rule is not null).GroupBy(one => one.Rule)
            .Select(ofRule => ofRule.Concat(always).OrderBy(one => one.Rank).Select(one => one.Pair));
        var plain = always.ConvertAll(one => one.Pair);
        var ofOperations = Primitive.Operations.Where(operation => !operation.Parameters.IsEmpty).Select(operation =>
            InOrder(operation.Parameters).SelectMany(ValuesOf).Where(pair => names.Contains(pair.Name)).Concat(plain));
        return ofRules.Concat(ofOperations).Prepend(plain).Select(pairs => pairs.DistinctBy(one => one.Name).ToList());
    }

    private static IEnumerable<AttributeSet> InOrder(ValueList<AttributeSet> sets) =>
        sets.Reverse().OrderByDescending(set => set.Score);

    private static IEnumerable<NameValue> ValuesOf(AttributeSet set) => set.Values
        .Where(pair => pair.Value is { } text && !text.Equals("#default", StringComparison.OrdinalIgnoreCase));
}
