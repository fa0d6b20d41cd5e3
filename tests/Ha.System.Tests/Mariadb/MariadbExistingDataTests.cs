using Ha.Databases.Data;
using Ha.InformationBase.Records;
using Ha.Mariadb.Replication;

namespace Ha.Tests.Mariadb;

/// <summary>ha:mariadb with real servers that already have data and configuration.</summary>
[Trait("Tier", "full/databases")]
public sealed class MariadbExistingDataTests
{
    private const string Shop = "create user app; grant all on d.* to app; create database d; create table d.t (i int primary key); insert into d.t values (1)";

    [Fact, Requires(Need.Mariadb)]
    public async Task A_database_named_test_is_served_and_TLS_files_events_and_an_old_GTID_domain_survive()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Shell(
            "cp -a n1 n2; for n in n1 n2; do openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$n -keyout $n/key.pem -out $n/cert.pem 2> log; done; "
            + "cp n1/key.pem own.pem");
        farm.Configure("log_bin = old-bin", "gtid_domain_id = 7", "event_scheduler = ON", "ssl_key = key.pem", "ssl_cert = cert.pem", "require_secure_transport");
        await farm.StartByHand("n2");
        await farm.Rule(
            "n2", "create database test; create table test.ticks (id int primary key auto_increment, server bigint); create user owner; "
            + "grant all on test.* to owner; "
            + "create definer = owner event test.early on schedule every 1 second do insert into test.ticks (server) values (1)");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Voters("n1");
        await farm.Rule(
            "n2", "create definer = owner event test.late on schedule every 1 second do insert into test.ticks (server) values (2); "
            + "create event test.never on schedule every 1 second disable do insert into test.ticks (server) values (3)");
        await farm.Until("the recorded events", () => Task.FromResult(farm.Cluster.Option("mariadb-events-db")?.Split(',').Length == 4));

        await farm.Done("n2", "demote");
        await farm.Done("n1", "promote");
        var last = await farm.Rule("n1", "select coalesce(max(id), 0) from test.ticks");
        await farm.Until("both events to run under the new primary", async () =>
            await farm.Rule("n2", $"select group_concat(distinct server order by server) from test.ticks where id > {last}") == "1,2");
        Assert.Equal("owner@%", await farm.Rule("n1", "select definer from information_schema.events where event_name = 'late'"));
        await farm.Healthy("n1", "n2");
        await farm.Shell("cmp own.pem n1/key.pem");
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_server_without_autocommit_rejoins_after_a_switchover()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        farm.Configure("autocommit=0");
        await farm.StartAll();
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (1); commit", seconds: 60);
        await farm.Rows("n1", "1");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_reset_of_the_primarys_binlog_is_reported()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        await farm.Healthy("n1", "n2");
        await farm.Rule("n1", "reset master");
        await farm.Reports("n1", "the binary log was reset");
        Eventually.True(() => Finding.Parse(farm.Cluster.Attribute("n1", "#finding-db"))?.Code == Finding.WritesBlocked);

        farm.Begin("n1");
        farm.Cluster.SetAttribute("n1", "mariadb-note-db", "from the previous daemon");
        await farm.Reports("n1", "the binary log was reset");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_primary_that_was_made_read_only_is_an_outage()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Healthy("n1", "n2");
        string? Code() => Finding.Parse(farm.Cluster.Attribute("n1", "#finding-db"))?.Code;

        await farm.Rule("n1", "set global read_only = 1");
        await farm.Reports("n1", "the primary was made read-only");
        await farm.Until("the finding", () => Task.FromResult(Code() == Finding.WritesBlocked));

