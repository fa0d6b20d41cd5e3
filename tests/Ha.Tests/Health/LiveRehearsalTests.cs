using Ha.Simulation.Rehearsal;

namespace Ha.Tests.Health;

/// <summary>A rehearsal that starts from a running cluster, in which the service www runs on n2.</summary>
public sealed class LiveRehearsalTests
{
    [Theory]
    [InlineData("pass 1", RehearsalFault.LoseNode, true)]
    [InlineData("attribute n1 standby on; attribute n3 standby on", RehearsalFault.LoseNode, false)]
    [InlineData("pass 1", RehearsalFault.LoseTwo, false)]
    public void The_loss_of_the_active_node_is_an_outage_unless_another_could_take_over(
        string commands, RehearsalFault fault, bool recovers)
    {
        var world = new HealthWorld("resources.web.op.monitor.interval = 1m");
        world.Do($"{commands}; settle");
        var subject = RehearsalSubject.Of(world.Cib.Configuration).From(world.Cib, world.Now);
        var seed = RehearsalSchedule.Seeds([fault], 50)
            .First(one => RehearsalSchedule.Of(subject, one) is { Nodes: ["n2", ..], Length.Ticks: 0 });
        var outcome = new RehearsalRun(subject, seed).Run();
        Assert.Equal(
            ["vip", "web"], outcome.Outages.Where(one => one.Down > TimeSpan.Zero).Select(one => one.Resource));
        Assert.Equal(recovers, outcome.IsRecovered);
    }
}
