using System.Text;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config;

namespace Ha.Tests.Vrrp.Link;

/// <summary>A file of virtual routers on a host: what it becomes, and one clear error for each mistake.</summary>
public sealed class VrrpFileTests
{
    private const string Right =
        "vrid = 51, interface = eth0, addresses = [\"10.0.0.100/24\"], members { a { priority = 200 }, b { } }";

    [Theory]
    [InlineData("vrid = 0", "vrrp.routers.web.vrid is '0', which is out of range; use a number from 1 to 255")]
    [InlineData("vrid = 256", "vrrp.routers.web.vrid is '256', which is out of range; use a number from 1 to 255")]
    [InlineData(
        "version = 2, advertise-interval = 100ms",
        "vrrp.routers.web.advertise-interval is '100ms', but VRRP version 2 supports only whole seconds from 1s to 255s; change the interval, or set version = 3")]
    [InlineData(
        "advertise-interval = 15ms",
        "vrrp.routers.web.advertise-interval is '15ms', but VRRP version 3 supports only multiples of 10ms, up to 40950ms")]
    [InlineData(
        "version = 2, password = longer-than-8",
        "vrrp.routers.web.password is longer than 8 bytes; shorten the password on all members of the virtual router")]
    [InlineData("password = x", "vrrp.routers.web has a password, which VRRP version 3 does not support; set version = 2, or replace 'password' with the setting 'key' (a shared key that signs advertisements)")]
    [InlineData("key = short", "vrrp.routers.web.key is shorter than 16 bytes; use a long random string as the key")]
    [InlineData("peers = [10.0.0.9]", "vrrp.routers.web has peers, but its transport is multicast; set transport = unicast")]
    [InlineData("notify = [tell]", "vrrp.routers.web.notify starts with 'tell', which is not an absolute path; use the program's absolute path")]
    [InlineData("members.a.priority = 300", "vrrp.routers.web.members.a.priority is '300', which is out of range; use a number from 1 to 255")]
    [InlineData("down-after = 1", "vrrp.routers.web.down-after is '1', which is out of range; use a number from 2 to 255")]
    [InlineData("prioritty = 5", "unknown key prioritty in vrrp.routers.web")]
    [InlineData("track.checks = [none]", "vrrp.routers.web.track.checks: there is no check 'none'")]
    public void A_mistake_in_the_text_is_one_error_with_its_place(string more, string expected)
    {
        var (section, diagnostics) = VrrpReader.ReadFile(
            "f", Encoding.UTF8.GetBytes($"vrrp.routers.web {{ {Right} }}\nvrrp.routers.web {{ {more} }}"));
        Assert.Null(section);
        var error = Assert.Single(diagnostics);
        Assert.Equal(2, error.At.Line);
        Assert.StartsWith(expected, $"{error.Message}; {error.Fix}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("addresses = [nonsense]", "'nonsense' is not a valid host address")]
    [InlineData("addresses = [\"10.0.0.100/33\"]", "'10.0.0.100/33' has an invalid prefix length; use 1 to 32")]
    [InlineData("addresses = [\"224.0.0.18/24\"]", "'224.0.0.18/24' is not a valid host address")]
    [InlineData("addresses = [\"10.0.0.100/24\", \"10.0.0.100/24\"]", "10.0.0.100 is listed twice; remove one")]
    [InlineData("addresses = [\"10.0.0.100/24 eth1\"]", "'10.0.0.100/24 eth1' is not a valid address")]
    [InlineData("addresses = [\"2001:db8::1/64\"]", "the first IPv6 address of router 'web' must be link-local")]
    [InlineData("version = 2, addresses = [\"fe80::9/64\"]", "router 'web' has IPv6 addresses, which VRRP version 2 does not support")]
    [InlineData("members.a.priority = 255", "eth0 does not have 10.0.0.100 as a permanent address; use a priority of 254 or less")]
    [InlineData("addresses = [\"10.0.0.1/24\"]", "10.0.0.1 is a permanent address of this host on eth0 and cannot fail over")]
    [InlineData("interface = none0", "interface none0 does not exist on this host")]
    [InlineData("interface = \"../x\"", "'../x' is not a valid interface name")]
    [InlineData("transport = unicast, members.b.address = x", "member 'a' of router 'web' must set 'address'")]
    [InlineData("members = null, members.c { }", "this host ('a') is not a member of any virtual router")]
    public void A_mistake_that_only_this_host_can_see_says_what_and_where(string more, string expected)
    {
        var (plan, mistakes) = Plan($"vrrp.routers.web {{ {Right} }}\nvrrp.routers.web {{ {more} }}");
        Assert.Null(plan);
        Assert.Contains(mistakes, mistake => mistake.Contains(expected, StringComparison.Ordinal));
    }

    [Fact]
    public void An_address_may_bring_its_own_network()
    {
        var (plan, mistakes) = Plan($"vrrp.routers.web {{ {Right} }}\nvrrp.routers.web.addresses = [\"172.16.5.1/24\"]");
        Assert.True(plan is not null, string.Join('\n', mistakes));
        Assert.Equal("172.16.5.1", plan.Routers[0].Settings.Advertised[0].ToString());
    }

    [Theory]
    [InlineData("weight = -20", "does not cause a failover")]
    [InlineData("on-fail = fault", "")]
    public void Who_does_not_preempt_is_told_that_weights_move_nothing(string check, string warning)
    {
        var (_, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(
            $"vrrp.routers.web {{ {Right}, preempt = false, track.checks = [c] }}\n"
            + $"vrrp.checks.c {{ command = [/bin/true], {check} }}"));
        Assert.Equal(warning.Length > 0 ? 1 : 0, diagnostics.Count);
        Assert.All(diagnostics, one => Assert.Contains(warning, one.Message, StringComparison.Ordinal));
    }

    [Fact]
    public void Two_routers_with_one_number_on_one_interface_are_refused()
    {
        var (_, mistakes) = Plan($"vrrp.routers.web {{ {Right} }}\nvrrp.routers.other {{ {Right} }}");
        Assert.Contains("both use VRID 51 on eth0", Assert.Single(mistakes), StringComparison.Ordinal);
    }

    [Fact]
    public void A_router_of_both_families_is_two_with_one_number()
    {
        var (plan, _) = Plan(
            $"vrrp.routers.web {{ {Right} }}\nvrrp.routers.web.addresses = [\"10.0.0.100/24\", \"fe80::100/64\", \"10.0.0.101/24 dev eth1\"]");
        Assert.Equal(
            ["web: 10.0.0.100 10.0.0.101", "web-ipv6: fe80::100"],
            plan!.Routers.Select(router => $"{router.Settings.Id}: {string.Join(' ', router.Settings.Advertised)}"));
        Assert.Equal("eth1", plan.Routers[0].Settings.Addresses[1].Interface);
        Assert.Equal(0x00005e000133, plan.Routers[0].Settings.VirtualMac);
        Assert.Equal(0x00005e000233, plan.Routers[1].Settings.VirtualMac);
    }

    [Fact]
    public void Routers_of_a_sync_group_stand_together_and_ranks_follow_priorities()
    {
        var (plan, _) = Plan(
            $"vrrp.routers {{ one {{ {Right} }}, two {{ {Right}, vrid = 52 }}, three {{ {Right}, vrid = 53, members.b.priority = 250 }} }}\n"
            + "vrrp.sync-groups.g.routers = [one, three]");
        Assert.Equal(["g 0 2", " 2 1"], plan!.Groups.Select(group => $"{group.Id} {group.First} {group.Count}"));
        Assert.Equal(["one 1", "three 2", "two 1"], plan.Routers.Select(router => $"{router.Settings.Id} {router.Rank}"));
    }

    [Theory]
    [InlineData("[web]")]
    [InlineData("[web, other]")]
    public void A_router_that_is_alone_in_its_sync_group_on_this_host_waits_for_no_other(string routers)
    {
        var (plan, _) = Plan(
            $"vrrp.routers.web {{ {Right} }}\nvrrp.sync-groups.g.routers = {routers}\n"
            + "vrrp.routers.other { vrid = 52, interface = eth0, addresses = [], members.b { } }");
        Assert.Equal("", Assert.Single(plan!.Routers).Settings.SyncGroup);
    }

    [Fact]
    public void The_settings_that_follow_keepalived_are_off_by_default()
    {
        var (plan, _) = Plan($"vrrp.routers.web {{ {Right}, virtual-mac = true, more-addresses = [\"2001:db8::9/64\"] }}");
        Assert.True(plan!.Routers[0].Source.NotifiesBackupOnStop);
        Assert.All(plan.Routers[0].Settings.Addresses, one => Assert.False(one.KeepsPrefix || one.IsPreferred));
    }

    [Theory]
    [InlineData("10.0.0.9/24 brd fe80::1", "has an invalid broadcast address")]
    [InlineData("fe80::9/64 brd 10.0.0.255", "has an invalid broadcast address")]
    [InlineData("fe80::9/64 preferred_lft 30", "has an invalid preferred_lft")]
    [InlineData("10.0.0.9/24 preferred_lft forever", "has an invalid preferred_lft")]
    [InlineData("10.0.0.9/24 dev eth0 dev eth1", "is not a valid address")]
    [InlineData("10.0.0.9/24 brd", "is not a valid address")]
    [InlineData("fe80::9/64 preferred_lft forever", "could choose a virtual IP that has 'preferred_lft forever'")]
    public void A_wrong_option_of_an_address_is_refused(string address, string error) => Assert.Contains(
        Plan($"vrrp.routers.web {{ vrid = 51, interface = eth0, addresses = [\"{address}\"], members.a {{ }}\n"
            + "transport = unicast, peers = [\"fe80::2\"] }").Mistakes,
        mistake => mistake.Contains(error, StringComparison.Ordinal));

    [Fact]
    public void Unicast_peers_are_the_other_members_and_the_foreign_ones_which_know_no_ranks()
    {
        var (plan, _) = Plan(
            $"vrrp.routers.web {{ {Right}, transport = unicast, peers = [10.0.0.7], min-ttl = 254\n"
            + "members.a.address = 10.0.0.1, members.b.address = 10.0.0.2 }");
        var router = Assert.Single(plan!.Routers);
        Assert.Equal(
            ["10.0.0.2 254 True", "10.0.0.7 254 False"],
            router.Settings.Peers.Select(peer => $"{peer.Address} {peer.MinTtl} {peer.IsMember}"));
        Assert.Equal(0, router.Rank);
    }

    [Fact]
    public void Whoever_has_the_address_for_itself_is_its_owner()
    {
        var (plan, _) = Plan(
            $"vrrp.routers.web {{ {Right} }}\nvrrp.routers.web {{ addresses = [\"10.0.0.1/24\"], members.a.priority = 255 }}");
        Assert.True(plan!.Routers[0].Settings.IsOwner);
    }

    private static (ResolvedVrrpConfig? Plan, IReadOnlyList<string> Mistakes) Plan(string text)
    {
        var (section, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(text));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        return VrrpConfigResolver.Of(section, "a", name => name switch
        {
            "eth0" => [Of("10.0.0.1", 24) with { IsHostsOwn = true }, Of("fe80::1", 64)],
            "eth1" => [Of("10.0.0.33", 24)],
            _ => null,
        });
    }

    private static InterfaceAddress Of(string address, int prefix)
    {
        Assert.True(VrrpAddress.TryParse(address, out var parsed));
        return new InterfaceAddress(parsed, prefix);
    }
}
