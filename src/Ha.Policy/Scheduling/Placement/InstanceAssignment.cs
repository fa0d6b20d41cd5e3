using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Distributes a clone's instances, or a bundle's containers, across nodes: first the instances that can stay
/// on their current node, then the rest.</summary>
internal static class InstanceAssignment
{
    public static void Assign(
        Assigner assigner, PolicyResource collection, List<PolicyResource> instances, int maximum, int maximumPerNode)
    {
        var run = assigner.Run;
        var available = 0;
        foreach (var node in run.Nodes)
        {
            if (collection.Allowed.Has(node.Index))
            {
                collection.Allowed.SetCount(node.Index, 0);
                available += PlacementQueries.CanRun(node) ? 1 : 0;
            }
        }

        var perNode = available > 0 ? Math.Max(1, maximum / available) : 1;
        var assigned = 0;
        foreach (var instance in instances)
        {
            if (assigned >= maximum)
            {
                break;
            }

            if (KeepableNode(instance, perNode) is { } node
                && AssignToCurrent(assigner, instance, node, maximumPerNode, maximum - assigned))
            {
                assigned++;
            }
        }

        if (maximumPerNode > perNode)
        {
            assigned += AssignToChosen(assigner, instances, maximumPerNode, maximum - assigned);
        }

        foreach (var instance in instances)
        {
            if (instance.IsAssigned)
            {
                continue;
            }

            if (assigned >= maximum)
            {
                Locations.BanEverywhere(
                    run, instance, Cause.CloneMax, $"the clone already has its maximum instance count of {maximum} (clone-max)",
                    SettingOrigins.OfMeta(run, collection, "clone-max"));

                BanUnavailable(run, instance, maximumPerNode);

                // A surplus instance is stopped but left unassigned, so that colocations with the clone ignore it.
                Assignments.Set(instance, null, force: true, stopIfFailed: true);
                Assignments.Unset(instance);
                continue;
            }

            if (TryAssign(assigner, instance, null, maximumPerNode) is not null)
            {
                assigned++;
            }
        }
    }

    // Returns the instance's current node if the instance has not failed and the node is available and has fewer than
    // perNode instances; otherwise null.
    private static PolicyNode? KeepableNode(PolicyResource instance, int perNode)
    {
        if (instance.IsAssigned || PlacementQueries.Current(instance) is not { } node || instance.HasFailed
            || !PlacementQueries.CanRun(node))
        {
            return null;
        }

        var table = PlacementQueries.ParentTable(instance);
        return table.Has(node.Index) && table.CountOn(node.Index) >= perNode ? null : node;
    }

    // Tries to keep an instance on its current node. If another node scores higher, one slot on that node is reserved
    // for a later instance, and the current node is tried again. This gives the best nodes their instances with as few
    // moves as possible.
    private static bool AssignToCurrent(
        Assigner assigner, PolicyResource instance, PolicyNode own, int maximumPerNode, int available)
    {
        BanUnavailable(assigner.Run, instance, maximumPerNode);
        // A negative score does not rule out the node yet, because colocations have not been applied.
        if (!instance.Allowed.Has(own.Index) || instance.Allowed[own.Index] <= Scores.MinusInfinity)
        {
            return false;
        }

        var parent = instance.Parent!;
        var counted = parent.Allowed;
        var before = Save(instance);
        parent.Allowed = counted.Copy();
        var reasons = assigner.Run.Reasons?.Count ?? 0;
        PolicyNode? chosen = null;
        for (var reserved = 0; reserved < available;)
        {
            chosen = TryAssign(assigner, instance, own, maximumPerNode);
            if (chosen == own)
            {
                break;
            }

            Restore(assigner.Run, before, reasons);
            if (chosen is null)
            {
                instance.IsAssigned = false;
                break;
            }

            Assignments.Unset(instance);
            if (++reserved >= available)
            {
                chosen = null;
            }
        }

        parent.Allowed = counted;
        if (chosen != own)
        {
            return false;
        }

        IncrementCount(instance, own);
        return true;
    }

    // Assigns the instances that would choose their current node again, even if that node already has its even share of
    // instances. They go before the remaining instances, because otherwise two instances would swap nodes with every
    // plan. Returns the number assigned.
    private static int AssignToChosen(
        Assigner assigner, List<PolicyResource> instances, int maximumPerNode, int available)
    {
        var assigned = 0;
        foreach (var instance in instances)
        {
            if (assigned < available && KeepableNode(instance, maximumPerNode) is { } node
                && ChoosesCurrent(assigner, instance, node, maximumPerNode))
            {
                assigned++;
            }
        }

        return assigned;
    }

