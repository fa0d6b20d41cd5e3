using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>Parses the JSON of FRR's show commands. Text that is not the expected JSON gives an empty result.</summary>
internal static class FrrReplies
{
    /// <summary>False if a reply to <c>show bgp neighbors json</c> is not JSON, or has neighbors in another
    /// form.</summary>
    public static bool IsKnown(string json) => Parse(json) is { ValueKind: JsonValueKind.Object } root
        && (Sessions(json).Count > 0 || Properties(root).All(one => one.Value.ValueKind != JsonValueKind.Object));

    /// <summary>Parses the reply to <c>show bgp neighbors json</c>.</summary>
    public static IReadOnlyList<BgpSession> Sessions(string json) =>
    [
        .. from neighbor in Properties(Parse(json))
           let state = Find(neighbor.Value, "bgpState")
           where state.ValueKind == JsonValueKind.String
           let isUp = state.ValueEquals("Established")
           let bfd = Find(neighbor.Value, "peerBfdInfo", "status")
           let mode = Find(neighbor.Value, "gracefulRestartInfo", "localGrMode")
           select new BgpSession(
               neighbor.Name, isUp ? Families(neighbor.Value, isNegotiated: true) : [],
               bfd.ValueKind == JsonValueKind.String && bfd.ValueEquals("Up"),
               mode.ValueKind == JsonValueKind.String
                   && mode.GetString()!.StartsWith("Restart", StringComparison.Ordinal))
           {
               Address = isUp && Find(neighbor.Value, "hostForeign") is { ValueKind: JsonValueKind.String } host
                   && AddressText.ParseWithZone(host.GetString()) is { } address ? address.ToString() : "",
               Configured = Families(neighbor.Value, isNegotiated: false),
               DelaysUpdates = Find(neighbor.Value, "minBtwnAdvertisementRunsTimerMsecs")
                   is { ValueKind: JsonValueKind.Number } interval && interval.GetDouble() > 0,
           },
    ];

    /// <summary>Parses the reply to <c>show bgp FAMILY unicast PREFIX json</c>. The best path must be the host's own,
    /// because FRR also passes on a route that it has learned from another holder.</summary>
    public static bool IsAdvertised(string json, IReadOnlyList<BgpSession> sessions) =>
        HasAdvertisedPath(json, sessions, "sourced");

    /// <summary>Like <see cref="IsAdvertised"/>, for a route that <c>aggregate-address</c> has created.</summary>
    public static bool IsAdvertisedAggregate(string json, BgpSession session) =>
        HasAdvertisedPath(json, [session], "aggregated");

    /// <summary>True if the same reply has a path that this host originates, advertised or not.</summary>
    public static bool HasOwnPath(string json) => Find(Parse(json), "paths") is { ValueKind: JsonValueKind.Array } paths
        && paths.EnumerateArray().Any(path => Find(path, "sourced").ValueKind == JsonValueKind.True);

    /// <summary>Returns the networks that contain the address in a reply to <c>show bgp FAMILY unicast neighbors PEER
    /// advertised-routes json</c>. Unlike a route's own list of peers, it omits a queued update.</summary>
    public static List<IPNetwork> SentFor(string json, IPAddress address) =>
    [
        .. Properties(Find(Parse(json), "advertisedRoutes"))
            .Select(route => AddressText.ParseNetwork(route.Name))
            .OfType<IPNetwork>().Where(network => network.Contains(address)),
    ];

    private static bool HasAdvertisedPath(string json, IReadOnlyList<BgpSession> sessions, string origin)
    {
        bool HasPeer(JsonElement owner) =>
            Properties(Find(owner, "advertisedTo")).Any(peer => sessions.Any(session => session.Name == peer.Name));
        var route = Parse(json);
        return Find(route, "paths") is { ValueKind: JsonValueKind.Array } paths && paths.EnumerateArray().Any(path =>
            Find(path, origin).ValueKind == JsonValueKind.True
            && Find(path, "bestpath", "overall").ValueKind == JsonValueKind.True

            // The list of peers belongs to the route or to the path, depending on FRR's version.
            && (HasPeer(route) || HasPeer(path)));
    }

    // A family that is activated locally has an update group only if the peer has negotiated it too.
    private static List<AddressFamily> Families(JsonElement neighbor, bool isNegotiated) =>
    [
        .. from family in Properties(Find(neighbor, "addressFamilyInfo"))
           where family.Name is "ipv4Unicast" or "ipv6Unicast"
               && (!isNegotiated || Find(family.Value, "updateGroupId").ValueKind == JsonValueKind.Number)
           select family.Name == "ipv4Unicast" ? AddressFamily.InterNetwork : AddressFamily.InterNetworkV6,
    ];

    private static JsonElement Parse(string json)
    {
        try
        {
            return JsonElement.Parse(json);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    private static JsonElement Find(JsonElement element, params string[] path) => path.Aggregate(
        element,
        (outer, name) => outer.ValueKind == JsonValueKind.Object && outer.TryGetProperty(name, out var inner)
            ? inner : default);

    private static IEnumerable<JsonProperty> Properties(JsonElement element) =>
        element.ValueKind == JsonValueKind.Object ? element.EnumerateObject() : Enumerable.Empty<JsonProperty>();
}
