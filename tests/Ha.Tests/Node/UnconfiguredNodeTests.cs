using Ha.Api;
using Ha.InformationBase.Model;
using Ha.Tests.Policy;

namespace Ha.Tests.Node;

/// <summary>The error for a member that the configuration does not have.</summary>
public sealed class UnconfiguredNodeTests
{
    [Theory]
    [InlineData(false, "n2", "n2 has joined the cluster, but the cluster has no configuration yet")]
    [InlineData(false, "n3", "n3 has been added, but has not joined")]
    [InlineData(false, "n4", "There is no node")]
    [InlineData(true, "n2", "n2 is joining the cluster")]
    [InlineData(true, "n3", "n3 has been added, but has not joined")]
    public void It_says_what_is_missing(bool isConfigured, string node, string expected)
    {
        var world = new PolicyWorld(0);
        if (isConfigured)
        {
            Assert.Equal("ok", world.Do("cluster", "cluster { name = t, properties.fencing-enabled = false }, nodes.n1.id = 1"));
        }

        world.Apply(new CibChange.SetProperty(MemberList.Option, "1 3; 1 n1 1 - 0 a; 2 n2 1 - 0 b; 3 n3 1 - 0 c", ""));
        world.Do("join n1 n2", "");
        Assert.StartsWith(expected, NameLookup.UnknownNode(world.Cib, node), StringComparison.Ordinal);
    }
}
