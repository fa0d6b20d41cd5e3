using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Checks whether a requested move or start is achievable, by running the scheduler with the change
/// applied.</summary>
internal static class FeasibilityView
{
    /// <summary>Returns why the requested state cannot be reached at present. Returns null if it can, or if the change
    /// is neither a move to a given node nor a start.</summary>
    public static string? WhyUnachievable(Cib cib, CibChange change, long now)
    {
        var (id, node) = change switch
        {
            CibChange.RequestMove { ToNode: { } to } move => (move.ResourceId, to),
            CibChange.SetMeta { Name: "target-role", Value: "Started" } set => (set.ResourceId, null),
            _ => ("", null),
        };
        if (id.Length == 0)
        {
            return null;
        }

        var after = CibChanges.Apply(cib, change).Cib;
        var plan = PolicyEngine.Plan(after, now);
        var member = Ha.Api.NameLookup.AllResources(after.Configuration)
            .Where(resource => resource.Id == id)
            .SelectMany(ResourceTree.Of)
            .Select(resource => plan.Resources.FirstOrDefault(found => found.Id == resource.Id))
            .OfType<ResourcePlan>()
            .FirstOrDefault();
        if (member is null || (node is null ? member.AssignedTo is not null : IsPlacedOn(after, id, member, node)))
        {
            return null;
        }

        // Prefer a ban on the target node; otherwise report the resource's general cause.
        var own = member.Reasons.FirstOrDefault(reason => reason.Node == node && reason.Score.IsBan);
        var (code, text, at) = own is not null
            ? (own.Code, own.Text, own.Origin.ToString())
            : (member.Code, member.Text, "");
        var because = code.Length == 0 ? "" : $": {code}: {text}{(at.Length > 0 ? $" ({at})" : "")}";
        return node is null
            ? $"{id} would not start{because}; ha why {member.Id}"
            : $"{id} would not go to {node}{because}; ha why {member.Id} --on {node}";
    }

    // True if the plan places the resource on the node. For a promotable clone, a move applies to the promoted role, so
    // the instance on that node must be promoted.
    private static bool IsPlacedOn(Cib cib, string id, ResourcePlan member, string node) =>
        cib.Configuration.Resources.Any(resource => resource.Id == id && resource is Clone { IsPromotable: true })
            ? member.Instances.Any(instance => instance.AssignedTo == node && instance.NextRole == "Promoted")
            : member.Targets.Contains(node);
}
