using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Simulation.Engine;
using Ha.Simulation.Fakes;

namespace Ha.Simulation.Tests;

/// <summary>At default settings, the cluster waits for a silent host unless its fence device reports it as off, and a
/// canceled fencing resets nothing.</summary>
public sealed class PowerStatusTests
{
    private const string OneDevice = "fencing.power.agent = fence_lab";

    private const string TwoSupplies = """
        fencing { a.agent = fence_lab, b.agent = fence_lab }
        fencing-levels { n1 = [[a, b]], n2 = [[a, b]], n3 = [[a, b]] }
        """;

    private const string TwoHypervisors = """
        fencing { a.agent = fence_xvm, b.agent = fence_xvm }
        fencing-levels { n1 = [[a], [b]], n2 = [[a], [b]], n3 = [[a], [b]] }
        """;

    private readonly List<FenceRequest> _calls = [];

    [Theory]
    [InlineData(2, "n1")]
    [InlineData(2, "n2")]
    [InlineData(3, "n1")]
    [InlineData(3, "n3")]
    [InlineData(5, "n1")]
    public void A_host_that_is_off_fails_over_early_and_is_switched_on_again(int nodes, string host)
    {
        using var scene = Started(nodes, host);
        scene.Cluster.PowerOff(host);
        scene.Until(() => scene.Where("web") != "", seconds: 2);
        scene.Until(() => scene.Where("web") == host);
        Assert.Equal(["off", "on"], Switched(host));
        Assert.Equal(("reboot", FencingState.Succeeded), scene.Cib.Status.Fencing.Select(one => (one.Action, one.State)).Single());
    }

