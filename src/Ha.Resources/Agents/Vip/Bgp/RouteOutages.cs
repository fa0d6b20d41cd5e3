namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Adds up the recent times in which a holder did not advertise its address, so that a flapping session causes
/// a failover too. All times are monotonic.</summary>
/// <param name="Earlier">The sum of the outages that have ended.</param>
/// <param name="Since">When a monitor first found the current outage; null if there is none.</param>
/// <param name="LastAt">When a monitor last found the address unadvertised.</param>
/// <param name="IsShared">True if no other node could have taken over at some time in the current outage. It is then
/// no sign of a fault of the holder, and is not added.</param>
internal readonly record struct RouteOutages(TimeSpan Earlier, TimeSpan? Since, TimeSpan LastAt, bool IsShared)
{
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(1);

    // If a router has failed, the other nodes report the loss of their sessions within this time.
    private static readonly TimeSpan s_reportDelay = TimeSpan.FromSeconds(2);

    /// <summary>The time that counts toward a failover.</summary>
    public TimeSpan Duration => Current >= s_reportDelay && !IsShared ? Earlier + Current : Current;

    private TimeSpan Current => LastAt - (Since ?? LastAt);

    /// <summary>Returns the state after a monitor has found the address unadvertised.</summary>
    public RouteOutages Lost(TimeSpan now, bool hasBetterNode) => new(
        Since is null && now - LastAt > s_memory ? TimeSpan.Zero : Earlier, Since ?? now, now,
        IsShared || !hasBetterNode);

    /// <summary>Returns the state after any other result. An outage that a stop ends is not added.</summary>
    public RouteOutages Ended(bool isRecovered) =>
        new(isRecovered && !IsShared ? Earlier + Current : Earlier, null, LastAt, false);
}
