using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config.Routes;

/// <summary>An IP network, or a single address.</summary>
/// <param name="Address">The network's base address.</param>
/// <param name="Length">The prefix length in bits.</param>
public sealed record NetworkPrefix(IPAddress Address, int Length);

/// <summary>A next hop of a route.</summary>
/// <param name="Via">The gateway; null if the network is directly connected.</param>
/// <param name="Device">The network interface; empty to let the kernel choose it from the gateway.</param>
/// <param name="Weight">The hop's share of the traffic in a multipath route, 1 to 256.</param>
/// <param name="IsOnLink">True if the gateway counts as directly reachable even if it is in none of the interface's
/// subnets.</param>
public sealed record RouteHop(IPAddress? Via, string Device, int Weight, bool IsOnLink);

/// <summary>A kernel route metric, such as the MTU.</summary>
/// <param name="Number">The RTAX_* attribute number.</param>
/// <param name="Value">The value.</param>
/// <param name="IsLocked">True if the kernel must not update the value, for example by path MTU discovery.</param>
public sealed record RouteMetric(int Number, uint Value, bool IsLocked);

/// <summary>Where a route is inserted relative to existing routes to the same network.</summary>
public enum RoutePlace
{
    /// <summary>Before the existing routes (<c>ip route prepend</c>).</summary>
    First,

    /// <summary>After the existing routes (<c>ip route append</c>).</summary>
    Last,

    /// <summary>Only if no such route exists (<c>ip route add</c>).</summary>
    Alone,
}

/// <summary>A kernel route, as specified to <c>ip route add</c>.</summary>
public sealed record Route
{
    /// <summary>The route type: unicast, local, blackhole, unreachable, prohibit or throw.</summary>
    public string Kind { get; init; } = "unicast";

    /// <summary>The destination network.</summary>
    public required NetworkPrefix To { get; init; }

    /// <summary>The next hops. Several hops share the load; types such as blackhole have none.</summary>
    public ValueList<RouteHop> Hops { get; init; } = [];

    /// <summary>The preferred source address for locally generated packets; null to let the kernel choose.</summary>
    public IPAddress? Source { get; init; }

    /// <summary>The name or number of the routing table.</summary>
    public string Table { get; init; } = "main";

    /// <summary>The route's metric, where lower is preferred; 0 if not specified.</summary>
    public uint Priority { get; init; }

    /// <summary>The type of service (TOS) that packets must have; 0 matches all.</summary>
    public byte Tos { get; init; }

    /// <summary>The route scope (global, link, host and so on) as the kernel's number; null to derive it from the other
    /// fields.</summary>
    public byte? Scope { get; init; }

    /// <summary>The route's kernel metrics, such as the MTU.</summary>
    public ValueList<RouteMetric> Metrics { get; init; } = [];

    /// <summary>Where the route is inserted relative to existing routes to the same network.</summary>
    public RoutePlace Place { get; init; }
}

/// <summary>An inclusive range of numbers.</summary>
public sealed record NumberRange(uint First, uint Last);

/// <summary>A routing policy rule, as specified to <c>ip rule add</c>.</summary>
public sealed record RoutingRule
{
    /// <summary>True for an IPv6 rule.</summary>
    public bool IsIpv6 { get; init; }

    /// <summary>True if the selector is inverted, so that the rule applies to packets that do not match.</summary>
    public bool IsNot { get; init; }

    /// <summary>The source network to match; null for any.</summary>
    public NetworkPrefix? From { get; init; }

    /// <summary>The destination network to match; null for any.</summary>
    public NetworkPrefix? To { get; init; }

    /// <summary>The rule's action: table, goto, blackhole, unreachable or prohibit.</summary>
    public string Action { get; init; } = "table";

    /// <summary>The name or number of the routing table; empty for none.</summary>
    public string Table { get; init; } = "";

    /// <summary>For the goto action: the priority of the rule to jump to.</summary>
    public uint GoTo { get; init; }

    /// <summary>The rule's priority, where the lowest number is evaluated first; null if not specified.</summary>
    public uint? Priority { get; init; }

    /// <summary>The incoming interface to match (iif); empty for any.</summary>
    public string Input { get; init; } = "";

    /// <summary>Matches packets from sockets bound to this interface (oif); empty for any.</summary>
    public string Output { get; init; } = "";

    /// <summary>The firewall mark to match (fwmark); null for any.</summary>
    public uint? Mark { get; init; }

    /// <summary>The mask applied to the firewall mark.</summary>
    public uint Mask { get; init; } = uint.MaxValue;

    /// <summary>The type of service (TOS) to match; 0 for any.</summary>
    public byte Tos { get; init; }

    /// <summary>The IP protocol number to match; 0 for any.</summary>
    public byte Protocol { get; init; }

    /// <summary>The source ports to match; null for any.</summary>
    public NumberRange? SourcePorts { get; init; }

    /// <summary>The destination ports to match; null for any.</summary>
    public NumberRange? TargetPorts { get; init; }

    /// <summary>The user IDs to match (uidrange); null for any.</summary>
    public NumberRange? Users { get; init; }

    /// <summary>Ignores routes whose prefix length is at most this value (suppress_prefixlength); null to ignore
    /// none.</summary>
    public uint? SuppressPrefixLength { get; init; }
}
