using System.Globalization;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates or finds the single action that reboots, powers off or unfences a node, and computes its
/// priority-fencing-delay. <see cref="FenceAndShutdownPlanner"/> decides which nodes are fenced.</summary>
internal static class FenceActionFactory
{
    /// <summary>Returns the fencing action for a node, creating it if needed. The kind is reboot, off or on; null means
    /// the cluster's fencing-action. The action becomes required only if the node can be fenced.</summary>
    public static PolicyAction Get(PolicyRun run, PolicyNode node, string? kind, bool isOptional, string? reason)
    {
        kind ??= run.Options.FencingAction;
        var key = string.Concat(Tasks.Fence, "-", node.Name, "-", kind);
        var action = ActionTable.Find(run, null, key, node);
        if (action is null)
        {
            action = ActionTable.Add(run, null, key, Tasks.Fence, node, isOptional: true);
            action.SetMeta("on_node", node.Name);
            action.SetMeta("on_node_uuid", node.Id);
            action.SetMeta("stonith_action", kind);
            if (run.HasUnfencing)
            {
                Unfencing.AddDigests(run, action, node);
            }
        }

        if (!isOptional && run.CanFence(node))
        {
            if (action.IsOptional)
            {
                action.IsOptional = false;
                action.Reason ??= reason;
            }
        }

        action.Reason ??= reason;
        return action;
    }

    /// <summary>Sets a fencing action's priority-fencing-delay in seconds. Only fencing of the node with the highest
    /// total resource priority is delayed, so that this node wins a fencing race in a split brain. Source: Pacemaker
    /// Explained, priority-fencing-delay.</summary>
    public static void AddPriorityDelay(PolicyRun run, PolicyAction fencing, PolicyNode target)
    {
        if (run.Options.PriorityFencingDelayMs > 0)
        {
            var seconds = PriorityDelayMs(run, target) / 1000;
            fencing.SetMeta("priority-fencing-delay", seconds.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Returns priority-fencing-delay in milliseconds if the target has the highest priority. Returns zero if
    /// the target is online or remote, all priorities are equal, or a majority of nodes is online.</summary>
    public static long PriorityDelayMs(PolicyRun run, PolicyNode target)
    {
        if (target.IsRemoteKind || target.IsOnline)
        {
            return 0;
        }

        int members = 0, online = 0, top = int.MinValue, lowest = int.MaxValue;
        foreach (var node in run.Nodes)
        {
            if (!node.IsRemoteKind)
            {
                members++;
                online += node.IsOnline ? 1 : 0;
                top = Math.Max(top, node.Priority);
                lowest = Math.Min(lowest, node.Priority);
            }
        }

        return online * 2 > members || lowest == top || target.Priority < top
            ? 0
            : run.Options.PriorityFencingDelayMs;
    }
}
