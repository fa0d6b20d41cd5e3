using MySqlConnector;

namespace Ha.Tests.Mariadb;

/// <summary>The agent with real servers of MySQL, where that differs from MariaDB.</summary>
public sealed class MysqlAgentTests
{
    private const string Waiting =
        "select count(*) from information_schema.processlist where state like 'Waiting for semi-sync ACK%'";

    private static readonly string? s_server = Environment.GetEnvironmentVariable("HA_TEST_MYSQL");

    [Fact, Requires(Need.Mysql), Trait("Tier", "full/databases")]
    public async Task A_replica_with_an_older_data_directory_is_copied_and_its_external_binlog_is_kept()
    {
        using var farm = await MariadbFarm.MakeOf(s_server, "n1", "n2");
        await farm.Done("n1", "start");
        await farm.Until("n1 to answer", async () => await farm.Rule("n1", "select 1") == "1");
        await Force(
            farm, "n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Voters("n2");
        await farm.Healthy("n1", "n2");
        await farm.Done("n2", "stop");
        await farm.Shell("cp -a n2 snapshot");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "create table d.after_the_snapshot (i int); insert into d.t values (1)", seconds: 60);
        await farm.Rows("n2", "1");
        Assert.True(farm.Copies == 1, farm.Log);

        await farm.Done("n2", "stop");
        await farm.Shell("rm -r n2; mv snapshot n2");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "insert into d.t values (2)", seconds: 60);
        await farm.Rows("n2", "1,2");
        await farm.Shell("grep -q after_the_snapshot n2-bin.ha-kept/*/n2-bin.0*");
    }

    [Fact, Requires(Need.Mysql), Trait("Tier", "full/databases")]
    public async Task A_commit_is_released_although_the_first_dummy_write_arrived_before_the_replica_acknowledged()
    {
        using var farm = await MariadbFarm.MakeOf(s_server, "n1", "n2");
        await farm.Done("n1", "start");
        await farm.Until("n1 to answer", async () => await farm.Rule("n1", "select 1") == "1");
        await Force(farm, "n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Voters("n2");
        await farm.Healthy("n1", "n2");

        // A replica decides whether it acknowledges when it connects, and never acknowledges what it already has.
        farm.Cluster.Pause(isOn: true, "n2");
        await farm.Rule("n2", "set global sync_binlog = 0");
        await farm.Reports("n2", "sync_binlog is 0");
        await farm.Rule("n2", "stop replica io_thread; set global rpl_semi_sync_replica_enabled = 0; start replica io_thread");
        var commit = farm.Ask("n1", "insert into d.t values (1)", seconds: 240);
        await farm.Rows("n2", "1");
        await farm.Rule("n2", "set global rpl_semi_sync_replica_enabled = 1");
        farm.Cluster.Pause(isOn: false, "n2");
        await farm.Until("a dummy write on the replica", async () => await farm.Rule(
            "n2", $"select gtid_subtract(@@global.gtid_executed, '{await farm.Rule("n1", "select @@global.gtid_executed")}') regexp ':[0-9]+-[0-9]+$'") == "1");
        await farm.Rule("n2", "stop replica io_thread; start replica io_thread");

        await farm.Until("the commit", () => Task.FromResult(commit.IsCompletedSuccessfully));
        await farm.Ask("n1", "insert into d.t values (2)");
    }

    [Fact, Requires(Need.Mysql), Trait("Tier", "full/databases")]
    public async Task After_both_servers_are_killed_a_replica_that_syncs_its_relay_log_takes_over()
    {
        using var farm = await MariadbFarm.MakeOf(s_server, "n1", "n2");
        farm.Configure("sync_relay_log=1");
        await farm.Done("n1", "start");
        await farm.Until("n1 to answer", async () => await farm.Rule("n1", "select 1") == "1");
        await Force(farm, "n1", "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key)");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Healthy("n1", "n2");
        await farm.Until("the mark", () => Task.FromResult(File.Exists($"{farm.DataOf("n2")}/ha-synced")));
        using var backup = await farm.Hold("n2");
        await farm.Ask("n1", "insert into d.t values (1); insert into d.t values (2)", seconds: 60);
        await farm.Rows("n2", "");

        farm.Cluster.Leave("n1");
        farm.Signal("n1", "KILL");
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n2", "master-db") == "500"));
        await farm.Done("n2", "promote");
        await farm.Rows("n2", "1,2");
    }

    [Fact, Requires(Need.Mysql), Trait("Tier", "full/databases")]
    public async Task A_cluster_is_made_drops_what_is_errant_and_fails_over_in_the_middle_of_a_transaction()
    {
        using var farm = await MariadbFarm.MakeOf(s_server, "n1", "n2");
        await farm.Done("n1", "start");
        await farm.Until("n1 to answer", async () => await farm.Rule("n1", "select 1") == "1");
        await Force(
            farm, "n1", "create user app; grant all on d.* to app; create database d; "
            + "create table d.t (i int primary key); create table d.big (b blob) engine = MyISAM");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");

        // No copy is made that would lack rows.
        await farm.Until("a refusal", () => Task.FromResult(farm.Log.Contains("lack the rows of d.big", StringComparison.Ordinal)));
        await farm.Rule("n1", "set sql_log_bin = 0; alter table d.big engine = InnoDB");

        // A commit that waits for the first replica is in the way of its copy, and is never acknowledged.
        var early = farm.Ask("n1", "insert into d.t values (1)", seconds: 120);
        await farm.Until("a commit to wait", async () => await farm.Rule("n1", Waiting) == "1");
        await farm.Voters("n2");
        await Assert.ThrowsAsync<MySqlException>(() => early);
        await farm.Ask("n1", "insert into d.t values (2)");
        await farm.Rows("n2", "1,2");

        // Nobody writes on a replica; what somebody writes there by force is found, and goes.
        await Assert.ThrowsAsync<MySqlException>(() => farm.Rule("n2", "insert into d.t values (99)"));
        await Force(farm, "n2", "insert into d.t values (99)");
        await farm.Until("a fresh copy", async () => await farm.Ask("n2", "select max(i) from d.t") == "2");
        Assert.Contains("errant transactions", farm.Log, StringComparison.Ordinal);
        await farm.Ask("n1", "insert into d.t values (3)");

        // There and back, each with its own data.
        foreach (var (from, to, row) in ((string, string, int)[])[("n1", "n2", 4), ("n2", "n1", 5)])
        {
            await farm.Done(from, "demote");
            await farm.Done(to, "promote");
            var failure = await Record.ExceptionAsync(() => farm.Ask(to, $"insert into d.t values ({row})", seconds: 25));
            Assert.True(failure is null, $"{failure?.Message}\n{await farm.Messages(from)}\n{await farm.Messages(to)}\n{farm.Log}");
            await farm.Voters(from);
        }

        // The replica gets the first part of a transaction alone: the second is more than it takes.
        await farm.Rule(
            "n2", "set global max_allowed_packet = 16384, global replica_max_allowed_packet = 16384; stop replica io_thread; start replica io_thread");
        var half = farm.Ask("n1", "begin; insert into d.t values (98); insert into d.big values (repeat('x', 60000)); commit");
        await farm.Until("half a transaction", async () => await farm.Rule("n2", "select @@global.gtid_owned") != "");
        farm.Signal("n1", "KILL");
        await Assert.ThrowsAsync<MySqlException>(() => half);
        await farm.Until("the end to be seen", async () => (await farm.Order("n1", "monitor")).Code == 7);
        await farm.Done("n2", "promote");
        await farm.Rows("n2", "1,2,3,4,5");
        Assert.Equal(2, farm.Log.Split("cannot replicate until its data is replaced").Length);
    }

    // Outside maintenance mode, the agent can make the server read-only again between the statements.
    private static async Task Force(MariadbFarm farm, string node, string statements)
    {
        farm.Cluster.Pause(isOn: true, node);
        await farm.Rule(node, $"set global super_read_only = 0; {statements}");
        farm.Cluster.Pause(isOn: false, node);
    }
}
