using Ha.Databases.Data;

namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers that are restored from snapshots whose binlog is newer than their
/// tables.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbSnapshotTests
{
    private const string Copied = "file copy of a running or crashed server";
    private const string Recovered = "from a snapshot that was not atomic";

    [Fact, Requires(Need.Mariadb)]
    public async Task A_file_copy_of_a_running_primary_is_not_promoted_and_is_re_cloned()
    {
        using var farm = await Start(isSplit: false);
        await Snapshot(farm, "n1");
        await AddNewerBinlog(farm, "n1", isSplit: false);
        await Restore(farm, "n1", keepsInodes: false);
        await farm.Done("n1", "start");
        await farm.Reports("n1", Copied);
        Assert.Equal(1, (await farm.Order("n1", "promote")).Code);
        await farm.Done("n2", "promote");
        await IsRecloned(farm, "n1", Copied, "1,2,3");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_copy_whose_second_pass_follows_a_clean_stop_is_promoted()
    {
        using var farm = await Start(isSplit: false);
        await Snapshot(farm, "n1");
        await farm.Done("n1", "stop");
        await farm.Shell("cp -a n1/. snapshot; rm -r n1; mv snapshot n1");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Rows("n1", "1");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_file_copy_of_a_running_primary_can_be_adopted()
    {
        using var farm = await Start(isSplit: false);
        await Snapshot(farm, "n1");
        await Restore(farm, "n1", keepsInodes: false);
        farm.Cluster.SetOption("mariadb-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Rows("n1", "1");
        await farm.Reports("n2", "ha db reclone db n2");
        Assert.Empty(KeptData.List(farm.DataOf("n1")));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_position_beyond_the_truncated_binlog_is_not_promotable_even_for_the_next_daemon()
    {
        using var farm = await Start(isSplit: false);

        // A new agent is idle. The old one would follow a slow commit with a dummy write, which recovery cannot remove.
        farm.Begin("n1");
        farm.Signal("n2", "STOP");
        var insert = farm.Ask("n1", "insert into d.t values (0)", seconds: 120);
        await farm.Until("the prepared transaction", async () => await farm.Rule(
            "n1", "select count(*) from information_schema.processlist where state like 'Waiting for semi-sync ACK%'") == "1");
        await Snapshot(farm, "n1");
        farm.Signal("n2", "CONT");
        await insert;
        await AddNewerBinlog(farm, "n1", isSplit: false);
        await Restore(farm, "n1", keepsInodes: true);
        await farm.Done("n2", "promote");

        farm.Parameters["rejoin"] = "none";
        await farm.Done("n1", "start");
        await farm.Reports("n1", Recovered);
        farm.Begin("n1");
        await farm.Reports("n1", Recovered);
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));
        await farm.Done("n1", "stop");
        farm.Parameters["rejoin"] = "clone";
        await farm.Done("n1", "start");
        await IsRecloned(farm, "n1", Recovered, "0,1,2,3");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_former_primary_from_snapshots_of_two_volumes_is_re_cloned()
    {
        using var farm = await Start(isSplit: true);
        await Snapshot(farm, "n1");
        await AddNewerBinlog(farm, "n1", isSplit: true);
        await Restore(farm, "n1", keepsInodes: true);
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await IsRecloned(farm, "n1", Recovered, "1,2,3");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_from_snapshots_of_two_volumes_is_re_cloned()
    {
        using var farm = await Start(isSplit: true);
        await Snapshot(farm, "n2");
        await AddNewerBinlog(farm, "n2", isSplit: true);
        await Restore(farm, "n2", keepsInodes: true);
        await farm.Done("n2", "start");
        await IsRecloned(farm, "n2", Recovered, "1,2,3");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_primary_that_crashed_while_no_agent_ran_needs_no_copy()
    {
        using var farm = await Start(isSplit: true);
        farm.Signal("n1", "KILL");
        farm.Begin("n1");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);
    }

    private static async Task<MariadbFarm> Start(bool isSplit)
    {
        var farm = await MariadbFarm.Make("n1", "n2");
        try
        {
            foreach (var node in isSplit ? (string[])["n1", "n2"] : [])
            {
                await farm.Shell($"mkdir {node}-logs");
                await File.AppendAllLinesAsync(farm.DataOf(node) + ".cnf", [$"log_bin = {farm.DataOf(node)}-logs/ha-bin"]);
            }

            await farm.StartAll();
            await farm.Ask("n1", "insert into d.t values (1)", seconds: 30);
            await farm.Rows("n2", "1");
            await farm.Healthy("n1", "n2");
            return farm;
        }
        catch
        {
            farm.Dispose();
            throw;
        }
    }

    // The agent may be replacing a stamp meanwhile. Stamps are left out, as if the snapshots had the same ones.
    private static async Task Snapshot(MariadbFarm farm, string node)
    {
        farm.Signal(node, "STOP");
        await farm.Shell($"mkdir snapshot; cp -a $(ls -d {node}/* | grep -v ha-stamp) snapshot");
        farm.Signal(node, "CONT");
    }

    private static async Task AddNewerBinlog(MariadbFarm farm, string node, bool isSplit)
    {
        await farm.Ask("n1", "insert into d.t values (2)", seconds: 30);
        await farm.Until("the row", async () => await farm.Ask("n2", "select max(i) from d.t") == "2");
        await farm.Shell(isSplit ? $"mkdir snapshot-logs; cp -a {node}-logs/ha-bin.[0i]* snapshot-logs" : $"cp -a {node}/ha-bin.0* snapshot");
        await farm.Ask("n1", "insert into d.t values (3)", seconds: 30);
        await farm.Until("the row", async () => await farm.Ask("n2", "select max(i) from d.t") == "3");
    }

    // A hard link keeps the identity of a file, as a snapshot of a volume does. The stop empties that file, so its
    // content is written back.
    private static async Task Restore(MariadbFarm farm, string node, bool keepsInodes)
    {
        await farm.Shell(keepsInodes ? $"cp snapshot/ha-running content; ln -f {node}/ha-running snapshot" : "true");
        farm.Signal(node, "KILL");
        await farm.Done(node, "stop");
        await farm.Shell(keepsInodes ? "cat content > snapshot/ha-running" : "true");
        await farm.Shell(
            $"rm -r {node}; mv snapshot {node}; if test -d snapshot-logs; then rm -r {node}-logs; mv snapshot-logs {node}-logs; fi");
    }

    private static async Task IsRecloned(MariadbFarm farm, string node, string reason, string rows)
    {
        await farm.Healthy("n1", "n2");
        Assert.Contains(reason, farm.Log, StringComparison.Ordinal);
        await farm.Rows(node, rows);
        Assert.Single(KeptData.List(farm.DataOf(node)));
    }
}
