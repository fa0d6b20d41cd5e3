using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Api;

/// <summary>Makes <c>ha stop</c> of a group or clone apply to all its members. As in Pacemaker, a member's own
/// target-role overrides its parent's, so a member that was started by name would otherwise keep running.</summary>
internal static class MemberRoles
{
    /// <summary>The role of the members that the next start of a parent enables again. The scheduler compares roles
    /// without case, so the spelling can serve as the mark.</summary>
    public const string StoppedWithParent = "stopped";

    private const string Role = "target-role";

    /// <summary>Returns the changes that must precede a change of a group's or clone's target-role, or a new
    /// configuration.</summary>
    public static IEnumerable<CibChange> Before(Cib cib, CibChange change)
    {
        if (change is CibChange.SetConfiguration file)
        {
            return DatabaseRecords.Copies(cib, file.Configuration)
                .Concat(DatabaseRecords.Withdrawals(cib, file.Configuration))
                .Concat(Renames.LostStops(cib.Configuration, file.Configuration));
        }

        if (change is not CibChange.SetMeta { Name: Role, Value: "Stopped" or "Started" or null } set)
        {
            return [];
        }

        var stops = set.Value == "Stopped";
        return NameLookup.AllResources(cib.Configuration).Where(one => one.Id == set.ResourceId)
            .SelectMany(ResourceTree.Of).Where(member => member.Id != set.ResourceId)
            .Where(member => stops ? HasRole(member, "Started") : IsMarked(member))
            .Select(member => set with { ResourceId = member.Id, Value = stops ? StoppedWithParent : "Started" });
    }

    /// <summary>Returns the resources for Pacemaker, which does not know the mark. A marked member of a stopped parent
    /// loses its target-role, also a configured one, so that it stays stopped and starts with its parent.</summary>
    public static ValueList<Resource> WithoutMarks(ValueList<Resource> resources)
    {
        var marked = resources.SelectMany(ResourceTree.Of).Where(parent => HasRole(parent, "Stopped"))
            .SelectMany(parent => ResourceTree.Of(parent).Where(member => member.Id != parent.Id && IsMarked(member)))
            .Select(member => member.Id).ToHashSet(StringComparer.Ordinal);
        return ResourceTree.Map(resources, one => !marked.Contains(one.Id) ? one : one with
        {
            Meta = [.. one.Meta.Select(set => set with { Values = [.. set.Values.Where(pair => pair.Name != Role)] })],
        });
    }

    /// <summary>Applies a change together with the changes that precede it, for a preview.</summary>
    public static ApplyResult Apply(Cib cib, CibChange change) =>
        CibChanges.Apply(Before(cib, change).Aggregate(cib, (state, one) => CibChanges.Apply(state, one).Cib), change);

    private static bool HasRole(Resource resource, string role) =>
        string.Equals(resource.Meta.EffectiveValue(Role), role, StringComparison.OrdinalIgnoreCase);

    private static bool IsMarked(Resource member) => member.Meta.EffectiveValue(Role) == StoppedWithParent
        && member.Meta.Any(own =>
            own.Id == CibChange.LivePrefix + member.Id && own.Values.Any(pair => pair.Name == Role));
}
