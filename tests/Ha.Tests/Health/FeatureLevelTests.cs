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
        _world.Do("transient n1 #ha-feature-level 5; transient n2 #ha-feature-level 5; transient n3 #ha-feature-level 4");

    [Theory]
    [InlineData("resources.b { agent = \"ha:vip\", params.ip = 10.0.0.9/24 }", 4, true)]
    [InlineData("resources.b { agent = \"ha:vip\", params.ip = 10.0.0.9/24 }", 5, false)]
    [InlineData("resources.b { agent = \"ha:redis\", params.max_lag = 10S }", 4, true)]
    [InlineData("resources.b { agent = \"ha:redis\", params.max_lag = 10s }", 4, false)]
    [InlineData("resources.b { agent = \"ha:virtual-router\", params.virtual_mac = True }", 4, true)]
    public void A_new_setting_waits_until_all_nodes_are_upgraded(string setting, int level, bool isRefused)
    {
        _world.Do($"transient n3 #ha-feature-level {level}");
        var next = ClusterFileReader.ReadText($"resources.a.agent = \"systemd:a\"\n{setting}").Configuration!;
        var refusal = FeatureLevels.Refusal(
            new CibChange.SetConfiguration(next, "", null, ""), _world.Cib, _world.Cib with { Configuration = next });
        Assert.Equal(isRefused, refusal is not null);
    }

    [Fact]
    public void An_old_member_holds_the_level_back_even_while_it_is_offline()
    {
        Assert.Equal(4, Rise());
        Assert.StartsWith("n3 runs a version", RefusalOfPrefix(), StringComparison.Ordinal);
        _world.Do("lose n3; settle");
        Assert.Equal(4, Rise());
        Assert.StartsWith("n3 is offline", RefusalOfPrefix(), StringComparison.Ordinal);
        _world.Do("join n3; transient n3 #ha-feature-level 5");
        Assert.Equal(5, Rise());

        _world.Do("lose n3; settle");
        Assert.Null(RefusalOfPrefix());
    }

    [Fact]
    public void Probes_are_batched_only_if_there_are_many()
    {
        Assert.False(FeatureLevels.MayBatchProbes(_world.Cib));
        _world.Configure(
            string.Concat(Enumerable.Range(0, 70).Select(at => $"resources.r{at}.agent = \"ocf:heartbeat:Dummy\"\n")));
        Assert.True(FeatureLevels.MayBatchProbes(_world.Cib));
    }

    [Fact]
    public void A_daemon_refuses_a_cluster_above_its_level()
    {
        _world.Set(FeatureLevels.Option, $"{FeatureLevels.Current}");
        Assert.Null(FeatureLevels.WhyIncompatible(_world.View));
        _world.Set(FeatureLevels.Option, $"{FeatureLevels.Current + 1}");
        Assert.NotNull(FeatureLevels.WhyIncompatible(_world.View));
    }

    [Theory]
    [InlineData("3", "1.0.0"), InlineData("-", "0.1.0")]
    public void A_daemon_refuses_to_run_beside_a_release_before_1_1(string level, string version)
    {
        _world.Set(FeatureLevels.Option, level == "-" ? null : level);
        Assert.Null(FeatureLevels.WhyIncompatible(_world.View));
        _world.Do($"transient n3 #ha-feature-level {level}; transient n3 #ha-version {version}");
        Assert.StartsWith(
            $"n3 runs ha {version}, and this version can run only beside 1.1",
            FeatureLevels.WhyIncompatible(_world.View), StringComparison.Ordinal);
        _world.HasQuorum = false;
        Assert.Null(FeatureLevels.WhyIncompatible(_world.View));
    }

    [Fact]
    public void An_old_cluster_that_was_upgraded_while_stopped_locks_out_a_node_that_missed_the_upgrade()
    {
        _world.Set(FeatureLevels.Option, "3");
        _world.Do("transient n3 #ha-feature-level 3; lose n3; settle");
        Assert.Null(FeatureLevels.WhyIncompatible(_world.View));
        Assert.Equal(FeatureLevels.Oldest, Rise());
        _world.Do("join n3; transient n3 #ha-feature-level 3");
        Assert.Null(FeatureLevels.WhyIncompatible(_world.View));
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

    private string? RefusalOfPrefix()
    {
        var next = new HealthWorld("resources.vip.params.ip = 10.0.0.100/24").Cib.Configuration;
        return FeatureLevels.Refusal(
            new CibChange.SetConfiguration(next, "", null, ""), _world.Cib, _world.Cib with { Configuration = next });
    }
}
