using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Converts imported attribute names and values to their canonical configuration file form.</summary>
internal static class ImportedValues
{
    /// <summary>Converts attribute sets, dropping the names, values and rules that a configuration file cannot
    /// express.</summary>
    /// <param name="sets">The imported sets.</param>
    /// <param name="catalog">The allowed attributes; null to allow any name.</param>
    /// <param name="plainId">The ID of the default set, which the file writes without an ID.</param>
    /// <param name="owner">The name of the sets' owner, for notes.</param>
    /// <param name="notes">Receives a note for each dropped item.</param>
    public static ValueList<AttributeSet> Of(
        ValueList<AttributeSet> sets, IReadOnlyList<PropertyDefinition>? catalog, string plainId, string owner,
        ImportNotes notes)
    {
        var kept = new List<AttributeSet>();
        foreach (var set in sets)
        {
            if (set.Rule is { } rule && !ImportedRules.IsSupported(rule))
            {
                notes.Add("HA4105", set.Origin, $"the attribute set '{set.Id}' of {owner} is not imported because its rule has an invalid score, role or comparison, or a missing or incomplete expression");
                continue;
            }

            var values = new List<NameValue>();
            foreach (var pair in set.Values)
            {
                AddPair(pair, catalog, owner, values, notes);
            }

            if (values.Count > 0)
            {
                // The default set is the one that a configuration file writes without an ID, and the file reader always
                // puts it first. To keep the order, only the first imported set may become the default set.
                var isPlain = kept.Count == 0 && set.Rule is null && set.Score == Score.Zero;
                kept.Add(set with
                {
                    Id = isPlain ? plainId : set.Id == plainId ? $"{set.Id}-{kept.Count}" : set.Id,
                    Rule = set.Rule is null ? null : ImportedIds.Without(ImportedRules.Normalize(set.Rule)),
                    Values = values.ToValueList(),
                });
            }
        }

        return kept.ToValueList();
    }

    /// <summary>Converts the XML attributes of an element, dropping unknown names and invalid values.</summary>
    public static ValueMap<string> Of(
        ValueMap<string> attributes, IReadOnlyList<PropertyDefinition> catalog, string owner, Origin at,
        ImportNotes notes)
    {
        var values = new List<NameValue>();
        foreach (var (name, value) in attributes)
        {
            AddPair(new NameValue(name, value, at), catalog, owner, values, notes);
        }

        return values.ToValueMap(pair => pair.Name, pair => pair.Value!);
    }

    private static void AddPair(
        NameValue pair, IReadOnlyList<PropertyDefinition>? catalog, string owner, List<NameValue> values,
        ImportNotes notes)
    {
        if (pair.Value is null || pair.Value.Equals("#default", StringComparison.OrdinalIgnoreCase)
            || values.Exists(one => one.Name == pair.Name))
        {
            // Pacemaker also ignores missing values, "#default" and duplicates.
            return;
        }

        if (catalog is null)
        {
            values.Add(pair);
            return;
        }

        var definition = catalog.FirstOrDefault(known => known.Name == pair.Name || known.Alias == pair.Name);
        if (definition is null && ReferenceEquals(catalog, PropertyCatalog.Cluster)
            && PropertyCatalog.IsAgentProperty(pair.Name))
        {
            values.Add(pair);
        }
        else if (definition is null && pair.Name == MemberList.Option)
        {
            // The cluster maintains this option itself.
            foreach (var witness in (MemberList.Parse(pair.Value)?.Members ?? []).Where(member => member.IsWitness))
            {
                notes.Add("HA4106", pair.Origin,
                    $"{witness.Name} is a witness, which a file does not import. In a new cluster, add it with 'ha node add --witness'");
            }
        }
        else if (definition is null)
        {
            notes.Add("HA4106", pair.Origin,
                $"{owner}: '{pair.Name} = {pair.Value}' is not imported because HaCluster has no such setting");
        }
        else if (CanonicalValueOf(definition, pair.Value) is { } form)
        {
            if (!values.Exists(one => one.Name == definition.Name))
            {
                values.Add(pair with { Name = definition.Name, Value = form });
            }
        }
        else
        {
            notes.Add("HA4107", pair.Origin,
                $"{owner}: '{pair.Name} = {pair.Value}' is not imported because the value is invalid; see /usr/share/doc/ha/hocon/reference.conf for the valid values");
        }
    }

    private static string? CanonicalValueOf(PropertyDefinition definition, string text)
    {
        var trimmed = text.Trim();
        switch (definition.Kind)
        {
            case ValueKind.Boolean:
                return BooleanText.Parse(trimmed) switch
                {
                    null => null,
                    true => "true",
                    false => "false",
                };
            case ValueKind.Duration:
                return IntervalText.TryParse(trimmed, out var length) ? HoconUnits.Show(length) : null;
            case ValueKind.Integer:
                var invariant = CultureInfo.InvariantCulture;
                return int.TryParse(trimmed, NumberStyles.AllowLeadingSign, invariant, out var number)
                    ? number.ToString(invariant)
                    : null;
            case ValueKind.Score:
                return Score.TryParse(trimmed, out var score) ? score.ToString() : null;
            case ValueKind.Word:
                return KeywordText.Parse(trimmed, definition.Words);
            default:
                return text;
        }
    }
}
