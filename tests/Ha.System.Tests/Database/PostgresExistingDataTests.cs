using Ha.Databases;
using Ha.Databases.Data;
using Ha.InformationBase.Model;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;

namespace Ha.Tests.Database;

/// <summary>ha:postgresql with real servers that already have data, or whose disks change under it.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresExistingDataTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task A_running_primary_and_its_standby_are_adopted_without_a_restart()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartByHand(farm, "n1");
        await ServerFarm.As(
            $"{ServerFarm.Programs}/pg_basebackup", "-D", farm.DataOf("n2"), "-h", "127.0.77.1", "-p", $"{farm.Port}", "-R", "-N", "-c", "fast");
        await StartByHand(farm, "n2");
        var started = await farm.Ask("n1", "create table t as select 1 as i; select pg_postmaster_start_time()::text");

        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        await farm.Order("n2", "monitor");
        await farm.Follows("n2", "n1");
        await farm.Healthy("n1", "n2");
        Assert.Equal(started, await farm.Ask("n1", "select pg_postmaster_start_time()::text"));

        // The list of standbys is restored, and a setting that needs a restart is shown until the restart.
        await farm.Ask("n1", "alter system set synchronous_standby_names = ''");
        await farm.Ask("n1", "select pg_reload_conf()");
        await farm.Until("the list", () => Task.FromResult(farm.Log.Contains("the cluster has corrected", StringComparison.Ordinal)));
        await farm.Until("the list", async () => await farm.Ask("n1", "show synchronous_standby_names") == "ANY 1 (\"n2\")");
        await farm.Until("a pending restart", () => Task.FromResult(farm.Cluster.Attribute("n2", "postgresql-restart-db") is not null));
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "restart");
        await farm.Until("the restart", async () => await farm.Ask("n2", "show wal_log_hints") == "on");
        await farm.Healthy("n1", "n2");
        Assert.Null(farm.Cluster.Attribute("n2", "postgresql-restart-db"));
        await Eventually.EqualAsync(
            "changed settings: wal_log_hints", () => Task.FromResult(farm.Cluster.Attribute("n1", "postgresql-restart-db") ?? ""));
        Assert.DoesNotContain("copying", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_setting_that_the_command_line_overrides_needs_no_restart()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Ask("n1", "alter system set cluster_name = '15/main'");
        await farm.Ask("n1", "alter system set max_files_per_process = 500");
        await farm.Ask("n1", "select pg_reload_conf()");

        string? Pending() => farm.Cluster.Attribute("n1", "postgresql-restart-db");
        await farm.Until("a pending restart", () => Task.FromResult(Pending() is not null));
        Assert.Equal("changed settings: max_files_per_process", Pending());
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_rolled_back_primary_is_promoted_only_as_a_restored_backup_and_the_newer_data_is_kept()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Done("n1", "stop");
        await ServerFarm.As("/bin/cp", "-a", farm.DataOf("n1"), farm.DataOf("backup"));
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Ask("n1", "insert into t values (2); select 1");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");
        Directory.Delete(farm.DataOf("n1"), recursive: true);
        Directory.Move(farm.DataOf("backup"), farm.DataOf("n1"));
        await farm.Done("n1", "start");
        await farm.Reports("n1", "has since gone back to an older state");

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Done("n1", "promote");
        await farm.Done("n2", "start");
        await farm.Reports("n2", "ha db reclone db n2");
        Assert.Equal("2", await farm.Ask("n2", "select count(*) from t"));

        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Until("the copy", async () => await farm.Ask("n2", "select count(*) from t") == "1");
        await farm.Healthy("n1", "n2");
        var kept = Assert.Single(KeptData.List(farm.DataOf("n2")));
        Assert.StartsWith(farm.DataOf("n2") + ".ha-kept/", kept, StringComparison.Ordinal);
        Assert.True(File.Exists($"{kept}/PG_VERSION"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_was_absent_at_a_forced_promotion_is_checked_once_it_follows()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n3", "start");
        await farm.Done("n1", "promote");
        await farm.Until("two standbys", () => Task.FromResult(farm.Record!.SyncStandbys.SequenceEqual(["n2", "n3"])));
        await farm.Healthy("n1", "n2", "n3");
        await farm.Done("n3", "stop");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Done("n1", "stop");

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n2");
        await farm.Done("n2", "promote");
        bool IsUnchecked() => farm.Cluster.Option("postgresql-unchecked-db")?.Contains("n3", StringComparison.Ordinal) == true;
        Assert.True(IsUnchecked());
        await farm.Done("n3", "start");
        await farm.Until("the check of n3", () => Task.FromResult(!IsUnchecked()));
        await farm.Until("the row on n3", async () => await farm.Ask("n3", "select count(*) from t") == "1");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_is_built_by_the_clone_command_and_a_marked_node_is_neither_synchronous_nor_promoted()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        farm.Cluster.Mark("n3", DatabaseNames.NoSync);
        farm.SetParameter("clone_command", $"{ServerFarm.Programs}/pg_basebackup -h 127.0.77.1 -p {farm.Port} -N -c fast -D \"$HA_TARGET\"");
        await farm.Done("n3", "start");
        await StartAll(farm);
        await farm.Healthy("n1", "n2", "n3");
        Assert.Equal(["n2"], farm.Record!.SyncStandbys);
        Assert.Null(farm.Cluster.Attribute("n3", "master-db"));
        await farm.Until("reads on n3", () => Task.FromResult(farm.Cluster.Attribute("n3", "readable-db") == "1"));
        Assert.Contains("restoring a backup with clone_command", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_recovery_target_is_removed_once_the_recovery_has_finished()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");
        await File.AppendAllTextAsync($"{farm.DataOf("n1")}/postgresql.auto.conf", "recovery_target_name = 'never'\n");
        await ServerFarm.As("/bin/touch", $"{farm.DataOf("n1")}/recovery.signal");
        Assert.Contains("point-in-time recovery that has not finished", (await farm.Order("n1", "start")).Reason, StringComparison.Ordinal);

        File.Delete($"{farm.DataOf("n1")}/recovery.signal");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        Assert.Equal("", await farm.Ask("n1", "show recovery_target_name"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_backup_that_does_not_start_is_replaced_by_a_copy_of_the_primary()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        farm.SetParameter(
            "clone_command",
            $"{ServerFarm.Programs}/pg_basebackup -h 127.0.77.1 -p {farm.Port} -N -c fast -D \"$HA_TARGET\" "
            + "&& echo damaged > \"$HA_TARGET/backup_label\" && echo 'logging_collector = on' >> \"$HA_TARGET/postgresql.auto.conf\"");
        await StartAll(farm);
        await farm.Healthy("n1", "n2");
        Assert.Contains("restoring a backup with clone_command", farm.Log, StringComparison.Ordinal);
        Assert.Contains("copying the data of n1", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_failed_start_shows_the_error_from_the_logging_collector()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await File.AppendAllTextAsync($"{farm.DataOf("n1")}/postgresql.auto.conf", "logging_collector = on\n");
        await File.WriteAllTextAsync($"{farm.DataOf("n1")}/backup_label", "damaged\n");
        await ServerFarm.As("/bin/sh", "-c", $"echo 'FATAL:  an error of an earlier run' > {farm.DataOf("n1")}/ha-start.log");
        var (code, reason, _) = await farm.Order("n1", "start");
        Assert.Equal(1, code);
        Assert.Contains("backup_label", reason, StringComparison.Ordinal);
    }

    [Theory, Requires(Need.Postgres)]
    [InlineData(null, "could not access the server configuration file")]
    [InlineData("no_such_setting = 1", "unrecognized configuration parameter \"no_such_setting\"")]
    public async Task A_start_that_fails_early_shows_its_own_error_and_not_the_log_of_an_earlier_run(
        string? setting, string expected)
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await ServerFarm.As(
            "/bin/sh", "-c", $"cd {farm.DataOf("n1")} && echo 'stderr old.log' > current_logfiles && echo 'FATAL:  old' > old.log");
        if (setting is null)
        {
            File.Delete($"{farm.DataOf("n1")}.conf");
        }
        else
        {
            farm.Set("n1", setting);
        }

        var (code, reason, _) = await farm.Order("n1", "start");
        Assert.Equal(1, code);
        Assert.Contains(expected, reason, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_was_left_out_of_a_forced_promotion_can_restart_and_be_adopted()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Done("n2", "stop");
        await farm.Ask("n1", "set synchronous_commit = local; create table t as select 1 as i; select 1");
        await farm.Done("n1", "stop");
        await ServerFarm.As("/bin/touch", $"{farm.DataOf("n1")}/standby.signal");
        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n2");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "ha db reclone db n1");
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n1");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        Assert.Equal("1", await farm.Ask("n1", "select count(*) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_starts_with_the_limits_of_its_primary_if_its_own_are_lower()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        var before = await farm.Ask("n1", "show max_locks_per_transaction");
        await farm.Done("n2", "stop");
        farm.Set("n2", "max_locks_per_transaction = 10");
        await farm.Done("n2", "start");
        await farm.Follows("n2", "n1");
        Assert.Equal(before, await farm.Ask("n2", "show max_locks_per_transaction"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Adopted_data_receives_nothing_from_the_last_primary()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        await farm.Done("n2", "stop");
        await farm.Ask("n1", "set synchronous_commit = local; delete from t; select 1");
        await farm.Done("n1", "stop");

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n2");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        Assert.Equal("", await farm.Ask("n2", "show primary_conninfo"));
        await farm.Done("n2", "promote");
        Assert.Equal("1", await farm.Ask("n2", "select count(*) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Copies_that_have_each_run_as_a_primary_stay_untouched_until_one_is_adopted()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await ServerFarm.As("/bin/cp", "-a", farm.DataOf("n1"), farm.DataOf("n2"));
        await RunByHand(farm, "n1", "create table t as select generate_series(1, 5000) as i");
        await RunByHand(farm, "n2", "create table only_on_n2 as select 1 as i");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Reports("n1", "n1, n2 have each run as a primary");
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));

        farm.Cluster.SetOption("postgresql-accept-loss-db", "0 n1");
        await farm.Done("n1", "promote");
        await farm.Reports("n2", "ha db reclone db n2");
        Assert.Equal("", await farm.Ask("n2", "show primary_conninfo"));
        Assert.Equal("1", await farm.Ask("n2", "select count(*) from only_on_n2"));

        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Until("the copy", async () => await farm.Ask("n2", "select count(*) from t") == "5000");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task An_identical_copy_of_a_stopped_primary_becomes_its_standby()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await ServerFarm.As("/bin/cp", "-a", farm.DataOf("n1"), farm.DataOf("n2"));
        await StartAll(farm);
        await farm.Healthy("n1", "n2");
        Assert.DoesNotContain("copying", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_was_run_as_a_primary_by_hand_is_recloned_and_its_data_is_pinned()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Healthy("n1", "n2");
        await farm.Done("n2", "stop");
        File.Delete($"{farm.DataOf("n2")}/standby.signal");
        await RunByHand(farm, "n2", "set synchronous_commit = local; create table only_on_n2 as select 1 as i");
        await farm.Ask("n1", "set synchronous_commit = local; create table t as select generate_series(1, 5000) as i; select 1");

        await farm.Done("n2", "start");
        await farm.Until("the copy", async () => await farm.Ask("n2", "select count(*) from t") == "5000");
        Assert.EndsWith("-pinned", Assert.Single(KeptData.List(farm.DataOf("n2"))), StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task No_server_streams_from_adopted_data_that_was_run_by_hand()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Done("n2", "stop");
        await farm.Ask("n1", "set synchronous_commit = local; create table only_on_n1 as select 1 as i; select 1");
        await farm.Done("n1", "stop");
        File.Delete($"{farm.DataOf("n2")}/standby.signal");
        await RunByHand(farm, "n2", "set synchronous_commit = local; create table t as select generate_series(1, 5000) as i");

        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n2");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "ha db reclone db n1");
        await farm.Until("the table", async () => await farm.Ask("n1", "select count(*) from only_on_n1") == "1");
        Assert.Equal("", await farm.Ask("n1", "show primary_conninfo"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_whose_tablespace_is_empty_does_not_start_until_it_is_recloned()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Done("n2", "stop");
        await ServerFarm.As("/bin/mkdir", farm.DataOf("space"));
        await ServerFarm.As("/bin/ln", "-s", farm.DataOf("space"), $"{farm.DataOf("n2")}/pg_tblspc/16386");
        Assert.Contains("space has no data", (await farm.Order("n2", "start")).Reason, StringComparison.Ordinal);

        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Done("n2", "start");
        await farm.Until("the copy", () => Task.FromResult(KeptData.List(farm.DataOf("n2")).Count == 1));
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task The_defaults_of_an_application_do_not_affect_the_agent()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        farm.Set("n1", "default_transaction_isolation = serializable");
        farm.Set("n2", "default_transaction_isolation = serializable", "idle_session_timeout = 100ms");
        await StartAll(farm);
        await farm.Healthy("n1", "n2");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        Assert.Equal("n2", farm.Record!.Primary);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_former_primary_that_returns_with_an_older_disk_is_re_cloned()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await FailOverAndRollBack(farm);
        await farm.Done("n1", "start");
        await farm.Follows("n1", "n2");
        await farm.Healthy("n1", "n2");
        Assert.Equal("1001", await farm.Ask("n1", "select count(*) from t"));
        Assert.Single(KeptData.List(farm.DataOf("n1")));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_is_stuck_in_startup_is_re_cloned_on_request()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await FailOverAndRollBack(farm);

        // The backup never becomes consistent, because the primary has no record that ends it.
        var data = farm.DataOf("n1");
        await ServerFarm.As("/bin/sh", "-ec", $"""
            control() ( {ServerFarm.Programs}/pg_controldata {data} | sed -n "s/^Latest checkpoint$1: *//p" )
            printf 'START WAL LOCATION: %s (file %s)\n' \
              "$(control '.s REDO location')" "$(control '.s REDO WAL file')" > {data}/backup_label
            printf 'CHECKPOINT LOCATION: %s\nBACKUP METHOD: streamed\nBACKUP FROM: primary\n' \
              "$(control ' location')" >> {data}/backup_label
            touch {data}/standby.signal
            """);
        farm.Timeout = TimeSpan.FromSeconds(6);
        await farm.Done("n1", "start");
        await farm.Reports("n1", "57P03");
        farm.Cluster.SetAttribute("n1", "postgresql-request-db", "reclone");
        await farm.Until("the copy", () => Task.FromResult(KeptData.List(data).Any(KeptData.IsPinned)));
        await farm.Follows("n1", "n2");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task The_last_synchronous_standby_stays_synchronous_despite_its_mark()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await StartAll(farm);
        await farm.Healthy("n1", "n2");
        farm.Cluster.Mark("n2", DatabaseNames.NoSync);
        await farm.Reports("n1", "commits still wait for n2, despite the 'no-sync' mark");
        Assert.Equal("1", await farm.Ask("n1", "create table t (i int); select 1"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_probe_from_the_exact_end_of_a_timeline_is_accepted()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await FailOverAndRollBack(farm);
        var fork = File.ReadAllText($"{farm.DataOf("n2")}/pg_wal/00000002.history").Split('\t')[1];
        Assert.True(WalPosition.TryParse($"1:{fork}", out var end));
        var settings = PostgresSettings.Read(
            ValueMap<string>.Of([new("pgdata", "/d"), new("port", $"{farm.Port}"), new("replication_user", "postgres")])).Settings!;
        Assert.IsType<ReplicationAnswer.Accepted>(await ReplicationProbe.Run(settings, "127.0.77.2", end, default));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task An_older_disk_that_could_not_be_rewound_is_not_started_by_the_next_daemon()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"], ("rejoin", "rewind"));
        await FailOverAndRollBack(farm);
        await farm.Done("n1", "start");
        await farm.Reports("n1", "ha db reclone db n1");
        farm.Begin("n1");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "crash recovery on n1 has added WAL that the primary lacks");

        farm.Cluster.SetAttribute("n1", "postgresql-request-db", "reclone");
        await farm.Follows("n1", "n2");
        Assert.False(File.Exists($"{farm.DataOf("n1")}/ha-recovered"));
    }

    // Promotes n2, and gives n1 a snapshot from when it was the primary, which lacks the latest transaction.
    private static async Task FailOverAndRollBack(ServerFarm farm)
    {
        await StartAll(farm);
        await farm.Ask("n1", "create table t as select 0 as i; select 1");
        await farm.Ask("n1", "checkpoint");
        farm.Signal("n1", "STOP", all: true);
        await ServerFarm.As("/bin/cp", "-a", farm.DataOf("n1"), farm.DataOf("snapshot"));
        farm.Signal("n1", "CONT", all: true);
        await farm.Ask("n1", "insert into t select generate_series(1, 1000); select 1");
        await farm.Healthy("n1", "n2");
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n1", "stop");
        await farm.Done("n2", "promote");
        Directory.Delete(farm.DataOf("n1"), recursive: true);
        Directory.Move(farm.DataOf("snapshot"), farm.DataOf("n1"));
    }

    private static async Task RunByHand(ServerFarm farm, string node, string statements)
    {
        await StartByHand(farm, node);
        await farm.Ask(node, $"{statements}; select 1");
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "stop", "-D", farm.DataOf(node));
    }

    private static async Task StartAll(ServerFarm farm)
    {
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
    }

    private static async Task StartByHand(ServerFarm farm, string node)
    {
        await ServerFarm.As("/bin/mkdir", "-p", $"{farm.Folder}/run-{node}");
        await ServerFarm.As(
            $"{ServerFarm.Programs}/pg_ctl", "start", "-D", farm.DataOf(node), "-l", $"{farm.DataOf(node)}.log", "-o",
            $"-p {farm.Port} -k {farm.Folder}/run-{node} -c config_file={farm.DataOf(node)}.conf");
    }
}
