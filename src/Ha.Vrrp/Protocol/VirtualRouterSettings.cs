using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config.Routes;

namespace Ha.Vrrp.Protocol;

/// <summary>The class of a virtual router, which determines when it may become active. See "Three classes" in
/// docs/virtual-routers.md.</summary>
public enum VipClass
{
    /// <summary>The VRRP election alone decides. For gateways and stateless load balancers.</summary>
    Free,

    /// <summary>The VRRP election decides among the nodes that run a given resource. For services that may briefly run
    /// twice.</summary>
    Bound,

    /// <summary>Active only with a grant from the cluster, never just because the active router is silent. For data
    /// that must have a single writer.</summary>
    Fenced,
}

/// <summary>How advertisements are sent.</summary>
public enum VrrpTransport
{
    /// <summary>To the groups 224.0.0.18 and ff02::12.</summary>
    Multicast,

    /// <summary>One copy to each peer.</summary>
    Unicast,
}

/// <summary>The checksum form that is sent in VRRPv3 over IPv4. Both forms are always accepted.</summary>
public enum VrrpChecksumChoice
{
    /// <summary>The RFC 9568 form, until a peer is seen to use the other one.</summary>
    Auto,

    /// <summary>The checksum covers only the VRRP message.</summary>
    Rfc9568,

    /// <summary>The checksum includes the IP pseudo-header, as in keepalived and FRR.</summary>
    Rfc5798,
}

/// <summary>An address of a virtual router.</summary>
/// <param name="Address">The virtual IP.</param>
/// <param name="PrefixLength">The network prefix length.</param>
/// <param name="Interface">The interface to add it to; empty for the router's own interface.</param>
/// <param name="IsAdvertised">True if it is listed in advertisements.</param>
public sealed record VirtualAddress(VrrpAddress Address, int PrefixLength, string Interface, bool IsAdvertised)
{
    /// <summary>The label of an IPv4 address, such as eth0:1; empty for none.</summary>
    public string Label { get; init; } = "";

    /// <summary>The broadcast address of an IPv4 address; null for none.</summary>
    public VrrpAddress? Broadcast { get; init; }

    /// <summary>True if the host's outgoing connections may use this IPv6 address. Otherwise it is
    /// deprecated.</summary>
    public bool IsPreferred { get; init; }

    /// <summary>True if the address keeps its prefix length on the device with the virtual MAC.</summary>
    public bool KeepsPrefix { get; init; }
}

/// <summary>A unicast peer of a virtual router.</summary>
/// <param name="Address">The peer's address.</param>
/// <param name="MinTtl">The lowest TTL accepted from the peer.</param>
/// <param name="MaxTtl">The highest TTL accepted from the peer.</param>
/// <param name="IsMember">True for a configured member, false for an external router.</param>
public sealed record VrrpPeer(VrrpAddress Address, byte MinTtl, byte MaxTtl, bool IsMember);

/// <summary>The configuration of one virtual router on this node, for one address family. A router with IPv4 and IPv6
/// addresses has two instances. Durations are in nanoseconds, the unit of the real-time clock.</summary>
public sealed record VirtualRouterSettings
{
    /// <summary>The router's name in the configuration.</summary>
    public required string Id { get; init; }

    /// <summary>The virtual router ID (VRID), from 1 to 255.</summary>
    public required byte Vrid { get; init; }

    /// <summary>The VRRP version, 2 or 3.</summary>
    public byte Version { get; init; } = 3;

    /// <summary>True for IPv6, false for IPv4.</summary>
    public bool IsIpv6 { get; init; }

    /// <summary>The network interface on which advertisements are sent and received.</summary>
    public required string Interface { get; init; }

    /// <summary>The virtual IPs, in configuration order.</summary>
    public required IReadOnlyList<VirtualAddress> Addresses { get; init; }

    /// <summary>The virtual IPs that are listed in advertisements, in configuration order.</summary>
    public VrrpAddress[] Advertised { get; init; } = [];

    /// <summary>The routes that are installed while the router is active.</summary>
    public IReadOnlyList<Route> Routes { get; init; } = [];

    /// <summary>The policy routing rules that are installed while the router is active.</summary>
    public IReadOnlyList<RoutingRule> Rules { get; init; } = [];

    /// <summary>The configuration text of <see cref="Routes"/>, followed by that of <see cref="Rules"/>.</summary>
    public IReadOnlyList<string> RouteTexts { get; init; } = [];

