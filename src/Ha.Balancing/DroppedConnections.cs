namespace Ha.Balancing;

/// <summary>Detects from two packet counters that the clients' traffic is lost on one path.</summary>
/// <param name="Entered">The last count of the packets that entered the path.</param>
/// <param name="Passed">The last count of the packets that show that it works.</param>
/// <param name="InARow">The number of packets that entered since one last passed.</param>
/// <param name="At">The monotonic time of the last of them.</param>
/// <param name="SuspectedAt">The time at which <paramref name="InARow"/> reached the threshold.</param>
internal sealed record DroppedConnections(long Entered, long Passed, long InARow, TimeSpan At, TimeSpan? SuspectedAt)
{
    private const int Threshold = 4;

    // The replies to a burst of connections may still be on their way.
    private static readonly TimeSpan s_replyTime = TimeSpan.FromSeconds(2);

    // A repair is visible only with the next connection, so an idle balancer must not keep the problem.
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(5);

    /// <summary>Returns the state after a reading of the counters. They restart when the table is replaced.</summary>
    public static DroppedConnections After(DroppedConnections? before, long entered, long passed, TimeSpan now)
    {
        if (before is null || passed != before.Passed || entered < before.Entered || now - before.At > s_memory)
        {
            return new DroppedConnections(entered, passed, 0, now, null);
        }

        var inARow = before.InARow + entered - before.Entered;
        var suspectedAt = inARow < Threshold ? null : (TimeSpan?)(before.SuspectedAt ?? now);
        return entered == before.Entered ? before
            : new DroppedConnections(entered, passed, inARow, now, suspectedAt);
    }

    /// <summary>True if enough attempts have stayed without a result for long enough.</summary>
    public bool IsConfirmed(TrafficPath path, TimeSpan now) =>
        now - SuspectedAt >= s_replyTime && At - SuspectedAt >= path.Tolerance;
}
