using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Stops the removed resources of a node in the reverse order of their starts.</summary>
/// <remarks>Their constraints were removed with them, so the scheduler would stop them in parallel, and unmount a file
/// system under its users. A resource that the node's current daemon found running has no recorded start, and is not
/// ordered.</remarks>
internal static class RemovalOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses)
    {
        var previous = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IsPseudo: false, Resource: { IsRemoved: true, Parent: null } }
                && action.Is(Tasks.Stop))
            .Select(stop => (Stop: stop, Started: StartOf(stop)))
            .Where(one => one.Started is not null)
            .OrderByDescending(one => one.Started)
            .GroupBy(one => one.Stop.Node, one => one.Stop)
            .SelectMany(stops => stops.Skip(1).Zip(stops))
            .ToDictionary(pair => pair.First, pair => pair.Second);
        return previous.Count == 0 ? synapses : synapses.ConvertAll(synapse =>
            previous.TryGetValue(synapse.Action, out var earlier)
                ? synapse with { Inputs = [.. synapse.Inputs, earlier] } : synapse);
    }

    private static long? StartOf(PolicyAction stop) => stop.Node?.State?.History
        .FirstOrDefault(history => history.ResourceId == stop.Resource!.HistoryId)?.Entries
        .FirstOrDefault(entry => entry.Operation == OperationName.Start)?.CallId;
}
