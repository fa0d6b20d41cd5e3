using System.Text;
using Ha.Tests.Resources;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Link;

/// <summary>An interface that is deleted and made anew has another number: what was opened for the old one begins
/// again, and not before the new one is as the file needs it.</summary>
public sealed class InterfaceAnewTests
{
    [Fact, Requires(Need.Namespaces)]
    public Task A_router_begins_again_on_an_interface_that_was_made_anew() => OwnNamespace.Run(
        $"{typeof(InterfaceAnewTests).FullName}.{nameof(Inside_a_router_begins_again)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_a_router_begins_again()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        var (section, _) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(
            "vrrp.routers.web { vrid = 51, interface = v0, addresses = [\"10.66.0.100/24\"], members.a { } }"));
        var (plan, _) = VrrpConfigResolver.Of(section!, "a", InterfaceAddresses.Of);
        using var link = new VrrpLink(plan!, null);
        Assert.False(link.IsOutdated);
        await Ip("link del v0");
        Assert.False(link.IsOutdated);
        await Ip("link add v0 type veth peer name v1");
        await Ip("link set v0 up");
        Assert.False(link.IsOutdated);
        await Ip("addr add 10.66.0.2/24 dev v0");
        Assert.True(link.IsOutdated);
    }

    [Fact, Requires(Need.Namespaces)]
    public Task A_link_that_comes_up_during_startup_is_noticed() => OwnNamespace.Run(
        $"{typeof(InterfaceAnewTests).FullName}.{nameof(Inside_a_link_comes_up_during_startup)}");

    [Fact, Trait("Tier", "inner")]
    public async Task Inside_a_link_comes_up_during_startup()
    {
        if (!OwnNamespace.IsHere())
        {
            return;
        }

        var (section, _) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(
            "vrrp.routers.web { vrid = 51, interface = v0, addresses = [\"10.66.0.100/24\"], members.a { } }"));
        var (plan, _) = VrrpConfigResolver.Of(section!, "a", InterfaceAddresses.Of);
        await Ip("link set v1 down");
        await Eventually.TrueAsync(async () => (await Ip("link show v0")).Contains("NO-CARRIER", StringComparison.Ordinal));
        using var link = new VrrpLink(plan!, null);
        await Ip("link set v1 up");
        await Eventually.TrueAsync(async () => (await Ip("link show v0")).Contains("state UP", StringComparison.Ordinal));
        link.Start();
        Eventually.True(() => link.StateOf(0).Role is VirtualRouterRole.Backup or VirtualRouterRole.Active);
    }

    private static Task<string> Ip(string words) => OwnNamespace.Say("/usr/bin/ip", words.Split(' '));
}