        await farm.Rule("n1", "set global read_only = 0");
        await farm.Healthy("n1", "n2");
        await farm.Until("the end of the finding", () => Task.FromResult(Code() is null));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_running_primary_and_its_replica_are_adopted_without_a_copy()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Shell("cp -a n1 n2");
        await farm.StartByHand("n1", "--log-bin=old --server-id=1");
        await farm.StartByHand("n2", "--server-id=2");
        farm.Configure("log_bin = old");
        await farm.Rule("n1", $"create user old; grant replication slave on *.* to old; {Shop}");
        await farm.Rule("n2", $"change master to master_host = '127.0.77.1', master_port = {farm.Port}, master_user = 'old', master_use_gtid = slave_pos; start slave");
        await farm.Until("the row on n2", async () => await farm.Ask("n2", "select i from d.t") == "1");
        await farm.StartAll();
        await farm.Ask("n1", "insert into d.t values (2)");
        await farm.Rows("n2", "1,2");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 0, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Only_the_running_primary_can_be_promoted_after_its_adoption()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Shell("cp -a n1 n2");
        farm.Configure("log_bin = old");
        await farm.StartByHand("n1", "--server-id=1");
        await farm.StartByHand("n2", "--server-id=2");
        await farm.Rule("n2", $"create user old; grant replication slave on *.* to old; {Shop}");
        await farm.Rule("n1", $"change master to master_host = '127.0.77.2', master_port = {farm.Port}, master_user = 'old', master_use_gtid = slave_pos; start slave");
        await farm.Until("the row on n1", async () => await farm.Ask("n1", "select i from d.t") == "1");
        foreach (var node in (string[])["n1", "n2"])
        {
            Assert.Contains("so the cluster restarts it", (await farm.Order(node, "monitor")).Reason, StringComparison.Ordinal);
            await farm.Done(node, "stop");
            await farm.Done(node, "start");
        }

