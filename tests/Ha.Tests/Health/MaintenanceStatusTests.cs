namespace Ha.Tests.Health;

/// <summary>What the status says in maintenance mode, as during a takeover.</summary>
public sealed class MaintenanceStatusTests
{
    [Fact]
    public void A_resource_is_down_only_once_its_probes_have_not_found_it()
    {
        var world = new HealthWorld();
        world.Set("maintenance-mode", "true");
        world.Configure("resources.old.agent = \"ocf:lab:web\"");
        world.Do("begin");
        Assert.DoesNotContain(world.Status.Conditions!, one => one.Code == "resource-down");
        world.Do("settle");
        Assert.Contains(world.Status.Conditions!, one => one.Code == "resource-down");
        Assert.DoesNotContain(
            world.Status.Conditions!, one => one.Text.Contains("is banned", StringComparison.Ordinal));
    }
}
