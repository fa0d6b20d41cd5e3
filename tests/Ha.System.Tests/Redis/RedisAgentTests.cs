namespace Ha.Tests.Redis;

/// <summary>The agent with real servers: what it must never lose, and how an old primary comes back.</summary>
public sealed class RedisAgentTests
{
    [Fact, Requires(Need.Redis)]
    public async Task A_cluster_fails_over_takes_its_old_primary_back_and_is_moved()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        Assert.True(Directory.Exists("/run/redis"), farm.Log);
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        Assert.Equal("READONLY", await farm.Ask("n2", "set a 2"));

        // Its program begins anew and finds it; then its server is killed, and another takes its place.
        farm.Begin("n1");
        await farm.Until("n1 to be known", async () => (await farm.Order("n1", "monitor")).Code is 8 or 191);
        await farm.Kill("n1");
        Assert.Equal("-1", farm.Cluster.Attribute("n1", "master-db"));
        await farm.Done("n2", "promote");
        await farm.Answers("n2", "OK 1", "set b 2", "wait 1 2000");
        Assert.Equal("1", await farm.Ask("n2", "get a"));

        // The old one comes back, and takes over in order: nothing is missing, also what nobody waited for.
        await farm.Done("n1", "start");
        await farm.Voters("n1", "n3");
        await farm.Until("n1's promotion score", () => Task.FromResult(farm.IsHeir("n1")));
        Assert.Equal("OK", await farm.Ask("n2", "set c 3"));
        await farm.Done("n2", "demote");
        await farm.Done("n1", "promote");
        await farm.Answers("n1", "OK 2", "set d 4", "wait 2 2000");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            Assert.Equal("1 2 3 4", await farm.Ask(node, "get a", "get b", "get c", "get d"));
        }
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_healthy_server_does_not_fail_its_monitor_while_the_node_has_no_quorum()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        farm.Cluster.Leave("n1");

        // The result must stay the same for longer than silence_timeout.
        for (var watch = System.Diagnostics.Stopwatch.StartNew(); watch.Elapsed < TimeSpan.FromSeconds(6);)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250));
            Assert.Equal((8, ""), await farm.Order("n1", "monitor"));
        }
    }

    [Fact, Requires(Need.Redis)]
    public async Task An_empty_server_in_the_place_of_the_primary_empties_nobody()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        Assert.Equal("OK 2", await farm.Ask("n1", "set a 1", "wait 2 2000"));
        await farm.Kill("n1");
        await farm.StartStranger("n1");
        await farm.Answers("n1", "0", "dbsize");

        // As one that still looks for its primary there.
        Assert.Equal("OK", await farm.Ask("n2", $"replicaof {farm.Cluster.Of("n1").AddressOf("n1")} {farm.Port}"));
        await farm.Until("a replica to be turned away", async () =>
            (await File.ReadAllTextAsync(farm.DataOf("n2") + "/log")).Contains("Unable to AUTH", StringComparison.Ordinal));
        Assert.Equal("1", await farm.Ask("n2", "get a"));
        await farm.Done("n3", "promote");
        await farm.Answers("n3", "1 OK 1", "get a", "set b 1", "wait 1 2000");
    }

    [Fact, Requires(Need.Redis)]
    public async Task Whoever_is_promoted_gets_what_another_has_more()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        farm.Signal("n2", "STOP");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        farm.Signal("n1", "KILL");
        farm.Signal("n2", "CONT");
        await farm.Until("the end to be seen", async () => (await farm.Order("n1", "monitor")).Code == 7);
        await farm.Done("n2", "promote");
        await farm.Answers("n2", "1 OK 1", "get a", "set b 1", "wait 1 2000");
        await farm.Answers("n3", "1 1", "get a", "get b");
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_lost_replica_is_done_without_and_comes_back()
    {
        using var farm = await RedisFarm.Make("n1", "n2", "n3");
        await farm.Kill("n3");
        await farm.Voters("n2");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        await farm.Kill("n1");
        await farm.Done("n2", "promote");

        // Alone it accepts nothing.
        Assert.Equal("NOREPLICAS 1", await farm.Ask("n2", "set b 1", "get a"));
        // What it had cannot be read, as after a full disk: it takes a copy.
        foreach (var file in Directory.GetFiles(farm.DataOf("n3") + "/appendonlydir", "*.incr.aof"))
        {
            await File.WriteAllTextAsync(file, "*3\r\n$3\r\nset\r\n$1\r\nx\r\nno length\r\n$1\r\nx\r\n");
        }

        await farm.Until("n3 to run", async () =>
            (await farm.Order("n3", "start")).Code == 0 && (await farm.Order("n3", "monitor")).Code == 0);
        await farm.Answers("n2", "OK 1", "set b 1", "wait 1 2000");
        await farm.Answers("n3", "1 1", "get a", "get b");
    }

    [Fact, Requires(Need.Redis)]
    public async Task When_all_end_the_last_primary_goes_on_from_its_disk_and_no_other()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        Assert.Equal("OK 1", await farm.Ask("n1", "set a 1", "wait 1 2000"));
        await farm.Done("n1", "demote");
        await farm.Done("n2", "stop");
        await farm.Done("n1", "stop");

        // In order: both have everything.
        await farm.Done("n1", "start");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Answers("n2", "1 OK 1", "get a", "set b 1", "wait 1 2000");
        await farm.Voters("n1");

        // With the power: only the disks have something.
        farm.Signal("n2", "KILL");
        await farm.Kill("n1");
        await farm.Until("the end to be seen", async () => (await farm.Order("n2", "monitor")).Code == 7);
        await farm.Done("n1", "start");
        var (code, reason) = await farm.Order("n1", "promote");
        Assert.True(code == 1 && reason.Contains("may have lost transactions", StringComparison.Ordinal), $"{code} {reason}\n{farm.Log}");
        await farm.Done("n2", "start");
        await farm.Done("n2", "promote");
        await farm.Answers("n2", "1 1 OK 1", "get a", "get b", "set c 1", "wait 1 2000");
    }
}
