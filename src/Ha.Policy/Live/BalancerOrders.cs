using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Keeps a healthy resource on its old node until the load balancers that its start waits for have started on
/// the new one. Otherwise a virtual IP would be on no node during their first health checks.</summary>
/// <remarks>A constraint cannot express this: it would form a cycle whenever a balancer stops in the same
/// plan.</remarks>
internal static class BalancerOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses, LiveHolds holds)
    {
        if (!synapses.Exists(synapse => IsBalancerStart(synapse.Action)))
        {
            return synapses;
        }

        var actions = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IsPseudo: false, Resource.IsPrimitive: true, Node: not null }).ToList();

        // A start that is held back for an unknown time must not block a stop.
        var balancers = actions
            .Where(action => IsBalancerStart(action) && holds.AllOf(action).TrueForAll(one => one.EndsAfter is []))
            .ToLookup(action => action.Node);
        var inputs = synapses.ToDictionary(synapse => synapse.Action, synapse => synapse.Inputs.ToList());
        var orders =
            from ofResource in actions.GroupBy(action => action.Resource!.Top())
            where ofResource.Key.Kind != ResourceKind.Clone && !ofResource.Any(action => action.Resource!.HasFailed)
            let stops = ofResource.Where(action => action.Is(Tasks.Stop)).ToList()
            where stops.Count > 0
            from start in ofResource.Where(action => action.Is(Tasks.Start))
            from balancer in balancers[start.Node]
            where RemovalOrders.WaitsFor(start, balancer, inputs)
            from stop in stops
            where stop.Node != start.Node
            select (Stop: stop, Balancer: balancer);
        foreach (var (stop, balancer) in orders.Distinct().ToList())
        {
            if (!RemovalOrders.WaitsFor(balancer, stop, inputs))
            {
                inputs[stop].Add(balancer);
            }
        }

        return synapses.ConvertAll(synapse => synapse with { Inputs = [.. inputs[synapse.Action]] });
    }

    private static bool IsBalancerStart(PolicyAction action) =>
        action is { Task: Tasks.Start, Resource.Agent: { Class: "ha", Type: "balancer" } };
}
