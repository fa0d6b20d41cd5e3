using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Applies the start and the end of one-time moves.</summary>
internal static class MoveApply
{
    public static ApplyResult Request(Cib cib, CibChange.RequestMove move)
    {
        if (move.ToNode is not null && cib.Configuration.Nodes.All(node => node.Name != move.ToNode))
        {
            return CibChanges.Refuse(cib, $"there is no node {move.ToNode}");
        }

        var request = new MoveRequest(move.ResourceId, move.ToNode, ActiveOn(cib, move.ResourceId), move.Reason,
            move.At);
        return CibChanges.Done(cib, cib.Status with
        {
            Moves = cib.Status.Moves.Where(item => item.ResourceId != move.ResourceId).Append(request).ToValueList(),
        });
    }

    public static ApplyResult End(Cib cib, CibChange.EndMove move) => CibChanges.Done(cib, cib.Status with
    {
        Moves = cib.Status.Moves.Where(item => item.ResourceId != move.ResourceId).ToValueList(),
    });

    // Returns the nodes where the resource or one of its members is active. For a promotable clone, returns the nodes
    // where it is promoted.
    private static ValueList<string> ActiveOn(Cib cib, string resourceId)
    {
        var ids = cib.Configuration.Resources.Where(resource => resource.Id == resourceId)
            .SelectMany(resource => resource switch
            {
                Group group => group.Members.Select(member => member.Id),
                Clone { Child: Group group } => group.Members.Select(member => member.Id),
                Clone clone => [clone.Child.Id],
                _ => (IEnumerable<string>)[resource.Id],
            })
            .Append(resourceId)
            .ToHashSet(StringComparer.Ordinal);
        var isByRole = cib.Configuration.Resources.Any(resource =>
            resource.Id == resourceId && resource is Clone clone && IsPromotable(clone));
        return cib.Status.Nodes
            .Where(state => state.History.Any(history => ids.Contains(OperationApply.BaseId(history.ResourceId))
                && (isByRole ? ActivityChecks.WasPromoted(history) : ActivityChecks.WasActive(history))))
            .Select(state => state.Name)
            .Order(StringComparer.Ordinal)
            .ToValueList();
    }

    // Deliberately differs from Clone.IsPromotable by accepting only lowercase values, as released versions do. Every
    // node of a cluster with mixed versions must compute the same state from the same log entry.
    private static bool IsPromotable(Clone clone) => clone.IsLegacyPromotable || clone.Meta.Any(set =>
        set.Values.Any(pair => pair is { Name: "promotable", Value: "true" or "yes" or "on" or "y" or "1" }));
}
