using System.Security.Cryptography;
using Ha.Resources.Agents.Vip;

namespace Ha.Vrrp.Protocol;

/// <summary>Validates a received VRRP advertisement before it reaches the state machine.</summary>
/// <remarks>Sources: RFC 9568, section 7.1, with errata 8299 (address count 0), 8300 (first address) and 8301 (interval
/// 0); RFC 3768, section 7.1. The length is checked first, because CARP uses the same IP protocol number and would
/// otherwise look like a priority 0 advertisement.</remarks>
public static class AdvertChecks
{
    private const byte FullTtl = 255;

    /// <summary>Validates the payload of one IP packet against the virtual routers on the receiving interface. Does not
    /// allocate.</summary>
    /// <param name="routers">The virtual routers on the interface.</param>
    /// <param name="own">This host's IPv4 and IPv6 source addresses on the interface, if any.</param>
    /// <param name="payload">The IP payload.</param>
    /// <param name="ipHeader">The packet's source, destination and TTL.</param>
    /// <param name="policy">Which RFC's rules to apply.</param>
    /// <param name="advert">The decoded advertisement; the default value if the payload is malformed.</param>
    public static VrrpVerdict Validate(
        ReadOnlySpan<VirtualRouterSettings> routers, ReadOnlySpan<VrrpAddress> own, ReadOnlySpan<byte> payload,
        in IpHeaderFields ipHeader, VrrpPolicy policy, out VrrpAdvert advert)
    {
        if (!VrrpCodec.TryDecode(payload, ipHeader, out advert, out var error))
        {
            return new VrrpVerdict(-1, DiscardOf(error), VrrpRemarks.None);
        }

        var index = Find(routers, advert, out var isOtherVersion);
        if (index < 0)
        {
            return new VrrpVerdict(
                -1, isOtherVersion ? VrrpDiscard.Version : VrrpDiscard.Vrid, VrrpRemarks.None);
        }

        var router = routers[index];
        var discard = advert.Version == 2
            ? ValidateVersion2(router, payload, advert, ipHeader, out var remarks)
            : ValidateVersion3(router, payload, advert, ipHeader, policy, out remarks);
        if (discard == VrrpDiscard.None)
        {
            discard = ValidateEndpoints(router, own, ipHeader);
        }

        return new VrrpVerdict(
            index, discard,
            discard != VrrpDiscard.None ? VrrpRemarks.None
                : advert.TrailingBytes > 0 ? remarks | VrrpRemarks.Trailing : remarks);
    }

    /// <summary>Maps a decoding error to its discard reason.</summary>
    public static VrrpDiscard DiscardOf(VrrpDecodeError error) => error switch
    {
        VrrpDecodeError.None => VrrpDiscard.None,
        VrrpDecodeError.UnknownVersion => VrrpDiscard.Version,
        VrrpDecodeError.NotAdvertisement => VrrpDiscard.Type,
        _ => VrrpDiscard.Length,
    };

    /// <summary>Returns the discard reason, if any, for a result of the HMAC trailer check under the given
    /// mode.</summary>
    public static VrrpDiscard ValidateTrailer(VrrpTrailerMode mode, VrrpTrailerError error) => (mode, error) switch
    {
        (VrrpTrailerMode.Off, _) or (_, VrrpTrailerError.None) => VrrpDiscard.None,
        (VrrpTrailerMode.ReceiveOnly or VrrpTrailerMode.Permissive, VrrpTrailerError.Missing) => VrrpDiscard.None,
        _ => VrrpDiscard.Trailer,
    };

    private static int Find(
        ReadOnlySpan<VirtualRouterSettings> routers, in VrrpAdvert advert, out bool isOtherVersion)
    {
        isOtherVersion = false;
        for (var index = 0; index < routers.Length; index++)
        {
            var router = routers[index];
            if (router.Vrid == advert.Vrid && router.IsIpv6 == advert.IsIpv6)
            {
                if (router.Version == advert.Version)
                {
                    return index;
                }

                isOtherVersion = true;
            }
        }

        return -1;
    }

    private static VrrpDiscard ValidateVersion3(
        VirtualRouterSettings router, ReadOnlySpan<byte> payload, in VrrpAdvert advert, in IpHeaderFields ipHeader,
        VrrpPolicy policy, out VrrpRemarks remarks)
    {
        remarks = VrrpRemarks.None;
        var accepted = (advert.IsIpv6, policy) switch
        {
            (true, _) or (false, VrrpPolicy.Rfc5798) => VrrpChecksumForms.PseudoHeader,
            (false, VrrpPolicy.Rfc9568) => VrrpChecksumForms.MessageOnly,
            _ => VrrpChecksumForms.MessageOnly | VrrpChecksumForms.PseudoHeader,
        };
        var isStrict = policy != VrrpPolicy.Rfc5798;
        var discard = true switch
        {
            _ when !IsTtlRight(router, ipHeader) => VrrpDiscard.Ttl,
            _ when (advert.Checksum & accepted) == 0 => VrrpDiscard.Checksum,
            _ when isStrict && advert.Count == 0 => VrrpDiscard.Count,
            _ when isStrict && advert.IntervalCs == 0 => VrrpDiscard.Interval,
            _ when isStrict && advert.IsIpv6 && !VrrpCodec.AddressAt(payload, advert, 0).IsLinkLocal
                => VrrpDiscard.FirstAddress,
            _ => VrrpDiscard.None,
        };

        // An empty address list or a zero interval is not reported as a mismatch.
        if (discard == VrrpDiscard.None && advert.Count > 0 && !HasSameAddresses(router, payload, advert))
        {
            remarks |= VrrpRemarks.Addresses;
        }

        if (discard == VrrpDiscard.None && advert.IntervalCs > 0 && !HasSameInterval(router, advert))
        {
            remarks |= VrrpRemarks.Interval;
        }

        return discard;
    }

