using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.Resources.Agents.Vip;

namespace Ha.Resources.Network;

/// <summary>Encodes and decodes the frames of <see cref="LinkProbes"/>. Sources: RFC 826, RFC 4861 (sections 4.3 and
/// 4.4), RFC 792 and RFC 4443 (section 4.1).</summary>
internal static class NeighborCodec
{
    private const int EthernetBytes = 14, Ipv4Bytes = 20, Ipv6Bytes = 40, EchoBytes = 8;
    private const byte Icmp = 1, Icmpv6 = 58, Echo = 8, Echo6 = 128, Advertisement = 136, HopLimit = 64;
    private const byte ArpReply = 2, SolicitedFlag = 0x40;
    private const ushort Ipv4Type = 0x0800;

    // The identifier and the sequence number of a relayed ping. They are "haL" and the acknowledgment.
    private const uint Plain = 0x68614c00, Acknowledging = Plain + 1;

    /// <summary>Builds the ordinary question for the MAC address of a target.</summary>
    public static byte[] Solicitation(IPAddress target, IPAddress own, PhysicalAddress mac)
    {
        var probe = AnnouncementCodec.Probe(target, mac);
        if (own.AddressFamily == AddressFamily.InterNetwork)
        {
            own.GetAddressBytes().CopyTo(probe, EthernetBytes + 14);
            return probe;
        }

        // With a source address, a solicitation needs the option with the sender's MAC address.
        byte[] frame = [.. probe, 1, 1, .. mac.GetAddressBytes()];
        own.GetAddressBytes().CopyTo(frame, EthernetBytes + 8);
        return WithIpv6Checksum(frame);
    }

    /// <summary>Builds a ping to a peer on the same subnet that goes through the router.</summary>
    /// <param name="peer">The destination.</param>
    /// <param name="own">The source.</param>
    /// <param name="mac">The sender's MAC address.</param>
    /// <param name="router">The router's MAC address.</param>
    /// <param name="acknowledges">True to tell the peer that its packets arrive here.</param>
    public static byte[] RelayedPing(
        IPAddress peer, IPAddress own, PhysicalAddress mac, PhysicalAddress router, bool acknowledges)
    {
        var isV6 = own.AddressFamily == AddressFamily.InterNetworkV6;
        byte[] header = isV6 ? [0x60, 0, 0, 0, 0, EchoBytes, Icmpv6, HopLimit]
            : [0x45, 0, 0, Ipv4Bytes + EchoBytes, 0, 0, 0x40, 0, HopLimit, Icmp, 0, 0];
        byte[] frame =
        [
            .. router.GetAddressBytes(), .. mac.GetAddressBytes(), 0, 0, .. header, .. own.GetAddressBytes(),
            .. peer.GetAddressBytes(), isV6 ? Echo6 : Echo, .. new byte[EchoBytes - 1],
        ];
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(12), isV6 ? AnnouncementCodec.Ipv6Type : Ipv4Type);
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(^4), acknowledges ? Acknowledging : Plain);
        if (isV6)
        {
            return WithIpv6Checksum(frame);
        }

        var ip = frame.AsSpan(EthernetBytes, Ipv4Bytes);
        var echo = frame.AsSpan(^EchoBytes);
        BinaryPrimitives.WriteUInt16BigEndian(ip[10..], AnnouncementCodec.Checksum(ip));
        BinaryPrimitives.WriteUInt16BigEndian(echo[2..], AnnouncementCodec.Checksum(echo));
        return frame;
    }

    /// <summary>True if an ARP frame or an advertisement answers a question of this MAC address.</summary>
    public static bool IsAnswer(ReadOnlySpan<byte> frame, PhysicalAddress mac) =>
        frame.StartsWith(mac.GetAddressBytes()) && frame[Math.Min(frame.Length, 12)..] switch
        {
            [0x08, 0x06, _, _, _, _, _, _, 0, ArpReply, ..] => true,
            [0x86, 0xdd, .. { Length: > Ipv6Bytes + 4 } packet] =>
                packet[Ipv6Bytes] == Advertisement && (packet[Ipv6Bytes + 4] & SolicitedFlag) != 0,
            _ => false,
        };

    /// <summary>True if an IP packet is a <see cref="RelayedPing"/> that acknowledges. Never throws.</summary>
    public static bool IsAcknowledgment(ReadOnlySpan<byte> packet)
    {
        var (at, type) = packet switch
        {
            [0x45, _, _, _, _, _, _, _, _, Icmp, ..] => (Ipv4Bytes, Echo),
            [>= 0x60 and <= 0x6f, _, _, _, _, _, Icmpv6, ..] => (Ipv6Bytes, Echo6),
            _ => default,
        };
        return at > 0 && packet.Length >= at + EchoBytes && packet[at] == type
            && BinaryPrimitives.ReadUInt32BigEndian(packet[(at + 4)..]) == Acknowledging;
    }

    private static byte[] WithIpv6Checksum(byte[] frame)
    {
        var header = frame.AsSpan(EthernetBytes);
        var message = header[Ipv6Bytes..];
        BinaryPrimitives.WriteUInt16BigEndian(header[4..], (ushort)message.Length);
        message[2..4].Clear();
        BinaryPrimitives.WriteUInt16BigEndian(message[2..], AnnouncementCodec.Checksum(header[8..40], message));
        return frame;
    }
}
