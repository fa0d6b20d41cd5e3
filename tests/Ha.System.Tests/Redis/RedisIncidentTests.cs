using Ha.Databases.Data;

namespace Ha.Tests.Redis;

/// <summary>ha:redis with real servers that an administrator changes by hand, or that lose some files.</summary>
[Trait("Tier", "full/databases")]
public sealed class RedisIncidentTests
{
    [Fact, Requires(Need.Redis)]
    public async Task A_primary_that_was_rolled_back_is_refused_once_a_replica_has_saved_a_later_position()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await WriteAfterSnapshot(farm);
        var written = farm.Record!.Reached.Timeline;
        await farm.Until("the replica's position", () => Task.FromResult(
            Saved(farm, "n2/ha-offset") is var own && own.Timeline == written && own > Saved(farm, "n1/.snapshot/ha-offset")));
        await RollBack(farm);

        Assert.Contains("n2 has newer data", (await farm.Order("n1", "promote")).Reason, StringComparison.Ordinal);
        Assert.Equal("1", await farm.Ask("n2", "get late"));
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_replica_may_use_SYNC_even_if_an_earlier_release_created_its_user()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Healthy("n1", "n2");
        await farm.Ask("n1", "acl setuser ha-n2 -sync");
        await farm.Until("the permission", async () => await farm.Ask("n1", "acl dryrun ha-n2 sync") == "OK");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_replica_that_was_stopped_while_the_primary_wrote_alone_is_not_promoted()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        farm.Parameters["when_alone"] = "go-on";
        await farm.StartAll("n1", "n2");
        await IsRecorded(farm, "n1 n1 1");
        await farm.Done("n2", "stop");
        Assert.Equal("OK", await farm.Ask("n1", "config set appendfsync always"));
        await farm.Answers("n1", "OK", "set alone 1");
        await farm.Until("the saved position", async () => (await farm.Ask("n1", "info replication")).Contains(
            $"master_repl_offset:{Saved(farm, "n1/ha-offset").Lsn}", StringComparison.Ordinal));
        await farm.Kill("n1");
        await farm.Done("n2", "start");
        Assert.Equal(1, (await farm.Order("n2", "promote")).Code);
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Answers("n2", "1", "get alone");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_replica_that_was_cut_off_while_the_primary_wrote_alone_is_not_promoted()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        farm.Parameters["when_alone"] = "go-on";
        await farm.StartAll("n1", "n2");
        await IsRecorded(farm, "n1 n1 1");
        Assert.Contains("min_slaves_good_slaves:1", await farm.Ask("n1", "info replication"), StringComparison.Ordinal);
        farm.Signal("n2", "STOP");
        await farm.Ask("n1", "config set appendfsync always", "client kill type replica");
        await farm.Answers("n1", "OK", "set alone 1");
        Assert.Equal("n1 -", farm.Cluster.Option("ha-record-redis-connected-db"));
        await farm.Kill("n1");
        farm.Signal("n2", "CONT");
        var (code, reason) = await farm.Order("n2", "promote");
        Assert.Equal(1, code);
        Assert.Contains("n1 has accepted writes while no replica was connected", reason, StringComparison.Ordinal);

        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        await farm.Answers("n2", "1", "get alone");
        await IsRecorded(farm, "n1 n1 2");
    }

    [Fact, Requires(Need.Redis)]
    public async Task The_append_only_file_is_turned_on_and_a_stop_still_saves_the_snapshot_that_the_package_loads()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        farm.Parameters["appendonly"] = "true";
        farm.Configure("n1", "appendonly no");
        await farm.StartAll("n1", "n2");
        Assert.Contains("aof_enabled:1", await farm.Ask("n1", "info persistence"), StringComparison.Ordinal);
        await farm.Answers("n1", "OK", "set a 1");
        await farm.Done("n1", "stop");
        await farm.StartByHand("n1");
        await farm.Answers("n1", "1", "get a");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_listed_replica_that_is_no_longer_configured_leaves_the_record()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Healthy("n1", "n2");
        var record = farm.Record!;
        farm.Cluster.SetOption("redis-record-db", (record with { Serial = record.Serial + 1, SyncStandbys = ["n2", "n9"] }).Text);
        await farm.Voters("n2");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_connected_replica_that_does_not_respond_is_reported_by_the_primary()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Healthy("n1", "n2");
        farm.Signal("n2", "STOP");
        await farm.Reports("n1", "no replica has responded in the last second, so writes are refused");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_slow_first_copy_completes_while_another_replica_is_online()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        await farm.Done("n3", "stop");
        await farm.Voters("n2");
        await farm.Shell("n3", "rm -rf appendonlydir dump.rdb");
        await farm.Ask("n1", "mset a 1 b 2 c 3 d 4 e 5", "config set rdb-key-save-delay 1000000");
        await farm.Done("n3", "start");
        await farm.Answers("n3", "5", "get e");
    }

    // A server that crashed may have finished its copy and acknowledged writes since the agent last queried it.
    [Theory, Requires(Need.Redis), InlineData(false), InlineData(true)]
    public async Task A_replica_that_was_taking_its_first_copy_blocks_a_failover_only_if_it_crashed(bool hasCrashed)
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        await farm.Done("n3", "stop");
        await farm.Voters("n2");
        await farm.Shell("n3", "rm -rf appendonlydir dump.rdb");
        await farm.Ask("n1", "mset a 1 b 2 c 3 d 4 e 5", "wait 1 2000", "config set rdb-key-save-delay 3000000");
        await farm.Done("n3", "start");
        await farm.Until("the copy to begin", async () =>
            (await farm.Ask("n3", "info replication")).Contains("master_sync_in_progress:1", StringComparison.Ordinal));
        await farm.Kill("n1");
        if (hasCrashed)
        {
            await farm.Kill("n3");
            await farm.Done("n3", "start");
        }

        var (code, reason) = await farm.Order("n2", "promote");
        Assert.True(
            hasCrashed ? code == 1 && reason.Contains("may exist only on", StringComparison.Ordinal) : code == 0,
            $"{code} {reason}\n{farm.Log}");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_replica_whose_link_was_up_only_between_two_queries_takes_part_in_a_failover()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        await farm.Done("n3", "stop");
        await farm.Voters("n2");
        await farm.Shell("n3", "rm -rf appendonlydir dump.rdb");
        await farm.Ask("n1", "mset a 1 b 2 c 3 d 4 e 5", "wait 1 2000", "config set rdb-key-save-delay 200000");
        await farm.Done("n3", "start");
        await farm.Until("the copy to begin", async () =>
            (await farm.Ask("n1", "info replication")).Contains("connected_slaves:2", StringComparison.Ordinal));

        // Without INFO, the agent cannot see the link.
        await farm.Ask("n3", "acl setuser default -info");
        await farm.Ask("n1", "set late 1");
        await farm.Answers("n3", "1", "get late");
        await farm.Kill("n1");
        await farm.Ask("n3", "acl setuser default +info");

        await farm.Done("n2", "promote");
        await farm.Answers("n2", "1", "get late");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_new_daemon_reports_a_primary_that_does_not_respond_as_promoted()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        farm.Signal("n1", "STOP");
        farm.Begin("n1");
        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        await farm.Until("the failure", async () => (await farm.Order("n1", "monitor")).Code == 9);
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_stop_succeeds_although_the_marker_cannot_be_written()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Healthy("n1", "n2");
        await farm.Shell("n2", $"mkdir {Ha.Redis.RedisMarker.FileName}.ha");
        await farm.Done("n2", "stop");
        Assert.Equal(7, (await farm.Order("n2", "monitor")).Code);
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_snapshot_that_is_newer_than_a_disabled_append_only_file_is_loaded_after_a_crash()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Until("the record", () => Task.FromResult(File.Exists($"{farm.DataOf("n1")}/ha-latest")));
        farm.Configure("n1", "appendonly no");
        await farm.Until("the new file", () => Task.FromResult(farm.Cluster.Attribute("n1", "redis-restart-db") is not null));
        await farm.Ask("n1", "config set appendonly no", "set late 1");
        await farm.Until("the snapshot", async () => await farm.Ask("n1", "save") == "OK"
            && await File.ReadAllTextAsync($"{farm.DataOf("n1")}/ha-latest") == "Rdb\n");
        await farm.Done("n2", "stop");
        await farm.Kill("n1");
        await farm.Done("n1", "start");
        await farm.Answers("n1", "1", "get late");
    }

    [Theory, Requires(Need.Redis), InlineData(""), InlineData(@"*3\r\n$3\r\nSET\r\n$4\r\nlate\r\n$9\r\n2")]
    public async Task A_server_starts_although_its_append_only_file_ends_in_zeros(string halfWritten)
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Until("the record", () => Task.FromResult(File.Exists($"{farm.DataOf("n1")}/ha-latest")));
        await farm.Ask("n1", "set late 1");
        await farm.Done("n2", "stop");
        await farm.Kill("n1");
        await farm.Shell("n1", $"{{ printf '{halfWritten}'; head -c 44 /dev/zero; }} >> $(ls appendonlydir/*.incr.aof | tail -1)");
        await farm.Done("n1", "start");
        await farm.Answers("n1", "1", "get late");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_changed_password_and_saved_replica_users_are_reported()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Shell("n1", "echo 'user ha-n2 on' > users.acl");
        farm.Configure("n1", $"aclfile {farm.DataOf("n1")}/users.acl");
        await farm.Reports("n1", "ACL SAVE has saved");
        await farm.Ask("n2", "config set requirepass other");
        await farm.Reports("n2", "agent can no longer log in");
    }

    [Fact, Requires(Need.Redis)]
    public async Task After_a_promotion_from_disk_the_data_of_a_replica_is_pinned_and_reported()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await WriteAfterSnapshot(farm);

        // The replica has not saved its position yet, as in the last seconds before a power failure.
        await RollBack(farm, onReplica: "rm -f ha-offset");
        await farm.Done("n1", "promote");
        await farm.Answers("n2", "1 -", "get early", "get late");
        await farm.Healthy("n1", "n2");

        Assert.True(KeptData.IsPinned(Assert.Single(KeptData.List(farm.DataOf("n2")))));
        await farm.Shell("n2", "grep -rq late .ha-kept");
        Assert.Contains("may have writes that the primary lacks", farm.Log, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_primary_that_was_restarted_empty_in_maintenance_mode_empties_no_replica()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        farm.Cluster.Pause(isOn: true);
        farm.Signal("n1", "KILL");
        await farm.Until("no primary", () => Task.FromResult(farm.Cluster.Attribute("n1", "redis-primary-db") is null));
        await farm.StartByHand("n1", "--appendonly no");
        await farm.Reports("n1", "restarted outside the cluster");

        farm.Cluster.Pause(isOn: false);
        Assert.Equal(9, (await farm.Order("n1", "monitor")).Code);
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Answers("n1", "1", "get a");
    }

    [Fact, Requires(Need.Redis)]
    public async Task Writes_on_a_replica_that_was_promoted_in_maintenance_mode_are_pinned_afterward()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        farm.Cluster.Pause(isOn: true);
        Assert.Equal("OK OK OK", await farm.Ask("n2", "replicaof no one", "config set min-replicas-to-write 0", "set mine 1"));
        await farm.Reports("n2", "will be made a replica when maintenance mode ends");
        Assert.Equal("OK", await farm.Ask("n2", "set mine 2"));

        farm.Cluster.Pause(isOn: false);
        await farm.Answers("n2", "-", "get mine");
        await farm.Healthy("n1", "n2");
        await farm.Shell("n2", "grep -rq mine .ha-kept/*-pinned");
    }

    [Fact, Requires(Need.Redis)]
    public async Task An_abandoned_or_truncated_append_only_file_replaces_no_data()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Answers("n1", "OK 1", "set b 1", "wait 1 2000");
        await farm.Healthy("n1", "n2");
        await farm.Done("n1", "stop");
        await farm.Shell("n1", "cp -a appendonlydir older");
        farm.Configure("n1", "appenddirname older");
        Assert.Contains("the latest data is in", (await farm.Order("n1", "start")).Reason, StringComparison.Ordinal);
        await farm.Done("n1", "stop");

        farm.Configure("n1", "appenddirname appendonlydir");
        await farm.Shell("n1", "truncate -s 0 appendonlydir/*.incr.aof");
        await farm.Done("n1", "start");
        Assert.Equal(1, (await farm.Order("n1", "promote")).Code);
        await farm.Done("n2", "promote");
        await farm.Answers("n1", "1", "get b");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_change_of_appendonly_loses_nothing_and_an_old_snapshot_does_not_replace_a_lost_log()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK", await farm.Ask("n1", "save"));
        var count = 0;
        foreach (var setting in (string[])["no", "no", "yes"])
        {
            await farm.Answers("n1", "OK 1", $"set a {++count}", "wait 1 2000");
            await farm.Done("n1", "stop");
            farm.Configure("n1", $"appendonly {setting}");
            await farm.Done("n1", "start");
            await farm.Done("n1", "promote");
            Assert.Equal($"{count}", await farm.Ask("n1", "get a"));
        }

        await farm.Answers("n1", "OK 1", "set b 1", "wait 1 2000");
        await farm.Healthy("n1", "n2");
        await farm.Done("n1", "stop");
        await farm.Shell("n1", "rm -r appendonlydir");
        await farm.Done("n1", "start");
        Assert.Equal(1, (await farm.Order("n1", "promote")).Code);
        await farm.Done("n2", "promote");
        await farm.Answers("n1", "1", "get b");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_missing_permission_is_reported_and_eviction_on_a_replica_is_turned_off()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK OK", await farm.Ask("n2", "acl setuser default -replicaof", "config set replica-ignore-maxmemory no"));
        await farm.Reports("n2", "lacks a permission that a failover needs");
        await farm.Until("the setting", () => Task.FromResult(
            farm.Log.Contains("the cluster has corrected replica-ignore-maxmemory", StringComparison.Ordinal)));

        Assert.Equal("OK", await farm.Ask("n2", "acl setuser default +@all"));
        await farm.Healthy("n1", "n2");
    }

    private static WalPosition Saved(RedisFarm farm, string file) => File.Exists(farm.DataOf(file))
        && WalPosition.TryParse(File.ReadAllText(farm.DataOf(file)).Trim(), out var position) ? position : default;

    private static async Task WriteAfterSnapshot(RedisFarm farm)
    {
        Assert.Equal("OK 1", await farm.Ask("n1", "set early 1", "wait 1 2000"));
        await farm.Until("a saved position", () => Task.FromResult(Saved(farm, "n1/ha-offset").Lsn > 1));
        await farm.Shell("n1", "mkdir .snapshot; cp -a appendonlydir ha-mark ha-offset .snapshot");
        Assert.Equal("OK 1", await farm.Ask("n1", "set late 1", "wait 1 2000"));
    }

    private static async Task RollBack(RedisFarm farm, string onReplica = "true")
    {
        farm.Signal("n1", "KILL");
        await farm.Kill("n2");
        await farm.Done("n1", "stop");
        await farm.Shell("n1", "rm -r ./*; mv .snapshot/* .");
        await farm.Shell("n2", onReplica);
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
    }

    private static Task IsRecorded(RedisFarm farm, string text) => farm.Until(
        $"the record '{text}'", () => Task.FromResult(farm.Cluster.Option("ha-record-redis-connected-db") == text));
}
