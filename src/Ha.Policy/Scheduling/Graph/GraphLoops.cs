using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>Breaks cycles in the transition graph, because actions in a cycle would never run. Removes the least
/// important ordering of each cycle. Configured mandatory orderings are kept even if they contradict each other, apart
/// from the cases in <see cref="HostOrders"/>.</summary>
internal static class GraphLoops
{
    // Limits how many cycles are broken. Any workable configuration has far fewer.
    private const int MaxCycles = 1000;

    // The weight of an ordering without which a resource would migrate before what it depends on is ready.
    private const int BeforeMigration = 7;

    /// <summary>Breaks the cycles. Adds each resource whose migration had to ignore a dependency to
    /// <paramref name="unsafeMigrations"/>.</summary>
    public static void Break(List<Synapse> synapses, HashSet<string> unsafeMigrations)
    {
        for (var broken = 0; broken < MaxCycles; broken++)
        {
            if (FindDeadlocked(synapses) is not { } waiting)
            {
                return;
            }

            if (FindWeakestOrdering(synapses, waiting) is not { } weakest)
            {
                if (HostOrders.TryRelax(synapses, waiting.Places, waiting.Counts))
                {
                    continue;
                }

                return;
            }

            var (place, input) = weakest;
            var action = synapses[place].Action;
            if (Weight(action, input) == BeforeMigration)
            {
                unsafeMigrations.Add(action.Resource!.Id);
            }

            foreach (var link in action.Before.AsSpan())
            {
                if (link.Action == input)
                {
                    action.RunnableBefore -= (link.Kind & OrderKind.MinRunnable) != 0 ? 1 : 0;
                    link.Kind = OrderKind.None;
                }
            }

            synapses[place] = synapses[place] with { Inputs = GraphSelection.InputsOf(action) };
        }
    }

    // Detects cycles with a topological sort; returns null if there are none. Places maps each action ID to its index
    // in the synapse list. Counts gives, for each synapse, the number of inputs that can never finish.
    private static (int[] Places, int[] Counts)? FindDeadlocked(List<Synapse> synapses)
    {
        var places = new int[synapses.Count == 0 ? 0 : synapses.Max(synapse => synapse.Action.Id) + 1];
        var counts = new int[synapses.Count];
        var followers = new int[synapses.Count + 1];
        for (var place = 0; place < synapses.Count; place++)
        {
            places[synapses[place].Action.Id] = place;
        }

        // Build the successor lists in one array, with each synapse's successors stored contiguously.
        foreach (var synapse in synapses)
        {
            for (var index = 0; index < synapse.Inputs.Count; index++)
            {
                followers[places[synapse.Inputs[index].Id] + 1]++;
            }
        }

        for (var place = 0; place < synapses.Count; place++)
        {
            followers[place + 1] += followers[place];
        }

        var next = followers.ToArray();
        var all = new int[followers[^1]];
        var ready = new Stack<int>();
        for (var place = 0; place < synapses.Count; place++)
        {
            var inputs = synapses[place].Inputs;
            counts[place] = inputs.Count;
            for (var index = 0; index < inputs.Count; index++)
            {
                all[next[places[inputs[index].Id]]++] = place;
            }

            if (inputs.Count == 0)
            {
                ready.Push(place);
            }
        }

        var done = 0;
        while (ready.TryPop(out var place))
        {
            done++;
            for (var index = followers[place]; index < followers[place + 1]; index++)
            {
                if (--counts[all[index]] == 0)
                {
                    ready.Push(all[index]);
                }
            }
        }

        return done == synapses.Count ? null : (places, counts);
    }

    // Finds a cycle by following unfinished inputs backward until an action repeats, and returns its least important
    // removable ordering.
    private static (int Place, PolicyAction Input)? FindWeakestOrdering(
        List<Synapse> synapses, (int[] Places, int[] Counts) waiting)
    {
        var (places, counts) = waiting;
        var seen = new int[synapses.Count];
        for (var start = 0; start < synapses.Count; start++)
        {
            var path = new List<(int Place, PolicyAction Input)>();
            var at = start;
            while (counts[at] > 0 && seen[at] == 0)
            {
                seen[at] = start + 1;
                var input = synapses[at].Inputs.First(input => counts[places[input.Id]] > 0);
                path.Add((at, input));
                at = places[input.Id];
            }

            if (counts[at] > 0 && seen[at] == start + 1)
            {
                var cycle = path.Skip(path.FindIndex(step => step.Place == at));
                var weakest = cycle.MinBy(step => Weight(synapses[step.Place].Action, step.Input));
                if (Weight(synapses[weakest.Place].Action, weakest.Input) < int.MaxValue)
                {
                    return weakest;
                }
            }
        }

        return null;
    }

    // Returns the importance of an ordering. The lowest value is removed first, and int.MaxValue is never removed.
    private static int Weight(PolicyAction action, PolicyAction input)
    {
        var kind = OrderKind.None;
        foreach (var link in action.Before.AsSpan())
        {
            kind |= link.Action == input ? link.Kind : OrderKind.None;
        }

        // IfFirstUnmigratable does not change the importance of an ordering.
        kind &= ~OrderKind.IfFirstUnmigratable;
        return kind switch
        {
            // An optional ordering from a probe or monitor to any action except a start is the first to be removed.
            OrderKind.Ordered when input.Is(Tasks.Monitor) && !action.Is(Tasks.Start) => 0,
            OrderKind.Ordered when action is { Task: Tasks.MigrateTo, Resource: { } moved } && input.Resource != moved
                && input.Resource is not null => BeforeMigration,
            // A serialization: the rest of the cycle already keeps the two actions from overlapping.
            OrderKind.Ordered | OrderKind.Serialize => 1,
            OrderKind.Ordered when !action.IsPseudo && !input.IsPseudo => 2,
            OrderKind.Ordered => 3,
            // These orderings are equally important: an action that waits for the fencing of a guest node, a wait for
            // free capacity, the cancellation of a monitor, and a spare input of a clone-min or require-all=false
            // ordering.
            OrderKind.GuestAllowed or (OrderKind.GuestAllowed | OrderKind.Ordered) => 4,
            OrderKind.IfOnSameNodeOrTarget => 4,
            _ when action.Is(Tasks.Cancel) => 4,
            _ when (kind & OrderKind.MinRunnable) != 0 && action.RunnableBefore > action.RequiredRunnableBefore => 4,
            // Unfencing is ordered after the stops on the node.
            _ when action.Is(Tasks.Fence) && (kind & OrderKind.IfOnSameNode) != 0 => 5,
            // An input of a clone-min or require-all=false ordering that is needed to reach the minimum count.
            _ when (kind & OrderKind.MinRunnable) != 0 => 6,
            _ => int.MaxValue,
        };
    }
}
