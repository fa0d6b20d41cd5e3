using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>Stops the scheduler and the VRRP election from endlessly reversing each other. If the election returns the
/// active role to a node soon after a demote, the role is pinned there for a while, with exponential backoff.</summary>
/// <param name="OrderedAwayAt">When the scheduler last demoted this node; null if no demote is being tracked.</param>
/// <param name="Times">The number of consecutive reversals.</param>
/// <param name="Until">When the pin expires.</param>
public readonly record struct RouterHold(TimeSpan? OrderedAwayAt, int Times, TimeSpan Until)
{
    private const int MaxTimes = 6;
    private static readonly TimeSpan s_undone = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_first = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(10);

    /// <summary>Records that the scheduler demoted this node. The backoff resets if the role was last pinned to this
    /// node more than 10 minutes ago.</summary>
    public RouterHold OnDemoted(TimeSpan now) => this with
    {
        OrderedAwayAt = now,
        Times = now - Until > s_longest ? 0 : Times,
    };

    /// <summary>Records that the router became active. If no other router took over after a demote, so that this one
    /// timed out and became active again within a minute, the role is pinned to this node.</summary>
    public RouterHold OnBecameActive(TimeSpan now, RoleCause cause) =>
        cause == RoleCause.Silence && OrderedAwayAt is { } at && now - at < s_undone
            ? new RouterHold(null, Math.Min(Times + 1, MaxTimes), now + Length(Times))
            : this;

    /// <summary>Returns true while the role is pinned to this node.</summary>
    public bool IsHeld(TimeSpan now) => now < Until;

    private static TimeSpan Length(int times)
    {
        var length = s_first * Math.Pow(2, times);
        return length < s_longest ? length : s_longest;
    }
}
