using Ha.InformationBase.Model;
using Ha.Policy.Scheduling;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Benchmarks.Fuzz;

/// <summary>Musts that people wrote, and that cannot all hold while something restarts: "b and c after a" beside
/// "promote c, then stop b" lets nobody restart a, for b is to stop first and c to start last.</summary>
internal static class OrderContradictions
{
    private const OrderKind Musts =
        OrderKind.FirstImpliesThen | OrderKind.ThenImpliesFirst | OrderKind.UnrunnableFirstBlocks;

    // What each resource does one after the other.
    private static readonly (string First, string Then)[] s_life =
        [(Tasks.Demote, Tasks.Stop), (Tasks.Stop, Tasks.Start), (Tasks.Start, Tasks.Promote)];

    /// <summary>Whether the musts among what this cluster's plan does go in a circle: only written orders are looked
    /// at, and what a resource does by itself.</summary>
    public static bool Exist(Cib cib)
    {
        var run = Scheduler.Run(cib, Ours.Now);
        var done = GraphSelection.Select(run).Where(synapse => synapse.Action.Resource is not null)
            .Select(synapse => (synapse.Action.Resource!, synapse.Action.Task)).ToHashSet();
        var steps = new HashSet<((PolicyResource, string) First, (PolicyResource, string) Then)>();
        foreach (var order in run.Orders)
        {
            if (order is { Source: OrderConstraint, FirstResource: { } first, FirstKey: { } firstKey }
                && order is { ThenResource: { } then, ThenKey: { } thenKey } && (order.Kind & Musts) != 0)
            {
                steps.Add(((first, TaskOf(first, firstKey)), (then, TaskOf(then, thenKey))));
            }
        }

        foreach (var resource in steps.SelectMany(step => new[] { step.First.Item1, step.Then.Item1 }).ToHashSet())
        {
            steps.UnionWith(s_life.Select(life => ((resource, life.First), (resource, life.Then))));
        }

        // What nothing stands before goes, until there is no more of that: a circle is left, or nothing.
        steps.RemoveWhere(step => !done.Contains(step.First) || !done.Contains(step.Then));
        for (var count = -1; count != steps.Count;)
        {
            count = steps.Count;
            var later = steps.Select(step => step.Then).ToHashSet();
            steps.RemoveWhere(step => !later.Contains(step.First));
        }

        return steps.Count > 0;
    }

    private static string TaskOf(PolicyResource resource, string key) => key[(resource.Id.Length + 1)..^"_0".Length];
}
