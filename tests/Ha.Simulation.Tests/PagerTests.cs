using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>What a pager receives from a whole cluster.</summary>
public sealed class PagerTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_lost_coordinator_is_one_warning_that_ends_when_it_returns(int nodes)
    {
        using var scene = Serving(nodes);
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => true);
        scene.Cluster.Boot("n1");
        scene.Stays(() => true);
        Assert.Equal(["+node-down/n1", "-node-down/n1"], Alerts(scene));
    }

    [Theory]
    [InlineData(2, "resource-down/web@n2")]
    [InlineData(3, "resource-down/web")]
    public void A_service_that_waits_for_failed_fencing_is_reported_until_it_runs(int nodes, string key)
    {
        using var scene = Serving(nodes);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("web") == "", seconds: 300);
        Assert.Contains(scene.Cluster.Pager!.Open, alert => alert.Key == key);
        scene.Cluster.FencingFaults = FencingFaults.None;
        scene.Cluster.Boot("n1");
        scene.Until(() => scene.Where("web") != "" && Alerts(scene).Contains($"-{key}"));
        Assert.Distinct(scene.Cluster.Pager.Alerts.Select(one => (one.Record.Key, one.Text)));
        Assert.Single(Alerts(scene), $"-{key}");
    }

    [Fact]
    public void A_restart_of_the_reporting_daemon_does_not_resolve_an_outage()
    {
        using var scene = Serving(2);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.PowerOff("n1");
        scene.Until(() => Alerts(scene).Contains("+resource-down/web@n2"), seconds: 300);
        scene.Cluster.PowerOff("n2");
        scene.Cluster.FencingFaults = FencingFaults.None;
        scene.Cluster.Boot("n2");
        scene.Stays(() => scene.Where("web") != "" || !Alerts(scene).Contains("-resource-down/web@n2"), seconds: 120);
        scene.Cluster.Boot("n1");
        scene.Until(() => scene.Where("web") != "" && Alerts(scene).Contains("-resource-down/web@n2"));
    }

    [Fact]
    public void The_slow_first_start_of_a_new_resource_pages_nobody()
    {
        using var scene = new Scene(3, isEmbedded: true, hasPager: true);
        scene.Apply("fencing.power.agent = fence_lab");
        foreach (var node in (string[])["n1", "n2", "n3"])
        {
            scene.Cluster[node].AgentFaults = new() { MaxDuration = TimeSpan.FromSeconds(18) };
        }

        scene.Apply("""
            fencing.power.agent = fence_lab
            resources { site.agent = "ocf:lab:a", web.agent = "ocf:lab:a" }
            groups.www.members = [site, web]
            """);
        scene.Stays(() => scene.Cluster.Pager!.Alerts.TrueForAll(one => one.Record.Severity != "critical"), seconds: 90);
        Assert.NotEmpty(scene.Where("web"));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_move_and_a_daemon_restart_page_nobody(int nodes)
    {
        using var scene = Serving(nodes);
        scene.Commit(new CibChange.RequestMove("web", "n2", "", scene.Now));
        scene.Stays(() => true);
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromSeconds(8));
        scene.Stays(() => true);
        Assert.Empty(Alerts(scene));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_primary_that_is_probed_slowly_after_a_restart_is_no_outage(int nodes)
    {
        using var scene = Serving(nodes, """
            resources.db { agent = "ocf:lab:c", op.monitor.timeout = 1m }
            clones.dbs { of = db, meta.promotable = true }
            constraints.location.primary { rsc = dbs, node = n1, role = Promoted, score = 100 }
            constraints.location.standby { rsc = dbs, node = n2, role = Promoted, score = 50 }
            constraints.colocation.beside { rsc = web, with-rsc = dbs, with-rsc-role = Promoted, score = INFINITY }
            op-defaults.timeout = 1m
            """);
        scene.Until(() => scene.Cluster["n1"].Truth.Promoted.Contains("db") && scene.Where("web") == "n1");
        scene.Cluster["n1"].AgentFaults = new() { MaxDuration = TimeSpan.FromSeconds(50) };
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromSeconds(3));
        scene.Stays(() => scene.Where("web") == "n1", seconds: 120);
        Assert.DoesNotMatch(
            "CRITICAL|will move|be promoted|being promoted", string.Join('\n', scene.Cluster.Pager!.Alerts.Select(one => one.Text)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_failed_fencing_and_a_broken_standby_are_one_incident_that_ends_when_the_service_runs(int nodes)
    {
        using var scene = Serving(nodes, "groups.www.members = [site, web]");
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = true };
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("web") == "", seconds: 120);
        scene.Cluster.Hosts.ToList().ForEach(host => host.AgentFaults = new AgentFaults { StartFailPercent = 100 });
        scene.Cluster.FencingFaults = FencingFaults.None;
        scene.Stays(() => scene.Cluster.Pager!.Open.Count(one => one.Code == "resource-down") == 1, seconds: 300);
        scene.Cluster.Hosts.ToList().ForEach(host => host.AgentFaults = AgentFaults.None);
        scene.Commit(new CibChange.Cleanup(null, null, ""));
        scene.Until(() => scene.Where("web") != "" && scene.Cluster.Pager!.Open.All(one => one.Code == "node-down"));

        // The host that stays off is a problem of its own.
        var alerts = scene.Cluster.Pager!.Alerts.FindAll(one => one.Record.Key != "node-down/n1");
        var texts = string.Join('\n', alerts.Select(one => one.Text));
        Assert.True(alerts.Count <= 4 && alerts.DistinctBy(one => one.Record.Key).Count() == 1, texts);
        Assert.Matches(
            $"(?s)web {(nodes == 2 ? "may be" : "is")} down.*Fencing of n1 failed.*CRITICAL.*simulated start failure.*RESOLVED",
            texts);
    }

    [Fact]
    public void The_alert_names_the_failure_while_the_restart_is_in_progress()
    {
        using var scene = Serving(2, "resources.web.op.stop.timeout = 5m");
        scene.Cluster["n1"].AgentFaults = new() { FailingResource = "web", StopDelay = TimeSpan.FromSeconds(15) };
        scene.Until(() => scene.Cluster.Pager!.Open.Any(one => one.Subject == "web"));
        var alert = scene.Cluster.Pager!.Open.Single(one => one.Subject == "web");
        Assert.Contains("simulated monitor failure", alert.Text, StringComparison.Ordinal);
    }

    private static List<string> Alerts(Scene scene) =>
        scene.Cluster.Pager!.Alerts.ConvertAll(one => $"{(one.IsOver ? '-' : '+')}{one.Record.Key}");

    private static Scene Serving(int nodes, string more = "")
    {
        var scene = new Scene(nodes, isEmbedded: true, lostAfter: LostAfterOption.Default, hasPager: true);
        scene.Apply("""
            cluster.properties.fencing-action = off
            fencing.power.agent = fence_lab
            resources { web.agent = "ocf:lab:a", site.agent = "ocf:lab:b" }
            constraints.location.home { rsc = web, node = n1, score = 100 }

            """ + more);
        scene.Stays(() => true, seconds: 30);
        return scene;
    }
}
