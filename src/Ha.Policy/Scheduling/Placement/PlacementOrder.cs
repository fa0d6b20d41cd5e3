using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Determines the order in which resources are assigned. The order is by priority. With a placement-strategy
/// other than the default, ties go to the resource with the higher node scores.</summary>
internal static class PlacementOrder
{
    public static void Sort(PolicyRun run)
    {
        if (run.Options.Placement == "default")
        {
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
