using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>Resolves deadlocks in which a guest node's container is ordered after a clone that has an instance inside
/// that guest. The container then waits only for the instances on other nodes, and the instance inside the guest starts
/// after the container. A remote node's connection, and an uncloned resource inside the guest, are handled in the same
/// way.</summary>
internal static class HostOrders
{
    /// <summary>Finds one ordering in a cycle that makes a container or connection depend on a resource on its own
    /// guest or remote node, and relaxes it.</summary>
    /// <param name="synapses">The graph.</param>
    /// <param name="places">Each action's synapse index, by action ID.</param>
    /// <param name="waits">For each synapse, the number of inputs that can never finish.</param>
    /// <returns>False if there is no such ordering.</returns>
    public static bool TryRelax(List<Synapse> synapses, int[] places, int[] waits)
    {
        HashSet<PolicyAction> Behind(PolicyAction action) => PredecessorsOf(action, synapses, places);
        for (var place = 0; place < synapses.Count; place++)
        {
            foreach (var first in waits[place] > 0 ? synapses[place].Inputs : [])
            {
                var then = synapses[place].Action;
                if (IsBackwards(first, then))
                {
                    Drop(first, then);
                    synapses[place] = synapses[place] with { Inputs = GraphSelection.InputsOf(then) };
                    return true;
                }

                var (whole, host) = first.IsPseudo ? (first, then) : (then, first);
                if (waits[places[first.Id]] == 0 || !IsCycleThroughGuest(whole, host, first, Behind))
                {
                    continue;
                }

                var others = synapses.Select(synapse => synapse.Action)
                    .Where(part => IsChangeOf(part, whole.Resource!)).ToList();
                var behind = Behind(first);
                Drop(first, then);
                if (first == whole)
                {
                    others.Where(part => behind.Contains(part) && !Behind(part).Contains(host)).ToList()
                        .ForEach(part => Order(part, host));
                }
                else
                {
                    others.Where(part => !behind.Contains(part) && Behind(part).Contains(whole)).ToList()
                        .ForEach(part => Order(host, part));
                }

                for (var at = 0; at < synapses.Count; at++)
                {
                    synapses[at] = synapses[at] with { Inputs = GraphSelection.InputsOf(synapses[at].Action) };
                }

                return true;
            }
        }

        return false;
    }

    // Regardless of constraints, a container must start before the resources in its guest node and stop after them.
    private static bool IsBackwards(PolicyAction first, PolicyAction then) =>
        (first.Is(Tasks.Start) && then.Is(Tasks.Start) && IsHostOf(then.Resource, first.Node))
        || (first.Is(Tasks.Stop) && then.Is(Tasks.Stop) && IsHostOf(first.Resource, then.Node));

    private static bool IsHostOf(PolicyResource? host, PolicyNode? node) =>
        host is not null && node?.RemoteResource is { } connection && (connection.Launcher ?? connection) == host;

    private static void Drop(PolicyAction first, PolicyAction then)
    {
        foreach (var link in then.Before.AsSpan())
        {
            link.Kind = link.Action == first ? OrderKind.None : link.Kind;
        }
    }

    private static void Order(PolicyAction first, PolicyAction then) =>
        then.Before.Add(new PolicyLink { Action = first, Kind = OrderKind.Ordered });

    // True if two actions wait for each other through a resource on a guest or remote node. One is the pseudo-action of
    // a group or clone with a member or instance on that node. The other belongs to the node's container or connection,
    // or to a resource that must start before it or stop after it.
    private static bool IsCycleThroughGuest(
        PolicyAction whole, PolicyAction host, PolicyAction first, Func<PolicyAction, HashSet<PolicyAction>> behind) =>
        whole is { IsPseudo: true, Resource: { } resource }
        && host is { IsPseudo: false, Resource: { } other } && !IsChangeOf(host, resource)
        && behind(first) is var before && before.Contains(first == whole ? host : whole)
        && before.Any(part => IsChangeOf(part, resource)
            && part.Node?.RemoteResource is { } connection && (connection.Launcher ?? connection) is var container
            && (container == other || (host.Is(first == whole ? Tasks.Start : Tasks.Stop)
                && behind(first == whole ? part : first).Any(
                    action => action.Resource == container && action.Is(host.Task)))));

    // Returns all direct and indirect predecessors of an action in the graph.
    private static HashSet<PolicyAction> PredecessorsOf(PolicyAction action, List<Synapse> synapses, int[] places)
    {
        var behind = new HashSet<PolicyAction>();
        var open = new Stack<PolicyAction>([action]);
        while (open.TryPop(out var next))
        {
            foreach (var input in synapses[places[next.Id]].Inputs)
            {
                if (behind.Add(input))
                {
                    open.Push(input);
                }
            }
        }

        return behind;
    }

    private static bool IsChangeOf(PolicyAction action, PolicyResource whole)
    {
        if (action.IsPseudo || action.Is(Tasks.Monitor) || action.Is(Tasks.Notify))
        {
            return false;
        }

        var resource = action.Resource;
        while (resource is not null && resource != whole)
        {
            resource = resource.Parent;
        }

        return resource == whole;
    }
}
