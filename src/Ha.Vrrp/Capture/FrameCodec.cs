using System.Buffers.Binary;
using System.Globalization;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Capture;

/// <summary>The network protocol in a captured frame.</summary>
public enum FrameKind
{
    /// <summary>A protocol that is not decoded.</summary>
    Other,

    /// <summary>ARP for IPv4.</summary>
    Arp,

    /// <summary>IPv4.</summary>
    Ipv4,

    /// <summary>IPv6.</summary>
    Ipv6,
}

/// <summary>The decoded headers of a frame and the positions of its parts, as byte offsets from the start of the
/// frame.</summary>
public readonly record struct FrameParts
{
    /// <summary>The network protocol.</summary>
    public FrameKind Kind { get; init; }

    /// <summary>The EtherType after any VLAN tags, such as 0x0800 for IPv4.</summary>
    public ushort EtherType { get; init; }

    /// <summary>The offset of the source MAC address; -1 if there is none.</summary>
    public int SourceAt { get; init; }

    /// <summary>The offset of the destination MAC address; -1 if there is none.</summary>
    public int DestinationAt { get; init; }

    /// <summary>The outer VLAN ID; -1 if the frame is untagged.</summary>
    public int Vlan { get; init; }

    /// <summary>The IP source, destination and TTL.</summary>
    public IpHeaderFields IpHeader { get; init; }

    /// <summary>The IPv4 protocol or IPv6 next header.</summary>
    public byte Protocol { get; init; }

    /// <summary>The length of the IPv4 header including options; 0 for other protocols.</summary>
    public int HeaderBytes { get; init; }

    /// <summary>True if the packet is an IPv4 fragment.</summary>
    public bool IsFragment { get; init; }

    /// <summary>True if the packet is a fragment other than the first.</summary>
    public bool IsLaterFragment { get; init; }

    /// <summary>The number of padding bytes after the end of the IP packet.</summary>
    public int Padding { get; init; }

    /// <summary>The offset of the ARP message or the IP payload.</summary>
    public int PayloadAt { get; init; }

    /// <summary>The payload length according to the IP header, without padding.</summary>
    public int PayloadBytes { get; init; }
}

/// <summary>Decodes Ethernet frames (with VLAN tags) and Linux cooked captures that carry IPv4, IPv6 or ARP, without
/// allocating. IPv4 options are skipped. Sources: IEEE 802.3 and 802.1Q, RFC 791, RFC 8200, RFC 826.</summary>
public static class FrameCodec
{
    /// <summary>EtherType of ARP.</summary>
    public const ushort ArpType = 0x0806;

    private const ushort Ipv4Type = 0x0800;
    private const ushort Ipv6Type = 0x86dd;
    private const int ArpBytes = 28;
    private const int Ipv4Bytes = 20;
    private const int Ipv6Bytes = 40;
    private const int MaxTags = 4;

    /// <summary>Locates the parts of an untrusted frame without throwing.</summary>
    /// <returns>False if the headers are truncated or malformed.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> frame, LinkType link, out FrameParts parts)
    {
        parts = default;
        var (headerBytes, typeAt, sourceAt, destinationAt) = link switch
        {
            LinkType.Ethernet => (14, 12, 6, 0),
            LinkType.LinuxCooked => (16, 14, 6, -1),
            _ => (20, 0, 12, -1),
        };
        if (frame.Length < headerBytes)
        {
            return false;
        }

        var type = BinaryPrimitives.ReadUInt16BigEndian(frame[typeAt..]);
        var at = headerBytes;
        var vlan = -1;
        for (var tag = 0; tag < MaxTags && type is 0x8100 or 0x88a8; tag++)
        {
            if (frame.Length < at + 4)
            {
                return false;
            }

            vlan = vlan < 0 ? BinaryPrimitives.ReadUInt16BigEndian(frame[at..]) & 0xfff : vlan;
            type = BinaryPrimitives.ReadUInt16BigEndian(frame[(at + 2)..]);
            at += 4;
        }

        parts = new FrameParts
        {
            EtherType = type,
            SourceAt = sourceAt,
            DestinationAt = destinationAt,
            Vlan = vlan,
            PayloadAt = at,
            PayloadBytes = frame.Length - at,
        };
        return type switch
        {
            ArpType => DecodeArp(frame[at..], ref parts),
            Ipv4Type => DecodeIpv4(frame[at..], ref parts),
            Ipv6Type => DecodeIpv6(frame[at..], ref parts),
            _ => true,
        };
    }

    /// <summary>Formats the first six bytes as a colon-separated MAC address.</summary>
    public static string FormatMac(ReadOnlySpan<byte> octets) => string.Create(
        CultureInfo.InvariantCulture,
        $"{octets[0]:x2}:{octets[1]:x2}:{octets[2]:x2}:{octets[3]:x2}:{octets[4]:x2}:{octets[5]:x2}");

    private static bool DecodeArp(ReadOnlySpan<byte> arp, ref FrameParts parts)
    {
        var isForIpv4 = arp.Length >= ArpBytes && BinaryPrimitives.ReadUInt32BigEndian(arp) == 0x00010800
            && arp[4] == 6 && arp[5] == 4;
        parts = parts with
        {
            Kind = isForIpv4 ? FrameKind.Arp : FrameKind.Other,
            PayloadBytes = isForIpv4 ? ArpBytes : arp.Length,
        };
        return arp.Length >= ArpBytes;
    }

    private static bool DecodeIpv4(ReadOnlySpan<byte> packet, ref FrameParts parts)
    {
        if (packet.Length < Ipv4Bytes || packet[0] >> 4 != 4)
        {
            return false;
        }

        var header = (packet[0] & 15) * 4;
        var total = BinaryPrimitives.ReadUInt16BigEndian(packet[2..]);
        if (header < Ipv4Bytes || header > packet.Length || total < header)
        {
            return false;
        }

        // The capture's snap length may have truncated the packet.
        var end = Math.Min(total, packet.Length);
        var fragment = BinaryPrimitives.ReadUInt16BigEndian(packet[6..]);
        parts = parts with
        {
            Kind = FrameKind.Ipv4,
            IpHeader = new IpHeaderFields(
                VrrpAddress.Read(packet.Slice(12, 4)), VrrpAddress.Read(packet.Slice(16, 4)), packet[8]),
            Protocol = packet[9],
            HeaderBytes = header,
            IsFragment = (fragment & 0x3fff) != 0,
            IsLaterFragment = (fragment & 0x1fff) != 0,
            Padding = packet.Length - end,
            PayloadAt = parts.PayloadAt + header,
            PayloadBytes = end - header,
        };
        return true;
    }

    private static bool DecodeIpv6(ReadOnlySpan<byte> packet, ref FrameParts parts)
    {
        if (packet.Length < Ipv6Bytes || packet[0] >> 4 != 6)
        {
            return false;
        }

        var length = Math.Min(BinaryPrimitives.ReadUInt16BigEndian(packet[4..]), packet.Length - Ipv6Bytes);
        parts = parts with
        {
            Kind = FrameKind.Ipv6,
            IpHeader = new IpHeaderFields(
                VrrpAddress.Read(packet.Slice(8, 16)), VrrpAddress.Read(packet.Slice(24, 16)), packet[7]),
            Protocol = packet[6],
            Padding = packet.Length - Ipv6Bytes - length,
            PayloadAt = parts.PayloadAt + Ipv6Bytes,
            PayloadBytes = length,
        };
        return true;
    }
}
