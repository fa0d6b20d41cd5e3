namespace Ha.Lab.Tests;

/// <summary>A real MariaDB on three hosts, under load: whatever breaks, no acknowledged row is lost.</summary>
[Requires(Need.Lab, Need.Corosync, Need.Mariadb), Trait("Tier", "full/databases")]
public sealed class MariadbTests
{
    [Theory]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void No_acknowledged_row_is_lost(Engine engine)
    {
        var (code, output) = Lab.Tool("mariadb", engine, "--fault", "killed,switch,off,frozen,standby,full");
        Assert.True(code == 0, output);
        Assert.Equal(6, output.Split('\n').Count(line => line.Contains("lost 0,", StringComparison.Ordinal)));
    }
}
