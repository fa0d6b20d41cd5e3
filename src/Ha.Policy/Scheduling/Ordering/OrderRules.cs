using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Ordering;

/// <summary>Defines the effect of each ordering kind on the flags of a pair of actions.</summary>
internal static class OrderRules
{
    private const OrderKind Implications =
        OrderKind.FirstImpliesThen | OrderKind.ThenImpliesFirst | OrderKind.IntermediateStop;

    /// <summary>Applies all flags of an ordering and returns which actions changed.</summary>
    public static ChangedActions Update(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, ActionFlags firstFlags,
        ActionFlags thenFlags, PolicyLink link)
    {
        // For a clone, this node limits which instances are affected.
        var node = then.Node;
        if ((link.Kind & OrderKind.FirstImpliesThenOnSameNode) != 0)
        {
            // Only the instance on the node of the "first" action restarts. Unfencing uses this.
            link.Kind = (link.Kind & ~OrderKind.FirstImpliesThenOnSameNode) | OrderKind.FirstImpliesThen;
            node = first.Node;
        }

        var optional = firstFlags & ActionFlags.Optional;
        var changed = ChangedActions.None;
        changed |= ApplyImplications(propagation, first, then, node, firstFlags, thenFlags, link);
        if ((link.Kind & OrderKind.PromotedThenImpliesFirst) != 0 && then.Resource is not null)
        {
            changed |= ApplyKind(propagation, then.Resource, first, then, node, optional, ActionFlags.Optional,
                OrderKind.PromotedThenImpliesFirst);
        }

        changed |= CountRunnable(propagation, first, then, node, firstFlags, link);
        changed |= Block(propagation, first, then, node, firstFlags, link);
        foreach (var kind in s_otherKinds)
        {
            if ((link.Kind & kind) != 0 && then.Resource is not null)
            {
                changed |= ApplyKind(propagation, then.Resource, first, then, node, firstFlags,
                    kind is OrderKind.UnmigratableThenBlocks or OrderKind.FirstElseThen
                        ? ActionFlags.Optional : ActionFlags.Runnable, kind);
            }
        }

        if (first.IsRunnable && (link.Kind & OrderKind.FirstImpliesThenGraphed) != 0
            && (firstFlags & ActionFlags.Optional) == 0)
        {
            then.IsAlwaysInGraph = true;
        }

        if ((link.Kind & OrderKind.ThenImpliesFirstGraphed) != 0 && (thenFlags & ActionFlags.Optional) == 0)
        {
            first.IsAlwaysInGraph = true;
        }

        // A blocked stop needs an administrator, so it blocks everything that depends on it.
        if ((link.Kind & (Implications | OrderKind.UnrunnableFirstBlocks)) != 0
            && first.Resource is { IsManaged: false, IsBlocked: true } && !first.IsRunnable && first.Is(Tasks.Stop)
            && then.IsRunnable)
        {
            then.IsRunnable = false;
            changed |= ChangedActions.Then;
        }

        return changed;
    }

    private static readonly OrderKind[] s_otherKinds =
    [
        OrderKind.UnmigratableThenBlocks, OrderKind.FirstElseThen, OrderKind.Ordered, OrderKind.Asymmetric,
    ];

    private static ChangedActions ApplyImplications(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags firstFlags,
        ActionFlags thenFlags, PolicyLink link)
    {
        var changed = ChangedActions.None;
        if ((link.Kind & OrderKind.FirstImpliesThen) != 0)
        {
            if (then.Resource is not null)
            {
                var run = propagation.Run;
                var isNeeded = (firstFlags & ActionFlags.Optional) == 0
                    && ((firstFlags & ActionFlags.Runnable) == 0 || !CollectiveOrders.WillChangeNoInstance(
                        run, first, then));
                changed |= ApplyKind(propagation, then.Resource, first, then, node,
                    isNeeded ? ActionFlags.None : ActionFlags.Optional, ActionFlags.Optional,
                    OrderKind.FirstImpliesThen);
            }
            else if ((firstFlags & ActionFlags.Optional) == 0 && then.IsOptional)
            {
                then.IsOptional = false;
                changed |= ChangedActions.Then;
            }
        }

        if ((link.Kind & OrderKind.IntermediateStop) != 0 && then.Resource is not null)
        {
            changed |= ApplyKind(propagation, then.Resource, first, then, node, firstFlags,
                ActionFlags.Optional | ActionFlags.Runnable, OrderKind.IntermediateStop);
        }

        if ((link.Kind & OrderKind.ThenImpliesFirst) != 0)
        {
            if (first.Resource is not null)
            {
                changed |= ApplyKind(propagation, first.Resource, first, then, node, firstFlags, ActionFlags.Optional,
                    OrderKind.ThenImpliesFirst);
            }
            else if ((thenFlags & ActionFlags.Optional) == 0 && first.IsOptional)
            {
                first.IsOptional = false;
                changed |= ChangedActions.First;
            }
        }

        return changed;
    }

