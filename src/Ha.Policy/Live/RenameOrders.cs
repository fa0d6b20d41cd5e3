using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Orders the actions of a renamed resource: its dependents stop, the old name stops, and only then is the new
/// name probed.</summary>
/// <remarks>The scheduler sees an unrelated removed resource and a new one. The probe would find the service running,
/// and the monitor would then count the stop of the old name as a failure. A file system would also be unmounted under
/// its users. A new resource counts as renamed if a removed one stops on its node, because the agent and the
/// parameters may have changed too.</remarks>
internal static class RenameOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses, PolicyRun run)
    {
        // A surplus instance of a clone is removed too, but the clone's constraints still order its stop.
        var orphanStops = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IsPseudo: false, Resource: { IsRemoved: true, Parent: null } }
                && action.Is(Tasks.Stop))
            .ToLookup(stop => stop.Node);
        if (orphanStops.Count == 0)
        {
            return synapses;
        }

        // The stops of a daemon that has just started wait for its probes, so the reverse order would be a deadlock.
        var probes = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IntervalMs: 0, Resource: { IsRemoved: false } }
                && action.Is(Tasks.Monitor) && orphanStops.Contains(action.Node)
                && !LiveHolds.IsFirstProbe(run, action))
            .ToHashSet();
        var renamed = probes.SelectMany(probe => orphanStops[probe.Node]).ToHashSet();
        var dependents = StopsAfter(probes, synapses).Except(renamed).ToHashSet();
        return synapses.ConvertAll(synapse => synapse with
        {
            Inputs = probes.Contains(synapse.Action)
                ? [.. synapse.Inputs, .. orphanStops[synapse.Action.Node]]
                : renamed.Contains(synapse.Action)
                ? [.. synapse.Inputs, .. dependents.Where(stop => !stop.IsPseudo && stop.Node == synapse.Action.Node)]
                : dependents.Contains(synapse.Action) ? [.. synapse.Inputs.Where(input => !probes.Contains(input))]
                : synapse.Inputs,
        });
    }

    // The stops and demotions that the scheduler orders after the probes, because they depend on the probed resources.
    private static HashSet<PolicyAction> StopsAfter(HashSet<PolicyAction> probes, List<Synapse> synapses)
    {
        var waiting = synapses
            .Where(synapse => synapse.Action.Task is Tasks.Stop or Tasks.Stopped or Tasks.Demote or Tasks.Demoted)
            .SelectMany(synapse => synapse.Inputs, (synapse, input) => (Input: input, synapse.Action))
            .ToLookup(edge => edge.Input, edge => edge.Action);
        var (found, open) = (new HashSet<PolicyAction>(), new Queue<PolicyAction>(probes));
        while (open.TryDequeue(out var next))
        {
            foreach (var stop in waiting[next].Where(found.Add))
            {
                open.Enqueue(stop);
            }
        }

        return found;
    }
}
