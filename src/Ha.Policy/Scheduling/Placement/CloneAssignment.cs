using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Assigns a clone's instances to nodes and chooses the instances to promote.</summary>
internal static class CloneAssignment
{
    public static PolicyNode? Assign(
        Assigner assigner, PolicyResource clone, PolicyNode? preferred, bool stopIfFailed)
    {
        if (clone.IsAssigned || clone.IsBeingAssigned)
        {
            return null;
        }

        var run = assigner.Run;
        clone.IsBeingAssigned = true;
        if (clone.IsPromotable)
        {
            PromotionScores.Add(run, clone);
        }

        foreach (var colocation in ColocationLists.AsDependent(clone))
        {
            assigner.Assign(colocation.Primary, preferred, stopIfFailed);
        }

        var unpromotedScores = new List<(NodeTable Before, NodeTable After)>();
        foreach (var colocation in ColocationLists.AsPrimary(clone))
        {
            var before = clone.Allowed;
            DependentScores.Add(run, colocation, clone);
            if (colocation.PrimaryRole == Role.Unpromoted)
            {
                unpromotedScores.Add((before, clone.Allowed));
            }
        }

        ScoreLines.Show(run, clone, "pcmk__clone_assign");
        InstanceOrder.Sort(run, clone.Children);
        InstanceAssignment.Assign(assigner, clone, [.. clone.Children], clone.Clone!.Max, clone.Clone.NodeMax);
        if (clone.IsPromotable)
        {
            unpromotedScores.ForEach(change => RevertScores(clone.Allowed, change.Before, change.After));
            Promotion.Decide(run, clone);
        }

        clone.IsAssigned = true;
        clone.IsBeingAssigned = false;
        return null;
    }

    // Removes the scores that were added by colocations with the clone's unpromoted role. Those scores should attract
    // an instance to a node, but should not favor promoting it there.
    private static void RevertScores(NodeTable scores, NodeTable before, NodeTable after)
    {
        for (var node = 0; node < scores.Length; node++)
        {
            if (before[node] > Scores.MinusInfinity && after[node] > Scores.MinusInfinity)
            {
                scores.Add(node, before[node] - after[node]);
            }
        }
    }
}
