using System.Collections.Concurrent;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Simulation.Fakes;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>A cluster stops and fences nothing without need, also with slow failure detection and slow fence
/// devices.</summary>
public sealed class AvailabilityTests
{
    private const int GateSeeds = 100;

    // One seed in this many adds, removes and replaces nodes.
    private const int MembershipInterval = 20;

    [Fact]
    public void Ordinary_incidents_affect_only_their_own_node() => Assert.Empty(Problems(0, GateSeeds));

    [Fact, Trait("Tier", "full/sim")]
    public void Ordinary_incidents_affect_only_their_own_node_in_many_seeds() =>
        Assert.Empty(Problems(GateSeeds, 2000 - GateSeeds));

    [Theory]
    [InlineData(53)] // The watchdog reset a node before the executor had to stop its resources.
    [InlineData(190)] // The executors of a fence loop took turns.
    [InlineData(497)] // Half of the votes fenced the other half after each boot.
    [InlineData(1500)] // A daemon that restarted alone in maintenance mode kept a withdrawn watchdog promise.
    [InlineData(1714)] // The view kept a leader that dropped the large messages of the coordinator.
    [InlineData(2890)] // A late agent's success had been used, and the next fencing still waited for the boot.
    [InlineData(19487)] // The daemons were stopped before a stalled corosync had delivered 'ha pause'.
    [InlineData(18180)] // Only one node had readmitted a peer that all had excluded.
    public void A_seed_that_once_found_a_bug_has_no_problem(int seed) => Assert.Equal("", Run(seed, lines: 0));

