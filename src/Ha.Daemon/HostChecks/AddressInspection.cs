using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Daemon.HostChecks;

/// <summary>Checks whether the host's network would follow a virtual IP.</summary>
internal static class AddressInspection
{
    // Hyper-V has the same vendor as Azure. Only Azure sets this asset tag.
    private const string AzureAssetTag = "7783-7084-3265-9085-8269-3286-77";

    private static readonly string[] s_cloudAgents = ["aws", "azure-", "gcp-", "aliyun-", "hcloud", "FloatingIP"];

    /// <summary>Returns the networks of the host's own addresses.</summary>
    public static IEnumerable<IPNetwork> Subnets() => Netlink.List(out _)
        .Where(one => one.Prefix < one.Address.GetAddressBytes().Length * 8)
        .Select(one => VipChecks.NetworkOf(one.Address, one.Prefix));

    /// <summary>Warns about an address for which <c>ha:vip</c> would find no interface.</summary>
    public static IEnumerable<HostFinding> OfSubnet(IPAddress address, IEnumerable<IPNetwork> subnets) =>
        subnets.Where(one => one.Contains(address) && !IPAddress.IsLoopback(address)).ToList() switch
        {
            [] => [new("HA2198", $"no interface is in the subnet of {address}, so the virtual IP cannot start on this host", "correct the address, or name the network interface in the parameter nic")],
            var found when found.TrueForAll(one => VipChecks.IsBroadcast(address, one.PrefixLength)) =>
                [new("HA2198", $"{address} is the broadcast address of {found[0]}, so the virtual IP cannot start on this host", "use an unused unicast address")],
            _ => [],
        };

    /// <summary>Warns about a configured interface that the host lacks.</summary>
    public static IEnumerable<HostFinding> OfInterface(string nic) => Netlink.IndexOf(nic) > 0 ? []
        : [new("HA2198", $"there is no network interface '{nic}', so the virtual IP cannot start on this host", "write a name that 'ip link' shows, or remove the parameter nic")];

    /// <summary>Warns about what this host lacks for a provider's address. It does not contact the provider.</summary>
    /// <param name="vip">Null if the parameters are invalid, which the check of the file reports.</param>
    public static IEnumerable<HostFinding> OfProvider(VipParameters? vip, IHostReader host)
    {
        if (vip?.Provider is not { } provider)
        {
            yield break;
        }

        if (ProviderCommand.WhyCannotRun(provider.Command)?.Split("; ", 2) is { } parts)
        {
            yield return new HostFinding("HA2252", parts[0], parts.ElementAtOrDefault(1) ?? "install it on every node");
        }

        var routes = host.Read(DefaultRoute.FileOf(vip.Address.AddressFamily)).Split('\n');
        if (vip.Nic is null && DefaultRoute.InterfaceIn(routes) is null)
        {
            yield return new HostFinding(
                "HA2252", $"this host has no default route, whose interface would get {vip.Address}",
                "name the public network interface in the parameter nic");
        }
    }

    public static IEnumerable<HostFinding> OfRouted(
        IPAddress address, bool isCloned, BgpState state, IEnumerable<IPNetwork> subnets)
    {
        if (state.Problem(address.AddressFamily).Split("; ") is [var problem, var fix])
        {
            yield return new HostFinding("HA2186", $"{address} cannot be advertised over BGP, because {problem}", fix);
        }

        var sessions = state.Sessions.Where(one => one.Families.Contains(address.AddressFamily)).ToList();
        if ((isCloned || state.Daemon == "BIRD") && sessions.Find(one => !one.HasBfd) is { } slow)
        {
            yield return new HostFinding(
                "HA2186", $"BGP session {slow.Name} has no working BFD, so after this host fails, the router keeps sending traffic to this host until the BGP hold time ends",
                "enable BFD for the session on the host and on the router");
        }

        if (sessions.Find(one => one.HasGracefulRestart) is { } restarting)
        {
            yield return new HostFinding(
                "HA2186", $"BGP session {restarting.Name} uses graceful restart, so the router keeps this host's route after the host fails",
                "turn off graceful restart for the session");
        }

        if (sessions.Find(one => one.DelaysUpdates) is { } delaying)
        {
            yield return new HostFinding(
                "HA2186", $"BGP session {delaying.Name} has an advertisement-interval, so a failover can take that much longer",
                "set the advertisement-interval of the session to 0");
        }

        if (sessions.Find(one => one.WithoutNextHop.Contains(address.AddressFamily)) is { } incomplete)
        {
            yield return new HostFinding(
                "HA2186", $"BGP session {incomplete.Name} has no next hop for {address}, so BIRD does not send its route unless a filter sets one",
                "set 'next hop address' in the session's channel");
        }

        foreach (var subnet in subnets.Where(one => one.Contains(address)).Take(1))
        {
            yield return new HostFinding(
                "HA2186", $"{address} is in this host's subnet {subnet}, where other hosts look it up by ARP and ignore its BGP route",
                "use an address outside the hosts' subnets");
        }
    }

    /// <summary>Warns about an address that only ARP announces on a cloud instance. The cloud is recognized by the
    /// firmware's vendor, so that no metadata service is contacted.</summary>
    public static IEnumerable<HostFinding> OfCloud(Configuration configuration, IHostReader host)
    {
        var cloud = (host.Read("/sys/class/dmi/id/sys_vendor").Trim(),
            host.Read("/sys/class/dmi/id/chassis_asset_tag").Trim()) switch
        {
            ("Amazon EC2", _) => "AWS",
            ("Google", _) => "Google Cloud",
            (_, AzureAssetTag) => "Azure",
            (_, "OracleCloud.com") => "Oracle Cloud",
            ("Hetzner", _) => "Hetzner Cloud",
            ("DigitalOcean", _) => "DigitalOcean",
            _ => null,
        };
        return cloud is null || configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Select(one => configuration.WithTemplate(one).Agent?.Type ?? "")
            .Any(type => s_cloudAgents.Any(prefix => type.StartsWith(prefix, StringComparison.Ordinal)))
            ? []
            : [new HostFinding("HA2187", $"this host runs on {cloud}, whose network ignores ARP, so traffic for the virtual IP would not reach the new node after a failover",
                cloud is "Hetzner Cloud" or "DigitalOcean"
                    ? "use ha:vip with announce = provider; see docs/floating-ips.md"
                    : "use the cloud's resource agent; see docs/routed-addresses.md")];
    }
}
