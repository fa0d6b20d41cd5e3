using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>Queries the IP addresses that are currently configured on this host's network interfaces.</summary>
public static class InterfaceAddresses
{
    /// <summary>Returns an interface's addresses in the kernel's order, primary first.</summary>
    /// <returns>Null if the interface does not exist.</returns>
    public static IReadOnlyList<InterfaceAddress>? Of(string name)
    {
        var index = Netlink.IndexOf(name);
        if (index == 0)
        {
            return null;
        }

        var all = Netlink.List(out _);
        return
        [
            .. all.Where(one => one.Device == index).Select(one => new InterfaceAddress(
                VrrpAddress.Of(one.Address), one.Prefix,
                VipChecks.IsHostsOwn(new VipTarget(one.Address, index, 0, static () => []), one, all))),
        ];
    }

    /// <summary>Returns true if an address is configured on this host. A permanent one on the loopback interface does
    /// not count, because the backend servers of direct routing keep the virtual IP there.</summary>
    public static bool IsSet(VrrpAddress address)
    {
        if (!IsLocal(address))
        {
            return false;
        }

        var loopback = Netlink.IndexOf("lo");
        var entries = Netlink.List(out var error).Where(one => VrrpAddress.Of(one.Address) == address).ToList();
        return error != 0 || entries.Count == 0
            || entries.Exists(one => one.Device != loopback || !VipChecks.IsPermanent(one));
    }

    /// <summary>Returns the source address for advertisements: the configured one, or else the interface's first IPv4
    /// or link-local IPv6 address that is not a virtual IP. Source: RFC 9568, sections 5.1.1.1 and 5.1.2.1.</summary>
    /// <returns>The "none" address if the interface has no suitable one.</returns>
    public static VrrpAddress SourceOf(VirtualRouterSettings settings, IReadOnlyList<InterfaceAddress> own)
    {
        var none = new VrrpAddress(0, settings.IsIpv6);
        foreach (var one in own)
        {
            var address = one.Address;
            var isVirtual = !settings.IsOwner && settings.Addresses.Any(held => held.Address == address);
            if (address.IsIpv6 == settings.IsIpv6 && !isVirtual && (settings.Source.IsNone
                ? !settings.IsIpv6 || address.IsLinkLocal
                : address == settings.Source))
            {
                return address;
            }
        }

        return none;
    }

    // This is polled while an address moves between hosts, so it reads the kernel's tables directly from /proc.
    private static bool IsLocal(VrrpAddress address)
    {
        try
        {
            if (address.IsIpv6)
            {
                var hex = Convert.ToHexStringLower(address.ToIPAddress().GetAddressBytes());
                return File.ReadLines("/proc/net/if_inet6").Any(line => line.StartsWith(hex, StringComparison.Ordinal));
            }

            var leaf = $"|-- {address}";
            var isLeaf = false;
            foreach (var line in File.ReadLines("/proc/net/fib_trie"))
            {
                if (isLeaf && line.Contains("/32 host LOCAL", StringComparison.Ordinal))
                {
                    return true;
                }

                var isNode = line.Contains("-- ", StringComparison.Ordinal);
                isLeaf = isNode ? line.EndsWith(leaf, StringComparison.Ordinal) : isLeaf;
            }

            return false;
        }
        catch (IOException)
        {
            // The table does not exist if IPv6 is disabled.
            return false;
        }
    }
}
