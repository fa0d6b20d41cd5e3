using System.Buffers.Binary;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Protocol;

/// <summary>The reason why a payload is not a well-formed VRRP advertisement.</summary>
public enum VrrpDecodeError
{
    /// <summary>The payload is well-formed.</summary>
    None,

    /// <summary>The payload is shorter than the eight-byte header.</summary>
    TooShort,

    /// <summary>The version is neither 3 nor, over IPv4, 2.</summary>
    UnknownVersion,

    /// <summary>The message type is not 1 (advertisement).</summary>
    NotAdvertisement,

    /// <summary>The payload is too short for its address count and, in version 2, the authentication data. CARP
    /// packets, which use the same IP protocol number, fail with this error.</summary>
    Incomplete,
}

/// <summary>Encodes and decodes VRRP messages without allocating: version 2 over IPv4 (RFC 3768, section 5) and version
/// 3 over IPv4 and IPv6 (RFC 9568, section 5).</summary>
public static class VrrpCodec
{
    /// <summary>The IP protocol number of VRRP.</summary>
    public const byte Protocol = 112;

    /// <summary>The length of the header that precedes the addresses.</summary>
    public const int HeaderBytes = 8;

    /// <summary>The length of the authentication data that follows the addresses in version 2.</summary>
    public const int AuthenticationBytes = 8;

    /// <summary>The longest interval that version 3 can encode in its 12-bit field, in centiseconds.</summary>
    public const int MaxIntervalCs = 4095;

    /// <summary>The longest interval that version 2 can encode, in seconds.</summary>
    public const int MaxIntervalSeconds = 255;

    private const byte Advertisement = 1;
    private const int ChecksumAt = 6;

    /// <summary>The length of the longest possible message of either version.</summary>
    public const int MaxMessageBytes = HeaderBytes + (255 * VrrpAddress.Ipv6Bytes);

    /// <summary>Decodes an untrusted IP payload without throwing. The payload must be cut to the length in the IP
    /// header, without Ethernet padding.</summary>
    /// <returns>False, with the reason, if the payload is malformed. Checksum, interval and addresses are validated by
    /// <see cref="AdvertChecks"/>.</returns>
    public static bool TryDecode(
        ReadOnlySpan<byte> payload, in IpHeaderFields ipHeader, out VrrpAdvert advert, out VrrpDecodeError error)
    {
        advert = default;
        var isIpv6 = ipHeader.Source.IsIpv6;
        error = payload switch
        {
            { Length: < HeaderBytes } => VrrpDecodeError.TooShort,
            _ when !IsKnownVersion(payload[0] >> 4, isIpv6) => VrrpDecodeError.UnknownVersion,
            _ when (payload[0] & 15) != Advertisement => VrrpDecodeError.NotAdvertisement,
            _ when payload.Length < MessageBytesOf(payload[0] >> 4, payload[3], isIpv6) => VrrpDecodeError.Incomplete,
            _ => VrrpDecodeError.None,
        };
        if (error != VrrpDecodeError.None)
        {
            return false;
        }

        var version = payload[0] >> 4;
        var length = MessageBytesOf(version, payload[3], isIpv6);
        advert = new VrrpAdvert
        {
            Version = (byte)version,
            Vrid = payload[1],
            Priority = payload[2],
            Count = payload[3],
            IntervalCs = version == 2 ? payload[5] * 100 : BinaryPrimitives.ReadUInt16BigEndian(payload[4..]) & 0xfff,
            IsIpv6 = isIpv6,
            AuthenticationType = version == 2 ? payload[4] : (byte)0,
            AuthenticationData = version == 2
                ? BinaryPrimitives.ReadUInt64BigEndian(payload[(length - AuthenticationBytes)..]) : 0,
            Checksum = FormsOf(payload[..length], ipHeader),
            MessageBytes = length,
            TrailingBytes = payload.Length - length,
        };
        return true;
    }

    /// <summary>Reads one address of a decoded message.</summary>
    /// <param name="payload">The bytes that were decoded.</param>
    /// <param name="advert">The decoded header.</param>
    /// <param name="index">The zero-based position of the address.</param>
    public static VrrpAddress AddressAt(ReadOnlySpan<byte> payload, in VrrpAdvert advert, int index)
    {
        var bytes = advert.IsIpv6 ? VrrpAddress.Ipv6Bytes : VrrpAddress.Ipv4Bytes;
        return VrrpAddress.Read(payload.Slice(HeaderBytes + (index * bytes), bytes));
    }

