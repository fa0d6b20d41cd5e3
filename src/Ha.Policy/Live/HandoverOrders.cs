using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Starts a resource that takes over another one's parameters only after that one has stopped. Otherwise two
/// virtual IPs that exchange their addresses would have one of them on two hosts.</summary>
internal static class HandoverOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses, PolicyRun run)
    {
        if (run.Cib.Status.Former.IsEmpty)
        {
            return synapses;
        }

        var actions = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IsPseudo: false, Resource.IsPrimitive: true, Node: not null })
            .ToLookup(action => (action.Task, action.Resource!.Agent));
        var handovers = (
            from stop in actions.Where(same => same.Key.Task == Tasks.Stop).SelectMany(same => same)
            let digest = StartedWith.OutdatedEntryOf(run, stop.Resource!, stop.Node!)?.Digest
            let former = digest is null ? null : StartedWith.ParametersOf(run, stop.Resource!, stop.Node!, digest)
            where former is { Count: > 0 }
            from start in actions[(Tasks.Start, stop.Resource!.Agent)]
            where start.Resource!.Source.Id != stop.Resource!.Source.Id
                && !former.Except(Parameters.Of(run, start.Resource, start.Node)).Any()
            select (Start: start, Stop: stop)).ToList();
        if (handovers.Count == 0)
        {
            return synapses;
        }

        var inputs = synapses.ToDictionary(synapse => synapse.Action, synapse => synapse.Inputs.ToList());
        foreach (var (start, stop) in handovers.Where(one => !RemovalOrders.WaitsFor(one.Stop, one.Start, inputs)))
        {
            inputs[start].Add(stop);
        }

        return synapses.ConvertAll(synapse => synapse with { Inputs = [.. inputs[synapse.Action]] });
    }
}
