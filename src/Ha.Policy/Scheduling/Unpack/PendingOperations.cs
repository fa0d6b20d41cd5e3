using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Applies pending history entries, which are operations that have been requested but have not
/// finished.</summary>
internal static class PendingOperations
{
    public static void Read(PolicyResource resource, PolicyNode node, HistoryEntry entry, PolicyRun run)
    {
        switch (entry.Operation)
        {
            case Tasks.Start:
                // On an offline node the start will not complete, although the resource may be active there.
                resource.IsStartPending |= !run.IsLive || node.IsOnline;
                resource.StartPendingOn = node.IsOnline ? node : resource.StartPendingOn;
                // A resource that is starting is not promoted, whatever its earlier role was.
                resource.Role = resource.Top().IsPromotable ? Role.Unpromoted : Role.Started;
                break;
            case Tasks.Promote:
                resource.Role = Role.Promoted;
                resource.IsPromotePending = true;
                break;
            case Tasks.Stop when run.IsLive && node.IsOnline && !resource.MustStopOn.Contains(node):
                // The stop will complete regardless of the new plan, so keep it in the graph for the resource's
                // dependents.
                resource.MustStopOn.Add(node);
                break;
            case Tasks.Demote when run.IsLive && node.IsOnline && !resource.MustDemoteOn.Contains(node):
                resource.MustDemoteOn.Add(node);
                break;
            case Tasks.MigrateTo when !run.IsLive && node.IsUnclean && entry.MigrateTarget is { } name
                && run.FindNode(name) is { } target && !resource.MustStopOn.Contains(target):
                // The source node is unclean, so the migration's progress is unknown. Stop the resource on the target.
                // A running cluster probes the target after the fencing instead; see LiveMigrations.
                resource.MustStopOn.Add(target);
                break;
        }

        // Pending probes are not shown in the status.
        if (resource.PendingTask is null
            && !(entry.Operation == Tasks.Monitor && entry.Interval == TimeSpan.Zero))
        {
            resource.PendingTask = entry.Operation;
            resource.PendingNode = node;
        }
    }
}
