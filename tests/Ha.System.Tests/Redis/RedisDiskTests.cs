using Ha.Tests.Database;

namespace Ha.Tests.Redis;

/// <summary>ha:redis with real servers whose disk is full or has damaged their files.</summary>
[Trait("Tier", "full/databases")]
public sealed class RedisDiskTests
{
    [Fact, Requires(Need.Root, Need.Redis)]
    public async Task A_primary_with_a_full_disk_stays_until_a_replica_has_room()
    {
        using var farm = await RedisFarm.Prepare("n1", "n2");
        farm.Parameters["when_alone"] = "go-on";
        SmallDisk.Mount(farm.DataOf("n1"), 100);
        SmallDisk.Mount(farm.DataOf("n2"), 100);
        await farm.StartAll("n1", "n2");
        await farm.Answers("n1", "OK 1", "set a 1", "wait 1 2000");
        await farm.Healthy("n1", "n2");
        await farm.Shell("n2", "head -c 50M /dev/zero > filler");
        await farm.Reports("n2", "is full");
        SmallDisk.Fill(farm.DataOf("n1"));
        await farm.Reports("n1", "The primary stays");
        Assert.StartsWith("database-writes-blocked", farm.Cluster.Attribute("n1", "#finding-db"), StringComparison.Ordinal);

        SmallDisk.Free(farm.DataOf("n2"));
        await farm.Until("the handover", () => Task.FromResult(farm.Cluster.Attribute("n1", "master-db") == "-3"));
        await farm.Done("n1", "demote");
        await farm.Done("n2", "promote");
        Assert.Equal("1 OK", await farm.Ask("n2", "get a", "set b 1"));
    }

    [Fact, Requires(Need.Redis)]
    public async Task A_last_primary_with_a_damaged_log_names_the_cause_and_is_copied_once_there_is_a_primary()
    {
        using var farm = await RedisFarm.Make("n1", "n2");
        await farm.Answers("n1", "OK 1", "set a 1", "wait 1 2000");
        await farm.Kill("n1");
        await farm.Shell("n1", "for file in appendonlydir/*.incr.aof; do echo damaged >> $file; done");
        await farm.Done("n1", "start");
        await farm.Reports("n1", "Bad file format reading the append only file");
        await farm.Done("n2", "promote");
        await farm.Answers("n2", "OK 1", "set b 1", "wait 1 2000");
        await farm.Answers("n1", "1 1", "get a", "get b");
        Assert.NotEmpty(Directory.GetDirectories($"{farm.DataOf("n1")}/.ha-kept"));
    }
}
