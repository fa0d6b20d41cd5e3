using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Tests.Scheduling;

/// <summary>Checks that a transition graph can be executed to completion.</summary>
internal static class GraphChecks
{
    /// <summary>Checks for duplicate actions, missing inputs, starts and promotions that should be blocked, and
    /// cycles.</summary>
    /// <returns>A description of the first problem, naming its actions; null if there is none.</returns>
    public static string? FindProblem(IReadOnlyList<Synapse> synapses)
    {
        var places = new Dictionary<PolicyAction, int>(synapses.Count);
        for (var place = 0; place < synapses.Count; place++)
        {
            if (!places.TryAdd(synapses[place].Action, place))
            {
                return $"the scheduler planned the action {synapses[place].Action} twice";
            }
        }

        foreach (var synapse in synapses)
        {
            foreach (var input in synapse.Inputs)
            {
                if (!places.ContainsKey(input))
                {
                    return $"the action {synapse.Action} waits for {input}, which is not in the transition graph";
                }
            }

            if (MustBeBlocked(synapse.Action) is { } blocker)
            {
                return $"the action {synapse.Action} was scheduled although it must follow {blocker}, which is blocked";
            }
        }

        return FindCycle(synapses, places);
    }

    private static PolicyAction? MustBeBlocked(PolicyAction action)
    {
        foreach (var link in action.Before.AsSpan())
        {
            if ((link.Kind & OrderKind.UnrunnableFirstBlocks) != 0 && !action.IsPseudo
                && (action.Is(Tasks.Start) || action.Is(Tasks.Promote))
                && link.Action is { IsRunnable: false, IsOptional: false })
            {
                return link.Action;
            }
        }

        return null;
    }

    // Topological sort: repeatedly remove the ready actions. Any that remain are in a cycle or wait for one.
    private static string? FindCycle(IReadOnlyList<Synapse> synapses, Dictionary<PolicyAction, int> places)
    {
        var waits = new int[synapses.Count];
        var followers = new List<int>?[synapses.Count];
        var ready = new Stack<int>();
        for (var place = 0; place < synapses.Count; place++)
        {
            waits[place] = synapses[place].Inputs.Count;
            foreach (var input in synapses[place].Inputs)
            {
                (followers[places[input]] ??= []).Add(place);
            }

            if (waits[place] == 0)
            {
                ready.Push(place);
            }
        }

        var done = 0;
        while (ready.TryPop(out var place))
        {
            done++;
            foreach (var follower in followers[place] ?? [])
            {
                if (--waits[follower] == 0)
                {
                    ready.Push(follower);
                }
            }
        }

        return done == synapses.Count ? null : CycleText(synapses, places, waits);
    }

    // Follows unfinished inputs backward from a waiting action until an action repeats, which identifies the cycle.
    private static string CycleText(
        IReadOnlyList<Synapse> synapses, Dictionary<PolicyAction, int> places, int[] waits)
    {
        var at = Array.FindIndex(waits, count => count > 0);
        var path = new List<int>();
        while (!path.Contains(at))
        {
            path.Add(at);
            at = places[synapses[at].Inputs.First(input => waits[places[input]] > 0)];
        }

        var loop = path.Skip(path.IndexOf(at)).Append(at).Select(place => synapses[place].Action.ToString());
        return $"a loop: {string.Join(" waits for ", loop)}";
    }
}
