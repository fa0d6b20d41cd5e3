using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>What has attributes that a runtime override can replace.</summary>
internal enum LayerKind
{
    Options,
    NodeAttributes,
    NodeUtilization,
    Meta,
    Utilization,
}

/// <summary>The attributes of one kind and owner, divided into the configured ones and the runtime overrides.</summary>
/// <param name="Owner">The name of the node or resource; empty for the cluster options.</param>
internal sealed record AttributeLayers(
    LayerKind Kind, string Owner, ValueList<AttributeSet> Configured, ValueList<NameValue> Overrides)
{
    private const string Capacity = CibChange.CapacityPrefix;

    public (LayerKind Kind, string Owner) Key => (Kind, Owner);

    private string PlainId => Kind switch
    {
        LayerKind.Options => "cluster-options",
        LayerKind.NodeAttributes => $"nodes-{Owner}",
        LayerKind.NodeUtilization => $"nodes-{Owner}-utilization",
        LayerKind.Meta => $"{Owner}-meta",
        _ => $"{Owner}-utilization",
    };

    /// <summary>Returns the configuration in which all attributes that can have overrides are replaced.</summary>
    public static Configuration Map(Configuration configuration, Func<AttributeLayers, ValueList<AttributeSet>> map)
    {
        ValueList<AttributeSet> Main(LayerKind kind, string owner, ValueList<AttributeSet> sets) => map(new(
            kind, owner, [.. sets.Where(set => !IsLive(set))],
            [.. OverridesIn(sets).Where(pair => !IsCapacity(pair))]));
        ValueList<AttributeSet> Capacities(
            LayerKind kind, string owner, ValueList<AttributeSet> sets, ValueList<AttributeSet> main) => map(new(
            kind, owner, sets,
            [.. OverridesIn(main).Where(IsCapacity)
                .Select(pair => pair with { Name = pair.Name[Capacity.Length..] })]));

        return configuration with
        {
            Properties = Main(LayerKind.Options, "", configuration.Properties),
            Nodes = configuration.Nodes.Select(node => node with
            {
                Attributes = Main(LayerKind.NodeAttributes, node.Name, node.Attributes),
                Utilization = Capacities(LayerKind.NodeUtilization, node.Name, node.Utilization, node.Attributes),
            }).ToValueList(),
            Resources = ResourceTree.Map(configuration.Resources, one => one with
            {
                Meta = Main(LayerKind.Meta, one.Id, one.Meta),
                Utilization = Capacities(LayerKind.Utilization, one.Id, one.Utilization, one.Meta),
            }),
        };
    }

    public static Dictionary<(LayerKind Kind, string Owner), AttributeLayers> AllOf(Configuration configuration)
    {
        var all = new Dictionary<(LayerKind, string), AttributeLayers>();
        _ = Map(configuration, layers => (all[layers.Key] = layers).Configured);
        return all;
    }

    /// <summary>Returns the one name by which a cluster option with several names is compared.</summary>
    public string Canonical(string name) => Kind == LayerKind.Options ? OptionNames.ToPacemaker3(name) : name;

    /// <summary>Returns the configured values that do not depend on a rule, by their canonical names.</summary>
    public Dictionary<string, NameValue> ConfiguredValues()
    {
        var values = new Dictionary<string, NameValue>(StringComparer.Ordinal);
        foreach (var pair in Configured.Where(set => set.Rule is null).OrderBy(set => set.Score)
            .SelectMany(set => set.Values.Reverse()))
        {
            values[Canonical(pair.Name)] = pair;
        }

        return values;
    }

    /// <summary>Returns the configured sets, with these values in place of those that the names had. A null value
    /// removes the name.</summary>
    public ValueList<AttributeSet> With(IReadOnlyCollection<NameValue> values)
    {
        var names = values.Select(pair => Canonical(pair.Name)).ToHashSet(StringComparer.Ordinal);
        var sets = Configured.Select(set => set.Rule is not null ? set
            : set with { Values = [.. set.Values.Where(pair => !names.Contains(Canonical(pair.Name)))] }).ToList();
        if (sets is not [{ Rule: null }, ..])
        {
            sets.Insert(0, new AttributeSet { Id = PlainId });
        }

        sets[0] = sets[0] with { Values = [.. sets[0].Values, .. values.Where(pair => pair.Value is not null)] };
        return [.. sets.Where(set => !set.Values.IsEmpty)];
    }

    /// <summary>Returns the sets with one value for each name, apart from values that depend on a rule.</summary>
    public ValueList<AttributeSet> Merged()
    {
        var effective = ConfiguredValues();
        var repeated = Configured.Where(set => set.Rule is null).SelectMany(set => set.Values)
            .CountBy(pair => Canonical(pair.Name)).Where(count => count.Value > 1)
            .Select(count => effective[count.Key]);

        // An override under an option's old name has no effect while the current name has a value.
        var overrides = Overrides.Where(pair => Canonical(pair.Name) is var name
            && (name == pair.Name || !(effective.ContainsKey(name) || Overrides.Any(other => other.Name == name))));
        var values = overrides.Concat(repeated).DistinctBy(pair => Canonical(pair.Name)).ToList();
        var withRules = Configured.Where(set => set.Rule is not null).ToList();
        var aboveRules = overrides.Where(pair => withRules.FindFirst(pair.Name) is not null).ToValueList();
        var sets = values.Count == 0 ? Configured
            : With([.. values.Select(pair => aboveRules.Contains(pair) ? pair with { Value = null } : pair)]);
        return aboveRules.IsEmpty ? sets
            : sets.Add(new AttributeSet { Id = $"{PlainId}-overrides", Score = Score.Infinity, Values = aboveRules });
    }

    /// <summary>Returns the change that sets an override, or removes it if the value is null.</summary>
    public CibChange Override(string name, string? value, string reason) => Kind switch
    {
        LayerKind.Options => new CibChange.SetProperty(name, value, reason),
        LayerKind.NodeAttributes => new CibChange.SetAttribute(Owner, name, value, IsPermanent: true, reason),
        LayerKind.NodeUtilization => new CibChange.SetAttribute(Owner, Capacity + name, value, true, reason),
        LayerKind.Meta => new CibChange.SetMeta(Owner, name, value, reason),
        _ => new CibChange.SetMeta(Owner, Capacity + name, value, reason),
    };

    public static bool IsLive(AttributeSet set) => set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal);

    private static bool IsCapacity(NameValue pair) => pair.Name.StartsWith(Capacity, StringComparison.Ordinal);

    private static IEnumerable<NameValue> OverridesIn(ValueList<AttributeSet> sets) =>
        sets.Where(IsLive).SelectMany(set => set.Values);
}
