using Ha.InformationBase.Model;

namespace Ha.Resources.Watchdog;

/// <summary>What a node knows of itself when its watchdog is to be patted.</summary>
/// <param name="IsActive">It is in an epoch.</param>
/// <param name="RunsSomething">Something of the cluster's may run here.</param>
/// <param name="NoQuorumPolicy">What the cluster says of a node without quorum; null for nothing.</param>
/// <param name="SinceActive">How long it has been in no epoch; zero while it is.</param>
public sealed record WatchdogView(bool IsActive, bool RunsSomething, string? NoQuorumPolicy, TimeSpan SinceActive)
{
    /// <summary>So long after a majority last heard this node the others may count it as dead; null where nobody counts
    /// on its watchdog.</summary>
    public TimeSpan? Promise { get; init; }

    /// <summary>How long ago that was.</summary>
    public TimeSpan SinceHeard { get; init; }

    /// <summary>The others want this node dead.</summary>
    public bool IsBeingFenced { get; init; }
}

/// <summary>Shall the host live: pure.</summary>
public static class WatchdogChecks
{
    /// <summary>The watchdog timeout of a node whose node.conf does not set one.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    /// <summary>True while the watchdog is to be patted. A node that has lost the others and could not stop what runs
    /// there is restarted, unless the cluster says that it shall go on alone. Where the others count on it, it is off
    /// before they do.</summary>
    /// <param name="view">What the node knows.</param>
    /// <param name="timeout">The watchdog's time: as long a node may try to stop; as long again until it
    /// restarts.</param>
    public static bool MayLive(WatchdogView view, TimeSpan timeout) => view.Promise is { } promise
        ? !view.IsBeingFenced && (!view.RunsSomething || IsInTime(promise, view.SinceHeard, timeout))
        : view.IsActive || !view.RunsSomething || view.NoQuorumPolicy switch
        {
            "freeze" or "ignore" or "demote" => true,
            "suicide" or "fence" => false,
            _ => view.SinceActive < timeout,
        };

    /// <summary>True where a watchdog that is patted now has restarted the host before its promise is due.</summary>
    /// <param name="promise">What the others count on.</param>
    /// <param name="sinceHeard">How long ago a majority last heard this node.</param>
    /// <param name="timeout">The watchdog's time.</param>
    public static bool IsInTime(TimeSpan promise, TimeSpan sinceHeard, TimeSpan timeout) =>
        sinceHeard + timeout + WatchdogPromise.Margin <= promise;
}
