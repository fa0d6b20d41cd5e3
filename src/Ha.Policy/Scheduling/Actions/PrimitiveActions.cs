using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the actions that take a primitive from its current role and node to its next role and assigned
/// node.</summary>
internal static class PrimitiveActions
{
    public static void Create(PolicyRun run, PolicyResource resource)
    {
        SetNextRole(resource);
        if (run.IsLive && Migrations.TryComplete(run, resource))
        {
            return;
        }

        foreach (var node in resource.DanglingMigrations)
        {
            FinishMigration(run, resource, node);
        }

        var current = resource.CurrentNode;
        var isMoving = current is not null && resource.AssignedTo is { } assigned && assigned != current
            && resource.NextRole >= Role.Started;
        var isMigrating = isMoving && Migrations.CanMigrate(resource, current)
            && !(run.IsLive && StartedWith.NeedsRestart(run, resource, current!));
        var mustStop = isMoving;
        if (resource.MigrationSource is not null && resource.MigrationTarget is not null && isMigrating
            && resource.ActiveOn.Count == 2 && current == resource.MigrationSource
            && resource.AssignedTo == resource.MigrationTarget)
        {
            // Continue a partial migration to its original target.
            resource.IsActiveUnexpectedly = false;
        }
        else if (resource.MigrationSource is not null || resource.MigrationTarget is not null)
        {
            mustStop = true;
            isMigrating = false;
            resource.MigrationSource = null;
            resource.MigrationTarget = null;
            resource.IsActiveUnexpectedly = false;
        }
        else
        {
            mustStop |= CheckMultipleActive(run, resource);
        }

        if (run.IsLive && resource.Top().Kind == ResourceKind.Clone)
        {
            KeepPendingAction(resource);
        }
        else if (resource.IsStartPending
            && (!run.IsLive || (resource.AssignedTo is { } pendingOn && resource.StartPendingOn == pendingOn)))
        {
            // Keep the pending start in the graph, because other actions wait for it. In a running cluster this applies
            // only while the resource is still assigned to that node.
            KeepInGraph(run, ActionTable.Get(run, resource, Tasks.Start, resource.AssignedTo, isOptional: true));
        }

        var mustPromote = false;
        if (!isMoving)
        {
            (mustStop, mustPromote) = RecoveryOnSameNode(run, resource, current, mustStop);
        }

        RoleChanges.Restart(run, resource, current, mustStop, mustPromote);
        RoleChanges.Change(run, resource);

        // An unmanaged resource stays in the middle of its migration, where a monitor would wait forever.
        if (!run.IsLive || resource.IsManaged || resource.DanglingMigrations.Count == 0)
        {
            RecurringActions.Create(run, resource);
        }

        if (isMigrating)
        {
            Migrations.Create(run, resource, current!);
        }
    }

    /// <summary>Keeps an optional start in the graph. In a running cluster, the resources that are ordered after its
    /// group wait for it too.</summary>
    public static void KeepInGraph(PolicyRun run, PolicyAction start)
    {
        start.IsAlwaysInGraph = true;
        if (run.IsLive && start.Resource!.Parent is { Kind: ResourceKind.Group } group)
        {
            ActionTable.GetPseudo(
                run, group, group.Key(Tasks.Started), Tasks.Started, isOptional: true, isRunnable: true)
                .IsAlwaysInGraph = true;
        }
    }

    // If an instance's start or promote is in progress and still wanted, resets its role to the one before that action.
    // The action then appears in the graph with all the clone's orderings and notifications, so other actions wait for
    // it.
    private static void KeepPendingAction(PolicyResource resource)
    {
        if (resource is { IsPromotePending: true, NextRole: Role.Promoted } && resource.AssignedTo is { } promotedOn
            && promotedOn == resource.PendingNode)
        {
            resource.Role = Role.Unpromoted;
        }
        else if (resource is { IsStartPending: true, NextRole: >= Role.Started } && resource.AssignedTo is { } startedOn
            && startedOn == resource.StartPendingOn)
        {
            resource.Role = Role.Stopped;
        }
    }

    public static void SetNextRole(PolicyResource resource)
    {
        if (resource.NextRole == Role.Unknown)
        {
            resource.NextRole = resource.AssignedTo is null ? Role.Stopped : Role.Started;
            resource.NextRoleReason = "assignment";
        }
    }

    // A dangling migration is complete except for the stop on the source. That stop does not trigger any other action.
    private static void FinishMigration(PolicyRun run, PolicyResource resource, PolicyNode node)
    {
        var stop = ActionTable.Get(run, resource, Tasks.Stop, node, isOptional: false);
        stop.IsDanglingMigration = true;
        if (run.Options.IsRemovingAfterStop)
        {
            HistoryCleanup.Schedule(run, resource, node, isOptional: false);
        }
    }

    // Returns true if the resource is active on several nodes and must be stopped. Unless it requires fencing, it does
    // not count as active on offline or unclean nodes.
    private static bool CheckMultipleActive(PolicyRun run, PolicyResource resource)
    {
        var count = 0;
        foreach (var node in resource.ActiveOn)
        {
            if (resource.Requires == Requirement.Fencing || (node.IsOnline && !node.IsUnclean))
            {
                count++;
            }
        }

        // Pacemaker would leave out the start on a node that has no copy.
        resource.IsActiveUnexpectedly = count > 1 && resource.MultipleActive == MultipleActive.StopUnexpected
            && (!run.IsLive || resource.ActiveOn.Contains(resource.AssignedTo!));
        return count > 1 && resource.MultipleActive is MultipleActive.StopStart or MultipleActive.StopUnexpected;
    }

    private static (bool MustStop, bool MustPromote) RecoveryOnSameNode(
        PolicyRun run, PolicyResource resource, PolicyNode? current, bool mustStop)
    {
        if (resource.HasFailed)
        {
            return resource.IsStoppedIfFailed
                ? (true, false)
                : (mustStop, resource.NextRole == Role.Promoted);
        }

        if (resource.IsBlocked)
        {
            return (true, false);
        }

        if (resource.Role > Role.Started && current is not null && resource.AssignedTo is { } assigned
            && !ActionTable.Get(run, resource, Tasks.Start, assigned, isOptional: true).IsOptional)
        {
            return (true, false);
        }

        return (mustStop, false);
    }
}
