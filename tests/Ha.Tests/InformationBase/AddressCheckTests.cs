using Ha.Daemon;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.InformationBase;

/// <summary>A virtual IP that is a node's own address is refused where the file alone shows it.</summary>
public sealed class AddressCheckTests
{
    [Theory]
    [InlineData("agent = \"ha:vip\", params { ip = \"10.0.0.12\" }", "10.0.0.12")]
    [InlineData("agent = \"ha:vip\", params { ip = \"fd00:0::b\" }", "fd00::b")]
    [InlineData("agent = \"ocf:heartbeat:IPaddr2\", params { ip = \"10.0.0.12\", cidr_netmask = 24 }", "10.0.0.12")]
    [InlineData("agent = \"ha:vip\", params { ip = \"10.0.0.100\" }", "")]
    [InlineData("agent = \"ocf:lab:web\", params { ip = \"10.0.0.12\" }", "")]
    public void The_address_of_a_node_is_no_virtual_ip(string resource, string expected)
    {
        var file = ClusterFileReader.ReadText($$"""
            cluster.name = x
            nodes { a { id = 1, addresses = [10.0.0.11, "fd00::a"] }, b { id = 2, addresses = ["10.0.0.12", "fd00::b"] } }
            resources { r { {{resource}} } }
            fencing { p { agent = fence_x, targets = [a, b] } }
            """, agents: BuiltInAgents.Catalog.Validation);
        var errors = file.Diagnostics.Where(item => item.Severity == Severity.Error).Select(item => item.Message);
        Assert.Equal(
            expected.Length == 0 ? [] : [$"'r': {expected} is the address of node b, and would be removed from that node when the resource moves"], errors);
    }
}
