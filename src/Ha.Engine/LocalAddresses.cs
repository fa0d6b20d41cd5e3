using System.Net;
using System.Net.NetworkInformation;

namespace Ha.Engine;

/// <summary>Compares a node's addresses with those of this host.</summary>
public static class LocalAddresses
{
    /// <summary>Returns the addresses of this host's network interfaces.</summary>
    public static HashSet<IPAddress> All() =>
        [.. NetworkInterface.GetAllNetworkInterfaces().SelectMany(nic => nic.GetIPProperties().UnicastAddresses)
            .Select(address => address.Address)];

    /// <summary>Returns false if no interface that is up has one of the cluster's addresses. systemd-networkd and
    /// NetworkManager remove the addresses of an interface that loses its carrier, so a missing address counts as an
    /// unplugged cable.</summary>
    public static bool HasCarrier(IReadOnlyCollection<IPAddress> addresses) =>
        addresses.All(IPAddress.IsLoopback) || NetworkInterface.GetAllNetworkInterfaces().Any(nic =>
            nic.OperationalStatus is not (OperationalStatus.Down or OperationalStatus.LowerLayerDown)
            && nic.GetIPProperties().UnicastAddresses.Any(one => addresses.Contains(one.Address)));

    /// <summary>Returns a message that names the node's addresses that this host lacks; empty if it has them
    /// all.</summary>
    public static string Missing(EngineNode node)
    {
        var own = All();
        var missing = node.Addresses.Where(address => !own.Contains(address) && !IPAddress.IsLoopback(address))
            .ToList();
        return missing.Count == 0 ? ""
            : $"This host does not have the {(missing.Count == 1 ? "address" : "addresses")} {string.Join(", ", missing)}, which nodes.conf lists for {node.Name}. "
                + $"Configure {(missing.Count == 1 ? "the address" : "these addresses")} on this host, or run 'ha node set-address {node.Name}=ADDRESS' here with the host's actual address";
    }
}
