using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>An action in the transition graph, with the actions that it waits for (its inputs) and its priority.
/// "Synapse" is Pacemaker's term.</summary>
internal sealed record Synapse(PolicyAction Action, IReadOnlyList<PolicyAction> Inputs, int Priority);

/// <summary>Selects the actions that form the transition graph and the orderings that become their inputs.</summary>
internal static class GraphSelection
{
    private const OrderKind HarmlessKinds =
        OrderKind.FirstImpliesThenGraphed | OrderKind.ThenImpliesFirstGraphed | OrderKind.Ordered;

    /// <summary>Returns the actions of the transition graph with their inputs. They are grouped by resource, newest
    /// first within each resource, followed by the actions that belong to no resource.</summary>
    public static List<Synapse> Select(PolicyRun run)
    {
        BreakUtilizationLoops(run);
        var synapses = new List<Synapse>();
        foreach (var resource in run.Resources)
        {
            AddResource(resource, synapses);
        }

        var maintenance = run.ActionsWithoutResource.GetValueOrDefault(Tasks.MaintenanceNodes);
        for (var index = run.Actions.Count - 1; index >= 0; index--)
        {
            if (run.Actions[index] != maintenance)
            {
                Add(run.Actions[index], synapses);
            }
        }

        if (maintenance is not null)
        {
            Add(maintenance, synapses);
        }

        GraphLoops.Break(synapses, run.UnsafeMigrations);
        return synapses;
    }

    private static void AddResource(PolicyResource resource, List<Synapse> synapses)
    {
        if (resource.Bundle is { } bundle)
        {
            AddBundle(bundle, synapses);
            return;
        }

        if (resource.Kind == ResourceKind.Clone)
        {
            AddChildren(resource, synapses);
        }

        for (var index = resource.Actions.Count - 1; index >= 0; index--)
        {
            Add(resource.Actions[index], synapses);
        }

        if (resource.Kind != ResourceKind.Clone)
        {
            AddChildren(resource, synapses);
        }
    }

    private static void AddChildren(PolicyResource resource, List<Synapse> synapses)
    {
        foreach (var child in resource.Children)
        {
            AddResource(child, synapses);
        }
    }

    private static void AddBundle(BundleSettings bundle, List<Synapse> synapses)
    {
        if (bundle.Child is { } child)
        {
            AddResource(child, synapses);
        }

        foreach (var replica in bundle.Replicas)
        {
            foreach (var part in (ReadOnlySpan<PolicyResource?>)[replica.Ip, replica.Container, replica.Remote])
            {
                if (part is not null)
                {
                    AddResource(part, synapses);
                }
            }
        }
    }

    private static void Add(PolicyAction action, List<Synapse> synapses)
    {
        if (action.IsInGraph || !BelongsInGraph(action))
        {
            return;
        }

        action.IsInGraph = true;
        synapses.Add(
            new Synapse(action, InputsOf(action), Math.Max(action.Resource?.Priority ?? 0, action.Priority)));
    }

    /// <summary>Returns an action's inputs in the graph, sorted by ID. Several orderings between the same two actions
    /// count as one with their combined flags. Has no side effects.</summary>
    public static IReadOnlyList<PolicyAction> InputsOf(PolicyAction action)
    {
        if (action.Before.Count == 0)
        {
            return [];
        }

        if (action.Before.Count == 1)
        {
            var only = action.Before[0];
            return IsInput(action, only.Action, only.Kind) ? [only.Action] : [];
        }

        var links = action.Before.AsSpan().ToArray();
        Array.Sort(links, static (one, other) => one.Action.Id.CompareTo(other.Action.Id));

        var inputs = new List<PolicyAction>(links.Length);
        for (var index = 0; index < links.Length;)
        {
            var input = links[index].Action;
            var kind = OrderKind.None;
            for (; index < links.Length && links[index].Action == input; index++)
            {
                kind |= links[index].Kind;
            }

            if (IsInput(action, input, kind))
            {
                inputs.Add(input);
            }
        }

        return inputs;
    }

