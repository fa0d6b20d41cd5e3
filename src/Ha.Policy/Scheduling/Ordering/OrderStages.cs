using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>The scheduler stage that expands orderings into links between actions and propagates the actions' flags to
/// a fixed point.</summary>
internal static class OrderStages
{
    // Limits the rounds in which blocked clones block further clones. Any realistic chain is shorter.
    private const int MaxRounds = 100;

    public static void Apply(PolicyRun run)
    {
        MigrationOrders.Add(run);
        OrderExpansion.Expand(run);
        var propagation = new OrderPropagation(run);
        for (var index = run.Actions.Count - 1; index >= 0; index--)
        {
            ColocationBlocks.BlockDependents(propagation, run.Actions[index]);
        }

        ProbeOrders.Add(run);
        for (var index = run.Actions.Count - 1; index >= 0; index--)
        {
            propagation.Update(run.Actions[index]);
        }

        // The list grows during the loop if the updates block more actions.
        for (var index = 0; index < propagation.Blocked.Count; index++)
        {
            propagation.UpdateAfter(propagation.Blocked[index]);
        }

        DropImpossible(run);
        var isSettled = false;
        for (var round = 0; round < MaxRounds && !isSettled; round++)
        {
            isSettled = !PropagateCloneBlocks(propagation);
        }

        RemoteMaintenance.Add(run);
    }

    // Removes orderings that make a container wait for an action inside its own guest node, unless the ordering is
    // marked GuestAllowed.
    private static void DropImpossible(PolicyRun run)
    {
        foreach (var action in run.Actions)
        {
            if (action.Resource is not { Launched.Count: > 0 } container)
            {
                continue;
            }

            foreach (var link in action.Before)
            {
                if ((link.Kind & OrderKind.GuestAllowed) == 0 && link.Action.Resource is not null
                    && link.Action.Node is { IsGuest: true } guest && guest.RemoteResource!.Launcher == container)
                {
                    link.Kind = OrderKind.None;
                }
            }
        }
    }

    // Recomputes each clone's pseudo-actions from the final state of its instances and updates their successors.
    // Returns true if that blocked an action, in which case another round is needed.
    private static bool PropagateCloneBlocks(OrderPropagation propagation)
    {
        var isAnyBlocked = false;
        foreach (var resource in propagation.Run.Resources)
        {
            var clone = resource.Bundle?.Child ?? resource;
            for (var index = 0; clone.Kind == ResourceKind.Clone && index < clone.Actions.Count; index++)
            {
                var action = clone.Actions[index];
                CollectiveOrders.FlagsOf(action, null);
                if (!action.IsRunnable && HasRunnableDependents(action))
                {
                    propagation.UpdateAfter(action);
                    isAnyBlocked |= !HasRunnableDependents(action);
                }
            }
        }

        return isAnyBlocked;
    }

    private static bool HasRunnableDependents(PolicyAction action)
    {
        foreach (var link in action.After.AsSpan())
        {
            if (link.Action is { IsRunnable: true, IsOptional: false }
                && (link.Kind & OrderKind.UnrunnableFirstBlocks) != 0)
            {
                return true;
            }
        }

        return false;
    }
}
