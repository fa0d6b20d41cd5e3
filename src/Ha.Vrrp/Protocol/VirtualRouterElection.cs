namespace Ha.Vrrp.Protocol;

using static VirtualRouterActions;

/// <summary>The VRRP election: how a backup or an active router handles a received advertisement.</summary>
/// <remarks>Sources: RFC 9568, sections 6.4.2 and 6.4.3, and RFC 3768 for version 2. Rule numbers such as S05 refer to
/// tests/Ha.Tests/Vrrp/conformance.md.</remarks>
internal static class VirtualRouterElection
{
    /// <summary>Handles an advertisement in the Backup role (rules S05 to S07 in conformance.md).</summary>
    internal static VirtualRouterState InBackup(
        VirtualRouterSettings settings, in VirtualRouterState state, in VirtualRouterEvent received, long nowNs,
        ref EffectBuffer effects)
    {
        var priority = VirtualRouterTimes.Priority(settings, state.Weight);
        if (received.Advert.Priority == VirtualRouterTimes.ResignPriority)
        {
            return OnResignation(settings, state, received, priority);
        }

        if (settings.IsOwner && received.Advert.Priority == VirtualRouterTimes.OwnerPriority)
        {
            AddNote(VirtualRouterNote.SecondOwner, ref effects);
        }

        var mayPreempt = (settings.Preempt || settings.IsOwner) && !state.IsYielding && !state.IsPreemptionHeld;
        var isLower = received.Advert.Priority < priority;
        var waiting = isLower && mayPreempt ? StartPreemptDelay(settings, state, nowNs) : state;
        if (isLower && mayPreempt && nowNs >= waiting.PreemptAt)
        {
            // Preemption (rule S07 in conformance.md): ignore the lower-priority advertisement, so that the down timer
            // expires.
            return waiting with { IsPreempting = true };
        }

        var interval = ActiveIntervalOf(settings, state, received.Advert);
        if (received.Advert.IntervalCs * VirtualRouterTimes.CentisecondNs != settings.IntervalNs
            && interval != state.ActiveIntervalNs)
        {
            AddNote(VirtualRouterNote.IntervalDiffers, ref effects);
        }

        return waiting with
        {
            ActiveIntervalNs = interval,
            DownAt = received.At + (settings.DownTimerAdverts * interval)
                + TakeoverDelayNs(settings, state, received, priority, received.Advert.Priority, interval),
            PreemptAt = isLower ? waiting.PreemptAt : VirtualRouterTimes.Never,
            IsReadyToTakeOver = false,
            IsResignReceived = false,
            IsPreempting = false,
            ActivePeer = received.Address,
            ActivePriority = received.Advert.Priority,
        };
    }

    /// <summary>Handles an advertisement in the Active role (rules S12 to S15 and S20 in conformance.md).</summary>
    internal static VirtualRouterState InActive(
        VirtualRouterSettings settings, in VirtualRouterState state, in VirtualRouterEvent received, long nowNs,
        ref EffectBuffer effects)
    {
        var own = VirtualRouterTimes.Priority(settings, state.Weight);
        var theirs = received.Advert.Priority;
        var order = theirs != own ? theirs.CompareTo(own) : received.Address.CompareTo(state.SourceAddress);
        if (received.Address == state.SourceAddress)
        {
            AddNote(VirtualRouterNote.DuplicateAddress, ref effects);
            return state;
        }

        if (theirs == VirtualRouterTimes.ResignPriority)
        {
            return state.IsHandingOver ? state : OnOtherResigning(settings, state, own, nowNs, ref effects);
        }

        if (state.IsHandingOver)
        {
            return StepDown(settings, state, received, own, RoleCause.YieldOrdered, ref effects);
        }

        if (settings.IsOwner && theirs == VirtualRouterTimes.OwnerPriority)
        {
            AddNote(VirtualRouterNote.SecondOwner, ref effects);
        }

        if (settings.Class == VipClass.Fenced)
        {
            // For a fenced router the grant decides, not the election, so stay active even if outranked.
            AddNote(VirtualRouterNote.ActiveBesideGrant, ref effects);
            return order < 0 ? AdvertiseNow(settings, state, own, nowNs, ref effects) : state;
        }

        return order > 0
            ? StepDown(settings, state, received, own, RoleCause.Outranked, ref effects)
            : OnLowerPriority(settings, state, own, nowNs, ref effects);
    }

