using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests;

/// <summary>A node that loses quorum stops its resources and sends alerts, but is not reset or fenced without
/// need.</summary>
[Collection("one world at a time")]
public sealed class QuorumLossTests
{
    private const string Device = "fencing.power.agent = fence_lab\n";
    private const string Watchdogs = "cluster.properties.fencing-watchdog-timeout = -1\n";

    private static readonly TimeSpan s_watchdog = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_returns_a_few_seconds_after_quorum_is_not_fenced(bool isEmbedded)
    {
        using var scene = Serving(new Scene(3, isEmbedded), Device);
        scene.Cluster.Network.Split([0, 1, 2]);
        scene.Stays(() => true, seconds: 30);
        scene.Cluster.Network.Split([0, 0, 1]);
        scene.Stays(() => true, seconds: 5);
        scene.Cluster.Network.Split([0, 0, 0]);
        scene.Until(() => scene.Where("web") == "n1" && scene.Cluster.Hosts.All(host => host.View is { IsActive: true }));
        Assert.Empty(scene.Cib.Status.Fencing);
    }

    [Theory]
    [InlineData(3, 1, 2)]
    [InlineData(3, 1, 10)]
    [InlineData(3, 1, 30)]
    [InlineData(3, 8, 10)]
    [InlineData(3, 8, 30)]
    [InlineData(4, 8, 30)]
    [InlineData(5, 1, 30)]
    public void With_power_fencing_a_pause_of_the_switch_restarts_nothing(int nodes, int lostAfter, int pause)
    {
        foreach (var (isEmbedded, watchdog) in ((bool, TimeSpan?)[])[(true, null), (false, null), (true, s_watchdog)])
        {
            using var scene = Serving(
                new Scene(nodes, isEmbedded, watchdog, lostAfter: TimeSpan.FromSeconds(lostAfter)), Device);
            scene.Cluster.Network.Split([.. Enumerable.Range(0, nodes)]);
            scene.Stays(() => scene.Where("web") == "n1", pause);
            scene.Cluster.Network.Split(new int[nodes]);
            scene.Stays(() => scene.Where("web") == "n1", seconds: 90);
            Assert.Empty(scene.Cib.Status.Fencing);
        }
    }

    [Theory]
    [InlineData(Device, true)]
    [InlineData(Device + "cluster.properties.no-quorum-policy = fence\n", false)]
    [InlineData(Device + "cluster.properties.fencing-enabled = false\n", false)]
    [InlineData(Device + "resources.web.meta.requires = quorum\n", false)]
    [InlineData(Device + "resources.ping { agent = \"ocf:lab:a\", meta.requires = nothing }\nclones.pings.of = ping\n", false)]
    [InlineData(Device + Watchdogs, false)]
    [InlineData("fencing.power.agent = fence_brocade\n", false)]
    public void A_node_waits_for_quorum_only_if_a_takeover_needs_its_power_cut(string fencing, bool waits)
    {
        using var scene = Serving(new Scene(3, isEmbedded: true, s_watchdog), fencing);
        scene.Cluster.Network.Split([0, 1, 2]);
        scene.Stays(() => true, seconds: 10);
        Assert.Equal(waits ? "n1" : "", scene.Where("web"));
        scene.Until(() => scene.Where("web") == "", seconds: 45);
    }

