using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Live;

/// <summary>Orders the actions of a renamed resource: its dependents stop, the old name stops, and only then is the new
/// name probed or started.</summary>
/// <remarks>The scheduler sees an unrelated removed resource and a new one. The probe would find the service running,
/// and the monitor would then count the stop of the old name as a failure. A file system would also be unmounted under
/// its users. <see cref="RenamedResources.MayBeOldName"/> decides what counts as a rename.</remarks>
internal static class RenameOrders
{
    /// <summary>Returns the graph with the additional orderings.</summary>
    public static List<Synapse> AddTo(List<Synapse> synapses, PolicyRun run)
    {
        var changed = run.Cib.Status.Former.Select(former => former.Id).ToHashSet(StringComparer.Ordinal);

        // A surplus instance of a clone is removed too, but the clone's constraints still order its stop.
        var oldStops = synapses.Select(synapse => synapse.Action)
            .Where(action => action is { IsPseudo: false, Resource: { } resource } && action.Is(Tasks.Stop)
                && (resource.IsRemoved ? resource.Parent is null : changed.Contains(resource.Source.Id)))
            .ToLookup(stop => stop.Node);
        if (oldStops.Count == 0)
        {
            return synapses;
        }

        // The stops of a daemon that has just started wait for its probes, so the reverse order would be a deadlock.
        var oldNames = (
            from probe in synapses.Select(synapse => synapse.Action)
            where probe is { IntervalMs: 0, Resource.IsRemoved: false } && probe.Is(Tasks.Monitor)
            from stop in oldStops[probe.Node]
            where RenamedResources.MayBeOldName(run, stop.Resource!, probe.Resource!)
                && !LiveHolds.IsFirstProbe(run, probe)
            select (Probe: probe, Stop: stop)).ToList();
        var probes = oldNames.Select(pair => pair.Probe).ToHashSet();
        var renamed = oldNames.Select(pair => pair.Stop).ToHashSet();
        var dependents = StopsAfter(probes, synapses).Except(renamed).ToHashSet();
        var inputs = synapses.ToDictionary(synapse => synapse.Action, synapse => synapse.Inputs.ToList());
        oldNames.ForEach(pair => inputs[pair.Probe].Add(pair.Stop));
        foreach (var dependent in dependents.Concat(renamed))
        {
            inputs[dependent].RemoveAll(probes.Contains);
        }

        // If the rename came with a change, a probe may not find the service under its new name on any node.
        foreach (var (start, stop) in NewStarts(synapses, oldStops, run))
        {
            if (!RemovalOrders.WaitsFor(stop, start, inputs))
            {
                inputs[start].Add(stop);
            }
        }

        // A removed resource may itself have depended on one of them, and must then stop first.
        foreach (var stop in oldNames.Select(pair => pair.Stop).Distinct())
        {
            inputs[stop].AddRange(dependents.Where(dependent => !dependent.IsPseudo && dependent.Node == stop.Node
                && !RemovalOrders.WaitsFor(dependent, stop, inputs)).ToList());
        }

        return synapses.ConvertAll(synapse => synapse with { Inputs = [.. inputs[synapse.Action]] });
    }

    // Pairs the first start of each resource with the stops of its possible old names.
    private static IEnumerable<(PolicyAction Start, PolicyAction Stop)> NewStarts(
        List<Synapse> synapses, ILookup<PolicyNode?, PolicyAction> oldStops, PolicyRun run) =>
        from start in synapses.Select(synapse => synapse.Action)
        where start is { IsPseudo: false, Resource.IsPrimitive: true } && start.Is(Tasks.Start)
            && !RenamedResources.HasRun(run, start.Resource)
        from stop in oldStops.SelectMany(stops => stops)
        where RenamedResources.MayBeOldName(run, stop.Resource!, start.Resource!)
        select (start, stop);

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
