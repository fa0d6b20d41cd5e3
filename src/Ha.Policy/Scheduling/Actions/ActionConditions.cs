using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Sets an action's optional and runnable flags from the state of its resource, its node and quorum.</summary>
internal static class ActionConditions
{
    /// <summary>Updates the action's optional and runnable flags. This runs on every call of <c>ActionTable.Get</c> or
    /// <c>Add</c> for the action. A call can make an optional action required, but not the reverse. Non-recurring
    /// actions of an unmanaged resource are always optional.</summary>
    public static void Apply(PolicyRun run, PolicyAction action, bool isOptional)
    {
        if (action.Resource is not { } resource)
        {
            action.IsOptional &= isOptional;
            return;
        }

        if (!resource.IsManaged && action.Node is not null && action.IntervalMs == 0)
        {
            action.IsOptional = true;
        }
        else if (!isOptional)
        {
            action.IsOptional = false;
        }

        if (!action.IsPseudo)
        {
            ApplyRunnable(run, action, resource);
        }
    }

    private static void ApplyRunnable(PolicyRun run, PolicyAction action, PolicyResource resource)
    {
        if (action.Node is not { } node)
        {
            Block(action, null, Cause.None);
        }
        else if (!action.IsOnCoordinator && !node.IsOnline && (!node.IsGuest || node.NeedsRemoteReset)
            && !IsLeftRunning(run, action, resource, node))
        {
            Block(action, null, Cause.NodeOffline);

            // A resource that must stop on an unreachable node can only be stopped by fencing the node.
            if (action.Is(Tasks.Stop) && resource.IsManaged && !node.IsUnclean
                && FencingRequests.IsUncleanIfStopUnrunnable(run, node))
            {
                FencingRequests.Add(run, node, PacemakerReasons.StopUnrunnable, isDelayed: false);
            }
        }
        else if (!action.IsOnCoordinator && node.IsPending && !KeepsRunning(run, resource, node))
        {
            Block(action, null, Cause.NodePending);
        }
        else if (action.Needs == Requirement.Nothing)
        {
            action.Reason = null;
            action.IsRunnable = !node.IsGuest || run.CanFence(node);
        }
        else
        {
            ApplyQuorum(run, action, resource);
        }
    }

    // True if the node's daemon is restarting and the resource was running there with no operation in progress. The
    // resource then still counts as available to its dependents.
    private static bool KeepsRunning(PolicyRun run, PolicyResource resource, PolicyNode node) =>
        run.IsLive && node.IsInMaintenance && WasRunning(resource, node);

    // The same holds if the daemon has shut down, and has left an unmanaged resource running on a host that is up.
    private static bool IsLeftRunning(PolicyRun run, PolicyAction action, PolicyResource resource, PolicyNode node) =>
        run.IsLive && !resource.IsManaged && (action.Is(Tasks.Start) || action.Is(Tasks.Promote))
        && node is { IsUnclean: false, State.IsMember: true } && WasRunning(resource, node);

    private static bool WasRunning(PolicyResource resource, PolicyNode node)
    {
        foreach (var history in node.State?.History ?? default)
        {
            if (history.ResourceId == resource.HistoryId)
            {
                return ActivityChecks.Of(history) is Activity.Started or Activity.Promoted;
            }
        }

        return false;
    }

    private static void ApplyQuorum(PolicyRun run, PolicyAction action, PolicyResource resource)
    {
        switch (PolicyFor(run, resource))
        {
            case QuorumPolicy.Stop:
                Block(action, "no quorum", Cause.NoQuorumStop);
                break;
            case QuorumPolicy.Freeze when !IsActive(resource) || resource.NextRole > resource.Role:
                Block(action, "quorum freeze", Cause.NoQuorumFreeze);
                break;
            case QuorumPolicy.Freeze:
                // Leave IsRunnable unchanged. An action that was unrunnable because it had no node stays unrunnable
                // after it gets one.
                break;
            default:
                action.IsRunnable = true;
                break;
        }
    }

    private static QuorumPolicy PolicyFor(PolicyRun run, PolicyResource resource)
    {
        var policy = run.HasQuorum ? QuorumPolicy.Ignore : run.Options.NoQuorum;
        if (policy != QuorumPolicy.Demote)
        {
            return policy;
        }

        // A promoted resource is demoted and keeps running. A resource in neither promotable role is handled as with
        // no-quorum-policy=stop.
        if (resource.Role is not (Role.Promoted or Role.Unpromoted))
        {
            return QuorumPolicy.Stop;
        }

        if (resource.NextRole > Role.Unpromoted)
        {
            resource.NextRole = Role.Unpromoted;
            resource.NextRoleReason = "no-quorum-policy=demote";
        }

        return QuorumPolicy.Ignore;
    }

    // A resource on an unclean node counts as active. A managed resource on a node that is known to be offline does
    // not.
    private static bool IsActive(PolicyResource resource)
    {
        foreach (var node in resource.ActiveOn)
        {
            if (node.IsUnclean || node.IsOnline || !resource.IsManaged)
            {
                return true;
            }
        }

        return false;
    }

    private static void Block(PolicyAction action, string? reason, string code)
    {
        action.IsRunnable = false;
        action.Reason = reason ?? action.Reason;
        action.Code = code.Length > 0 ? code : action.Code;
    }
}
