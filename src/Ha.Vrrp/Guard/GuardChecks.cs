using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Guard;

/// <summary>What the guard does with the addresses of a dead process. Times by the monotonic clock, in
/// nanoseconds.</summary>
/// <param name="ResignAt">When everybody is told that the router goes; Never for not at all.</param>
/// <param name="DropAt">When the addresses go at the latest: somebody who is heard makes them go at once.</param>
public readonly record struct GuardPlan(long ResignAt, long DropAt);

/// <summary>The guard's decisions: how long the addresses of a process that was killed may stay, and when the others
/// are told.</summary>
public static class GuardChecks
{
    /// <summary>A killed process's addresses are gone after this.</summary>
    public const long LongestHoldNs = 2_500_000_000;

    /// <summary>A new process is waited for no longer than this, however long the interval is.</summary>
    public const long LongestWaitNs = 1_500_000_000;

    /// <summary>So much a new process needs to be there, on a host that is not idle. With an interval in which it
    /// cannot be back before anybody misses it, nobody waits for it.</summary>
    public const long RestartNs = 600_000_000;

    /// <summary>So many deaths within <see cref="DeathWindowNs"/> are too many.</summary>
    public const int MostDeaths = 5;

    /// <summary>With this a process ends that is to be started again at once: its host has changed. Source: EX_TEMPFAIL
    /// of sysexits.h.</summary>
    public const int StartAgain = 75;

    /// <summary>The time in which deaths are counted.</summary>
    public const long DeathWindowNs = 60_000_000_000;

    // Others miss an active router after three intervals.
    private const int IntervalsToWait = 2;

    /// <summary>What to do with the addresses of one router.</summary>
    /// <param name="settings">The router.</param>
    /// <param name="held">What its process left.</param>
    /// <param name="diedAt">When that process ended.</param>
    /// <param name="restarts">A new one is being started.</param>
    public static GuardPlan PlanOf(VirtualRouterSettings settings, in HeldRouter held, long diedAt, bool restarts)
    {
        var intervalNs = held.IntervalCs == 0
            ? settings.IntervalNs : held.IntervalCs * VirtualRouterTimes.CentisecondNs;

        // It was frozen before it was killed: the kernel's lease has ended its addresses, or ends them, and others may
        // have them.
        var wasFrozen = diedAt - held.AdvertAt > settings.DownTimerAdverts * intervalNs;

        // Its grant was the process's: without one nobody may have these addresses, not for a moment.
        if (settings.Class == VipClass.Fenced || wasFrozen)
        {
            return new GuardPlan(VirtualRouterTimes.Never, diedAt);
        }

        // One that is bound to a resource comes back as a backup: it is told by the cluster what runs here.
        var patience = IntervalsToWait * intervalNs;
        var resignAt = restarts && settings.Class == VipClass.Free && patience >= RestartNs
            ? Math.Clamp(held.AdvertAt + patience, diedAt, diedAt + LongestWaitNs)
            : diedAt;
        return new GuardPlan(resignAt, diedAt + LongestHoldNs);
    }

    /// <summary>Is a new process started after so many deaths?</summary>
    /// <param name="deaths">When the processes died, the last one too.</param>
    /// <param name="now">Now.</param>
    public static bool MayRestart(IEnumerable<long> deaths, long now) =>
        deaths.Count(at => now - at < DeathWindowNs) < MostDeaths;
}
