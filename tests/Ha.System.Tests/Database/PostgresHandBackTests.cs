namespace Ha.Tests.Database;

/// <summary>What ha:postgresql leaves behind when its resource is removed.</summary>
public sealed class PostgresHandBackTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task The_last_primary_accepts_writes_alone_and_its_standby_follows_it()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Until("n2 to count", () => Task.FromResult(farm.Record is { Needed: 1, SyncStandbys: ["n2"] }));
        await farm.Done("n1", "demote");
        await farm.Until("the restart", async () => await farm.Ask("n1", "select pg_is_in_recovery()") == "True");
        farm.Cluster.SetOption("/removed", "db");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");

        await StartByHand(farm, "n1");
        Assert.Equal("0", await farm.Ask("n1", "create table t as select 7 as i; select count(*) from pg_replication_slots"));
        await StartByHand(farm, "n2");
        await farm.Until("the row", async () => await farm.Ask("n2", "select i from t") == "7");
        Assert.Equal("0", await farm.Ask("n2", "select count(*) from pg_replication_slots"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_primary_that_returns_to_the_cluster_has_its_score_before_the_scheduler_learns_of_it()
    {
        using var farm = await ServerFarm.Make(["n1"]);
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Done("n1", "demote");
        farm.Cluster.SetOption("/removed", "db");
        await farm.Done("n1", "stop");
        await StartByHand(farm, "n1");
        farm.Cluster.SetOption("/removed", "");
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));

        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        Assert.Equal("1000", farm.Cluster.Attribute("n1", "master-db"));
    }

    private static Task<string> StartByHand(ServerFarm farm, string node) => ServerFarm.As(
        $"{ServerFarm.Programs}/pg_ctl", "start", "-D", farm.DataOf(node), "-l", $"{farm.DataOf(node)}.log", "-o",
        $"-p {farm.Port} -k {farm.Folder}/run-{node} -c config_file={farm.DataOf(node)}.conf");
}
