using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

[Collection("one world at a time")]
public sealed class ReportingTests
{
    [Fact]
    public void A_dead_service_without_a_configured_monitor_is_not_reported_healthy() =>
        Assert.Equal("", OutageScenes.ServiceWithoutMonitorDies());

    [Fact]
    public void The_survivor_of_a_lost_majority_sends_an_alert() =>
        Assert.Equal("", OutageScenes.MajorityIsDestroyed());

    [Fact]
    public void A_restart_is_completed_although_the_coordinator_dies_during_it() => Assert.Equal("", OutageScenes.Run(
        cluster =>
        {
            var coordinator = cluster.Hosts.Single(host => host.View!.IsCoordinator).Name;
            cluster.Propose("n2", "restart", new CibChange.SetMeta("web", RestartRequests.Attribute, "true", ""));
            Assert.True(cluster.Scheduler.RunUntil(() => cluster.World.CountOf("web") == 0, TimeSpan.FromMinutes(1)));
            cluster.PowerOff(coordinator);
            Assert.True(cluster.Scheduler.RunUntil(() => cluster.World.CountOf("web") == 1, TimeSpan.FromMinutes(2)));
        }));
}
