using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip;

/// <summary>An IPv4 or IPv6 address that can be copied and compared without allocation. Addresses are ordered as
/// unsigned integers in network byte order, which is how VRRP breaks ties between equal priorities.</summary>
/// <param name="Bits">The address as a number. An IPv4 address uses the low 32 bits.</param>
/// <param name="IsIpv6">True for IPv6, false for IPv4.</param>
public readonly record struct VrrpAddress(UInt128 Bits, bool IsIpv6)
{
    /// <summary>The length of an IPv4 address in bytes.</summary>
    public const int Ipv4Bytes = 4;

    /// <summary>The length of an IPv6 address in bytes.</summary>
    public const int Ipv6Bytes = 16;

    /// <summary>224.0.0.18, the IPv4 multicast group for VRRP advertisements.</summary>
    public static VrrpAddress Ipv4Group { get; } = new(0xe0000012, false);

    /// <summary>ff02::12, the IPv6 multicast group for VRRP advertisements.</summary>
    public static VrrpAddress Ipv6Group { get; } = new(new UInt128(0xff02_0000_0000_0000, 0x12), true);

    /// <summary>True for the unspecified addresses 0.0.0.0 and ::, which mean "no address".</summary>
    public bool IsNone => Bits == UInt128.Zero;

    /// <summary>The length of this address in bytes: 4 or 16.</summary>
    public int Bytes => IsIpv6 ? Ipv6Bytes : Ipv4Bytes;

    /// <summary>True for fe80::/10, and for 169.254.0.0/16.</summary>
    public bool IsLinkLocal => IsIpv6 ? Bits >> 118 == 0x3fa : Bits >> 16 == 0xa9fe;

    /// <summary>True for 224.0.0.0/4 and ff00::/8.</summary>
    public bool IsMulticast => IsIpv6 ? Bits >> 120 == 0xff : Bits >> 28 == 0xe;

    /// <summary>Reads an address in network byte order. The length, 4 or 16 bytes, determines the family.</summary>
    public static VrrpAddress Read(ReadOnlySpan<byte> octets) => octets.Length == Ipv4Bytes
        ? new VrrpAddress(BinaryPrimitives.ReadUInt32BigEndian(octets), false)
        : new VrrpAddress(BinaryPrimitives.ReadUInt128BigEndian(octets), true);

    /// <summary>Converts from <see cref="IPAddress"/>, dropping any scope ID.</summary>
    public static VrrpAddress Of(IPAddress address)
    {
        Span<byte> octets = stackalloc byte[Ipv6Bytes];
        _ = address.TryWriteBytes(octets, out var count);
        return Read(octets[..count]);
    }

    /// <summary>Parses an address such as 192.0.2.1 or fe80::1. Returns false for invalid text, scope IDs, and
    /// IPv4 forms that are abbreviated or have leading zeros.</summary>
    public static bool TryParse(string text, out VrrpAddress address)
    {
        address = default;
        if (AddressText.Parse(text) is not { } parsed)
        {
            return false;
        }

        address = Of(parsed);
        return true;
    }

    /// <summary>Writes the address in network byte order. <paramref name="target"/> must have room for
    /// <see cref="Bytes"/> bytes.</summary>
    public void Write(Span<byte> target)
    {
        if (IsIpv6)
        {
            BinaryPrimitives.WriteUInt128BigEndian(target, Bits);
        }
        else
        {
            BinaryPrimitives.WriteUInt32BigEndian(target, (uint)Bits);
        }
    }

    /// <summary>Converts to an <see cref="IPAddress"/>.</summary>
    public IPAddress ToIPAddress()
    {
        Span<byte> octets = stackalloc byte[Ipv6Bytes];
        Write(octets);
        return new IPAddress(octets[..Bytes]);
    }

    /// <summary>Compares two addresses, first by family (IPv4 first) and then by numeric value.</summary>
    public int CompareTo(VrrpAddress other) =>
        IsIpv6 == other.IsIpv6 ? Bits.CompareTo(other.Bits) : IsIpv6.CompareTo(other.IsIpv6);

    /// <summary>Returns the address in standard notation.</summary>
    public override string ToString() => ToIPAddress().ToString();
}
