namespace Ha.Tests.Database;

/// <summary>The system's clock, whose timestamps a test can move forward. Timers run in real time.</summary>
internal sealed class SkippingClock : TimeProvider
{
    private long _skipped;
    private long _timers;

    /// <summary>Counts the timers, and so the passes of a loop that polls.</summary>
    public long Timers => Interlocked.Read(ref _timers);

    public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)(time.TotalSeconds * TimestampFrequency));

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _skipped);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Interlocked.Increment(ref _timers);
        return base.CreateTimer(callback, state, dueTime, period);
    }
}
