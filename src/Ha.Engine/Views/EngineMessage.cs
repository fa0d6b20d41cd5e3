using Ha.Actors.Messaging;
using Ha.Engine.Membership;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>A message between embedded engines.</summary>
public closed record EngineMessage
{
    /// <summary>A heartbeat that lists the peers with which the sender has contact. It is sent to every node
    /// periodically and whenever its contents change.</summary>
    /// <param name="Sender">The sending daemon.</param>
    /// <param name="Number">The heartbeat's sequence number. A heartbeat that arrives after a later one is
    /// ignored.</param>
    /// <param name="Receives">The members whose heartbeats the sender receives.</param>
    /// <param name="Mutual">The sender and the members with which it has two-way contact: each receives the other's
    /// heartbeats.</param>
    /// <param name="Alive">The hosts that the sender can reach although it has no two-way contact with a daemon
    /// there.</param>
    /// <param name="Ring">The ID of the sender's view; null before its first view.</param>
    /// <param name="Last">The sequence number of the sender's last multicast in this view. On the view's leader it is
    /// the last one ordered, and on other members the last one submitted. A receiver with a lower count has lost a
    /// message.</param>
    /// <param name="Broken">The ID of a view in which the sender lost a message. That view's leader must create a new
    /// one.</param>
    /// <param name="LedView">The view, if the sender is its leader; otherwise null.</param>
    /// <param name="IsLeaving">True if the sender is shutting down cleanly.</param>
    public sealed record Heartbeat(
        LinkMember Sender, long Number, ValueList<LinkMember> Receives, ValueList<LinkMember> Mutual,
        ValueList<uint> Alive, RingId? Ring, long Last, RingId? Broken, View? LedView, bool IsLeaving) : EngineMessage
    {
        /// <summary>Returns true if another heartbeat has the same contents, ignoring <see cref="Number"/>,
        /// <see cref="Last"/> and <see cref="Ring"/>.</summary>
        internal bool HasSameContent(Heartbeat other) =>
            Sender == other.Sender && Broken == other.Broken && IsLeaving == other.IsLeaving
            && LedView?.Ring == other.LedView?.Ring && Receives == other.Receives && Mutual == other.Mutual
            && Alive == other.Alive;
    }

    /// <summary>The sender's node list. A receiver with an older revision adopts it.</summary>
    public sealed record Nodes(NodeList List) : EngineMessage;

    /// <summary>Fence devices have reported that a silent host is powered off. Older releases do not know this
    /// message, and wait for <c>lost-after</c>.</summary>
    public sealed record PoweredOff(uint Node, string Devices) : EngineMessage;

    /// <summary>The sender's Akka.Cluster join status.</summary>
    public sealed record JoinAnnouncement(JoinStatus Status) : EngineMessage;

    /// <summary>A frame of an Akka association.</summary>
    /// <param name="Call">The association.</param>
    /// <param name="Number">The sequence number in this direction, from 1. Zero opens the association, and a negative
    /// number closes it.</param>
    /// <param name="Bytes">Akka's payload.</param>
    public sealed record AkkaFrame(AssociationId Call, long Number, ReadOnlyMemory<byte> Bytes) : EngineMessage;

    /// <summary>Submits a member's multicast to the view's leader for ordering.</summary>
    /// <param name="Ring">The ID of the view.</param>
    /// <param name="Number">The member's sequence number in this view, from 1.</param>
    /// <param name="Bytes">The payload.</param>
    public sealed record OrderRequest(RingId Ring, long Number, ReadOnlyMemory<byte> Bytes) : EngineMessage;

    /// <summary>An ordered multicast, which the view's leader sends to each member.</summary>
    /// <param name="Ring">The ID of the view.</param>
    /// <param name="Number">The message's position in the view's total order, from 1.</param>
    /// <param name="Sender">The member that submitted the message.</param>
    /// <param name="Bytes">The payload.</param>
    public sealed record Order(RingId Ring, long Number, LinkMember Sender, ReadOnlyMemory<byte> Bytes) : EngineMessage;
}

/// <summary>A membership of the embedded engine. Its leader creates it, and the members install it unchanged.</summary>
/// <param name="Ring">The view's ID. Invariant: no other view ever has the same ID.</param>
/// <param name="Members">The member daemons, sorted. Each has two-way contact with the leader.</param>
/// <param name="Hosts">The nodes whose host is up: those of the members, and those on which no daemon responds.</param>
public sealed record View(RingId Ring, ValueList<LinkMember> Members, ValueList<uint> Hosts)
{
    /// <summary>Returns true if the given daemon is this view's leader.</summary>
    public bool IsLedBy(LinkMember member) =>
        Ring.Representative == member.NodeId && (uint)(Ring.Sequence >> 32) == member.ProcessId;

    /// <summary>Returns a view ID, made of the leader's node ID, its random process ID and a counter.</summary>
    /// <param name="leader">The view's leader.</param>
    /// <param name="count">The number of views that the leader has created, including this one.</param>
    public static RingId IdOf(LinkMember leader, uint count) =>
        new(leader.NodeId, ((ulong)leader.ProcessId << 32) | count);
}
