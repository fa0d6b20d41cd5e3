using Ha.Api.Views;

namespace Ha.Tests.Health;

/// <summary>The service www runs on n2.</summary>
public sealed class LossViewTests
{
    [Theory]
    [InlineData("", "pass 1", "n1", "www would keep running on n2.")]
    [InlineData("", "attribute n1 standby on", "n2", "www would fail over from n2 to n3.")]
    [InlineData("", "attribute n1 standby on; attribute n3 standby on", "n2", "www would be down.")]
    [InlineData("", "pass 1", "n1 n3", "www would be down. The remaining nodes would have no quorum.")]
    [InlineData("", "leave n3", "n1", "www would be down. The remaining nodes would have no quorum.")]
    [InlineData("", "pass 1", "n1 n2 n3", "www would be down. No node would remain.")]
    [InlineData("", "property maintenance-mode true", "n2", "www would be down.")]
    [InlineData("fencing.power.targets = [n1, n3]", "pass 1", "n2", "www would be down. No remaining node could fence n2")]
    [InlineData(HealthWorld.Pair, "pass 1", "n2", "www would fail over from n2 to n1.")]
    public void The_prediction_starts_from_the_present_state(string file, string commands, string lost, string expected)
    {
        var world = new HealthWorld(file);
        world.Do($"{commands}; settle");
        var service = Assert.Single(LossView.Of(world.Cib, lost.Split(' '), world.Now).Services);
        Assert.StartsWith(expected, service.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_fence_agent_that_is_not_installed_promises_no_failover_until_it_is_corrected()
    {
        var world = new HealthWorld(HealthWorld.Pair);
        string Prediction() => Assert.Single(LossView.Of(world.Cib, ["n2"], world.Now).Services).Text;
        world.Configure(HealthWorld.Pair + "fencing.power.agent = fence_typo");
        world.Do("answer start power on n1 missing; answer start power on n2 missing; settle");
        Assert.StartsWith("www would be down. No remaining node could fence n2", Prediction(), StringComparison.Ordinal);
        world.Configure(HealthWorld.Pair);
        world.Do("answer start power on n1 ok; answer start power on n2 ok; settle");
        Assert.Equal("www would fail over from n2 to n1.", Prediction());
        Assert.DoesNotContain(world.Cib.Status.Find("n1")!.Attributes.SelectMany(set => set.Values), one => one.Name.StartsWith("fail-count-", StringComparison.Ordinal));
    }
}
