namespace Ha.Simulation.Tests;

/// <summary>Exactly half of a cluster with more than two nodes remains.</summary>
[Collection("one world at a time")]
public sealed class HalfClusterTests
{
    public static TheoryData<int> Seeds { get; } = [1, 2, 3];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Nodes_that_shut_down_together_are_not_fenced(int seed)
    {
        using var scene = Started(seed);
        var leaving = scene.Cluster.Hosts.Skip(3).ToList();
        foreach (var (place, host) in leaving.Index())
        {
            // The later daemons still run when the first one's exit causes a new epoch.
            host.ExitTime = TimeSpan.FromSeconds(0.5 + (1.5 * place));
            scene.Cluster.Leave(host.Name, keepsResources: false, TimeSpan.FromHours(1));
        }

        scene.Until(() => leaving.TrueForAll(host => host.Daemon is null) && IsServedBy(scene, "n1", "n2", "n3"));
        scene.Stays(() => scene.Cluster.Hosts.All(host => host.Truth is { IsPowered: true, Boots: 1 }), 120);
        Assert.Empty(scene.Cib.Status.Fencing);
    }

    [Fact]
    public void Each_shutdown_is_recorded_although_another_one_ends_the_epoch()
    {
        for (var seed = 1; seed <= 25; seed++)
        {
            using var scene = Started(seed);
            var leaving = scene.Cluster.Hosts.Skip(4).ToList();
            scene.Cluster.Hosts.ToList().ForEach(host => host.Disk.LongestSync = TimeSpan.FromMilliseconds(150));
            leaving.ForEach(host => scene.Cluster.Leave(host.Name, keepsResources: false, TimeSpan.FromHours(1)));
            scene.Until(() => leaving.TrueForAll(host => host.Daemon is null));
            scene.Until(() => scene.Cluster["n1"].View is { IsActive: true } view && leaving.TrueForAll(
                host => view.Cib.Status.Find(host.Name) is { Expected: "down", Join: "down" }));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Each_host_without_a_daemon_is_fenced_once(int seed)
    {
        using var scene = Started(seed);
        scene.Cluster.Hosts.Skip(3).ToList().ForEach(host => scene.Cluster.KillDaemon(host.Name));
        scene.Until(() => scene.Cluster.Hosts.Skip(3).All(host => host.Truth.Boots == 2));
        scene.Stays(() => scene.Cluster.Hosts.All(host => host.Truth.Boots == (host.Number > 3 ? 2 : 1)), 120);
        Assert.Equal(["n4", "n5", "n6"], scene.Cib.Status.Fencing.Select(record => record.Target).Order());
    }

    [Fact]
    public void Another_node_fences_if_the_first_may_not_use_the_device()
    {
        using var scene = Started(1, "constraints.location.ban { rsc = power, node = n1, score = -INFINITY }");
        scene.Cluster.Hosts.Skip(3).ToList().ForEach(host => scene.Cluster.KillDaemon(host.Name));
        scene.Until(() => scene.Cluster.Hosts.Skip(3).All(host => host.Truth.Boots == 2));
    }

    private static Scene Started(int seed, string more = "")
    {
        var scene = new Scene(6, isEmbedded: true, seed: seed);
        scene.Apply("fencing.power { agent = fence_lab, targets = [n1, n2, n3, n4, n5, n6] }\n" + string.Concat(
            Places.Select((node, number) => $"resources.r{number}.agent = \"ocf:lab:a\"\n"
                + $"constraints.location.l{number} {{ rsc = r{number}, node = n{node}, score = 100 }}\n")) + more);
        scene.Until(() => Places.Index().All(place => scene.Where($"r{place.Index}") == $"n{place.Item}"));
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(5));
        return scene;
    }

    private static int[] Places => [1, 2, 3, 4, 5, 6];

    private static bool IsServedBy(Scene scene, params string[] nodes) =>
        Places.Index().All(place => nodes.Contains(scene.Where($"r{place.Index}")));
}