    public static bool BelongsInGraph(PolicyAction action)
    {
        if (!action.IsRunnable || (action.IsOptional && !action.IsAlwaysInGraph))
        {
            return false;
        }

        // For an unmanaged resource, only monitors and their cancellations are included.
        if (action.Resource is { IsManaged: false } && !action.Is(Tasks.Monitor) && action.IntervalMs == 0)
        {
            return false;
        }

        if (action.IsPseudo || action.Is(Tasks.Fence) || action.Is(Tasks.Shutdown))
        {
            return true;
        }

        if (action.Node is not { } node)
        {
            return false;
        }

        return action.IsOnCoordinator
            || (node.IsGuest && !node.NeedsRemoteReset)
            || (node.IsOnline && !node.IsUnclean);
    }

    private static bool IsInput(PolicyAction action, PolicyAction input, OrderKind kind)
    {
        if (kind == OrderKind.None
            || (!input.IsRunnable && (kind & ~HarmlessKinds) == 0)
            || (!input.IsRunnable && (kind & OrderKind.MinRunnable) != 0)
            || ((kind & OrderKind.UnmigratableThenBlocks) != 0 && !input.IsRunnable)
            || ((kind & OrderKind.IfFirstUnmigratable) != 0 && input.IsMigratable)
            || IsInsideOf(input, action.Resource))
        {
            return false;
        }

        if (kind == OrderKind.Ordered && input.IsMigratable && input.Is(Tasks.Stop))
        {
            // The stop that completes a migration does not interrupt the resource, so an optional ordering need not
            // wait for it.
            return false;
        }

        if (kind == OrderKind.IfOnSameNodeOrTarget)
        {
            // A migration needs free capacity on its target node, not on the source node where migrate_to runs.
            var node = action.Resource is { } moved && action.Is(Tasks.MigrateTo) ? moved.AssignedTo : action.Node;
            if (input.Node != node || input.IsOptional)
            {
                return false;
            }
        }
        else if (kind == OrderKind.IfRequiredOnSameNode)
        {
            if ((input.Node is not null && action.Node is not null && input.Node != action.Node) || input.IsOptional)
            {
                return false;
            }
        }
        else if (input.Resource is { HasFailed: true, IsManaged: false } failed && failed != action.Resource
            && input.Is(Tasks.Stop) && action.Resource is { Kind: ResourceKind.Clone })
        {
            return false;
        }

        return input.IsInGraph || BelongsInGraph(input);
    }

    // True if the input runs inside the container's guest node. A constraint cannot make the container wait for such an
    // action, because the two would deadlock.
    private static bool IsInsideOf(PolicyAction input, PolicyResource? container) =>
        container is not null && input.Node is { IsGuest: true, RemoteResource: { } connection }
        && connection.Launcher == container && input.Resource is { } inner && inner != connection
        && inner.Launcher != container;

    private static void BreakUtilizationLoops(PolicyRun run)
    {
        for (var index = run.Actions.Count - 1; index >= 0; index--)
        {
            var action = run.Actions[index];
            if (!action.Is(Tasks.MigrateTo))
            {
                continue;
            }

            foreach (var link in action.Before.AsSpan())
            {
                if (link.Kind == OrderKind.IfOnSameNodeOrTarget && IsInput(action, link.Action, link.Kind)
                    && WaitsFor(link.Action, action, run.NextTraversalId()))
                {
                    link.Kind = OrderKind.None;
                }
            }
        }
    }

    // True if the first action waits, directly or indirectly, for the second. This detects cycles such as two resources
    // that swap nodes, each waiting for the capacity that the other frees.
    private static bool WaitsFor(PolicyAction from, PolicyAction to, int walk)
    {
        if (from == to)
        {
            return true;
        }

        if (from.LastTraversalId == walk)
        {
            return false;
        }

        from.LastTraversalId = walk;
        foreach (var link in from.Before.AsSpan())
        {
            if (IsInput(from, link.Action, link.Kind) && WaitsFor(link.Action, to, walk))
            {
                return true;
            }
        }

        return false;
    }
}
