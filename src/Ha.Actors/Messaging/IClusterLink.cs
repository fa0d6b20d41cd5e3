using System.Net;
using Ha.Actors.Membership;
using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>The interface to the cluster engine: ordered multicast, membership and quorum. It is implemented by the
/// embedded engine, corosync and the simulator.</summary>
public interface IClusterLink
{
    /// <summary>The host at this end of the link; null if it is unknown.</summary>
    LocalHost? Host => null;

    /// <summary>The known addresses that the nodes' engines use.</summary>
    IReadOnlyCollection<IPAddress> RingAddresses => [];

    /// <summary>The time from a host's failure until the engine reports a membership without it: corosync's token plus
    /// consensus timeouts, or the embedded engine's <c>lost-after</c>. Zero while it is unknown.</summary>
    TimeSpan DetectionTime => TimeSpan.Zero;

    /// <summary>True if the quorum that the link reports is corosync's, which may come from a quorum device.</summary>
    bool IsCorosync => false;

    /// <summary>Lets one of two nodes have quorum before it has met its peer. Call this before
    /// <see cref="Start"/>. corosync outlives the daemon, and needs no such call.</summary>
    void AssumeAllSeen()
    {
    }

    /// <summary>Connects, joins the group and starts reporting events from the link's own thread. The link reconnects
    /// automatically after <see cref="LinkEvent.Lost"/>.</summary>
    void Start(Action<LinkEvent> onEvent);

    /// <summary>Reports that fence devices show a silent node as powered off. The engine then counts it as failed
    /// without waiting for the detection time, unless the node has sent a heartbeat meanwhile. Never blocks.</summary>
    /// <param name="node">The node's name.</param>
    /// <param name="silentAfter">The <see cref="PeerSilence.SilentAfter"/> from before the devices were asked.</param>
    /// <param name="devices">The devices, joined with "+".</param>
    void ReportPoweredOff(string node, long silentAfter, string devices)
    {
    }

    /// <summary>Leaves the group, and does not connect again. Never blocks.</summary>
    void Withdraw()
    {
    }

    /// <summary>Leaves the group and stops the link.</summary>
    void Stop();

    /// <summary>Submits a message for ordered delivery to all members, including this one. Never blocks.</summary>
    SendOutcome Multicast(ReadOnlyMemory<byte> message);
}

/// <summary>The result of submitting a message to the engine.</summary>
public enum SendOutcome
{
    /// <summary>The engine accepted the message and will deliver it unless the membership changes.</summary>
    Sent,

    /// <summary>The engine cannot accept the message at the moment, for example because its queue is full. Retry
    /// shortly.</summary>
    TryAgain,

    /// <summary>The message was not accepted because the engine is disconnected.</summary>
    Lost,
}

/// <summary>Identifies one membership of the engine, which corosync calls a ring. Both sides of a partition can use the
/// same sequence number, so always compare both fields.</summary>
/// <param name="Representative">The node ID of the ring's representative.</param>
/// <param name="Sequence">The ring's sequence number.</param>
public readonly record struct RingId(uint Representative, ulong Sequence)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Representative}.{Sequence:x}";
}

/// <summary>A daemon in the engine's process group, identified by node ID and process ID.</summary>
public readonly record struct LinkMember(uint NodeId, uint ProcessId) : IComparable<LinkMember>
{
    /// <inheritdoc/>
    public int CompareTo(LinkMember other) =>
        NodeId != other.NodeId ? NodeId.CompareTo(other.NodeId) : ProcessId.CompareTo(other.ProcessId);

    /// <summary>Compares by node ID, then by process ID.</summary>
    public static bool operator <(LinkMember left, LinkMember right) => left.CompareTo(right) < 0;

    /// <summary>Compares by node ID, then by process ID.</summary>
    public static bool operator >(LinkMember left, LinkMember right) => left.CompareTo(right) > 0;

    /// <summary>Compares by node ID, then by process ID.</summary>
    public static bool operator <=(LinkMember left, LinkMember right) => left.CompareTo(right) <= 0;

    /// <summary>Compares by node ID, then by process ID.</summary>
    public static bool operator >=(LinkMember left, LinkMember right) => left.CompareTo(right) >= 0;
}

/// <summary>An event from the cluster engine.</summary>
public closed record LinkEvent
{
    /// <summary>The link has connected. Membership events follow.</summary>
    /// <param name="Local">This daemon.</param>
    /// <param name="LocalName">This node's name in the engine's node list; empty if it has none.</param>
    /// <param name="Nodes">The engine's node list.</param>
    /// <param name="IsTwoNode">True if the engine keeps quorum with one of two nodes.</param>
    public sealed record Connected(
        LinkMember Local, string LocalName, ValueList<LinkNode> Nodes, bool IsTwoNode) : LinkEvent;

    /// <summary>The engine's node list may have changed. This precedes the related membership change, so that a new
    /// member already has a name.</summary>
    public sealed record NodesRead(ValueList<LinkNode> Nodes, bool IsTwoNode) : LinkEvent;

    /// <summary>A message was delivered. All members receive messages in the same order.</summary>
    public sealed record Delivered(LinkMember Sender, ReadOnlyMemory<byte> Message) : LinkEvent;

    /// <summary>The group's membership changed. This event is ordered with the messages.</summary>
    public sealed record MembersChanged(
        ValueList<LinkMember> Members, ValueList<LinkMember> Joined, ValueList<LinkMember> Left) : LinkEvent;

    /// <summary>The ring changed. This event follows the membership change.</summary>
    public sealed record RingChanged(RingId Ring, ValueList<uint> Nodes) : LinkEvent;

    /// <summary>The quorum state, or the ring that it refers to, changed. This event is not ordered with the
    /// others.</summary>
    public sealed record QuorumChanged(RingId Ring, bool IsQuorate, ValueList<uint> Nodes) : LinkEvent;

    /// <summary>The problems with connections to peers changed. Only the embedded engine reports them.</summary>
    public sealed record ProblemsChanged(ValueList<PeerProblem> Problems) : LinkEvent;

    /// <summary>A peer has fallen silent or has returned. Only the embedded engine reports this.</summary>
    public sealed record SilencesChanged(ValueList<PeerSilence> Silences) : LinkEvent;

    /// <summary>The connection to the engine was lost or could not be established.</summary>
    public sealed record Lost(string Reason) : LinkEvent;
}

/// <summary>A node in the engine's configured node list.</summary>
public sealed record LinkNode(uint NodeId, string Name, int Votes)
{
    /// <inheritdoc cref="ClusterMember.IsRestricted"/>
    public bool IsRestricted { get; init; }
}
