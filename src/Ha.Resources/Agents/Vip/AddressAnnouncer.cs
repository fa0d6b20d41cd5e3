using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.Resources.Network;

namespace Ha.Resources.Agents.Vip;

/// <summary>Announces a newly added IP address with gratuitous ARP or unsolicited neighbor advertisements: a burst at
/// first, then repeats for hosts that missed it.</summary>
internal static class AddressAnnouncer
{
    /// <summary>The send times in milliseconds after the address was added: an initial burst of five, then repeats for
    /// switches that learn slowly.</summary>
    private static readonly int[] s_afterMs = [0, 5, 20, 100, 250, 1000, 5000, 30_000];

    /// <summary>Sends the announcements until all are sent or the token is canceled. Errors are ignored, because the
    /// address works without them.</summary>
    public static async Task Announce(IPAddress address, int device, PhysicalAddress mac, CancellationToken cancel)
    {
        var isV6 = address.AddressFamily == AddressFamily.InterNetworkV6;
        var frame = isV6
            ? AnnouncementCodec.NeighbourAdvertisement(address, mac)
            : AnnouncementCodec.GratuitousArp(address, mac);
        var type = isV6 ? AnnouncementCodec.Ipv6Type : AnnouncementCodec.ArpType;
        try
        {
            using var socket = new Socket(AddressFamily.Packet, SocketType.Raw, 0);
            var to = new PacketAddress(type, device, frame.AsSpan(0, 6).ToArray()).Serialize();
            var before = 0;
            foreach (var after in s_afterMs)
            {
                if (after > before)
                {
#pragma warning disable RS0030 // The network's time is real time.
                    await Task.Delay(after - before, cancel);
#pragma warning restore RS0030
                    before = after;
                }

                socket.SendTo(frame, SocketFlags.None, to);
            }
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The link may be down, or the address may have been removed again.
        }
    }
}
