namespace Ha.Lab.Tests;

/// <summary>The comparisons with other cluster managers that the documents cite, each in its smallest form. They check
/// that the benchmark still runs, not its figures. manual/tools.txt has the remaining benchmarks.</summary>
/// <remarks>A change to ha cannot break another cluster manager, so those have the area rivals.</remarks>
[Collection("alone")]
[Requires(Need.Lab, Need.Corosync)]
public sealed class BenchmarkTests
{
    [Fact, Trait("Tier", "release/benchmarks")]
    public void Scale_runs()
    {
        var (code, output) = Lab.Script("scale", "--prefix", Lab.NewPrefix(), "3", "40");
        Assert.True(code == 0, output);
    }

    [Fact, Requires(Need.Pacemaker), Trait("Tier", "release/rivals")]
    public void Scale_runs_beside_Pacemaker()
    {
        var (code, output) = Lab.Script("scale", "--prefix", Lab.NewPrefix(), "--pacemaker", "3", "40");
        Assert.True(code == 0, output);
    }

    [Theory, Requires(Need.Postgres, Need.Patroni), Trait("Tier", "release/rivals")]
    [InlineData("patroni")]
    [InlineData("patroni-default")]
    public void Takeover_runs_with_Patroni(string stack) => Takeover(stack);

    [Theory, Requires(Need.Postgres, Need.Pacemaker, Need.PafAgent), Trait("Tier", "release/rivals")]
    [InlineData("pacemaker")]
    [InlineData("pacemaker-default")]
    public void Takeover_runs_with_Pacemaker_and_PAF(string stack) => Takeover(stack);

    [Theory, Requires(Need.Mariadb, Need.Redis), Trait("Tier", "release/benchmarks")]
    [InlineData("ours-mariadb")]
    [InlineData("ours-redis")]
    public void Takeover_runs_with_our_agents(string stack) => Takeover(stack);

    [Fact, Requires(Need.Mariadb, Need.Pacemaker), Trait("Tier", "release/rivals")]
    public void Takeover_runs_with_Pacemaker_and_MariaDB() => Takeover("pacemaker-mariadb");

    [Theory, Requires(Need.Redis, Need.Pacemaker), Trait("Tier", "release/rivals")]
    [InlineData("pacemaker-redis")]
    [InlineData("sentinel")]
    public void Takeover_runs_with_Redis(string stack) => Takeover(stack);

    [Fact, Trait("Tier", "release/benchmarks")]
    public void Idle_runs_on_corosync()
    {
        var (code, output) = Lab.Tool("idle", Engine.Corosync, "--stack", "ha", "--seconds", "1");
        Assert.True(code == 0, output);
    }

    [Fact, Requires(Need.Pacemaker), Trait("Tier", "release/rivals")]
    public void Idle_runs_on_corosync_beside_Pacemaker()
    {
        var (code, output) = Lab.Tool("idle", Engine.Corosync, "--stack", "both", "--seconds", "1");
        Assert.True(code == 0, output);
        Assert.Contains("crm_mon -1 on", output, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Debian12Hosts), Trait("Tier", "release/benchmarks")]
    public void Deaths_runs_on_Debian_hosts()
    {
        var (code, output) = Lab.Tool("deaths", Engine.Embedded, "--on", "debian", "--runs", "1", "workers");
        Assert.True(code == 0, output);
    }

    private static void Takeover(string stack)
    {
        var (code, output) = Lab.Tool("takeover", Engine.Corosync, "--stack", stack, "--fault", "switch");
        Assert.True(code == 0, output);
        Assert.Matches($@"(?m)^{stack} +switch .* gap +\d+ ms", output);
    }
}
