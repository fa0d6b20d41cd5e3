namespace Ha.Lab.Tests;

/// <summary>A real MariaDB on three hosts, under load: whatever breaks, no acknowledged row is lost.</summary>
[Requires(Need.Lab, Need.Corosync, Need.Mariadb), Trait("Tier", "full/databases")]
public sealed class MariadbTests
{
    // The engine matters only for noticing a lost host, so corosync gets one such fault.
    [Theory]
    [InlineData(Engine.Embedded, "killed,switch,off,frozen,standby,full")]
    [InlineData(Engine.Corosync, "off")]
    public void No_acknowledged_row_is_lost(Engine engine, string faults)
    {
        var (code, output) = Lab.Tool("mariadb", engine, "--fault", faults);
        Assert.True(code == 0, output);
        var lossless = output.Split('\n').Count(line => line.Contains("lost 0,", StringComparison.Ordinal));
        Assert.Equal(faults.Split(',').Length, lossless);
    }
}
