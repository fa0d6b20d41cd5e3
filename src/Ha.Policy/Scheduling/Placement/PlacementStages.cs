using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>The scheduler stages that score nodes and assign resources to them.</summary>
internal static class PlacementStages
{
    /// <summary>Applies shutdown locks, location constraints, stickiness, migration thresholds and exclusive discovery
    /// to the node scores.</summary>
    public static void ApplyCriteria(PolicyRun run) => NodeCriteria.Apply(run);

    /// <summary>Assigns every resource to a node and chooses the instances to promote.</summary>
    public static void Assign(PolicyRun run)
    {
        InternalColocations.Add(run);
        PlacementOrder.Sort(run);
        var assigner = new Assigner(run);

        // Assign remote connections first, because they determine which remote nodes are usable. A connection in a
        // partial migration prefers its migration target.
        foreach (var resource in run.Resources)
        {
            if (resource.RemoteNode is not null)
            {
                assigner.Assign(resource, resource.MigrationTarget, stopIfFailed: true);
            }
        }

        foreach (var resource in run.Resources)
        {
            if (resource.RemoteNode is null)
            {
                assigner.Assign(resource, null, stopIfFailed: true);
            }
        }
    }
}
