namespace Ha.Lab.Tests;

/// <summary>Agents that Pacemaker's users know, as their packages have them, keep a real PostgreSQL under our cluster:
/// it starts, its primary is killed, its host loses power, and it is moved, under load; no acknowledged row is lost.
/// </summary>
[Requires(Need.Lab, Need.Postgres)]
public sealed class TakeoverTests
{
    // The stack ours-default differs from ours only in its longer failure detection time.
    [Fact]
    public void A_killed_primary_is_replaced_on_the_embedded_engine() => Judge("ours-default", Engine.Embedded, "killed");

    [Fact, Requires(Need.Corosync, Need.PafAgent), Trait("Tier", "full/databases")]
    public void Paf_takes_over() => Judge("ours-paf", Engine.Corosync, "killed,switch,off");

    [Fact, Requires(Need.Corosync), Trait("Tier", "full/databases")]
    public void Pgsql_takes_over() => Judge("ours-pgsql", Engine.Corosync, "killed,switch,off");

    // The engine matters only for noticing a lost host, so corosync gets one such fault.
    [Theory, Requires(Need.Corosync), Trait("Tier", "full/databases")]
    [InlineData(Engine.Embedded, "killed,switch,frozen")]
    [InlineData(Engine.Corosync, "frozen")]
    public void Our_own_agent_takes_over(Engine engine, string faults) => Judge("ours", engine, faults);

    private static void Judge(string stack, Engine engine, string faults)
    {
        var (code, output) = Lab.Tool("takeover", engine, "--stack", stack, "--fault", faults);
        Assert.True(code == 0, output);
        Assert.All(faults.Split(','), fault => Assert.Contains(
            output.Split('\n'), line => line.StartsWith($"{stack,-17} {fault}", StringComparison.Ordinal)
                && line.Contains("lost 0,", StringComparison.Ordinal)));
    }
}
