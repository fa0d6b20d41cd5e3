using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Tests.Health;

namespace Ha.Tests.Readiness;

/// <summary>A service of a pair whose port is blocked on its node, after a problem on the other one.</summary>
public sealed class EarlierBlockTests
{
    [Theory]
    [InlineData(false, "n1")] // It has been reached on n2 since, so the block on n1 may be gone.
    [InlineData(true, "n2")]
    public void It_tries_the_other_node_unless_it_has_just_come_from_there(bool isStillUnreachable, string target)
    {
        var world = new HealthWorld(HealthWorld.Pair);
        var blocked = ResourceReadiness.NotReady("blocked") with { IsStillUnreachable = true, IsFirstTried = true };
        Publish(world, "n1", blocked with { IsFromLastRun = true, IsStillUnreachable = isStillUnreachable });
        Publish(world, "n2", blocked with { MustLeave = true });
        Assert.Equal([target], world.Plan.Resources.Single(one => one.Id == "vip").Targets);
    }

    private static void Publish(HealthWorld world, string node, ResourceReadiness ofAddress) =>
        world.Apply(ResourceReadiness.Report.Store(
            node, ValueMap<ResourceReadiness>.Of([new("vip", ofAddress), new("web", ResourceReadiness.Ready)])));
}
