using System.Globalization;
using Ha.Databases.Data;
using Ha.InformationBase.Model;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Postgres.Workload;
using Ha.Resources.Workload;

namespace Ha.Tests.Database;

/// <summary>ha:postgresql with real servers that an administrator changes by hand, or that lose some files.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresIncidentTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task A_server_whose_configuration_names_another_data_directory_is_not_started()
    {
        using var farm = await Start("n1", "n2");
        await farm.Done("n2", "stop");
        farm.Set("n2", $"data_directory = '{farm.DataOf("n1")}'");
        Assert.Contains("Set both to the same directory", (await farm.Order("n2", "start")).Reason, StringComparison.Ordinal);
        farm.Set("n2", $"data_directory = '{farm.DataOf("n2")}/'");
        await farm.Done("n2", "start");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_smart_shutdown_is_not_held_up_by_the_agent_and_fails_the_monitor()
    {
        using var farm = await Start("n1", "n2");
        farm.Signal("n1", "TERM");
        await farm.Until("a failed monitor", async () =>
            (await farm.Order("n1", "monitor")).Code is OcfExit.NotRunning or OcfExit.FailedPromoted);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_login_that_the_server_has_begun_to_refuse_is_reported()
    {
        using var farm = await Start("n1", "n2");
        var rules = await farm.Ask("n2", "show hba_file");
        await File.WriteAllTextAsync(rules, "local all all scram-sha-256\n" + await File.ReadAllTextAsync(rules));
        farm.Signal("n2", "HUP");
        await farm.Reports("n2", "agent can no longer log in");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_would_reject_the_others_after_its_promotion_is_reported()
    {
        using var farm = await Start("n1", "n2");
        var rules = await farm.Ask("n2", "show hba_file");
        await File.WriteAllTextAsync(rules, "host replication all all reject\n" + await File.ReadAllTextAsync(rules));
        farm.Signal("n2", "HUP");
        await farm.Reports("n1", "a failover to n2 could block all commits");
        await farm.Until("the attribute", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-rejected-by-db") == "n2"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Maintenance_mode_changes_no_setting_and_the_guarantee_returns_afterward()
    {
        using var farm = await Start("n1", "n2");
        farm.Cluster.Pause(isOn: true);
        await Alter(farm, "n2", "primary_conninfo = ''");
        await Alter(farm, "n1", "synchronous_standby_names = ''");
        await farm.Until(
            "the event", () => Task.FromResult(farm.Log.Contains("commits no longer wait for a replica", StringComparison.Ordinal)));
        await farm.Reports("n2", "does not replicate from n1");
        await farm.Until("a weaker record", () => Task.FromResult(farm.Record!.Needed == 0));
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        Assert.Equal("", await farm.Ask("n1", "show synchronous_standby_names"));
        Assert.Equal("", await farm.Ask("n2", "show primary_conninfo"));

        farm.Cluster.Pause(isOn: false);
        await farm.Follows("n2", "n1");
        await farm.Healthy("n1", "n2");
        await farm.Until("the row", async () => await farm.Ask("n2", "select count(*) from t") == "1");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_was_promoted_in_maintenance_mode_keeps_its_rows_after_the_suggested_command()
    {
        using var farm = await Start("n1", "n2");
        farm.Cluster.Pause(isOn: true);
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "stop", "-D", farm.DataOf("n1"));
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "promote", "-D", farm.DataOf("n2"));
        await farm.Ask("n2", "set synchronous_commit = local; create table t as select 1 as i; select 1");
        await farm.Reports("n2", "run 'ha db adopt db n2'");
        await farm.Until("no primary", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-primary-db") is null));

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n2");
        farm.Cluster.Pause(isOn: false);
        await farm.Reports("n2", "promoted outside the cluster");
        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        Assert.Equal("1", await farm.Ask("n2", "select count(*) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task The_standbys_follow_the_last_primary_at_once_if_it_returns_during_their_poll()
    {
        using var farm = await Start("n1", "n2", "n3");
        farm.Signal("n1", "KILL");
        await farm.Until("the exit", async () => (await farm.Order("n1", "monitor")).Code == 7);
        await farm.Until("a standby to follow the other", async () =>
            (await farm.Ask("n3", "show primary_conninfo")).Contains("127.0.77.2", StringComparison.Ordinal)
            || (await farm.Ask("n2", "show primary_conninfo")).Contains("127.0.77.3", StringComparison.Ordinal));
        await farm.Done("n1", "start");
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "900"));
        await farm.Done("n1", "promote");

        // The statement times out long before the standbys' promise would expire.
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Healthy("n1", "n2", "n3");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_with_paused_replay_follows_a_new_primary_and_a_delay_is_reported()
    {
        using var farm = await Start("n1", "n2");
        await farm.Ask("n2", "select pg_wal_replay_pause()::text");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Done("n1", "demote");
        await farm.Until("the score", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "900"));
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into t values (2); select 1");
        await farm.Healthy("n1", "n2");
        Assert.Contains("resuming the paused WAL replay", farm.Log, StringComparison.Ordinal);

        await Alter(farm, "n2", "recovery_min_apply_delay = '1h'");
        await farm.Reports("n2", "recovery_min_apply_delay is set");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_restarted_standby_reports_no_position_until_it_has_replayed_what_it_acknowledged()
    {
        using var farm = await Start("n1", "n2", "n3");
        await Alter(farm, "n3", "recovery_min_apply_delay = '1h'");
        await farm.Reports("n3", "recovery_min_apply_delay is set");

        // n2 still counts as a synchronous standby, because the primary's list does not change in maintenance mode.
        farm.Cluster.Pause(isOn: true, "n1");
        await farm.Done("n2", "stop");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        farm.Cluster.Leave("n1");
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n3", "stop");
        await farm.Done("n2", "start");
        await farm.Done("n3", "start");
        Assert.Contains("may exist only on n1, n3", (await farm.Order("n2", "promote")).Reason, StringComparison.Ordinal);

        await Alter(farm, "n3", "recovery_min_apply_delay = 0");
        await farm.Done("n2", "promote");
        Assert.Equal("1", await farm.Ask("n2", "select count(*) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_without_a_database_is_not_promoted_and_one_without_WAL_does_not_start()
    {
        using var farm = await Start("n1", "n2");
        await farm.Ask("n1", "create database arch");
        var id = await farm.Ask("n1", "select oid::text from pg_database where datname = 'arch'");
        await farm.Until("the database", async () => await farm.Ask("n2", $"select count(*) from pg_database where oid = {id}") == "1");
        await farm.Ask("n1", "checkpoint");
        var checkpoint = await farm.Ask("n1", "select pg_current_wal_lsn()::text");
        await farm.Until("the replay", async () => await farm.Ask("n2", $"select pg_last_wal_replay_lsn() >= '{checkpoint}'") == "True");
        await farm.Done("n2", "stop");
        Directory.Delete($"{farm.DataOf("n2")}/base/{id}", recursive: true);
        await farm.Done("n2", "start");
        await farm.Reports("n2", "the files of the database arch are missing");
        Assert.Null(farm.Cluster.Attribute("n2", "master-db"));

        await farm.Done("n2", "stop");
        Array.ForEach(Directory.GetFiles($"{farm.DataOf("n2")}/pg_wal"), File.Delete);
        Assert.Contains("pg_wal has no WAL", (await farm.Order("n2", "start")).Reason, StringComparison.Ordinal);
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_copy_reserves_its_WAL_before_it_begins_and_survives_short_timeouts()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        farm.Set("n1", "log_replication_commands = on", "idle_session_timeout = 200ms", "min_wal_size = 32MB");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Healthy("n1", "n2");
        Assert.Matches(
            "(?s)CREATE_REPLICATION_SLOT \"copy_ha_n2\" TEMPORARY PHYSICAL .?RESERVE_WAL.*BASE_BACKUP",
            await File.ReadAllTextAsync($"{farm.DataOf("n1")}/ha-start.log"));

        var settings = PostgresSettings.Read(ValueMap<string>.Of(
            [new("pgdata", "/unused"), new("port", $"{farm.Port}"), new("replication_user", "postgres")])).Settings!;
        await using var reserved = await ReplicationProbe.ReserveWal(settings, "127.0.77.1", "n3", default);
        var segment = await farm.Ask("n1", "select pg_walfile_name(restart_lsn + 1) from pg_replication_slots where slot_name = 'copy_ha_n3'");
        for (var round = 0; round < 4; round++)
        {
            await farm.Ask("n1", $"create table t{round} (); select pg_sleep(0.1)::text, pg_switch_wal()::text");
            await farm.Ask("n1", "checkpoint");
        }

        Assert.True(File.Exists($"{farm.DataOf("n1")}/pg_wal/{segment}"), segment);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_start_succeeds_although_the_connections_of_the_agent_are_ended()
    {
        using var farm = await Start("n1", "n2");
        using var end = new CancellationTokenSource();
        var ending = Task.Run(async () =>
        {
            while (!end.IsCancellationRequested)
            {
                await farm.Until("the server", async () => end.IsCancellationRequested || await farm.Ask(
                    "n2", "select count(pg_terminate_backend(pid)) from pg_stat_activity where application_name = 'ha:postgresql'") != "");
                await Task.Delay(TimeSpan.FromMilliseconds(20));
            }
        });
        for (var round = 0; round < 5; round++)
        {
            await farm.Done("n2", "stop");
            await farm.Done("n2", "start");
        }

        await end.CancelAsync();
        await ending;
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_purge_deletes_the_data_that_was_listed_and_does_not_cancel_a_reclone()
    {
        using var farm = await Start("n1", "n2");
        string? Attribute(string word) => farm.Cluster.Attribute("n2", $"postgresql-{word}-db");
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Until("the first copy", () => Task.FromResult(Attribute("kept") is not null && Attribute("request") is null));
        await farm.Healthy("n1", "n2");
        var first = Assert.Single(KeptData.List(farm.DataOf("n2")));

        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        farm.Cluster.SetAttribute("n2", "postgresql-purge-db", "purge");
        await farm.Until("both requests", () => Task.FromResult(Attribute("purge") is null && Attribute("request") is null));
        Assert.NotEqual(first, Assert.Single(KeptData.List(farm.DataOf("n2"))));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task The_failover_test_waits_for_a_primary_that_is_slow_to_create_its_table()
    {
        using var farm = await Start("n1", "n2");
        await farm.Ask(
            "n1", "create function slow() returns event_trigger language plpgsql as 'begin perform pg_sleep(6); end'; "
            + "create event trigger slow on ddl_command_start when tag in ('CREATE TABLE') execute function slow(); select 1");
        var plan = new WorkloadPlan { Host = "127.0.77.1", Port = farm.Port, Length = TimeSpan.FromSeconds(1), Writers = 1, Readers = 0 };

        await PostgresWorkload.Run(plan, _ => Task.CompletedTask, TimeProvider.System, default);

        Assert.InRange(int.Parse(await farm.Ask("n1", $"select count(*) from {plan.Table}"), CultureInfo.InvariantCulture), 1, int.MaxValue);
    }

    private static async Task Alter(ServerFarm farm, string node, string setting)
    {
        await farm.Ask(node, $"alter system set {setting}");
        await farm.Ask(node, "select pg_reload_conf()");
    }

    private static async Task<ServerFarm> Start(params string[] nodes)
    {
        var farm = await ServerFarm.Make(nodes);
        foreach (var node in nodes)
        {
            await farm.Done(node, "start");
        }

        await farm.Done("n1", "promote");
        await farm.Until("the standbys", () => Task.FromResult(farm.Record!.SyncStandbys.SequenceEqual(nodes[1..])));
        await farm.Healthy(nodes);
        return farm;
    }
}
