using Ha.InformationBase.Model;

namespace Ha.Policy.Live.Agents;

/// <summary>Keeps a virtual IP that is announced by BGP off the nodes that have no BGP session, and delays its
/// start if only such nodes remain. Otherwise a failback or a move would stop it where it works, only for the start to
/// fail.</summary>
/// <remarks>No node is banned unless another has a session, so an outage of the routers stops nothing. The holder is
/// never banned: its agent decides when a lost session is a failure.</remarks>
internal static class RoutedAddressPlacement
{
    // Set by ha:vip to the address families for which the node has a stable session.
    private const string SessionAttribute = "vip-bgp";

    // Set by ha:vip to the address families for which the node has no session now.
    private const string OutageAttribute = "vip-bgp-down";

    // Set by ha:vip, with the resource's ID, after a start that was not advertised despite a session.
    private const string UnexportedPrefix = "#vip-unexported-";

    public static IEnumerable<LocationConstraint> Bans(Cib cib)
    {
        var members = MembersOf(cib);
        return !members.Exists(state => state.Attributes.FindFirst(SessionAttribute) is not null) ? [] :
            from address in RoutedOf(cib.Configuration)
            where !address.IsCloned
            from ban in Banned(members, address.Id, address.Family).Select(node => (Node: node, Lacks: "session"))
                .Concat(Unexported(members, address.Id).Select(node => (Node: node, Lacks: "export")))
            select new LocationConstraint
            {
                Id = $"no-bgp-{ban.Lacks}-{address.Id}-{ban.Node}",
                Resource = address.Id,
                Node = ban.Node,
                Score = "-INFINITY",
            };
    }

    /// <summary>Returns the starts that must wait for a session. They would fail, and each failure would move the
    /// address's group to the next node.</summary>
    /// <remarks>A clone waits only if no node has a session. Otherwise one node would block the resources that are
    /// ordered after the clone on all the others.</remarks>
    public static HashSet<(string Resource, string Node)> WaitingStarts(Cib cib)
    {
        var members = MembersOf(cib);
        return !members.Exists(state => state.Attributes.FindFirst(OutageAttribute) is not null) ? [] :
        [
            .. from address in RoutedOf(cib.Configuration)
               let down = members.FindAll(state => Lists(state, OutageAttribute, address.Family))
               where !address.IsCloned || !members.Exists(state => Lists(state, SessionAttribute, address.Family))
               from state in down
               select (address.Id, state.Name),
        ];
    }

    /// <summary>True if the address runs on the node, the node has a stable session, and the last operation found
    /// the address advertised.</summary>
    public static bool IsAdvertised(NodeState state, Primitive address) =>
        Lists(state, SessionAttribute, FamilyOf(address))
        && state.HistoryOf(address.Id) is { } history && ActivityChecks.Of(history) == Activity.Started
        && history.Entries.Where(entry => entry.Status == OperationStatus.Done).MaxBy(entry => entry.CallId)
            is { ExitCode: OcfExit.Ok };

    private static string FamilyOf(Primitive address) =>
        address.Parameters.EffectiveValue("ip")?.Contains(':', StringComparison.Ordinal) is true ? "ipv6" : "ipv4";

    private static List<NodeState> MembersOf(Cib cib) =>
        [.. cib.Status.Nodes.Where(state => state is { IsMember: true, IsProcessUp: true })];

    private static IEnumerable<(string Id, string Family, bool IsCloned)> RoutedOf(Configuration configuration) =>
        from top in configuration.Resources
        from primitive in ResourceTree.PrimitivesOutsideBundles(top).Select(configuration.WithTemplate)
        where primitive.Agent is { Class: "ha", Type: "vip" } && string.Equals(
            primitive.Parameters.EffectiveValue("announce"), "bgp", StringComparison.OrdinalIgnoreCase)
        select (primitive.Id, FamilyOf(primitive), top is Clone);

    private static bool Lists(NodeState state, string attribute, string family) =>
        state.Attributes.FindFirst(attribute)?.Value?.Contains(family, StringComparison.Ordinal) is true;

    // Each expiry of the failure would otherwise stop the address where it works, and the other addresses would move to
    // the now empty node in turn. It is tried again only for an address that is stopped anyway, or after a cleanup.
    private static IEnumerable<string> Unexported(List<NodeState> members, string id) =>
        from state in members
        where state.Attributes.SelectMany(set => set.Values)
            .Any(pair => pair.Name.StartsWith(UnexportedPrefix, StringComparison.Ordinal))
        where state.HistoryOf(id) is { } history && ActivityChecks.Of(history) == Activity.Stopped
            && members.Exists(other => ActivityChecks.PossiblyRunning(other).Contains(id))
        select state.Name;

    private static IEnumerable<string> Banned(List<NodeState> members, string id, string family)
    {
        bool HasSession(NodeState state) => Lists(state, SessionAttribute, family);
        Activity? ActivityOn(NodeState state) => state.HistoryOf(id) is { } history ? ActivityChecks.Of(history) : null;

        // A node whose daemon has restarted has no history yet. It may be the holder, unless another node is.
        var isRunning = members.Exists(state => ActivityOn(state) == Activity.Started);
        return !members.Exists(HasSession) ? [] : members
            .Where(state => !HasSession(state) && (ActivityOn(state) == Activity.Stopped
                || (isRunning && state.HistoryOf(id) is null)))
            .Select(state => state.Name);
    }
}
