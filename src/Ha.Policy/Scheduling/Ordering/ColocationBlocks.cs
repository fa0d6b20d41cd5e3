using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Makes the dependents of mandatory colocations unrunnable if their primary cannot start or be
/// promoted.</summary>
internal static class ColocationBlocks
{
    /// <summary>Blocks the start or promotion of the resources that must run with the action's resource, if the action
    /// is unrunnable.</summary>
    /// <param name="propagation">Receives each newly blocked action immediately.</param>
    /// <param name="action">The action to check.</param>
    public static void BlockDependents(OrderPropagation propagation, PolicyAction action)
    {
        if (action.IsRunnable || action.Resource is null || !(action.Is(Tasks.Start) || action.Is(Tasks.Promote)))
        {
            return;
        }

        var isStart = action.Is(Tasks.Start);
        var resource = action.Resource.Top(includeBundle: true);

        // A resource with children blocks its dependents only if the action is unrunnable for all of them.
        foreach (var child in resource.Children)
        {
            var own = ActionTable.FindTask(child, action.Task);
            if (own is null || own.IsRunnable)
            {
                return;
            }
        }

        foreach (var colocation in resource.ColocationsAsPrimary)
        {
            if (colocation.Score < Scores.Infinity
                || (colocation.PrimaryRole == Role.Promoted && isStart)
                || (colocation.PrimaryRole != Role.Promoted && !isStart))
            {
                continue;
            }

            var task = colocation.DependentRole == Role.Promoted ? Tasks.Promote : Tasks.Start;
            Block(propagation, colocation.Dependent, task, action.Resource);
        }
    }

    private static void Block(
        OrderPropagation propagation, PolicyResource resource, string task, PolicyResource because)
    {
        for (var index = 0; index < resource.Actions.Count; index++)
        {
            var action = resource.Actions[index];
            if (action.IsRunnable && action.Is(task))
            {
                action.IsRunnable = false;
                action.Reason ??= PacemakerReasons.ColocationPrefix + because.Id;
                action.Code = action.Code.Length > 0 ? action.Code : Cause.PartnerCannotStart;
                BlockDependents(propagation, action);
                propagation.Update(action);
                propagation.Blocked.Add(action);
            }
        }

        foreach (var child in resource.Children)
        {
            Block(propagation, child, task, because);
        }
    }
}
