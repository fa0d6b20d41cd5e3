using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates recurring monitors, both for active resources and for nodes where a resource should be
/// stopped.</summary>
internal static class RecurringActions
{
    public static void Create(PolicyRun run, PolicyResource resource)
    {
        if (resource.IsBlocked || resource.IsInMaintenance || resource.Primitive is not { } primitive)
        {
            return;
        }

        PolicyAction? start = null;
        if (resource.AssignedTo is { IsInMaintenance: false } node
            && (resource.NextRole != Role.Stopped || !resource.IsManaged))
        {
            start = ActionTable.Get(run, resource, Tasks.Start, node, isOptional: true);
        }

        foreach (var operation in primitive.Operations)
        {
            if (!Recurs(primitive, operation))
            {
                continue;
            }

            if (OperationDefinitions.RoleOf(operation) == Role.Stopped)
            {
                CreateForInactive(run, resource, operation);
            }
            else if (start is not null)
            {
                CreateForActive(run, resource, operation, start);
            }
        }
    }

    private static bool Recurs(Primitive primitive, OperationDefinition operation)
    {
        if (operation.Interval <= TimeSpan.Zero || !OperationDefinitions.IsEnabled(operation)
            || operation.Name is Tasks.Start or Tasks.Stop or Tasks.Promote or Tasks.Demote)
        {
            return false;
        }

        // Two operations with the same name and interval are ambiguous, so neither is scheduled.
        foreach (var other in primitive.Operations)
        {
            if (!ReferenceEquals(other, operation) && other.Name == operation.Name
                && other.Interval == operation.Interval)
            {
                return false;
            }
        }

        return true;
    }

    private static void CreateForActive(
        PolicyRun run, PolicyResource resource, OperationDefinition operation, PolicyAction start)
    {
        var node = resource.AssignedTo!;
        var interval = OperationDefinitions.IntervalOf(operation);
        var key = ActionTable.Key(resource.Id, operation.Name, interval);
        var role = OperationDefinitions.RoleOf(operation);
        var known = ActionTable.FindExact(resource, key, node);
        var isOptional = known is { IsRescheduled: false } && start.IsOptional;
        if (role == Role.Unknown ? resource.NextRole == Role.Promoted : role != resource.NextRole)
        {
            if (known is not null && isOptional)
            {
                CancelForRole(run, resource, operation, node);
            }

            return;
        }

        var monitor = ActionTable.Get(run, resource, key, operation.Name, node, isOptional);
        if (!start.IsRunnable || !node.IsOnline || node.IsUnclean)
        {
            monitor.IsRunnable = false;
        }

        if (resource.NextRole == Role.Promoted)
        {
            monitor.SetMeta("op_target_rc", "8");
        }

        if (resource.IsManaged)
        {
            OrderAfterStart(run, resource, monitor);
        }
    }

    private static void OrderAfterStart(PolicyRun run, PolicyResource resource, PolicyAction monitor)
    {
        const OrderKind Follows = OrderKind.FirstImpliesThen | OrderKind.UnrunnableFirstBlocks;
        const OrderKind Waits = OrderKind.Ordered | OrderKind.UnrunnableFirstBlocks;
        Add(Tasks.Start, Follows);
        Add(Tasks.ReloadAgent, Follows);
        if (resource.NextRole == Role.Promoted)
        {
            Add(Tasks.Promote, Waits);
        }
        else if (resource.Role == Role.Promoted)
        {
            Add(Tasks.Demote, Waits);
        }

        void Add(string task, OrderKind kind) => ActionTable.Order(
            run, resource, ActionTable.Key(resource.Id, task, 0), null, resource, null, monitor, kind);
    }