    private static ChangedActions CountRunnable(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags firstFlags,
        PolicyLink link)
    {
        if ((link.Kind & OrderKind.MinRunnable) == 0)
        {
            return ChangedActions.None;
        }

        if (then.Resource is not null)
        {
            return ApplyKind(propagation, then.Resource, first, then, node, firstFlags, ActionFlags.Runnable,
                OrderKind.MinRunnable);
        }

        if ((firstFlags & ActionFlags.Runnable) == 0)
        {
            return ChangedActions.None;
        }

        then.RunnableBefore++;
        if (then.RunnableBefore >= then.RequiredRunnableBefore && !then.IsRunnable)
        {
            then.IsRunnable = true;
            return ChangedActions.Then;
        }

        return ChangedActions.None;
    }

    private static ChangedActions Block(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, PolicyNode? node, ActionFlags firstFlags,
        PolicyLink link)
    {
        var changed = ChangedActions.None;
        if ((link.Kind & OrderKind.NestedRemoteProbe) != 0 && then.Resource is not null)
        {
            if ((firstFlags & ActionFlags.Runnable) == 0 && first.Resource is { ActiveOn.Count: > 0 })
            {
                link.Kind = OrderKind.None;
            }
            else
            {
                changed |= ApplyKind(propagation, then.Resource, first, then, node, firstFlags, ActionFlags.Runnable,
                    OrderKind.UnrunnableFirstBlocks);
            }
        }

        if ((link.Kind & OrderKind.UnrunnableFirstBlocks) != 0)
        {
            if (then.Resource is not null)
            {
                changed |= ApplyKind(propagation, then.Resource, first, then, node, firstFlags, ActionFlags.Runnable,
                    OrderKind.UnrunnableFirstBlocks);
            }
            else if ((firstFlags & ActionFlags.Runnable) == 0 && then.IsRunnable)
            {
                then.IsRunnable = false;
                changed |= ChangedActions.Then;
            }
        }

        return changed;
    }

    /// <summary>Applies one ordering flag to two actions and, for a group, clone or bundle, to the actions of its
    /// members or instances. Returns which actions changed.</summary>
    public static ChangedActions ApplyKind(
        OrderPropagation propagation, PolicyResource resource, PolicyAction first, PolicyAction then, PolicyNode? node,
        ActionFlags flags, ActionFlags filter, OrderKind kind) => resource.Kind switch
        {
            ResourceKind.Primitive => ApplyToPair(propagation, first, then, flags, filter, kind),
            ResourceKind.Group => CollectiveOrders.UpdateGroup(propagation, first, then, node, flags, filter, kind),
            _ => CollectiveOrders.UpdateInstances(propagation, first, then, node, flags, filter, kind),
        };

    /// <summary>Applies one ordering kind to exactly these two actions.</summary>
    /// <param name="propagation">Receives any follow-up updates.</param>
    /// <param name="first">The earlier action.</param>
    /// <param name="then">The later action.</param>
    /// <param name="flags">The flags of <paramref name="first"/> as evaluated for this ordering.</param>
    /// <param name="filter">The flags that may be updated.</param>
    /// <param name="kind">A single ordering flag.</param>
    public static ChangedActions ApplyToPair(
        OrderPropagation propagation, PolicyAction first, PolicyAction then, ActionFlags flags, ActionFlags filter,
        OrderKind kind)
    {
        var firstBefore = OrderPropagation.Flags(first);
        var thenBefore = OrderPropagation.Flags(then);
        var aboutOptional = (filter & ActionFlags.Optional) != 0;
        var aboutRunnable = (filter & ActionFlags.Runnable) != 0;
        switch (kind)
        {
            case OrderKind.Asymmetric:
                ApplyAsymmetric(first, then);
                break;
            case OrderKind.ThenImpliesFirst when !then.IsOptional:
                Require(first, then, aboutOptional && (flags & ActionFlags.Optional) == 0);
                break;
            case OrderKind.PromotedThenImpliesFirst
                when aboutOptional && !then.IsOptional && then.Resource is { Role: Role.Promoted }:
                Require(first, then, isAboutOptional: true);
                break;
            case OrderKind.UnmigratableThenBlocks when aboutOptional:
                if (!then.IsMigratable || !then.IsRunnable)
                {
                    first.IsRunnable = false;
                }

                if (!then.IsOptional)
                {
                    first.IsOptional = false;
                }

                break;
            case OrderKind.FirstElseThen when aboutOptional && !first.IsRunnable:
                then.IsMigratable = false;
                then.IsPseudo = false;
                break;
            case OrderKind.UnrunnableFirstBlocks
                when aboutRunnable && then.IsRunnable && (flags & ActionFlags.Runnable) == 0:
                MakeUnrunnable(then, first);
                then.IsMigratable = false;
                break;
            case OrderKind.FirstImpliesThen
                when aboutOptional && then.IsOptional && (flags & ActionFlags.Optional) == 0 && !first.IsMigratable:
                MakeRequired(then, first);
                break;
            case OrderKind.IntermediateStop:
                ApplyIntermediateStop(first, then, filter);
                break;
        }

        var changed = ChangedActions.None;
        if (OrderPropagation.Flags(then) != thenBefore)
        {
            changed |= ChangedActions.Then;
            if (then.Resource is { Parent: not null })
            {
                propagation.Update(then);
            }
        }

        return OrderPropagation.Flags(first) != firstBefore ? changed | ChangedActions.First : changed;
    }

