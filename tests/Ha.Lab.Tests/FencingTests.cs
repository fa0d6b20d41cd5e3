namespace Ha.Lab.Tests;

/// <summary>Fence agents from the packages against devices that stop a host of the lab for real; the tool judges by the
/// host's first process.</summary>
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/fencing")]
public sealed class FencingTests
{
    private const string Devices = "board,redfish,strip,disk,dead,liar,cycle";

    [Theory, Requires(Need.FenceDevices)]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void Packaged_agents_stop_hosts_and_levels_go_on_where_one_fails(Engine engine)
    {
        var (code, output) = Lab.Tool("fencing", engine, "--device", Devices);
        Assert.True(code == 0, output);
        Assert.Equal(Devices.Split(',').Length, output.Split("ok ").Length - 1);
    }

    [Theory, Requires(Need.Fuse)]
    [InlineData(Engine.Embedded)]
    [InlineData(Engine.Corosync)]
    public void Without_any_device_a_lost_host_counts_as_dead_when_its_own_watchdog_has_had_its_time(Engine engine)
    {
        var (code, output) = Lab.Tool("watchdogs", engine);
        Assert.True(code == 0, output);
        Assert.Equal(3, output.Split("✔ ").Length - 1);
    }
}
