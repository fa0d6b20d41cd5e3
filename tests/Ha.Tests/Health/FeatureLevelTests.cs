using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

/// <summary>A cluster uses a feature only when all its members have it, and works while their releases
/// differ.</summary>
public sealed class FeatureLevelTests
{
    private readonly HealthWorld _world = new();

    public FeatureLevelTests() =>
        _world.Do("transient n1 #ha-feature-level 3; transient n2 #ha-feature-level 3; transient n3 #ha-completes-restarts true");

    [Theory]
    [InlineData("resources.a.check.command = [/a, \"secret://a\"]", 3, true)]
    [InlineData("resources.a.check.command = [/a, \"secret://a\"]", 4, false)]
    [InlineData("resources.a.meta.accept-local-state = true", 3, true)]
    [InlineData("rsc-defaults.accept-local-state = false", 3, true)]
    [InlineData("resources.a.meta.accept-local-state = true", 4, false)]
    [InlineData("resources.b { agent = \"ha:vip\", params.ip = 10.0.0.9/24 }", 4, true)]
    [InlineData("resources.b { agent = \"ha:vip\", params.ip = 10.0.0.9/24 }", 5, false)]
    [InlineData("resources.b { agent = \"ha:redis\", params.max_lag = 10S }", 4, true)]
    [InlineData("resources.b { agent = \"ha:redis\", params.max_lag = 10s }", 4, false)]
    [InlineData("resources.b { agent = \"ha:virtual-router\", params.virtual_mac = True }", 4, true)]
    public void A_new_setting_waits_until_all_nodes_are_upgraded(string setting, int level, bool isRefused)
    {
        _world.Do($"transient n1 #ha-feature-level 5; transient n2 #ha-feature-level 5; transient n3 #ha-feature-level {level}");
        var next = ClusterFileReader.ReadText($"resources.a.agent = \"systemd:a\"\n{setting}").Configuration!;
        var refusal = FeatureLevels.Refusal(
            new CibChange.SetConfiguration(next, "", null, ""), _world.Cib, _world.Cib with { Configuration = next });
        Assert.Equal(isRefused, refusal is not null);
    }

    [Fact]
    public void An_old_member_holds_the_level_back_even_while_it_is_offline()
    {
        Assert.Equal(2, Rise());
        Assert.StartsWith("n3 runs a version", RefusalOfOutageAlerts(), StringComparison.Ordinal);
        _world.Do("lose n3; settle");
        Assert.Equal(2, Rise());
        Assert.StartsWith("n3 is offline", RefusalOfOutageAlerts(), StringComparison.Ordinal);
        _world.Do("join n3; transient n3 #ha-feature-level 3");
        Assert.Equal(3, Rise());

        _world.Do("lose n3; settle");
        Assert.Null(RefusalOfOutageAlerts());
        _world.Do("join n3; transient n3 #ha-completes-restarts true");
        Assert.Equal(3, Rise());
        Assert.NotNull(RefusalOfOutageAlerts());
    }

    [Fact]
    public void Probes_are_batched_only_if_there_are_many_and_every_member_can_read_that()
    {
        _world.Do("transient n3 #ha-feature-level 3");
        Assert.Equal(3, Rise());
        Assert.False(FeatureLevels.MayBatchProbes(_world.Cib));

        _world.Configure(
            string.Concat(Enumerable.Range(0, 70).Select(at => $"resources.r{at}.agent = \"ocf:heartbeat:Dummy\"\n")));
        Assert.True(FeatureLevels.MayBatchProbes(_world.Cib));

        _world.Do("transient n3 #ha-feature-level 2");
        Assert.False(FeatureLevels.MayBatchProbes(_world.Cib));

        _world.Set(FeatureLevels.Option, "2");
        Assert.False(FeatureLevels.MayBatchProbes(_world.Cib));
    }

    [Fact]
    public void A_daemon_refuses_a_cluster_above_its_level()
    {
        _world.Set(FeatureLevels.Option, $"{FeatureLevels.Current}");
        Assert.Null(FeatureLevels.WhyTooNew(_world.Cib));
        _world.Set(FeatureLevels.Option, $"{FeatureLevels.Current + 1}");
        Assert.NotNull(FeatureLevels.WhyTooNew(_world.Cib));
    }

    [Theory]
    [InlineData("2", true, false)]
    [InlineData("1", false, false)]
    [InlineData("1", true, true)]
    public void An_action_that_a_coordinator_of_another_release_does_not_start_is_not_waited_for(
        string coordinatorVersion, bool isQuiet, bool isSettled)
    {
        _world.Do($"transient n1 #ha-version {coordinatorVersion}; transient n2 #ha-version 2");
        _world.Configure("resources.web.op.monitor.interval = 7s");
        Assert.Equal(isSettled, SettledRules.HasNothingToStart(_world.View with { Self = "n2" }, _world.Plan, isQuiet));
    }

    private int? Rise()
    {
        if (FeatureLevels.PendingRise(_world.View) is { } change)
        {
            _world.Apply(change);
        }

        return FeatureLevels.Of(_world.Cib);
    }

    private string? RefusalOfOutageAlerts()
    {
        var pager = new Alert { Id = "pager", Path = "", Events = [Alert.Outages] };
        var next = _world.Cib.Configuration with { Alerts = [pager] };
        return FeatureLevels.Refusal(
            new CibChange.SetConfiguration(next, "", null, ""), _world.Cib, _world.Cib with { Configuration = next });
    }
}
