using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Tests.Policy;

namespace Ha.Tests.Fencing;

/// <summary>A fence device that stops answering is noticed before it is needed.</summary>
public sealed class DeviceMonitorTests
{
    private const string Base = """
        cluster.name = t
        nodes { n1.id = 1, n2.id = 2 }
        fencing.power { agent = fence_lab, targets = [n1, n2] }

        """;

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("", "60 on-fail=restart")]
    [InlineData("fencing.power.op.start.timeout = 120s", "60 on-fail=restart timeout=2m")]
    [InlineData("fencing.power.op.monitor.enabled = false", "")]
    public void A_device_gets_a_default_monitor(string more, string expected)
    {
        var written = ClusterFileReader.ReadText(Base + more).Configuration!;
        var stored = DefaultMonitors.AddTo(written);
        var added = ((Primitive)stored.Resources[0]).Operations.Where(DefaultMonitors.IsDefault).Select(monitor =>
            $"{monitor.Interval.TotalSeconds} {string.Join(' ', monitor.Attributes.Select(pair => $"{pair.Key}={pair.Value}"))}");
        Assert.Equal(expected, string.Concat(added));
        Assert.Empty(ConfigurationDiff.Of(stored, written));
    }

    [Theory]
    [InlineData("stonith", 60, null, OcfExit.Degraded)]
    [InlineData("stonith", 60, "restart", OcfExit.Degraded)]
    [InlineData("stonith", 60, "stop", OcfExit.Failed)]
    [InlineData("stonith", 0, null, OcfExit.Failed)]
    [InlineData("ocf", 60, null, OcfExit.Failed)]
    public void Only_a_failed_monitor_of_a_device_counts_as_degraded(string kind, int seconds, string? onFail, int code)
    {
        var intent = new OperationIntent
        {
            Node = "n1",
            ResourceId = "power",
            Agent = new AgentName(kind, null, "fence_lab"),
            Entry = new HistoryEntry { Id = "", Operation = "monitor", Interval = TimeSpan.FromSeconds(seconds) },
            Timeout = TimeSpan.FromSeconds(20),
            Meta = onFail is null ? default : ValueMap<string>.Empty.SetItem("on_fail", onFail),
        };
        var failed = new AgentResult(OperationStatus.Done, OcfExit.Failed, "no route", TimeSpan.Zero);
        Assert.Equal(code, DeviceMonitorRules.Adapt(intent, failed).ExitCode);
    }

    [Fact]
    public void A_degraded_device_is_not_restarted_and_its_state_clears()
    {
        Do("join n1 n2", "settle");
        Assert.Equal("HEALTHY", State());
        Assert.Equal("nothing to do", Do("pass 60", "answer monitor power on n1 rc 190 dead", "monitor power on n1", "settle"));
        Assert.Equal("DEGRADED", State());
        Assert.Equal("nothing to do", Do("pass 60", "answer monitor power on n1 ok", "monitor power on n1", "settle"));
        Assert.Equal("HEALTHY", State());
    }

    [Theory]
    [InlineData("", "nothing to do")]
    [InlineData("rsc-defaults.failure-timeout = 10m", "forget failures of power n1")]
    public void A_device_that_started_nowhere_is_tried_again_after_a_pause(string more, string later)
    {
        Assert.Equal("ok", _world.Do("cluster", Base + more));
        Do("answer start power on n1 rc 1", "answer start power on n2 rc 1", "join n1 n2", "settle");
        Assert.Equal("nothing to do", Do("answer start power on n2 ok", "pass 290", "settle"));
        Assert.Equal("DEGRADED", State());
        Assert.Empty(FencingFacts.ForbiddenDevices(_world.Cib, "n1", _world.Now));
        Assert.Contains("start power n2", Do("pass 20", "settle"), StringComparison.Ordinal);
        Assert.Equal("HEALTHY", State());

        // The device stays where it works.
        Assert.Equal(later, Do("pass 1000", "settle"));
    }

    private string Do(params string[] commands)
    {
        if (_world.Cib.Configuration.Resources.IsEmpty)
        {
            Assert.Equal("ok", _world.Do("cluster", Base));
        }

        return commands.Select(command => _world.Do(command, "")).ToList()[^1];
    }

    private string State()
    {
        var view = new ReplicaView("n1", _world.Cib, new EpochState.Active(1, ["n1", "n2"], "n1"), 9, ["n1", "n2"]);
        return StatusView.Of(view, PolicyEngine.Plan(_world.Cib, _world.Now), _world.Now).State;
    }
}
