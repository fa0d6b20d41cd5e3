using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Determines the order in which resources are assigned. The order is by priority. With a placement-strategy
/// other than the default, ties go to the resource with the higher node scores.</summary>
internal static class PlacementOrder
{
    /// <summary>Returns the <see cref="TransitionGraph.AssignmentOrder"/> of a finished run.</summary>
    public static ValueList<string> Of(PolicyRun run) =>
        run.Options.Placement == "default" ? [] : run.Resources.Select(resource => resource.Id).ToValueList();

    public static void Sort(PolicyRun run)
    {
        if (run.Options.Placement == "default")
        {
            return;
        }

        if (!run.KeptOrder.IsEmpty)
        {
            SortAsKept(run);
            return;
        }

        var table = new NodeTable(run.Nodes.Count);
        foreach (var node in run.Nodes)
        {
            table.Set(node.Index, 0);
        }

        var nodes = NodeChoice.InOrder(run, table, null);
        var scores = new Dictionary<PolicyResource, NodeTable>();
        foreach (var resource in run.Resources)
        {
            scores[resource] = DependentScores.Merge(
                run, resource, resource, null, null, 1, new ScoreMerge { ByPrimary = true });
        }

        InstanceOrder.Sort(run.Resources, (one, other) =>
            Compare(nodes, one, scores[one], other, scores[other]));
    }

    // A rule may have changed a priority meanwhile, and a probe may have found a removed resource.
    private static void SortAsKept(PolicyRun run)
    {
        var ranks = run.KeptOrder.Distinct().Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        int RankOf(PolicyResource resource) => ranks.GetValueOrDefault(resource.Id, ranks.Count);
        InstanceOrder.Sort(
            run.Resources, (one, other) => (other.Priority, RankOf(one)).CompareTo((one.Priority, RankOf(other))));
    }

    private static int Compare(
        List<PolicyNode> nodes, PolicyResource one, NodeTable left, PolicyResource other, NodeTable right)
    {
        if (one.Priority != other.Priority)
        {
            return one.Priority > other.Priority ? -1 : 1;
        }

        var order = OnCurrent(other, right).CompareTo(OnCurrent(one, left));
        if (order != 0)
        {
            return order;
        }

        foreach (var node in nodes)
        {
            order = right[node.Index].CompareTo(left[node.Index]);
            if (order != 0)
            {
                return order;
            }
        }

        return 0;
    }

    private static int OnCurrent(PolicyResource resource, NodeTable scores) =>
        PlacementQueries.Current(resource) is { } node ? scores[node.Index] : Scores.MinusInfinity;
}