    [Theory]
    [InlineData(2, 10)]
    [InlineData(5, 10)]
    [InlineData(3, 45)]
    public void A_slow_fence_device_that_hits_a_rejoined_host_does_not_reset_it_forever(int nodes, int bootSeconds)
    {
        using var cluster = Started(nodes, isEmbedded: true, bootSeconds: bootSeconds);
        cluster.FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(30), IgnoresCancellation = true };
        cluster.PowerOff("n2");
        Run(cluster, 10);
        cluster.Boot("n2");
        Run(cluster, 200);
        var boots = cluster["n2"].Truth.Boots;
        Run(cluster, 120);
        Assert.Equal(boots, cluster["n2"].Truth.Boots);
        Assert.True(cluster["n2"].View!.IsActive);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void No_resource_returns_to_a_rejoined_host_that_a_slow_fence_device_is_about_to_reset(int nodes)
    {
        using var scene = new Scene(nodes, isEmbedded: true);
        scene.Apply("""
            fencing.power.agent = fence_lab
            resources.web.agent = "ocf:lab:a"
            constraints.location.home { rsc = web, node = n2, score = 1000 }
            """);
        scene.Until(() => scene.Where("web") == "n2");
        var cluster = scene.Cluster;
        cluster.FencingFaults = new FencingFaults { Delay = TimeSpan.FromSeconds(20), IgnoresCancellation = true };
        cluster.PowerOff("n2");
        Run(cluster, 10);
        cluster.Boot("n2");
        cluster.FencingFaults = FencingFaults.None;
        scene.Until(() => scene.Where("web") != "");
        var (boots, host) = (cluster["n2"].Truth.Boots, scene.Where("web"));
        Assert.Equal(("n1", "n2"), (host, Assert.Single(LateFencing.ImminentResets(scene.Cib.Status)).Target));
        Assert.Contains(scene.PlanOf("web").Reasons, reason => reason.Code == Policy.Cause.NodeAboutToReset);

        scene.Until(() => !cluster["n2"].Truth.IsPowered || scene.Where("web") != host);
        Assert.Equal(host, scene.Where("web"));
        scene.Until(() => scene.Where("web") == "n2", seconds: 300);
        Assert.True(cluster["n2"].Truth.Boots > boots);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_survivor_of_a_pair_keeps_its_resources_and_reports_that_fencing_fails(bool isEmbedded)
    {
        using var cluster = Started(2, isEmbedded);
        var running = cluster["n1"].Truth.Running.ToList();
        Assert.NotEmpty(running);
        cluster.FencingFaults = new FencingFaults { IsDead = true, Delay = TimeSpan.FromSeconds(3) };
        cluster.PowerOff("n2");
        Run(cluster, 120);
        Assert.Equal(running, cluster["n1"].Truth.Running);
        var record = Assert.Single(cluster["n1"].View!.UnloggedFencing);
        Assert.Equal(("n2", FencingState.Failed), (record.Target, record.State));

        cluster.FencingFaults = FencingFaults.None;
        Run(cluster, 60);
        Assert.Empty(cluster["n1"].View!.UnloggedFencing);
        Assert.Equal(FencingState.Succeeded, Assert.Single(cluster["n1"].View!.Cib.Status.Fencing).State);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_survivor_of_a_pair_keeps_its_resources_when_its_daemon_restarts(bool isEmbedded)
    {
        using var cluster = Started(2, isEmbedded);
        var running = cluster["n1"].Truth.Running.ToList();
        cluster.FencingFaults = new FencingFaults { IsDead = true, Delay = TimeSpan.FromSeconds(3) };
        cluster.PowerOff("n2");
        Run(cluster, 20);
        cluster.KillDaemon("n1");
        Run(cluster, 1);
        cluster.StartDaemon("n1");
        Run(cluster, 120);
        Assert.Equal(running, cluster["n1"].Truth.Running);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_pair_does_not_fence_a_host_that_runs_only_unmanaged_resources(bool isEmbedded)
    {
        using var cluster = Started(2, isEmbedded);
        foreach (var resource in cluster["n1"].View!.Cib.Configuration.Resources)
        {
            cluster.Propose("n1", resource.Id, new CibChange.SetMeta(resource.Id, "is-managed", "false", ""));
        }

        Run(cluster, 5);
        var (kept, other) = cluster["n1"].Truth.Running.Count > 0 ? ("n1", "n2") : ("n2", "n1");
        var boots = cluster[kept].Truth.Boots;
        cluster.KillDaemon(kept);
        Run(cluster, 120);
        Assert.Equal(boots, cluster[kept].Truth.Boots);
        Assert.Contains("which are all unmanaged", ((EpochState.Inactive)cluster[other].View!.Epoch).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_follows_the_cluster_after_a_peers_disk_was_rolled_back(bool isEmbedded)
    {
        using var cluster = Started(3, isEmbedded, isQuick: true);
        cluster.Leave("n3", keepsResources: false, TimeSpan.FromHours(1));
        Run(cluster, 10);
        var restore = cluster["n2"].Disk.TakeSnapshot();
        for (var number = 0; number < 5; number++)
        {
            cluster.Propose("n1", $"lost-{number}", new CibChange.SetProperty($"lost-{number}", "1", ""));

            // One at a time, because a commit index reaches the disk only with the next entry.
            Run(cluster, 1);
        }

        cluster.PowerOff("n1");
        cluster.PowerOff("n2");
        restore();
        cluster.WithoutPowerSupply.Add("n1");
        cluster.Boot("n2");
        cluster.StartDaemon("n3");
        Run(cluster, 60);
        Assert.True(cluster["n2"].View!.IsActive);

        cluster.WithoutPowerSupply.Clear();
        cluster.Boot("n1");
        Run(cluster, 10);
        Assert.All(
            cluster.Hosts, host => Assert.Equal(3, Assert.IsType<EpochState.Active>(host.View!.Epoch).Members.Count));
        Assert.Null(cluster["n1"].View!.Cib.Configuration.Property("lost-0"));
        Assert.Contains("restored", cluster.Timeline.Render(["n1", "n2", "n3"], 2000, width: 400), StringComparison.Ordinal);
    }

    [Fact]
    public void A_peer_that_reconnects_while_its_fencing_is_delayed_is_not_fenced()
    {
        using var cluster = Started(2, isEmbedded: true);
        var active = cluster.Hosts.First(one => one.Truth.Running.Contains("vip"));
        var idle = cluster.Hosts.First(one => one != active);
        cluster.Propose("n1", "drain", new CibChange.SetAttribute(idle.Name, "standby", "on", true, ""));
        Run(cluster, 10);
        var boots = active.Truth.Boots;
        cluster.KillDaemon(active.Name);
        Assert.True(cluster.Scheduler.RunUntil(() => !idle.View!.UnloggedFencing.IsEmpty, TimeSpan.FromSeconds(20)));

        // The engine reconnects, but the daemon is too slow to form an epoch within the delay.
        cluster.StartDaemon(active.Name);
        Assert.True(cluster.Scheduler.RunUntil(() => idle.View!.LinkMembers.Count == 2, TimeSpan.FromSeconds(1.9)));
        active.Daemon!.Pause();
        Run(cluster, 3);
        active.Daemon.Resume();
        Run(cluster, 30);
        Assert.Equal((true, boots), (active.Truth.IsPowered, active.Truth.Boots));
    }

    [Fact]
    public void A_daemon_that_restarts_alone_right_after_a_pause_stops_nothing()
    {
        using var cluster = Started(3, isEmbedded: true);
        var host = cluster.Hosts.First(one => one.Truth.Running.Contains("vip"));
        cluster.Propose("n1", "pause", new CibChange.SetProperty("maintenance-mode", "true", ""));
        Run(cluster, 1);
        cluster.Hosts.ToList().ForEach(one => cluster.KillDaemon(one.Name));
        cluster.StartDaemon(host.Name);
        Run(cluster, 60);
        Assert.Contains("vip", host.Truth.Running);
    }

    [Fact]
    public void A_daemon_without_quorum_shuts_down_although_its_log_has_pending_operations()
    {
        using var cluster = Started(2, isEmbedded: true, isQuick: true);
        foreach (var host in cluster.Hosts)
        {
            host.AgentFaults = new AgentFaults { Hanging = ["monitor queue"] };
        }

        cluster.Propose("n1", "probe", new CibChange.Cleanup("queue", null, ""));
        Run(cluster, 1);
        cluster.Propose("n1", "flush", new CibChange.SetProperty("any", "1", ""));
        Run(cluster, 1);
        cluster.PowerOff("n1");
        cluster.PowerOff("n2");
        cluster["n1"].AgentFaults = new AgentFaults { StopFailPercent = 100, Hanging = ["stop queue", "stop vip"] };
        cluster.Boot("n1");
        Run(cluster, 1);
        cluster.Leave("n1", keepsResources: false, TimeSpan.FromHours(1));
        Assert.True(cluster.Scheduler.RunUntil(() => cluster["n1"].Daemon is null, TimeSpan.FromSeconds(120)));
    }

    internal static List<string> Problems(int first, int count) =>
    [
        .. Partitioner.Create(Enumerable.Range(first, count), EnumerablePartitionerOptions.NoBuffering)
            .AsParallel().AsOrdered()
            .Select(seed => Run(seed, lines: 0) is { Length: > 0 } problem ? $"sim incident {seed}: {problem}" : "")
            .Where(problem => problem.Length > 0),
    ];

    /// <summary>Runs one seed. Returns its violation, or the last lines of its timeline if any are requested.</summary>
    internal static string Run(int seed, int lines)
    {
        if (seed % MembershipInterval == MembershipInterval - 1)
        {
            using var changes = new MembershipRun(seed, hasWideTimings: true).Run();
            return lines == 0 ? changes.Problem : changes.Explain(lines);
        }

        using var run = new AvailabilityRun(seed).Run();
        return lines == 0 ? run.Problem : run.Explain(lines);
    }

    private static SimulatedCluster Started(int nodes, bool isEmbedded, bool isQuick = false, int bootSeconds = 10)
    {
        var cluster = new SimulatedCluster(
            1, Scenario.Hosts(nodes), new Knobs { IsEmbedded = isEmbedded }, isQuick: isQuick)
        {
            BootTime = (TimeSpan.FromSeconds(bootSeconds), TimeSpan.FromSeconds(bootSeconds)),
        };
        cluster.Hosts.ToList().ForEach(host => cluster.Boot(host.Name));
        Run(cluster, 15);
        var configuration = Scenario.Configuration(new Random(1), nodes) with { Properties = [] };
        cluster.Propose("n1", "configuration", new CibChange.SetConfiguration(configuration, "", null, ""));
        Run(cluster, 15);
        return cluster;
    }

    private static void Run(SimulatedCluster cluster, int seconds)
    {
        cluster.Scheduler.RunUntil(() => cluster.World.Violation.Length > 0, TimeSpan.FromSeconds(seconds));
        Assert.Equal("", cluster.World.Violation);
    }
}
