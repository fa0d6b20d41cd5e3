using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Network;

/// <summary>Looks for other machines that claim an address, as RFC 5227 and RFC 4862 describe.</summary>
internal static class AddressClaims
{
    private const int Probes = 3;

    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(2.0 / Probes);
    private static readonly TimeSpan s_urgentWait = TimeSpan.FromSeconds(0.5 / Probes);

    /// <summary>Returns their MAC addresses. That is none without the right to capture.</summary>
    /// <remarks>A proxy, or the network of a cloud, claims the host's own address too, and so does not count.</remarks>
    /// <param name="address">The virtual IP.</param>
    /// <param name="nic">The interface of its subnet; null if there is none.</param>
    /// <param name="isUrgent">True to wait briefly, and not to look for proxies.</param>
    /// <param name="defends">True to announce the address after a claim, if this interface has it.</param>
    public static async Task<ValueList<string>> Of(
        IPAddress address, NetworkInterface? nic, bool isUrgent, bool defends)
    {
        if (nic is null || PacketSockets.EthernetOf(nic, address) is not var (device, mac))
        {
            return [];
        }

        try
        {
            var isV6 = address.AddressFamily == AddressFamily.InterNetworkV6;
            using var socket = PacketSockets.ForAddressClaims(device, isV6);
            var others = await Ask(socket, address, mac, isUrgent ? s_urgentWait : s_wait);
            var held = AddressesOf(nic);
            if (others.Count > 0 && !isUrgent
                && held.Find(one => one.AddressFamily == address.AddressFamily && !one.Equals(address)) is { } own)
            {
                others.ExceptWith(await Ask(socket, own, mac, s_urgentWait * 2));
            }

            if (others.Count > 0 && defends)
            {
                Announce(address);
            }

            return [.. others.Select(TextOf).Order(StringComparer.Ordinal)];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    /// <summary>Announces an address, if this host has it now.</summary>
    public static void Announce(IPAddress address)
    {
        // An interface object is a snapshot, and the address may have moved since an earlier one.
        var nic = NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(one => AddressesOf(one).Contains(address));
        if (nic is not { NetworkInterfaceType: not NetworkInterfaceType.Loopback }
            || PacketSockets.EthernetOf(nic, address) is not var (device, mac))
        {
            return;
        }

        try
        {
            var isV6 = address.AddressFamily == AddressFamily.InterNetworkV6;
            using var socket = PacketSockets.ForAddressClaims(device, isV6);
            socket.Send(isV6 ? AnnouncementCodec.NeighbourAdvertisement(address, mac)
                : AnnouncementCodec.GratuitousArp(address, mac));
        }
        catch (SocketException)
        {
            // The interface has gone down, or the daemon may not send raw frames.
        }
    }

    /// <summary>Returns a MAC address as <c>ip link</c> shows it.</summary>
    public static string TextOf(PhysicalAddress mac) =>
        string.Join(':', mac.GetAddressBytes().Select(part => Convert.ToHexStringLower([part])));

    private static List<IPAddress> AddressesOf(NetworkInterface nic) =>
        [.. nic.GetIPProperties().UnicastAddresses.Select(one => one.Address)];

    private static async Task<HashSet<PhysicalAddress>> Ask(
        Socket socket, IPAddress address, PhysicalAddress mac, TimeSpan wait)
    {
        var own = NetworkInterface.GetAllNetworkInterfaces().Select(one => one.GetPhysicalAddress()).ToHashSet();
        HashSet<PhysicalAddress> others = [];
        for (var sent = 0; sent < Probes && others.Count == 0; sent++)
        {
            socket.Send(AnnouncementCodec.Probe(address, mac));
            await PacketSockets.Receive(socket, wait, frame =>
                others.UnionWith(AnnouncementCodec.ClaimOf(frame.Span, address) is { } one ? [one] : []));
            others.ExceptWith(own);
        }

        return others;
    }
}
