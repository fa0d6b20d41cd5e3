using Ha.Daemon.Metrics;
using Ha.InformationBase.Records;

namespace Ha.Tests.Health;

public sealed class OutageTimeTests
{
    [Theory]
    [InlineData("database-writes-blocked", 30)]
    [InlineData("agent-warning", 0)]
    public void An_outage_counts_until_it_is_resolved(string code, int seconds)
    {
        var (world, times, start) = (new HealthWorld(), new OutageTimes(), DateTimeOffset.UnixEpoch);
        var record = new ConditionRecord($"{code}/web", code, "web", "", "critical", 0, "", "text", "");
        world.Apply(record.Store(world.Cib.Configuration));
        times.Update(world.Cib.Configuration, start);
        Assert.Equal(seconds / 2, times.Of("web", start.AddSeconds(15)).TotalSeconds);

        world.Apply(record.Remove(world.Cib.Configuration));
        times.Update(world.Cib.Configuration, start.AddSeconds(30));
        Assert.Equal(seconds, times.Of("web", start.AddHours(1)).TotalSeconds);
    }
}
