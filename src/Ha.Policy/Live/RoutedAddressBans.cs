using Ha.InformationBase.Model;

namespace Ha.Policy.Live;

/// <summary>Keeps a virtual IP that is announced by BGP off the nodes that have no BGP session. Otherwise a failback or
/// a move would stop it where it works, only for the start to fail.</summary>
/// <remarks>No node is banned unless another has a session, so an outage of the routers stops nothing. The holder is
/// never banned: its agent decides when a lost session is a failure.</remarks>
internal static class RoutedAddressBans
{
    // Set by ha:vip to the address families for which the node has a stable session.
    private const string SessionAttribute = "vip-bgp";

    public static IEnumerable<LocationConstraint> Of(Cib cib)
    {
        var members = cib.Status.Nodes.Where(state => state is { IsMember: true, IsProcessUp: true }).ToList();
        return !members.Exists(state => state.Attributes.FindFirst(SessionAttribute) is not null) ? [] :
            from primitive in cib.Configuration.Resources.Where(top => top is not Clone)
                .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(cib.Configuration.WithTemplate)
            where primitive.Agent is { Class: "ha", Type: "vip" } && string.Equals(
                primitive.Parameters.EffectiveValue("announce"), "bgp", StringComparison.OrdinalIgnoreCase)
            let isIpv6 = primitive.Parameters.EffectiveValue("ip")?.Contains(':', StringComparison.Ordinal) is true
            from node in Banned(members, primitive.Id, isIpv6 ? "ipv6" : "ipv4")
            select new LocationConstraint
            {
                Id = $"no-bgp-session-{primitive.Id}-{node}",
                Resource = primitive.Id,
                Node = node,
                Score = "-INFINITY",
            };
    }

    private static IEnumerable<string> Banned(List<NodeState> members, string id, string family)
    {
        bool HasSession(NodeState state) =>
            state.Attributes.FindFirst(SessionAttribute)?.Value?.Contains(family, StringComparison.Ordinal) is true;
        Activity? ActivityOn(NodeState state) => state.HistoryOf(id) is { } history ? ActivityChecks.Of(history) : null;

        // A node whose daemon has restarted has no history yet. It may be the holder, unless another node is.
        var isRunning = members.Exists(state => ActivityOn(state) == Activity.Started);
        return !members.Exists(HasSession) ? [] : members
            .Where(state => !HasSession(state) && (ActivityOn(state) == Activity.Stopped
                || (isRunning && state.HistoryOf(id) is null)))
            .Select(state => state.Name);
    }
}
