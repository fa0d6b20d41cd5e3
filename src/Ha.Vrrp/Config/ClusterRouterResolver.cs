using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Config;

/// <summary>Converts the parameters of a virtual router resource into the VRRP configuration of one host. The daemon
/// sets the router's priority and takeover order later, from the scheduler's node preferences.</summary>
public static class ClusterRouterResolver
{
    /// <summary>Builds this host's VRRP configuration for the resource.</summary>
    /// <param name="cluster">The resource's parsed parameters.</param>
    /// <param name="node">This node's name.</param>
    /// <param name="addressesOf">Returns an interface's addresses, or null if it does not exist.</param>
    /// <returns>The configuration, or null and the error messages.</returns>
    public static (ResolvedVrrpConfig? Plan, IReadOnlyList<string> Mistakes) Of(
        ClusterRouter cluster, string node, Func<string, IReadOnlyList<InterfaceAddress>?> addressesOf)
    {
        var own = cluster.Unicast.FirstOrDefault(text => IsHere(text, addressesOf(cluster.Router.Interface)));
        if (!cluster.Unicast.IsEmpty && own is null)
        {
            return (null, [$"the parameter 'unicast' must list the addresses of all VRRP routers, but lacks this host's address on the interface {cluster.Router.Interface}"]);
        }

        var others = cluster.Unicast.Where(text => text != own).ToList();
        var router = cluster.Router with
        {
            Members =
            [
                new VrrpMember { Node = node, Priority = RouterTarget.BasePriority, Address = own ?? "" },
                .. cluster.HasForeignPeers
                    ? [] : others.Select(text => new VrrpMember { Node = text, Address = text }),
            ],
            Peers = cluster.HasForeignPeers
                ? others.Select(text => new VrrpAddressText(text, Origin.None)).ToValueList() : [],
        };
        var hasBoth = router.Addresses.Select(address => address.Text.Contains(':', StringComparison.Ordinal))
            .Distinct().Count() > 1;
        var section = new VrrpSection
        {
            Routers = [router],
            SyncGroups = hasBoth ? [new VrrpSyncGroup(router.Id, [router.Id], Origin.None)] : [],
        };
        var (config, errors) = VrrpConfigResolver.Of(section, node, addressesOf);
        return config is null
            ? (null, [.. errors.Select(text => text.TrimStart(':', ' '))])
            : (config with { Routers = [.. config.Routers.Select(one => WithClass(one, cluster))] }, []);
    }

    /// <summary>Returns true if any of the router's addresses is configured on this host.</summary>
    public static bool HasAnyAddress(ClusterRouter cluster) =>
        cluster.Router.Addresses.Concat(cluster.Router.MoreAddresses)
        .Any(address => VrrpAddress.TryParse(address.Text.Split(' ', '/')[0], out var parsed)
            && !parsed.IsNone && InterfaceAddresses.IsSet(parsed));

    private static ResolvedRouter WithClass(ResolvedRouter router, ClusterRouter cluster) => router with
    {
        Rank = 0,
        Settings = router.Settings with
        {
            Class = cluster.Class switch
            {
                "bound" => VipClass.Bound,
                "fenced" => VipClass.Fenced,
                _ => VipClass.Free,
            },
            BoundTo = cluster.BoundTo,
            YieldsWithoutQuorum = !cluster.KeepsWithoutQuorum,
            HasForeignPeers = cluster.HasForeignPeers,
        },
    };

    private static bool IsHere(string text, IReadOnlyList<InterfaceAddress>? own) =>
        VrrpAddress.TryParse(text, out var address) && (own?.Any(one => one.Address == address) ?? false);
}