    // Becomes backup because another router is active: one with a higher priority, or the successor in a planned
    // handover (rule S13 in conformance.md). No priority 0 advertisement is needed.
    private static VirtualRouterState StepDown(
        VirtualRouterSettings settings, in VirtualRouterState state, in VirtualRouterEvent received, byte own,
        RoleCause cause, ref EffectBuffer effects)
    {
        var interval = ActiveIntervalOf(settings, state, received.Advert);
        ReleaseAddresses(settings, state, isKept: false, copies: 0, ref effects);
        if (cause == RoleCause.Outranked)
        {
            SendLastAdvert(settings, state, own, ref effects);
        }

        var backup = ResetTimers(state) with
        {
            ActiveIntervalNs = interval,
            DownAt = received.At + VirtualRouterTimes.DownNs(settings, own, interval),
            ActivePeer = received.Address,
            ActivePriority = received.Advert.Priority,
        };
        return SetRole(backup, VirtualRouterRole.Backup, cause, ref effects);
    }

    // After a partition, the winner may never have received an advertisement of this router, while the clients have
    // learned this router's MAC address. One more advertisement makes the winner send gratuitous ARP. A virtual MAC
    // address is the same on both routers, and another frame from it would only draw the traffic back to this port.
    private static void SendLastAdvert(
        VirtualRouterSettings settings, in VirtualRouterState state, byte own, ref EffectBuffer effects)
    {
        if (!settings.UsesVirtualMac)
        {
            SendAdvert(settings, state, own, 1, ref effects, waitsForAddresses: true);
        }
    }

    // Another router was also active, and has given up (rule S12 in conformance.md), for example with its sync group
    // after a partition. The clients may have learned its MAC address.
    private static VirtualRouterState OnOtherResigning(
        VirtualRouterSettings settings, in VirtualRouterState state, byte own, long nowNs, ref EffectBuffer effects) =>
        AnnounceAgain(settings, AdvertiseNow(settings, state, own, nowNs, ref effects), nowNs, ref effects);

    // A lower-priority router is also active (rule S14 in conformance.md). Advertise immediately so that it steps down,
    // and resend gratuitous ARP to correct the clients' ARP caches.
    private static VirtualRouterState OnLowerPriority(
        VirtualRouterSettings settings, in VirtualRouterState state, byte own, long nowNs, ref EffectBuffer effects)
    {
        // The last advertisement of a router that was just preempted is no reason for a warning.
        if (!HasJustAnnounced(state, nowNs))
        {
            AddNote(VirtualRouterNote.LowerActive, ref effects);
        }

        var next = settings.AnswersLower ? AdvertiseNow(settings, state, own, nowNs, ref effects) : state;
        return AnnounceAgain(settings, next, nowNs, ref effects);
    }

    private static VirtualRouterState AdvertiseNow(
        VirtualRouterSettings settings, in VirtualRouterState state, byte own, long nowNs, ref EffectBuffer effects)
    {
        SendAdvert(settings, state, own, 1, ref effects);
        return state with { AdvertAt = nowNs + VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs) };
    }

    // The active router sent priority 0, so shorten the down timer (rule S05 in conformance.md). Repeated copies count
    // only once.
    private static VirtualRouterState OnResignation(
        VirtualRouterSettings settings, in VirtualRouterState state, in VirtualRouterEvent received, byte priority)
    {
        if (state.IsResignReceived || state.IsReadyToTakeOver)
        {
            return state;
        }

        var interval = settings.Version == 2 || state.ActiveIntervalNs == 0
            ? VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs) : state.ActiveIntervalNs;
        return state with
        {
            IsResignReceived = true,
            DownAt = received.At + TakeoverDelayNs(settings, state, received, priority, state.ActivePriority, interval),
        };
    }

    // Returns how long this backup waits so that a better backup can take over first. If its rank (its position in the
    // takeover order) is known, it waits RankStepNs for each backup ahead of it. Otherwise, or if external routers take
    // part, it waits for the RFC's skew time.
    private static long TakeoverDelayNs(
        VirtualRouterSettings settings, in VirtualRouterState state, in VirtualRouterEvent received, byte own,
        byte activePriority, long activeIntervalNs) =>
        state.Rank > 0 && received.IsFromMember && !settings.HasForeignPeers
            ? Math.Max(0, state.Rank - 1 - (activePriority > own ? 1 : 0)) * VirtualRouterTimes.RankStepNs
            : VirtualRouterTimes.SkewNs(settings.Version, own, activeIntervalNs);

    private static VirtualRouterState StartPreemptDelay(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs) =>
        state.PreemptAt == VirtualRouterTimes.Never
            ? state with { PreemptAt = nowNs + settings.PreemptDelayNs }
            : state;

    private static long ActiveIntervalOf(
        VirtualRouterSettings settings, in VirtualRouterState state, in VrrpAdvert advert) =>
        settings.Version == 2 || advert.IntervalCs == 0
            ? VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs)
            : advert.IntervalCs * VirtualRouterTimes.CentisecondNs;
}
