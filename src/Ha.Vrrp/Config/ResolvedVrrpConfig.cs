using Ha.Balancing;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Checks;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>The VRRP configuration of one host: the part of a <c>vrrp</c> section that applies to the host, with
/// addresses parsed and references resolved.</summary>
/// <param name="Routers">The virtual routers of which the host is a member, with one entry per address family.</param>
/// <param name="Checks">The health checks that the routers can track.</param>
/// <param name="Groups">The sync groups, in the order of <paramref name="Routers"/>. Every router is in exactly one
/// group, possibly alone.</param>
/// <param name="Alerts">The alert recipients.</param>
public sealed record ResolvedVrrpConfig(
    IReadOnlyList<ResolvedRouter> Routers, IReadOnlyList<VrrpCheck> Checks, IReadOnlyList<RouterGroup> Groups,
    VrrpAlerts Alerts)
{
    /// <summary>The load balancers.</summary>
    public IReadOnlyList<Balancer> Balancers { get; init; } = [];

    /// <summary>The balancers that listen on an address that no router has. Empty if there are no routers, because such
    /// a host gets its addresses by other means.</summary>
    public IEnumerable<Balancer> BalancersWithoutRouter => Routers.Count == 0 ? []
        : Balancers.Except(Routers.SelectMany(BalancersOf));

    /// <summary>The interfaces that carry advertisements or a virtual IP.</summary>
    public IEnumerable<string> InterfaceNames => Routers.Select(router => router.Settings.Interface)
        .Concat(Routers.SelectMany(router => router.Settings.Addresses).Select(address => address.Interface))
        .Where(name => name.Length > 0).Distinct(StringComparer.Ordinal);

    /// <summary>The names of the routers that <see cref="Without"/> has removed.</summary>
    public ValueList<string> Omitted { get; init; }

    /// <summary>Returns the balancers that listen on one of a router's addresses.</summary>
    public IEnumerable<Balancer> BalancersOf(ResolvedRouter router)
    {
        var addresses = router.Source.Addresses.Concat(router.Source.MoreAddresses)
            .Select(one => EndpointText.Address(one.Text.Split('/', ' ')[0])).ToHashSet();
        return Balancers.Where(balancer => addresses.Contains(balancer.Listen.Address));
    }

    /// <summary>Returns the configuration without the sync groups of the named routers.</summary>
    public ResolvedVrrpConfig Without(IReadOnlyCollection<string> names)
    {
        var (routers, groups) = (new List<ResolvedRouter>(), new List<RouterGroup>());
        foreach (var group in Groups.Where(group => !names.Contains(Routers[group.First].Source.Id)))
        {
            groups.Add(group with { First = routers.Count });
            routers.AddRange(Routers.Skip(group.First).Take(group.Count));
        }

        var omitted = Routers.Except(routers).Select(router => router.Source.Id).Distinct().ToValueList();
        return this with { Routers = routers, Groups = groups, Omitted = omitted };
    }

    /// <summary>Returns the index of the router that another configuration's router continues after a reload; -1 if
    /// there is none. Both must be the same router on the wire.</summary>
    public int IndexOf(VirtualRouterSettings other) =>
        Routers.Select(router => router.Settings).ToList().FindIndex(own =>
        (own.Interface, own.Vrid, own.IsIpv6, own.UsesVirtualMac, own.IsOwner)
        == (other.Interface, other.Vrid, other.IsIpv6, other.UsesVirtualMac, other.IsOwner));
}

/// <summary>The configuration of one virtual router on this host, for one address family.</summary>
/// <param name="Settings">The settings for the state machine and the network layer.</param>
/// <param name="Source">The router as written in the configuration file.</param>
/// <param name="Checks">The tracked checks, as indexes into <see cref="ResolvedVrrpConfig.Checks"/>.</param>
/// <param name="Rank">This host's position, starting at 1, when the members are sorted by descending priority; 0 if the
/// other routers are not all known.</param>
/// <param name="Members">The addresses of the other members. If empty, every sender with the router's VRID counts as a
/// member.</param>
public sealed record ResolvedRouter(
    VirtualRouterSettings Settings, VrrpRouter Source, IReadOnlyList<int> Checks, int Rank,
    VrrpAddress[] Members);

/// <summary>A sync group: consecutive entries of <see cref="ResolvedVrrpConfig.Routers"/> that are always active
/// together.</summary>
/// <param name="Id">The sync group's name; empty for a single router.</param>
/// <param name="First">The index of the first router.</param>
/// <param name="Count">The number of routers.</param>
public sealed record RouterGroup(string Id, int First, int Count);

/// <summary>An IP address that is configured on an interface.</summary>
/// <param name="Address">The address.</param>
/// <param name="PrefixLength">The network prefix length.</param>
/// <param name="IsHostsOwn">True if it is the interface's only permanent address, and therefore must not be
/// moved.</param>
public readonly record struct InterfaceAddress(VrrpAddress Address, int PrefixLength, bool IsHostsOwn = false);