    // Cancels the monitor for the old role before the role changes.
    private static void CancelForRole(
        PolicyRun run, PolicyResource resource, OperationDefinition operation, PolicyNode node)
    {
        var cancel = Cancel(run, resource, operation.Name, OperationDefinitions.IntervalOf(operation), node);
        var task = resource.Role switch
        {
            Role.Started or Role.Unpromoted when resource.NextRole == Role.Promoted => Tasks.Promote,
            Role.Started or Role.Unpromoted when resource.NextRole == Role.Stopped => Tasks.Stop,
            Role.Promoted => Tasks.Demote,
            _ => null,
        };
        if (task is not null)
        {
            ActionTable.Order(
                run, resource, null, cancel, resource, ActionTable.Key(resource.Id, task, 0), null,
                OrderKind.UnrunnableFirstBlocks);
        }
    }

    /// <summary>Schedules the cancellation of a recurring operation. The cancel action has the same key as the
    /// operation, and replaces any action with that key on the node.</summary>
    public static PolicyAction Cancel(
        PolicyRun run, PolicyResource resource, string task, int intervalMs, PolicyNode node)
    {
        var key = ActionTable.Key(resource.Id, task, intervalMs);
        var cancel = ActionTable.Get(run, resource, key, Tasks.Cancel, node, isOptional: false);
        cancel.Task = Tasks.Cancel;
        cancel.CancelledTask = task;
        cancel.SetMeta("operation", task);
        cancel.SetMeta("interval", intervalMs.ToString(CultureInfo.InvariantCulture));
        return cancel;
    }

    // Creates monitors for the Stopped role on the nodes where the resource is not assigned. Anonymous clones are
    // skipped, because another instance may run on those nodes. A removed resource's history is about to be deleted.
    private static void CreateForInactive(PolicyRun run, PolicyResource resource, OperationDefinition operation)
    {
        if (resource.IsRemoved || resource.Top() is { Kind: ResourceKind.Clone, IsGloballyUnique: false })
        {
            return;
        }

        var interval = OperationDefinitions.IntervalOf(operation);
        var key = ActionTable.Key(resource.Id, operation.Name, interval);
        foreach (var node in run.Nodes)
        {
            var known = ActionTable.FindExact(resource, key, node);
            if (node == resource.AssignedTo)
            {
                if (known is not null)
                {
                    CancelWhereActive(run, resource, operation, node);
                }

                continue;
            }

            var monitor = ActionTable.Get(run, resource, key, operation.Name, node, isOptional: known is not null);
            monitor.SetMeta("op_target_rc", "7");
            OrderAfterProbeAndStop(run, resource, monitor, node);
            if (!node.IsOnline || node.IsUnclean)
            {
                monitor.IsRunnable = false;
            }
        }
    }

    private static void CancelWhereActive(
        PolicyRun run, PolicyResource resource, OperationDefinition operation, PolicyNode node)
    {
        var cancel = Cancel(run, resource, operation.Name, OperationDefinitions.IntervalOf(operation), node);
        if (resource.NextRole is Role.Started or Role.Unpromoted)
        {
            ActionTable.Order(
                run, resource, null, cancel, resource, ActionTable.Key(resource.Id, Tasks.Start, 0), null,
                OrderKind.UnrunnableFirstBlocks);
        }
    }

    private static void OrderAfterProbeAndStop(
        PolicyRun run, PolicyResource resource, PolicyAction monitor, PolicyNode node)
    {
        for (var index = 0; index < resource.Actions.Count; index++)
        {
            var action = resource.Actions[index];
            if (action.Node != node || action.IntervalMs != 0)
            {
                continue;
            }

            if (action.Is(Tasks.Monitor))
            {
                if (resource.IsManaged)
                {
                    ActionTable.Order(action, monitor, OrderKind.UnrunnableFirstBlocks);
                }
            }
            else if (action.Is(Tasks.Stop))
            {
                if (!action.IsRunnable)
                {
                    monitor.IsRunnable = false;
                }

                if (resource.IsManaged)
                {
                    ActionTable.Order(
                        run, resource, null, action, null, null, monitor,
                        OrderKind.FirstImpliesThen | OrderKind.UnrunnableFirstBlocks);
                }
            }
        }
    }
}
