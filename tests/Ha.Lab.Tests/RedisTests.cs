namespace Ha.Lab.Tests;

/// <summary>A real Redis on three hosts, under load: whatever breaks, no write that was waited for is lost.</summary>
[Requires(Need.Lab, Need.Corosync, Need.Redis), Trait("Tier", "full/databases")]
public sealed class RedisTests
{
    // The engine matters only for noticing a lost host, so corosync gets one such fault.
    [Theory]
    [InlineData(Engine.Embedded, "killed,switch,off,frozen,standby,full")]
    [InlineData(Engine.Corosync, "off")]
    public void No_write_that_was_waited_for_is_lost(Engine engine, string faults)
    {
        var (code, output) = Lab.Tool("redis", engine, "--fault", faults);
        Assert.True(code == 0, output);
        var lossless = output.Split('\n').Count(line => line.Contains("lost 0,", StringComparison.Ordinal));
        Assert.Equal(faults.Split(',').Length, lossless);
    }
}
