using System.Net;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;
using Ha.Resources.Network;

namespace Ha.Engine.Transport;

/// <summary>The state of the connections with one peer.</summary>
/// <param name="Outbound">The number of open connections to the peer.</param>
/// <param name="Inbound">The number of open connections from the peer.</param>
/// <param name="Down">The peer's endpoints to which no connection is open.</param>
internal sealed record PeerLinks(int Outbound, int Inbound, ValueList<IPEndPoint> Down)
{
    /// <summary>True if the peer is in this node's view only through a third node.</summary>
    public bool IsRelayed { get; init; }

    /// <summary>The connections of a silent or powered-off peer time out one after the other, which shows nothing about
    /// a port or a link.</summary>
    public PeerSilence? Silence { get; init; }

    /// <summary>The time since the peer's last message.</summary>
    public TimeSpan HeardAgo { get; init; }

    /// <summary>True if no heartbeats arrive. A connection from a host that has been reset looks open for a
    /// while.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>See <see cref="PacketLoss"/>. It is reported from the moment at which the peer or a
    /// connection is missing, and until the loss ends.</summary>
    public bool LosesPackets { get; init; }

    /// <summary>See <see cref="PacketLoss.IsLasting"/>.</summary>
    public bool KeepsLosingPackets { get; init; }

    /// <summary>True if the last attempt to connect failed because the peer has a different cluster key.</summary>
    public bool HasOtherKey { get; init; }

    /// <summary>True if it failed because the peer does not have the key that the node list has for it.</summary>
    public bool HasUnlistedKey { get; init; }
}

/// <summary>Finds broken redundant links, blocked ports and key mismatches. Any other peer that has no connection and
/// is not in the view is offline, which the membership shows.</summary>
internal sealed class LinkProblems
{
    /// <summary>The advice for a key mismatch. It is the same on both sides, because a node cannot know from a failed
    /// handshake which key is the right one.</summary>
    public const string KeyAdvice = "Copy /etc/ha/cluster.key from a node that has quorum to the node that does not, and restart ha on the node that received the copy.";

    /// <summary>How long a problem must last before it is reported. A restarted peer needs up to one reconnect interval
    /// and one handshake to open all its connections.</summary>
    private static readonly TimeSpan s_minDuration = TimeSpan.FromSeconds(4);

    private Dictionary<PeerProblem, TimeSpan> _since = [];

    /// <summary>The problems that have lasted long enough.</summary>
    public ValueList<PeerProblem> Current { get; private set; } = [];

    /// <summary>Describes a node whose own key is not the listed one.</summary>
    public static string UnlistedKey(string node) =>
        $"{node} does not have the node key that the member list has for it. "
        + $"Run 'ha node add {node}' on another node, and the printed join command on {node}.";

    /// <summary>Records the present state of the connections, and returns true if <see cref="Current"/>
    /// changed.</summary>
    public bool Update(IEnumerable<(string Node, PeerLinks? Links)> peers, int port, TimeSpan now)
    {
        var all = peers.ToList();
        var minDuration = s_minDuration * Math.Pow(EngineTiming.SizeFactor(all.Count), 2);
        var found = all.SelectMany(peer => peer.Links is { } links ? Of(peer.Node, links, port) : []).ToList();

        // Connections that lose packets break and return every few seconds, which is one problem.
        found.AddRange(Current.Except(found).Where(problem => problem.Kind == PeerProblemKind.PacketLoss
            && all.Exists(peer => peer.Node == problem.Node && peer.Links is { LosesPackets: true })).ToList());
        _since = found.ToDictionary(problem => problem, problem => _since.GetValueOrDefault(problem, now));
        var before = Current;
        Current = found
            .Where(problem => problem.Kind == PeerProblemKind.PacketLoss || now - _since[problem] >= minDuration)
            .ToValueList();
        return Current != before;
    }

    private static IEnumerable<PeerProblem> Of(string node, PeerLinks links, int port) => links switch
    {
        { Outbound: 0, HasOtherKey: true } => [new PeerProblem(
            node, PeerProblemKind.KeyMismatch, $"{node} and this node have different cluster keys. {KeyAdvice}")],
        { Outbound: 0, HasUnlistedKey: true } =>
            [new PeerProblem(node, PeerProblemKind.KeyMismatch, UnlistedKey(node))],
        { Silence.ReportedOffBy: not "" } => [],
        { LosesPackets: true } and ({ Outbound: 0 } or { Inbound: 0 } or { IsUnheard: true })
            or { KeepsLosingPackets: true } => [new PeerProblem(
            node, PeerProblemKind.PacketLoss,
            $"The network between this node and {node} loses packets, which can break their connections. "
            + "Check the cables, the switch ports and 'ip -s link' on both hosts.")],
        { Silence.SilentAfter: not null } => [],
        { Outbound: 0, Inbound: 0, IsRelayed: true } => [new PeerProblem(
            node, PeerProblemKind.LinkDown,
            $"This node cannot reach {node} directly, and another node relays the messages. Repair the network between this node and {node}.")],
        { Outbound: 0, Inbound: 0 } or { Outbound: 0, IsUnheard: true } => [],
        { Outbound: 0 } => [new PeerProblem(
            node, PeerProblemKind.PortClosed,
            $"{node} can connect to this node, but this node cannot connect to {node}. Open TCP port {port} in the firewall of {node}. "
            + $"With firewalld there, {FirewallAdvice.Command(port)}.")],
        { Inbound: 0 } => [new PeerProblem(
            node, PeerProblemKind.PortClosed,
            $"This node can connect to {node}, but {node} cannot connect to this node. Open TCP port {port} in this host's firewall. "
            + $"With firewalld, {FirewallAdvice.Command(port)}.")],
        _ => links.Down.Select(down => new PeerProblem(
            node, PeerProblemKind.LinkDown,
            $"The link to {node} at {down.Address} is down. The cluster continues on another network. Repair the link to restore redundancy.")
        {
            Address = down.Address.ToString(),
        }),
    };
}
