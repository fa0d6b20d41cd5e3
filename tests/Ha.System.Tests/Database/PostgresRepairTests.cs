using Ha.Databases.Data;
using Npgsql;

namespace Ha.Tests.Database;

/// <summary>ha:postgresql with real servers that are slow, stalled or being repaired.</summary>
[Trait("Tier", "full/databases")]
public sealed class PostgresRepairTests
{
    [Fact, Requires(Need.Postgres)]
    public async Task Settings_that_would_keep_a_primary_from_serving_are_reported()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"]);
        await farm.Done("n1", "start");
        farm.Set("n1", "default_transaction_read_only = on");
        await farm.Reports("n1", "default_transaction_read_only is on");
        farm.Set("n1", "shared_bufers = 64MB");
        farm.Cluster.SetOption("/vip", "192.0.2.100");
        await farm.Reports("n1", "unrecognized configuration parameter");
        await farm.Reports("n1", "does not listen on the virtual IP 192.0.2.100");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_stop_with_an_invalid_parameter_stops_a_known_server()
    {
        using var farm = await ServerFarm.Make(["n1", "n2"], ("max_lag", "1m"));
        await farm.Done("n1", "start");
        farm.SetParameter("copies", "0");
        Assert.Equal(6, (await farm.Order("n2", "monitor")).Code);
        await farm.Done("n1", "stop");

        // The agent knows no server on n2, so it leaves the result to the host's record of starts.
        Assert.Equal(6, (await farm.Order("n2", "stop")).Code);
        farm.SetParameter("copies", "1");
        Assert.Equal(7, (await farm.Order("n1", "monitor")).Code);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_slow_restart_is_no_failure_and_a_stop_ends_it_in_time()
    {
        using var farm = await Start(("silence_timeout", "1s"));
        var checkpointer = await farm.Ask("n2", "select pid from pg_stat_activity where backend_type = 'checkpointer'");
        await ServerFarm.As("/bin/kill", "-STOP", checkpointer);
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "restart");

        // The primary becomes degraded only many times silence_timeout after its standby has gone.
        await farm.Until("the primary's result", async () =>
        {
            Assert.True((await farm.Order("n2", "monitor")) is { Code: 0 or 190 }, farm.Log);
            return (await farm.Order("n1", "monitor")).Code == 191;
        });
        farm.Timeout = TimeSpan.FromSeconds(4);
        await farm.Done("n2", "stop");
        await farm.Reports("n2", "was killed");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task Commits_that_a_stalled_standby_blocks_are_reported()
    {
        using var farm = await Start();
        var receiver = await farm.Ask("n2", "select pid from pg_stat_wal_receiver");
        await ServerFarm.As("/bin/kill", "-STOP", receiver);
        var commit = farm.Ask("n1", "create table t (i int); select 1");
        await farm.Reports("n1", "the connected standbys do not acknowledge");
        await ServerFarm.As("/bin/kill", "-CONT", receiver);
        await Task.WhenAny(commit);
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_whose_WAL_receiver_hangs_serves_no_reads()
    {
        using var farm = await Start(("max_lag", "1s"));
        await farm.Until("reads on n2", () => Task.FromResult(farm.Cluster.Attribute("n2", "readable-db") == "1"));
        var receiver = await farm.Ask("n2", "select pid from pg_stat_wal_receiver");
        await ServerFarm.As("/bin/kill", "-STOP", receiver);
        await farm.Reports("n2", "more than 1 s behind the primary");
        await farm.Until("no reads on n2", () => Task.FromResult(farm.Cluster.Attribute("n2", "readable-db") != "1"));
        await ServerFarm.As("/bin/kill", "-CONT", receiver);
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_from_an_old_backup_is_not_promoted_until_it_has_caught_up()
    {
        using var farm = await Start();
        var backup = farm.DataOf("backup");
        await ServerFarm.As($"{ServerFarm.Programs}/pg_basebackup", "-h", "127.0.77.1", "-p", $"{farm.Port}", "-N", "-c", "fast", "-D", backup);
        await farm.Ask("n1", "create table t as select 1 as i; select 1");

        // The standby cannot stream, because its connection has an option that the primary does not support.
        await farm.Ask("n2", "alter system set primary_conninfo = 'channel_binding=require'");
        await farm.Ask("n2", "select pg_reload_conf()");
        farm.SetParameter("clone_command", $"cp -a {backup}/. \"$HA_TARGET\"");
        await farm.Order("n2", "monitor");
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Until("the backup", async () => await farm.Ask("n2", "select to_regclass('t') is null") == "True");
        Assert.Contains("channel_binding=require", await farm.Ask("n2", "show primary_conninfo"), StringComparison.Ordinal);
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n1", "stop");
        Assert.Contains("may have lost transactions", (await farm.Order("n2", "promote")).Reason, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Postgres)]
    public async Task A_standby_with_a_damaged_control_file_is_re_cloned_on_request()
    {
        using var farm = await Start();
        await farm.Done("n2", "stop");
        await File.WriteAllTextAsync($"{farm.DataOf("n2")}/global/pg_control", "");
        Assert.NotEqual(0, (await farm.Order("n2", "start")).Code);
        farm.Cluster.SetAttribute("n2", "postgresql-request-db", "reclone");
        await farm.Done("n2", "start");
        await farm.Healthy("n1", "n2");
        Assert.Single(KeptData.List(farm.DataOf("n2")));
    }

    [Theory, Requires(Need.Postgres)]
    [InlineData("-1", 0)]
    [InlineData("0", 1)]
    public async Task A_failed_primary_rejoins_after_many_checkpoints(string slotLimit, int copies)
    {
        using var farm = await Start();
        await farm.Ask("n2", $"alter system set max_slot_wal_keep_size = {slotLimit}");
        await farm.Ask("n2", "select pg_reload_conf()");
        await farm.Ask("n1", "create table t as select 1 as i; select 1");
        farm.Cluster.Leave("n1");
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n1", "stop");
        await farm.Until("the slot", async () => await farm.Ask("n2", "select count(*) from pg_replication_slots") == "1");
        await farm.Done("n2", "promote");
        for (var round = 0; round < 3; round++)
        {
            await farm.Ask("n2", "set synchronous_commit = local; insert into t values (2); select pg_switch_wal()::text");
            await farm.Ask("n2", "checkpoint");
        }

        farm.Cluster.Return("n1");
        await farm.Done("n1", "start");
        await farm.Until("the rows", async () => await farm.Ask("n1", "select count(*) from t") == "4");
        Assert.True(KeptData.List(farm.DataOf("n1")).Count == copies, farm.Log);
    }

    [Theory, Requires(Need.Postgres)]
    [InlineData("alter table t add c int")]
    [InlineData("vacuum (truncate false) t")]
    public async Task Queries_that_block_the_replay_on_all_standbys_do_not_block_a_failover(string conflict)
    {
        using var farm = await ServerFarm.Make(["n1", "n2", "n3"]);
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            farm.Set(node, "max_standby_streaming_delay = -1");
            await farm.Done(node, "start");
        }

        await farm.Done("n1", "promote");
        await farm.Healthy("n1", "n2", "n3");
        await farm.Ask("n1", "create table t as select generate_series(1, 2) as i; select 1");
        await using var first = await BeginReport(farm, "n2");
        await using var second = await BeginReport(farm, "n3");
        await farm.Ask("n1", "delete from t where i = 2; select 1");
        await farm.Ask("n1", conflict);
        await farm.Ask("n1", "insert into t values (3); select 1");
        farm.Signal("n1", "KILL", all: true);
        await farm.Done("n1", "stop");
        await farm.Done("n2", "promote");
        await farm.Until("the row", async () => await farm.Ask("n3", "select max(i) from t") == "3");
        await farm.Ask("n2", "insert into t values (4); select 1");
        Assert.Contains("to unblock WAL replay", farm.Log, StringComparison.Ordinal);
    }

    private static async Task<NpgsqlConnection> BeginReport(ServerFarm farm, string node)
    {
        await farm.Until("the table", async () => await farm.Ask(node, "select count(*) from t") == "2");
        var connection = new NpgsqlConnection(
            $"Host={farm.Cluster.Of(node).AddressOf(node)};Port={farm.Port};Username=postgres;Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand("begin isolation level repeatable read; select count(*) from t", connection);
        await command.ExecuteScalarAsync();
        return connection;
    }

    private static async Task<ServerFarm> Start(params (string Name, string Value)[] parameters)
    {
        var farm = await ServerFarm.Make(["n1", "n2"], parameters);
        try
        {
            await farm.Done("n1", "start");
            await farm.Done("n2", "start");
            await farm.Done("n1", "promote");
            await farm.Follows("n2", "n1");
            await farm.Healthy("n1", "n2");
            return farm;
        }
        catch
        {
            farm.Dispose();
            throw;
        }
    }
}
