using Ha.Databases.Promotion;

namespace Ha.Tests.Database;

/// <summary>How long a standby keeps away from a primary that somebody wants to replace.</summary>
public sealed class StandbyPromiseTests
{
    private readonly Clock _clock = new();

    [Fact]
    public void It_ends_with_its_time()
    {
        var promise = new StandbyPromise(_clock);
        Assert.False(promise.IsInEffect("n1"));
        promise.Give("n1");
        _clock.Now = StandbyPromise.Length - TimeSpan.FromSeconds(1);
        Assert.True(promise.IsInEffect("n1"));
        _clock.Now = StandbyPromise.Length;
        Assert.False(promise.IsInEffect("n1"));
    }

    // A standby kept away from n1 for half a minute after n1 had lost its place, and had it back.
    [Fact]
    public void It_ends_once_another_was_promoted_and_does_not_come_back_with_the_first()
    {
        var promise = new StandbyPromise(_clock);
        promise.Give("n1");
        Assert.False(promise.IsInEffect("n2"));
        Assert.False(promise.IsInEffect("n1"));
        promise.Give("n1");
        Assert.True(promise.IsInEffect("n1"));
        Assert.Equal(2, promise.Count);
    }

    private sealed class Clock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
