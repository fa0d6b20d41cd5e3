using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Records and removes the assignment of a resource to a node.</summary>
internal static class Assignments
{
    public static void SetNextRole(PolicyResource resource, Role role, string reason)
    {
        resource.NextRole = role;
        resource.NextRoleReason = reason;
    }

    /// <summary>Assigns a resource and all its children to a node, or to none.</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="node">The node, or null for none.</param>
    /// <param name="force">True to use the node regardless of its score and state.</param>
    /// <param name="stopIfFailed">True to stop the resource if it gets no node.</param>
    public static void Set(PolicyResource resource, PolicyNode? node, bool force, bool stopIfFailed)
    {
        if (resource.Children.Count > 0)
        {
            foreach (var child in resource.Children)
            {
                Set(child, node, force, stopIfFailed);
            }

            return;
        }

        // A resource may be assigned to a guest node before the guest's container has started.
        if (!force && node is not null
            && (resource.Allowed[node.Index] < 0 || (!PlacementQueries.CanRun(node) && !node.IsGuest)))
        {
            if (stopIfFailed)
            {
                SetNextRole(resource, Role.Stopped, "node availability");
            }

            node = null;
        }

        Unset(resource);
        resource.IsAssigned = true;
        if (node is not null)
        {
            resource.AssignedTo = node;
            resource.AssignedScore = force ? 0 : resource.Allowed[node.Index];
            node.AssignedCount++;
            Capacities.Take(node, resource);
            return;
        }

        if (!stopIfFailed)
        {
            return;
        }

        SetNextRole(resource, Role.Stopped, "unable to assign");
        foreach (var action in resource.Actions)
        {
            if (action.Is(Tasks.Stop))
            {
                action.IsOptional = false;
            }
            else if (action.Is(Tasks.Start)
                || action.Is(Tasks.Cancel) // a permanent stop also cancels the monitors
                || (action.Is(Tasks.Monitor) && !OperationDefinitions.IsForStopped(action)))
            {
                action.IsRunnable = false;
            }
        }
    }

    /// <summary>Removes the assignment of a resource and all its children.</summary>
    public static void Unset(PolicyResource resource)
    {
        foreach (var child in resource.Children)
        {
            Unset(child);
        }

        resource.IsAssigned = false;
        if (resource.AssignedTo is not { } node)
        {
            return;
        }

        resource.AssignedTo = null;
        node.AssignedCount--;
        Capacities.Release(node, resource);
    }
}
