using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>The addresses that interfaces have now.</summary>
public static class InterfaceAddresses
{
    /// <summary>Of one interface, in the kernel's order: its first comes first.</summary>
    /// <returns>Null when there is no such interface.</returns>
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
                VipChecks.IsHostsOwn(new VipPlace(one.Address, index, 0, static () => []), one, all))),
        ];
    }

    /// <summary>True while the kernel has an address as one of this host's: read from its own tables, since it is
    /// asked for in the middle of a move.</summary>
    public static bool IsSet(VrrpAddress address)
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
            // Without IPv6 there is no such table.
            return false;
        }
    }

    /// <summary>The address that adverts come from: the configured one; else the interface's first of IPv4, or its
    /// link-local one of IPv6, that is no virtual address. Source: RFC 9568, section 5.1.1.1 and 5.1.2.1.</summary>
    /// <returns>None when there is none.</returns>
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
}
