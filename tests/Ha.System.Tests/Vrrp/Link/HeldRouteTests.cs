using Ha.Resources.Linux.Rtnetlink;
using Ha.Tests.Resources;
using Ha.Vrrp.Config.Routes;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Link;

/// <summary>Routes and rules of a virtual router: their words, and what the kernel makes of them.</summary>
public sealed class HeldRouteTests
{
    private const string Ip = "/usr/bin/ip";

    // What `ip route add` and `ip rule add` would make of the same words.
    private static readonly (string Text, string Shown)[] s_routes =
    [
        ("10.1.0.0/16 via 10.66.0.254", "10.1.0.0/16 via 10.66.0.254 dev v0 proto 112"),
        ("src 10.66.0.2 to 10.2.0.0/16 via 10.66.0.254 dev v0 metric 7", "10.2.0.0/16 via 10.66.0.254 dev v0 proto 112 src 10.66.0.2 metric 7"),
        ("10.3.0.0/16 dev v0 mtu lock 1400 advmss 1300", "10.3.0.0/16 dev v0 proto 112 scope link mtu lock 1400 advmss 1300"),
        ("10.4.0.0/16 gw 10.66.0.253 or 10.66.0.254 weight 3",
            "10.4.0.0/16 proto 112 nexthop via 10.66.0.253 dev v0 weight 1 nexthop via 10.66.0.254 dev v0 weight 3"),
        ("blackhole 10.5.0.0/16", "blackhole 10.5.0.0/16 proto 112"),
        ("default via 10.66.0.254 table 300", "default via 10.66.0.254 dev v0 table 300 proto 112"),
        ("10.6.0.0/16 tos 0x10 via 172.31.0.1 dev v0 onlink", "10.6.0.0/16 tos 0x10 via 172.31.0.1 dev v0 proto 112 onlink"),
        ("2001:db8:5::/48 via fe80::9 dev v0", "2001:db8:5::/48 via fe80::9 dev v0 proto 112 metric 1024 pref medium"),
    ];

    private static readonly (string Text, string Shown)[] s_rules =
    [
        ("from 10.66.0.0/24 table 300 priority 90", "90: from 10.66.0.0/24 lookup 300 proto 112"),
        ("not to 10.7.0.0/16 iif v0 fwmark 0x18/0xff table 301 pref 91", "91: not from all to 10.7.0.0/16 fwmark 0x18/0xff iif v0 lookup 301 proto 112"),
        ("from 10.8.0.0/16 blackhole pref 94", "94: from 10.8.0.0/16 blackhole proto 112"),
        ("ipproto tcp dport 80-90 sport 1024 uidrange 5-9 table main suppress_prefixlength 0 pref 92",
            "92: from all uidrange 5-9 ipproto tcp sport 1024 dport 80-90 lookup main suppress_prefixlength 0 proto 112"),
        ("from 2001:db8::/32 table 7 pref 93", "93: from 2001:db8::/32 lookup 7 proto 112"),
    ];

    [Fact, Requires(Need.Namespaces)]
    public Task The_kernel_has_them_as_ip_would_set_them_and_only_ours_go_away() =>
        OwnNamespace.Run($"{typeof(HeldRouteTests).FullName}.{nameof(Inside_routes_and_rules_come_and_go)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_routes_and_rules_come_and_go()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        await OwnNamespace.Say(Ip, "route", "add", "10.1.0.0/16", "via", "10.66.0.9");
        var before = await Shown();
        using var kernel = new NetlinkSocket();
        var held = HeldRoute.AllOf(Settings());
        Assert.All(held, route => Assert.Equal(0, route.Set(kernel)));
        var with = await Shown();
        Assert.All(s_routes.Concat(s_rules), one => Assert.Contains(one.Shown, with));

        // Once more changes nothing, however often.
        Assert.All(held, route => Assert.Equal(0, route.Set(kernel)));
        Assert.Equal(with, await Shown());
        Assert.All(held, route => Assert.Equal(0, route.Remove(kernel)));
        Assert.All(held, route => Assert.Equal(0, route.Remove(kernel)));
        Assert.Equal(before, await Shown());
    }

    [Theory]
    [InlineData("10.1.0.0/16", "a gateway (via) or an interface (dev) is required")]
    [InlineData("via 10.0.0.1", "the destination is missing; write a route such as 10.1.0.0/16 via 192.0.2.1")]
    [InlineData("10.1.0.1/16 via 10.0.0.1", "'10.1.0.1/16' has host bits set; use the network address 10.1.0.0/16")]
    [InlineData("10.1.0.0/33 via 10.0.0.1", "'10.1.0.0/33' has an invalid prefix length; use 0 to 32 after the /")]
    [InlineData("10.1/16 via 10.0.0.1", "'10.1/16' is neither a network, such as 10.1.0.0/16, nor a supported keyword")]
    [InlineData("10.1.0.0/16 via fe80::1", "IPv4 and IPv6 addresses cannot be mixed")]
    [InlineData("10.1.0.0/16 via", "'via' needs a value")]
    [InlineData("10.1.0.0/16 dev eth0 metric x", "'x' after 'metric' is not a number from 0 to 4294967295")]
    [InlineData("10.1.0.0/16 dev eth0 vrf blue", "'vrf' is not a supported keyword")]
    [InlineData("10.1.0.0/16 dev eth0 scope far", "'far' is not a valid scope; use one of global, site, link, host, nowhere")]
    public void What_is_no_route_is_said(string text, string problem) =>
        Assert.Equal((null, problem), RouteText.Read(text));

    [Theory]
    [InlineData("from 10.0.0.0/8", "the routing table is missing; write a rule such as from 192.0.2.0/24 table 100")]
    [InlineData("from 10.0.0./8 table 1", "'10.0.0./8' is neither a network, such as 10.1.0.0/16, nor a supported keyword")]
    [InlineData("from 10.0.0.0/8 table 1 l3mdev", "'l3mdev' is not a supported keyword")]
    [InlineData("dport 90-80 table 1", "'90-80' after 'dport' is not a number or a range such as 10-20, with values from 0 to 65535")]
    public void What_is_no_rule_is_said(string text, string problem) =>
        Assert.Equal((null, problem), RuleText.Read(text));

    private static async Task<IReadOnlyList<string>> Shown() =>
    [
        .. (await OwnNamespace.Say(Ip, "route", "show", "table", "all")).Replace("\n\t", " ", StringComparison.Ordinal)
            .Split('\n').Concat((await OwnNamespace.Say(Ip, "rule")).Split('\n'))
            .Concat((await OwnNamespace.Say(Ip, "-6", "rule")).Split('\n'))
            .Concat((await OwnNamespace.Say(Ip, "-6", "route")).Split('\n'))

            // The kernel adds these whenever duplicate address detection ends.
            .Where(line => !line.StartsWith("local fe80:", StringComparison.Ordinal))
            .Select(line => string.Join(' ', line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))),
    ];

    private static VirtualRouterSettings Settings() => new()
    {
        Id = "V",
        Vrid = 5,
        Interface = "v0",
        Addresses = [],
        Routes = [.. s_routes.Select(one => RouteText.Read(one.Text).Route!)],
        Rules = [.. s_rules.Select(one => RuleText.Read(one.Text).Rule!)],
    };
}
