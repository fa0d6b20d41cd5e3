using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>Determines whether the host has its own IPv6 prefix route on an interface. The kernel gives a prefix route
/// the lifetime of the address that it was added for, so a virtual IP with a limited lifetime could make the host's own
/// route expire. Source: the kernel's /proc/net/ipv6_route, linux/ipv6_route.h.</summary>
internal static class NetworkRoutes
{
    private const string File = "/proc/net/ipv6_route";
    private const uint Expires = 0x00400000;
    private const uint OfRouterAdvertisement = 0x00040000;

    /// <summary>True if the interface has a route to the network that does not depend on a virtual IP. A virtual IP
    /// must then leave that route alone.</summary>
    /// <param name="device">The interface name.</param>
    /// <param name="address">Any address in the network.</param>
    /// <param name="prefix">The prefix length.</param>
    public static bool IsHostsOwn(string device, IPAddress address, int prefix)
    {
        if (address.AddressFamily != AddressFamily.InterNetworkV6 || prefix == 128)
        {
            return false;
        }

        try
        {
            return IsHostsOwn(System.IO.File.ReadLines(File), device, address, prefix);
        }
        catch (IOException)
        {
            // The file does not exist if IPv6 is disabled, and then there is no route to protect.
            return false;
        }
    }

    /// <summary>True if the given lines of /proc/net/ipv6_route contain a route to the network that is permanent or was
    /// learned from a router advertisement.</summary>
    public static bool IsHostsOwn(IEnumerable<string> lines, string device, IPAddress address, int prefix)
    {
        var network = Convert.ToHexStringLower(VipChecks.NetworkOf(address, prefix).BaseAddress.GetAddressBytes());
        var length = prefix.ToString("x2", CultureInfo.InvariantCulture);
        foreach (var line in lines)
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    is [var to, var bits, _, _, _, _, _, _, var flags, var on]
                && to == network && bits == length && on == device
                && uint.TryParse(flags, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
                && ((number & Expires) == 0 || (number & OfRouterAdvertisement) != 0))
            {
                return true;
            }
        }

        return false;
    }
}
