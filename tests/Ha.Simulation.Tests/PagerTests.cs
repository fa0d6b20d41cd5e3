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
        Assert.Equal(Alerts(scene).Distinct(), Alerts(scene));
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

    private static List<string> Alerts(Scene scene) =>
        scene.Cluster.Pager!.Alerts.ConvertAll(one => $"{(one.IsOver ? '-' : '+')}{one.Record.Key}");

    private static Scene Serving(int nodes)
    {
        var scene = new Scene(nodes, isEmbedded: true, lostAfter: LostAfterOption.Default, hasPager: true);
        scene.Apply("""
            cluster.properties.fencing-action = off
            fencing.power.agent = fence_lab
            resources { web.agent = "ocf:lab:a", site.agent = "ocf:lab:b" }
            constraints.location.home { rsc = web, node = n1, score = 100 }
            """);
        scene.Stays(() => true, seconds: 30);
        return scene;
    }
}
