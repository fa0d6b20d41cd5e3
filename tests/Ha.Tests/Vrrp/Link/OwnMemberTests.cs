using System.Text;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Link;

/// <summary>A host stays the same member of its virtual routers when its name changes.</summary>
public sealed class OwnMemberTests
{
    [Theory]
    [InlineData("a { }, b { }", "b", "a", "b")]
    [InlineData("a { }", "renamed", "", "a")]
    [InlineData("a { address = 10.0.0.1 }, b { address = 10.0.0.2 }", "renamed", "a", "b")]
    [InlineData("a { }, b { }", "renamed", "b", "b")]
    [InlineData("a { }, b { }", "renamed", "c", "renamed")]
    public void The_member_is_found_by_name_address_or_earlier_use(
        string members, string hostName, string formerName, string expected)
    {
        var text = $"vrrp.routers.web {{ vrid = 51, interface = eth0, addresses = [\"10.0.0.100/24\"], members {{ {members} }} }}";
        var (section, _) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(text), isClusterFile: true);
        Assert.True(VrrpAddress.TryParse("10.0.0.2", out var own));

        Assert.Equal(
            expected, OwnMember.NameIn(section!, hostName, formerName, _ => [new InterfaceAddress(own, 24, false)]));
    }
}
