using System.Net;
using System.Net.Sockets;
using Ha.Daemon.HostChecks;
using Ha.Resources.Network;
using Ha.Tests.Resources;

namespace Ha.Tests.Node;

public sealed class FirewalldTests
{
    private const string Rule = "rich rules: \n\trule ";

    [Theory]
    [InlineData("services: ssh", "", "public")]
    [InlineData("services: ssh ha", "", null)]
    [InlineData("services: site", "", null)]
    [InlineData("services: unreadable", "", null)]
    [InlineData("ports: 80/tcp 5490/udp", "", "public")]
    [InlineData("ports: 5400-5500/tcp", "", null)]
    [InlineData("target: ACCEPT", "", null)]
    [InlineData("protocols: tcp", "", null)]
    [InlineData(Rule + """family="ipv6" source address="fd88::/64" port port="5490" protocol="tcp" accept""", "", null)]
    [InlineData(Rule + """family="ipv6" source address="fd99::/64" port port="5490" protocol="tcp" accept""", "", "public")]
    [InlineData(Rule + """family="ipv4" service name="ha" accept""", "", "public")]
    [InlineData(Rule + """source ipset="nodes" service name="ha" accept limit value="9/s" """, "", null)]
    [InlineData(Rule + """port port="5490" protocol="tcp" reject""", "", "public")]
    [InlineData(Rule + """protocol value="vrrp" accept""", "", "public")]
    [InlineData(Rule + """family="ipv6" source address="fd88::12" accept""", "", null)]
    [InlineData("services: ha", "interfaces: eth0", "internal")]
    [InlineData("services: ha", "interfaces: eth1", null)]
    [InlineData("services: ha", "sources: 10.0.0.0/8 fd88::/64", "internal")]
    [InlineData("services: ssh", "sources: fd99::/64\n  services: ha", "public")]
    [InlineData("services: ssh", "sources: ipset:nodes\n  services: ha", null)]
    public async Task The_zone_that_blocks_a_port_is_named(string ofPublic, string ofInternal, string? expected)
    {
        var host = HostWith($"internal (active)\n  {ofInternal}\n\npublic (default, active)\n  {ofPublic}\n\ntrusted\n  target: ACCEPT\n");
        Assert.Equal(expected, await ZoneThatBlocks(host));
    }

    [Fact]
    public async Task An_older_firewalld_is_asked_for_its_default_zone()
    {
        var host = HostWith("drop\n  target: DROP\n\npublic\n  services: ha\n");
        host.Outputs["firewall-cmd --get-default-zone"] = "drop\n";
        Assert.Equal("drop", await ZoneThatBlocks(host));
    }

    [Fact]
    public async Task Nothing_is_blocked_without_firewalld() => Assert.Null(await ZoneThatBlocks(new FakeHost()));

    [Theory]
    [InlineData(SocketError.AccessDenied, true)]
    [InlineData(SocketError.HostUnreachable, true)]
    [InlineData(SocketError.ConnectionRefused, false)]
    public void A_rejected_connection_names_the_port(SocketError error, bool isNamed) => Assert.Equal(
        isNamed,
        FirewallAdvice.Explain(new SocketException((int)error), 5432)
            .Contains("'firewall-cmd --add-port=5432/tcp'", StringComparison.Ordinal));

    private static FakeHost HostWith(string zones) => new()
    {
        Outputs = { ["firewall-cmd --list-all-zones"] = zones },
        Files =
        {
            ["/usr/lib/firewalld/services/ssh.xml"] = """<service><port protocol="tcp" port="22"/></service>""",
            ["/usr/lib/firewalld/services/ha.xml"] = """<service><port protocol="tcp" port="5490"/></service>""",
            ["/etc/firewalld/services/site.xml"] = """<service><include service="ha"/></service>""",
        },
    };

    private static async Task<string?> ZoneThatBlocks(FakeHost host)
    {
        var firewall = await FirewalldInspection.Read(host, CancellationToken.None);
        firewall.InterfaceTo = _ => "eth0";
        return firewall.ZoneThatBlocks([IPAddress.Parse("fd88::12")], 5490);
    }
}
