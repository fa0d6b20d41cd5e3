using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.Health.Sources;

/// <summary>Lost quorum, and problems with the connections between nodes.</summary>
internal static class QuorumConditions
{
    public static readonly ConditionKind NoQuorum = new(
        "no-quorum", Severity.Unknown, "This node has no quorum, and does not know what runs elsewhere.",
        "Run `ha status` on the other nodes. Start them, or repair the network.");

    public static readonly ConditionKind PeerProblem = new(
        "peer-problem", Severity.Warning, "This node cannot work with a peer, for example because of its key, its port or missing heartbeats.",
        "Follow the text, and compare it with `ha status` on the peer.");

    public static readonly ConditionKind LinkDown = new(
        "link-down", Severity.Warning, "A network link between two members is down.",
        "Repair the link.");

    public static readonly ConditionKind PortBlocked = new(
        "port-blocked", Severity.Warning, "A member refuses new connections to the cluster's port.",
        "Open the port in its firewall, before a daemon restarts.");

    public static readonly ConditionKind PacketLoss = new(
        "packet-loss", Severity.Warning, "A node loses packets to all others, so its virtual IPs move away.",
        "Check the node's cables, network cards and switch ports.");

    public static IEnumerable<Condition> Of(HealthInput input) => input.View.PeerProblems
        .Concat(LossSeenByPeers(input.View))
        .Select(problem => OfPeer(input.View.Self, problem))
        .Concat(input.View.Epoch is EpochState.Inactive inactive
            ? [WithoutQuorum(input.View, inactive) with { Affected = AwaitingFencing(input, inactive) }]
            : LinksOfOthers(input.Cib, input.View.Self).Concat(LossyNodes(input.Cib))
                .Concat(BlockedPorts(input.View)));

    /// <summary>Returns the keys of the problems that can keep a node out of the cluster.</summary>
    public static IEnumerable<string> ObstaclesOf(ReplicaView view, string node) => view.PeerProblems
        .Where(problem => problem.Node == node && problem.Kind != PeerProblemKind.LinkDown)
        .Select(problem => OfPeer(view.Self, problem).Key);

    private static Condition OfPeer(string self, PeerProblem problem) => problem.Kind == PeerProblemKind.LinkDown
        ? OfLink(Sorted(self, problem.Node), problem.Text, "")
            .CausedBy(NodeConditions.Down.KeyOf(problem.Node), NoQuorum.KeyOf())
        : PeerProblem.Of(problem.Node, problem.Text).CausedBy(PacketLoss.KeyOf(problem.Node), PacketLoss.KeyOf(self))
            with { Part = OutageEvents.CodeOf(problem.Kind) };

    private static IEnumerable<Actors.Messaging.PeerProblem> LossSeenByPeers(ReplicaView view) =>
        from peer in view.IsActive ? PacketLossReport.ReportedBy(view.Cib, view.Self) : []
        where !view.PeerProblems.Any(one => one.Node == peer && one.Kind == PeerProblemKind.PacketLoss)
        select new Actors.Messaging.PeerProblem(
            peer, PeerProblemKind.PacketLoss,
            $"{peer} reports that the network to this node loses packets. Check the cables, the switch ports and 'ip -s link' on both hosts.");

    private static IEnumerable<Condition> BlockedPorts(ReplicaView view) =>
        from node in view.Cib.Status.Nodes
        where node is { IsMember: true, IsProcessUp: true }
        from peer in AttributeKeys.BlockedPorts.WordsOf(node)
        where view.LinkMembers.Contains(peer)
        group node.Name by peer into blocked
        select PortBlocked.Of(
            blocked.Key,
            $"{blocked.Key} refuses new connections from {string.Join(" and ", blocked)} to the cluster's port. Only the established ones still work, so a restart of ha can get a node fenced.",
            $"Open the TCP port of nodes.conf (5490 by default) in the firewall of {blocked.Key}, before you restart or upgrade ha.");

    private static IEnumerable<Condition> LossyNodes(Cib cib) =>
        from node in cib.Status.Nodes
        where PacketLossReport.IsAtFault(cib, node.Name)
        select PacketLoss.Of(
            node.Name, $"{node.Name} loses packets to all other nodes, so its connections break.",
            $"Check the cables, the switch ports and 'ip -s link' on {node.Name}.");

    private static Condition WithoutQuorum(ReplicaView view, EpochState.Inactive inactive)
    {
        var (running, nodes) = (HealthRules.RunningPeers(view), view.Cib.Configuration.Nodes);
        var isOnlyCause = running.Count > 0 && !nodes.IsEmpty
            && nodes.All(one => NodeExplanations.IsConnected(view, one.Name) || running.Contains(one.Name));
        var text = isOnlyCause
            ? $"No quorum, because this node cannot connect to {string.Join(" or ", running)} (a blocked port or a different cluster key, as reported above). "
                + $"Do not confirm {string.Join(" or ", running)} as powered off (ha node confirm-off), because ha is still running there."
            : NodeExplanations.OfPacketLoss(view) ?? inactive.Reason;
        return NoQuorum.Of("", text)
            .CausedBy(HealthRules.UnloggedFailures(view).Select(one => FencingConditions.Failed.KeyOf(one.Target)))
            .CausedBy(view.PeerProblems.SelectMany(problem => ObstaclesOf(view, problem.Node)));
    }

    // A minority knows nothing about the resources. Half of the votes is about to fence the nodes that have run them.
    private static List<string> AwaitingFencing(HealthInput input, EpochState.Inactive inactive) =>
    [
        .. from resource in inactive.HasVotes && input.Local.WasActive ? input.Plan.Resources : []
           let serving = resource.PromotedOn.IsEmpty ? resource.ActiveOn : resource.PromotedOn
           where resource.IsWanted && !serving.IsEmpty && ServiceSet.Of(input.Cib.Configuration, resource.Id) != null
           where !serving.Any(node => NodeExplanations.IsConnected(input.View, node) || input.View.Hosts.Contains(node))
           select resource.Id,
    ];

    // This node's own links are among its peer problems.
    private static IEnumerable<Condition> LinksOfOthers(Cib cib, string self)
    {
        var others = cib.Status.Nodes
            .Where(state => state is { IsMember: true, IsProcessUp: true } && state.Name != self)
            .ToDictionary(state => state.Name, StringComparer.Ordinal);
        return others.Values
            .SelectMany(
                state => AttributeKeys.LinkDown.WordsOf(state).Where(others.ContainsKey),
                (one, peer) => Sorted(one.Name, peer))
            .Distinct()
            .Select(link => OfLink(
                link,
                $"A network link between {link.One} and {link.Other} is down or blocked. Both nodes are still members.",
                $"Run 'ha status' on {link.One} and {link.Other} for details."));
    }

    private static Condition OfLink((string One, string Other) link, string text, string next) =>
        LinkDown.Of(link.One, text, next) with { Part = link.Other };

    private static (string One, string Other) Sorted(string one, string other) =>
        string.CompareOrdinal(one, other) < 0 ? (one, other) : (other, one);
}
