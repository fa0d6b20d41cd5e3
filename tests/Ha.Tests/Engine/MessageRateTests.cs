using Ha.Actors.Messaging;
using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

public sealed class MessageRateTests
{
    [Theory]
    [InlineData(3, 50, 8000, 50)]
    [InlineData(8, 200, 8000, 200)]
    [InlineData(16, 200, 8000, 400)]
    [InlineData(32, 200, 8000, 800)]
    [InlineData(32, 200, 1000, 200)]
    [InlineData(16, 1000, 8000, 1000)]
    public void A_large_cluster_sends_fewer_heartbeats_if_lost_after_allows_it(
        int nodes, int configuredMs, int lostAfterMs, int expectedMs) =>
        Assert.Equal(Ms(expectedMs), EngineTiming.HeartbeatInterval(Ms(configuredMs), Ms(lostAfterMs), nodes));

    [Fact]
    public void Only_lasting_load_delays_writes()
    {
        var now = TimeSpan.FromMinutes(1);
        var budget = default(WriteBudget).After(1250, now);
        Assert.Equal(now, budget.NextWriteAt);

        budget = budget.After(15, now);
        Assert.Equal(now + Ms(60), budget.NextWriteAt);

        var later = now + TimeSpan.FromSeconds(6);
        Assert.Equal(later, budget.After(1250, later).NextWriteAt);
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);
}