    private static VrrpDiscard ValidateVersion2(
        VirtualRouterSettings router, ReadOnlySpan<byte> payload, in VrrpAdvert advert, in IpHeaderFields ipHeader,
        out VrrpRemarks remarks)
    {
        var isSame = HasSameAddresses(router, payload, advert);
        remarks = isSame ? VrrpRemarks.None : VrrpRemarks.Addresses;
        return true switch
        {
            _ when !IsTtlRight(router, ipHeader) => VrrpDiscard.Ttl,
            _ when (advert.Checksum & VrrpChecksumForms.MessageOnly) == 0 => VrrpDiscard.Checksum,
            _ when advert.AuthenticationType != (byte)router.Authentication => VrrpDiscard.AuthType,
            _ when router.Authentication == VrrpAuthentication.Password && !IsPasswordRight(router, advert)
                => VrrpDiscard.Auth,
            _ when !HasSameInterval(router, advert) => VrrpDiscard.Interval,

            // A discard would leave a common address on two hosts. Without one, the sender is another virtual router.
            _ when !isSame && advert.Priority != VirtualRouterTimes.OwnerPriority
                && CountOwnAddresses(router, payload, advert) == 0 => VrrpDiscard.Addresses,
            _ => VrrpDiscard.None,
        };
    }

    // Checks source and destination. A multicast router accepts multicast, and unicast from its configured peers. A
    // unicast router accepts only unicast from its peers.
    private static VrrpDiscard ValidateEndpoints(
        VirtualRouterSettings router, ReadOnlySpan<VrrpAddress> own, in IpHeaderFields ipHeader)
    {
        foreach (var address in own)
        {
            if (address == ipHeader.Source)
            {
                return VrrpDiscard.Own;
            }
        }

        var isPeer = PeerOf(router, ipHeader.Source) is not null;
        return (router.Transport, ipHeader.Destination.IsMulticast) switch
        {
            (VrrpTransport.Multicast, true) => VrrpDiscard.None,
            (VrrpTransport.Multicast, false) => isPeer ? VrrpDiscard.None : VrrpDiscard.Destination,
            (_, true) => VrrpDiscard.Destination,
            _ => isPeer ? VrrpDiscard.None : VrrpDiscard.Peer,
        };
    }

    private static bool IsTtlRight(VirtualRouterSettings router, in IpHeaderFields ipHeader) =>
        ipHeader.Destination.IsMulticast || PeerOf(router, ipHeader.Source) is not { } peer
            ? ipHeader.Ttl == FullTtl
            : ipHeader.Ttl >= peer.MinTtl && ipHeader.Ttl <= peer.MaxTtl;

    private static VrrpPeer? PeerOf(VirtualRouterSettings router, VrrpAddress source)
    {
        foreach (var peer in router.Peers)
        {
            if (peer.Address == source)
            {
                return peer;
            }
        }

        return null;
    }

    private static bool HasSameInterval(VirtualRouterSettings router, in VrrpAdvert advert) =>
        advert.IntervalCs * VirtualRouterTimes.CentisecondNs == router.IntervalNs;

    // Compares the addresses as sets, ignoring their order.
    private static bool HasSameAddresses(
        VirtualRouterSettings router, ReadOnlySpan<byte> payload, in VrrpAdvert advert) =>
        advert.Count == router.Advertised.Length && CountOwnAddresses(router, payload, advert) == advert.Count;

    private static int CountOwnAddresses(VirtualRouterSettings router, ReadOnlySpan<byte> payload, in VrrpAdvert advert)
    {
        var count = 0;
        for (var index = 0; index < advert.Count; index++)
        {
            count += Array.IndexOf(router.Advertised, VrrpCodec.AddressAt(payload, advert, index)) < 0 ? 0 : 1;
        }

        return count;
    }

    private static bool IsPasswordRight(VirtualRouterSettings router, in VrrpAdvert advert)
    {
        Span<byte> ours = stackalloc byte[sizeof(ulong)];
        Span<byte> theirs = stackalloc byte[sizeof(ulong)];
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(ours, router.Password);
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64BigEndian(theirs, advert.AuthenticationData);
        return CryptographicOperations.FixedTimeEquals(ours, theirs);
    }
}