    private static bool ChoosesCurrent(Assigner assigner, PolicyResource instance, PolicyNode own, int maximumPerNode)
    {
        var parent = instance.Parent!;
        var counted = parent.Allowed;
        var before = Save(instance);
        var reasons = assigner.Run.Reasons?.Count ?? 0;
        var lines = assigner.Run.ScoreLines?.Count ?? 0;
        parent.Allowed = counted.Copy();
        BanUnavailable(assigner.Run, instance, maximumPerNode);
        var chosen = assigner.Assign(instance, preferred: null, stopIfFailed: false);
        parent.Allowed = counted;
        if (chosen == own)
        {
            IncrementCount(instance, own);
            return true;
        }

        Restore(assigner.Run, before, reasons);
        assigner.Run.ScoreLines?.RemoveRange(lines, assigner.Run.ScoreLines.Count - lines);
        if (chosen is null)
        {
            instance.IsAssigned = false;
        }
        else
        {
            Assignments.Unset(instance);
        }

        return false;
    }

    private static List<(PolicyResource Resource, NodeTable Table)> Save(PolicyResource instance)
    {
        var saved = new List<(PolicyResource, NodeTable)>();
        foreach (var each in PolicyRun.AllOf(instance))
        {
            saved.Add((each, each.Allowed.Copy()));
        }

        return saved;
    }

    private static void Restore(PolicyRun run, List<(PolicyResource Resource, NodeTable Table)> saved, int reasons)
    {
        foreach (var (resource, table) in saved)
        {
            resource.Allowed = table.Copy();
            run.DiscardReasons(reasons, resource);
        }
    }

    private static PolicyNode? TryAssign(
        Assigner assigner, PolicyResource instance, PolicyNode? preferred, int maximumPerNode)
    {
        BanUnavailable(assigner.Run, instance, maximumPerNode);
        var chosen = assigner.Assign(instance, preferred, stopIfFailed: preferred is null);
        if (chosen is not null)
        {
            IncrementCount(instance, chosen);
        }

        return chosen;
    }

    private static void IncrementCount(PolicyResource instance, PolicyNode node)
    {
        var table = PlacementQueries.ParentTable(instance);
        if (table.Has(node.Index))
        {
            table.SetCount(node.Index, table.CountOn(node.Index) + 1);
        }
    }

    private static void BanUnavailable(PolicyRun run, PolicyResource instance, int maximumPerNode)
    {
        var top = PlacementQueries.ParentTable(instance);
        foreach (var node in run.Nodes)
        {
            if (!instance.Allowed.Has(node.Index)
                || (!instance.IsRemoved && PlacementQueries.CanRun(node) && top.Has(node.Index) && top[node.Index] >= 0
                    && top.CountOn(node.Index) < maximumPerNode))
            {
                continue;
            }

            if (run.Reasons is not null && PlacementQueries.CanRun(node))
            {
                Explain(run, instance, node, top, maximumPerNode);
            }

            instance.Allowed.Set(node.Index, Scores.MinusInfinity);
            foreach (var child in instance.Children)
            {
                if (child.Allowed.Has(node.Index))
                {
                    child.Allowed.Set(node.Index, Scores.MinusInfinity);
                }
            }
        }
    }

    private static void Explain(
        PolicyRun run, PolicyResource instance, PolicyNode node, NodeTable top, int maximum)
    {
        var collection = instance.Parent ?? instance;
        if (top.CountOn(node.Index) < maximum)
        {
            // A ban (-INFINITY) is already reported for the clone itself, so report only finite negative scores here.
            if (top[node.Index] is < 0 and > Scores.MinusInfinity)
            {
                run.Explain(
                    instance, node, Cause.BelowZero, Scores.MinusInfinity,
                    $"{collection.Id} has a negative score on that node ({Scores.Text(top[node.Index])})", default);
            }

            return;
        }

        var count = maximum == 1 ? "one instance" : $"{maximum} instances";
        run.Explain(
            instance, node, Cause.CloneNodeMax, Scores.MinusInfinity,
            $"{collection.Id} already has {count} there, which is the limit per node",
            SettingOrigins.OfMeta(run, collection, "clone-node-max"));
    }
}
