using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip;

/// <summary>Encodes and decodes the Ethernet frames that announce which MAC address holds an IP address. Sources: RFC
/// 826 and RFC 5227 (ARP), and RFC 4861, section 4.4 (neighbor advertisement).</summary>
internal static class AnnouncementCodec
{
    public const ushort ArpType = 0x0806;
    public const ushort Ipv6Type = 0x86dd;

    private const int EthernetBytes = 14;
    private const int ArpBytes = 28;
    private const int Ipv6HeaderBytes = 40;
    private const int AdvertisementBytes = 32;
    private const byte Icmpv6 = 58;
    private const byte HopLimit = 255;
    private const byte OverrideFlag = 0x20;
    private const byte RouterFlag = 0x80;
    private const byte RequestOperation = 1;
    private const byte ReplyOperation = 2;

    /// <summary>Builds a gratuitous ARP request. The sender and target IP are both the announced address, so no other
    /// host should reply.</summary>
    public static byte[] GratuitousArp(IPAddress address, PhysicalAddress mac) =>
        Arp(address, mac, RequestOperation, namesTarget: false);

    /// <summary>Builds a gratuitous ARP reply with the MAC address as both sender and target. In tests, hosts accepted
    /// it like a request, and even a host that still had the address did not answer it. RFC 5227, section 3, explains
    /// why requests are normally used.</summary>
    public static byte[] ArpReply(IPAddress address, PhysicalAddress mac) =>
        Arp(address, mac, ReplyOperation, namesTarget: true);

    /// <summary>Builds a gratuitous ARP request with the MAC address as the target too, for devices that ignore
    /// unsolicited replies.</summary>
    public static byte[] ArpRequest(IPAddress address, PhysicalAddress mac) =>
        Arp(address, mac, RequestOperation, namesTarget: true);

