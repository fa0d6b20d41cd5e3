using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>A daemon that restarts slowly gets no host reset, up to a limit, and the other nodes wait for that
/// limit.</summary>
[Collection("one world at a time")]
public sealed class SlowRestartTests
{
    private const string Device = "fencing.power.agent = fence_lab\n";
    private const string Watchdogs = "cluster.properties.fencing-watchdog-timeout = -1\n";

    private static readonly TimeSpan s_watchdog = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_slowStart = TimeSpan.FromSeconds(28);

    [Theory]
    [InlineData(Watchdogs, true)]
    [InlineData(Watchdogs, false)]
    [InlineData(Device, true)]
    public void A_start_that_outlasts_the_watchdog_and_its_promise_stops_nothing(string fencing, bool isEmbedded)
    {
        using var scene = Serving(fencing, isEmbedded);
        var promise = PromiseOf(scene);
        for (var round = 0; round < 2; round++)
        {
            scene.Cluster.Leave("n1", keepsResources: true, s_slowStart);
            scene.Stays(() => scene.Where("web") == "n1", seconds: 120);
            Assert.Equal(promise, PromiseOf(scene));
        }

        Assert.Empty(scene.Cib.Status.Fencing);
    }

    [Fact]
    public void All_daemons_can_restart_slowly_at_once()
    {
        using var scene = Serving(Watchdogs, isEmbedded: true);
        foreach (var host in scene.Cluster.Hosts)
        {
            scene.Cluster.Leave(host.Name, keepsResources: true, s_slowStart);
        }

        scene.Stays(() => scene.Where("web") == "n1", seconds: 120);
        Assert.Empty(scene.Cib.Status.Fencing);
    }

    [Fact]
    public void A_daemon_that_never_returns_gets_its_host_reset_and_its_service_moves()
    {
        using var scene = Serving(Watchdogs, isEmbedded: true);
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromHours(1));
        scene.Stays(() => scene.Cluster["n1"].Truth.IsPowered, seconds: 29);
        scene.Until(() => !scene.Cluster["n1"].Truth.IsPowered, seconds: 5);
        scene.Until(() => scene.Where("web").Length > 0);
    }

    // The checkers fail the scene if the service starts elsewhere before the reset.
    [Theory]
    [InlineData(0)]
    [InlineData(20)]
    [InlineData(400)]
    [InlineData(2000)]
    public void A_host_that_is_cut_off_during_the_restart_is_reset_before_its_service_moves(int milliseconds)
    {
        using var scene = Serving(Watchdogs, isEmbedded: true);
        scene.Cluster.Leave("n1", keepsResources: true, TimeSpan.FromHours(1));
        scene.Cluster.Scheduler.RunFor(TimeSpan.FromMilliseconds(milliseconds));
        scene.Cluster.Network.Split([1, 0, 0]);
        scene.Until(() => scene.Where("web") is "n2" or "n3");
    }

    private static TimeSpan? PromiseOf(Scene scene) => WatchdogPromise.Of(scene.Cib.Status.Find("n1"));

    private static Scene Serving(string fencing, bool isEmbedded)
    {
        var scene = new Scene(3, isEmbedded, s_watchdog, lostAfter: TimeSpan.FromSeconds(8));
        scene.Apply($$"""
            {{fencing}}
            resources.web { agent = "ocf:lab:a", op.monitor.interval = 10s }
            constraints.location.home { rsc = web, node = n1, score = 100 }
            """);
        scene.Until(() => scene.Where("web") == "n1");
        scene.Stays(() => scene.Where("web") == "n1", seconds: 10);
        return scene;
    }
}
