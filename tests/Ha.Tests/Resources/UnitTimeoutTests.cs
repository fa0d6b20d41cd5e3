using Ha.Daemon.HostChecks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Dbus;

namespace Ha.Tests.Resources;

/// <summary>Operations on a systemd unit take their timeouts from the unit unless they are configured.</summary>
public sealed class UnitTimeoutTests
{
    private const string Base = "cluster.name = t\nnodes.n1.id = 1\nresources.db.agent = \"systemd:db\"\n";

    [Theory]
    [InlineData("simple", "TimeoutStartUSec", 900_000_000ul, 910)]
    [InlineData("simple", "TimeoutStartUSec", ulong.MaxValue, 3610)]
    [InlineData("oneshot", "TimeoutStartUSec", ulong.MaxValue, 0)]
    [InlineData("ext4", "TimeoutUSec", 90_000_000ul, 100)]
    [InlineData("simple", "TimeoutStopUSec", 90_000_000ul, 0)]
    public void A_start_outlasts_the_timeout_of_its_unit(string type, string property, ulong microseconds, int seconds)
    {
        var timeouts = UnitTimeouts.Of(
            new() { ["Type"] = DbusValue.Of(type), [property] = new DbusValue.Number('t', microseconds) });
        Assert.Equal(TimeSpan.FromSeconds(seconds), timeouts.NeededFor("start"));
    }

    [Theory]
    [InlineData("", null, false)]
    [InlineData("resources.db.op.stop.on-fail = block", null, false)]
    [InlineData("resources.db.op.stop.timeout = 100s", "100s", true)]
    [InlineData("resources.db.op.stop.timeout = 310s", "310s", false)]
    [InlineData("op-defaults.timeout = 100s", "100s", true)]
    [InlineData("op-defaults.timeout = 100s, resources.db.op.stop.timeout = 310s", "310s", false)]
    public void A_configured_timeout_that_is_shorter_than_the_units_gets_a_warning(
        string more, string? configured, bool isWarned)
    {
        var stored = DefaultMonitors.AddTo(ClusterFileReader.ReadText(Base + more).Configuration!, _ => null);
        var primitive = (Primitive)stored.Resources[0];
        var unit = new AgentDescription.Known(new AgentMetadata { Agent = primitive.Agent! })
        {
            UnitTimeouts = new UnitTimeouts(TimeSpan.FromSeconds(90), TimeSpan.FromSeconds(300)),
        };
        Assert.Equal(configured, DefaultTimeouts.Configured(stored, "db:0", "stop")?.Value);
        Assert.Equal(isWarned ? 1 : 0, AgentInspection.CheckUnitTimeouts(stored, primitive, unit).Count);
    }
}
