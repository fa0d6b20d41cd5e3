using Ha.Policy.Live;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the actions for a live migration: migrate_to on the source, migrate_from on the target, then a stop
/// on the source. The start on the target is a pseudo-action. If an ordering prevents the migration, the resource is
/// stopped and started normally instead.</summary>
internal static class Migrations
{
    public static bool CanMigrate(PolicyResource resource, PolicyNode? current) =>
        resource is { IsAllowedToMigrate: true, IsManaged: true, HasFailed: false, IsStartPending: false }
        && current is { IsUnclean: false } && resource.AssignedTo is { IsUnclean: false };

    /// <summary>Creates only the remaining actions of a live migration in progress. An interruption would restart the
    /// resource, so a change of its placement is left to the next plan.</summary>
    /// <returns>False if there is no such migration, or if it needs recovery.</returns>
    public static bool TryComplete(PolicyRun run, PolicyResource resource)
    {
        if (resource is not
            {
                HasFailed: false, IsManaged: true, DanglingMigrations: [{ IsOnline: true, IsUnclean: false } source],
                ActiveOn: [{ IsOnline: true, IsUnclean: false } target],
            })
        {
            return false;
        }

        var stop = ActionTable.Get(run, resource, Tasks.Stop, source, isOptional: true);
        var start = ActionTable.Get(run, resource, Tasks.Start, target, isOptional: true);
        foreach (var action in (ReadOnlySpan<PolicyAction>)[stop, start])
        {
            action.IsOptional = action.IsMigratable = action.CompletesMigration = true;
        }

        stop.IsDanglingMigration = stop.IsAlwaysInGraph = start.IsPseudo = true;
        PrimitiveActions.KeepInGraph(run, start);
        if (LiveMigrations.IsArrivalAssumed(target.State, resource.HistoryId))
        {
            var from = ActionTable.Get(run, resource, Tasks.MigrateFrom, target, isOptional: false);
            from.IsMigratable = true;
            from.SetMeta("migrate_source", source.Name);
            from.SetMeta("migrate_target", target.Name);
            ActionTable.Order(from, stop, OrderKind.Ordered | OrderKind.UnrunnableFirstBlocks);
            ActionTable.Order(from, start, OrderKind.Ordered);
        }

        return true;
    }

    public static void Create(PolicyRun run, PolicyResource resource, PolicyNode current)
    {
        var target = resource.AssignedTo!;
        var start = ActionTable.Get(run, resource, Tasks.Start, target, isOptional: true);
        var stop = ActionTable.Get(run, resource, Tasks.Stop, current, isOptional: true);
        var isHalfDone = resource.MigrationTarget is not null;
        var to = isHalfDone
            ? null
            : ActionTable.Get(run, resource, Tasks.MigrateTo, current, isOptional: true);
        var from = ActionTable.Get(run, resource, Tasks.MigrateFrom, target, isOptional: true);

        start.IsMigratable = true;
        stop.IsMigratable = true;
        start.IsPseudo = true;
        from.IsMigratable = true;
        if (to is null)
        {
            from.Needs = start.Needs;
            ActionTable.Order(run, resource, Tasks.Monitor, resource, Tasks.MigrateFrom, OrderKind.Ordered);
        }
        else
        {
            to.IsMigratable = true;
            to.Needs = start.Needs;
            ActionTable.Order(run, resource, Tasks.Monitor, resource, Tasks.MigrateTo, OrderKind.Ordered);
            ActionTable.Order(
                run, resource, Tasks.MigrateTo, resource, Tasks.MigrateFrom,
                OrderKind.Ordered | OrderKind.UnmigratableThenBlocks);
        }

        ActionTable.Order(
            run, resource, Tasks.MigrateFrom, resource, Tasks.Stop,
            OrderKind.Ordered | OrderKind.UnmigratableThenBlocks);
        ActionTable.Order(
            run, resource, Tasks.MigrateFrom, resource, Tasks.Start,
            OrderKind.Ordered | OrderKind.UnmigratableThenBlocks | OrderKind.FirstElseThen);
        to?.SetMeta("migrate_source", current.Name);
        to?.SetMeta("migrate_target", target.Name);
        from.SetMeta("migrate_source", current.Name);
        from.SetMeta("migrate_target", target.Name);
    }
}
