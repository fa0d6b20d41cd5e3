namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with servers that ran without a binlog while the agent was not watching.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbOutsideTests
{
    [Theory, Requires(Need.Mariadb)]
    [InlineData("TERM")]
    [InlineData("KILL")]
    public async Task The_replica_gets_the_rows_that_the_last_primary_got_outside(string signal)
    {
        using var farm = await StartAndStop();
        await RunOutside(farm, "n1", "insert into d.t values (1)", signal);
        await farm.Done("n1", "start");
        Assert.Equal(0, farm.Record!.Needed);
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Rows("n2", "1");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 2, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_with_rows_from_outside_is_copied_again_and_its_data_is_pinned()
    {
        using var farm = await StartAndStop();
        await RunOutside(farm, "n2", "insert into d.t values (2)", "TERM");
        await StartAgain(farm);
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        Assert.Single(Directory.GetDirectories($"{farm.DataOf("n2")}/.ha-kept", "*-pinned"));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_run_without_a_write_causes_no_copy()
    {
        using var farm = await StartAndStop();
        await RunOutside(farm, "n1", "select * from d.t", "TERM");
        await RunOutside(farm, "n2", "select * from d.t", "TERM");
        await StartAgain(farm);
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_new_cluster_adopts_the_primary_that_a_dissolved_one_has_left_running()
    {
        using var farm = await StartAndStop();
        await StartAgain(farm);
        farm.Begin("n1");
        farm.Begin("n2");
        farm.Cluster.Dissolve();
        await farm.Rule("n1", "set global rpl_semi_sync_master_enabled = 0");
        await farm.Ask("n1", "insert into d.t values (1)");
        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        await farm.Order("n2", "monitor");
        await farm.Voters("n2");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "insert into d.t values (2)");
        await farm.Rows("n2", "1,2");
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_run_after_a_power_failure_is_found()
    {
        using var farm = await StartAndStop();
        await StartAgain(farm);
        await farm.Done("n2", "stop");
        farm.Begin("n1");
        await farm.Shell("pid=$(cat n1/*.pid); kill -KILL $pid; timeout 60 tail --pid=$pid -s 0.1 -f /dev/null");
        await RunOutside(farm, "n1", "insert into d.t values (1)", "TERM");
        await StartAgain(farm);
        await farm.Rows("n2", "1");
    }

    private static async Task<MariadbFarm> StartAndStop()
    {
        var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Rows("n2", "");
        await farm.Done("n1", "demote");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");
        return farm;
    }

    private static async Task StartAgain(MariadbFarm farm)
    {
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Healthy("n1", "n2");
    }

    // The agent of a removed resource does not look at the server.
    private static async Task RunOutside(MariadbFarm farm, string node, string statement, string signal)
    {
        farm.Cluster.SetOption("/removed", "db");
        await farm.StartByHand(node, $"--pid-file={farm.DataOf(node)}.outside");
        await farm.Ask(node, statement);
        await farm.Shell($"pid=$(cat {node}.outside); kill -{signal} $pid; timeout 60 tail --pid=$pid -s 0.1 -f /dev/null");
        farm.Cluster.SetOption("/removed", "");
    }
}
