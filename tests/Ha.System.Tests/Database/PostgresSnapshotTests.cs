using Ha.Databases.Data;

namespace Ha.Tests.Database;

/// <summary>ha:postgresql with a real primary that is restored from a snapshot and started by hand.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresSnapshotTests
{
    private const string Differs = "its WAL may differ from the WAL on the other nodes";

    [Fact, Requires(Need.Postgres)]
    public async Task A_snapshot_that_was_recovered_by_hand_is_re_cloned_before_it_streams()
    {
        using var farm = await RollBackPrimary();
        await RunByHand(farm, "");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await IsRecloned(farm, Differs);
        Assert.EndsWith("-pinned", KeptData.List(farm.DataOf("n1"))[0], StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_snapshot_that_was_recovered_by_hand_does_not_catch_up_as_the_last_primary()
    {
        using var farm = await RollBackPrimary();
        await RunByHand(farm, "");
        await farm.Done("n1", "start");
        await farm.Until("the server", async () => await farm.Ask("n1", "select 1") == "1");
        farm.Begin("n1");
        await farm.Order("n1", "monitor");
        Assert.True((await farm.Order("n1", "promote")).Reason.Contains(Differs, StringComparison.Ordinal), farm.Log);
        Assert.Equal("", await farm.Ask("n1", "show primary_conninfo"));
        await farm.Done("n2", "promote");
        await IsRecloned(farm, Differs);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_snapshot_is_re_cloned_although_the_standby_has_streamed_its_WAL()
    {
        using var farm = await RollBackPrimary();
        await RunByHand(farm, "");
        await farm.Done("n1", "start");
        await farm.Until("the standby", async () => await farm.Ask("n1", "select count(*) from pg_stat_replication where state = 'streaming'") == "1");
        await farm.Done("n2", "promote");
        await IsRecloned(farm, Differs);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_snapshot_whose_own_WAL_has_passed_the_new_timeline_is_re_cloned()
    {
        using var farm = await RollBackPrimary();
        await RunByHand(farm, "set synchronous_commit = local; insert into t select generate_series(1, 5000)");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await IsRecloned(farm, "cannot replicate until its data is replaced");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_repeats_a_WAL_error_during_startup_is_re_cloned()
    {
        using var farm = await RollBackPrimary();
        await RunByHand(farm, "");
        await farm.Done("n2", "promote");

        // The administrator has also run it as a standby, which has overwritten the evidence.
        await ServerFarm.As("/bin/sh", "-ec", $"cd {farm.DataOf("n1")}; touch standby.signal; echo standby > ha-role");
        await StartByHand(farm, $"-c primary_conninfo='host=127.0.77.2 port={farm.Port}'");
        await farm.Until("the error", async () =>
            (await File.ReadAllTextAsync($"{farm.DataOf("n1")}.log")).Contains("started streaming", StringComparison.Ordinal)
            && await farm.Ask("n1", "select pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()") == "True");
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "stop", "-m", "immediate", "-D", farm.DataOf("n1"));
        await farm.Done("n1", "start");
        await IsRecloned(farm, "the standby cannot replay its WAL");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_primary_that_was_restored_while_its_daemon_was_stopped_has_failed()
    {
        using var farm = await Snapshot();
        await farm.Until("the saved position", async () =>
            (await File.ReadAllTextAsync($"{farm.Folder}/run-n1/.ha-reached.{farm.Port}"))[..20].TrimStart('0')
            == await farm.Ask("n1", "select (pg_current_wal_lsn() - '0/0')::text"));
        farm.Begin("n1");
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "stop", "-D", farm.DataOf("n1"));
        Restore(farm);
        await StartByHand(farm, "");
        await farm.Reports("n1", "restarted outside the cluster's control, and now has older data");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_primary_that_an_earlier_daemon_stopped_follows_without_a_copy()
    {
        using var farm = await Snapshot();
        await farm.Done("n1", "stop");
        farm.Begin("n1");
        await farm.Done("n2", "promote");
        await farm.Done("n1", "start");
        await farm.Follows("n1", "n2");
        await farm.Healthy("n1", "n2");
        Assert.Empty(KeptData.List(farm.DataOf("n1")));
        Assert.False(File.Exists($"{farm.DataOf("n1")}/ha-checkpoint"));
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_that_does_not_replicate_is_reported_before_its_first_monitor()
    {
        using var farm = await Snapshot();
        await farm.Done("n2", "stop");
        farm.SetParameter("replication_user", "nobody");
        await farm.Done("n2", "start");
        Assert.NotNull(farm.Cluster.Attribute("n2", "postgresql-note-db"));
    }

    // Leaves a snapshot of the running primary n1 that lacks the last 1,000 rows.
    private static async Task<ServerFarm> Snapshot()
    {
        var farm = await ServerFarm.Make(["n1", "n2"]);
        try
        {
            await farm.Done("n1", "start");
            await farm.Done("n2", "start");
            await farm.Done("n1", "promote");
            await farm.Follows("n2", "n1");
            await farm.Ask("n1", "create table t as select 0 as i; select 1");
            await farm.Ask("n1", "checkpoint");
            farm.Signal("n1", "STOP", all: true);
            await ServerFarm.As("/bin/cp", "-a", farm.DataOf("n1"), farm.DataOf("snapshot"));
            farm.Signal("n1", "CONT", all: true);
            await farm.Ask("n1", "insert into t select generate_series(1, 1000); select 1");
            await farm.Healthy("n1", "n2");
            return farm;
        }
        catch
        {
            farm.Dispose();
            throw;
        }
    }

    private static async Task<ServerFarm> RollBackPrimary()
    {
        var farm = await Snapshot();
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n1", "stop");
        Restore(farm);
        return farm;
    }

    private static void Restore(ServerFarm farm)
    {
        Directory.Delete(farm.DataOf("n1"), recursive: true);
        File.Delete($"{farm.DataOf("snapshot")}/postmaster.pid");
        File.Delete($"{farm.Folder}/run-n1/.s.PGSQL.{farm.Port}.lock");
        Directory.Move(farm.DataOf("snapshot"), farm.DataOf("n1"));
    }

    private static Task<string> StartByHand(ServerFarm farm, string options) => ServerFarm.As(
        $"{ServerFarm.Programs}/pg_ctl", "start", "-D", farm.DataOf("n1"), "-l", $"{farm.DataOf("n1")}.log", "-o",
        $"-p {farm.Port} -k {farm.Folder}/run-n1 -c config_file={farm.DataOf("n1")}.conf {options}");

    // The server does not listen on TCP, so that the standby cannot connect to it.
    private static async Task RunByHand(ServerFarm farm, string statements)
    {
        await StartByHand(farm, "-c listen_addresses=");
        await ServerFarm.As($"{ServerFarm.Programs}/psql", "-h", $"{farm.Folder}/run-n1", "-p", $"{farm.Port}", "-c", statements);
        await ServerFarm.As($"{ServerFarm.Programs}/pg_ctl", "stop", "-D", farm.DataOf("n1"));
    }

    private static async Task IsRecloned(ServerFarm farm, string reason)
    {
        await farm.Follows("n1", "n2");
        await farm.Healthy("n1", "n2");
        await farm.Until("the rows", async () => await farm.Ask("n1", "select count(*) from t") == "1001");
        Assert.Contains(reason, farm.Log, StringComparison.Ordinal);
        Assert.Single(KeptData.List(farm.DataOf("n1")));
    }
}
