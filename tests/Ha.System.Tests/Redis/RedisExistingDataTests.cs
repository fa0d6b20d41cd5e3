using System.Net.Sockets;
using System.Security.Cryptography;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.InformationBase.Model;
using Ha.Redis;

namespace Ha.Tests.Redis;

/// <summary>ha:redis with real servers that already have data, or whose disks and settings change under it.</summary>
[Trait("Tier", "full/databases")]
public sealed class RedisExistingDataTests
{
    [Fact, Requires(Need.Redis)]
    public async Task A_primary_that_returns_with_an_empty_disk_is_not_promoted_and_the_suggested_command_works()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        farm.Signal("n1", "KILL");
        await farm.Kill("n2");
        await farm.Done("n1", "stop");
        await farm.Shell("n1", "rm -r ./*");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Reports("n2", "ha db accept-loss db");
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));
        Assert.Contains("n1 has no data", (await farm.Order("n1", "promote")).Reason, StringComparison.Ordinal);

        farm.Cluster.SetOption("redis-accept-loss-db", $"{farm.Record!.Serial}");
        await farm.Done("n2", "promote");
        await farm.Answers("n1", "1", "get a");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_snapshot_is_loaded_although_the_configuration_now_enables_the_append_only_file()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        await farm.StartByHand("n2", "--appendonly no");
        Assert.Equal("OK OK", await farm.Ask("n2", "set a 1", "save"));
        farm.Signal("n2", "KILL");
        await farm.Done("n2", "stop");
        await farm.StartAll("n2", "n1");
        await farm.Answers("n1", "1", "get a");
        await farm.Answers("n2", "1 OK 1", "get a", "set b 2", "wait 1 2000");

        await farm.Done("n2", "stop");
        await farm.Done("n2", "start");
        Assert.Equal("1 2", await farm.Ask("n2", "get a", "get b"));
    }

    [Fact, Requires(Need.Redis)]
    public async Task An_absent_node_is_not_assumed_to_be_empty_and_its_data_is_kept()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        await farm.StartByHand("n2");
        Assert.Equal("OK", await farm.Ask("n2", "set mine 1"));
        farm.Cluster.Leave("n2");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "n2 has not reported whether it has existing data");
        Assert.Null(farm.Cluster.Attribute("n1", "master-db"));

        farm.Cluster.SetOption("redis-accept-loss-db", "0 n1");
        await farm.Done("n1", "promote");
        farm.Cluster.Return("n2");
        await farm.Reports("n2", "ha db reclone db n2");
        Assert.Equal("1", await farm.Ask("n2", "get mine"));

        farm.Cluster.SetAttribute("n2", "redis-request-db", "reclone");
        await farm.Voters("n2");
        await farm.Healthy("n1", "n2");
        var kept = Assert.Single(KeptData.List(farm.DataOf("n2")));
        Assert.True(KeptData.IsPinned(kept));
        await farm.Shell("n2", $"grep -rq mine {kept}");
        await Eventually.EqualAsync(kept, () => Task.FromResult(farm.Cluster.Attribute("n2", "redis-kept-db") ?? ""));

        farm.Cluster.SetAttribute("n2", "redis-request-db", "purge");
        await farm.Until("the purge", () => Task.FromResult(farm.Cluster.Attribute("n2", "redis-request-db") is null));
        Assert.Empty(KeptData.List(farm.DataOf("n2")));
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_running_primary_stays_writable_and_its_replicas_are_adopted_without_a_resync()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2", "n3");
        await farm.StartByHand("n2", "--repl-diskless-sync-delay 0");
        Assert.Equal("OK", await farm.Ask("n2", "acl setuser old on >old +@all"));
        await farm.StartByHand("n1", $"--masteruser old --masterauth old --replicaof 127.0.77.2 {farm.Port}");

        // This replica knows the primary by another spelling of its address.
        await farm.StartByHand("n3", $"--masteruser old --masterauth old --replicaof 127.0.19714 {farm.Port}");
        await farm.Answers("n2", "OK 2", "set a 1", "wait 2 200");
        await farm.Order("n1", "monitor");
        Assert.Equal(8, (await farm.Order("n2", "monitor")).Code);
        await farm.Order("n3", "monitor");
        var adoption = Task.WhenAll(farm.Voters("n1", "n3"), farm.Healthy("n1", "n2", "n3"));
        var writes = 0;
        while (!adoption.IsCompleted)
        {
            Assert.Equal($"{++writes}", await farm.Ask("n2", "incr count"));
        }

        await adoption;
        await farm.Healthy("n1", "n2", "n3");
        Assert.Equal(("n2", 1), (farm.Record!.Primary, farm.Record.Needed));
        Assert.Contains("sync_full:2\r", await farm.Ask("n2", "info stats"), StringComparison.Ordinal);
        Assert.DoesNotContain("user=old", await farm.Ask("n2", "client list"), StringComparison.Ordinal);

        // The adopted primary survives a restart of the daemon, and can be replaced.
        farm.Begin("n2");
        Assert.Equal(8, (await farm.Order("n2", "monitor")).Code);
        Assert.Equal("OK 1", await farm.Ask("n2", "set b 1", "wait 1 2000"));
        await farm.Kill("n2");
        await farm.Done("n1", "promote");
        await farm.Answers("n1", $"{writes} 1 OK 1", "get count", "get b", "set c 1", "wait 1 2000");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_new_cluster_adopts_the_primary_that_a_dissolved_one_has_left_running()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Healthy("n1", "n2");
        farm.Begin("n1");
        farm.Begin("n2");
        farm.Cluster.Dissolve();
        Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
        await farm.Order("n2", "monitor");
        await farm.Voters("n2");
        await farm.Healthy("n1", "n2");
        await farm.Answers("n1", "OK 1", "set a 1", "wait 1 2000");
        Assert.Contains("sync_full:1\r", await farm.Ask("n1", "info stats"), StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_server_that_systemd_supervises_is_reported_until_the_cluster_has_restarted_it()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint($"\0ha-test-notify-{farm.Port}"));
        await farm.Shell(
            "n2", $"NOTIFY_SOCKET=@ha-test-notify-{farm.Port} setsid -f redis-server $PWD.conf --port {farm.Port} --dir $PWD --supervised systemd");
        await farm.Answers("n2", "PONG", "ping");
        await farm.Reports("n2", "Run 'systemctl mask redis-server.service'");
        await farm.Done("n2", "stop");
        await farm.StartAll("n1", "n2");
        await farm.Healthy("n1", "n2");
        Assert.Equal("redis-server@a.service", RedisUnit.NameIn("0::/system.slice/redis.slice/redis-server@a.service\n"));
        Assert.Null(RedisUnit.NameIn("0::/system.slice/ha.service/redis\n"));
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_replica_that_was_writable_is_not_promoted_and_is_copied_again()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        await farm.Done("n1", "demote");
        Assert.Equal("OK 1 OK", await farm.Ask("n2", "config set replica-read-only no", "del a", "set mine 1"));
        await farm.Until("no score", () => Task.FromResult(!farm.IsHeir("n2")));

        // The finding outlives the setting and the daemon.
        await farm.Answers("n2", "READONLY", "set mine 1");
        farm.Begin("n2");
        await farm.Reports("n2", "waiting for a primary");
        Assert.Equal(1, (await farm.Order("n2", "promote")).Code);

        await farm.Done("n1", "promote");
        await farm.Answers("n2", "1 -", "get a", "get mine");
        await farm.Healthy("n1", "n2");
        Assert.Contains("replica-read-only was set to no", farm.Log, StringComparison.Ordinal);
        await farm.Shell("n2", "grep -rq mine .ha-kept/*-pinned");
    }

    [Fact, Requires(Need.Redis)]
    public async Task Config_rewrite_is_reported_by_the_check_and_in_the_status()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        string[] nodes = ["n1", "n2"];

        // The server replaces the file, so it needs a directory that it may write to.
        foreach (var node in nodes)
        {
            await farm.Shell(node, "cp $PWD.conf redis.conf");
            farm.Configs[node] = $"{farm.DataOf(node)}/redis.conf";
        }

        await farm.StartAll(nodes);
        await farm.Healthy(nodes);
        foreach (var node in nodes)
        {
            var parameters = ValueMap<string>.Of([new("datadir", farm.DataOf(node)), new("config", farm.Configs[node])]);
            Assert.DoesNotContain(await RedisHostInspection.Inspect(parameters, [], default), IsRewrite);
            Assert.Equal("OK", await farm.Ask(node, "config rewrite"));
            Assert.Contains(await RedisHostInspection.Inspect(parameters, [], default), IsRewrite);
        }

        foreach (var node in nodes)
        {
            await farm.Reports(node, "CONFIG REWRITE has saved the agent's settings");
            await farm.Shell(node, "sed -Ei '/^(user ha-|replicaof|masteruser|min-replicas-to-write)/d' redis.conf");
        }

        await farm.Healthy(nodes);

        static bool IsRewrite(Ha.Resources.Agents.BuiltIn.HostFinding finding) =>
            finding.Text.Contains("CONFIG REWRITE", StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_linked_append_only_directory_is_refused_in_a_new_cluster_and_reported_in_an_existing_one()
    {
        const string link = "mv appendonlydir elsewhere; ln -s elsewhere appendonlydir";
        using var farm = await RedisFarm.Prepare("n1", "n2");
        await farm.Shell("n2", $"mkdir appendonlydir; {link}");
        Assert.Contains("appendonlydir is a symbolic link", (await farm.Order("n2", "start")).Reason, StringComparison.Ordinal);
        await farm.Shell("n2", "rm -r appendonlydir elsewhere");
        await farm.StartAll("n1", "n2");
        await farm.Done("n1", "stop");
        await farm.Shell("n1", link);
        await farm.Done("n1", "start");
        await farm.Reports("n1", "appendonlydir is a symbolic link");
    }

    [Fact, Requires(Need.Redis)]
    public async Task Removed_ACL_users_and_changed_settings_are_restored_and_a_long_script_is_no_failure()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Ask("n1", "acl deluser ha-n2", "config set min-replicas-to-write 0");
        await farm.Answers("n1", "OK 1", "set a 1", "wait 1 500");
        Assert.Contains("min-replicas-to-write is '0' instead of the required '1'", farm.Log, StringComparison.Ordinal);

        var script = farm.Shell(
            "n1", $"redis-cli -h 127.0.77.1 -p {farm.Port} --no-auth-warning -a \"it's \\\\ secret\" eval "
            + "\"local s = redis.call('time')[1] while redis.call('time')[1] - s < 9 do end\" 0 > script.log");
        while (!script.IsCompleted)
        {
            Assert.Equal(8, (await farm.Order("n1", "monitor")).Code);
            await script.EndsWithin(TimeSpan.FromMilliseconds(200), TimeProvider.System);
        }

        await script;
        await farm.Shell("n1", "grep -q 'Slow script detected' log");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_slow_snapshot_gets_most_of_the_stop_timeout()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        farm.Configure("n1", "appendonly no");
        await farm.StartAll("n1", "n2");

        // The stop has 20 s, and the snapshot takes 11 s.
        Assert.Equal("OK 1 OK", await farm.Ask("n1", "set a 1", "wait 1 2000", "config set rdb-key-save-delay 11000000"));
        await farm.Done("n1", "stop");
        await farm.Done("n1", "start");
        await farm.Done("n1", "promote");
        Assert.Equal("1", await farm.Ask("n1", "get a"));
    }

    [Fact, Requires(Need.Redis)]
    public async Task The_agent_logs_in_as_acl_user()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        var hash = Convert.ToHexStringLower(SHA256.HashData("it's \\ secret"u8));
        foreach (var node in (string[])["n1", "n2"])
        {
            await farm.Shell(node, "grep -v requirepass $PWD.conf > redis.conf");
            File.AppendAllLines(
                farm.Configs[node] = $"{farm.DataOf(node)}/redis.conf",
                [$"user keeper on #{hash} ~* &* +@all", $"user default on #{hash} ~* +@all -@admin"]);
        }

        farm.Parameters["acl_user"] = "keeper";
        await farm.StartAll("n1", "n2");
        await farm.Answers("n1", "OK 1 NOPERM", "set a 1", "wait 1 2000", "config get port");
        await farm.Healthy("n1", "n2");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_restored_snapshot_becomes_the_database_and_the_newer_data_is_kept()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK 1 OK", await farm.Ask("n1", "set a old", "wait 1 2000", "save"));
        File.Copy($"{farm.DataOf("n1")}/dump.rdb", farm.DataOf("backup.rdb"));
        Assert.Equal("OK 1", await farm.Ask("n1", "set a newer", "wait 1 2000"));
        await farm.Done("n1", "stop");
        await farm.Done("n2", "stop");
        await farm.Shell("n2", "find . -mindepth 1 -delete; cp ../backup.rdb dump.rdb");
        Assert.Contains(
            $"{farm.DataOf("n2")} has dump.rdb",
            RedisHostInspection.DescribeData(ValueMap<string>.Of([new("datadir", farm.DataOf("n2")), new("config", farm.DataOf("n2") + ".conf")])),
            StringComparison.Ordinal);

        farm.Cluster.SetOption("redis-accept-loss-db", $"{farm.Record!.Serial} n2");
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Reports("n1", "ha db reclone db n1");
        Assert.Equal(("newer", "old"), (await farm.Ask("n1", "get a"), await farm.Ask("n2", "get a")));

        farm.Cluster.SetAttribute("n1", "redis-request-db", "reclone");
        await farm.Answers("n1", "old", "get a");
        await farm.Healthy("n1", "n2");
        await farm.Shell("n1", "grep -rq newer .ha-kept/*-pinned");
    }

    [Fact, Requires(Need.Redis)]
    public async Task Servers_replicate_and_switch_over_with_TLS()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        await farm.Shell("n1", "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout key -out cert 2> log");
        var (key, cert) = ($"{farm.DataOf("n1")}/key", $"{farm.DataOf("n1")}/cert");
        foreach (var node in (string[])["n1", "n2"])
        {
            farm.Configure(node, $"tls-key-file {key}", $"tls-cert-file {cert}", $"tls-ca-cert-file {cert}");
        }

        farm.Parameters["tls"] = "true";
        await farm.StartAll("n1", "n2");
        var client = $"redis-cli --tls --key {key} --cert {cert} --cacert {cert} -p {farm.Port} --no-auth-warning -a \"it's \\\\ secret\"";
        await farm.Shell("n1", $"{client} -h 127.0.77.1 set a kept | grep -q OK");
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        await farm.Voters("n1");
        await farm.Shell("n2", $"{client} -h 127.0.77.2 get a | grep -q kept");
        await Assert.ThrowsAnyAsync<IOException>(() => farm.Ask("n2", "ping"));
    }
}
