namespace Ha.Actors.Replication;

/// <summary>How long to wait before a message that the engine did not take is offered again: an eighth of the time that
/// it has refused for, within bounds.</summary>
internal static class SendPace
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_longest = TimeSpan.FromMilliseconds(50);

    public static TimeSpan RetryAfter(TimeSpan refused) =>
        TimeSpan.FromTicks(Math.Clamp(refused.Ticks / 8, s_shortest.Ticks, s_longest.Ticks));
}
