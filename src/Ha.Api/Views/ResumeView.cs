using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Checks that <c>ha resume NAME</c> makes the resource managed. The command removes only the resource's own
/// runtime override.</summary>
internal static class ResumeView
{
    /// <summary>Returns why the resource would stay unmanaged; null if it would not, or for any other change.</summary>
    public static string? WhyStillUnmanaged(Cib cib, CibChange change)
    {
        if (change is not CibChange.SetMeta { Name: "maintenance", Value: null } set)
        {
            return null;
        }

        // Maintenance mode of the whole cluster is ended separately.
        var after = CibChanges.Apply(cib, change).Cib.Configuration with { Properties = [] };
        var all = NameLookup.AllResources(after).ToList();
        var parts = all.Where(one => one.Id == set.ResourceId)
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).ToList();
        if (!parts.TrueForAll(part => MaintenanceRules.IsUnmanaged(cib with { Configuration = after }, part.Id, "")))
        {
            return null;
        }

        // If a clone and its primitive are both paused, one of them must be resumed first.
        var hasOwnPause = NameLookup.AllResources(cib.Configuration).Where(one => one.Id == set.ResourceId)
            .SelectMany(one => one.Meta).Any(block => block.Values.Any(pair => IsPause(block, pair)));
        var settings =
            from owner in all.Where(one => ResourceTree.Of(one).Any(parts.Contains)).Reverse()
            from block in (owner is Primitive primitive ? after.WithTemplate(primitive) : owner).Meta
            select (Owner: owner.Id, Block: block);
        var causes =
            from setting in settings.Concat(after.ResourceDefaults.Select(block => (Owner: "", Block: block)))
            from pair in setting.Block.Values
            where setting.Block.Rule is null && (pair.Name == "maintenance" ? BooleanText.IsTrue(pair.Value)
                : pair.Name == "is-managed" && BooleanText.IsFalse(pair.Value))
            where !(hasOwnPause && IsPause(setting.Block, pair))
            select Describe(
                set.ResourceId, setting.Owner, RelationOf(all, setting.Owner, set.ResourceId), setting.Block, pair);
        return causes.FirstOrDefault();
    }

    private static bool IsPause(AttributeSet block, NameValue pair) =>
        pair.Name == "maintenance" && block.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal);

    // The owner of a setting either contains the named resource, or is one of its members.
    private static string RelationOf(List<Resource> all, string owner, string named) =>
        all.Find(one => one.Id == owner && ResourceTree.Of(one).Any(part => part.Id == named)) is { } parent
            ? NameLookup.KindOf(parent) : "member";

    private static string Describe(string named, string owner, string relation, AttributeSet block, NameValue pair) =>
        !block.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)
            ? $"{named} would stay unmanaged, because the configuration file sets '{pair.Name}'{(pair.Origin.File is { Length: > 0 } ? $" at {pair.Origin}" : "")}. Remove that setting and run 'ha apply'"
            : pair.Name == "maintenance"
            ? $"{named} would stay unmanaged, because its {relation} {owner} is in maintenance mode. Run 'ha resume {owner}'"
            : $"{named} would stay unmanaged, because {owner} has the meta attribute {pair.Name} = {pair.Value}, which was set at runtime and which 'ha resume' does not remove. "
                    + $"To remove it, run '/run/ha/tools/crm_resource --resource {owner} --meta --delete-parameter {pair.Name}'. Then repeat 'ha resume {named}'";

    /// <summary>Returns why a resumed resource or node stays in maintenance mode, or null.</summary>
    public static string? StillPaused(Cib cib, CibChange change)
    {
        var name = change switch
        {
            CibChange.SetMeta { Name: "maintenance", Value: null } set => set.ResourceId,
            CibChange.SetAttribute { Name: AttributeName.Maintenance, Value: null } set => set.Node,
            _ => null,
        };
        if (name is null)
        {
            return null;
        }

        if (HealthRules.IsInMaintenance(cib))
        {
            return $"{name} stays in maintenance mode, because the whole cluster is in maintenance mode. To end that, run 'ha resume'.";
        }

        var holder = change is not CibChange.SetMeta ? null : CibChanges.Apply(cib, change).Cib.Configuration.Resources
            .SelectMany(ResourceTree.Of).FirstOrDefault(one => ResourceTree.Of(one).Any(part => part.Id == name)
                && BooleanText.IsTrue(one.Meta.EffectiveValue("maintenance")));
        return holder is null ? null
            : holder.Id == name ? $"{name} stays in maintenance mode, because the configuration file sets 'maintenance' for it. "
                + "To end maintenance mode, remove that setting and run 'ha apply'."
            : $"{name} stays in maintenance mode, because it is part of {holder.Id}, which is in maintenance mode. To end that, run 'ha resume {holder.Id}'.";
    }

    /// <summary>Returns the nodes that the change would get fenced only because their daemon is stopped.</summary>
    public static List<string> WithoutDaemon(Cib cib, CibChange change, long now) =>
        PreviewView.FencedOnResume(
                cib, change, now,
                includesFiles: cib.Status.Nodes.Any(node => node is { IsMember: true, IsProcessUp: not true }))
            .FindAll(node => cib.Status.Find(node) is { IsMember: true, IsProcessUp: not true });
}
