using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Resources.Agents.Vip;

/// <summary>Identifies a virtual IP and the interface that it belongs on.</summary>
/// <param name="Address">The address, without a scope ID.</param>
/// <param name="Device">The index of the configured interface; 0 if none is configured.</param>
/// <param name="Loopback">The index of the loopback interface.</param>
/// <param name="RingAddresses">Returns the addresses that the nodes use for cluster communication.</param>
internal sealed record VipTarget(
    IPAddress Address, int Device, int Loopback, Func<IReadOnlyCollection<IPAddress>> RingAddresses);

/// <summary>Pure functions that determine which of a host's addresses belong to a virtual IP, and which are the host's
/// own. The host's own addresses are never taken over or removed, whatever the configuration specifies.</summary>
internal static class VipChecks
{
    /// <summary>Returns every entry for the address on this host, with any prefix length and on any interface. The host
    /// responds on all of them, so a stop must remove them all.</summary>
    /// <remarks>A load balancer's real servers keep its address permanently on their loopback interface, so loopback is
    /// ignored unless it is the configured interface. A link-local address is specific to its interface, so other
    /// interfaces are ignored; if none is configured, only entries with a lease match.</remarks>
    public static IReadOnlyList<AddressMessage> MatchingEntries(VipTarget place, IEnumerable<AddressMessage> all) =>
    [
        .. all.Where(one => one.Address.Equals(place.Address)
            && (one.Device == place.Device || (one.Device != place.Loopback
                && (!place.Address.IsIPv6LinkLocal || (place.Device == 0 && !IsPermanent(one)))))),
    ];

    /// <summary>True if the entry is the host's own address rather than a virtual IP. Such an address is permanent. In
    /// addition, it is either used for cluster communication, or its interface has no other permanent primary address
    /// of the same family and scope.</summary>
    public static bool IsHostsOwn(VipTarget place, AddressMessage form, IEnumerable<AddressMessage> all) =>
        IsPermanent(form)
        && (place.RingAddresses().Contains(form.Address)
            || !all.Any(other => other.Device == form.Device && !other.Address.Equals(form.Address)
                && other.Address.AddressFamily == form.Address.AddressFamily
                && other.Address.IsIPv6LinkLocal == form.Address.IsIPv6LinkLocal
                && IsPermanent(other) && !other.IsSecondary));

    /// <summary>True if the daemon cannot have added this entry, because its lifetime is unlimited or longer than the
    /// daemon's lease. No DHCP lease comes near half of <see cref="VipAgent.UnmanagedLease"/>.</summary>
    public static bool IsPermanent(AddressMessage one) =>
        one.LeaseSeconds == 0 || one.LeaseSeconds > VipAgent.UnmanagedLease.TotalSeconds
        || (one.LeaseSeconds > VipAgent.Lease.TotalSeconds
            && one.LeaseSeconds < VipAgent.UnmanagedLease.TotalSeconds / 2);

    /// <summary>Returns the network that contains the address, for the given prefix length.</summary>
    public static IPNetwork NetworkOf(IPAddress address, int prefix)
    {
        var bytes = address.GetAddressBytes();
        for (var bit = prefix; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        }

        return new IPNetwork(new IPAddress(bytes), prefix);
    }

    /// <summary>True for the last address of an IPv4 subnet. A /31 has no broadcast address (RFC 3021).</summary>
    public static bool IsBroadcast(IPAddress address, int prefix) =>
        address.AddressFamily == AddressFamily.InterNetwork && prefix < 31
        && (~BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes()) << prefix) == 0;

    /// <summary>Returns the address without its IPv6 scope ID, so that it can be compared with the kernel's address
    /// list.</summary>
    public static IPAddress WithoutScope(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 ? new IPAddress(address.GetAddressBytes()) : address;
}
