using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>A guest's host that is to start after a clone with an instance in that very guest, and to stop before it:
/// the two would wait for each other for good. The order holds for the instances elsewhere; the one inside follows the
/// host. So it is with the connection of a remote node, and with a single resource in the guest of a host that is to
/// follow it.</summary>
internal static class HostOrders
{
    /// <summary>Looks for one such order among what waits in a circle, and has it hold for less.</summary>
    /// <param name="synapses">The graph.</param>
    /// <param name="places">Place among them, by id of the action.</param>
    /// <param name="waits">By place: how much it still waits for once all that can be done is done.</param>
    /// <returns>False when there is none.</returns>
    public static bool Loosen(List<Synapse> synapses, int[] places, int[] waits)
    {
        HashSet<PolicyAction> Behind(PolicyAction action) => BehindOf(action, synapses, places);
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
                if (waits[places[first.Id]] == 0 || !IsWholeWithPartIn(whole, host, first, Behind))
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

    // Whatever people wrote: a host starts before what starts in its guest, and stops after it.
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

    // The one of the two that comes first waits for the other one, by a part of the whole in the host's guest. For the
    // host may stand what it waits for in turn, or what waits for it as it stops.
    private static bool IsWholeWithPartIn(
        PolicyAction whole, PolicyAction host, PolicyAction first, Func<PolicyAction, HashSet<PolicyAction>> behind) =>
        whole is { IsPseudo: true, Resource: { } resource }
        && host is { IsPseudo: false, Resource: { } other } && !IsChangeOf(host, resource)
        && behind(first) is var before && before.Contains(first == whole ? host : whole)
        && before.Any(part => IsChangeOf(part, resource)
            && part.Node?.RemoteResource is { } connection && (connection.Launcher ?? connection) is var container
            && (container == other || (host.Is(first == whole ? Tasks.Start : Tasks.Stop)
                && behind(first == whole ? part : first).Any(
                    action => action.Resource == container && action.Is(host.Task)))));

    // All that comes before an action in the graph.
    private static HashSet<PolicyAction> BehindOf(PolicyAction action, List<Synapse> synapses, int[] places)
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
