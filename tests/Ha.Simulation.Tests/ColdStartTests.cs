using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>After a full stop those that are up wait for hosts that boot slowly, as long as dc-deadtime says.</summary>
[Collection("one world at a time")]
public sealed class ColdStartTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(null, false)]
    [InlineData("2min", true)]
    public void A_slow_host_is_waited_for(string? option, bool waits)
    {
        var hosts = Scenario.Hosts(3);
        using var cluster = new SimulatedCluster(1, hosts, Knobs.Default);
        hosts.ToList().ForEach(cluster.Boot);
        Run(cluster, TimeSpan.FromSeconds(30));
        Assert.All(hosts, host => Assert.True(cluster[host].View!.IsActive));
        var configuration = Scenario.Configuration(new Random(1), 3);
        var isTaken = false;
        cluster.Propose("n1", "file", new CibChange.SetConfiguration(
            configuration with
            {
                Properties = option is null ? configuration.Properties
                    : configuration.Properties.Add(AttributeSet.Of("cold", [new NameValue("dc-deadtime", option)])),
            },
            "", null, ""), _ => isTaken = true);
        Run(cluster, s_moment);
        Assert.True(isTaken);

        hosts.ToList().ForEach(cluster.PowerOff);
        cluster.Boot("n1");
        cluster.Boot("n2");
        Run(cluster, TimeSpan.FromSeconds(40));
        Assert.Equal(!waits, cluster["n1"].View!.IsActive);
        cluster.Boot("n3");
        Run(cluster, TimeSpan.FromSeconds(20));
        Assert.True(cluster["n1"].View!.IsActive);
        Assert.Equal(waits, !cluster["n1"].View!.Cib.Status.Fencing.Any(record => record.Target == "n3"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_last_node_of_a_pair_does_not_start_alone_without_its_device(bool isEmbedded)
    {
        using var scene = PairWhoseLastNodeWasN1(isEmbedded);
        scene.Cluster.FencingFaults = new Fakes.FencingFaults { IsDead = true };
        scene.Cluster.Boot("n1");
        scene.Stays(() => scene.Where("web") == "");

        // The simulated embedded engine forms no view of one node after a boot.
        var reason = ((EpochState.Inactive)scene.Cluster["n1"].View!.Epoch).Reason;
        Assert.True(isEmbedded || reason.Contains("'ha node confirm-off n2'", StringComparison.Ordinal), reason);
        scene.Cluster.Boot("n2");
        scene.Until(() => scene.Where("web") != "");
    }

    [Fact]
    public void A_node_that_was_confirmed_off_adopts_the_log_of_the_node_that_continued()
    {
        using var scene = PairWhoseLastNodeWasN1(isEmbedded: true);
        var cluster = scene.Cluster;
        cluster.Boot("n2");
        Run(cluster, s_moment);
        cluster["n2"].Node!.Tell(new ReplicaMessage.FenceBasisConfirmed("n1"), null);

        // The checkers report the loss of n1's last entries, which the administrator has accepted.
        Run(cluster, s_moment * 4);
        cluster.Propose("n2", "late", new CibChange.SetProperty("late", "1", ""));
        Run(cluster, s_moment);
        cluster.Boot("n1");
        Run(cluster, s_moment * 6);
        Assert.All(cluster.Hosts, host => Assert.Equal(
            (true, "1"), (host.View!.IsActive, host.View.Cib.Configuration.Property("late"))));
        Assert.Equal("n2", scene.Where("web"));
    }

    private static Scene PairWhoseLastNodeWasN1(bool isEmbedded)
    {
        var scene = new Scene(2, isEmbedded);
        scene.Apply("fencing.power.agent = fence_lab\nresources.web { agent = \"ocf:lab:a\", meta.resource-stickiness = 10 }");
        scene.Until(() => scene.Where("web") != "");
        scene.Cluster.Leave("n2", keepsResources: false, TimeSpan.FromHours(1));
        scene.Until(() => scene.Cluster["n2"].Daemon is null);
        Run(scene.Cluster, s_moment);
        scene.Cluster.PowerOff("n2");
        Run(scene.Cluster, s_moment);
        Assert.Equal("n1", scene.Where("web"));
        scene.Cluster.PowerOff("n1");
        return scene;
    }

    private static void Run(SimulatedCluster cluster, TimeSpan time) => cluster.Scheduler.RunUntil(() => false, time);
}
