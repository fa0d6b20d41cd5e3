using Ha.Tests.Database;

namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers into which data is loaded, whose disk fills, or that apply slowly.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbRestoreTests
{
    [Theory, Requires(Need.Mariadb), InlineData(""), InlineData("flush privileges")]
    public async Task The_accounts_that_a_dump_has_removed_are_created_again(string then)
    {
        using var farm = await Start();
        await farm.Rule("n1", $"delete from mysql.global_priv where user = 'replicator'; {then}");
        await farm.Until("the repair", () => Task.FromResult(farm.Log.Split("corrected the replication user").Length > 2));
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (1)", seconds: 120);
        await farm.Rows("n1", "1");
        Assert.Equal("0", await farm.Rule("n2", "select count(*) from mysql.user where user = 'replicator' and password = ''"));
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_table_that_only_the_primary_has_makes_the_replica_unready()
    {
        using var farm = await Start();
        await farm.Rule("n1", "set sql_log_bin = 0; create table d.loaded (i int primary key)");
        await farm.Reports("n1", "n2 is not, because the tables of the database d differ");
        await farm.Rule("n2", "set sql_log_bin = 0; create table d.loaded (i int primary key)");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Root, Need.Mariadb)]
    public async Task A_primary_with_a_full_disk_hands_over()
    {
        using var farm = await Start(smallDisk: "n1");
        await farm.Ask("n1", "insert into d.t values (1)");
        SmallDisk.Fill(farm.DataOf("n1"));
        var blocked = farm.Ask("n1", "insert into d.t select seq from d.seq_100_to_9000", seconds: 120);
        await farm.Until("the handover", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "-3"));
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (2)", seconds: 120);
        await Task.WhenAny(blocked);
        Assert.Equal(blocked.IsCompletedSuccessfully ? "8903" : "2", await farm.Ask("n2", "select count(*) from d.t"));
    }

    [Fact, Requires(Need.Root, Need.Mariadb)]
    public async Task Commits_go_on_without_a_replica_whose_disk_is_full()
    {
        // As a statement, the insert would fit into the last block of the relay log.
        using var farm = await Start(smallDisk: "n2", option: "binlog_format=row");
        await farm.Until("the replica", () => Task.FromResult(farm.Record is { Needed: 1, SyncStandbys: ["n2"] }));
        SmallDisk.Fill(farm.DataOf("n2"));
        await farm.Ask("n1", "insert into d.t select seq from d.seq_1_to_9000", seconds: 120);
        Assert.Equal(0, farm.Record!.Needed);
        Assert.Equal("9000", await farm.Ask("n1", "select count(*) from d.t"));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task The_last_primary_returns_if_it_is_ready_before_the_replica_has_applied_its_log()
    {
        using var farm = await Start();
        await farm.Rule(
            "n1", "set binlog_format = statement; insert into d.t values (1 + sleep(if(@@global.read_only, 600, 0)))");
        farm.Signal("n1", "KILL");
        await farm.Done("n1", "stop");
        var promoting = farm.Order("n2", "promote");
        await farm.Done("n1", "start");
        Assert.Contains("is ready first", (await promoting).Reason, StringComparison.Ordinal);
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (2)", seconds: 120);
        await farm.Rows("n1", "1,2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_pending_restart_outlasts_a_restart_of_the_daemon()
    {
        using var farm = await Start();
        await farm.Until("the first check", () => Task.FromResult(File.Exists($"{farm.DataOf("n1")}/ha-configuration")));
        farm.Configure("table_open_cache=500");
        farm.Begin("n1");
        await farm.Until("the pending restart", async () =>
            (await farm.Order("n1", "monitor")).Code != 7 && farm.Cluster.Attribute("n1", "mariadb-restart-db") is not null);
    }

    [Theory, Requires(Need.Mariadb)]
    [InlineData(1, true, true), InlineData(1, false, true), InlineData(0, true, false)]
    public async Task After_both_servers_are_killed_the_replica_takes_over_only_if_it_syncs_its_relay_log(
        int sync, bool hasBacklog, bool isPromoted)
    {
        using var farm = await Start(option: $"sync_relay_log={sync}");
        await farm.Until("the mark", () => Task.FromResult(sync == 0 || File.Exists($"{farm.DataOf("n2")}/ha-synced")));
        using var backup = hasBacklog ? await farm.Hold("n2") : null;
        await farm.Ask("n1", "insert into d.t values (1); insert into d.t values (2)");
        await farm.Rows("n2", hasBacklog ? "" : "1,2");
        farm.Cluster.Leave("n1");
        farm.Signal("n1", "KILL");
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Until("the verdict", async () => isPromoted ? farm.Cluster.Attribute("n2", "master-db") == "500"
            : (await farm.Messages("n2")).Contains("ha db accept-loss", StringComparison.Ordinal));
        var (code, reason, _) = await farm.Order("n2", "promote");
        Assert.True(isPromoted == (code == 0), $"promote: {code} {reason}\n{farm.Log}");
        await farm.Rows("n2", "1,2");
    }

    [Theory, Requires(Need.Mariadb), InlineData(true), InlineData(false)]
    public async Task A_recovered_replica_can_still_take_over_after_it_has_tried_to_reach_the_primary(bool hasBacklog)
    {
        using var farm = await Start(option: "sync_relay_log=1");
        await farm.Until("the mark", () => Task.FromResult(File.Exists($"{farm.DataOf("n2")}/ha-synced")));
        using var backup = hasBacklog ? await farm.Hold("n2") : null;
        await farm.Ask("n1", "insert into d.t values (1); insert into d.t values (2)");
        await farm.Rows("n2", hasBacklog ? "" : "1,2");
        farm.Signal("n2", "KILL");
        farm.Signal("n1", "KILL");
        await Task.WhenAll(farm.Done("n1", "stop"), farm.Done("n2", "stop"));
        await farm.Done("n2", "start");
        await farm.Until("the attempt", () => Task.FromResult(
            farm.Log.Split("has every transaction") is [_, var later]
            && later.Contains("replicating from n1", StringComparison.Ordinal)));

        farm.Cluster.Leave("n1");
        await farm.Done("n2", "promote");
        await farm.Rows("n2", "1,2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_whose_redo_log_is_damaged_is_copied_again()
    {
        using var farm = await Start();
        await farm.Ask("n1", "insert into d.t values (1)");
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.Shell($"dd if=/dev/zero of={farm.DataOf("n2")}/ib_logfile0 bs=4096 seek=1 count=64 conv=notrunc 2> log");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        await farm.Rows("n2", "1");
        Assert.Single(Directory.GetDirectories($"{farm.DataOf("n2")}/.ha-kept"), path => File.Exists($"{path}/ha-running"));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_server_that_is_started_by_hand_beside_the_primary_is_reported()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        await farm.StartByHand("n2");
        await farm.Until("the warning", () => Task.FromResult(
            farm.Cluster.Attribute("n2", "mariadb-note-db")?.Contains("has not started it", StringComparison.Ordinal) == true));
        farm.Signal("n2", "TERM");
        await farm.Until("its end", () => Task.FromResult(farm.Cluster.Attribute("n2", "mariadb-note-db") is null));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_removed_resource_no_longer_reports_a_server()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        await farm.StartByHand("n2");
        await farm.Until("the warning", () => Task.FromResult(
            farm.Cluster.Attribute("n2", "mariadb-note-db")?.Contains("has not started it", StringComparison.Ordinal) == true));
        farm.Cluster.SetOption("/removed", "db");
        await farm.Until("its end", () => Task.FromResult(farm.Cluster.Attribute("n2", "mariadb-note-db") is null));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_killed_commit_withdraws_the_guarantee_until_a_replica_has_it()
    {
        using var farm = await Start(whenAlone: "wait");
        await farm.Until("the first guarantee", () => Task.FromResult(farm.Record?.Needed == 1));
        await farm.Done("n2", "stop");
        var commit = farm.Ask("n1", "insert into d.t values (1)", seconds: 120);
        const string waiting = "from information_schema.processlist where state like 'Waiting for semi-sync%' and time >= 2";
        await farm.Until("the wait", async () => await farm.Rule("n1", $"select count(*) {waiting}") == "1");
        Assert.Equal(1, farm.Record?.Needed);

        await farm.Rule("n1", $"kill query {await farm.Rule("n1", $"select id {waiting}")}");
        await commit;
        await farm.Reports("n1", "as after KILL QUERY");
        await farm.Until("the withdrawal", () => Task.FromResult(farm.Record?.Needed == 0));
        Assert.Equal("1", await farm.Rule("n1", "select concat(@@global.rpl_semi_sync_master_enabled + 0)"));

        await farm.Done("n2", "start");
        await farm.Until("the guarantee", () => Task.FromResult(farm.Record?.Needed == 1));
        await farm.Rows("n2", "1");
        await farm.Healthy("n1", "n2");
    }

    private static async Task<MariadbFarm> Start(
        string? smallDisk = null, string option = "", string whenAlone = "go-on")
    {
        var farm = await MariadbFarm.Make("n1", "n2");
        farm.Configure(option);
        farm.Parameters["when_alone"] = whenAlone;
        if (smallDisk is not null)
        {
            SmallDisk.Mount(farm.DataOf(smallDisk), 250);
        }

        await farm.StartAll();
        await farm.Rows("n2", "");
        await farm.Healthy("n1", "n2");
        return farm;
    }
}
