using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Chooses the best of a resource's allowed nodes. Source: Pacemaker Explained, "Scores" and "Utilization and
/// Placement Strategy".</summary>
internal static class NodeChoice
{
    public static void Choose(PolicyRun run, PolicyResource resource, PolicyNode? preferred, bool stopIfFailed)
    {
        var freest = Capacities.BanWhereTooSmall(run, resource);
        if (resource.IsAssigned)
        {
            return;
        }

        preferred ??= freest;
        var table = resource.Allowed;
        var current = PlacementQueries.Current(resource);
        var best = Best(run, table, current);
        PolicyNode? chosen = null;
        if (preferred is not null && best is not null && table.Has(preferred.Index)
            && table[preferred.Index] >= table[best.Index] && PlacementQueries.CanRun(table, preferred))
        {
            chosen = preferred;
        }

        if (chosen is null && best is not null)
        {
            chosen = best;

            // Keep the current node if its score equals the best. Skip this for instances of a globally unique clone,
            // because InstanceAssignment has already tried their current node.
            if (resource.Parent is not { Clone.IsGloballyUnique: true } && table[best.Index] > 0
                && PlacementQueries.CanRun(best) && current is not null && table.Has(current.Index)
                && PlacementQueries.CanRun(current) && table[current.Index] == table[best.Index])
            {
                chosen = current;
            }
        }

        Explain(run, resource, chosen, best, current);
        Assignments.Set(resource, chosen, force: false, stopIfFailed);
    }

    private static void Explain(
        PolicyRun run, PolicyResource resource, PolicyNode? chosen, PolicyNode? best, PolicyNode? current)
    {
        if (run.Reasons is null || chosen is null || chosen != best || !PlacementQueries.CanRun(
            resource.Allowed, chosen))
        {
            return;
        }

        PolicyNode? second = null;
        foreach (var node in run.Nodes)
        {
            if (node != chosen && resource.Allowed.Has(node.Index) && PlacementQueries.CanRun(node)
                && resource.Allowed[node.Index] == resource.Allowed[chosen.Index]
                && (second is null || Compare(run, resource.Allowed, node, second, current) < 0))
            {
                second = node;
            }
        }

        if (second is not null)
        {
            run.Explain(
                resource, chosen, Cause.TieBroken, 0,
                $"{chosen.Name} won the tie between equal scores, because {TieBreakText(run, chosen, second, current)}", Origin.None);
        }
    }

    // Names the criterion of Compare that puts the chosen node before the second best.
    private static string TieBreakText(PolicyRun run, PolicyNode chosen, PolicyNode second, PolicyNode? current) =>
        run.Options.Placement == "minimal" ? "it is first by name (placement-strategy = minimal)"
        : run.Options.Placement == "balanced" && Capacities.Compare(chosen, second) != 0
            ? "it has the most free capacity (placement-strategy = balanced)"
        : chosen.AssignedCount != second.AssignedCount ? "the fewest resources had been assigned to it"
        : chosen == current ? "the resource already runs there"
        : "it is first by name among the tied nodes with the fewest resources";

    /// <summary>Returns the most preferred node; null if the table is empty.</summary>
    public static PolicyNode? Best(PolicyRun run, NodeTable table, PolicyNode? current)
    {
        PolicyNode? best = null;
        foreach (var node in run.Nodes)
        {
            if (table.Has(node.Index) && (best is null || Compare(run, table, node, best, current) < 0))
            {
                best = node;
            }
        }

        return best;
    }

    /// <summary>Returns the table's nodes in order of preference.</summary>
    public static List<PolicyNode> InOrder(PolicyRun run, NodeTable table, PolicyNode? current)
    {
        var nodes = new List<PolicyNode>(table.Count);
        foreach (var node in run.Nodes)
        {
            if (!table.Has(node.Index))
            {
                continue;
            }

            // Use insertion sort: comparing free capacity is not a total order, which library sorts require.
            var at = nodes.Count;
            while (at > 0 && Compare(run, table, node, nodes[at - 1], current) < 0)
            {
                at--;
            }

            nodes.Insert(at, node);
        }

        return nodes;
    }

    private static int Compare(PolicyRun run, NodeTable table, PolicyNode one, PolicyNode other, PolicyNode? current)
    {
        var left = PlacementQueries.CanRun(one) ? table[one.Index] : Scores.MinusInfinity;
        var right = PlacementQueries.CanRun(other) ? table[other.Index] : Scores.MinusInfinity;
        if (left != right)
        {
            return left > right ? -1 : 1;
        }

        // The "minimal" strategy ignores load and breaks ties by name, so that resources gather on as few nodes as
        // possible.
        if (run.Options.Placement == "minimal")
        {
            return string.CompareOrdinal(one.Name, other.Name);
        }

        var order = run.Options.Placement == "balanced" ? Capacities.Compare(one, other) : 0;
        if (order == 0)
        {
            order = one.AssignedCount.CompareTo(other.AssignedCount);
        }

        if (order != 0)
        {
            return order;
        }

        return one == current ? -1
            : other == current ? 1
            : string.CompareOrdinal(one.Name, other.Name);
    }
}
