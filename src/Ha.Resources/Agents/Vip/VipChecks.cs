using System.Net;
using System.Net.Sockets;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Resources.Agents.Vip;

/// <summary>Where a virtual IP is looked for.</summary>
/// <param name="Address">The address, without a scope.</param>
/// <param name="Device">Number of the interface that it belongs on; 0 when none is named.</param>
/// <param name="Loopback">Number of the loopback interface.</param>
/// <param name="RingAddresses">Addresses that the nodes of the cluster speak from.</param>
internal sealed record VipPlace(
    IPAddress Address, int Device, int Loopback, Func<IReadOnlyCollection<IPAddress>> RingAddresses);

/// <summary>Which of a host's addresses a virtual IP concerns, and which of them are the host's own: those are never
/// taken and never removed, whatever people wrote.</summary>
internal static class VipChecks
{
    /// <summary>Every form in which the address stands on this host: with each prefix length, on each interface. It
    /// answers for all of them, so a stop ends all of them.</summary>
    /// <remarks>Real servers behind a balancer have its address on their loopback, for good: that one is no concern of
    /// ours unless it is named. A link-local address belongs to its interface: another one may have the same, and where
    /// none is named only a leased one can be ours.</remarks>
    public static IReadOnlyList<AddressMessage> Forms(VipPlace place, IEnumerable<AddressMessage> all) =>
    [
        .. all.Where(one => one.Address.Equals(place.Address)
            && (one.Device == place.Device || (one.Device != place.Loopback
                && (!place.Address.IsIPv6LinkLocal || (place.Device == 0 && !IsLasting(one)))))),
    ];

    /// <summary>True for an address that this host has for itself: the ring speaks from it, or its interface has no
    /// other one that stands there for good.</summary>
    public static bool IsHostsOwn(VipPlace place, AddressMessage form, IEnumerable<AddressMessage> all) =>
        IsLasting(form)
        && (place.RingAddresses().Contains(form.Address)
            || !all.Any(other => other.Device == form.Device && !other.Address.Equals(form.Address)
                && other.Address.AddressFamily == form.Address.AddressFamily
                && other.Address.IsIPv6LinkLocal == form.Address.IsIPv6LinkLocal
                && IsLasting(other) && !other.IsSecondary));

    /// <summary>True for what our program did not set: it leases, and never for longer.</summary>
    public static bool IsLasting(AddressMessage one) =>
        one.LeaseSeconds == 0 || one.LeaseSeconds > VipAgent.Lease.TotalSeconds;

    /// <summary>The network that an address is in.</summary>
    public static IPNetwork NetworkOf(IPAddress address, int prefix)
    {
        var bytes = address.GetAddressBytes();
        for (var bit = prefix; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] &= (byte)~(0x80 >> (bit % 8));
        }

        return new IPNetwork(new IPAddress(bytes), prefix);
    }

    /// <summary>The address alone: the kernel's list has no scopes.</summary>
    public static IPAddress WithoutScope(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 ? new IPAddress(address.GetAddressBytes()) : address;
}
