namespace Ha.Vrrp.Protocol;

/// <summary>Explains in the log why an advertisement was discarded.</summary>
internal static class DiscardText
{
    /// <summary>Returns a clause that follows "because".</summary>
    public static string Of(VrrpDiscard reason) => reason switch
    {
        VrrpDiscard.Fragment => "it was fragmented, which is not supported; the sender may list too many virtual IPs for the MTU",
        VrrpDiscard.Length => "it is truncated",
        VrrpDiscard.Version => "its VRRP version differs from this router's",
        VrrpDiscard.Type => "its message type is unknown",
        VrrpDiscard.Vrid => "none of this host's virtual routers on this interface has the advertisement's VRID",
        VrrpDiscard.Ttl => "its TTL is outside the allowed range, as when a packet was routed from another network",
        VrrpDiscard.Checksum => "its checksum is wrong",
        VrrpDiscard.AuthType => "its authentication type differs from this router's",
        VrrpDiscard.Auth => "its password differs from this router's",
        VrrpDiscard.Interval => "its advertisement interval is zero or differs from this router's",
        VrrpDiscard.Count => "it lists no virtual IP address",
        VrrpDiscard.FirstAddress => "the first virtual IPv6 address that it lists is not link-local",
        VrrpDiscard.Addresses => "it lists none of this router's virtual addresses",
        VrrpDiscard.Destination => "the sender and this router use different transports (multicast and unicast)",
        VrrpDiscard.Own => "its source address belongs to this host, so another host uses the same address or the network looped the packet back",
        VrrpDiscard.Peer => "the sender is not one of this router's unicast peers",
        VrrpDiscard.Trailer => "its HMAC signature is missing or invalid",
        _ => "it is invalid",
    };

    /// <summary>Returns a sentence that says what to do.</summary>
    public static string AdviceFor(VrrpDiscard reason) => reason == VrrpDiscard.Own
        ? "Check the network for a duplicate IP address or a loop." : "Compare the VRRP settings of both hosts.";
}
