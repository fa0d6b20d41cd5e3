using Ha.Actors.Execution;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Decides when the stop phase of a requested restart is over; see <see cref="RestartRequests"/>.</summary>
public static class RestartRules
{
    /// <summary>Returns the changes that remove restart requests: the resource has stopped on every node, or the
    /// cluster is idle and cannot stop it. A request that stayed would stop the resource at some later time.</summary>
    public static IEnumerable<CibChange> Completed(Plan plan, Cib cib) =>
        RestartRequests.Of(cib.Configuration)
            .Where(resource => HasStopped(plan, cib, resource) || IsIdle(plan, cib))
            .Select(resource => new CibChange.SetMeta(resource.Id, RestartRequests.Attribute, null, ""));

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
