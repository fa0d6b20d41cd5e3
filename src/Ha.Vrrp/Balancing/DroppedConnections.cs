namespace Ha.Vrrp.Balancing;

/// <summary>Detects that this host drops the traffic that a balancer forwards. Health checks cannot show that, because
/// they are not forwarded.</summary>
/// <param name="Assigned">The last value of <see cref="Ruleset.AssignedCounter"/>.</param>
/// <param name="Passed">The last value of <see cref="Ruleset.PassedCounter"/>.</param>
/// <param name="InARow">The number of packets that were assigned since one last passed.</param>
/// <param name="At">The monotonic time of the last of them.</param>
/// <param name="SuspectedAt">The time at which <paramref name="InARow"/> reached the threshold.</param>
internal sealed record DroppedConnections(long Assigned, long Passed, long InARow, TimeSpan At, TimeSpan? SuspectedAt)
{
    private const int Threshold = 4;

    // The replies to a burst of connections may still be on their way.
    private static readonly TimeSpan s_replyTime = TimeSpan.FromSeconds(2);

    // A repair is visible only with the next connection, so an idle balancer must not keep the problem.
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(5);

    /// <summary>Returns the state after a reading of the counters. They restart when the table is replaced.</summary>
    public static DroppedConnections After(DroppedConnections? before, long assigned, long passed, TimeSpan now)
    {
        if (before is null || passed != before.Passed || assigned < before.Assigned || now - before.At > s_memory)
        {
            return new DroppedConnections(assigned, passed, 0, now, null);
        }

        var inARow = before.InARow + assigned - before.Assigned;
        var suspectedAt = inARow < Threshold ? null : (TimeSpan?)(before.SuspectedAt ?? now);
        return assigned == before.Assigned ? before
            : new DroppedConnections(assigned, passed, inARow, now, suspectedAt);
    }

    /// <summary>Returns the problem to report; empty if there is none.</summary>
    public string Problem(Forwarding method, TimeSpan now) => !(now - SuspectedAt >= s_replyTime) ? ""
        : method == Forwarding.Direct
            ? "this host did not forward the last packets to the backend servers; accept them in the output chain of its firewall, for example with 'ct state untracked accept'"
            : "this host did not forward the last new connections to the backend servers, or their replies; accept both directions in the forward chain of its firewall, "
                + "for example with 'ct status dnat accept', and enable IP forwarding on the interfaces involved"
                + (method == Forwarding.Nat ? "; also check that the servers route their replies through this host" : "");
}
