using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Simulation.Tests;

/// <summary>A pair with <c>failover-without-fencing</c>. The service runs on n1.</summary>
public sealed class UnfencedPairTests
{
    private static readonly CibChange s_change = new CibChange.SetProperty("late", "1", "");

    [Theory, InlineData(true), InlineData(false)]
    public void The_survivor_takes_over_and_accepts_changes_after_a_confirmation(bool isEmbedded)
    {
        using var scene = Serving(isEmbedded);
        scene.Cluster.PowerOff("n1");
        scene.Until(() => scene.Where("vip") == "n2", seconds: 15);
        var refusal = Assert.IsType<ChangeOutcome.Fail>(Outcome(scene, "n2", s_change));
        Assert.Contains("'ha node confirm-off n1'", refusal.Reason, StringComparison.Ordinal);
        scene.Until(() => Status(scene, "n2").State == "DEGRADED", seconds: 1);

        scene.Cluster["n2"].Node!.Tell(new ReplicaMessage.FenceBasisConfirmed("n1") { IsManual = true }, null);
        scene.Stays(() => scene.Where("vip") == "n2", seconds: 5);
        scene.Commit(s_change);
        scene.Cluster.Boot("n1");
        scene.Until(() => scene.Cluster["n1"].View?.Cib.Configuration.Property("late") == "1");
    }

    [Fact]
    public void Without_the_option_nothing_fails_over()
    {
        using var scene = Serving(isEmbedded: true, option: "false");
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("vip") == "", seconds: 120);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_loss_of_the_standby_and_a_restart_of_the_daemon_stop_nothing(bool isEmbedded)
    {
        using var scene = Serving(isEmbedded);
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => scene.Where("vip") == "n1");
        scene.Cluster.KillDaemon("n1");
        scene.Cluster.StartDaemon("n1");
        scene.Stays(() => scene.Where("vip") == "n1", seconds: 120);
        Assert.Equal("n2", scene.Cluster["n1"].View!.AssumedOff?.Node);
    }

    [Fact]
    public void A_node_that_reaches_nobody_gives_the_service_up_until_the_gateway_answers()
    {
        using var scene = Serving(isEmbedded: true);
        scene.Cluster["n1"].ReachesGateway = false;
        scene.Cluster.Network.Split([0, 1]);
        scene.Until(() => scene.Where("vip") == "n1 n2", seconds: 20);
        scene.Until(() => scene.Where("vip") == "n2", seconds: 45 + 8 + 5);
        scene.Stays(() => scene.Where("vip") == "n2");
        scene.Cluster.PowerOff("n2");
        scene.Cluster["n1"].ReachesGateway = true;
        scene.Until(() => scene.Where("vip") == "n1", seconds: 12);
    }

    [Theory, InlineData(9), InlineData(11), InlineData(40)]
    public void A_standby_whose_cable_returns_starts_nothing_before_it_meets_its_peer(int seconds)
    {
        using var scene = Serving(isEmbedded: true);
        scene.Cluster["n2"].ReachesGateway = false;
        scene.Cluster.Network.Split([0, 1]);
        scene.Stays(() => scene.Where("vip") == "n1", seconds);
        scene.Cluster["n2"].ReachesGateway = true;
        scene.Stays(() => scene.Where("vip") == "n1", seconds: 3);
        scene.Cluster.Network.Heal();
        scene.Stays(() => scene.Where("vip") == "n1");
    }

    [Fact]
    public void A_standby_that_loses_packets_takes_over_only_late()
    {
        using var scene = Serving(isEmbedded: true);
        scene.Cluster["n2"].LostPingPercent = 40;
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("vip") == "", seconds: 35);
        scene.Until(() => scene.Where("vip") == "n2", seconds: 15);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void After_a_split_one_copy_is_left_and_the_status_says_what_ran_twice(bool isEmbedded)
    {
        using var scene = Serving(isEmbedded);
        scene.Cluster.Network.Split([0, 1]);
        scene.Until(() => scene.Where("vip") == "n1 n2");
        scene.Stays(() => scene.Where("vip") == "n1 n2", seconds: 300);
        scene.Cluster.Network.Heal();
        scene.Until(() => scene.Where("vip") == "n1", seconds: 20);
        scene.Stays(() => true, seconds: 20);
        Assert.Equal("n1", scene.Where("vip"));
        Assert.StartsWith(
            "vip ran on both nodes during a split of about 5 minutes",
            Status(scene, "n2").Conditions!.Single(one => one.Code == "ran-twice").Text, StringComparison.Ordinal);
        scene.Stays(() => scene.Where("vip") == "n1", seconds: 600);
        Assert.Equal(["fencing-disabled"], Status(scene, "n2").Conditions!.Select(one => one.Code));
    }

    [Fact]
    public void A_move_and_a_cleanup_after_a_split_are_no_double_run()
    {
        using var scene = Serving(isEmbedded: true);
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Cluster["n1"].View!.AssumedOff is not null);
        scene.Cluster.Boot("n2");
        scene.Until(() => scene.Cluster["n1"].View!.AssumedOff is null);
        scene.Stays(() => scene.Where("vip") == "n1", seconds: 20);
        scene.Apply("""
            cluster.properties { fencing-enabled = false, failover-without-fencing = true }
            resources.vip { agent = "ocf:heartbeat:IPaddr2", params.ip = 10.0.0.100 }
            constraints.location.home { rsc = vip, node = n2, score = INFINITY }
            """);
        scene.Until(() => scene.Where("vip") == "n2");
        scene.Commit(new CibChange.Cleanup("vip", null, ""));
        scene.Stays(() => Status(scene, "n1").Conditions!.All(one => one.Code != "ran-twice"), seconds: 30);
    }

    [Fact]
    public void An_acknowledged_risk_leaves_the_cluster_healthy()
    {
        using var scene = Serving(isEmbedded: true);
        Assert.Equal("DEGRADED", Status(scene, "n1").State);
        scene.Commit(new Acknowledgment("fencing-disabled").Store(""));
        Assert.Equal("HEALTHY", Status(scene, "n1").State);
    }

    private static StatusReply Status(Scene scene, string node)
    {
        var host = scene.Cluster[node];
        return StatusView.Of(host.View!, PolicyEngine.Plan(host.View!.Cib, host.Seconds), host.Seconds, host.Local);
    }

    private static ChangeOutcome Outcome(Scene scene, string node, CibChange change)
    {
        ChangeOutcome? outcome = null;
        scene.Cluster.Propose(node, "refused", change, answer => outcome = answer);
        scene.Until(() => outcome is not null, seconds: 1);
        return outcome!;
    }

    private static Scene Serving(bool isEmbedded, string option = "true")
    {
        var scene = new Scene(2, isEmbedded, lostAfter: LostAfterOption.Default, asksThirdParties: _ => true);
        scene.Cluster.AllowSplitBrain();
        scene.Apply($$"""
            cluster.properties { fencing-enabled = false, failover-without-fencing = {{option}} }
            resources.vip { agent = "ocf:heartbeat:IPaddr2", params.ip = 10.0.0.100 }
            constraints.location.home { rsc = vip, node = n1, score = 100 }
            """);
        scene.Stays(() => true, seconds: 30);
        Assert.Equal("n1", scene.Where("vip"));
        return scene;
    }
}
