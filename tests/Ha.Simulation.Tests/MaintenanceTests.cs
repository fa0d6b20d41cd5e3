using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Maintenance mode, combined with shutdowns and quorum loss, stops and resets nothing.</summary>
[Collection("one world at a time")]
public sealed class MaintenanceTests
{
    private const string Resources = """
        resources { db.agent = "ocf:lab:a", app.agent = "ocf:lab:b" }
        constraints.location { one { rsc = db, node = n1, score = 10 }, two { rsc = app, node = n2, score = 10 } }

        """;

    private const string Device = "fencing.power.agent = fence_lab\n";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_a_paused_resource_on_another_node_depends_on_shuts_down_without_being_fenced(bool isByNode)
    {
        using var scene = Started(Device + "constraints.order.after { first = db, then = app }");
        scene.Commit(isByNode
            ? new CibChange.SetAttribute("n2", "maintenance", "true", IsPermanent: true, "")
            : new CibChange.SetMeta("app", "maintenance", "true", ""));
        scene.Cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        scene.Stays(() => scene.Where("app") == "n2", seconds: 300);
        Assert.Empty(scene.Cib.Status.Fencing);
        Assert.Null(scene.Cluster["n1"].Daemon);
        Assert.Matches("^n[23]$", scene.Where("db"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_resource_keeps_running_if_ha_stops_beside_the_paused_resource_that_it_depends_on(bool isByNode)
    {
        using var scene = Started(Device + "constraints.order.after { first = db, then = app }");
        scene.Commit(isByNode
            ? new CibChange.SetAttribute("n1", "maintenance", "true", IsPermanent: true, "")
            : new CibChange.SetMeta("db", "maintenance", "true", ""));
        scene.Cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        scene.Stays(() => (scene.Where("db"), scene.Where("app")) == ("n1", "n2"), seconds: 300);
        Assert.Null(scene.Cluster["n1"].Daemon);
    }

    [Fact]
    public void A_clone_restarts_although_ha_is_stopped_on_a_node_in_maintenance_mode()
    {
        using var scene = Started(Device);
        scene.Apply(Resources + Device + "resources.web.agent = \"ocf:lab:c\"\nclones.webs.of = web");
        scene.Until(() => scene.Cluster.World.WhereIs("web").Count == 3);
        scene.Commit(new CibChange.SetAttribute("n3", "maintenance", "true", IsPermanent: true, ""));
        scene.Cluster.Leave("n3", keepsResources: false, TimeSpan.FromHours(1));
        scene.Stays(() => true, seconds: 60);
        scene.Commit(new CibChange.SetMeta("webs", RestartRequests.Attribute, "true", ""));
        scene.Until(() => !RestartRequests.Of(scene.Cib.Configuration).Any()
            && scene.Cluster.World.WhereIs("web").Count == 3);
    }

    [Fact]
    public void The_watchdog_does_not_reset_a_host_whose_daemon_stops_with_only_paused_resources()
    {
        using var scene = Started("cluster.properties.fencing-watchdog-timeout = 20s", TimeSpan.FromSeconds(10));
        scene.Commit(new CibChange.SetMeta("db", "maintenance", "true", ""));
        scene.Cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        scene.Stays(() => scene.Where("db") == "n1", seconds: 300);
        Assert.Null(scene.Cluster["n1"].Daemon);
    }

    [Fact]
    public void A_loss_of_quorum_in_maintenance_mode_keeps_the_attributes_that_agents_have_set()
    {
        using var scene = Started(Device);
        scene.Commit(new CibChange.SetAttribute("n1", "ready", "1", IsPermanent: false, "an agent"));
        scene.Commit(new CibChange.SetProperty("maintenance-mode", "true", ""));
        scene.Stays(() => true, seconds: 2);
        scene.Cluster.Leave("n2", keepsResources: false, TimeSpan.FromMinutes(1));
        scene.Cluster.Leave("n3", keepsResources: false, TimeSpan.FromMinutes(1));
        scene.Until(() => scene.Cluster["n1"].View is { IsActive: false, LinkMembers.Count: 1 });
        scene.Stays(() => scene.Where("db") == "n1", seconds: 120);
        Assert.Equal("1", scene.Cib.Status.Find("n1")!.Attributes.EffectiveValue("ready"));
    }

    [Fact]
    public void One_node_of_two_with_a_paused_resource_stops_only_when_its_other_resources_have_moved()
    {
        using var scene = Started(Device, nodes: 2);
        scene.Apply(Resources + Device + """
            resources { a.agent = "ocf:lab:c", b.agent = "ocf:lab:c", c.agent = "ocf:lab:c" }
            groups.web.members = [a, b, c]
            constraints.location.three { rsc = web, node = n1, score = 10 }
            """);
        scene.Until(() => scene.Where("c") == "n1");
        scene.Commit(new CibChange.SetMeta("db", "maintenance", "true", ""));
        scene.Cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        scene.Until(() => scene.Cluster["n1"].Daemon is null, seconds: 20);
        scene.Stays(() => (scene.Where("db"), scene.Where("c")) == ("n1", "n2"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_finds_a_resource_that_was_started_by_hand_before_it_shuts_down(bool isWholeCluster)
    {
        using var scene = Started(Device);
        scene.Commit(isWholeCluster
            ? new CibChange.SetProperty("maintenance-mode", "true", "")
            : new CibChange.SetMeta("db", "maintenance", "true", ""));
        scene.Stays(() => true, seconds: 5);
        scene.Cluster["n1"].Truth.Stop("db");
        scene.Cluster["n3"].Truth.Start("db");
        scene.Cluster.Leave("n3", keepsResources: false, TimeSpan.FromHours(1));
        scene.Until(() => scene.Cluster["n3"].Daemon is null, seconds: 20);
        Assert.Equal(["db"], ActivityChecks.PossiblyRunning(scene.Cib.Status.Find("n3")!));
    }

    [Fact]
    public void A_host_that_is_cut_off_right_after_maintenance_mode_began_is_not_reset()
    {
        using var scene = Started("cluster.properties.fencing-watchdog-timeout = 20s", TimeSpan.FromSeconds(10));
        scene.Commit(new CibChange.SetProperty("maintenance-mode", "true", ""));
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(50));
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Stays(() => scene.Where("db") == "n1");
    }

    [Fact]
    public void A_slow_restart_in_maintenance_mode_does_not_reset_the_host()
    {
        using var scene = Started(Device, TimeSpan.FromSeconds(10));
        scene.Commit(new CibChange.SetProperty("maintenance-mode", "true", ""));
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromSeconds(30));
        scene.Stays(() => scene.Where("db") == "n1");
    }

    private static Scene Started(string more, TimeSpan? watchdog = null, int nodes = 3)
    {
        var scene = new Scene(nodes, isEmbedded: true, watchdog);
        scene.Apply(Resources + more);
        scene.Until(() => scene.Where("db") == "n1" && scene.Where("app") == "n2");
        scene.Stays(() => true, seconds: 5);
        return scene;
    }
}
