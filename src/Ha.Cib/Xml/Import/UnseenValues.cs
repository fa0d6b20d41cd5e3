using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml.Import;

/// <summary>Keeps the configured values that the XML shows differently or not at all, unless an edit has changed them.
/// This is a three-way merge by name.</summary>
internal static class UnseenValues
{
    /// <summary>Returns the edited configuration with those values.</summary>
    /// <param name="stored">The current configuration.</param>
    /// <param name="shown">The result of importing the XML before the edit.</param>
    /// <param name="edited">The result of importing the XML after the edit.</param>
    public static Configuration Keep(Configuration stored, Configuration shown, Configuration edited)
    {
        static Dictionary<string, Resource> ById(Configuration of) =>
            of.Resources.SelectMany(ResourceTree.Of).ToDictionary(one => one.Id, StringComparer.Ordinal);

        var (storedResources, shownResources) = (ById(stored), ById(shown));
        return edited with
        {
            Properties = Merge(stored.Properties, shown.Properties, edited.Properties),
            ResourceDefaults = Merge(stored.ResourceDefaults, shown.ResourceDefaults, edited.ResourceDefaults),
            OperationDefaults = Merge(stored.OperationDefaults, shown.OperationDefaults, edited.OperationDefaults),
            Resources = ResourceTree.Map(edited.Resources, one =>
                storedResources.TryGetValue(one.Id, out var own) && shownResources.TryGetValue(one.Id, out var seen)
                    ? Merge(own, seen, one) : one),
            Alerts = [.. edited.Alerts.Concat(HiddenAlerts(stored, shown)).DistinctBy(alert => alert.Id)],
        };
    }

    // An alert that has the name of a resource is shown with another ID.
    private static IEnumerable<Alert> HiddenAlerts(Configuration stored, Configuration shown)
    {
        var renamed = shown.Alerts.ExceptBy(stored.Alerts.Select(alert => alert.Id), alert => alert.Id);
        return stored.Alerts.ExceptBy(shown.Alerts.Select(alert => alert.Id), alert => alert.Id)
            .Where(alert => !renamed.Any(other => (other.Path, other.Recipients) == (alert.Path, alert.Recipients)));
    }

    private static Resource Merge(Resource stored, Resource shown, Resource edited) => edited with
    {
        Meta = Merge(stored.Meta, shown.Meta, edited.Meta),
        Parameters = (stored as Primitive)?.Agent == (edited as Primitive)?.Agent
            ? Merge(stored.Parameters, shown.Parameters, edited.Parameters) : edited.Parameters,
    };

    private static ValueList<AttributeSet> Merge(
        ValueList<AttributeSet> stored, ValueList<AttributeSet> shown, ValueList<AttributeSet> edited)
    {
        if (edited == stored)
        {
            return edited;
        }

        var (own, before, after) = (ValuesOf(stored), ValuesOf(shown), ValuesOf(edited));
        var sets = edited.Select(set => WithStoredRule(set, stored)).ToList();
        foreach (var name in own.Keys.Union(after.Keys).Order(StringComparer.Ordinal))
        {
            var (source, pair) = own.GetValueOrDefault(name);
            var value = after.GetValueOrDefault(name).Pair.Value;
            if (value != before.GetValueOrDefault(name).Pair.Value || value == pair.Value)
            {
                continue;
            }

            sets = sets.ConvertAll(set => set.Rule is not null ? set
                : set with { Values = [.. set.Values.Where(one => PropertyCatalog.CurrentName(one.Name) != name)] });
            if (source is not null)
            {
                Add(sets, source with { Values = [pair] }, isFirst: source.Id == stored[0].Id);
            }
        }

        return [.. sets.Where(set => !set.Values.IsEmpty)];
    }

    private static void Add(List<AttributeSet> sets, AttributeSet added, bool isFirst)
    {
        if (sets.FindIndex(set => set.Id == added.Id && set.Rule is null) is >= 0 and var index)
        {
            sets[index] = sets[index] with { Values = sets[index].Values.AddRange(added.Values) };
            return;
        }

        sets.Insert(isFirst ? 0 : sets.Count, added);
    }

    // The import drops the IDs in a rule, but a file may have some.
    private static AttributeSet WithStoredRule(AttributeSet set, ValueList<AttributeSet> stored) =>
        stored.FirstOrDefault(old => old.Id == set.Id)?.Rule is { } rule && ImportedIds.Without(rule) == set.Rule
            ? set with { Rule = rule } : set;

    // Returns the effective values that depend on no rule and are no overrides.
    private static Dictionary<string, (AttributeSet? Set, NameValue Pair)> ValuesOf(ValueList<AttributeSet> sets)
    {
        var values = new Dictionary<string, (AttributeSet?, NameValue)>(StringComparer.Ordinal);
        var configured = sets.Where(set => set.Rule is null && !AttributeLayers.IsLive(set));
        foreach (var set in configured.OrderBy(set => set.Score))
        {
            foreach (var pair in set.Values.Reverse())
            {
                values[PropertyCatalog.CurrentName(pair.Name)] = (set, pair);
            }
        }

        return values;
    }
}
