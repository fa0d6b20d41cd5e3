using System.Net;
using Ha.InformationBase.Model;

namespace Ha.Vrrp.Config.Routes;

/// <summary>A network, or a single address.</summary>
/// <param name="Address">Its first address.</param>
/// <param name="Length">Bits that all of its addresses share.</param>
public sealed record NetworkPrefix(IPAddress Address, int Length);

/// <summary>A way to the next router.</summary>
/// <param name="Via">The next router; null where the network is on the link itself.</param>
/// <param name="Device">The interface; empty where the kernel finds it by the next router.</param>
/// <param name="Weight">1 to 256: its share where there are several.</param>
/// <param name="IsOnLink">The next router counts as reachable, whatever the interface's networks are.</param>
public sealed record RouteHop(IPAddress? Via, string Device, int Weight, bool IsOnLink);

/// <summary>A number that the kernel keeps with a route, such as its mtu.</summary>
/// <param name="Number">RTAX number.</param>
/// <param name="Value">The value.</param>
/// <param name="IsLocked">The kernel's own findings do not change it.</param>
public sealed record RouteMetric(int Number, uint Value, bool IsLocked);

/// <summary>Where a route stands among others to the same network.</summary>
public enum RoutePlace
{
    /// <summary>Before them.</summary>
    First,

    /// <summary>After them.</summary>
    Last,

    /// <summary>It is set only where there is none.</summary>
    Alone,
}

/// <summary>A route, in the meaning of `ip route add`.</summary>
public sealed record Route
{
    /// <summary>unicast, local, blackhole, unreachable, prohibit or throw.</summary>
    public string Kind { get; init; } = "unicast";

    /// <summary>Where it leads.</summary>
    public required NetworkPrefix To { get; init; }

    /// <summary>Over whom: several share the load; none where packets end here.</summary>
    public ValueList<RouteHop> Hops { get; init; } = [];

    /// <summary>The address that this host's own connections come from; null for the kernel's choice.</summary>
    public IPAddress? Source { get; init; }

    /// <summary>Name or number of its table.</summary>
    public string Table { get; init; } = "main";

    /// <summary>The lower the better; 0 where nobody said.</summary>
    public uint Priority { get; init; }

    /// <summary>For packets with this type of service; 0 for all.</summary>
    public byte Service { get; init; }

    /// <summary>How far away it leads; null for what follows from the rest.</summary>
    public byte? Scope { get; init; }

    /// <summary>What the kernel keeps with it.</summary>
    public ValueList<RouteMetric> Metrics { get; init; } = [];

    /// <summary>Where it stands.</summary>
    public RoutePlace Place { get; init; }
}

/// <summary>From and to, both in it.</summary>
public sealed record NumberRange(uint First, uint Last);

/// <summary>A rule that says which packets a table is for, in the meaning of `ip rule add`.</summary>
public sealed record RoutingRule
{
    /// <summary>It is about IPv6.</summary>
    public bool IsIpv6 { get; init; }

    /// <summary>It holds for packets for which the rest does not.</summary>
    public bool IsNot { get; init; }

    /// <summary>Where they come from; null for anywhere.</summary>
    public NetworkPrefix? From { get; init; }

    /// <summary>Where they go; null for anywhere.</summary>
    public NetworkPrefix? To { get; init; }

    /// <summary>table, goto, blackhole, unreachable or prohibit.</summary>
    public string Action { get; init; } = "table";

    /// <summary>Name or number of the table; empty for none.</summary>
    public string Table { get; init; } = "";

    /// <summary>The rule that is looked at next.</summary>
    public uint GoTo { get; init; }

    /// <summary>Its place among the rules: the lowest is looked at first; null where nobody said.</summary>
    public uint? Priority { get; init; }

    /// <summary>Packets that came by this interface; empty for all.</summary>
    public string Input { get; init; } = "";

    /// <summary>Packets of sockets that are bound to this interface; empty for all.</summary>
    public string Output { get; init; } = "";

    /// <summary>Packets with this mark; null for all.</summary>
    public uint? Mark { get; init; }

    /// <summary>The bits of the mark that count.</summary>
    public uint Mask { get; init; } = uint.MaxValue;

    /// <summary>Packets with this type of service; 0 for all.</summary>
    public byte Service { get; init; }

    /// <summary>Number of their protocol; 0 for all.</summary>
    public byte Protocol { get; init; }

    /// <summary>Ports that they come from.</summary>
    public NumberRange? SourcePorts { get; init; }

    /// <summary>Ports that they go to.</summary>
    public NumberRange? TargetPorts { get; init; }

    /// <summary>Packets of these users.</summary>
    public NumberRange? Users { get; init; }

    /// <summary>Routes of the table that are no longer than this do not count; null for all count.</summary>
    public uint? LongerThan { get; init; }
}
