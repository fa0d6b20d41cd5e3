using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Protocol;

/// <summary>The checksum forms under which a message is valid. Both can be valid at once, for example if the
/// pseudo-header sums to zero.</summary>
[Flags]
public enum VrrpChecksumForms
{
    /// <summary>The checksum is invalid in both forms.</summary>
    None = 0,

    /// <summary>The checksum covers only the message, as in VRRPv2 and in VRRPv3 over IPv4 under RFC 9568.</summary>
    MessageOnly = 1,

    /// <summary>The checksum includes a pseudo-header, as in VRRPv3 over IPv6, and over IPv4 in common implementations
    /// of RFC 5798.</summary>
    PseudoHeader = 2,
}

/// <summary>The authentication type of a VRRPv2 advertisement. Source: RFC 2338, section 5.3.6.</summary>
public enum VrrpAuthentication
{
    /// <summary>No authentication.</summary>
    None = 0,

    /// <summary>A cleartext password. It guards against misconfiguration, not against attackers.</summary>
    Password = 1,

    /// <summary>The IPsec Authentication Header. It is recognized but never trusted.</summary>
    Header = 2,
}

/// <summary>The header fields of a VRRP advertisement. To avoid allocation, the addresses stay in the packet and are
/// read with <see cref="VrrpCodec.AddressAt"/>.</summary>
public readonly record struct VrrpAdvert
{
    /// <summary>The VRRP version, 2 or 3.</summary>
    public byte Version { get; init; }

    /// <summary>The virtual router ID, from 1 to 255. A nonconforming sender may use 0.</summary>
    public byte Vrid { get; init; }

    /// <summary>The sender's priority: 1 to 254, 255 for the address owner, or 0 when the active router
    /// resigns.</summary>
    public byte Priority { get; init; }

    /// <summary>The number of addresses in the advertisement.</summary>
    public byte Count { get; init; }

    /// <summary>The sender's advertisement interval in centiseconds: 1 to 4095 in version 3, and a multiple of 100 in
    /// version 2. A nonconforming sender may use 0.</summary>
    public int IntervalCs { get; init; }

    /// <summary>True if the message arrived over IPv6, so its addresses are 16 bytes long.</summary>
    public bool IsIpv6 { get; init; }

    /// <summary>The authentication type of version 2; 0 in version 3.</summary>
    public byte AuthenticationType { get; init; }

    /// <summary>The eight bytes of VRRPv2 authentication data, big-endian.</summary>
    public ulong AuthenticationData { get; init; }

    /// <summary>The checksum forms under which the message is valid.</summary>
    public VrrpChecksumForms Checksum { get; init; }

    /// <summary>The message length in bytes, up to the last address or, in version 2, the end of the authentication
    /// data.</summary>
    public int MessageBytes { get; init; }

    /// <summary>The number of bytes in the packet after the message, such as an HMAC trailer.</summary>
    public int TrailingBytes { get; init; }
}

/// <summary>The IP header fields that matter for a VRRP message.</summary>
/// <param name="Source">The source address.</param>
/// <param name="Destination">The multicast group or the receiver's unicast address.</param>
/// <param name="Ttl">The TTL or hop limit, as received.</param>
public readonly record struct IpHeaderFields(VrrpAddress Source, VrrpAddress Destination, byte Ttl);
