using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Adds the implicit orderings that apply to every primitive.</summary>
internal static class PrimitiveConstraints
{
    public static void Add(PolicyRun run, PolicyResource resource)
    {
        if (!resource.IsManaged)
        {
            return;
        }

        InternalConstraints.Order(run, resource, Tasks.Stop, resource, Tasks.Start,
            OrderKind.Ordered | OrderKind.FirstImpliesThen | OrderKind.IntermediateStop);
        if (resource.Top().IsPromotable || resource.Role > Role.Unpromoted)
        {
            InternalConstraints.Order(
                run, resource, Tasks.Demote, resource, Tasks.Stop, OrderKind.PromotedThenImpliesFirst);

            // If an ordering restarts a promoted instance, Pacemaker's graph has no promotion. It still starts the
            // monitor for the promoted role, which would fail.
            var implies = run.Cib.ImportedAttributes.ContainsKey(LiveInput.PromoteAfterRestart)
                ? OrderKind.FirstImpliesThen : OrderKind.None;
            InternalConstraints.Order(
                run, resource, Tasks.Start, resource, Tasks.Promote, OrderKind.UnrunnableFirstBlocks | implies);
        }

        // A new probe on a node cancels a scheduled deletion of the resource's history there.
        InternalConstraints.Order(run, resource, Tasks.LrmDelete, resource, Tasks.Monitor,
            OrderKind.IfOnSameNode | OrderKind.ThenCancelsFirst);
        Unfencing.OrderRestarts(run, resource);
        if (resource.Utilization is { Count: > 0 } && run.Options.Placement != "default")
        {
            AddUtilizationOrders(run, resource);
        }

        if (resource.Launcher is { } container)
        {
            AddContainer(run, resource, container);
        }
    }

    // With utilization, a resource starts on a node only after the resources that leave the node have stopped and freed
    // their capacity.
    private static void AddUtilizationOrders(PolicyRun run, PolicyResource resource)
    {
        foreach (var node in resource.ActiveOn)
        {
            ActionTable.Order(
                run, resource, ActionTable.Key(resource.Id, Tasks.Stop, 0), null, null, null, LoadStopped(run, node),
                OrderKind.IfOnSameNodeOrTarget);
        }

        foreach (var node in run.Nodes)
        {
            if (!resource.Allowed.Has(node.Index))
            {
                continue;
            }

            var loadStopped = LoadStopped(run, node);
            foreach (var task in (ReadOnlySpan<string>)[Tasks.Start, Tasks.MigrateTo])
            {
                ActionTable.Order(
                    run, null, null, loadStopped, resource, ActionTable.Key(resource.Id, task, 0), null,
                    OrderKind.IfOnSameNodeOrTarget);
            }
        }
    }

    private static PolicyAction LoadStopped(PolicyRun run, PolicyNode node)
    {
        const string Task = "load_stopped";
        var loadStopped = ActionTable.GetPseudo(
            run, null, string.Concat(Task, "_", node.Name), string.Concat(Task, "_", node.Name), isOptional: true,
            isRunnable: true);
        loadStopped.Node ??= node;
        loadStopped.IsOptional = false;
        return loadStopped;
    }

    private static void AddContainer(PolicyRun run, PolicyResource resource, PolicyResource container)
    {
        var isConnection = resource.RemoteNode is not null;
        if (isConnection)
        {
            if (!IsNestingAllowed(resource))
            {
                KeepOffRemotes(run, container);
            }

            // Probe the container first: if it turns out to be running, its connection does not need to be recovered.
            InternalConstraints.Order(run, container, Tasks.Monitor, resource, Tasks.Stop, OrderKind.Ordered);
        }

        if (!isConnection && IsGuest(container))
        {
            return;
        }

        InternalConstraints.Order(run, container, Tasks.Start, resource, Tasks.Start,
            OrderKind.FirstImpliesThen | OrderKind.UnrunnableFirstBlocks);
        InternalConstraints.Order(run, resource, Tasks.Stop, container, Tasks.Stop, OrderKind.ThenImpliesFirst);
    }

    /// <summary>Returns true if the connection belongs to a bundle. A bundle's containers may run on remote nodes, so a
    /// connection need not be on the same node as its container.</summary>
    private static bool IsNestingAllowed(PolicyResource resource)
    {
        for (var parent = resource.Parent; parent is not null; parent = parent.Parent)
        {
            if (parent.Kind == ResourceKind.Bundle)
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsGuest(PolicyResource container)
    {
        if (container.RemoteNode is not null)
        {
            return true;
        }

        foreach (var launched in container.Launched)
        {
            if (launched.RemoteNode is not null)
            {
                return true;
            }
        }

        return false;
    }

    private static void KeepOffRemotes(PolicyRun run, PolicyResource resource)
    {
        foreach (var node in run.Nodes)
        {
            if (node.IsRemoteKind && resource.Allowed.Has(node.Index))
            {
                resource.Allowed.Set(node.Index, Scores.MinusInfinity);
            }
        }
    }
}
