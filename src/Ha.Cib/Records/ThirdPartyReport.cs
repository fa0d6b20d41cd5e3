using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>Whether a node reaches hosts outside the cluster.</summary>
public enum Reach
{
    /// <summary>No such host has answered before, or they answer no node any more.</summary>
    Unknown,

    /// <summary>At least one answers.</summary>
    Yes,

    /// <summary>They have stopped answering this node, and the fault may well be this node's.</summary>
    No,

    /// <summary>One answers only some of this node's pings, although it used to answer all.</summary>
    Partly,
}

/// <summary>The third parties that a node pings to find out whether it can serve clients. It is a stored
/// format.</summary>
/// <param name="Own">The node's addresses on the clients' network, which are no third parties for its peers.</param>
/// <param name="Known">The addresses that last answered.</param>
/// <param name="Answers">True if they still do.</param>
/// <param name="Peers">The other nodes that were running then. It is empty once no node reaches the addresses.</param>
/// <param name="Steady">An address that has answered a whole burst of pings. Many routers limit their rate, so only
/// such a one can show that packets are lost.</param>
/// <param name="LosesPings">True if that address showed so while the node was also losing packets to a peer.</param>
/// <param name="Gateway">The worst state of the gateways of its subnets; null if it has never had a gateway.</param>
/// <param name="ServesNobody">True if no client was served here after the gateway had stopped answering.</param>
/// <param name="Subnets">The subnets of its virtual IPs, or else those of its cluster addresses; null from 1.1.</param>
/// <param name="Macs">The MAC addresses with which it answers for virtual IPs.</param>
/// <param name="Link">Where it can look for the other host of its pair; null if nowhere.</param>
public sealed record ThirdPartyReport(
    string[] Own, string[] Known, bool Answers, string[] Peers, string? Steady = null, bool LosesPings = false,
    string? Gateway = null, bool ServesNobody = false, SubnetReport[]? Subnets = null, string[]? Macs = null,
    PeerLink? Link = null)
{
    /// <summary>Returns a node's report, or null if it has published none.</summary>
    public static ThirdPartyReport? Of(NodeState? node) => AttributeKeys.ThirdParties.Of(node);

    /// <summary>Returns what the reports show about a node. Silent third parties count against it only if a peer still
    /// reaches them, or if it has lost a peer too. Otherwise they may just have been switched off.</summary>
    public static Reach ReachOf(Cib cib, string node)
    {
        if (Of(cib.Status.Find(node)) is not { Known: [_, ..] } report)
        {
            return Reach.Unknown;
        }

        if (report.Answers)
        {
            return Reach.Yes;
        }

        return HasLostPeer(cib, node) || ReachedBy(cib, report).Any() ? Reach.No : Reach.Unknown;
    }

    /// <summary>True if a node has lost one of the peers that were running when a third party last answered.</summary>
    public static bool HasLostPeer(Cib cib, string node) =>
        Of(cib.Status.Find(node))?.Peers.Any(peer => cib.Status.Find(peer) is not { IsMember: true }) is true;

    /// <summary>Returns the running nodes that reach one of a report's third parties.</summary>
    public static IEnumerable<string> ReachedBy(Cib cib, ThirdPartyReport report) =>
        from node in cib.Status.Nodes
        where node is { IsMember: true, IsProcessUp: true }
            && Of(node) is { Answers: true } other && other.Known.Intersect(report.Known).Any()
        select node.Name;

    /// <summary>Returns the running nodes that still have something that a node has lost in one of its
    /// subnets.</summary>
    public static IEnumerable<string> StillWithGateway(Cib cib, ThirdPartyReport report) =>
        from one in OfRunning(cib) where report.AllSubnets().Any(one.Report.StillHas) select one.Node;

    /// <summary>Returns the reports of the running nodes.</summary>
    public static IEnumerable<(string Node, ThirdPartyReport Report)> OfRunning(Cib cib) =>
        from node in cib.Status.Nodes
        where node is { IsMember: true, IsProcessUp: true }
        let report = Of(node)
        where report is not null
        select (node.Name, report);

    /// <summary>Returns the subnets. A report of 1.1 has one state for both families; remove that case in
    /// 1.3.</summary>
    public SubnetReport[] AllSubnets() => Subnets ?? [new("0.0.0.0", 0, Gateway), new("::", 0, Gateway)];

    /// <summary>True if this node has what another report has lost in a subnet. If the nodes are in different subnets,
    /// those of one family are compared.</summary>
    public bool StillHas(SubnetReport lost) =>
        (Array.Find(AllSubnets(), lost.IsSame) ?? Array.Find(AllSubnets(), one => one.IsV6() == lost.IsV6())) is { } own
        && (lost.Gateway, own.Gateway) is (GatewayStates.Silent, GatewayStates.Answers)
            or (GatewayStates.NoRoute, GatewayStates.Answers or GatewayStates.NeverAnswered)
            or (GatewayStates.NoAddress, not GatewayStates.NoAddress);
}
