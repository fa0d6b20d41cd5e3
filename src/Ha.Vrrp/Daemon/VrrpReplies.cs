using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Daemon;

/// <summary>The status of all virtual routers in one process. Schema ha/vrrp/1: fields may be added, but never changed
/// or removed.</summary>
internal sealed record VrrpReply
{
    public string Schema { get; init; } = "ha/vrrp/1";

    public required string Host { get; init; }

    public required IReadOnlyList<VrrpRouterReply> Routers { get; init; }

    /// <summary>The routers that wait for an interface or a source address; null if there are none.</summary>
    public IReadOnlyList<string>? Waiting { get; init; }

    public required VrrpHostReply Timing { get; init; }

    /// <summary>The number of IP protocol 112 packets that matched no router, such as CARP packets.</summary>
    public long Foreign { get; init; }
}

/// <summary>The load balancers of <c>ha vrrp run</c> on one host.</summary>
internal sealed record BalancersReply(IReadOnlyList<BalancerReport> Balancers)
{
    [JsonPropertyOrder(-1)]
    public string Schema { get; init; } = "ha/balancers/1";
}

/// <summary>The parameter file that the daemon writes for a resource's VRRP process: the resource ID, the node name and
/// the resource's parameters.</summary>
internal sealed record VrrpMemberFile(string Resource, string Node, SortedDictionary<string, string> Parameters);

/// <summary>The status of one virtual router.</summary>
internal sealed record VrrpRouterReply
{
    public required string Id { get; init; }

    /// <summary>One of "active", "backup", "fault" and "stopped".</summary>
    public required string Role { get; init; }

    /// <summary>The seconds since the last role change.</summary>
    public required double Since { get; init; }

    public required int Vrid { get; init; }

    public required int Version { get; init; }

    /// <summary>Either "ipv4" or "ipv6".</summary>
    public required string Family { get; init; }

    public required string Interface { get; init; }

    /// <summary>The effective priority, including the checks' weights.</summary>
    public required int Priority { get; init; }

    public required int ConfiguredPriority { get; init; }

    /// <summary>The effective advertisement interval in milliseconds: the configured one, or the shortest that this
    /// host can sustain if that is longer.</summary>
    public required double IntervalMs { get; init; }

    public required IReadOnlyList<string> Addresses { get; init; }

    /// <summary>The source address of advertisements; empty for none.</summary>
    public required string Source { get; init; }

    /// <summary>The address of the active router that was seen last; empty for none.</summary>
    public required string ActivePeer { get; init; }

    public required int ActivePriority { get; init; }

    /// <summary>The number of failed checks that make the router ineligible.</summary>
    public required int Faults { get; init; }

    public string SyncGroup { get; init; } = "";

    /// <summary>One of "free", "bound" and "fenced".</summary>
    public string Class { get; init; } = "free";

    /// <summary>True if the router's addresses are installed.</summary>
    public bool Holds { get; init; }

    /// <summary>The number of the newest grant received; 0 for none.</summary>
    public ulong Epoch { get; init; }

    /// <summary>The milliseconds until the grant expires; 0 if there is none.</summary>
    public double GrantMs { get; init; }

    public required IReadOnlyList<VrrpCheckReply> Checks { get; init; }

    public required IReadOnlyDictionary<string, long> Counters { get; init; }

    /// <summary>The counts of discarded advertisements, by reason.</summary>
    public required IReadOnlyDictionary<string, long> Discarded { get; init; }
}

/// <summary>The result of one check that a router tracks.</summary>
internal sealed record VrrpCheckReply(string Id, bool Good, int Weight);

/// <summary>Scheduling latency and garbage collection statistics of the VRRP process.</summary>
internal sealed record VrrpHostReply
{
    public required bool RealTime { get; init; }

    /// <summary>The number of timer wake-ups measured.</summary>
    public required long Measured { get; init; }

    public required double LateP50Us { get; init; }

    public required double LateP99Us { get; init; }

    public required double LateP999Us { get; init; }

    public required double LateWorstUs { get; init; }

    /// <summary>The shortest advertisement interval that this host can sustain, in milliseconds.</summary>
    public required double FloorMs { get; init; }

    public required int Collections { get; init; }

    public required double CollectionsUs { get; init; }
}

/// <summary>A request on the control socket, sent as one line of JSON.</summary>
internal sealed record VrrpRequest
{
    /// <summary>The command: show, watch, yield, take, grant, call-back, released, bound, quorum, rank, track or
    /// end. The balancers' socket takes show, drain and undrain.</summary>
    public string Do { get; init; } = "";

    /// <summary>The ID of the router; empty for all routers.</summary>
    public string Router { get; init; } = "";

    /// <summary>For "grant" and "released": the grant's number. It is not a cluster epoch.</summary>
    public ulong Epoch { get; init; }

    /// <summary>For "grant": the number of an earlier grant that its holder must release before this one takes effect;
    /// 0 for none.</summary>
    public ulong Awaits { get; init; }

    /// <summary>The grant's duration in milliseconds, counted from receipt.</summary>
    public long LengthMs { get; init; }

    /// <summary>For "bound": true if the router's resource is active on this node. For "quorum": true if the partition
    /// has quorum.</summary>
    public bool On { get; init; }

    /// <summary>For "rank": this node's position in the order in which nodes take over, starting at 1. For "track": the
    /// number of required tracked resources that are not running.</summary>
    public int Number { get; init; }

    /// <summary>For "track", the amount added to the priority.</summary>
    public int Weight { get; init; }

    /// <summary>For "drain" and "undrain": the balancer.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Balancer { get; init; }

    /// <summary>For "drain" and "undrain": the server.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Server { get; init; }
}

/// <summary>The reply to a request that changes state.</summary>
internal sealed record VrrpAnswer(bool Ok, string Error);

/// <summary>An event that is streamed to clients after a "watch" request.</summary>
internal sealed record VrrpEventReply(
    string Event, string Router, string From, string To, string Cause, int Priority, double AtSeconds, string Note,
    RoleCause Code = default);

/// <summary>Source-generated JSON serialization for the control protocol and the parameter file.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(VrrpReply))]
[JsonSerializable(typeof(BalancersReply))]
[JsonSerializable(typeof(VrrpMemberFile))]
[JsonSerializable(typeof(VrrpRequest))]
[JsonSerializable(typeof(VrrpAnswer))]
[JsonSerializable(typeof(VrrpEventReply))]
internal sealed partial class VrrpJson : JsonSerializerContext;
