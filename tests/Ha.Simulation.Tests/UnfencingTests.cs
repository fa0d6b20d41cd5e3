using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Simulation.Tests;

/// <summary>Two hosts and a witness that are fenced by fence_scsi and watchdogs.</summary>
[Collection("one world at a time")]
public sealed class UnfencingTests
{
    private const string Disk = "/dev/sda";

    private const string Resources = """
        nodes.n3.witness = true
        cluster.properties.fencing-watchdog-timeout = 12s
        resources.files.agent = "ocf:lab:a"
        constraints.location.a { rsc = files, node = n1, score = 10 }

        """;

    private const string File = Resources + "fencing.disks { agent = fence_scsi, params.devices = /dev/sda }\n";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_isolated_node_loses_its_key_at_once_and_its_resources_after_the_reset(bool isEmbedded)
    {
        using var scene = Running(isEmbedded);
        Assert.False(IsRegistered(scene, "n3"));

        scene.Cluster.Network.Split([0, 1, 1]);
        scene.Until(() => !IsRegistered(scene, "n1"));
        scene.Stays(() => scene.Where("files") != "n2", seconds: 10);
        scene.Until(() => scene.Where("files") == "n2");
        scene.Stays(() => !IsRegistered(scene, "n1"));
        Assert.Equal("disks+watchdog", scene.Cib.Status.Fencing[^1].Device);

        scene.Cluster.Network.Split([0, 0, 0]);
        scene.Until(() => scene.Where("files") == "n1" && IsRegistered(scene, "n1"));
    }

    [Fact]
    public void A_node_is_probed_only_after_it_is_unfenced()
    {
        using var scene = NewScene();
        scene.Cluster.FencingFaults = Fakes.FencingFaults.None with { Delay = TimeSpan.FromSeconds(20) };
        scene.Apply(File);
        scene.Stays(() => scene.Cib.Status.Nodes.All(node => node.History.IsEmpty), seconds: 19);
        scene.Until(() => scene.Where("files") == "n1");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_daemon_that_exits_before_its_probes_leaves_the_watchdog_armed(bool keepsResources)
    {
        using var scene = Running();
        var boots = scene.Cluster["n1"].Truth.Boots;
        scene.Cluster.DeviceFaults = request =>
            Fakes.FencingFaults.None with { Delay = TimeSpan.FromSeconds(request.Action == "off" ? 0 : 300) };
        scene.Cluster.KillDaemon("n1");
        scene.Cluster.StartDaemon("n1");
        scene.Until(() => scene.Cluster["n2"].View!.Cib.Status.Find("n1") is { Join: "member", History.IsEmpty: true });

        scene.Cluster.Leave("n1", keepsResources, away: TimeSpan.FromHours(1));
        scene.Until(() => scene.Cluster["n1"].Truth.Boots > boots);
    }

    [Fact]
    public void A_node_without_storage_starts_nothing_and_does_not_block_the_others()
    {
        using var scene = NewScene();
        scene.Cluster.Reservations.Disconnected.Add("n1");
        scene.Apply(File);
        scene.Until(() => scene.Where("files") == "n2");
        Assert.Contains(scene.PlanOf("files").Reasons, reason => reason.Code == Cause.NodeNotUnfenced);

        scene.Cluster.Reservations.Disconnected.Clear();
        scene.Until(() => scene.Where("files") == "n1");
    }

    [Fact]
    public void A_daemon_restart_or_an_unrelated_parameter_stops_nothing()
    {
        using var scene = Running();
        scene.Cluster.KillDaemon("n1");
        scene.Cluster.StartDaemon("n1");
        scene.Stays(() => scene.Where("files") == "n1");
        scene.Apply(File + "fencing.disks.params.power_timeout = 30");
        scene.Stays(() => scene.Where("files") == "n1");
        Assert.Equal(UnfencingState.Ready, UnfencingReport.Of(scene.Cib, "n1").State);
    }

    [Fact]
    public void A_new_disk_is_reserved_only_after_the_resources_have_stopped()
    {
        using var scene = Running();
        scene.Apply(File + "fencing.disks.params.devices = \"/dev/sda,/dev/sdb\"");
        scene.Until(() => IsRegistered(scene, "n1", "/dev/sdb") || IsRegistered(scene, "n2", "/dev/sdb"));
        Assert.Equal("", scene.Where("files"));
        scene.Until(() => scene.Where("files") == "n1" && IsRegistered(scene, "n1", "/dev/sdb"));
    }

    [Fact]
    public void Keys_that_the_storage_has_lost_are_registered_again()
    {
        using var scene = Running();
        scene.Cluster.Reservations.Clear();
        scene.Until(() => IsRegistered(scene, "n1") || IsRegistered(scene, "n2"));
        Assert.Equal("", scene.Where("files"));
        scene.Until(() => scene.Where("files") == "n1" && IsRegistered(scene, "n1") && IsRegistered(scene, "n2"));
    }

    [Fact]
    public void The_watchdog_alone_does_not_count_while_the_key_cannot_be_removed()
    {
        using var scene = Running();
        scene.Cluster.Reservations.Disconnected.Add("n2");
        scene.Cluster.PowerOff("n1");
        scene.Stays(() => scene.Where("files") == "");
        scene.Cluster.Reservations.Disconnected.Clear();
        scene.Until(() => scene.Where("files") == "n2");
    }

    [Fact]
    public void A_node_without_a_watchdog_keeps_its_key_and_does_not_count_as_fenced()
    {
        using var scene = new Scene(3);
        scene.Apply(File);
        scene.Until(() => scene.Where("files") == "n1");
        scene.Cluster.Network.Split([0, 1, 1]);
        scene.Stays(() => IsRegistered(scene, "n1") && scene.Where("files") != "n2");
    }

    private static Scene NewScene(bool isEmbedded = false) => new(3, isEmbedded, TimeSpan.FromSeconds(5));

    private static Scene Running(bool isEmbedded = false)
    {
        var scene = NewScene(isEmbedded);
        scene.Apply(File);
        scene.Until(() => scene.Where("files") == "n1" && IsRegistered(scene, "n2")
            && scene.Cib.Status.Nodes.Count(node => WatchdogPromise.Of(node) is not null) == 2);
        return scene;
    }

    private static bool IsRegistered(Scene scene, string host, string disk = Disk) =>
        scene.Cluster.Reservations.IsRegistered(host, disk);
}