        await farm.Until("the primary's score and the replica's position", () => Task.FromResult(
            farm.Cluster.Attribute("n2", "master-db") is not null && farm.Cluster.Attribute("n1", "mariadb-position-db") is not null));
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (2)", seconds: 30);
        await farm.Rows("n1", "1,2");
        Assert.True(farm.Copies == 0, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_delayed_replica_is_reported_and_follows_a_new_primary_after_the_suggested_statements()
    {
        const string remedy = "stop slave; change master to master_delay = 0; start slave";
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Rows("n2", "");
        await farm.Rule("n2", "stop slave; change master to master_delay = 3600; start slave");
        await farm.Reports("n2", $"run '{remedy}'");
        await farm.Ask("n1", "insert into d.t values (1)", seconds: 30);
        await farm.Done("n1", "demote");
        await farm.Done("n1", "promote");
        await farm.Reports("n2", "has not applied its relay log after 2 s, because it has MASTER_DELAY = 3600");
        await farm.Rule("n2", remedy);
        await farm.Rows("n2", "1");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_primary_whose_disk_was_rolled_back_is_not_promoted_and_a_moved_binlog_continues()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Done("n1", "stop");
        await farm.Shell("cp -a n1 snapshot");
        farm.Configure("log_bin = moved");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into d.t values (1)", seconds: 30);
        await farm.Rows("n2", "1");
        Assert.True(farm.Copies == 1, farm.Log);

        await farm.Done("n1", "stop");
        await farm.Shell("rm -r n1; mv snapshot n1");
        await farm.Done("n1", "start");
        Assert.Equal("-1", farm.Cluster.Attribute("n1", "master-db"));
        Assert.Contains("n2 has newer data", (await farm.Order("n1", "promote")).Reason, StringComparison.Ordinal);
        await farm.Done("n2", "promote");
        await farm.Voters("n1");
        await farm.Rows("n1", "1");
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task After_a_power_failure_without_the_primary_the_suggested_command_promotes_a_replica()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        farm.Parameters["when_alone"] = "go-on";
        await farm.StartAll();
        await farm.Ask("n1", "insert into d.t values (1)");
        await farm.Rows("n2", "1");
        await farm.Healthy("n1", "n2");
        farm.Cluster.Leave("n1");
        farm.Signal("n1", "KILL");
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Reports("n2", "Bring node n1, the last primary, back online. To accept possible data loss and promote the available node with the newest data, run 'ha db accept-loss db'");

        farm.Cluster.SetOption("mariadb-accept-loss", $"{farm.Record!.Serial}");
        await farm.Done("n2", "promote");
        Assert.Equal("0", farm.Cluster.Option("mariadb-accept-loss"));

        // The primary continues alone, and waits for a replica again once there is one.
        await farm.Ask("n2", "insert into d.t values (2)", seconds: 30);
        await farm.Reports("n2", "commits do not wait for a replica");
        farm.Cluster.Return("n1");
        await farm.Done("n1", "stop");
        await farm.Done("n1", "start");
        await farm.Healthy("n1", "n2");
        Assert.Equal(1, farm.Record.Needed);
        Assert.Equal("1", await farm.Rule("n2", "select @@rpl_semi_sync_master_enabled"));
        await farm.Rows("n1", "1,2");
    }

    [Theory]
    [InlineData("use `d`; TRUNCATE TABLE `d`.`a``b`", true)]
    [InlineData("use \"d\"; TRUNCATE TABLE \"d\".\"a b\"", true)]
    [InlineData("use d; TRUNCATE TABLE d.t", true)]
    [InlineData("DROP TABLE d.t", false)]
    public void The_reset_of_a_memory_table_is_harmless_however_it_is_quoted(string statement, bool isHarmless)
    {
        const string Comment = " /* generated by server for memory table after a restart */";
        Assert.Equal(isHarmless, ErrantChecks.ChangesNoData("Query", statement + Comment));
        Assert.False(ErrantChecks.ChangesNoData("Query", statement));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Errant_transactions_cause_a_copy_only_if_they_change_data_and_never_twice()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Rule("n1", "create table d.memory (i int) engine = memory; insert into d.t values (1)");
        await farm.Rows("n2", "1");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        await farm.Rule("n2", "set sql_mode = 'ANSI_QUOTES'; use d; select * from d.memory; flush privileges");
        await farm.Ask("n1", "insert into d.t values (2)", seconds: 30);
        await farm.Rows("n2", "1,2");
        await farm.Healthy("n1", "n2");
        Assert.True(farm.Copies == 1, farm.Log);

        await farm.Rule("n2", "delete from d.t");
        await farm.Until("a copy", () => Task.FromResult(farm.Copies == 2));
        await farm.Healthy("n1", "n2");
        await farm.Rows("n2", "1,2");
        Assert.True(KeptData.IsPinned(Assert.Single(KeptData.List(farm.DataOf("n2")))));
        Assert.DoesNotContain("ha-kept", await farm.Rule("n2", "select group_concat(schema_name) from information_schema.schemata"), StringComparison.Ordinal);

        await farm.Rule("n2", "delete from d.t");
        await farm.Reports("n2", "copy of the primary's data did not fix this");
        await farm.Until("no score", () => Task.FromResult(farm.Cluster.Attribute("n2", "master-db") is null));
        Assert.Equal(2, farm.Copies);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task Changed_settings_and_passwords_are_restored_or_reported()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Rule("n1", "set global rpl_semi_sync_master_timeout = 1000");
        await farm.Until("the timeout", async () => await farm.Rule("n1", "select @@rpl_semi_sync_master_timeout") == "4294967295");

        farm.Parameters["replication_password"] = "mistyped";
        await farm.Reports("n2", "a new connection to the primary would fail");
        await farm.Until("the mark", () => Task.FromResult(farm.Cluster.Attribute("n2", "mariadb-unready-db") is not null));
        await farm.Rule("n1", "alter user replicator identified by 'second'");
        farm.Parameters["replication_password"] = "second";
        await farm.Order("n2", "monitor");
        await farm.Rule("n2", "stop slave io_thread; start slave io_thread");
        await farm.Ask("n1", "insert into d.t values (1)", seconds: 30);

        // A stopped SQL thread stays stopped, lowers the score, and is resumed for a promotion.
        await farm.Healthy("n1", "n2");
        await farm.Rule("n2", "stop slave sql_thread");
        await farm.Ask("n1", "insert into d.t values (2)");
        await farm.Until("a lag", () => Task.FromResult(farm.Cluster.Attribute("n2", "mariadb-lag-db") == "5"));
        await farm.Reports("n2", "the SQL thread was stopped");
        Assert.InRange(int.Parse(farm.Cluster.Attribute("n2", "master-db")!), 1, 400);

        await farm.Rule("n1", "create user admin; grant all on *.* to admin");
        await farm.Reports("n1", "'admin'@'%' can write to a read-only replica");
        await farm.Done("n1", "demote");
        await Assert.ThrowsAsync<MySqlConnector.MySqlException>(() => farm.Ask("n1", "insert into d.t values (9)", user: "admin"));
        await farm.Done("n2", "promote");
        await farm.Ask("n2", "insert into d.t values (3)", seconds: 30);
        await farm.Rows("n1", "1,2,3");
        await Assert.ThrowsAsync<MySqlConnector.MySqlException>(() => farm.Ask("n1", "insert into d.t values (9)", user: "admin"));
        Assert.True(farm.Copies == 1, farm.Log);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_switchover_ends_a_long_InnoDB_statement_and_waits_for_a_MyISAM_one()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.StartAll();
        await farm.Ask("n1", "create table d.m (i int) engine = MyISAM; insert into d.m select seq from d.seq_1_to_6; insert into d.t values (1)");
        var (myisam, innodb) = (
            farm.Ask("n1", "update d.m set i = 7 + sleep(1)", seconds: 60), farm.Ask("n1", "update d.t set i = 2 + sleep(50)", seconds: 60));
        await farm.Until("both statements", async () =>
            await farm.Rule("n1", "select count(*) from information_schema.processlist where state = 'User sleep'") == "2");
        await farm.Done("n1", "demote");
        await myisam;
        await Assert.ThrowsAsync<MySqlConnector.MySqlException>(() => innodb);
        await farm.Done("n2", "promote");
        Assert.Equal("42 1", await farm.Ask("n2", "select concat_ws(' ', (select sum(i) from d.m), (select i from d.t))"));
        Assert.DoesNotContain("killing", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_filter_and_a_replica_outside_the_cluster_are_reported_and_a_server_that_cannot_start_fails()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Shell("cp -a n1 other; sed s/77.1/77.9/ n1.cnf > other.cnf");
        farm.Configure("binlog_ignore_db = blog");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        File.AppendAllText(farm.DataOf("n2") + ".cnf", "ssl_key = missing.pem\nssl_cert = missing.pem\n");
        await farm.Done("n1", "promote");
        await farm.Reports("n1", "binlog_ignore_db excludes some changes");
        await farm.StartByHand("other", "--server-id=99 --rpl-semi-sync-slave-enabled=1 --log-error=other.err");
        try
        {
            await farm.Rule(
                "other", $"change master to master_host = '127.0.77.1', master_port = {farm.Port}, master_user = 'replicator', "
                + "master_password = 'it''s \\\\ secret', master_use_gtid = slave_pos; start slave");
            await farm.Reports("n1", "a replica outside the cluster");
            await farm.Until("a failure", async () => await farm.Order("n2", "monitor") is (1, var reason, _) && reason.Contains("SSL", StringComparison.Ordinal));
        }
        finally
        {
            farm.Signal("other", "KILL");
        }
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task The_cause_of_a_failed_start_is_read_from_the_configured_error_log()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        File.AppendAllText(farm.DataOf("n2") + ".cnf", "log_error = own\nno_such_option = 1\n");
        await farm.Done("n1", "promote");
        await farm.Until("a failure", async () => await farm.Order("n2", "monitor") is (1, var reason, _) && reason.Contains("no_such_option", StringComparison.Ordinal));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task A_replica_with_a_binlog_filter_of_its_own_is_not_ready()
    {
        using var farm = await MariadbFarm.Make("n1", "n2");
        File.AppendAllText(farm.DataOf("n2") + ".cnf", "binlog_ignore_db = blog\n");
        await farm.StartAll();
        await farm.Reports("n2", "differs from the primary's in binlog_ignore_db");
        await farm.Until("the mark", () => Task.FromResult(farm.Cluster.Attribute("n2", "mariadb-unready-db") is not null));
    }

    [Fact, Requires(Need.Mariadb)]
    public async Task The_agent_creates_its_own_account_and_no_thread_keeps_the_privileges_of_the_server()
    {
        using var farm = await MariadbFarm.Make("n1");
        await farm.StartByHand("n1");
        await farm.Rule("n1", $"{Shop}; drop user mysql@localhost");
        await farm.Done("n1", "stop");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Rows("n1", "1");

        // Other tests impersonate the account for a moment, so only a lasting change counts.
        await Eventually.TrueAsync(() => Task.FromResult(!Directory.GetDirectories("/proc/self/task").Any(task =>
        {
            try
            {
                return File.ReadLines($"{task}/status").First(line => line.StartsWith("Uid:", StringComparison.Ordinal)).Split('\t')[2] != "0";
            }
            catch (IOException)
            {
                return false;
            }
        })), "all threads to be root");
    }
}
