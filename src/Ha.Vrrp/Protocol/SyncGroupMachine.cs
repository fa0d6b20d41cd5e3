namespace Ha.Vrrp.Protocol;

/// <summary>The state machine of a sync group: virtual routers that must be active on the same node. When one changes
/// its role, all change in the same step. A router without a sync group is treated as a group of one.</summary>
public static class SyncGroupMachine
{
    // The maximum number of passes in which one event's consequences spread through the group. Each pass gives every
    // router at most one event. The longest chain is a fault, a demotion and a promotion.
    private const int MaxRounds = 4;

    /// <summary>Applies an event to one router and propagates the consequences to the rest of its group.</summary>
    /// <param name="routers">The routers of the group.</param>
    /// <param name="states">Their states, updated in place.</param>
    /// <param name="index">The index of the router that receives the event.</param>
    /// <param name="happened">The event.</param>
    /// <param name="nowNs">The monotonic time in nanoseconds.</param>
    /// <param name="effects">Receives the effects; must have room for <see cref="MaxEffects"/>.</param>
    public static void Step(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, int index,
        in VirtualRouterEvent happened, long nowNs, ref EffectBuffer effects)
    {
        Must.Hold(routers.Length == states.Length);
        if (happened is { Kind: VirtualRouterEventKind.Stop, IsKept: true })
        {
            // Before a reload, the group stops as a whole. One by one, the first stop would demote the other routers.
            for (var member = 0; member < routers.Length; member++)
            {
                StepOne(routers, states, member, happened, nowNs, ref effects);
            }

            return;
        }

        var cause = StepOne(routers, states, index, happened, nowNs, ref effects);
        if (routers.Length == 1)
        {
            return;
        }

        for (var round = 0; round < MaxRounds; round++)
        {
            var isChanged = SpreadFault(routers, states, nowNs, ref effects)
                || SpreadDemotion(routers, states, index, cause, nowNs, ref effects)
                || Promote(routers, states, nowNs, ref effects);
            if (!isChanged)
            {
                return;
            }
        }
    }

    /// <summary>Returns the maximum number of effects of one step of a group with this many routers.</summary>
    public static int MaxEffects(int routers) => routers * VirtualRouterMachine.MaxEffects * 2;

    /// <summary>Returns the earliest deadline of any router in the group.</summary>
    public static long NextDeadline(ReadOnlySpan<VirtualRouterState> states)
    {
        var next = VirtualRouterTimes.Never;
        foreach (ref readonly var state in states)
        {
            next = Math.Min(next, state.NextDeadline);
        }

        return next;
    }

    private static RoleCause StepOne(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, int index,
        in VirtualRouterEvent happened, long nowNs, ref EffectBuffer effects)
    {
        var begin = effects.Count;
        effects.Router = index;
        states[index] = VirtualRouterMachine.Step(routers[index], states[index], happened, nowNs, ref effects);
        var cause = RoleCause.SyncGroup;
        foreach (ref readonly var effect in effects.Effects[begin..])
        {
            if (effect.Kind == VirtualRouterEffectKind.Became)
            {
                cause = effect.Cause;
            }
        }

        return cause;
    }

    private static bool SpreadFault(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, long nowNs,
        ref EffectBuffer effects)
    {
        var isChanged = false;
        for (var index = 0; index < states.Length; index++)
        {
            var isFaulted = false;
            for (var other = 0; other < states.Length; other++)
            {
                isFaulted |= other != index && states[other].Role != VirtualRouterRole.Initialize
                    && states[other].IsUnfit;
            }

            if (states[index].IsGroupFaulted != isFaulted)
            {
                StepOne(
                    routers, states, index,
                    VirtualRouterEvent.Of(VirtualRouterEventKind.GroupFaultChanged, isFaulted), nowNs, ref effects);
                isChanged = true;
            }
        }

        return isChanged;
    }

    // If the router that received the event is not active but others in the group are, demotes them all.
    private static bool SpreadDemotion(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, int index, RoleCause cause,
        long nowNs, ref EffectBuffer effects)
    {
        if (states[index].Role == VirtualRouterRole.Active || !IsAny(states, VirtualRouterRole.Active))
        {
            return false;
        }

        for (var other = 0; other < states.Length; other++)
        {
            StepOne(
                routers, states, other,
                new VirtualRouterEvent { Kind = VirtualRouterEventKind.GroupDemoted, Cause = cause }, nowNs,
                ref effects);
        }

        return true;
    }

    // Makes all routers of the group active, or none. Normally each must be ready to take over. If one is already
    // active because of a takeover command, the others only need to be allowed to be active.
    private static bool Promote(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, long nowNs,
        ref EffectBuffer effects)
    {
        var isOrdered = IsAny(states, VirtualRouterRole.Active);
        var isChanged = false;
        for (var index = 0; index < states.Length; index++)
        {
            ref readonly var state = ref states[index];
            if (state.Role == VirtualRouterRole.Active)
            {
                continue;
            }

            isChanged = true;
            if (state.Role != VirtualRouterRole.Backup || !(isOrdered
                ? VirtualRouterMachine.MayBeActive(routers[index], state, nowNs)
                : VirtualRouterMachine.MayTakeOver(routers[index], state, nowNs)))
            {
                return isOrdered && Withdraw(routers, states, nowNs, ref effects);
            }
        }

        for (var index = 0; index < states.Length && isChanged; index++)
        {
            StepOne(
                routers, states, index, VirtualRouterEvent.Of(VirtualRouterEventKind.GroupPromoted), nowNs,
                ref effects);
        }

        return isChanged;
    }

    // Demotes the whole group, because one of its routers cannot become active.
    private static bool Withdraw(
        ReadOnlySpan<VirtualRouterSettings> routers, Span<VirtualRouterState> states, long nowNs,
        ref EffectBuffer effects)
    {
        for (var index = 0; index < states.Length; index++)
        {
            StepOne(
                routers, states, index,
                new VirtualRouterEvent { Kind = VirtualRouterEventKind.GroupDemoted, Cause = RoleCause.SyncGroup },
                nowNs, ref effects);
        }

        return true;
    }

    private static bool IsAny(ReadOnlySpan<VirtualRouterState> states, VirtualRouterRole role)
    {
        foreach (ref readonly var state in states)
        {
            if (state.Role == role)
            {
                return true;
            }
        }

        return false;
    }
}
