using Ha.InformationBase.Model;
using Ha.Mariadb.Server;

namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers that an administrator changes by hand, or that lose some files.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbIncidentTests
{
    [Fact, Requires(Need.Mariadb)]
    public async Task Maintenance_mode_changes_no_setting_and_the_guarantee_returns_afterward()
    {
        using var farm = await Start();
        farm.Cluster.Pause(isOn: true);
        await farm.Rule("n2", "stop slave; set global sync_binlog = 0");
        await farm.Rule("n1", "set global rpl_semi_sync_master_enabled = 0");
        await farm.Reports("n2", "sync_binlog is 0");
        await farm.Until("a weaker record", () => Task.FromResult(farm.Record!.Needed == 0));
        await farm.Ask("n1", "insert into d.t values (1)");
        Assert.Equal("0 0", await farm.Rule("n2", "select concat_ws(' ', @@global.sync_binlog, (select count(*) from d.t))"));

        farm.Cluster.Pause(isOn: false);
        await farm.Until("the guarantee", () => Task.FromResult(farm.Record!.Needed == 1));
        await farm.Healthy("n1", "n2");
        await farm.Rows("n2", "1");
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Rows_that_a_primary_got_without_a_binlog_in_maintenance_mode_are_kept_by_the_suggested_command()
    {
        using var farm = await Start();
        farm.Cluster.Pause(isOn: true);
        farm.Signal("n1", "TERM");
        await farm.Until("no primary", () => Task.FromResult(farm.Cluster.Attribute("n1", "mariadb-primary-db") is null));
        await farm.StartByHand("n1");
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Until("the warning", () => Task.FromResult(
            farm.Log.Contains("run 'ha db adopt db n1'", StringComparison.Ordinal) && farm.Record!.Needed == 0));

        farm.Cluster.Pause(isOn: false);
        await farm.Reports("n1", "so the cluster restarts it");
        await farm.Done("n1", "demote");
        await farm.Done("n1", "stop");
        await farm.Done("n1", "start");
        Assert.Contains("commits did not wait", (await farm.Order("n2", "promote")).Reason, StringComparison.Ordinal);
        farm.Cluster.SetOption("mariadb-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "2000"));
        await farm.Done("n1", "promote");
        await farm.Reports("n2", "ha db reclone db n2");
        farm.Cluster.SetAttribute("n2", "mariadb-request-db", "reclone");
        await farm.Rows("n2", "1");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Rows_without_a_binlog_are_detected_while_the_resource_is_stopped()
    {
        using var farm = await Start();
        await farm.Done("n1", "demote");
        await farm.Done("n1", "stop");
        await farm.StartByHand("n1");
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Until(
            "the warning", () => Task.FromResult(farm.Log.Contains("run 'ha db adopt db n1'", StringComparison.Ordinal)));
        await farm.Until("a record that no replica can take over with", () => Task.FromResult(
            Ha.Databases.Promotion.SyncRecord.TryParse(farm.Cluster.Option("mariadb-record-db"), out var record)
            && record!.Needed == 0));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_locked_account_of_the_agent_is_reported()
    {
        using var farm = await Start();
        await farm.Rule("n2", "set sql_log_bin = 0; alter user mysql@localhost account lock");
        await farm.Reports("n2", "agent can no longer log in");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_that_lacks_a_database_is_not_promoted_and_a_dropped_database_is_not_missing()
    {
        using var farm = await Start();
        await farm.Rule("n1", "create database arch; create table arch.a (i int); create database gone");
        await farm.Until("the record", () => Task.FromResult(
            farm.Cluster.Option("mariadb-databases-db")?.Contains("gone=", StringComparison.Ordinal) == true));
        await farm.Until("the replica", () => Task.FromResult(Directory.Exists($"{farm.DataOf("n2")}/gone")));
        await farm.Rule("n1", "drop database gone");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "stop");
        await farm.Shell("mv n2/arch arch");
        await farm.Done("n2", "start");
        await farm.Reports("n2", "the files of the database arch are missing");
        Assert.Null(farm.Cluster.Attribute("n2", "master-db"));
        Assert.Contains("arch are missing on n2", (await farm.Order("n2", "promote")).Reason, StringComparison.Ordinal);

        await farm.Done("n1", "promote");
        await farm.Reports("n1", "no replica is ready");
        await farm.Done("n2", "stop");
        await farm.Shell("mv arch n2/arch");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task An_accepted_loss_keeps_the_rows_in_the_relay_log_of_a_restarted_replica()
    {
        using var farm = await Start();
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        await farm.Rule("n2", "stop slave sql_thread");
        await farm.Ask("n1", "insert into d.t values (2); insert into d.t values (3)");
        await farm.Rule("n2", "flush local relay logs");
        await farm.Ask("n1", "insert into d.t values (4)");
        farm.Cluster.Leave("n1");
        farm.Signal("n2", "KILL");
        farm.Signal("n1", "KILL");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Reports("n2", "ha db accept-loss db");

        farm.Cluster.SetOption("mariadb-accept-loss-db", $"{farm.Record!.Serial}");
        await farm.Done("n2", "promote");
        Assert.Equal("1,2,3,4", await farm.Ask("n2", "select group_concat(i order by i) from d.t"));
        Assert.Equal("4", await farm.Rule("n2", "select @@global.slave_parallel_threads"));
        Assert.Contains("applied the relay log", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Data_without_a_marker_is_not_called_another_database_and_a_replica_without_GTIDs_is_described()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        await farm.Shell("rm n2/ha-mark; sed -i s/using_gtid=./using_gtid=0/ n2/master.info");
        Assert.Contains(
            "does not use GTIDs", MariadbInspection.DescribeData(ValueMap<string>.Of([new("datadir", farm.DataOf("n2"))])),
            StringComparison.Ordinal);
        await farm.Done("n2", "start");
        await farm.Reports("n2", "may hold a restored backup");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Unusual_defaults_and_a_server_that_stalls_briefly_do_not_disturb_a_switchover()
    {
        using var farm = await Start("sql_mode = EMPTY_STRING_IS_NULL,NO_BACKSLASH_ESCAPES", "max_join_size = 1000");
        farm.Signal("n1", "STOP");
        var demotion = farm.Done("n1", "demote");

        // The stall is the fault: longer than a query's timeout, and shorter than silence_timeout.
        await Task.Delay(TimeSpan.FromSeconds(3));
        farm.Signal("n1", "CONT");
        await demotion;
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (1)", seconds: 60);
        await farm.Healthy("n1", "n2");
        Assert.DoesNotContain("killing", farm.Log, StringComparison.Ordinal);
    }

    private static async Task<MariadbFarm> Start(params string[] configuration)
    {
        var farm = await MariadbFarm.Make("n1", "n2");
        farm.Parameters["silence_timeout"] = "7s";
        farm.Configure(configuration);
        await farm.StartAll();
        await farm.Rows("n2", "");
        await farm.Healthy("n1", "n2");
        return farm;
    }
}