    /// <summary>Builds an unsolicited neighbor advertisement to all nodes, with the override flag set.</summary>
    /// <param name="mac">The MAC address of the interface that holds the address.</param>
    /// <param name="isRouter">True to set the router flag. Hosts stop using a router whose advertisement lacks
    /// it.</param>
    public static byte[] NeighbourAdvertisement(IPAddress address, PhysicalAddress mac, bool isRouter = false)
    {
        var frame = new byte[EthernetBytes + Ipv6HeaderBytes + AdvertisementBytes];
        ((ReadOnlySpan<byte>)[0x33, 0x33, 0, 0, 0, 1]).CopyTo(frame);
        mac.GetAddressBytes().CopyTo(frame, 6);
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(12), Ipv6Type);
        var header = frame.AsSpan(EthernetBytes);
        header[0] = 0x60;
        BinaryPrimitives.WriteUInt16BigEndian(header[4..], AdvertisementBytes);
        header[6] = Icmpv6;
        header[7] = HopLimit;
        address.GetAddressBytes().CopyTo(header[8..]);
        AddressText.Parse("ff02::1")!.GetAddressBytes().CopyTo(header[24..]);
        var message = header[Ipv6HeaderBytes..];
        message[0] = 136;
        message[4] = (byte)(OverrideFlag | (isRouter ? RouterFlag : 0));
        address.GetAddressBytes().CopyTo(message[8..]);
        message[24] = 2;
        message[25] = 1;
        mac.GetAddressBytes().CopyTo(message[26..]);
        BinaryPrimitives.WriteUInt16BigEndian(message[2..], Checksum(header[8..40], message));
        return frame;
    }

    /// <summary>Builds the question whether another host has the address. It has no sender address, so it changes no
    /// host's cache. Sources: RFC 5227, section 2.1.1, and RFC 4862, section 5.4.2.</summary>
    public static byte[] Probe(IPAddress address, PhysicalAddress mac)
    {
        var target = address.GetAddressBytes();
        if (target.Length == 4)
        {
            var request = GratuitousArp(address, mac);
            request.AsSpan(EthernetBytes + 14, 4).Clear();
            return request;
        }

        // A solicitation differs from an advertisement in its type and its addresses, and has no flag and no option.
        const int solicitationBytes = 24;
        var frame = NeighbourAdvertisement(address, mac)[..(EthernetBytes + Ipv6HeaderBytes + solicitationBytes)];
        byte[] group = [0xff, .. target[^3..]];
        group.CopyTo(frame, 2);
        var header = frame.AsSpan(EthernetBytes);
        BinaryPrimitives.WriteUInt16BigEndian(header[4..], solicitationBytes);
        header[8..24].Clear();
        header[35] = 1;
        group.CopyTo(header[36..]);
        var message = header[Ipv6HeaderBytes..];
        message[..8].Clear();
        message[0] = 135;
        BinaryPrimitives.WriteUInt16BigEndian(message[2..], Checksum(header[8..40], message));
        return frame;
    }

    /// <summary>Returns the sender of an ARP frame or a neighbor advertisement that claims the address, and null for
    /// any other frame. Never throws.</summary>
    public static PhysicalAddress? ClaimOf(ReadOnlySpan<byte> frame, IPAddress address)
    {
        var claimed = address.GetAddressBytes();
        var (type, at) = claimed.Length == 4
            ? (ArpType, EthernetBytes + 14) : (Ipv6Type, EthernetBytes + Ipv6HeaderBytes + 8);
        var isClaim = frame.Length >= at + claimed.Length && BinaryPrimitives.ReadUInt16BigEndian(frame[12..]) == type
            && (type == ArpType || frame[at - 8] == 136) && frame.Slice(at, claimed.Length).SequenceEqual(claimed);
        return isClaim ? new PhysicalAddress(frame.Slice(6, 6).ToArray()) : null;
    }

    /// <summary>Decodes a gratuitous ARP or a neighbor advertisement from an untrusted frame.</summary>
    /// <returns>False, with an error message, for any other or malformed frame. Never throws.</returns>
    public static bool TryDecode(
        ReadOnlySpan<byte> frame, out (IPAddress Address, PhysicalAddress Card) announcement, out string error)
    {
        announcement = (IPAddress.None, PhysicalAddress.None);
        var type = frame.Length < EthernetBytes ? 0 : BinaryPrimitives.ReadUInt16BigEndian(frame[12..]);
        var body = frame.Length < EthernetBytes ? [] : frame[EthernetBytes..];
        error = (type, body.Length) switch
        {
            (ArpType, >= ArpBytes) => ReadArp(body, ref announcement),
            (Ipv6Type, >= Ipv6HeaderBytes + AdvertisementBytes) => ReadAdvertisement(body, ref announcement),
            (ArpType or Ipv6Type, _) => "the frame is too short",
            _ => "the frame is neither ARP nor IPv6",
        };
        return error.Length == 0;
    }

    private static byte[] Arp(IPAddress address, PhysicalAddress mac, byte operation, bool namesTarget)
    {
        var frame = new byte[EthernetBytes + ArpBytes];
        frame.AsSpan(0, 6).Fill(0xff);
        mac.GetAddressBytes().CopyTo(frame, 6);
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(12), ArpType);
        var arp = frame.AsSpan(EthernetBytes);
        BinaryPrimitives.WriteUInt16BigEndian(arp, 1);
        BinaryPrimitives.WriteUInt16BigEndian(arp[2..], 0x0800);
        arp[4] = 6;
        arp[5] = 4;
        arp[7] = operation;
        mac.GetAddressBytes().CopyTo(arp[8..]);
        address.GetAddressBytes().CopyTo(arp[14..]);
        if (namesTarget)
        {
            mac.GetAddressBytes().CopyTo(arp[18..]);
        }

        address.GetAddressBytes().CopyTo(arp[24..]);
        return frame;
    }

    private static string ReadArp(ReadOnlySpan<byte> arp, ref (IPAddress, PhysicalAddress) announcement)
    {
        if (BinaryPrimitives.ReadUInt16BigEndian(arp) != 1 || BinaryPrimitives.ReadUInt16BigEndian(arp[2..]) != 0x0800
            || arp[4] != 6 || arp[5] != 4)
        {
            return "the frame is not ARP for Ethernet and IPv4";
        }

        if (!arp.Slice(14, 4).SequenceEqual(arp.Slice(24, 4)))
        {
            return "not a gratuitous ARP, because the sender and target addresses differ";
        }

        announcement = (new IPAddress(arp.Slice(14, 4)), new PhysicalAddress(arp.Slice(8, 6).ToArray()));
        return "";
    }

    private static string ReadAdvertisement(ReadOnlySpan<byte> packet, ref (IPAddress, PhysicalAddress) announcement)
    {
        var message = packet.Slice(Ipv6HeaderBytes, AdvertisementBytes);
        if (packet[0] >> 4 != 6 || packet[6] != Icmpv6 || packet[7] != HopLimit || message[0] != 136
            || BinaryPrimitives.ReadUInt16BigEndian(packet[4..]) != AdvertisementBytes
            || message[24] != 2 || message[25] != 1)
        {
            return "the packet is not a neighbor advertisement with a link-layer address";
        }

        // The checksum over a valid message, including its checksum field, is zero.
        if (Checksum(packet[8..40], message) != 0)
        {
            return "the checksum is wrong";
        }

        announcement = (new IPAddress(message.Slice(8, 16)), new PhysicalAddress(message.Slice(26, 6).ToArray()));
        return "";
    }

    /// <summary>Computes the ICMPv6 checksum over the pseudo-header (addresses, length, next header) and the
    /// message.</summary>
    public static ushort Checksum(ReadOnlySpan<byte> addresses, ReadOnlySpan<byte> message) =>
        Checksum([.. addresses, .. message], start: (uint)message.Length + Icmpv6);

    /// <summary>Computes the Internet checksum (RFC 1071) of an even number of bytes.</summary>
    public static ushort Checksum(ReadOnlySpan<byte> bytes, uint start = 0)
    {
        var sum = start;
        for (var at = 0; at < bytes.Length; at += 2)
        {
            sum += BinaryPrimitives.ReadUInt16BigEndian(bytes[at..]);
        }

        while (sum >> 16 != 0)
        {
            sum = (sum & 0xffff) + (sum >> 16);
        }

        return (ushort)~sum;
    }
}
