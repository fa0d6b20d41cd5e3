using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Remote and guest nodes keep no memory of their own: that they are in maintenance, or no more, is written
/// into their states by an action that stands for all of them.</summary>
internal static class RemoteMaintenance
{
    /// <summary>Adds the action where some node's state says otherwise than what holds now. A running cluster has no
    /// such nodes.</summary>
    public static void Add(PolicyRun run)
    {
        if (!run.IsLive && Changed(run).Count > 0)
        {
            ActionTable.GetPseudo(
                run, null, Tasks.MaintenanceNodes, Tasks.MaintenanceNodes, isOptional: false, isRunnable: true);
        }
    }

    /// <summary>The nodes whose state is to be written.</summary>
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
