using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Linux.Rtnetlink;

/// <summary>Whose the route to an interface's IPv6 network is. The kernel makes one with the first address of a
/// network, and gives it that address's lifetime; a lease that took over the host's own route would end the host's
/// network.
/// Source: the kernel's /proc/net/ipv6_route, linux/ipv6_route.h.</summary>
internal static class NetworkRoutes
{
    private const string File = "/proc/net/ipv6_route";
    private const uint Expires = 0x00400000;
    private const uint OfRouterAdvertisement = 0x00040000;

    /// <summary>True when the network is on this interface whether or not a leased address is: then such an address
    /// must leave the route alone.</summary>
    /// <param name="device">Name of the interface.</param>
    /// <param name="address">An address of the network.</param>
    /// <param name="prefix">Bits of the network.</param>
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
            // Without IPv6 there is no such table, and nothing to protect.
            return false;
        }
    }

    /// <summary>The same, for lines of the kernel's table.</summary>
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
