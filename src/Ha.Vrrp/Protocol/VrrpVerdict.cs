namespace Ha.Vrrp.Protocol;

/// <summary>The reason why an advertisement is discarded. <c>ha vrrp decode</c> prints these names.</summary>
public enum VrrpDiscard
{
    /// <summary>The advertisement is accepted.</summary>
    None,

    /// <summary>The packet is an IP fragment.</summary>
    Fragment,

    /// <summary>The message is truncated.</summary>
    Length,

    /// <summary>The version is unknown or differs from the router's.</summary>
    Version,

    /// <summary>The message type is not an advertisement.</summary>
    Type,

    /// <summary>The interface has no router with this VRID and address family.</summary>
    Vrid,

    /// <summary>The TTL is not 255, so the packet was routed, or it is outside a unicast peer's allowed
    /// range.</summary>
    Ttl,

    /// <summary>The checksum is wrong.</summary>
    Checksum,

    /// <summary>The authentication type differs from the router's.</summary>
    AuthType,

    /// <summary>The password is wrong.</summary>
    Auth,

    /// <summary>The interval is 0 or, in version 2, differs from the router's.</summary>
    Interval,

    /// <summary>The address count is 0.</summary>
    Count,

    /// <summary>The first IPv6 address is not link-local.</summary>
    FirstAddress,

    /// <summary>In version 2, the list has none of the router's addresses, and the sender is not the address
    /// owner.</summary>
    Addresses,

    /// <summary>A multicast router received unicast from an unlisted host, or a unicast router received
    /// multicast.</summary>
    Destination,

    /// <summary>The source address is this host's own.</summary>
    Own,

    /// <summary>The sender is not a configured unicast peer.</summary>
    Peer,

    /// <summary>The HMAC trailer is missing or invalid.</summary>
    Trailer,
}

/// <summary>Irregularities of an accepted advertisement that are worth logging.</summary>
[Flags]
public enum VrrpRemarks
{
    /// <summary>No irregularities.</summary>
    None = 0,

    /// <summary>The interval differs from the configured one.</summary>
    Interval = 1,

    /// <summary>The addresses differ from the configured ones.</summary>
    Addresses = 2,

    /// <summary>Extra bytes follow the message.</summary>
    Trailing = 4,
}

/// <summary>The set of rules by which advertisements are validated.</summary>
public enum VrrpPolicy
{
    /// <summary>RFC 9568; RFC 3768 for version 2.</summary>
    Rfc9568,

    /// <summary>RFC 5798 as keepalived and FRR interpret it; RFC 3768 for version 2.</summary>
    Rfc5798,

    /// <summary>RFC 9568, but accepting both checksum forms in VRRPv3 over IPv4. Running routers use this
    /// policy.</summary>
    Dual,
}

/// <summary>The result of validating an advertisement.</summary>
/// <param name="Router">The index of the matching router; -1 if there is none.</param>
/// <param name="Discard">The reason for discarding the advertisement, or None.</param>
/// <param name="Remarks">Irregularities to log.</param>
public readonly record struct VrrpVerdict(int Router, VrrpDiscard Discard, VrrpRemarks Remarks)
{
    /// <summary>True if the advertisement is accepted.</summary>
    public bool IsAccepted => Discard == VrrpDiscard.None;
}
