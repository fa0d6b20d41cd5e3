namespace Ha.Vrrp.Protocol;

/// <summary>What the machine asks for, effect by effect.</summary>
internal static class VirtualRouterActions
{
    // A takeover may be announced anew so often at most, whatever strangers send.
    private const long AnnounceAgainNs = 1_000_000_000;

    private const int OtherChecksumEvery = 10;

    /// <summary>The addresses go; then, if wanted, everybody is told.</summary>
    internal static void LetGo(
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
                settings.Class == VipClass.Fenced && !isKept ? state.Epoch : 0, awaitsHand: !isKept);
        }
    }

    /// <summary>Sends one advert, as often as it takes.</summary>
    internal static void SendAdvert(
        VirtualRouterSettings settings, in VirtualRouterState state, byte priority, int copies,
        ref EffectBuffer effects, ulong releasedEpoch = 0, bool awaitsHand = false) => effects.Add(
        new VirtualRouterEffect
        {
            Kind = VirtualRouterEffectKind.SendAdvert,
            AwaitsHand = awaitsHand,
            Priority = priority,
            Copies = copies,
            IntervalCs = (int)(VirtualRouterTimes.IntervalNs(settings, state.FloorNs)
                / VirtualRouterTimes.CentisecondNs),
            WithPseudoHeader = settings.IsIpv6 || settings.Checksum switch
            {
                VrrpChecksumChoice.Auto => state.HeardChecksum == VrrpChecksumForms.PseudoHeader,
                VrrpChecksumChoice.Rfc5798 => true,
                _ => false,
            },
            ReleasedEpoch = releasedEpoch,
        });

    /// <summary>Sends the advert that is due. While nobody was heard, each tenth has the other checksum: a keepalived
    /// that is active takes none with ours, and sends none while it hears such ones, so after a cut both would stay
    /// active.</summary>
    internal static VirtualRouterState SendDueAdvert(
        VirtualRouterSettings settings, in VirtualRouterState state, ref EffectBuffer effects)
    {
        var isAlone = state.HeardChecksum == VrrpChecksumForms.None && settings.Class == VipClass.Free;
        var next = isAlone ? state with { UnheardAdverts = state.UnheardAdverts + 1 } : state;
        var said = isAlone && next.UnheardAdverts % OtherChecksumEvery == 0
            ? next with { HeardChecksum = VrrpChecksumForms.PseudoHeader } : next;
        SendAdvert(settings, said, VirtualRouterTimes.Priority(settings, state.Weight), 1, ref effects);
        return next;
    }

    /// <summary>A planned move of what may be on two hosts for a moment: everybody is told first, and the addresses go
    /// when somebody else has them, so that clients are answered all the time.</summary>
    internal static VirtualRouterState Leave(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        SendAdvert(
            settings, state, VirtualRouterTimes.ResignPriority, VirtualRouterMachine.ResignCopies, ref effects);
        return state with
        {
            IsYielding = true,
            LeavingAt = nowNs + VirtualRouterTimes.LeaveNs(settings, state.FloorNs),
            AdvertAt = VirtualRouterTimes.Never,
            AnnounceAt = VirtualRouterTimes.Never,
        };
    }

    /// <summary>Whoever is asked to take over while it leaves stays.</summary>
    internal static VirtualRouterState Stay(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        SendAdvert(
            settings, state, VirtualRouterTimes.Priority(settings, state.Weight), 1, ref effects);
        return state with
        {
            LeavingAt = VirtualRouterTimes.Never,
            IsYielding = false,
            AdvertAt = nowNs + VirtualRouterTimes.IntervalNs(settings, state.FloorNs),
        };
    }

    /// <summary>Addresses that were held for a new process go, when it cannot be active.</summary>
    internal static void LetGoOfKept(
        VirtualRouterSettings settings, in VirtualRouterState state, RoleCause cause, ref EffectBuffer effects)
    {
        if (cause == RoleCause.Resumed)
        {
            LetGo(settings, state, isKept: false, copies: 0, ref effects);
        }
    }

    /// <summary>Begins the announcements anew, if they were not just begun.</summary>
    internal static VirtualRouterState AnnounceAgain(
        VirtualRouterSettings settings, in VirtualRouterState state, long nowNs, ref EffectBuffer effects)
    {
        if (state.Role != VirtualRouterRole.Active || state.IsLeaving || nowNs - state.AnnouncedFrom < AnnounceAgainNs)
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

    /// <summary>The role, told when it is another one.</summary>
    internal static VirtualRouterState Become(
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

    /// <summary>Something that should be known.</summary>
    internal static void Tell(VirtualRouterNote note, ref EffectBuffer effects) =>
        effects.Add(new VirtualRouterEffect { Kind = VirtualRouterEffectKind.Note, Note = note });

    /// <summary>No timer of a role runs, and nothing is remembered of whom it heard.</summary>
    internal static VirtualRouterState Idle(in VirtualRouterState state) => state with
    {
        DownAt = VirtualRouterTimes.Never,
        AdvertAt = VirtualRouterTimes.Never,
        AnnounceAt = VirtualRouterTimes.Never,
        PreemptAt = VirtualRouterTimes.Never,
        LeavingAt = VirtualRouterTimes.Never,
        IsWilling = false,
        IsResignHeard = false,
        IsLowerHeard = false,
        ActivePeer = default,
        ActivePriority = 0,
    };
}
