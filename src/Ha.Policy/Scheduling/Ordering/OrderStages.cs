using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Orderings, expanded to actions, and their flags propagated to a fixed point.</summary>
internal static class OrderStages
{
    // A longer chain of clones that hold each other up than anybody has.
    private const int MostRounds = 100;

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

        // The list grows when more is blocked by that.
        for (var index = 0; index < propagation.Blocked.Count; index++)
        {
            propagation.UpdateAfter(propagation.Blocked[index]);
        }

        DropImpossible(run);
        var isSettled = false;
        for (var round = 0; round < MostRounds && !isSettled; round++)
        {
            isSettled = !Settle(propagation);
        }

        RemoteMaintenance.Add(run);
    }

    // A container cannot wait for something that is done inside of its own guest, unless we say so ourselves.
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

    // What became of the instances last decides about the points that stand for all of them, and those about who comes
    // after them. True when that held somebody back, which may decide about further points.
    private static bool Settle(OrderPropagation propagation)
    {
        var isAnyBlocked = false;
        foreach (var resource in propagation.Run.Resources)
        {
            var clone = resource.Bundle?.Child ?? resource;
            for (var index = 0; clone.Kind == ResourceKind.Clone && index < clone.Actions.Count; index++)
            {
                var action = clone.Actions[index];
                CollectiveOrders.FlagsOf(action, null);
                if (!action.IsRunnable && HasFollowers(action))
                {
                    propagation.UpdateAfter(action);
                    isAnyBlocked |= !HasFollowers(action);
                }
            }
        }

        return isAnyBlocked;
    }

    private static bool HasFollowers(PolicyAction action)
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
