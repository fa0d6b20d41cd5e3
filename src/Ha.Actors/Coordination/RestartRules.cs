using Ha.Actors.Execution;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Decides when the stop phase of a requested restart is over; see <see cref="RestartRequests"/>.</summary>
public static class RestartRules
{
    /// <summary>Returns the changes that remove restart requests: the resource has stopped on every node, or the
    /// cluster is idle and cannot stop it. A request that stayed would stop the resource at some later time.</summary>
    public static IEnumerable<CibChange> Completed(Plan plan, Cib cib, long now)
    {
        List<CibChange> removals =
        [
            .. RestartRequests.Of(cib.Configuration)
                .Where(resource => HasStopped(plan, cib, resource) || IsIdle(plan, cib))
                .Select(resource => new CibChange.SetMeta(resource.Id, RestartRequests.Attribute, null, "")),
        ];
        return removals.Count == 0 ? [] : MovesBack(plan, cib, removals, now).Concat(removals);
    }

    // A stopped resource has no stickiness. One-time moves keep what the restart has stopped on the same nodes.
    private static IEnumerable<CibChange> MovesBack(Plan plan, Cib cib, List<CibChange> removals, long now)
    {
        static IEnumerable<GraphAction> Starts(Plan of) =>
            of.Graph.Actions.Where(action => action.Task == OperationName.Start && action.Kind != ActionKind.Pseudo);

        var after = removals.Aggregate(cib, (state, change) => CibChanges.Apply(state, change).Cib);
        var starts = Starts(PolicyEngine.Plan(after, now, withReasons: false))
            .ExceptBy(Starts(plan).Select(action => action.ResourceId), action => action.ResourceId).ToList();
        return from resource in cib.Configuration.Resources
               where resource is Primitive or Group && cib.Status.Moves.All(move => move.ResourceId != resource.Id)
               let start = starts.Find(action => ResourceTree.Of(resource).Any(part => part.Id == action.ResourceId))
               let node = start is null ? null : NodeOfLastStop(cib, start.ResourceId)
               where node is not null && node != start.Node
               select new CibChange.RequestMove(resource.Id, node, RestartRequests.MoveReason, now);
    }

    private static string? NodeOfLastStop(Cib cib, string resource) => (
        from node in cib.Status.Nodes
        from entry in node.HistoryOf(resource)?.Entries ?? []
        where entry.Operation == OperationName.Stop
        orderby entry.LastChange descending, entry.IntendedAt descending
        select node.Name).FirstOrDefault();

    private static bool HasStopped(Plan plan, Cib cib, Resource resource)
    {
        var ids = ResourceTree.Of(resource).Select(part => part.Id).ToHashSet(StringComparer.Ordinal);
        return !plan.Graph.Actions.Any(action => ids.Contains(InstanceId.ResourceOf(action.ResourceId)))
            && cib.Status.Nodes.SelectMany(node => node.History).All(history =>
                !ids.Contains(InstanceId.ResourceOf(history.ResourceId))
                || ActivityChecks.Of(history) == Activity.Stopped);
    }

    // A node whose daemon is restarting can stop the resource once it has rejoined.
    private static bool IsIdle(Plan plan, Cib cib) => plan.IsSettled && cib.Status.Nodes.All(node =>
        MayStayAway(cib, node) || (node is not { IsMember: true, IsProcessUp: not true, Expected: "member" }
            && node.History.All(history => history.Entries.All(entry => entry.Status != OperationStatus.Pending))));

    // A daemon that is stopped in maintenance mode may not return for a long time.
    private static bool MayStayAway(Cib cib, NodeState node) => node.IsProcessUp != true
        && (MaintenanceRules.IsNodeInMaintenance(cib, node.Name)
            || node.Attributes.EffectiveValue(LeaveMachine.Attribute) is not (null or "0"));
}
