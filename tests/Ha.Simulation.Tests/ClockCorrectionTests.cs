using Ha.InformationBase.Records;

namespace Ha.Simulation.Tests;

/// <summary>A correction of the cluster clock changes the results of date rules, and nothing else.</summary>
public sealed class ClockCorrectionTests
{
    private const long Day = 86_400;

    [Theory]
    [InlineData(365 * Day)]
    [InlineData(-365 * Day)]
    public void A_correction_disturbs_nothing_and_survives_a_restart_of_all_daemons(long error)
    {
        using var scene = new Scene(3);
        var (cluster, hosts) = (scene.Cluster, scene.Cluster.Hosts.ToList());
        string DateIn(long seconds) => $"{DateTimeOffset.FromUnixTimeSeconds(scene.Now + seconds):yyyy-MM-dd}";
        scene.Apply($$"""
            fencing.power.agent = fence_lab
            resources { web.agent = "ocf:lab:a", dated.agent = "ocf:lab:b" }
            resources.web.meta.resource-stickiness = 100
            constraints.location.closed {
              rsc = dated
              rule { score = "-INFINITY", expressions = [{ start = "{{DateIn(-2 * Day)}}", end = "{{DateIn(2 * Day)}}" }] }
            }
            """);
        scene.Until(() => scene.Where("web").Length > 0);
        var home = scene.Where("web");
        hosts.ForEach(host => cluster.JumpClock(host.Name, TimeSpan.FromSeconds(error)));
        scene.Stays(() => scene.Where("dated").Length == 0, seconds: 10);

        // A jump would end this daemon's grace period, and get its host fenced.
        var restarting = hosts.Last(host => host.Name != home).Name;
        cluster.KillDaemon(restarting);
        scene.Commit(ClockCorrection.Store(error, ""));
        cluster.StartDaemon(restarting);
        scene.Stays(() => scene.Where("web") == home);
        AssertCorrected(scene, error);

        hosts.ForEach(host => cluster.KillDaemon(host.Name));
        hosts.ForEach(host => cluster.StartDaemon(host.Name));
        scene.Stays(() => scene.Where("web") == home);
        AssertCorrected(scene, error);
    }

    private static void AssertCorrected(Scene scene, long error)
    {
        var wall = scene.Cluster.Scheduler.WallClock.ToUnixTimeSeconds() + error;
        Assert.InRange(ClockCorrection.ToCalendar(scene.Cib, scene.Now), wall - 3, wall + 3);
        Assert.NotEmpty(scene.Where("dated"));
        Assert.Empty(scene.Cib.Status.Fencing);
    }
}