    /// <summary>The configured priority: 1 to 254, or 255 for the address owner.</summary>
    public byte Priority { get; init; } = 100;

    /// <summary>The advertisement interval: a whole number of centiseconds, or of seconds in version 2.</summary>
    public long IntervalNs { get; init; } = 1_000_000_000;

    /// <summary>True if this router takes over from an active router with a lower priority.</summary>
    public bool Preempt { get; init; } = true;

    /// <summary>How long a lower-priority router must have been seen active before it is preempted.</summary>
    public long PreemptDelayNs { get; init; }

    /// <summary>The number of missed advertisements after which, plus the skew time, the active router is considered
    /// down.</summary>
    public int DownTimerAdverts { get; init; } = 3;

    /// <summary>How long after startup the router neither sends nor processes advertisements.</summary>
    public long StartupDelayNs { get; init; }

    /// <summary>How long the link may be down before it counts as a fault.</summary>
    public long LinkDownDelayNs { get; init; }

    /// <summary>The class, which determines when the router may become active.</summary>
    public VipClass Class { get; init; } = VipClass.Free;

    /// <summary>For class "free": true if the router gives up its addresses when the node loses quorum.</summary>
    public bool YieldsWithoutQuorum { get; init; }

    /// <summary>The resource that must be active on the same node; empty for none.</summary>
    public string BoundTo { get; init; } = "";

    /// <summary>Accept_Mode: true if packets to the virtual IPs are accepted even though this host is not the address
    /// owner.</summary>
    public bool Accepts { get; init; } = true;

    /// <summary>True if the router uses the virtual MAC address instead of the interface's own.</summary>
    public bool UsesVirtualMac { get; init; }

    /// <summary>Whether advertisements are sent by multicast or unicast.</summary>
    public VrrpTransport Transport { get; init; }

    /// <summary>The source address of advertisements. The "none" address selects the interface's first suitable
    /// address.</summary>
    public VrrpAddress Source { get; init; }

    /// <summary>The unicast peers. With multicast transport, these peers may also send by unicast.</summary>
    public VrrpPeer[] Peers { get; init; } = [];

    /// <summary>True if routers outside the cluster take part. They do not support this project's fixed takeover order
    /// (<see cref="VirtualRouterState.Rank"/>), so the RFC's skew time is used instead.</summary>
    public bool HasForeignPeers { get; init; }

    /// <summary>The checksum form to send in VRRPv3 over IPv4.</summary>
    public VrrpChecksumChoice Checksum { get; init; }

    /// <summary>The VRRPv2 authentication type.</summary>
    public VrrpAuthentication Authentication { get; init; }

    /// <summary>The VRRPv2 password as eight big-endian bytes, padded with zeros.</summary>
    public ulong Password { get; init; }

    /// <summary>Whether HMAC trailers are sent and required.</summary>
    public VrrpTrailerMode TrailerMode { get; init; }

    /// <summary>The HMAC keys. The first is used for signing.</summary>
    public VrrpTrailerKey[] TrailerKeys { get; init; } = [];

    /// <summary>True if an advertisement from a lower-priority active router is answered immediately, as RFC 9568
    /// specifies.</summary>
    public bool AnswersLower { get; init; } = true;

    /// <summary>The number of announcements (gratuitous ARP or unsolicited neighbor advertisements) sent on becoming
    /// active, from 1 to 10.</summary>
    public int Announcements { get; init; } = 5;

    /// <summary>The time after becoming active at which one more gratuitous ARP or neighbor advertisement is sent; 0
    /// for none.</summary>
    public long AnnounceRepeatNs { get; init; } = 5_000_000_000;

    /// <summary>The interval at which gratuitous ARPs or neighbor advertisements are repeated for as long as the router
    /// is active; 0 for no repeats.</summary>
    public long AnnounceRefreshNs { get; init; }

    /// <summary>The name of the router's sync group; empty for none.</summary>
    public string SyncGroup { get; init; } = "";

    /// <summary>True if this host is the address owner (priority 255).</summary>
    public bool IsOwner => Priority == VirtualRouterTimes.OwnerPriority;

    /// <summary>The virtual MAC address: 00-00-5E-00-01-VRID for IPv4 and 00-00-5E-00-02-VRID for IPv6. Source: RFC
    /// 9568, section 7.3.</summary>
    public long VirtualMac => 0x00005e_000100 + (IsIpv6 ? 0x100 : 0) + Vrid;
}
