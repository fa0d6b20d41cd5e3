using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Starts a resource that takes over a parameter value of another one only after that one has stopped.
/// Otherwise two virtual IPs that exchange their addresses would have one of them on two hosts, and a file system would
/// find its mount point in use.</summary>
/// <remarks>The agent's metadata is no guide. Filesystem, for example, does not mark its directory as unique.</remarks>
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
            .ToLookup(action => action.Task);
        var handovers = (
            from stop in actions[Tasks.Stop]
            let released = Released(run, stop.Resource!, stop.Node!)
            where released.Count > 0
            from start in actions[Tasks.Start]
            where Takes(run, start.Resource!, start.Node!, stop.Resource!, released)
            select (Start: start, Stop: stop)).Concat(OfRemoved(run, actions)).ToList();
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

    /// <summary>Returns true if a resource that never ran takes over a value from one that still runs with its former
    /// parameters. A probe would mistake that one for the new resource.</summary>
    public static bool IsSuccessor(PolicyRun run, PolicyResource old, PolicyResource added) =>
        run.Cib.Status.Former.Any(former => former.Id == old.Source.Id)
        && old is { IsPrimitive: true, IsManaged: true, ActiveOn: [var node] }
        && Released(run, old, node) is { Count: > 0 } released && Takes(run, added, node, old, released)
        && !RenamedResources.HasRun(run, added);

    /// <summary>Returns what is still held by resources that should no longer have it, and whose stop is not planned,
    /// as in maintenance mode.</summary>
    public static ILookup<(Holding, PolicyNode?), (PolicyResource Holder, PolicyNode Node)> Unreleased(PolicyRun run)
    {
        var former = run.Cib.Status.Former.Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        var stops = (former.Count == 0 ? [] : run.Actions)
            .Where(action => action is { Task: Tasks.Stop, IsOptional: false, IsRunnable: true })
            .Select(action => (action.Resource, action.Node)).ToHashSet();
        return (
            from resource in former.Count == 0 ? [] : run.Resources.SelectMany(TreeOf)
            where resource.IsPrimitive && former.Contains(InstanceId.ResourceOf(resource.HistoryId))
            from node in resource.ActiveOn
            where !stops.Contains((resource, node))
            from held in HeldBy(
                resource, node, resource.IsRemoved ? Parameters.Of(run, resource, node) : Released(run, resource, node))
            select (Held: held, Holder: (resource, node))).ToLookup(one => one.Held, one => one.Holder);
    }

    /// <summary>Returns what a resource holds on a node. The node is null for what no other node may have.</summary>
    public static IEnumerable<(Holding Thing, PolicyNode? Node)> HeldBy(
        PolicyResource resource, PolicyNode node, IEnumerable<KeyValuePair<string, string>> parameters) =>
        Holding.AllOf(resource.Agent, parameters).Select(held => (held, held.IsPerHost ? node : null));

    private static IEnumerable<PolicyResource> TreeOf(PolicyResource resource) =>
        resource.Children.SelectMany(TreeOf).Prepend(resource);

    // A removed resource keeps its last parameters, so Released is empty for it.
    private static IEnumerable<(PolicyAction Start, PolicyAction Stop)> OfRemoved(
        PolicyRun run, ILookup<string, PolicyAction> actions)
    {
        IEnumerable<((Holding, PolicyNode?) Held, PolicyAction Action)> HeldFor(PolicyAction action) =>
            HeldBy(action.Resource!, action.Node!, Parameters.Of(run, action.Resource!, action.Node!))
                .Select(held => (held, action));
        return (
            from stop in actions[Tasks.Stop].Where(stop => stop.Resource is { IsRemoved: true, Parent: null })
                .SelectMany(HeldFor)
            join start in actions[Tasks.Start].SelectMany(HeldFor) on stop.Held equals start.Held
            select (start.Action, stop.Action)).Distinct();
    }

    // Returns the parameters that the resource runs with on the node, and that its configuration no longer has.
    private static List<KeyValuePair<string, string>> Released(
        PolicyRun run, PolicyResource resource, PolicyNode node) =>
        StartedWith.OutdatedEntryOf(run, resource, node)?.Digest is { } digest
        && StartedWith.ParametersOf(run, resource, node, digest) is { } former
            ? [.. former.Except(Parameters.Of(run, resource, node))] : [];

    private static bool Takes(
        PolicyRun run, PolicyResource taker, PolicyNode node, PolicyResource giver,
        List<KeyValuePair<string, string>> released) =>
        taker.Source.Id != giver.Source.Id && Parameters.Of(run, taker, node) is var values
        && (values.Any(taken => released.Exists(one => IsSameThing(one, taken, taker.Agent == giver.Agent)))
            || VirtualAddresses.Of(taker.Agent, values).Intersect(VirtualAddresses.Of(giver.Agent, released)).Any());

    // Different agents have different names for a path or an address.
    private static bool IsSameThing(
        KeyValuePair<string, string> one, KeyValuePair<string, string> other, bool isSameAgent) =>
        one.Value.TrimEnd('/') == other.Value.TrimEnd('/')
        && ((isSameAgent && one.Key == other.Key) || one.Value.AsSpan().ContainsAny('/', '.', ':'));
}
