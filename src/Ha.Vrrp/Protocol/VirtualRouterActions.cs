namespace Ha.Vrrp.Protocol;

/// <summary>Helpers of the virtual router state machine that emit effects and update the state to match.</summary>
internal static class VirtualRouterActions
{
    // Restart the gratuitous ARP sequence at most this often, regardless of what other hosts send.
    private const long AnnounceAgainNs = 1_000_000_000;

    private const int OtherChecksumEvery = 10;

    /// <summary>Removes the addresses unless they are to be kept, and then sends the given number of priority 0
    /// advertisements.</summary>
    internal static void ReleaseAddresses(
        VirtualRouterSettings settings, in VirtualRouterState state, bool isKept, int copies, ref EffectBuffer effects)
    {
        if (!isKept)
        {
            effects.Add(new VirtualRouterEffect { Kind = VirtualRouterEffectKind.RemoveAddresses });
        }

        if (copies > 0)
        {
            SendAdvert(
                settings, state, VirtualRouterTimes.ResignPriority, copies, ref effects,
                settings.Class == VipClass.Fenced && !isKept ? state.GrantNumber : 0, waitsForAddresses: !isKept);
        }
    }

    /// <summary>Emits an effect that sends the given number of copies of one advertisement.</summary>
    internal static void SendAdvert(
        VirtualRouterSettings settings, in VirtualRouterState state, byte priority, int copies,
        ref EffectBuffer effects, ulong releasedGrant = 0, bool waitsForAddresses = false) => effects.Add(
        new VirtualRouterEffect
        {
            Kind = VirtualRouterEffectKind.SendAdvert,
            WaitsForAddresses = waitsForAddresses,
            Priority = priority,
            Copies = copies,
            IntervalCs = (int)(VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs)
                / VirtualRouterTimes.CentisecondNs),
            WithPseudoHeader = settings.IsIpv6 || settings.Checksum switch
            {
                VrrpChecksumChoice.Auto => state.PeerChecksum == VrrpChecksumForms.PseudoHeader,
                VrrpChecksumChoice.Rfc5798 => true,
                _ => false,
            },
            ReleasedGrant = releasedGrant,
        });

    /// <summary>Sends the periodic advertisement. A router of class "free" that uses the RFC 9568 checksum sends every
    /// tenth one with the older pseudo-header checksum. This is for keepalived: while active, it rejects advertisements
    /// with the RFC 9568 checksum and stops sending its own when it receives them. Both routers would then stay active.
    /// A peer that uses RFC 9568 does not end this, because keepalived may be a third router.</summary>
    internal static VirtualRouterState SendDueAdvert(
        VirtualRouterSettings settings, in VirtualRouterState state, ref EffectBuffer effects)
    {
        var probes = state.PeerChecksum != VrrpChecksumForms.PseudoHeader && settings.Class == VipClass.Free;
        var next = probes ? state with { AdvertsWithNewChecksum = state.AdvertsWithNewChecksum + 1 } : state;
        var sendState = probes && next.AdvertsWithNewChecksum % OtherChecksumEvery == 0
            ? next with { PeerChecksum = VrrpChecksumForms.PseudoHeader } : next;
        SendAdvert(settings, sendState, VirtualRouterTimes.Priority(settings, state.Weight), 1, ref effects);
        return next;
    }

    /// <summary>Begins a planned handover, for addresses that may briefly be on two hosts. The router sends a priority
    /// 0 advertisement but keeps the addresses until a successor advertises, so that clients see no gap.</summary>
    internal static VirtualRouterState BeginHandover(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        SendAdvert(
            settings, state, VirtualRouterTimes.ResignPriority, VirtualRouterMachine.ResignCopies, ref effects);
        return state with
        {
            IsYielding = true,
            HandoverEndsAt = nowNs + VirtualRouterTimes.HandoverTimeoutNs(settings, state.MinIntervalNs),
            AdvertAt = VirtualRouterTimes.Never,
            AnnounceAt = VirtualRouterTimes.Never,
        };
    }

    /// <summary>Cancels a handover in progress and resumes advertising, because the router was ordered to take
    /// over.</summary>
    internal static VirtualRouterState CancelHandover(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        SendAdvert(
            settings, state, VirtualRouterTimes.Priority(settings, state.Weight), 1, ref effects);
        return state with
        {
            HandoverEndsAt = VirtualRouterTimes.Never,
            IsYielding = false,
            AdvertAt = nowNs + VirtualRouterTimes.IntervalNs(settings, state.MinIntervalNs),
        };
    }

    /// <summary>Removes the addresses that the guard kept across a process restart, when the restarted router cannot
    /// become active.</summary>
    internal static void ReleaseKeptAddresses(
        VirtualRouterSettings settings, in VirtualRouterState state, RoleCause cause, ref EffectBuffer effects)
    {
        if (cause == RoleCause.Resumed)
        {
            ReleaseAddresses(settings, state, isKept: false, copies: 0, ref effects);
        }
    }

    /// <summary>Restarts the gratuitous ARP sequence, unless it started less than a second ago.</summary>
    internal static VirtualRouterState AnnounceAgain(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        if (state.Role != VirtualRouterRole.Active || state.IsHandingOver || HasJustAnnounced(state, nowNs))
        {
            return state;
        }

        effects.Add(new VirtualRouterEffect { Kind = VirtualRouterEffectKind.Announce });
        return state with
        {
            Announced = 1,
            AnnouncedFrom = nowNs,
            AnnounceAt = VirtualRouterTimes.NextAnnouncementAt(settings, 1, nowNs, nowNs),
        };
    }

    /// <summary>True if the gratuitous ARP sequence started less than a second ago.</summary>
    internal static bool HasJustAnnounced(in VirtualRouterState state, long nowNs) =>
        nowNs - state.AnnouncedFrom < AnnounceAgainNs;

    /// <summary>Sets the role, and emits a role change effect if it differs from the current one.</summary>
    internal static VirtualRouterState SetRole(
        in VirtualRouterState state, VirtualRouterRole role, RoleCause cause, ref EffectBuffer effects)
    {
        if (state.Role != role)
        {
            effects.Add(new VirtualRouterEffect
            {
                Kind = VirtualRouterEffectKind.Became,
                From = state.Role,
                To = role,
                Cause = cause,
            });
        }

        return state with { Role = role };
    }

    /// <summary>Emits a diagnostic note.</summary>
    internal static void AddNote(VirtualRouterNote note, ref EffectBuffer effects) =>
        effects.Add(new VirtualRouterEffect { Kind = VirtualRouterEffectKind.Note, Note = note });

    /// <summary>Stops the role's timers and clears what was recorded about the active router.</summary>
    internal static VirtualRouterState ResetTimers(in VirtualRouterState state) => state with
    {
        DownAt = VirtualRouterTimes.Never,
        AdvertAt = VirtualRouterTimes.Never,
        AnnounceAt = VirtualRouterTimes.Never,
        PreemptAt = VirtualRouterTimes.Never,
        HandoverEndsAt = VirtualRouterTimes.Never,
        IsReadyToTakeOver = false,
        IsResignReceived = false,
        IsPreempting = false,
        ActivePeer = default,
        ActivePriority = 0,
    };
}
