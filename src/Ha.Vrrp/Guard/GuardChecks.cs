using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Guard;

/// <summary>The times, in monotonic nanoseconds, at which the guard acts on the addresses of a dead VRRP
/// process.</summary>
/// <param name="ResignAt">When to send the priority 0 advertisement; <see cref="VirtualRouterTimes.Never"/> to send
/// none.</param>
/// <param name="DropAt">When to remove the addresses at the latest. They are removed earlier if another router
/// advertises.</param>
public readonly record struct GuardSchedule(long ResignAt, long DropAt);

/// <summary>The guard's decisions: how long the addresses of a killed VRRP process stay, when to resign on its behalf,
/// and whether to restart it.</summary>
public static class GuardChecks
{
    /// <summary>The maximum time for which a killed process's addresses are kept.</summary>
    public const long LongestHoldNs = 2_500_000_000;

    /// <summary>The maximum time to wait for a restarted process before resigning, regardless of the advertisement
    /// interval.</summary>
    public const long LongestWaitNs = 1_500_000_000;

    /// <summary>The time that a new process needs to start on a busy host. If two advertisement intervals are shorter
    /// than this, the guard resigns immediately instead of waiting.</summary>
    public const long RestartNs = 600_000_000;

    /// <summary>The process is not restarted once it has died this many times within
    /// <see cref="DeathWindowNs"/>.</summary>
    public const int MaxDeaths = 5;

    /// <summary>The length of the sliding window in which deaths of the VRRP process count toward
    /// <see cref="MaxDeaths"/>.</summary>
    public const long DeathWindowNs = 60_000_000_000;

    // How many advertisement intervals the guard waits for a restarted process. It is less than the three intervals
    // after which backups take over.
    private const int IntervalsToWait = 2;

    /// <summary>Returns the guard's schedule for one router's addresses.</summary>
    /// <param name="settings">The router's configuration.</param>
    /// <param name="held">The state that the dead process left in shared memory.</param>
    /// <param name="diedAt">When the process died.</param>
    /// <param name="restarts">True if a new process is being started.</param>
    public static GuardSchedule ScheduleOf(
        VirtualRouterSettings settings, in HeldRouter held, long diedAt, bool restarts)
    {
        var intervalNs = held.IntervalCs == 0
            ? settings.IntervalNs : held.IntervalCs * VirtualRouterTimes.CentisecondNs;

        // If the process was frozen before it died, its address leases have expired or are about to, and another router
        // may already be active.
        var wasFrozen = diedAt - held.AdvertAt > settings.DownTimerAdverts * intervalNs;

        // A fenced router's grant died with its process, and the addresses must not be held without a grant, even
        // briefly.
        if (settings.Class == VipClass.Fenced || wasFrozen)
        {
            return new GuardSchedule(VirtualRouterTimes.Never, diedAt);
        }

        // Wait for the restarted process only if the router's class is "free". A "bound" router restarts as a backup
        // anyway, because it must first ask the cluster whether its resource runs here.
        var waitNs = IntervalsToWait * intervalNs;
        var resignAt = restarts && settings.Class == VipClass.Free && waitNs >= RestartNs
            ? Math.Clamp(held.AdvertAt + waitNs, diedAt, diedAt + LongestWaitNs)
            : diedAt;
        return new GuardSchedule(resignAt, diedAt + LongestHoldNs);
    }

    /// <summary>Returns true if the restart limit has not been reached.</summary>
    /// <param name="deaths">The times of all deaths, including the latest.</param>
    /// <param name="now">The current time.</param>
    public static bool MayRestart(IEnumerable<long> deaths, long now) =>
        deaths.Count(at => now - at < DeathWindowNs) < MaxDeaths;
}
