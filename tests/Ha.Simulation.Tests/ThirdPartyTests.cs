using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>Which node of a pair survives a partition. The service runs on n1.</summary>
public sealed class ThirdPartyTests
{
    private const string ByPriority = "cluster.properties.priority-fencing-delay = 30s, resources.vip.meta.priority = 10";
    private const string ByDevice =
        "fencing { power { targets = [n1], delay-base = 20s }, second { agent = fence_lab, targets = [n2] } }";

    public static TheoryData<string, bool> Delays => new()
    {
        { "", true }, { "", false }, { ByPriority, true }, { ByDevice, true },
    };

    [Theory, MemberData(nameof(Delays))]
    public void The_node_that_reaches_the_gateway_survives(string more, bool isEmbedded)
    {
        using var scene = Serving(more, isEmbedded);
        Assert.Equal("n2", Survivor(scene, "n1"));
    }

    [Theory, MemberData(nameof(Delays))]
    public void The_node_that_loses_packets_does_not_survive(string more, bool isEmbedded)
    {
        using var scene = Serving(more, isEmbedded);
        scene.Cluster["n1"].LostPingPercent = 30;
        Assert.Equal("n2", Survivor(scene));
    }

    [Fact]
    public void A_gateway_that_has_always_limited_its_answers_shows_no_loss()
    {
        using var scene = Serving("", isEmbedded: true, lostPingPercent: 80);
        scene.Cluster.Network.Split([0, 1]);
        scene.Until(() => !scene.Cluster["n2"].Truth.IsPowered, seconds: 12);
    }

    [Theory, MemberData(nameof(Delays))]
    public void The_order_stays_if_both_nodes_reach_the_gateway_or_neither_does(string more, bool isEmbedded)
    {
        using var both = Serving(more, isEmbedded);
        Assert.Equal("n1", Survivor(both));
        using var neither = Serving(more, isEmbedded);
        Assert.Equal("n1", Survivor(neither, "n1", "n2"));
    }

    [Theory]
    [InlineData("n1", "", "n1"), InlineData("n1", "n2", "n1"), InlineData("n1", "n1", "n1")]
    [InlineData("n2", "", "n1"), InlineData("n2", "n1", "n2"), InlineData("n2", "n1 n2", "n2")]
    public void One_node_survives_beside_a_release_that_asks_nobody(string old, string cutOff, string survivor)
    {
        using var scene = Serving("", isEmbedded: true, old);
        Assert.Equal(survivor, Survivor(scene, cutOff.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    [Fact]
    public void A_gateway_that_has_stopped_answering_both_nodes_delays_no_failover()
    {
        using var scene = Serving("", isEmbedded: true);
        scene.Cluster.Hosts.ToList().ForEach(host => host.ReachesGateway = false);
        scene.Stays(() => true, seconds: 35);
        Assert.Equal("HEALTHY", State(scene, "n1"));
        scene.Cluster.Network.Split([0, 1]);
        scene.Until(() => !scene.Cluster["n2"].Truth.IsPowered, seconds: 12);
        scene.Stays(() => true, seconds: 30);
        Assert.Equal("DEGRADED", State(scene, "n1"));
    }

    [Fact]
    public void A_survivor_that_reaches_nobody_reports_an_outage_until_the_gateway_answers()
    {
        using var scene = Serving("", isEmbedded: true);
        Survivor(scene, "n1", "n2");
        scene.Until(() => State(scene, "n1") == "DOWN", seconds: 15);
        scene.Cluster["n1"].ReachesGateway = true;
        scene.Until(() => State(scene, "n1") == "DEGRADED", seconds: 15);
    }

    [Fact]
    public void With_the_option_none_no_host_is_asked()
    {
        using var scene = Serving("cluster.properties.third-parties = none", isEmbedded: true);
        Assert.Equal(Reach.Unknown, ThirdPartyReport.ReachOf(scene.Cib, "n1"));
        Assert.Equal("n1", Survivor(scene, "n1"));
    }

    private static string State(Scene scene, string node) => scene.Cluster[node] is { View: { } view } host
        ? StatusView.Of(view, PolicyEngine.Plan(view.Cib, host.Seconds), host.Seconds, host.Local).State : "";

    private static string Survivor(Scene scene, params string[] cutOff)
    {
        Array.ForEach(cutOff, node => scene.Cluster[node].ReachesGateway = false);
        scene.Cluster.Network.Split([0, 1]);
        scene.Until(() => scene.Cluster.Hosts.Any(host => !host.Truth.IsPowered), seconds: 200);
        scene.Stays(() => true, seconds: 100);
        var survivor = Assert.Single(scene.Cluster.Hosts, host => host.Truth.IsPowered).Name;
        Assert.Equal(survivor, scene.Where("vip"));
        return survivor;
    }

    private static Scene Serving(string more, bool isEmbedded, string old = "", int lostPingPercent = 0)
    {
        var scene = new Scene(2, isEmbedded, lostAfter: LostAfterOption.Default, asksThirdParties: host => host != old);
        scene.Cluster.Hosts.ToList().ForEach(host => host.LostPingPercent = lostPingPercent);
        scene.Cluster.FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(3) };
        scene.Apply("""
            cluster.properties.fencing-action = off
            fencing.power.agent = fence_lab
            resources.vip { agent = "ocf:heartbeat:IPaddr2", params.ip = 10.0.0.100 }
            constraints.location.home { rsc = vip, node = n1, score = 100 }
            constraints.location.device { rsc = power, node = n1, score = 100 }

            """ + more);
        scene.Stays(() => true, seconds: 30);
        Assert.Equal("n1", scene.Where("vip"));
        return scene;
    }
}
