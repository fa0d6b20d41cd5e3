using Ha.Health.Records;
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

    /// <summary>Returns the changes that keep a primitive stopped when it leaves a stopped group or clone.</summary>
    public static IEnumerable<CibChange.SetMeta> LostStops(Configuration before, Configuration after)
    {
        var stopped = All(before).Where(one => OverrideOf(one, "target-role") == "Stopped").ToList();
        var ids = stopped.Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        ids.UnionWith([.. Pairs(before, after).Where(pair => ids.Contains(pair.Old.Id)).Select(pair => pair.New.Id)]);
        return stopped.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Where(one => OverrideOf(one, "target-role") is null).Select(one => one.Id)
            .Intersect(All(after).Select(one => one.Id))
            .Except(All(after).Where(one => ids.Contains(one.Id)).SelectMany(ResourceTree.Of).Select(one => one.Id))
            .Select(id => new CibChange.SetMeta(id, "target-role", MemberRoles.StoppedWithParent, ""));
    }

    private static string? OverrideOf(Resource resource, string name) =>
        resource.Meta.Where(IsOverride).ToValueList().EffectiveValue(name);

    private static string? FileValueOf(Resource resource, string name) =>
        resource.Meta.Where(set => !IsOverride(set)).ToValueList().EffectiveValue(name);

    /// <summary>Returns warnings about what a new configuration does to resources with runtime overrides, because
    /// its planned actions do not show that.</summary>
    public static IEnumerable<string> Warnings(Cib cib, CibChange.SetConfiguration set)
    {
        var after = CibChanges.Apply(cib, set).Cib;
        var kept = All(after.Configuration).Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        foreach (var (old, edited) in All(cib.Configuration).Join(
            All(after.Configuration), one => one.Id, one => one.Id, (old, edited) => (old, edited)))
        {
            if (FileValueOf(edited, "target-role") is { } role && role != FileValueOf(old, "target-role")
                && OverrideOf(edited, "target-role") is { } other && !other.Equals(role, StringComparison.OrdinalIgnoreCase))
            {
                yield return $"target-role = {role} has no effect on {edited.Id}, because an earlier command set target-role = {other} as a runtime override, which takes precedence over the file. "
                    + $"To remove the override so that the file's setting applies, run '/run/ha/tools/crm_resource --resource {edited.Id} --meta --delete-parameter target-role'.";
            }
        }

        foreach (var paused in All(cib.Configuration).Where(one => BooleanText.IsTrue(OverrideOf(one, "maintenance"))))
        {
            var resumed = ResourceTree.Of(paused).OfType<Primitive>().Select(one => one.Id)
                .Where(id => kept.Contains(id) && !MaintenanceRules.IsUnmanaged(after, id, "")).ToList();
            if (resumed.Count > 0)
            {
                yield return $"Maintenance mode ends for {string.Join(", ", resumed)}, because that mode was set on {NameLookup.KindOf(paused)} {paused.Id}, "
                    + $"and in the new configuration, {paused.Id} no longer contains {string.Join(", ", resumed)}.";
            }
        }

        foreach (var id in Running(cib).Except(kept).Order(StringComparer.Ordinal).Where(id =>
            MaintenanceRules.IsUnmanaged(cib, id, "") && !MaintenanceRules.IsUnmanaged(after, id, "")))
        {
            yield return $"{id} is unmanaged or in maintenance mode, but the cluster will still stop it immediately, because this change removes it from the configuration.";
        }

        foreach (var warning in DatabaseRecords.Warnings(cib, set.Configuration).Concat(HandoverNotes.Of(after)))
        {
            yield return warning;
        }

        foreach (var (old, added) in ChangedPairs(cib, after))
        {
            yield return $"If you rename {old} to {added} and also change its settings during maintenance mode, the service may go down when that mode ends. "
                + $"The cluster can find the service running under both names, and then stops {old}. That also stops {added}, which stays down until its next monitor notices. "
                + "To avoid this, apply the rename and the new settings separately.";
        }

        foreach (var (old, added) in Pairs(cib.Configuration, after.Configuration))
        {
            if (cib.Status.Nodes.Any(state => MaintenanceRules.IsUnmanaged(after, added.Id, state.Name)
                && ActivityChecks.PossiblyRunning(state).Contains(old.Id)))
            {
                yield return $"Renaming {old.Id} to {added.Id} restarts it when maintenance mode ends, because the cluster treats {added.Id} as a new resource.";
            }
        }
    }

    // Returns the running primitives that are replaced in maintenance mode by a different one with the same agent.
    private static IEnumerable<(string Old, string New)> ChangedPairs(Cib cib, Cib after)
    {
        var renamed = Pairs(cib.Configuration, after.Configuration).ToList();
        IEnumerable<Primitive> OnlyIn(Cib one, Cib other) => All(one.Configuration)
            .ExceptBy(All(other.Configuration).Select(resource => resource.Id), resource => resource.Id)
            .Except(renamed.SelectMany(pair => (Resource[])[pair.Old, pair.New])).OfType<Primitive>();

        return OnlyIn(cib, after).IntersectBy(Running(cib), old => old.Id)
            .Where(old => MaintenanceRules.IsUnmanaged(after, old.Id, ""))
            .Join(OnlyIn(after, cib), old => old.Agent, added => added.Agent, (old, added) => (old.Id, added.Id))
            .DistinctBy(pair => pair.Item1);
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