    [Theory]
    [InlineData(2, "n1", 10)]
    [InlineData(2, "n2", 5000)]
    [InlineData(3, "n1", 10)]
    [InlineData(3, "n3", 5000)]
    public void A_host_that_loses_its_daemon_and_then_its_power_fails_over_early(int nodes, string host, int laterMs)
    {
        using var scene = Started(nodes, host);
        scene.Cluster.KillDaemon(host);
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(laterMs));
        Assert.DoesNotContain(_calls, call => call.Target == host);
        scene.Cluster.PowerOff(host);
        scene.Until(() => scene.Where("web") != "", seconds: 2);
        Assert.Equal(["off"], Switched(host));
    }

    [Fact]
    public void Every_call_of_a_device_has_its_default_parameters()
    {
        using var scene = Started(2, "n2", "fencing.power.agent = fence_vmware_rest");
        scene.Cluster.PowerOff("n2");
        scene.Until(() => Switched("n2").Contains("on"));
        Assert.All(_calls, call => Assert.Equal("true", call.Parameters.GetValueOrDefault("ssl_secure")));
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(900, false)]
    public void A_host_of_a_pair_that_fails_while_it_fences_switches_its_peer_on(int offSeconds, bool isSwitchedOn)
    {
        using var scene = Started(2, "n2");
        scene.Cluster.PowerOff("n2");
        scene.Until(() => Switched("n2").Contains("off"));
        scene.Cluster.PowerOff("n1");
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(offSeconds));
        scene.Cluster.Boot("n1");
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromSeconds(90));
        Assert.Equal((isSwitchedOn, isSwitchedOn), (Switched("n2").Contains("on"), scene.Where("web") != ""));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(5, false)]
    public void A_host_is_switched_on_although_the_daemon_that_switched_it_off_has_stopped(int nodes, bool returns)
    {
        using var scene = Started(nodes, "n2");
        var executor = LoseHostAndItsFencer(scene);
        if (returns)
        {
            scene.Cluster.StartDaemon(executor);
        }

        scene.Until(() => scene.Where("web") == "n2" && PendingPowerOn.AllOf(scene.Cib.Configuration).IsEmpty);
        Assert.Equal(["off", "on"], Switched("n2"));
    }

    [Fact]
    public void A_host_is_not_switched_on_long_after_its_fencing()
    {
        using var scene = Started(3, "n2");
        var executor = LoseHostAndItsFencer(scene);
        scene.Stays(() => true, seconds: 700);
        scene.Cluster.StartDaemon(executor);
        scene.Stays(() => !scene.Cluster["n2"].Truth.IsPowered);
        Assert.Empty(PendingPowerOn.AllOf(scene.Cib.Configuration));
    }

    [Fact]
    public void With_fencing_action_off_the_host_stays_off()
    {
        using var scene = Started(3, "n2", $"{OneDevice}\ncluster.properties.fencing-action = off");
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 2);
        scene.Stays(() => !scene.Cluster["n2"].Truth.IsPowered);
    }

    [Fact]
    public void Both_power_supplies_are_asked_switched_off_and_switched_on()
    {
        using var scene = Started(3, "n2", TwoSupplies);
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 3);
        scene.Until(() => scene.Where("web") == "n2");
        Assert.Equal(
            ["a status", "b status", "a off", "b off", "a on", "b on"],
            _calls.Where(call => call.Target == "n2").Take(6).Select(call => $"{call.DeviceId} {call.Action}"));
    }

    [Fact]
    public void One_supply_that_is_off_does_not_end_the_wait()
    {
        using var scene = Started(3, "n2", TwoSupplies);
        Devices(scene, call => new FencingFaults { ReportsOff = call.DeviceId == "a" ? "n2" : "" });
        Pause(scene, "n2", 5);
        scene.Stays(() => Switched("n2").Count == 0 && scene.Where("web") == "n2");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_hung_host_is_rebooted_after_lost_after_and_its_device_is_asked_three_times(int nodes)
    {
        using var scene = Started(nodes, "n2");
        scene.Cluster.Pause("n2", TimeSpan.FromHours(1), withEngine: true);
        scene.Stays(() => Switched("n2").Count == 0, seconds: 7);
        Assert.Equal(3, _calls.Count(call => call is { Action: "status", Target: "n2" }));
        scene.Until(() => scene.Cluster["n2"].Truth.Boots == 2);

        // This pair has no gateway, and so no evidence that it would be left to switch its peer on.
        Assert.Equal(nodes == 2 ? ["reboot"] : ["off", "on"], Switched("n2"));
    }

    [Fact]
    public void A_pause_is_recorded_as_a_near_miss_by_every_node()
    {
        using var scene = Started(3, "n2");
        Pause(scene, "n2", 5);
        Pause(scene, "n2", 2);
        Assert.All(scene.Cluster.Hosts, host => Assert.InRange(host.View!.SilenceOf("n2").Longest.TotalSeconds, 4.5, 5.5));
        Assert.All(scene.Cluster.Hosts, host => Assert.Equal(TimeSpan.Zero, host.View!.SilenceOf("n1").Longest));
        Assert.Empty(Switched("n2"));
    }

    [Fact]
    public void No_device_is_asked_while_the_whole_network_pauses()
    {
        using var scene = Started(3, "n2");
        scene.Cluster.Network.Split([0, 1, 2]);
        scene.Stays(() => _calls.Count == 0, seconds: 5);
    }

    [Fact]
    public void A_node_that_keeps_falling_silent_is_asked_about_at_most_twelve_times_a_minute()
    {
        using var scene = Started(3, "n2");
        for (var count = 0; count < 19; count++)
        {
            Pause(scene, "n2", 2);
        }

        Assert.InRange(_calls.Count(call => call.Target == "n2"), 6, 12);
        Assert.Empty(Switched("n2"));
    }

    [Fact]
    public void A_device_that_reports_a_member_as_off_is_no_longer_believed()
    {
        using var scene = Started(3, "n2");
        Devices(scene, _ => new FencingFaults { ReportsOff = "n2" });
        scene.Stays(() => scene.Where("web") == "n2", seconds: 330);
        Pause(scene, "n2", 5);
        scene.Stays(() => Switched("n2").Count == 0);
    }

    [Theory]
    [InlineData("fencing.a.agent = fence_xvm")]
    [InlineData(TwoHypervisors)]
    public void A_guest_that_has_migrated_is_not_reset_for_a_short_silence(string fencing)
    {
        using var scene = Started(3, "n2", fencing, call => new FencingFaults { ReportsOff = call.DeviceId == "b" ? "n2" : "" });
        Devices(scene, call => new FencingFaults { ReportsOff = call.DeviceId == "a" ? "n2" : "" });
        Pause(scene, "n2", 5);
        scene.Stays(() => Switched("n2").Count == 0 && scene.Where("web") == "n2");
    }

    [Fact]
    public void A_guest_that_is_off_on_all_hypervisors_fails_over_early()
    {
        using var scene = Started(3, "n2", TwoHypervisors, call => new FencingFaults { ReportsOff = call.DeviceId == "b" ? "n2" : "" });
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 5);
    }

    [Fact]
    public void The_level_that_reports_off_is_tried_before_fence_kdump()
    {
        using var scene = Started(3, "n2", """
            fencing { dump.agent = fence_kdump, power.agent = fence_lab }
            fencing-levels { n1 = [[dump], [power]], n2 = [[dump], [power]], n3 = [[dump], [power]] }
            """);
        Devices(scene, call => new FencingFaults { Delay = TimeSpan.FromSeconds(call.DeviceId == "dump" ? 60 : 0) });
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 2);
    }

    [Theory]
    [InlineData("op.monitor.enabled = false", 0, 0, 0)]
    [InlineData("op.monitor { interval = 20m, timeout = 45s }, params.pcmk_monitor_retries = 4", 1, 45, 4)]
    [InlineData("op.monitor.interval = 10s", 4, 20, 2)]
    public void A_running_node_is_asked_about_as_the_devices_monitor_says(
        string settings, int queries, int timeout, int tries)
    {
        using var scene = Started(3, "n2", $"fencing.power {{ agent = fence_lab, {settings} }}");
        scene.Stays(() => true, seconds: 1250);
        Assert.Equal(
            Enumerable.Repeat((TimeSpan.FromSeconds(timeout), tries), queries),
            _calls.Where(call => call.Target == "n2").Select(call => (call.Timeout, call.Tries)));
    }

    [Fact]
    public void A_slow_device_may_finish_its_answer_about_a_silent_node()
    {
        using var scene = Started(2, "n2", OneDevice, _ => new() { StatusDelay = TimeSpan.FromSeconds(4) });
        Pause(scene, "n2", 2);
        Assert.InRange(_calls.First(call => call.Target == "n2").Timeout.TotalSeconds, 8, 10);
    }

    [Fact]
    public void A_status_that_keeps_failing_is_stored_until_the_device_answers()
    {
        using var scene = Started(3, "n2");
        Devices(scene, call => new FencingFaults { IsDead = call is { Action: "status", Target: "n2" } });
        scene.Until(() => !UnreadableStatus.AllOf(scene.Cib.Configuration).IsEmpty, seconds: 420);
        Assert.Equal(2, _calls.Count(call => call.Target == "n2"));
        Assert.Equal("n2", Assert.Single(UnreadableStatus.AllOf(scene.Cib.Configuration)).Target);
        Devices(scene, _ => FencingFaults.None);
        scene.Until(() => UnreadableStatus.AllOf(scene.Cib.Configuration).IsEmpty, seconds: 65);
    }

    [Fact]
    public void A_wrong_status_is_ignored_while_the_hosts_kernel_answers()
    {
        using var scene = Started(3, "n2");
        Devices(scene, _ => new FencingFaults { ReportsOff = "n2" });
        scene.Cluster.Pause("n2", TimeSpan.FromSeconds(5), withEngine: false);
        scene.Stays(() => Switched("n2").Count == 0 && scene.Where("web") == "n2");
    }

    [Fact]
    public void A_wrong_status_never_replaces_the_fencing()
    {
        using var scene = Started(3, "n2");
        Devices(scene, call => new FencingFaults { ReportsOff = "n2", IsDead = call.Action != "status" });
        scene.Cluster.Pause("n2", TimeSpan.FromHours(1), withEngine: true);
        scene.Until(() => Switched("n2").Count > 0, seconds: 3);
        scene.Stays(() => scene.Where("web") == "n2");
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_host_that_has_rebooted_is_not_waited_for(int nodes)
    {
        using var scene = Started(nodes, "n2");
        Devices(scene, call => new FencingFaults { IsDead = call.Action == "status" });
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => scene.Where("web") == "", seconds: 2);
        scene.Cluster.Boot("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 3);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void An_agent_that_is_still_connecting_when_the_network_returns_resets_nobody(int nodes)
    {
        using var scene = Started(nodes, "n2");
        Devices(scene, _ => new FencingFaults { Delay = TimeSpan.FromSeconds(40) });
        scene.Cluster.Network.Split([.. scene.Cluster.Hosts.Select(host => host.Name == "n2" ? 1 : 0)]);
        scene.Until(() => _calls.Exists(call => call.Action is "reboot" or "off"));
        scene.Stays(() => true, seconds: 5);
        scene.Cluster.Network.Split([.. scene.Cluster.Hosts.Select(_ => 0)]);
        scene.Stays(() => scene.Cluster.Hosts.All(host => host.Truth is { Boots: 1, IsPowered: true }), seconds: 120);
        Assert.Equal("n2", scene.Where("web"));
        Assert.Empty(LateFencing.ImminentResets(scene.Cib.Status));
    }

    [Theory]
    [InlineData(2, "n1")]
    [InlineData(2, "n2")]
    [InlineData(3, "n1")]
    [InlineData(3, "n2")]
    public void A_paused_host_that_resumes_before_it_is_fenced_gets_nobody_reset(int nodes, string host)
    {
        using var scene = Started(nodes, host);
        Devices(scene, call => new FencingFaults { Delay = TimeSpan.FromSeconds(call.Target == host ? 25 : 0) });
        scene.Cluster.Pause(host, TimeSpan.FromSeconds(12), withEngine: true);
        scene.Stays(() => scene.Cluster.Hosts.All(one => one.Truth is { Boots: 1, IsPowered: true }), seconds: 120);
        Assert.Equal(host, scene.Where("web"));
        Assert.DoesNotContain(_calls, call => call.Target != host && call.Action != "status");
    }

    [Fact]
    public void A_reboot_that_is_canceled_between_two_power_supplies_switches_them_on_again()
    {
        using var scene = Started(3, "n2", TwoSupplies);
        Devices(scene, call => new FencingFaults { Delay = TimeSpan.FromSeconds(call.Action == "off" ? 40 : 0) });
        scene.Cluster.Network.Split([0, 1, 0]);
        scene.Until(() => Switched("n2").Count > 0);
        scene.Cluster.Network.Split([0, 0, 0]);
        scene.Until(() => Switched("n2").Count == 2);
        Assert.Equal(["off", "on"], Switched("n2"));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    public void Only_an_announced_restart_may_take_two_minutes(int nodes, bool isAnnounced)
    {
        using var scene = Started(nodes, "n2");
        if (isAnnounced)
        {
            scene.Cluster.Leave("n2", keepsResources: true, TimeSpan.FromMinutes(2));
            scene.Stays(() => Switched("n2").Count == 0 && scene.Where("web") == "n2", seconds: 300);
            Assert.False(DaemonGraceReport.IsRestarting(scene.Cib.Status.Find("n2")));
            return;
        }

        scene.Cluster.KillDaemon("n2");
        scene.Until(() => Switched("n2").Count > 0, seconds: 40);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_daemon_that_announces_a_restart_and_never_returns_gets_its_host_fenced(int nodes)
    {
        using var scene = Started(nodes, "n2");
        scene.Cluster.Leave("n2", keepsResources: true, TimeSpan.FromHours(1));
        scene.Until(() => Switched("n2").Count > 0, seconds: 240);
    }

    [Fact]
    public void The_peer_of_a_restarting_daemon_says_so_and_does_not_suggest_confirming_it_off()
    {
        using var scene = Started(2, "n2");
        scene.Cluster.Leave("n2", keepsResources: true, TimeSpan.FromMinutes(2));
        scene.Stays(() => scene.Where("web") == "n2", seconds: 30);
        var reason = Assert.IsType<EpochState.Inactive>(scene.Cluster["n1"].View!.Epoch).Reason;
        Assert.StartsWith("The ha daemon on n2 is restarting.", reason, StringComparison.Ordinal);
        Assert.DoesNotContain("confirm-off", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_paused_pair_that_has_lost_a_host_fences_it_to_resume()
    {
        using var scene = Started(2, "n2");
        scene.Commit(new CibChange.SetProperty("maintenance-mode", "true", ""));
        scene.Cluster.PowerOff("n2");
        scene.Stays(() => Switched("n2").Count == 0);

        ChangeOutcome? outcome = null;
        scene.Cluster.Propose("n1", "resume", new CibChange.SetProperty("maintenance-mode", null, ""), answer => outcome = answer);
        scene.Until(() => scene.Where("web") == "n1");
        Assert.IsType<ChangeOutcome.Ok>(outcome);
    }

    private static string LoseHostAndItsFencer(Scene scene)
    {
        scene.Cluster.PowerOff("n2");
        scene.Until(() => scene.Where("web") != "", seconds: 2);
        var executor = Assert.Single(PendingPowerOn.AllOf(scene.Cib.Configuration)).Executor;
        scene.Cluster.KillDaemon(executor);
        return executor;
    }

    private static void Pause(Scene scene, string host, int seconds)
    {
        scene.Cluster.Network.Split([.. scene.Cluster.Hosts.Select(one => one.Name == host ? 1 : 0)]);
        scene.Cluster.Pause(host, TimeSpan.FromSeconds(seconds), withEngine: true);
        scene.Stays(() => true, seconds);
        scene.Cluster.Network.Split([.. scene.Cluster.Hosts.Select(_ => 0)]);
        scene.Stays(() => true, seconds: 1);
    }

    private List<string> Switched(string host) =>
        [.. _calls.Where(call => call.Target == host && call.Action != "status").Select(call => call.Action)];

    private void Devices(Scene scene, Func<FenceRequest, FencingFaults> faults) => scene.Cluster.DeviceFaults = call =>
    {
        _calls.Add(call);
        return faults(call);
    };

    private Scene Started(
        int nodes, string host, string fencing = OneDevice, Func<FenceRequest, FencingFaults>? faults = null)
    {
        var scene = new Scene(nodes, isEmbedded: true);
        scene.Cluster.DeviceFaults = faults;
        scene.Cluster.Network.Faults = new EngineFaults
        {
            DetectionTime = LostAfterOption.Default,
            Heartbeat = TimeSpan.FromMilliseconds(200),
        };
        scene.Apply($$"""
            {{fencing}}
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = {{host}}, score = 1000 }
            """);
        scene.Until(() => scene.Where("web") == host);
        scene.Stays(() => true, seconds: 10);
        Devices(scene, _ => FencingFaults.None);
        return scene;
    }
}
