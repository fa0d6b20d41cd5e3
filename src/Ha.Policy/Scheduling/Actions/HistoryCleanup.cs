using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Schedules actions that delete a resource's operation history or clear its fail count on a node.</summary>
internal static class HistoryCleanup
{
    /// <summary>Schedules deletion of the resource's history on the node, ordered after its stop and before its
    /// start.</summary>
    public static void Schedule(PolicyRun run, PolicyResource resource, PolicyNode node, bool isOptional)
    {
        if (resource.HasFailed || node.IsUnclean || !node.IsOnline)
        {
            return;
        }

        ActionTable.Get(run, resource, Tasks.Delete, node, isOptional);
        var kind = isOptional ? OrderKind.FirstImpliesThen : OrderKind.Ordered;
        ActionTable.Order(run, resource, Tasks.Stop, resource, Tasks.Delete, kind);
        ActionTable.Order(run, resource, Tasks.Delete, resource, Tasks.Start, kind);
    }

    /// <summary>Schedules clearing of the resource's fail count on the node.</summary>
    public static PolicyAction ClearFailures(PolicyRun run, PolicyResource resource, PolicyNode node, string reason)
    {
        var clear = ActionTable.Get(run, resource, Tasks.ClearFailCount, node, isOptional: false);
        clear.SetMeta("op_no_wait", "true");
        clear.Reason = reason;
        return clear;
    }

    /// <summary>Schedules clearing of the fail counts of a resource that was removed from the configuration.</summary>
    public static void ClearRemoved(PolicyRun run, PolicyResource resource)
    {
        if (!resource.IsRemoved || !resource.IsPrimitive)
        {
            return;
        }

        foreach (var node in run.Nodes)
        {
            if (!node.IsOnline || FailCounts.Of(run, resource, node, isEffective: true, withLaunched: false).Count == 0)
            {
                continue;
            }

            var clear = ClearFailures(run, resource, node, "the resource was removed from the configuration");
            ActionTable.Order(
                run, resource, null, clear, resource, ActionTable.Key(resource.Id, Tasks.Stop, 0), null,
                OrderKind.Ordered);
        }
    }
}
