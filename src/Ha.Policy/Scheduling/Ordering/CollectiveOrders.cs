using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Placement;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Propagates orderings on groups, clones and bundles to their members and instances.</summary>
internal static class CollectiveOrders
{
    private const int MaxLookupDepth = 6;

    /// <summary>Returns an action's flags. For a group, clone or bundle they are derived from the actions of its
    /// members or instances, and the action itself may be updated to match.</summary>
    public static ActionFlags FlagsOf(PolicyAction action, PolicyNode? node) => action.Resource?.Kind switch
    {
        ResourceKind.Group => GroupFlags(action, node),
        ResourceKind.Clone or ResourceKind.Bundle => InstanceFlags(action, node),
        _ => OrderPropagation.Flags(action),
    };

    private static ActionFlags GroupFlags(PolicyAction action, PolicyNode? node)
    {
        var flags = ActionFlags.Optional | ActionFlags.Runnable | ActionFlags.Pseudo;
        var task = MemberTask(action);
        foreach (var member in action.Resource!.Children)
        {
            if (ActionTable.FindTask(member, task, node) is { } own)
            {
                var ownFlags = FlagsOf(own, node);
                if ((ownFlags & ActionFlags.Optional) == 0)
                {
                    flags &= ~ActionFlags.Optional;
                    action.IsOptional = false;
                }

                if (!action.Is(task) && (ownFlags & ActionFlags.Runnable) == 0)
                {
                    flags &= ~ActionFlags.Runnable;
                    action.IsRunnable = false;
                }
            }
            else if (task is not (Tasks.Stop or Tasks.Demote))
            {
                // A group can start or be promoted only if every member has that action.
                flags &= ~ActionFlags.Runnable;
            }
        }

        return flags;
    }

    private static ActionFlags InstanceFlags(PolicyAction action, PolicyNode? node)
    {
        var flags = ActionFlags.Optional | ActionFlags.Runnable | ActionFlags.Pseudo;
        var about = TaskAbout(action);
        var task = OperationOf(about);
        var isAnyRunnable = false;
        foreach (var instance in PartsFor(action.Resource!, task))
        {
            // For a cloned group, use the group's own pseudo-action, which represents all of its members.
            var own = instance.IsPrimitive
                ? ActionTable.FindTask(instance, task, node)
                : ActionTable.FindTask(instance, about);
            if (own is null)
            {
                continue;
            }

            var ownFlags = FlagsOf(own, node);
            if ((ownFlags & ActionFlags.Optional) == 0 && (flags & ActionFlags.Optional) != 0)
            {
                flags &= ~ActionFlags.Optional;
                action.IsOptional = false;
            }

            isAnyRunnable |= (ownFlags & ActionFlags.Runnable) != 0;
        }

        if (!isAnyRunnable)
        {
            flags &= ~ActionFlags.Runnable;
            if (node is null)
            {
                action.IsRunnable = false;
            }
        }

        return flags;
    }

    /// <summary>Returns true if "first" is a start or promotion of a clone or bundle in which no instance can actually
    /// start, stop or be promoted, and the resource of "then" is already active. That resource then does not need
    /// to restart.</summary>
    public static bool WillChangeNoInstance(PolicyRun run, PolicyAction first, PolicyAction then) =>
        first.Resource is { Kind: ResourceKind.Clone or ResourceKind.Bundle } whole
        && PlacementQueries.IsActive(then.Resource!)
        && whole.Top(includeBundle: true) != then.Resource!.Top(includeBundle: true)
        && MemberTask(first) is (Tasks.Start or Tasks.Promote) and var task && !WillChangeAnyInstance(run, whole, task);

    private static bool WillChangeAnyInstance(PolicyRun run, PolicyResource whole, string task) =>
        PartsFor(whole, task).Any(
        part => part.IsPrimitive
            ? WillRun(run, part, task)
                || (task == Tasks.Start && part.ActiveOn.Count > 0 && WillRun(run, part, Tasks.Stop))
            : WillChangeAnyInstance(run, part, task));

