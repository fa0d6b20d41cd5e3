namespace Ha.Actors.Replication;

/// <summary>Computes the backoff before resending a message that the engine refused: one eighth of the time that it has
/// been refusing, between 2 and 50 ms.</summary>
internal static class SendBackoff
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_longest = TimeSpan.FromMilliseconds(50);

    public static TimeSpan RetryAfter(TimeSpan refused) =>
        TimeSpan.FromTicks(Math.Clamp(refused.Ticks / 8, s_shortest.Ticks, s_longest.Ticks));
}
