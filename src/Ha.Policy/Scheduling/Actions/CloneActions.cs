using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Creates the actions for a clone: those of its instances, and the pseudo-actions that represent the whole
/// clone.</summary>
internal static class CloneActions
{
    [Flags]
    private enum InstanceActivity
    {
        None = 0,
        Starting = 1,
        Stopping = 2,
        Active = 4,
        Restarting = 8,
    }

    public static void Create(PolicyRun run, PolicyResource clone)
    {
        CreateInstances(run, clone, clone.Children);
        if (clone.IsPromotable)
        {
            AddPromotion(run, clone);
        }
    }

    /// <summary>Creates the actions of the instances and the start and stop pseudo-actions of the clone or bundle that
    /// owns them.</summary>
    public static void CreateInstances(PolicyRun run, PolicyResource owner, IReadOnlyList<PolicyResource> instances)
    {
        var movement = InstanceActivity.None;
        foreach (var instance in instances)
        {
            ActionStages.CreateFor(run, instance);
            movement |= ActivityOf(instance);
        }

        var isStarting = (movement & InstanceActivity.Starting) != 0;
        var isStopping = (movement & InstanceActivity.Stopping) != 0;
        var start = AddPseudoAction(run, owner, Tasks.Start, !isStarting, isRunnable: true);
        var started = AddPseudoAction(run, owner, Tasks.Started, !isStarting,
            isRunnable: (movement & (InstanceActivity.Active | InstanceActivity.Starting)) != 0);
        started.Priority = Scores.Infinity;
        var stop = AddPseudoAction(run, owner, Tasks.Stop, !isStopping, isRunnable: true);
        var stopped = AddPseudoAction(run, owner, Tasks.Stopped, !isStopping, isRunnable: true);
        stopped.Priority = Scores.Infinity;
        stop.IsMigratable = (movement & InstanceActivity.Restarting) == 0;
        Notifications.AddStartAndStop(run, owner, start, started, stop, stopped);
    }

    public static PolicyAction AddPseudoAction(
        PolicyRun run, PolicyResource owner, string task, bool isOptional, bool isRunnable) =>
        ActionTable.GetPseudo(run, owner, ActionTable.Key(owner.Id, task, 0), task, isOptional, isRunnable);

    private static InstanceActivity ActivityOf(PolicyResource instance)
    {
        var movement = InstanceActivity.None;
        if (instance.Children.Count > 0)
        {
            foreach (var child in instance.Children)
            {
                movement |= ActivityOf(child);
            }

            return movement;
        }

        if (instance.ActiveOn.Count > 0)
        {
            movement |= InstanceActivity.Active;
        }

        foreach (var action in instance.Actions)
        {
            if (action.IsOptional)
            {
                continue;
            }

            // A stop that is implied by fencing (a pseudo-action) also counts.
            if (action.Is(Tasks.Start) && action.IsRunnable)
            {
                movement |= InstanceActivity.Starting;
            }
            else if (action.Is(Tasks.Stop) && (action.IsRunnable || action.IsPseudo))
            {
                movement |= InstanceActivity.Stopping;
            }
        }

        const InstanceActivity Both = InstanceActivity.Starting | InstanceActivity.Stopping;
        return (movement & Both) == Both ? movement | InstanceActivity.Restarting : movement;
    }

    private static void AddPromotion(PolicyRun run, PolicyResource clone)
    {
        var isPromoting = false;
        var isDemoting = false;
        foreach (var instance in clone.Children)
        {
            FindChanges(instance, ref isPromoting, ref isDemoting);
        }

        var promote = AddPseudoAction(run, clone, Tasks.Promote, !isPromoting, isRunnable: true);
        var promoted = AddPseudoAction(run, clone, Tasks.Promoted, !isPromoting, isRunnable: true);
        promoted.Priority = Scores.Infinity;
        Notifications.AddPromote(run, clone, promote, promoted);
        var demote = AddPseudoAction(run, clone, Tasks.Demote, !isDemoting, isRunnable: true);
        var demoted = AddPseudoAction(run, clone, Tasks.Demoted, !isDemoting, isRunnable: true);
        demoted.Priority = Scores.Infinity;
        Notifications.AddDemote(run, clone, demote, demoted);
    }

    private static void FindChanges(PolicyResource instance, ref bool isPromoting, ref bool isDemoting)
    {
        foreach (var child in instance.Children)
        {
            FindChanges(child, ref isPromoting, ref isDemoting);
        }

        if (instance.Children.Count > 0)
        {
            return;
        }

        foreach (var action in instance.Actions)
        {
            if (action is { IsOptional: false, IsRunnable: true })
            {
                isPromoting |= action.Is(Tasks.Promote);
                isDemoting |= action.Is(Tasks.Demote);
            }
        }
    }
}
