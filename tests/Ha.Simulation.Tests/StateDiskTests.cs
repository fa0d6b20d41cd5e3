using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>A hung or full state disk is shown, gets no host fenced, and stops a service only if it can move.</summary>
[Collection("one world at a time")]
public sealed class StateDiskTests
{
    [Theory]
    [InlineData(2, 1, true)]
    [InlineData(2, 8, false)]
    [InlineData(3, 1, false)]
    [InlineData(3, 8, true)]
    [InlineData(3, 10, false)]
    [InlineData(4, 30, true)]
    public void A_node_that_alone_cannot_write_hands_over_and_is_not_fenced(int nodes, int lostAfter, bool isHung)
    {
        using var scene = Serving(nodes, lostAfter);
        Break(scene.Cluster["n1"], isHung);
        Write(scene);
        scene.Until(() => scene.Where("web") == "n2", seconds: 40);
        Repair(scene.Cluster["n1"]);
        scene.Until(() => scene.Where("web") == "n1");
        AssertNotFenced(scene);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_slow_stop_gets_the_time_of_its_timeout(int nodes)
    {
        using var scene = Serving(nodes, lostAfter: 1, "resources.web.op.stop.timeout = 100s\n");
        scene.Cluster["n1"].AgentFaults = new AgentFaults { StopDelay = TimeSpan.FromSeconds(95) };
        Break(scene.Cluster["n1"], isHung: true);
        Write(scene);
        scene.Stays(() => scene.Where("web") != "n2", seconds: 35);
        scene.Until(() => scene.Where("web") == "n2");
        AssertNotFenced(scene);
    }

    [Fact]
    public void A_daemon_restart_waits_for_the_handover()
    {
        using var scene = Serving(2, lostAfter: 8, "resources.web.op.stop.timeout = 100s\n");
        scene.Cluster["n1"].AgentFaults = new AgentFaults { StopDelay = TimeSpan.FromSeconds(60) };
        Break(scene.Cluster["n1"], isHung: false);
        Write(scene);
        scene.Stays(() => scene.Where("web") != "n2", seconds: 45);
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromSeconds(3));
        scene.Until(() => scene.Where("web") == "n2");
        AssertNotFenced(scene);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_node_that_can_neither_write_nor_stop_is_fenced(int nodes)
    {
        using var scene = Serving(nodes, lostAfter: 1);
        scene.Cluster["n1"].AgentFaults = new AgentFaults { StopFailPercent = 100 };
        Break(scene.Cluster["n1"], isHung: true);
        Write(scene);
        scene.Until(() => scene.Where("web") == "n2");
        Assert.Equal("n1", Assert.Single(scene.Cib.Status.Fencing).Target);
    }

    [Theory]
    [InlineData("ignore")]
    [InlineData("freeze")]
    public void The_handover_does_not_depend_on_the_no_quorum_policy(string policy)
    {
        using var scene = Serving(3, lostAfter: 1, $"cluster.properties.no-quorum-policy = {policy}\n");
        Break(scene.Cluster["n1"], isHung: false);
        scene.Until(() => scene.Where("web") == "n2");
        AssertNotFenced(scene);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(3, false)]
    public void A_service_keeps_running_while_no_node_can_write(int nodes, bool isHung)
    {
        using var scene = Serving(nodes, lostAfter: 5);
        scene.Cluster.Hosts.ToList().ForEach(host => Break(host, isHung));
        scene.Stays(() => scene.Where("web") == "n1", seconds: 300);
        Assert.All(scene.Cluster.Hosts, host => Assert.NotEqual("HEALTHY", StatusOf(host).State));
        foreach (var host in scene.Cluster.Hosts.Reverse())
        {
            Repair(host);
            scene.Stays(() => scene.Where("web") == "n1", seconds: 3);
        }

        scene.Stays(() => scene.Where("web") == "n1");
        Assert.All(scene.Cluster.Hosts, host => Assert.Equal("HEALTHY", StatusOf(host).State));
        AssertNotFenced(scene);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_service_moves_without_fencing_when_only_the_other_disks_return(int nodes)
    {
        using var scene = Serving(nodes, lostAfter: 1);
        scene.Cluster.Hosts.ToList().ForEach(host => Break(host, isHung: false));
        scene.Stays(() => scene.Where("web") == "n1", seconds: 300);
        scene.Cluster.Hosts.Skip(1).ToList().ForEach(Repair);
        scene.Until(() => scene.Where("web") == "n2");
        AssertNotFenced(scene);
    }

    [Fact]
    public void A_node_that_has_fenced_its_peer_and_cannot_write_does_not_let_that_peer_continue_alone()
    {
        using var scene = Serving(2, lostAfter: 1);
        Break(scene.Cluster["n1"], isHung: true);
        scene.Cluster.Pause("n2", TimeSpan.FromHours(1), withEngine: true);
        scene.Until(() => scene.Cluster["n2"].Truth.Boots == 2);
        scene.Stays(
            () => scene.Where("web") == "n1" && scene.Cluster["n2"].View is not { IsActive: true }, seconds: 300);

        scene.Cluster.PowerOff("n2");
        Repair(scene.Cluster["n1"]);
        scene.Until(() => scene.Cluster["n1"].View!.IsActive);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_lone_node_that_cannot_write_keeps_its_service_when_its_outdated_peer_returns(bool isHung)
    {
        using var scene = Serving(2, lostAfter: 8, "cluster.properties.fencing-action = off\n");
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Cluster["n1"].View!.Epoch is EpochState.Active { Members.Count: 1 });
        Break(scene.Cluster["n1"], isHung);
        scene.Stays(() => scene.Where("web") == "n1");
        scene.Cluster.Boot("n2");
        scene.Stays(() => scene.Where("web") == "n1", seconds: 300);
        Repair(scene.Cluster["n1"]);
        scene.Until(() => scene.Cluster["n2"].View!.IsActive);
    }

    [Fact]
    public void A_hung_disk_of_an_idle_node_is_shown_until_it_returns()
    {
        using var scene = Serving(3, lostAfter: 8);
        scene.Cluster["n3"].Disk.Hang();
        scene.Stays(() => scene.Where("web") == "n1", seconds: 45);
        var status = StatusOf(scene.Cluster["n1"]);
        Assert.Equal("DEGRADED", status.State);
        Assert.Contains(status.Attention, line => line.ToString().Contains("/var/lib/ha on n3", StringComparison.Ordinal));

        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("web") == "", seconds: 30);
        Assert.Equal(["n3"], scene.Cluster["n2"].View!.Unwritable);
        scene.Cluster["n3"].Disk.EndHang();
        scene.Until(() => scene.Where("web") != "");
        scene.Until(() => scene.Cluster["n2"].View is { Epoch: EpochState.Active { Members.Count: 3 }, PeerProblems: [] });
    }

    [Fact]
    public void A_short_freeze_of_an_idle_disk_changes_nothing()
    {
        using var scene = Serving(3, lostAfter: 8);
        scene.Cluster["n1"].Disk.Hang();
        scene.Stays(() => scene.Cluster["n1"].View!.IsActive, seconds: 28);
        scene.Cluster["n1"].Disk.EndHang();
        scene.Stays(() => scene.Cluster["n1"].View!.IsActive);
    }

    private static Scene Serving(int nodes, int lostAfter, string more = "")
    {
        var scene = new Scene(nodes, isEmbedded: true, lostAfter: TimeSpan.FromSeconds(lostAfter));
        scene.Apply(more + $$"""
            fencing.power.agent = fence_lab
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = n1, score = 100 }
            constraints.location.next { rsc = web, node = n{{Math.Min(2, nodes)}}, score = 10 }
            """);
        scene.Until(() => scene.Where("web") == "n1");
        scene.Stays(() => true, seconds: 5);
        return scene;
    }

    private static void Write(Scene scene) => scene.Cluster.Propose("n2", "write", new CibChange.SetProperty("a", "1", ""));

    private static void Break(SimulatedHost host, bool isHung)
    {
        host.Disk.Failure = isHung ? "" : "database or disk is full";
        if (isHung)
        {
            host.Disk.Hang();
        }
    }

    private static void Repair(SimulatedHost host)
    {
        host.Disk.Failure = "";
        host.Disk.EndHang();
    }

    private static StatusReply StatusOf(SimulatedHost host) =>
        StatusView.Of(host.View!, PolicyEngine.Plan(host.View!.Cib, host.Seconds), host.Seconds);

    private static void AssertNotFenced(Scene scene)
    {
        Assert.Empty(scene.Cib.Status.Fencing);
        Assert.All(scene.Cluster.Hosts, host => Assert.Equal((true, 1), (host.Truth.IsPowered, host.Truth.Boots)));
    }
}
