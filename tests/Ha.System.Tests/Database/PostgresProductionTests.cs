namespace Ha.Tests.Database;

/// <summary>Slow replay, a failing archive, shared settings, special standbys and a major upgrade.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresProductionTests
{
    private const string Segment = "insert into t values (1); select pg_switch_wal()::text";

    [Fact, Requires(Need.Postgres)]
    public async Task A_promotion_outlasts_its_timeout_while_the_replay_advances()
    {
        using var farm = await Start(await ServerFarm.Make(["n1", "n2"]));
        await Alter(farm, "n2", "restore_command = 'case %f in *history) ;; *) sleep 2;; esac; false'");
        await farm.Ask("n2", "select pg_wal_replay_pause()::text");
        for (var count = 0; count < 8; count++)
        {
            await farm.Ask("n1", Segment);
        }

        farm.Signal("n1", "KILL", all: true);
        farm.Cluster.Leave("n1");
        farm.Timeout = TimeSpan.FromSeconds(12);
        await farm.Done("n2", "promote");
        Assert.Equal("9", await farm.Ask("n2", "select count(*) from t"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_switchover_succeeds_while_the_archive_hangs_and_its_WAL_is_archived_later()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        var (hangs, archive) = (farm.DataOf("hangs"), farm.DataOf("archive"));
        var wait = $"while test -e {hangs}; do sleep 1; done";
        await ServerFarm.As("/bin/mkdir", archive);
        farm.SetParameter("settings", $"archive_mode = on\narchive_command = '{wait}; cp %p {archive}/%f'\nrestore_command = '{wait}; false'");
        await Start(farm);
        await File.WriteAllTextAsync(hangs, "");
        await farm.Ask("n1", Segment);
        var name = await farm.Ask("n1", "insert into t values (1); select pg_walfile_name(pg_switch_wal())");
        var bytes = await File.ReadAllBytesAsync($"{farm.DataOf("n1")}/pg_wal/{name}");

        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Follows("n1", "n2");
        await farm.Reports("n1", "is not archived yet");
        File.Delete(hangs);
        await farm.Healthy("n1", "n2");
        Assert.True((await File.ReadAllBytesAsync($"{archive}/{name}")).AsSpan().SequenceEqual(bytes));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Differences_are_reported_and_shared_settings_end_them()
    {
        using var farm = await Start(await ServerFarm.Make(["n1", "n2"]));
        await Alter(farm, "n1", "work_mem = '9MB'");
        await farm.Reports("n2", "differs from the primary's in work_mem");
        farm.SetParameter("settings", "work_mem = much");
        farm.SetParameter("hba", "host all all nowhere/99 trust");
        await farm.Reports("n1", "invalid value for parameter \"work_mem\"");
        await farm.Reports("n1", "PostgreSQL rejects a rule");
        Assert.Equal("0", await farm.Ask("n1", "select count(error) from pg_hba_file_rules"));

        farm.SetParameter("settings", "shared_preload_libraries = 'plpgsql, pg_stat_statement'");
        await farm.Reports("n1", "the library pg_stat_statement is not installed");

        farm.SetParameter("settings", "work_mem = 7MB # for reports");
        farm.SetParameter("hba", "host shop all 127.0.0.0/8 reject");
        await farm.Healthy("n1", "n2");
        Assert.Equal("7MB", await farm.Ask("n2", "select current_setting('work_mem') from pg_hba_file_rules where database = '{shop}'"));
        await Alter(farm, "n2", "fsync = off");
        await farm.Reports("n2", "fsync is off");
    }

    [Theory, Requires(Need.Postgres), InlineData("work_mem = 32 MB"), InlineData("work_mem = 32mb")]
    public async Task An_invalid_file_prevents_a_switchover_and_is_reloaded_after_its_correction(string line)
    {
        using var farm = await Start(await ServerFarm.Make(["n1", "n2"]));
        var valid = await File.ReadAllTextAsync(farm.DataOf("n2.conf"));
        farm.Set("n2", line);
        await farm.Reports("n1", "n2 is not, because the PostgreSQL configuration has an error");
        await File.WriteAllTextAsync(farm.DataOf("n2.conf"), valid + "log_lock_waits = on\n");
        await farm.Until("the reload", async () => await farm.Ask("n2", "show log_lock_waits") == "on");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_slot_that_a_failover_has_lost_is_reported_until_it_exists_again()
    {
        var made = await ServerFarm.Make(["n1", "n2"]);
        made.Set("n1", "wal_level = logical");
        made.Set("n2", "wal_level = logical");
        using var farm = await Start(made);
        await farm.Ask("n1", "select slot_name from pg_create_logical_replication_slot('cdc', 'pgoutput')");
        await farm.Reports("n1", "cdc");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Reports("n2", "slot cdc was lost");
        await farm.Until("its record", () => Task.FromResult(farm.Cluster.Option("postgresql-slots-db") == "n2 !cdc"));
        await farm.Ask("n2", "select slot_name from pg_create_physical_replication_slot('cdc')");
        await farm.Until(
            "the end", async () => !(await farm.Messages("n2")).Contains("was lost", StringComparison.Ordinal));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_postmaster_that_takes_no_new_connection_has_failed()
    {
        using var farm = await Start(await ServerFarm.Make(["n1", "n2"], ("silence_timeout", "2s")));
        farm.Signal("n1", "STOP");
        await farm.Until("the failure", async () => await farm.Order("n1", "monitor") is (9, var reason, _)
            && reason.Contains("does not answer new connections", StringComparison.Ordinal));
        await farm.Done("n1", "demote");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_delayed_standby_streams_from_another_standby_until_that_one_stops()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        farm.Cluster.Mark("n3", "db-no-sync");
        farm.Cluster.SetOption("n3/db-replicate-from", "n2");
        await farm.Done("n3", "start");
        await Start(farm);
        Task StreamsFrom(string address) =>
            farm.Until(address, async () => await farm.Ask("n3", "select sender_host from pg_stat_wal_receiver") == address);

        await StreamsFrom("127.0.77.2");
        await Alter(farm, "n3", "recovery_min_apply_delay = '2s'");
        await farm.Ask("n1", Segment);
        await farm.Until("the row", async () => await farm.Ask("n3", "select count(*) from t") == "2");
        await farm.Healthy("n1", "n2", "n3");
        await farm.Done("n2", "stop");
        await StreamsFrom("127.0.77.1");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_serves_a_copy_and_stays_the_synchronous_one_until_it_is_lost()
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        farm.Cluster.Mark("n2", "db-clone-from");
        farm.Cluster.SetOption("n2/db-sync-priority", "10");
        await farm.Order("n3", "monitor");
        await Start(farm);
        await farm.Healthy("n1", "n2");
        await farm.Done("n3", "start");
        await farm.Until("the copy", async () => await farm.Ask("n3", "select count(*) from t") == "1");
        await farm.Healthy("n1", "n2", "n3");
        Assert.Contains("n3 db: copying the data of n2", farm.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("n3 db: copying the data of n1", farm.Log, StringComparison.Ordinal);
        await farm.Follows("n2", "n1");

        await farm.Done("n2", "stop");
        await farm.Follows("n3", "n1");
        await farm.Ask("n1", "insert into t values (2)");
        await farm.Done("n2", "start");
        await farm.Follows("n2", "n1");
    }

    [Fact, Requires(Need.Postgres, Need.TwoPostgresVersions)]
    public async Task The_steps_of_a_major_upgrade_keep_the_data()
    {
        const string before = "/var/cache/ha-test/postgresql-16/bin", after = "/var/cache/ha-test/postgresql-17/bin";
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        var data = farm.DataOf("n1");
        async Task Replace(string programs, string keptAs)
        {
            Directory.Move(data, keptAs);
            await ServerFarm.MakeData(data, farm.BinFolder = programs);
            await ServerFarm.As("/bin/cp", $"{keptAs}/pg_hba.conf", data);
        }

        await Replace(before, $"{data}.unused");
        await Start(farm);
        await farm.Done("n1", "demote");
        await Task.WhenAll(farm.Done("n1", "stop"), farm.Done("n2", "stop"));
        await Replace(after, $"{data}.old");
        Directory.Delete(farm.DataOf("n2"), recursive: true);

        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/postgresql-production.md"));
        await ServerFarm.As(
            "/usr/bin/env", "-C", farm.Folder, $"PGPORT={farm.Port}", $"OLD_BIN={before}", $"OLD_DATA={data}.old",
            $"OLD_CONFIG={data}.conf", $"NEW_BIN={after}", $"NEW_DATA={data}", $"NEW_CONFIG={data}.conf",
            "sh", "-ec", page.Split("```text")[1].Split("```")[0]);
        farm.Cluster.SetOption("postgresql-accept-loss-db", $"{farm.Record!.Serial} n1");
        await Task.WhenAll(farm.Done("n1", "start"), farm.Done("n2", "start"));
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        await farm.Healthy("n1", "n2");
        Assert.StartsWith("PostgreSQL 17", await farm.Ask("n2", "select version() from t"), StringComparison.Ordinal);
    }

    private static async Task<ServerFarm> Start(ServerFarm farm)
    {
        await Task.WhenAll(farm.Done("n1", "start"), farm.Done("n2", "start"));
        await farm.Done("n1", "promote");
        await farm.Follows("n2", "n1");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        return farm;
    }

    private static async Task Alter(ServerFarm farm, string node, string setting)
    {
        await farm.Ask(node, $"alter system set {setting}");
        await farm.Ask(node, "select pg_reload_conf()");
    }
}
