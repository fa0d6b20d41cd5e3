namespace Ha.Lab.Tests;

/// <summary>A real Redis on three hosts, under load: whatever breaks, no write that was waited for is lost.</summary>
[Requires(Need.Lab, Need.Corosync, Need.Redis), Trait("Tier", "full/databases")]
public sealed class RedisTests
{
    [Theory]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void No_write_that_was_waited_for_is_lost(Engine engine)
    {
        var (code, output) = Lab.Tool("redis", engine, "--fault", "killed,switch,off,frozen,standby,full");
        Assert.True(code == 0, output);
        Assert.Equal(6, output.Split('\n').Count(line => line.Contains("lost 0,", StringComparison.Ordinal)));
    }
}
