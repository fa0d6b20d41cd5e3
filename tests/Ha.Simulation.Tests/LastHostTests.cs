using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>The last host of a cluster goes on. The service runs on n1.</summary>
public sealed class LastHostTests
{
    [Theory, InlineData(true), InlineData(false)]
    public void The_last_node_starts_alone_after_a_reboot_if_its_peer_is_off(bool isEmbedded)
    {
        using var scene = Serving(2, isEmbedded);
        ShutDown(scene, "n2");
        Reboot(scene, "n1");
        scene.Until(() => scene.Where("web") == "n1", seconds: 40);
        scene.Commit(new CibChange.SetProperty("alone", "1", ""));
        scene.Cluster.Boot("n2");
        scene.Until(() => scene.Cluster["n2"].View is { IsActive: true } view && view.Cib.Configuration.Property("alone") == "1");
    }

    [Theory, InlineData(true), InlineData(false)]
    public void It_waits_while_the_peer_is_on_or_the_device_is_silent(bool isPeerOn)
    {
        using var scene = Serving(2, isEmbedded: true);
        ShutDown(scene, "n2");
        scene.Cluster.Network.Split([0, 1]);
        scene.Cluster.FencingFaults = new FencingFaults { IsDead = !isPeerOn };
        if (isPeerOn)
        {
            scene.Cluster.Boot("n2");
        }

        Reboot(scene, "n1");
        scene.Stays(() => scene.Where("web") == "", seconds: 120);
        scene.Cluster.PowerOff("n2");
        scene.Cluster.FencingFaults = FencingFaults.None;
        scene.Until(() => scene.Where("web") == "n1", seconds: 30);
    }

    [Fact]
    public void The_node_that_went_down_first_does_not_start_alone()
    {
        using var scene = Serving(2, isEmbedded: true);
        ShutDown(scene, "n2");
        scene.Cluster.PowerOff("n1");
        scene.Cluster.Boot("n2");
        scene.Stays(() => scene.Where("web") == "", seconds: 120);
    }

    [Theory]
    [InlineData(3, true), InlineData(3, false), InlineData(5, true)]
    public void One_node_continues_when_all_others_are_confirmed_off_and_they_rejoin_later(int nodes, bool isEmbedded)
    {
        using var scene = Serving(nodes, isEmbedded);
        var others = LoseAllButFirst(scene);
        others.SkipLast(1).ToList().ForEach(node => Confirm(scene, node));
        scene.Stays(() => !scene.Cluster["n1"].View!.IsActive, seconds: 70);
        Confirm(scene, others[^1]);
        scene.Until(() => scene.Where("web") == "n1", seconds: 15);
        scene.Commit(new CibChange.SetProperty("alone", "1", ""));
        others.ForEach(scene.Cluster.Boot);
        scene.Until(() => scene.Cluster.Hosts.All(host => host.View is { Epoch: EpochState.Active active } view
            && active.Members.Count == nodes && view.Cib.Configuration.Property("alone") == "1"));
        Assert.Equal("n1", scene.Where("web"));
    }

    [Fact]
    public void A_confirmation_is_used_up_when_a_majority_has_returned()
    {
        using var scene = Serving(3, isEmbedded: true);
        LoseAllButFirst(scene).ForEach(node => Confirm(scene, node));
        scene.Until(() => scene.Cluster["n1"].View!.IsActive);
        scene.Cluster.Boot("n2");
        scene.Until(() => scene.Cluster["n1"].View!.Cib.Status.Find("n2") is { Join: "member" });
        ShutDown(scene, "n2");
        scene.Stays(() => !scene.Cluster["n1"].View!.IsActive);
    }

    [Fact]
    public void Confirmations_do_not_replace_a_majority_with_watchdog_fencing()
    {
        using var scene = Serving(3, isEmbedded: true, "cluster.properties.fencing-watchdog-timeout = 30s");
        LoseAllButFirst(scene).ForEach(node => Confirm(scene, node));
        scene.Stays(() => scene.Cluster["n1"].View is not { IsActive: true });
    }

    private static void Confirm(Scene scene, string node) =>
        scene.Cluster["n1"].Node!.Tell(new ReplicaMessage.FenceBasisConfirmed(node) { IsManual = true }, null);

    private static List<string> LoseAllButFirst(Scene scene)
    {
        var others = scene.Cluster.Hosts.Skip(1).Select(host => host.Name).ToList();
        others.ForEach(scene.Cluster.PowerOff);
        scene.Stays(() => true, seconds: 10);
        return others;
    }

    private static void ShutDown(Scene scene, string node)
    {
        scene.Cluster.Leave(node, keepsResources: false, TimeSpan.FromHours(1));
        scene.Until(() => scene.Cluster[node].Daemon is null);
        scene.Cluster.PowerOff(node);
        scene.Stays(() => true, seconds: 15);
    }

    private static void Reboot(Scene scene, string node)
    {
        scene.Cluster.PowerOff(node);
        scene.Stays(() => true, seconds: 5);
        scene.Cluster.Boot(node);
    }

    private static Scene Serving(int nodes, bool isEmbedded, string more = "")
    {
        var scene = new Scene(nodes, isEmbedded);
        scene.Apply("""
            fencing.power.agent = fence_lab
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = n1, score = 100 }

            """ + more);
        scene.Until(() => scene.Where("web") == "n1");
        return scene;
    }
}
