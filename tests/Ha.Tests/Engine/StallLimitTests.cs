using Ha.Actors.Messaging;

namespace Ha.Tests.Engine;

/// <summary>A stalled connection is replaced before TCP's backoff can outlast the failure detection time.</summary>
public sealed class StallLimitTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(5, 2)]
    [InlineData(12, 4)]
    [InlineData(60, 20)]
    public void The_limit_is_a_third_of_a_long_lost_after(int lostAfter, int limit) =>
        Assert.Equal(limit, EngineTiming.StallLimit(TimeSpan.FromSeconds(lostAfter)).TotalSeconds);
}