    private static bool WillRun(PolicyRun run, PolicyResource instance, string task) =>
        ActionTable.FindTask(instance, task) is { IsOptional: false } action
        && CanRun(action, run.NextTraversalId(), MaxLookupDepth);

    // True if the action and its mandatory predecessors are runnable. The predecessors are checked because their
    // unrunnable state may not have propagated yet, for example if the action runs in a guest whose host is blocked.
    private static bool CanRun(PolicyAction action, int walk, int depth)
    {
        if (!action.IsRunnable || depth == 0 || action.LastTraversalId == walk)
        {
            return action.IsRunnable;
        }

        action.LastTraversalId = walk;
        foreach (var link in action.Before.AsSpan())
        {
            if ((link.Kind & OrderKind.UnrunnableFirstBlocks) != 0 && !CanRun(link.Action, walk, depth - 1))
            {
                return false;
            }
        }

        return true;
    }

    // In a bundle, start and stop apply to the containers, while promote, demote and notify apply to the bundled
    // instances.
    private static IEnumerable<PolicyResource> PartsFor(PolicyResource resource, string task) =>
        resource.Bundle?.Child is { } child
        && task is (Tasks.Promote or Tasks.Demote or Tasks.Notify or Tasks.Notified)
            ? child.Children
            : Roles.Parts(resource);

    /// <summary>Returns the operation that members or instances perform for a pseudo-action of their group, clone or
    /// bundle. For example, the pseudo-action "running" gives start. For a notification, returns the operation that it
    /// reports.</summary>
    public static string MemberTask(PolicyAction action) => OperationOf(TaskAbout(action));

    private static string TaskAbout(PolicyAction action)
    {
        if (action.Task is Tasks.Notify or Tasks.Notified)
        {
            var at = action.Key.IndexOf("_notify_", StringComparison.Ordinal);
            var end = action.Key.LastIndexOf('_');
            if (at > 0 && end > at + 8)
            {
                return action.Key[(at + 8)..end];
            }
        }

        return action.Task;
    }

    private static string OperationOf(string task) => task switch
    {
        Tasks.Started => Tasks.Start,
        Tasks.Stopped => Tasks.Stop,
        Tasks.Promoted => Tasks.Promote,
        Tasks.Demoted => Tasks.Demote,
        _ => task,
    };

    public static ChangedActions UpdateGroup(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags flags,
        ActionFlags filter, OrderKind kind)
    {
        var changed = OrderRules.ApplyToPair(propagation, first, then, flags, filter, kind);
        if (then.Resource is null)
        {
            return changed;
        }

        foreach (var member in then.Resource.Children)
        {
            if (ActionTable.FindTask(member, then.Task, node) is { } own)
            {
                var ownChanged = OrderRules.ApplyKind(propagation, member, first, own, node, flags, filter, kind);
                changed |= ownChanged;
                if ((ownChanged & ChangedActions.Then) != 0)
                {
                    propagation.UpdateAfter(own);
                }
            }
        }

        return changed;
    }

    public static ChangedActions UpdateInstances(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags flags,
        ActionFlags filter, OrderKind kind)
    {
        if (then.Resource is null)
        {
            return ChangedActions.None;
        }

        if (Interleaving.Applies(first, then))
        {
            return Interleaving.Update(propagation, first, then, node, filter, kind);
        }

        var changed = OrderRules.ApplyToPair(propagation, first, then, flags, filter, kind);
        if (first.Resource == then.Resource)
        {
            return changed;
        }

        foreach (var instance in Roles.Parts(then.Resource))
        {
            var own = ActionTable.FindTask(instance, then.Task, node);
            if (own is null || (FlagsOf(own, node) & ActionFlags.Runnable) == 0)
            {
                continue;
            }

            var ownChanged = OrderRules.ApplyKind(propagation, instance, first, own, node, flags, filter, kind);
            changed |= ownChanged;
            if ((ownChanged & ChangedActions.Then) != 0)
            {
                propagation.UpdateAfter(own);
            }
        }

        return changed;
    }
}
