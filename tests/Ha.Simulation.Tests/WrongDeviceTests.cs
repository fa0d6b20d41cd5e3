using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>A fence device controls another machine than n2, and so reports success without stopping n2. The simulated
/// world fails a scene in which the service runs twice.</summary>
public sealed class WrongDeviceTests
{
    private const string TwoLevels = """
        fencing { a.agent = fence_lab, b.agent = fence_lab }
        fencing-levels.n2 = [[a], [b]]
        """;

    private const string Hypervisors = """
        fencing { a.agent = fence_virsh, b.agent = fence_virsh }
        fencing-levels.n2 = [[a], [b]]
        """;

    private string _wrong = "a";

    [Theory]
    [InlineData(2, true, false)]
    [InlineData(2, true, true)]
    [InlineData(2, false, false)]
    [InlineData(3, true, false)]
    [InlineData(3, true, true)]
    [InlineData(3, false, false)]
    public void The_next_level_fences_the_host(int nodes, bool isEmbedded, bool restartsDaemons)
    {
        using var scene = Started(nodes, isEmbedded, TwoLevels);
        if (restartsDaemons)
        {
            // The new daemons get no answer to a query, so they know of the device only from the log.
            scene.Cluster.DeviceFaults = call => call.Action == "status"
                ? new FencingFaults { IsDead = true } : new FencingFaults { ControlsOtherMachine = call.DeviceId == "a" };
            foreach (var host in scene.Cluster.Hosts.Where(host => host.Name != "n2"))
            {
                scene.Cluster.KillDaemon(host.Name);
                scene.Cluster.StartDaemon(host.Name);
                scene.Stays(() => scene.Where("web") == "n2", seconds: 20);
            }
        }

        HangAndFailOver(scene);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Without_another_device_nothing_fails_over_until_the_device_is_repaired(int nodes)
    {
        using var scene = Started(nodes, isEmbedded: true, "fencing.a.agent = fence_lab");
        scene.Cluster.Pause("n2", TimeSpan.FromHours(1), withEngine: true);
        scene.Stays(() => scene.Where("web") == "n2", seconds: 180);
        _wrong = "";
        scene.Until(() => scene.Cluster["n2"].Truth.Boots == 2, seconds: 180);
    }

    [Theory]
    [InlineData(2, "a")]
    [InlineData(2, "b")]
    [InlineData(3, "a")]
    [InlineData(3, "b")]
    public void A_guest_that_has_just_moved_is_fenced_on_its_new_hypervisor(int nodes, string movesTo)
    {
        _wrong = movesTo;
        using var scene = Started(nodes, isEmbedded: true, Hypervisors);
        _wrong = movesTo == "a" ? "b" : "a";
        HangAndFailOver(scene);
    }

    [Fact]
    public void The_embedded_engine_finds_the_device_long_before_lost_after()
    {
        using var scene = new Scene(3, isEmbedded: true, lostAfter: TimeSpan.FromSeconds(8), hasProcedures: true);
        scene.Cluster.Network.Faults = scene.Cluster.Network.Faults with { Heartbeat = TimeSpan.FromMilliseconds(200) };
        scene.Stays(() => true, seconds: 10);
        scene.Cluster.DeviceFaults = call => new FencingFaults { ControlsOtherMachine = call.Target == "n2" };
        scene.Apply(TwoLevels);
        scene.Until(() => WrongDevice.AllOf(scene.Cib.Configuration).Count == 2, seconds: 4);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_host_that_loses_its_power_during_a_query_does_not_make_its_device_wrong(bool isEmbedded)
    {
        using var scene = new Scene(3, isEmbedded, lostAfter: TimeSpan.FromSeconds(8), hasProcedures: isEmbedded);
        var isAsked = false;
        scene.Cluster.DeviceFaults = call =>
        {
            isAsked |= call is { Action: "status", Target: "n2" };
            return FencingFaults.None;
        };
        scene.Apply("fencing.a.agent = fence_lab, resources.web.agent = \"ocf:lab:a\"");
        scene.Stays(() => true, seconds: 20);
        isAsked = false;
        scene.Until(() => isAsked, seconds: 320);
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => scene.Cluster.Hosts.All(
            host => host.View is not { } view || WrongDevice.AllOf(view.Cib.Configuration).IsEmpty));
        Assert.Equal(2, scene.Cluster["n2"].Truth.Boots);
    }

    [Fact]
    public void The_device_counts_again_once_it_reports_the_host_as_on()
    {
        using var scene = Started(3, isEmbedded: true, TwoLevels);
        _wrong = "";
        scene.Until(() => WrongDevice.AllOf(scene.Cib.Configuration).IsEmpty, seconds: 70);
        HangAndFailOver(scene);
        Assert.Equal("a", scene.Cib.Status.Fencing.First(one => one.State == FencingState.Succeeded).Device);
    }

    [Fact]
    public void The_record_ends_with_its_device()
    {
        using var scene = Started(3, isEmbedded: true, TwoLevels);
        scene.Apply("fencing.b.agent = fence_lab");
        scene.Until(() => WrongDevice.AllOf(scene.Cib.Configuration).IsEmpty, seconds: 5);
    }

    // A hung host keeps its service, unlike one that only lacks quorum.
    private static void HangAndFailOver(Scene scene)
    {
        scene.Cluster.Pause("n2", TimeSpan.FromHours(1), withEngine: true);
        scene.Until(() => scene.Where("web") is not ("n2" or ""));
        Assert.DoesNotContain("n2", scene.Where("web"), StringComparison.Ordinal);
    }

    [Theory, InlineData("target-map { n1 = 1, n2 = 2, n3 = 3 }", true)]
    [InlineData("target-map { n1 = 4, n2 = 9, n3 = 3 }, params.login_timeout = 9", false)]
    public void Only_a_corrected_plug_lets_the_fencing_of_a_dead_node_succeed(string edited, bool failsOver)
    {
        using var scene = Started(3, true, $"fencing.{_wrong} {{ agent = fence_lab, target-map {{ n1 = 1, n2 = 9, n3 = 3 }} }}");
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => scene.Where("web") == "", seconds: 30);
        scene.Cluster.DeviceFaults = null;
        scene.Apply($"fencing.{_wrong} {{ agent = fence_lab, {edited} }}\nresources.web.agent = \"ocf:lab:a\"");
        scene.Stays(() => true, seconds: 60);
        Assert.Equal(failsOver, scene.Where("web") != "");
    }

    private Scene Started(int nodes, bool isEmbedded, string fencing)
    {
        var scene = new Scene(nodes, isEmbedded);
        scene.Cluster.DeviceFaults = call =>
            new FencingFaults { ControlsOtherMachine = call.DeviceId == _wrong && call.Target == "n2" };
        scene.Apply($$"""
            {{fencing}}
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = n2, score = 1000 }
            """);
        scene.Until(() => scene.Where("web") == "n2" && !WrongDevice.AllOf(scene.Cib.Configuration).IsEmpty);
        scene.Stays(() => scene.Where("web") == "n2", seconds: 5);
        Assert.Equal([(_wrong, "n2")], WrongDevice.AllOf(scene.Cib.Configuration).Select(one => (one.Device, one.Target)));
        return scene;
    }
}
