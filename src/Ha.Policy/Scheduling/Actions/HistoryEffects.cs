using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the actions that follow from the operation history alone, regardless of placement.</summary>
internal static class HistoryEffects
{
    public static void Apply(PolicyRun run)
    {
        // Recurring operations that are already running become optional actions, so they are not scheduled again.
        foreach (var (resource, node, entry) in run.ActiveRecurring)
        {
            var key = ActionTable.Key(resource.Id, entry.Operation, (int)entry.Interval.TotalMilliseconds);
            ActionTable.Get(run, resource, key, entry.Operation, node, isOptional: true);
        }

        foreach (var resource in run.All())
        {
            foreach (var node in resource.MustStopOn)
            {
                ActionTable.Get(run, resource, Tasks.Stop, node, isOptional: false);
            }

            foreach (var node in resource.MustDemoteOn)
            {
                ActionTable.Get(run, resource, Tasks.Demote, node, isOptional: false);
            }
        }

        foreach (var expired in run.ExpiredFailCounts)
        {
            var clear = HistoryCleanup.ClearFailures(run, expired.Resource, expired.Node, expired.Reason);
            clear.IsRunnable |= expired.IsInGuest && run.CanFence(expired.Node);
            if (expired is { IsAfterFencing: true, Resource.RemoteNode: { } remote })
            {
                // Retry a failed remote connection only after the remote node has been fenced.
                var fencing = FenceActionFactory.Get(run, remote, null, isOptional: true, null);
                ActionTable.Order(fencing, clear, OrderKind.FirstImpliesThen);
            }
        }

        // A running cluster does not store its locks in the history.
        foreach (var (resource, node) in run.IsLive ? [] : run.ExpiredLocks)
        {
            ActionTable.Get(run, resource, Tasks.LrmDelete, node, isOptional: false);
        }
    }
}
