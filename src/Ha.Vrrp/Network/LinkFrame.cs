using System.Buffers.Binary;

namespace Ha.Vrrp.Network;

/// <summary>The kinds of frames that the real-time path handles.</summary>
internal enum LinkFrameKind
{
    /// <summary>An IPv4 packet with protocol 112 (VRRP).</summary>
    Advert4,

    /// <summary>An IPv6 packet with protocol 112 (VRRP).</summary>
    Advert6,

    /// <summary>An ARP packet, whose sender claims an IPv4 address.</summary>
    Claim4,

    /// <summary>A neighbor advertisement, whose sender claims an IPv6 address.</summary>
    Claim6,
}

/// <summary>The positions of the fields in a received frame, so that it can be read without copying.</summary>
/// <param name="Kind">The kind of frame.</param>
/// <param name="Sender">The offset of the source IP address or, for a claim, of the claimed address.</param>
/// <param name="Target">The offset of the destination IP address.</param>
/// <param name="Hardware">The offset of the source MAC address or, for a claim, of the claimed MAC address.</param>
/// <param name="Payload">The offset of the payload.</param>
/// <param name="Length">The payload length according to the IP header, without Ethernet padding.</param>
/// <param name="TimeToLive">The TTL or hop limit.</param>
internal readonly record struct LinkFrame(
    LinkFrameKind Kind, int Sender, int Target, int Hardware, int Payload, int Length, byte TimeToLive)
{
    private const int EthernetBytes = 14;
    private const int MinIpv4Bytes = 20;
    private const int Ipv6Bytes = 40;
    private const int ArpBytes = 28;
    private const int NeighbourBytes = 24;
    private const byte Vrrp = 112;
    private const byte Icmpv6 = 58;

    /// <summary>The length of an IP address in this frame.</summary>
    public int AddressBytes => Kind is LinkFrameKind.Advert4 or LinkFrameKind.Claim4 ? 4 : 16;

    /// <summary>Parses an untrusted frame without throwing.</summary>
    /// <returns>False for truncated frames, fragments and other protocols.</returns>
    public static bool TryRead(ReadOnlySpan<byte> frame, out LinkFrame result)
    {
        result = default;
        if (frame.Length < EthernetBytes)
        {
            return false;
        }

        return BinaryPrimitives.ReadUInt16BigEndian(frame[12..]) switch
        {
            0x0800 => TryIpv4(frame, ref result),
            0x86dd => TryIpv6(frame, ref result),
            0x0806 => TryArp(frame, ref result),
            _ => false,
        };
    }

    private static bool TryIpv4(ReadOnlySpan<byte> frame, ref LinkFrame result)
    {
        var packet = frame[EthernetBytes..];
        if (packet.Length < MinIpv4Bytes || packet[0] >> 4 != 4 || packet[9] != Vrrp)
        {
            return false;
        }

        var header = (packet[0] & 15) * 4;
        var total = BinaryPrimitives.ReadUInt16BigEndian(packet[2..]);
        var fragment = BinaryPrimitives.ReadUInt16BigEndian(packet[6..]) & 0x3fff;
        if (header < MinIpv4Bytes || total < header || total > packet.Length || fragment != 0)
        {
            return false;
        }

        result = new LinkFrame(
            LinkFrameKind.Advert4, EthernetBytes + 12, EthernetBytes + 16, 6, EthernetBytes + header, total - header,
            packet[8]);
        return true;
    }

    private static bool TryIpv6(ReadOnlySpan<byte> frame, ref LinkFrame result)
    {
        var packet = frame[EthernetBytes..];
        if (packet.Length < Ipv6Bytes || packet[0] >> 4 != 6)
        {
            return false;
        }

        int length = BinaryPrimitives.ReadUInt16BigEndian(packet[4..]);
        if (length > packet.Length - Ipv6Bytes)
        {
            return false;
        }

        if (packet[6] == Vrrp)
        {
            result = new LinkFrame(
                LinkFrameKind.Advert6, EthernetBytes + 8, EthernetBytes + 24, 6, EthernetBytes + Ipv6Bytes, length,
                packet[7]);
            return true;
        }

        // For a neighbor advertisement, use the MAC address in its target link-layer option, or else the frame's
        // source.
        if (packet[6] != Icmpv6 || length < NeighbourBytes || packet[7] != 255 || packet[Ipv6Bytes] != 136)
        {
            return false;
        }

        var hasOption = length >= NeighbourBytes + 8 && packet[Ipv6Bytes + NeighbourBytes] == 2;
        result = new LinkFrame(
            LinkFrameKind.Claim6, EthernetBytes + Ipv6Bytes + 8, EthernetBytes + 24,
            hasOption ? EthernetBytes + Ipv6Bytes + NeighbourBytes + 2 : 6, EthernetBytes + Ipv6Bytes, length,
                packet[7]);
        return true;
    }

    private static bool TryArp(ReadOnlySpan<byte> frame, ref LinkFrame result)
    {
        var arp = frame[EthernetBytes..];
        if (arp.Length < ArpBytes || BinaryPrimitives.ReadUInt32BigEndian(arp) != 0x0001_0800 || arp[4] != 6
            || arp[5] != 4)
        {
            return false;
        }

        result = new LinkFrame(
            LinkFrameKind.Claim4, EthernetBytes + 14, EthernetBytes + 24, EthernetBytes + 8, EthernetBytes, ArpBytes,
                0);
        return true;
    }
}
