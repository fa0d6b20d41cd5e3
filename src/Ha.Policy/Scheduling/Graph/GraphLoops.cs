using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Graph;

/// <summary>Takes circles out of a graph: what waits for itself would never happen. In each circle the ordering goes
/// that matters least; orders that people wrote as musts stay, even where they contradict each other.</summary>
internal static class GraphLoops
{
    // More circles than a cluster has that works at all.
    private const int MostBroken = 1000;

    public static void Break(List<Synapse> synapses)
    {
        for (var broken = 0; broken < MostBroken; broken++)
        {
            if (Waiting(synapses) is not { } waiting)
            {
                return;
            }

            if (Weakest(synapses, waiting) is not { } weakest)
            {
                if (HostOrders.Loosen(synapses, waiting.Places, waiting.Counts))
                {
                    continue;
                }

                return;
            }

            var (place, input) = weakest;
            var action = synapses[place].Action;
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

    // By id of the action: its place among the synapses, and how many inputs it still waits for once all that can be
    // done is done. Null when everything can.
    private static (int[] Places, int[] Counts)? Waiting(List<Synapse> synapses)
    {
        var places = new int[synapses.Count == 0 ? 0 : synapses.Max(synapse => synapse.Action.Id) + 1];
        var counts = new int[synapses.Count];
        var followers = new int[synapses.Count + 1];
        for (var place = 0; place < synapses.Count; place++)
        {
            places[synapses[place].Action.Id] = place;
        }

        // Who follows whom, all in one array: those of one place stand together.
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

    // From each that waits, backwards along what waits too, until something comes by again: that is a circle.
    private static (int Place, PolicyAction Input)? Weakest(
        List<Synapse> synapses, (int[] Places, int[] Counts) waiting)
    {
        var (places, counts) = waiting;
        var seen = new int[synapses.Count];
        for (var start = 0; start < synapses.Count; start++)
        {
            var way = new List<(int Place, PolicyAction Input)>();
            var at = start;
            while (counts[at] > 0 && seen[at] == 0)
            {
                seen[at] = start + 1;
                var input = synapses[at].Inputs.First(input => counts[places[input.Id]] > 0);
                way.Add((at, input));
                at = places[input.Id];
            }

            if (counts[at] > 0 && seen[at] == start + 1)
            {
                var circle = way.Skip(way.FindIndex(step => step.Place == at));
                var weakest = circle.MinBy(step => Weight(synapses[step.Place].Action, step.Input));
                if (Weight(synapses[weakest.Place].Action, weakest.Input) < int.MaxValue)
                {
                    return weakest;
                }
            }
        }

        return null;
    }

    // How much an ordering matters: the least goes first.
    private static int Weight(PolicyAction action, PolicyAction input)
    {
        var kind = OrderKind.None;
        foreach (var link in action.Before.AsSpan())
        {
            kind |= link.Action == input ? link.Kind : OrderKind.None;
        }

        // An order among what may migrate is no stronger than another.
        kind &= ~OrderKind.IfFirstUnmigratable;
        return kind switch
        {
            // It was looked for something that cannot be there yet.
            OrderKind.Ordered when input.Is(Tasks.Monitor) && !action.Is(Tasks.Start) => 0,
            // Two are not done at once: that holds by the rest of the circle, too.
            OrderKind.Ordered | OrderKind.Serialize => 1,
            OrderKind.Ordered when !action.IsPseudo && !input.IsPseudo => 2,
            OrderKind.Ordered => 3,
            // What is in a guest has stopped only when the guest has; a node's room is free before it is used; a
            // monitor ends only once its node is in reach again; one of several is waited for where others are left.
            OrderKind.GuestAllowed or (OrderKind.GuestAllowed | OrderKind.Ordered) => 4,
            OrderKind.IfOnSameNodeOrTarget => 4,
            _ when action.Is(Tasks.Cancel) => 4,
            _ when (kind & OrderKind.MinRunnable) != 0 && action.RunnableBefore > action.RequiredRunnableBefore => 4,
            // A node is unfenced after what stops there.
            _ when action.Is(Tasks.Fence) && (kind & OrderKind.IfOnSameNode) != 0 => 5,
            // One of several is waited for, though only those are left that wait themselves.
            _ when (kind & OrderKind.MinRunnable) != 0 => 6,
            _ => int.MaxValue,
        };
    }
}
