namespace Ha.Lab.Tests;

/// <summary>The comparisons with other cluster managers that the documents cite, each in its smallest form. They check
/// that the benchmark still runs, not its figures. manual/tools.txt has the remaining benchmarks.</summary>
[Collection("alone")]
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/benchmarks")]
public sealed class BenchmarkTests
{
    [Fact, Requires(Need.Pacemaker)]
    public void Scale_runs_beside_Pacemaker()
    {
        var (code, output) = Lab.Script("scale", "--prefix", Lab.NewPrefix(), "--pacemaker", "3", "40");
        Assert.True(code == 0, output);
    }

    [Theory, Requires(Need.Postgres, Need.Patroni)]
    [InlineData("patroni")]
    [InlineData("patroni-default")]
    public void Takeover_runs_with_Patroni(string stack) => Takeover(stack);

    [Theory, Requires(Need.Postgres, Need.Pacemaker, Need.PafAgent)]
    [InlineData("pacemaker")]
    [InlineData("pacemaker-default")]
    public void Takeover_runs_with_Pacemaker_and_PAF(string stack) => Takeover(stack);

    [Theory, Requires(Need.Mariadb, Need.Pacemaker)]
    [InlineData("ours-mariadb")]
    [InlineData("pacemaker-mariadb")]
    public void Takeover_runs_with_MariaDB(string stack) => Takeover(stack);

    [Theory, Requires(Need.Redis, Need.Pacemaker)]
    [InlineData("ours-redis")]
    [InlineData("pacemaker-redis")]
    [InlineData("sentinel")]
    public void Takeover_runs_with_Redis(string stack) => Takeover(stack);

    [Fact, Requires(Need.Pacemaker)]
    public void Idle_runs_on_corosync_beside_Pacemaker()
    {
        var (code, output) = Lab.Tool("idle", Engine.Corosync, "--stack", "both", "--seconds", "1");
        Assert.True(code == 0, output);
        Assert.Contains("crm_mon -1 on", output, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Debian12Hosts)]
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
