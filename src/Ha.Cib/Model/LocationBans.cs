using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>Finds the bans that need no scheduler run: those of location constraints that name a node.
/// Rules, patterns, sets and colocations are not evaluated.</summary>
public static class LocationBans
{
    /// <summary>True if no such constraint bans the node and, in an opt-in cluster, one allows it.</summary>
    public static bool IsAllowed(Configuration configuration, string primitive, string node)
    {
        var constraints = Of(configuration, OwnersOf(configuration, primitive), node).ToList();
        return !constraints.Exists(IsBan) && (OptionKeys.SymmetricCluster.Of(configuration)
            || constraints.Exists(one => one.Score is [not '-', ..]));
    }

    private static bool IsBan(LocationConstraint location) => location.Score is "-INFINITY" or "-infinity" or "-1000000";

    private static IEnumerable<LocationConstraint> Of(
        Configuration configuration, HashSet<string> owners, string node) =>
        configuration.Constraints.OfType<LocationConstraint>().Where(
            one => one is { Resource: { } id, Role: null or "Started" } && owners.Contains(id) && one.Node == node);

    // Constraints on a primitive's clone, group, earlier group members and tags apply to the primitive too.
    private static HashSet<string> OwnersOf(Configuration configuration, string id)
    {
        var owners = new HashSet<string>([id], StringComparer.Ordinal);
        foreach (var resource in configuration.Resources)
        {
            var child = resource is Clone clone ? clone.Child : resource;
            List<string> members = child is Group group ? [.. group.Members.Select(one => one.Id)] : [child.Id];
            if (members.Contains(id))
            {
                owners.UnionWith([resource.Id, child.Id, .. members.TakeWhile(member => member != id)]);
            }
        }

        owners.UnionWith(configuration.Tags.Where(tag => tag.References.Any(owners.Contains)).Select(tag => tag.Id));
        return owners;
    }
}
