namespace Ha.Engine.Transport;

/// <summary>Limits how often a view's leader writes ordered messages to all members. A write wakes several threads on
/// each of them, which costs far more than a further message in the same write.</summary>
/// <param name="SpentUntil">The time at which the whole budget is available again.</param>
internal readonly record struct WriteBudget(TimeSpan SpentUntil)
{
    // At most 250 writes a second under lasting load, such as the first start of many resources.
    private static readonly TimeSpan s_costPerWrite = TimeSpan.FromMilliseconds(4);

    // The first 1,250 writes after a quiet period do not wait, so that a failover is not delayed.
    private static readonly TimeSpan s_burst = TimeSpan.FromSeconds(5);

    public TimeSpan NextWriteAt => SpentUntil - s_burst;

    public WriteBudget After(int writes, TimeSpan now) =>
        new((SpentUntil > now ? SpentUntil : now) + (s_costPerWrite * writes));
}
