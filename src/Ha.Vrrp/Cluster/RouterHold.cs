using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Cluster;

/// <summary>Keeps the policy engine and the LAN from undoing each other's decisions for ever: what the LAN takes back
/// soon after an order stays where it is for a while, each time for longer.</summary>
/// <param name="OrderedAwayAt">When the policy engine last took the role away; null for never.</param>
/// <param name="Times">How often the LAN took it back in a row.</param>
/// <param name="Until">Until when it stays.</param>
public readonly record struct RouterHold(TimeSpan? OrderedAwayAt, int Times, TimeSpan Until)
{
    private const int MostTimes = 6;
    private static readonly TimeSpan s_undone = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_first = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_longest = TimeSpan.FromMinutes(10);

    /// <summary>The policy engine took the role away.</summary>
    public RouterHold Ordered(TimeSpan now) => this with
    {
        OrderedAwayAt = now,
        Times = now - Until > s_longest ? 0 : Times,
    };

    /// <summary>The LAN gave it back, though nobody resigned.</summary>
    public RouterHold Taken(TimeSpan now, RoleCause cause) =>
        cause == RoleCause.Silence && OrderedAwayAt is { } at && now - at < s_undone
            ? new RouterHold(null, Math.Min(Times + 1, MostTimes), now + Length(Times))
            : this;

    /// <summary>True while it stays.</summary>
    public bool IsHeld(TimeSpan now) => now < Until;

    private static TimeSpan Length(int times)
    {
        var length = s_first * Math.Pow(2, times);
        return length < s_longest ? length : s_longest;
    }
}
