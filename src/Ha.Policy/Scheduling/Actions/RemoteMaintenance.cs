using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Schedules a pseudo-action that records in the CIB's status which remote and guest nodes are in maintenance
/// mode. These nodes cannot record that themselves.</summary>
internal static class RemoteMaintenance
{
    /// <summary>Adds the pseudo-action if any node's recorded maintenance state is out of date. Applies only to
    /// simulations, because a running cluster has no remote nodes.</summary>
    public static void Add(PolicyRun run)
    {
        if (!run.IsLive && Changed(run).Count > 0)
        {
            ActionTable.GetPseudo(
                run, null, Tasks.MaintenanceNodes, Tasks.MaintenanceNodes, isOptional: false, isRunnable: true);
        }
    }

    /// <summary>Returns the nodes whose recorded maintenance state is out of date.</summary>
    public static List<PolicyNode> Changed(PolicyRun run)
    {
        var changed = new List<PolicyNode>();
        foreach (var node in run.Nodes)
        {
            if (node is { IsRemoteKind: true, IsHistoryRead: true, State: { } state }
                && node.IsInMaintenance != state.IsInMaintenance)
            {
                changed.Add(node);
            }
        }

        return changed;
    }
}