    private static void Require(PolicyAction first, PolicyAction then, bool isAboutOptional)
    {
        if (isAboutOptional && first.IsOptional)
        {
            MakeRequired(first, then);
        }

        if (first.IsMigratable && !then.IsMigratable)
        {
            first.IsMigratable = false;
        }
    }

    // Applies an ordering with symmetrical=false: an unrunnable "first" blocks "then". An optional "then" that would
    // change nothing is exempt, namely a stop of a stopped resource, or a start on the only node where the resource
    // already runs.
    private static void ApplyAsymmetric(PolicyAction first, PolicyAction then)
    {
        if (then.Resource is null || first.IsRunnable)
        {
            return;
        }

        if (then.IsOptional)
        {
            var role = Roles.Of(then.Resource, isCurrent: true);
            if ((role == Role.Stopped && then.Is(Tasks.Stop))
                || (role >= Role.Started && then.Is(Tasks.Start) && IsOnlyOn(then.Resource, then.Node)))
            {
                return;
            }
        }

        MakeRequired(then, first);
        MakeUnrunnable(then, first);
    }

    private static bool IsOnlyOn(PolicyResource resource, PolicyNode? node) =>
        resource.ActiveOn.Count == 1 && resource.ActiveOn[0] == node;

    private static void ApplyIntermediateStop(PolicyAction first, PolicyAction then, ActionFlags filter)
    {
        // A required start makes its stop required. If the start is unrunnable, the resource must still stop.
        var isNeeded = (filter & ActionFlags.Optional) != 0 && !then.IsOptional;
        var isStuck = (filter & ActionFlags.Runnable) != 0 && !then.IsRunnable
            && then.Resource is { IsManaged: true } && first.Resource == then.Resource;
        if (!isNeeded && !isStuck)
        {
            return;
        }

        if (first.IsRunnable || !then.IsOptional)
        {
            MakeRequired(first, then);
        }

        if (!then.IsMigratable && first.IsMigratable)
        {
            first.IsMigratable = false;
            if (first.Resource != then.Resource)
            {
                first.Reason = ReasonText(then, "unmigrateable");
            }
        }

        if (!first.IsOptional && !first.IsRunnable)
        {
            MakeUnrunnable(then, first);
        }
    }

    private static void MakeRequired(PolicyAction action, PolicyAction because)
    {
        if (action is { IsOptional: true, CompletesMigration: false })
        {
            action.IsOptional = false;
            Explain(action, because, "required", Cause.WaitsFor);
        }
    }

    private static void MakeUnrunnable(PolicyAction action, PolicyAction because)
    {
        if (action.IsRunnable)
        {
            action.IsRunnable = false;
            Explain(action, because, "unrunnable", Cause.PartnerCannotStart);
        }
    }

    private static void Explain(PolicyAction action, PolicyAction because, string word, string code)
    {
        // Record a reason only if another resource is the cause. Within one resource, the action that caused the change
        // already has the reason.
        if (action.Reason is null && action.Resource != because.Resource)
        {
            action.Reason = ReasonText(because, word);
            action.Code = action.Code.Length > 0 ? action.Code : code;
        }
    }

    private static string ReasonText(PolicyAction because, string word) =>
        because.Resource is null ? $"{word} {because.Task}" : $"{word} {because.Resource.Id} {because.Task}";
}
