using Ha.InformationBase.Model;
using Ha.Resources.Watchdog;
using Xunit.Sdk;

namespace Ha.Simulation.Tests;

/// <summary>At default settings, a host keeps its promise with a watchdog that resets as late as it can, also if the
/// daemon is killed just before that.</summary>
[Collection("one world at a time")]
public sealed class LateResetTests
{
    private static readonly TimeSpan s_timeout = WatchdogChecks.DefaultTimeout;
    private static readonly TimeSpan s_long = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("softdog", 35)]
    [InlineData("hpwdt", 36)]
    [InlineData("iTCO_wdt", 57)]
    public void A_hung_daemon_that_is_killed_at_the_last_moment_breaks_no_promise(string name, int promise)
    {
        var driver = WatchdogDriver.Of("", name);
        foreach (var hangsAfter in (int[])[0, 7, 13, 16])
        {
            using var scene = Serving(cluster => cluster.WatchdogDriver = driver);
            Assert.Equal(TimeSpan.FromSeconds(promise), PromiseOf(scene));
            var took = CutHangAndKill(scene, hangsAfter, driver.Latest(s_timeout));
            Assert.InRange(took, driver.Latest(s_timeout), TimeSpan.FromSeconds(promise));
        }
    }

    [Fact]
    public void The_checkers_find_a_reset_that_is_later_than_the_daemon_assumes()
    {
        using var scene = Serving(cluster => cluster.WatchdogDelay = WatchdogDriver.Tco.Latest);
        Assert.ThrowsAny<XunitException>(() => CutHangAndKill(scene, 7, WatchdogDriver.Tco.Latest(s_timeout)));
        Assert.Matches("^S[15]:", scene.Cluster.World.Violation);
    }

    [Fact]
    public void A_slow_restart_gets_no_host_reset_that_has_a_late_watchdog()
    {
        using var scene = Serving(cluster =>
            (cluster.WatchdogDriver, cluster.WatchdogDelay) = (WatchdogDriver.Tco, WatchdogDriver.Tco.Earliest));
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromSeconds(27));
        scene.Stays(() => scene.Where("web") == "n1", seconds: 20);
        Assert.Equal(TimeSpan.FromSeconds(57 + 80), PromiseOf(scene));
        scene.Stays(() => scene.Where("web") == "n1", seconds: 120);
        Assert.Equal(TimeSpan.FromSeconds(57), PromiseOf(scene));
    }

    [Fact]
    public void Nothing_relies_on_a_watchdog_that_may_not_reset()
    {
        using var scene = Serving(cluster => cluster.WatchdogDelay = _ => s_long);
        scene.Cluster.WatchdogDoubt = "it is strapped";
        foreach (var host in scene.Cluster.Hosts)
        {
            scene.Cluster.Leave(host.Name, keepsResources: true, TimeSpan.FromSeconds(2));
            scene.Stays(() => scene.Where("web") == "n1", seconds: 30);
        }

        Assert.Null(PromiseOf(scene));
        scene.Cluster.Pause("n1", s_long, withEngine: true);
        scene.Stays(() => scene.Where("web") == "n1", seconds: 180);
    }

    // Returns the time from the cut to the reset. The checkers fail the scene if the service starts elsewhere earlier.
    private static TimeSpan CutHangAndKill(Scene scene, int hangsAfter, TimeSpan untilReset)
    {
        var (cluster, cutAt) = (scene.Cluster, scene.Cluster.Scheduler.Now);
        cluster["n1"].AgentFaults = new Fakes.AgentFaults { StopDelay = s_long };
        cluster.Network.Split([1, 0, 0]);
        scene.Stays(() => cluster["n1"].Truth.IsPowered, hangsAfter);
        cluster.Pause("n1", s_long, withEngine: false);

        // The last feed was at most 3 s before the hang.
        cluster.Scheduler.After(untilReset - TimeSpan.FromSeconds(3), () => cluster.KillDaemon("n1"));
        scene.Until(() => !cluster["n1"].Truth.IsPowered);
        var took = cluster.Scheduler.Now - cutAt;
        scene.Until(() => scene.Where("web") is "n2" or "n3");
        return took;
    }

    private static TimeSpan? PromiseOf(Scene scene) => WatchdogPromise.Of(scene.Cib.Status.Find("n1"));

    private static Scene Serving(Action<SimulatedCluster> prepare)
    {
        var scene = new Scene(3, isEmbedded: true, s_timeout, lostAfter: LostAfterOption.Default, prepare: prepare);
        scene.Apply("""
            cluster.properties.fencing-watchdog-timeout = 20s
            resources.web { agent = "ocf:lab:a", op.monitor.interval = 1h, op.stop.timeout = 1h }
            constraints.location.home { rsc = web, node = n1, score = 100 }
            """);
        scene.Until(() => scene.Where("web") == "n1");
        scene.Stays(() => scene.Where("web") == "n1", seconds: 10);
        return scene;
    }
}
