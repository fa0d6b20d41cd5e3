using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Reads and writes attribute sets (nvpair blocks) in CIB XML: cluster options, meta attributes, instance
/// attributes and utilization.</summary>
internal static class AttributeSetXml
{
    /// <summary>Reads the attribute sets with the given element name, in document order.</summary>
    public static ValueList<AttributeSet> Read(CibScope scope, CibElement? parent, string name)
    {
        if (parent is null || parent.Child(name) is null)
        {
            return default;
        }

        var sets = new List<AttributeSet>();
        foreach (var written in parent.All(name))
        {
            if (scope.Resolve(written) is { } element)
            {
                sets.Add(SetOf(scope, element));
            }
        }

        return sets.ToValueList();
    }

    private static AttributeSet SetOf(CibScope scope, CibElement element)
    {
        var values = new List<NameValue>(element.Children.Count);
        var rules = new List<Rule>();
        AddContent(scope, element, values, rules);
        scope.Expect(element, "score");
        return new AttributeSet
        {
            Id = element.Id,
            Score = scope.ScoreOf(element, "score"),
            Rule = rules.Count switch
            {
                0 => null,
                1 => rules[0],
                _ => AnyOf(rules, element.Origin),
            },
            Values = values.ToValueList(),
            Origin = element.Origin,
        };
    }

    // A set with several rules applies if any of them matches.
    private static Rule AnyOf(List<Rule> rules, Origin origin) =>
        new() { IsOr = true, Expressions = rules.ToValueList<RuleExpression>(), Origin = origin };

    private static void AddContent(CibScope scope, CibElement element, List<NameValue> values, List<Rule> rules)
    {
        foreach (var child in element.Children)
        {
            switch (child.Name)
            {
                case "nvpair":
                    AddPair(scope, child, values);
                    break;
                case "rule" when RuleXml.Read(scope, child) is { } rule:
                    rules.Add(rule);
                    break;
                case "rule":
                    break;
                case "attributes":
                    // Very old CIBs wrap the nvpairs in an attributes element.
                    AddContent(scope, child, values, rules);
                    break;
                default:
                    scope.Warning("HA4015", child, $"this element is not valid inside <{element.Name}> and is ignored");
                    break;
            }
        }
    }

    // An nvpair with an id-ref may override the name of the pair that it refers to.
    private static void AddPair(CibScope scope, CibElement written, List<NameValue> values)
    {
        if (scope.Resolve(written) is not { } pair)
        {
            return;
        }

        var name = written["name"] ?? pair["name"];
        if (string.IsNullOrEmpty(name))
        {
            scope.Warning("HA4022", written, "this element has no name and is ignored");
            return;
        }

        values.Add(new NameValue(name, pair["value"], written.Origin));
    }

    /// <summary>Writes attribute sets as XML elements.</summary>
    /// <param name="output">The XML writer.</param>
    /// <param name="name">The element name.</param>
    /// <param name="owner">The prefix of the IDs generated for sets without one.</param>
    /// <param name="sets">The sets to write.</param>
    public static void Write(CibOutput output, string name, string owner, ValueList<AttributeSet> sets)
    {
        foreach (var set in sets)
        {
            var id = set.Id.Length > 0 ? set.Id : $"{owner}-{name}";
            output.Open(name, id).Text("score", set.Score == Score.Zero ? null : set.Score.ToString());
            if (set.Rule is { } rule)
            {
                RuleXml.Write(output, rule, id);
            }

            var isOld = output.IsForPacemaker21 && name == "cluster_property_set";
            foreach (var pair in set.Values)
            {
                output.Open("nvpair", pair.Origin.ElementId ?? $"{id}-{pair.Name}")
                    .Text("name", isOld ? OptionNames.ToPacemaker21(pair.Name) : pair.Name)
                    .Text("value", isOld ? OptionNames.ValueForPacemaker21(pair.Name, pair.Value) : pair.Value)
                    .Close();
            }

            output.Close();
        }
    }
}
