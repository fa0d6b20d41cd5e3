using Ha.Actors.Coordination;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Tests.Node;

namespace Ha.Tests.Cluster;

/// <summary>A takeover on paper goes the whole way, so that all of it has run once.</summary>
public sealed class WarmUpFailoverTests
{
    [Fact]
    public async Task What_the_lost_node_may_run_is_fenced_looked_for_and_started_here()
    {
        await using var node = await TestNode.Start();
        var (view, text) = (node.View, Convert.ToHexString(CibCodec.Encode(node.View.Cib)));

        // The device, both resources: each is looked for here, started, and watched where it has a monitor.
        Assert.InRange(WarmUpFailover.Simulate(view, 100), 6, 20);
        Assert.Equal(text, Convert.ToHexString(CibCodec.Encode(node.View.Cib)));
        Assert.Empty(node.Proposed);
    }

    [Fact]
    public async Task A_node_that_is_alone_or_in_no_epoch_has_nobody_to_lose()
    {
        await using var node = await TestNode.Start();
        Assert.Equal(0, WarmUpFailover.Simulate(node.View with { Epoch = new EpochState.Active(3, ["n1"], "n1") }, 100));
        Assert.Equal(
            0, WarmUpFailover.Simulate(node.View with { Epoch = new EpochState.Inactive("no quorum", false, default) }, 100));
    }
}
