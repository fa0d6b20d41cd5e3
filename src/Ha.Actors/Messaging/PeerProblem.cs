namespace Ha.Actors.Messaging;

/// <summary>A problem between this node and a peer, as this node observes it. Other nodes may not observe it.</summary>
/// <param name="Node">The peer's name.</param>
/// <param name="Kind">The kind of problem.</param>
/// <param name="Text">What is wrong and what to do, in full sentences that name the peer.</param>
public sealed record PeerProblem(string Node, PeerProblemKind Kind, string Text)
{
    /// <summary>For <see cref="PeerProblemKind.LinkDown"/>, the peer's address on the broken network.</summary>
    public string Address { get; init; } = "";
}

/// <summary>The kinds of <see cref="PeerProblem"/>.</summary>
public enum PeerProblemKind
{
    /// <summary>A path to the peer is broken, and another network or a third node carries the messages.</summary>
    LinkDown,

    /// <summary>The connection to the peer broke repeatedly, so the peer is left out of the cluster for a
    /// while.</summary>
    LeftOut,

    /// <summary>The connection to the peer broke repeatedly, and the cluster cannot do without the peer.</summary>
    LinkFlapping,

    /// <summary>The peer's daemon is running but cannot write its log, for example because its disk is full.</summary>
    LogUnwritable,

    /// <summary>The peer's daemon can connect to this node, but connections in the other direction fail.</summary>
    PortClosed,

    /// <summary>This host does not have an address that the node list gives it. The problem names this node.</summary>
    AddressMissing,

    /// <summary>The peer's daemon is running with a different cluster key. Either node may have the wrong
    /// one.</summary>
    KeyMismatch,

    /// <summary>The peer's heartbeats are overdue, but it does not count as failed yet. This causes no event or alert,
    /// because a long failure detection time is chosen to tolerate pauses.</summary>
    NoHeartbeat,

    /// <summary>The connections with the peer stall or break, and many packets to it were lost before.</summary>
    PacketLoss,
}
