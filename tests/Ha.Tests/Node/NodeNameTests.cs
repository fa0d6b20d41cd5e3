using System.Net;
using Ha.Daemon.Settings;
using Ha.Engine;

namespace Ha.Tests.Node;

/// <summary>A host finds its node without a name in node.conf, whatever its host name is.</summary>
public sealed class NodeNameTests
{
    private const string Corosync = """
        totem { cluster_name: shop }
        nodelist {
          node {
            name: n1.example.org
            ring0_addr: 10.0.0.1
          }
          # node { name: old ring0_addr: 10.0.0.2 }
          node {
            ring0_addr: 10.0.0.2
            name: n2
          }
          node {
            name: n3
          }
        }
        """;

    [Theory]
    [InlineData("n2", "n2", "10.0.0.2", "n2")]
    [InlineData("ip-10-0-0-2", "n2", "10.0.0.2", "n2")]
    [InlineData("n1", "n2", "10.0.0.2", "n2")]
    [InlineData("renamed", "", "10.0.0.2", "n2")]
    [InlineData("renamed", "n2", "10.0.0.99", "n2")]
    [InlineData("n2", "n1", "10.0.0.2", "n2")]
    [InlineData("n2", "", "10.0.0.99", "n2")]
    [InlineData("renamed", "n1", "10.0.0.2", "renamed")]
    [InlineData("removed", "removed", "10.0.0.3", "removed")]
    public void The_key_and_the_address_count_more_than_the_host_name(
        string hostName, string key, string address, string expected)
    {
        EngineNode[] nodes = [new(1, "n1", 1, [IPAddress.Parse("10.0.0.1")]), new(2, "n2", 1, [IPAddress.Parse("10.0.0.2")])];

        Assert.Equal(expected, NodeName.InNodeList(hostName, nodes, key.Equals, IPAddress.Parse(address).Equals));
    }

    [Theory]
    [InlineData("n2", "10.0.0.2", "n2")]
    [InlineData("n1", "", "n1.example.org")]
    [InlineData("renamed", "10.0.0.2", "n2")]
    [InlineData("renamed", "n3", "n3")]
    [InlineData("renamed", "10.0.0.99", "renamed")]
    public void With_corosync_the_entry_is_found_by_name_and_then_by_address(
        string hostName, string local, string expected) =>
        Assert.Equal(expected, NodeName.InCorosync(hostName, Corosync, local.Equals));
}
