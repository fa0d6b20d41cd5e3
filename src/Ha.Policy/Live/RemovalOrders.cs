using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Orders the stops of removed resources as their former constraints did (<see cref="FormerOrders"/>).</summary>
/// <remarks>Their constraints were removed with them, so the scheduler would stop them in parallel, and unmount a file
/// system under its users. If the former order is not stored, as after a change through an older release, the removed
/// resources of a node stop in the reverse order of their starts.</remarks>
internal static class RemovalOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses, Status status)
    {
        var ends = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { Resource.IsPrimitive: true, Task: Tasks.Stop or Tasks.Demote }).ToList();
        if (!ends.Exists(IsOfRemoved))
        {
            return synapses;
        }

        var pairs = FormerOrders.Read(status).ToList();
        var dependents = pairs.ToLookup(pair => pair.First, pair => pair.Then, StringComparer.Ordinal);
        var stops = ends.Where(action => action.Is(Tasks.Stop)).ToLookup(IdOf, StringComparer.Ordinal);
        var orders = pairs.Count == 0 ? ByStartTime(ends) :
            from action in ends
            from earlier in StopsOfDependents(IdOf(action), dependents, stops)
            where IsOfRemoved(action) || IsOfRemoved(earlier)
            select (Later: action, Earlier: earlier);
        var inputs = synapses.ToDictionary(synapse => synapse.Action, synapse => synapse.Inputs.ToList());
        foreach (var (later, earlier) in orders)
        {
            // The current configuration may order the resources the other way around.
            if (!WaitsFor(earlier, later, inputs))
            {
                inputs[later].Add(earlier);
            }
        }

        return synapses.ConvertAll(synapse => synapse with { Inputs = [.. inputs[synapse.Action]] });
    }

    // A surplus instance of a clone counts as removed too, but the clone's constraints still order its stop.
    private static bool IsOfRemoved(PolicyAction action) =>
        action is { IsPseudo: false, Resource: { IsRemoved: true, Parent: null } };

    private static string IdOf(PolicyAction action) => InstanceId.ResourceOf(action.Resource!.HistoryId);

    // Continues through dependents that do not stop.
    private static IEnumerable<PolicyAction> StopsOfDependents(
        string id, ILookup<string, string> dependents, ILookup<string, PolicyAction> stops)
    {
        var (seen, open) = (new HashSet<string>(StringComparer.Ordinal) { id }, new Queue<string>([id]));
        while (open.TryDequeue(out var next))
        {
            foreach (var dependent in dependents[next].Where(seen.Add))
            {
                if (!stops.Contains(dependent))
                {
                    open.Enqueue(dependent);
                }

                foreach (var stop in stops[dependent])
                {
                    yield return stop;
                }
            }
        }
    }

    /// <summary>True if an action waits for another, directly or through others.</summary>
    public static bool WaitsFor(
        PolicyAction action, PolicyAction other, Dictionary<PolicyAction, List<PolicyAction>> inputs)
    {
        var (seen, open) = (new HashSet<PolicyAction> { action }, new Stack<PolicyAction>([action]));
        while (!seen.Contains(other) && open.TryPop(out var next))
        {
            foreach (var input in (inputs.GetValueOrDefault(next) ?? []).Where(seen.Add))
            {
                open.Push(input);
            }
        }

        return seen.Contains(other);
    }

    private static IEnumerable<(PolicyAction Later, PolicyAction Earlier)> ByStartTime(List<PolicyAction> ends) => ends
        .Where(action => IsOfRemoved(action) && action.Is(Tasks.Stop))
        .Select(stop => (Stop: stop, Started: StartOf(stop)))
        .Where(one => one.Started is not null)
        .OrderByDescending(one => one.Started)
        .GroupBy(one => one.Stop.Node, one => one.Stop)
        .SelectMany(stops => stops.Skip(1).Zip(stops));

    private static long? StartOf(PolicyAction stop) => stop.Node?.State?.History
        .FirstOrDefault(history => history.ResourceId == stop.Resource!.HistoryId)?.Entries
        .FirstOrDefault(entry => entry.Operation == OperationName.Start)?.CallId;
}