    [Fact]
    public void No_node_is_fenced_while_an_even_partition_heals_link_by_link()
    {
        using var scene = Serving(new Scene(4, isEmbedded: true), Device);
        scene.Cluster.Network.Split([0, 0, 1, 1]);
        scene.Stays(() => true, seconds: 30);
        scene.Cluster.Network.Split([0, 0, 0, 1]);
        scene.Until(() => scene.Cluster["n1"].View!.Hosts.Contains("n3"));
        scene.Cluster.KillDaemon("n3");
        scene.Stays(() => scene.Cluster["n4"].Truth.IsPowered, seconds: 4);
        scene.Cluster.Network.Split([0, 0, 0, 0]);
        scene.Cluster.StartDaemon("n3");
        scene.Until(() => scene.Where("web") == "n1" && scene.Cluster.Hosts.All(host => host.View is { IsActive: true }));
        Assert.Empty(scene.Cib.Status.Fencing);
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public void The_last_node_stops_its_resources_before_its_watchdog_resets_it(string home)
    {
        using var scene = Serving(new Scene(3, isEmbedded: true, s_watchdog), Watchdogs, home);
        scene.Cluster.Leave("n3", keepsResources: false, s_long);
        scene.Until(() => scene.Cluster["n3"].Daemon is null);
        scene.Cluster.Leave("n2", keepsResources: false, s_long);
        scene.Stays(() => scene.Cluster["n1"].Truth.IsPowered);
        Assert.Equal("", scene.Where("web"));
    }

    [Fact]
    public void Half_of_the_nodes_stop_their_resources_before_their_watchdogs_reset_them()
    {
        using var scene = Serving(new Scene(4, isEmbedded: true, s_watchdog), Watchdogs);
        scene.Cluster.Leave("n4", keepsResources: false, s_long);
        scene.Until(() => scene.Cluster["n4"].Daemon is null);
        scene.Stays(() => true, seconds: 10);
        scene.Cluster.PowerOff("n3");
        scene.Stays(() => scene.Cluster["n1"].Truth.IsPowered && scene.Cluster["n2"].Truth.IsPowered);
    }

    [Fact]
    public void A_majority_that_returns_quickly_does_not_wait_for_late_nodes_until_its_watchdogs_expire()
    {
        using var scene = Serving(
            new Scene(3, isEmbedded: true, s_watchdog), Watchdogs + "cluster.properties.dc-deadtime = 60s\n");
        scene.Cluster.Network.Split([0, 1, 2]);
        scene.Until(() => scene.Cluster["n1"].View!.Epoch is EpochState.Inactive { IsQuorate: false });
        scene.Cluster.Network.Split([0, 0, 1]);
        scene.Until(() => scene.Cluster["n1"].View!.IsActive, seconds: 5);
    }

    [Fact]
    public void A_paused_resource_gets_no_host_reset_if_no_node_relies_on_the_watchdog()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true, s_watchdog), Device);
        scene.Commit(new CibChange.SetMeta("web", "maintenance", "true", ""));
        scene.Cluster.PowerOff("n2");
        scene.Cluster.PowerOff("n3");
        scene.Stays(() => scene.Where("web") == "n1");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void An_agent_that_succeeds_although_it_is_canceled_is_not_run_again(int nodes)
    {
        using var scene = Serving(new Scene(nodes, isEmbedded: true), Device);
        scene.Cluster.FencingFaults =
            new FencingFaults { Delay = TimeSpan.FromSeconds(20), OutlastsCancellation = true };
        scene.Cluster.BootTime = (TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(30));
        var boots = scene.Cluster["n1"].Truth.Boots;
        scene.Cluster.DeviceFaults = call =>
            call.Target == "n1" ? scene.Cluster.FencingFaults : new FencingFaults { IsDead = true };
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Stays(() => true, seconds: nodes == 2 ? 20 : 5);
        scene.Cluster.Network.Split([0, 0, 0]);
        scene.Until(() => !scene.Cluster["n1"].Truth.IsPowered);
        scene.Until(() => scene.Cluster["n2"].View!.Cib.Status.Find("n1") is { Expected: "down" }, seconds: 5);
        scene.Stays(() => true, seconds: 120);
        Assert.Equal(boots + 1, scene.Cluster["n1"].Truth.Boots);
    }

    [Fact]
    public void A_daemon_does_not_exit_while_its_fence_device_may_still_reset_a_rejoined_node()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true), Device);
        scene.Cluster.FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(40) };
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Stays(() => true, seconds: 5);
        scene.Cluster.Network.Split([0, 0, 0]);
        scene.Stays(() => true, seconds: 2);
        var fencer = Assert.Single(LateFencing.ImminentResets(scene.Cib.Status)).Executor;
        scene.Cluster.Leave(fencer, keepsResources: true, TimeSpan.FromSeconds(2));
        scene.Stays(() => LateFencing.ImminentResets(scene.Cib.Status).Any(), seconds: 15);
    }

    [Fact]
    public void A_fenced_host_that_cannot_rejoin_is_not_reset_again()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true, s_watchdog), Watchdogs);
        scene.Commit(new CibChange.RequestFencing(new FencingRecord
        {
            Id = "manual", Target = "n1", Action = "reboot", Reason = "a test", Origin = "root", RequestedAt = scene.Now,
        }));
        scene.Until(() => !scene.Cluster["n1"].Truth.IsPowered);
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Until(() => scene.Cluster["n1"].Daemon is not null);
        scene.Stays(() => scene.Cluster["n1"].Truth.IsPowered);
    }

    [Fact]
    public void A_restarted_daemon_without_quorum_stops_its_resources_before_its_watchdog_resets_it()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true, s_watchdog), Device);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.KillDaemon("n1");
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Cluster.StartDaemon("n1");
        scene.Stays(() => scene.Cluster["n1"].Truth.IsPowered);
        Assert.Equal("", scene.Where("web"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Two_nodes_of_four_continue_after_a_confirmation_on_one_of_them(bool isEmbedded)
    {
        using var scene = Serving(new Scene(4, isEmbedded), Device);
        scene.Cluster.PowerOff("n1");
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => scene.Where("web") == "", seconds: 30);
        scene.Cluster["n4"].Node!.Tell(new ReplicaMessage.FenceBasisConfirmed("n1"), null);
        scene.Cluster["n4"].Node!.Tell(new ReplicaMessage.FenceBasisConfirmed("n2"), null);

        // The checkers do not know of the confirmation.
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(10));
        var home = scene.Where("web");
        Assert.Matches("^n[34]$", home);

        scene.Cluster.Leave(home == "n3" ? "n4" : "n3", keepsResources: true, TimeSpan.FromSeconds(3));
        Assert.False(scene.Cluster.Scheduler.RunUntil(() => scene.Where("web") != home, TimeSpan.FromSeconds(60)));
        Assert.True(scene.Cluster[home].View!.IsActive);
    }

    [Theory]
    [InlineData(6)]
    [InlineData(17)]
    [InlineData(24)]
    [InlineData(41)]
    [InlineData(58)]
    public void Only_one_node_of_two_is_fenced_if_the_device_recovers_during_a_partition(int seconds)
    {
        using var scene = Serving(new Scene(2, isEmbedded: true), Device);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.Network.Split([0, 1]);
        scene.Stays(() => scene.Where("web") == "n1", seconds);
        scene.Cluster.FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(8), IgnoresCancellation = true };
        scene.Until(() => scene.Cluster.Hosts.Any(host => !host.Truth.IsPowered));
        var survivor = scene.Cluster.Hosts.Single(host => host.Truth.IsPowered);
        scene.Stays(() => survivor.Truth.IsPowered);
        Assert.Equal(survivor.Name, scene.Where("web"));
    }

    [Fact]
    public void The_survivor_of_a_pair_alerts_that_fencing_failed()
    {
        using var scene = Serving(new Scene(2, isEmbedded: true), Device);
        var alerted = Alerted.Of(scene);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.PowerOff("n2");
        scene.Until(() => alerted.Exists(one => one is LocalEvent.FencingEnded { Record.State: FencingState.Failed }));
    }

    [Fact]
    public void A_node_without_quorum_alerts_that_it_stopped_a_resource()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true), Device);
        var alerted = Alerted.Of(scene);
        scene.Cluster.PowerOff("n2");
        scene.Cluster.PowerOff("n3");
        scene.Until(() => alerted.Exists(one => one is LocalEvent.OperationEnded { Result.Entry.Operation: "stop" }));
    }

    [Fact]
    public void The_other_nodes_report_a_full_disk()
    {
        using var scene = Serving(new Scene(3, isEmbedded: true), Device);
        scene.Cluster["n3"].Disk.Failure = "database or disk is full";
        scene.Cluster.Propose("n1", "write", new CibChange.SetProperty("a", "1", ""));
        scene.Until(
            () => scene.Cluster["n1"].View!.PeerProblems is [{ Node: "n3", Kind: PeerProblemKind.LogUnwritable }]);
        scene.Cluster["n3"].Disk.Failure = "";
        scene.Until(() => scene.Cluster["n1"].View!.PeerProblems.IsEmpty);
    }

    private static Scene Serving(Scene scene, string fencing, string home = "n1")
    {
        scene.Apply(fencing + $$"""
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = {{home}}, score = 100 }
            constraints.location.next { rsc = web, node = n1, score = 10 }
            """);
        scene.Until(() => scene.Where("web") == home);
        scene.Stays(() => true, seconds: 5);
        return scene;
    }

    private sealed class Alerted(SimulatedCluster cluster) : Checker(cluster)
    {
        private readonly List<LocalEvent> _events = [];

        public static List<LocalEvent> Of(Scene scene)
        {
            var checker = new Alerted(scene.Cluster);
            scene.Cluster.AddChecker(checker);
            return checker._events;
        }

        public override void Observed(SimulatedHost host, LocalEvent observed)
        {
            if (host is { Name: "n1", View: { } view } && OutageEvents.Of(observed, view).Alert is not null)
            {
                _events.Add(observed);
            }
        }
    }
}
