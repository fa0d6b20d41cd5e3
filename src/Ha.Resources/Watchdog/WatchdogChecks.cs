using Ha.InformationBase.Model;

namespace Ha.Resources.Watchdog;

/// <summary>The node state that determines whether the watchdog is fed.</summary>
/// <param name="IsActive">True if the node is in an active epoch.</param>
/// <param name="ResourcesMayBeRunning">True if cluster resources may be running on the node.</param>
/// <param name="NoQuorumPolicy">The cluster's <c>no-quorum-policy</c>; null if it is not set.</param>
/// <param name="SinceActive">The time since the node was last in an active epoch; zero while it is in one.</param>
public sealed record WatchdogView(
    bool IsActive, bool ResourcesMayBeRunning, string? NoQuorumPolicy, TimeSpan SinceActive)
{
    /// <summary>The reset deadline under watchdog fencing, measured from the last confirmed contact with a majority.
    /// After it, other nodes may assume that this node has reset itself. Null if watchdog fencing is not in
    /// use.</summary>
    public TimeSpan? Promise { get; init; }

    /// <summary>The time since a majority last confirmed contact with this node.</summary>
    public TimeSpan SinceContact { get; init; }

    /// <summary>True if the other nodes are fencing this node.</summary>
    public bool IsBeingFenced { get; init; }
}

/// <summary>Pure logic that decides whether the watchdog is fed or is left to reset the host.</summary>
public static class WatchdogChecks
{
    /// <summary>The watchdog timeout of a node whose node.conf does not set one.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The watchdog timeout between a daemon that restarts and its successor.</summary>
    public static readonly TimeSpan RestartTimeout = TimeSpan.FromSeconds(30);

    // The successor of a daemon that restarts has at least this long to rejoin.
    private static readonly TimeSpan s_shortestAllowance = TimeSpan.FromMinutes(1);

    /// <summary>Returns how much longer the promise of a daemon that restarts is. It covers the later reset with
    /// <see cref="RestartTimeout"/>.</summary>
    public static TimeSpan RestartAllowance(WatchdogDriver driver, TimeSpan timeout) =>
        driver.WorstCase(RestartTimeout) - driver.WorstCase(timeout) is var longer && longer > s_shortestAllowance
            ? longer : s_shortestAllowance;

    /// <summary>True if a daemon that restarts may set <see cref="RestartTimeout"/> and exit, because the promise that
    /// is in force has room for the <see cref="RestartAllowance"/>.</summary>
    public static bool MayExtend(WatchdogView view, WatchdogDriver driver, TimeSpan timeout) =>
        view.Promise is not { } promise
        || IsInTime(promise, view.SinceContact, driver.WorstCase(timeout) + RestartAllowance(driver, timeout));

    /// <summary>True if a new daemon may open the device, which feeds it, without breaking its predecessor's
    /// promise.</summary>
    /// <remarks>The device keeps the predecessor's timeout if its driver rejects the new one.</remarks>
    public static bool MayOpen(SavedWatchdogState? saved, FoundWatchdog device, TimeSpan timeout) => saved is null
        || (IsInTime(saved.Promise, saved.SinceContact, device.Driver.WorstCase(timeout))
            && IsInTime(saved.Promise, saved.SinceContact, device.Driver.Latest(device.ArmedTimeout ?? timeout)));

    /// <summary>True if the watchdog should be fed. A node that has lost quorum and could not stop its resources is
    /// reset, unless <c>no-quorum-policy</c> lets it continue. With watchdog fencing, feeding stops early enough that
    /// the reset happens before other nodes assume it has.</summary>
    /// <param name="timeout">The watchdog timeout. Without watchdog fencing, a node has this long to stop its
    /// resources, and is reset after the same time again.</param>
    /// <param name="worstCase">The longest time from this feed to the reset.</param>
    public static bool ShouldFeed(WatchdogView view, TimeSpan timeout, TimeSpan worstCase) =>
        view.Promise is { } promise
        ? !view.IsBeingFenced && (!view.ResourcesMayBeRunning || IsInTime(promise, view.SinceContact, worstCase))
        : view.IsActive || !view.ResourcesMayBeRunning || view.NoQuorumPolicy switch
        {
            "freeze" or "ignore" or "demote" => true,
            "suicide" or "fence" => false,
            _ => view.SinceActive < timeout,
        };

    /// <summary>True if a watchdog that is fed now would still reset the host, with a safety margin, before other nodes
    /// assume that it has.</summary>
    /// <param name="promise">The time after the last confirmed contact at which other nodes assume the reset.</param>
    /// <param name="sinceContact">The time since a majority last confirmed contact with this node.</param>
    /// <param name="untilReset">The longest time from this feed to the reset.</param>
    public static bool IsInTime(TimeSpan promise, TimeSpan sinceContact, TimeSpan untilReset) =>
        sinceContact + untilReset + WatchdogPromise.Margin <= promise;
}
