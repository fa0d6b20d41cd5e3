namespace Ha.Vrrp.Balancing;

/// <summary>Detects that this host drops the connections that a NAT balancer forwards. Health checks cannot show that,
/// because they are not forwarded.</summary>
/// <param name="Assigned">The last value of <see cref="Ruleset.AssignedCounter"/>.</param>
/// <param name="Sent">The last value of <see cref="Ruleset.SentCounter"/>.</param>
/// <param name="InARow">The number of attempts that were assigned since one was last sent.</param>
/// <param name="At">The monotonic time of the last of them.</param>
internal sealed record DroppedConnections(long Assigned, long Sent, long InARow, TimeSpan At)
{
    // One is too few, because the two counters are not read at the same moment.
    private const int Threshold = 4;

    // A repair is visible only with the next connection, so an idle balancer must not keep the problem.
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(5);

    /// <summary>Returns the state after a reading of the counters. They restart when the table is replaced.</summary>
    public static DroppedConnections After(DroppedConnections? before, long assigned, long sent, TimeSpan now) =>
        before is null || sent != before.Sent || assigned < before.Assigned || now - before.At > s_memory
            ? new DroppedConnections(assigned, sent, 0, now)
            : assigned == before.Assigned ? before
            : new DroppedConnections(assigned, sent, before.InARow + assigned - before.Assigned, now);

    /// <summary>The problem to report; empty if there is none.</summary>
    public string Problem => InARow < Threshold ? ""
        : "this host did not forward the last new connections to the backend servers; accept them in the forward chain of its firewall, and enable IP forwarding on the interface where they arrive";
}