    /// <summary>Encodes an advertisement.</summary>
    /// <param name="target">The buffer for the message.</param>
    /// <param name="advert">Supplies the version, VRID, priority, interval, authentication and checksum form. If it
    /// names both forms or neither, the RFC 9568 form is used.</param>
    /// <param name="addresses">At most 255 addresses, of the same family as <paramref name="ipHeader"/>.</param>
    /// <param name="ipHeader">The source and destination, for the pseudo-header.</param>
    /// <returns>The number of bytes written; 0 if the message does not fit.</returns>
    public static int Encode(
        Span<byte> target, in VrrpAdvert advert, ReadOnlySpan<VrrpAddress> addresses, in IpHeaderFields ipHeader)
    {
        var isIpv6 = ipHeader.Source.IsIpv6;
        var length = MessageBytesOf(advert.Version, addresses.Length, isIpv6);
        if (addresses.Length > 255 || target.Length < length)
        {
            return 0;
        }

        var message = target[..length];
        message.Clear();
        message[0] = (byte)(advert.Version << 4 | Advertisement);
        message[1] = advert.Vrid;
        message[2] = advert.Priority;
        message[3] = (byte)addresses.Length;
        if (advert.Version == 2)
        {
            message[4] = advert.AuthenticationType;
            message[5] = (byte)Math.Clamp(advert.IntervalCs / 100, 1, MaxIntervalSeconds);
            BinaryPrimitives.WriteUInt64BigEndian(message[(length - AuthenticationBytes)..], advert.AuthenticationData);
        }
        else
        {
            BinaryPrimitives.WriteUInt16BigEndian(
                message[4..], (ushort)Math.Clamp(advert.IntervalCs, 1, MaxIntervalCs));
        }

        var at = HeaderBytes;
        foreach (var address in addresses)
        {
            address.Write(message[at..]);
            at += isIpv6 ? VrrpAddress.Ipv6Bytes : VrrpAddress.Ipv4Bytes;
        }

        var usesPseudoHeader = advert.Version != 2 && (isIpv6 || advert.Checksum == VrrpChecksumForms.PseudoHeader);
        BinaryPrimitives.WriteUInt16BigEndian(
            message[ChecksumAt..],
            InternetChecksum(Sum(message) + (usesPseudoHeader ? PseudoHeaderSum(ipHeader, length) : 0)));
        return length;
    }

    /// <summary>Returns the length of a message with the given version and address count.</summary>
    public static int MessageBytesOf(int version, int count, bool isIpv6) =>
        HeaderBytes + (count * (isIpv6 ? VrrpAddress.Ipv6Bytes : VrrpAddress.Ipv4Bytes))
        + (version == 2 ? AuthenticationBytes : 0);

    /// <summary>Returns the checksum forms under which a message is valid.</summary>
    public static VrrpChecksumForms FormsOf(ReadOnlySpan<byte> message, in IpHeaderFields ipHeader)
    {
        var sum = Sum(message);
        return (InternetChecksum(sum) == 0 ? VrrpChecksumForms.MessageOnly : VrrpChecksumForms.None)
            | (InternetChecksum(sum + PseudoHeaderSum(ipHeader, message.Length)) == 0
                ? VrrpChecksumForms.PseudoHeader : VrrpChecksumForms.None);
    }

    private static bool IsKnownVersion(int version, bool isIpv6) => version == 3 || (version == 2 && !isIpv6);

    private static uint PseudoHeaderSum(in IpHeaderFields ipHeader, int length) =>
        Protocol + (uint)length + SumOf(ipHeader.Source) + SumOf(ipHeader.Destination);

    private static uint SumOf(VrrpAddress address)
    {
        uint sum = 0;
        for (var bits = address.Bits; bits != UInt128.Zero; bits >>= 16)
        {
            sum += (uint)(bits & 0xffff);
        }

        return sum;
    }

    private static uint Sum(ReadOnlySpan<byte> octets)
    {
        uint sum = 0;
        while (octets.Length > 1)
        {
            sum += BinaryPrimitives.ReadUInt16BigEndian(octets);
            octets = octets[2..];
        }

        return octets.IsEmpty ? sum : sum + ((uint)octets[0] << 8);
    }

    private static ushort InternetChecksum(uint sum)
    {
        while (sum >> 16 != 0)
        {
            sum = (sum & 0xffff) + (sum >> 16);
        }

        return (ushort)~sum;
    }
}
