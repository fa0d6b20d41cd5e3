using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Recognizes renamed resources. To the cluster, a rename removes one resource and adds another, which drops
/// the runtime overrides and restarts the service.</summary>
internal static class Renames
{
    /// <summary>Returns the change with the runtime overrides of each renamed resource under its new name.</summary>
    public static CibChange.SetConfiguration WithOverrides(Cib cib, CibChange.SetConfiguration set)
    {
        var overrides = Pairs(cib.Configuration, set.Configuration)
            .Where(pair => !pair.New.Meta.Any(IsOverride))
            .SelectMany(
                pair => pair.Old.Meta.Where(IsOverride).SelectMany(one => one.Values),
                (pair, value) => new CibChange.SetMeta(pair.New.Id, value.Name, value.Value, ""));
        var next = cib with { Configuration = set.Configuration };
        return set with
        {
            Configuration = overrides.Aggregate(next, (state, one) => CibChanges.Apply(state, one).Cib).Configuration,
        };
    }

    /// <summary>Returns warnings about what a new configuration does to resources in maintenance mode, because its
    /// planned actions do not show that.</summary>
    public static IEnumerable<string> Warnings(Cib cib, CibChange.SetConfiguration set)
    {
        var after = CibChanges.Apply(cib, set).Cib;
        var kept = All(after.Configuration).Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var paused in All(cib.Configuration).Where(one =>
            BooleanText.IsTrue(one.Meta.Where(IsOverride).ToValueList().EffectiveValue("maintenance"))))
        {
            var resumed = ResourceTree.Of(paused).OfType<Primitive>().Select(one => one.Id)
                .Where(id => kept.Contains(id) && !MaintenanceRules.IsUnmanaged(after, id, "")).ToList();
            if (resumed.Count > 0)
            {
                yield return $"Maintenance mode ends for {string.Join(", ", resumed)}, which will no longer be in {paused.Id}.";
            }
        }

        foreach (var id in Running(cib).Except(kept).Order(StringComparer.Ordinal).Where(id =>
            MaintenanceRules.IsUnmanaged(cib, id, "") && !MaintenanceRules.IsUnmanaged(after, id, "")))
        {
            yield return $"{id} is unmanaged or in maintenance mode, but removing it stops it now.";
        }

        foreach (var (old, added) in Pairs(cib.Configuration, after.Configuration))
        {
            if (cib.Status.Nodes.Any(state => MaintenanceRules.IsUnmanaged(after, added.Id, state.Name)
                && ActivityChecks.PossiblyRunning(state).Contains(old.Id)))
            {
                yield return $"Renaming {old.Id} to {added.Id} restarts it when maintenance mode ends.";
            }
        }
    }

    // A removed and an added resource are a pair if they alone have the same identity.
    private static IEnumerable<(Resource Old, Resource New)> Pairs(Configuration before, Configuration after)
    {
        static ILookup<string?, Resource> OnlyIn(Configuration one, Configuration other) =>
            All(one).ExceptBy(All(other).Select(resource => resource.Id), resource => resource.Id).ToLookup(IdentityOf);

        var added = OnlyIn(after, before);
        return OnlyIn(before, after)
            .Where(old => old.Key is not null && old.Count() == 1 && added[old.Key].Count() == 1)
            .Select(old => (old.First(), added[old.Key].First()));
    }

    private static string? IdentityOf(Resource resource) => resource is Primitive primitive
        ? ServiceIdentity.Of(primitive) is { } identity ? $"{primitive.TemplateId} {identity}" : null
        : string.Join('\n', ResourceTree.Of(resource)
            .Select(one => one is Primitive ? IdentityOf(one) ?? one.Id : one.GetType().Name));

    private static HashSet<string> Running(Cib cib) =>
        [.. cib.Status.Nodes.SelectMany(ActivityChecks.PossiblyRunning).Select(InstanceId.ResourceOf)];

    private static IEnumerable<Resource> All(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of);

    private static bool IsOverride(AttributeSet set) =>
        set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal);
}
