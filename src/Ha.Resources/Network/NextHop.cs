using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Network;

/// <summary>Asks the second router of the default route, as traceroute does. Sources: RFC 792 and RFC 4443 (section
/// 3.3).</summary>
/// <remarks>.NET's Ping does not report an expired hop limit for IPv6.</remarks>
internal static class NextHop
{
    private const int DiscardPort = 9, Hops = 2, Looks = 7;
    private const byte TimeExceeded = 11, TimeExceeded6 = 3;

    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns a destination to which only a default route leads. It is reserved for documentation.</summary>
    public static IPEndPoint OutsideOf(IPAddress own) => new(
        AddressText.Parse(own.AddressFamily == AddressFamily.InterNetwork ? "203.0.113.254" : "3fff::1")!, DiscardPort);

    /// <summary>Returns whether that router reports, within a second, that an empty datagram has expired.</summary>
    public static async Task<bool> Answers(IPAddress own)
    {
        var (outside, isV4, hasAnswered) = (OutsideOf(own), own.AddressFamily == AddressFamily.InterNetwork, false);
        try
        {
            using var icmp = new Socket(
                own.AddressFamily, SocketType.Raw, isV4 ? ProtocolType.Icmp : ProtocolType.IcmpV6);
            using var udp = new Socket(own.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Ttl = Hops };
            icmp.Bind(new IPEndPoint(own, 0));
            udp.Bind(new IPEndPoint(own, 0));
            await udp.SendToAsync(ReadOnlyMemory<byte>.Empty, outside);
            for (var look = 0; look < Looks && !hasAnswered; look++)
            {
                await PacketSockets.Receive(
                    icmp, s_look, packet => hasAnswered |= IsExpired(packet.Span, outside.Address));
            }
        }
        catch (SocketException)
        {
            // The host has no such route or address, or the daemon may not open a raw socket.
        }

        return hasAnswered;
    }

    /// <summary>True if what a raw socket has received reports an expired packet to the destination. Only for IPv4 does
    /// it begin with the IP header.</summary>
    internal static bool IsExpired(ReadOnlySpan<byte> packet, IPAddress destination)
    {
        var isV4 = destination.AddressFamily == AddressFamily.InterNetwork;
        var start = isV4 && !packet.IsEmpty ? 4 * (packet[0] & 15) : 0;
        var quoted = start + 8 + (isV4 ? 16 : 24);
        return packet.Length > quoted && packet[start] == (isV4 ? TimeExceeded : TimeExceeded6)
            && packet[quoted..].StartsWith(destination.GetAddressBytes());
    }
}
