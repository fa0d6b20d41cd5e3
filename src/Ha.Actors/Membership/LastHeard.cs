namespace Ha.Actors.Membership;

/// <summary>The last time at which a member's daemon is known to have run.</summary>
/// <remarks>The time of delivery would not do. A message can be delivered long after its sender has crashed, and the
/// sender's next boot would then seem to have overlapped with it.</remarks>
/// <param name="Daemon">The random ID of that run of the daemon.</param>
/// <param name="Offset">This node's clock minus the daemon's, from the fastest recent message.</param>
/// <param name="At">The time, on this node's monotonic clock.</param>
public sealed record LastHeard(string Daemon, TimeSpan Offset, TimeSpan At)
{
    // More than two clocks drift apart between two messages.
    private static readonly TimeSpan s_drift = TimeSpan.FromMilliseconds(2);

    // Covers the delay of the fastest message.
    private static readonly TimeSpan s_margin = TimeSpan.FromSeconds(1);

    /// <summary>Returns the state after a message with the sender's time.</summary>
    public static LastHeard After(LastHeard? before, string daemon, TimeSpan sentAt, TimeSpan now)
    {
        var offset = before?.Daemon == daemon && before.Offset + s_drift < now - sentAt
            ? before.Offset + s_drift : now - sentAt;
        return new LastHeard(daemon, offset, sentAt + offset);
    }

    /// <summary>Returns true if a host with this uptime had booted before then.</summary>
    public bool IsAfterBoot(TimeSpan uptime, TimeSpan now) => now - uptime + s_margin < At;
}
