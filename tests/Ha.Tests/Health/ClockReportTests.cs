using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Records;

namespace Ha.Tests.Health;

/// <summary>What nodes report about their clocks, and when a correction is refused.</summary>
public sealed class ClockReportTests
{
    private readonly HealthWorld _world = new();

    [Theory]
    [InlineData("n1", 59, null)]
    [InlineData("n1", -60, "-60")]
    [InlineData("n2", 59, "60")]
    [InlineData("n2", 5, null)]
    [InlineData("n2", 900, "900")]
    public void Only_a_large_change_is_published(string node, long offset, string? expected)
    {
        _world.Do("transient n2 #clock-offset 60");
        Assert.Equal(expected, ClockConditions.ReportOf(_world.Cib, node, offset));
    }

    [Fact]
    public void A_clock_is_adopted_only_if_most_hosts_agree()
    {
        Assert.NotNull(ClockConditions.WhyNotAdopt(_world.Cib, "n1", 900));
        _world.Do("transient n2 #clock-offset 901");
        Assert.Null(ClockConditions.WhyNotAdopt(_world.Cib, "n1", 900));
    }
}
