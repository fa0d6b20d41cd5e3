using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Views;

/// <summary>The timeouts of the embedded engine.</summary>
/// <param name="HeartbeatInterval">The interval between heartbeats.</param>
/// <param name="LostAfter">How long a peer may be silent before it is considered failed; several heartbeat
/// intervals.</param>
public sealed record ViewConfig(TimeSpan HeartbeatInterval, TimeSpan LostAfter)
{
    /// <summary>How long an engine waits for its peers to report the same set of two-way contacts. All peers detect a
    /// failed host within one heartbeat interval of each other. A longer disagreement therefore has a lasting cause,
    /// such as one broken link.</summary>
    public TimeSpan AgreementTimeout => HeartbeatInterval * 1.5;

    /// <summary>Returns how long a peer may be silent before its fence device is asked for its power status.</summary>
    public TimeSpan SuspectAfter(int nodes) => EngineTiming.SuspectAfter(HeartbeatInterval, nodes);

    /// <summary>Returns how long a peer may be silent before its host is probed. The result then arrives before the
    /// peer is considered failed, also if a fence device wrongly reports it as off.</summary>
    public TimeSpan ProbeAfter(int nodes) =>
        TimeSpan.FromTicks(Math.Min(LostAfter.Ticks / 2, (SuspectAfter(nodes) - HeartbeatInterval).Ticks));

    /// <summary>Returns how long a host that has answered a probe is not probed again. While a large cluster starts, a
    /// probe of every host at every heartbeat would open thousands of connections.</summary>
    public TimeSpan ProbePause(int nodes) => nodes > EngineTiming.SmallCluster ? LostAfter / 3 : TimeSpan.Zero;

    /// <summary>How long a daemon may hang before its host is considered failed too. A daemon that has exited is
    /// restarted automatically, and this limit does not apply to it.</summary>
    public TimeSpan StalledAfter => EngineTiming.HungDaemonLimit(LostAfter);

    /// <summary>The minimum interval between views that are created to repair message loss, so that a lossy link does
    /// not keep the cluster busy.</summary>
    public TimeSpan RepairInterval => HeartbeatInterval / 2;

    /// <summary>How long a node of a large cluster collects new contacts before it announces them. It is well below
    /// <see cref="AgreementTimeout"/>, which must cover two such announcements.</summary>
    public TimeSpan BatchDelay => HeartbeatInterval / 3;
}

/// <summary>The complete, immutable state of <see cref="ViewMachine"/>.</summary>
public sealed record ViewState
{
    /// <summary>This daemon's identity.</summary>
    public required LinkMember Self { get; init; }

    /// <summary>The configured nodes.</summary>
    public required ValueList<LinkNode> Nodes { get; init; }

    /// <summary>The time when the engine started.</summary>
    public required TimeSpan StartedAt { get; init; }

    /// <summary>The daemons that are members of the Akka cluster. A peer's heartbeats count toward a view only if the
    /// peer is listed here.</summary>
    public ValueList<LinkMember> Members { get; init; } = [];

    /// <summary>The latest unexpired heartbeat of each other node, by node ID, including daemons that are not members
    /// of the Akka cluster. Invariant: the keys are configured nodes and never this node.</summary>
    public ImmutableSortedDictionary<uint, Peer> Peers { get; init; } = ImmutableSortedDictionary<uint, Peer>.Empty;

    /// <summary>The time when each host's kernel last responded. It shows that a host is up while its daemon is
    /// silent.</summary>
    public ImmutableSortedDictionary<uint, TimeSpan> Alive { get; init; } =
        ImmutableSortedDictionary<uint, TimeSpan>.Empty;

    /// <summary>The time of the last heartbeat of each daemon that went silent without exiting.</summary>
    public ImmutableSortedDictionary<uint, TimeSpan> Stalled { get; init; } =
        ImmutableSortedDictionary<uint, TimeSpan>.Empty;

    /// <summary>The recent silences that ended in time. For each node, later ones are shorter.</summary>
    public ValueList<NearMiss> NearMisses { get; init; } = [];

    /// <summary>The fence devices that have reported a host as powered off, by node ID. An entry is removed when the
    /// host answers.</summary>
    public ImmutableSortedDictionary<uint, string> ReportedOff { get; init; } =
        ImmutableSortedDictionary<uint, string>.Empty;

    /// <summary>The silences that were last published.</summary>
    public ValueList<PeerSilence> Silences { get; init; } = [];

    /// <summary>The peers with which the contact broke recently, by node ID; see <see cref="FlapRules"/>.</summary>
    public ImmutableSortedDictionary<uint, Flap> Flaps { get; init; } = ImmutableSortedDictionary<uint, Flap>.Empty;

    /// <summary>This daemon and the members with which it exchanges heartbeats in both directions, sorted. Invariant:
    /// it always contains <see cref="Self"/>.</summary>
    public ValueList<LinkMember> Mutual { get; init; } = [];

    /// <summary>The daemon that was last chosen to lead; null before the first choice.</summary>
    public LinkMember? Leader { get; init; }

    /// <summary>The installed view; null before the first. Invariant: it contains this daemon.</summary>
    public View? View { get; init; }

    /// <summary>The ID of a view that must be replaced, for example because a message was lost or this daemon left it.
    /// Invariant: while a view is marked here, no message is sent or delivered in it.</summary>
    public RingId? Broken { get; init; }

    /// <summary>The ID of the last view that this daemon left, by the node ID of the view's leader. Such a view is
    /// never installed again.</summary>
    public ImmutableSortedDictionary<uint, RingId> Left { get; init; } = ImmutableSortedDictionary<uint, RingId>.Empty;

    /// <summary>The time since which some peer in <see cref="Mutual"/> has reported a different set of two-way contacts
    /// than this daemon; null while all agree.</summary>
    public TimeSpan? DisagreesSince { get; init; }

    /// <summary>The time of the last evaluation of peers and leader.</summary>
    public TimeSpan EvaluatedAt { get; init; }

    /// <summary>The number of messages delivered in this view; on the leader, also the number ordered. Invariant: it
    /// starts at 0 in each view and grows by one per message.</summary>
    public long Delivered { get; init; }

    /// <summary>The number of messages that this daemon has submitted to the leader in this view.</summary>
    public long Submitted { get; init; }

    /// <summary>On the leader, the number of messages accepted from each member in this view. Invariant: each count
    /// grows by one per message, without gaps.</summary>
    public ImmutableSortedDictionary<uint, long> Accepted { get; init; } = ImmutableSortedDictionary<uint, long>.Empty;

    /// <summary>The ordered messages of views that are not installed yet. Invariant: they belong to at most one view
    /// per leader.</summary>
    public ImmutableList<EngineMessage.Order> Buffered { get; init; } = [];

    /// <summary>The number of views that this daemon has created. Invariant: it only increases, which keeps view IDs
    /// unique.</summary>
    public uint ViewsMade { get; init; }

    /// <summary>The time when this daemon last created a view.</summary>
    public TimeSpan MadeAt { get; init; }

    /// <summary>The sequence number of the last heartbeat sent. Invariant: it only increases.</summary>
    public long HeartbeatNumber { get; init; }

    /// <summary>The time when the next periodic heartbeat is due.</summary>
    public TimeSpan NextHeartbeatAt { get; init; }

    /// <summary>The last heartbeat sent. If the contents change, a new one is sent immediately.</summary>
    public EngineMessage.Heartbeat? LastHeartbeat { get; init; }

    /// <summary>True if this daemon has been in two-way contact with all configured nodes at the same time since it
    /// started. In a two-node cluster, it then keeps quorum even when it is alone.</summary>
    public bool HasSeenAll { get; init; }

    /// <summary>True if a view is installed and is not marked as <see cref="Broken"/>, so multicasts can be
    /// sent.</summary>
    public bool CanSend => View is { } view && view.Ring != Broken;

    /// <summary>Returns true if a peer's heartbeats count: it is a member, and is not excluded for flapping.</summary>
    public bool IsAccepted(LinkMember peer) =>
        Members.Contains(peer) && (Flaps.IsEmpty || Flaps.GetValueOrDefault(peer.NodeId) is not { IsExcluded: true });

    /// <summary>Returns true if the peer is accepted and its heartbeat lists this daemon, which proves two-way
    /// contact.</summary>
    public bool IsMutual(Peer peer) => IsAccepted(peer.Heartbeat.Sender) && peer.Heartbeat.Receives.Contains(Self);

    /// <summary>True if this daemon is the leader of its installed view.</summary>
    public bool IsLeading => View is { } view && view.IsLedBy(Self);
}

/// <summary>The latest heartbeat from another node.</summary>
/// <param name="Heartbeat">The heartbeat.</param>
/// <param name="At">The time when it was received.</param>
public sealed record Peer(EngineMessage.Heartbeat Heartbeat, TimeSpan At);

/// <summary>A silence of a node that ended before the node counted as failed.</summary>
public sealed record NearMiss(uint Node, TimeSpan Length, TimeSpan EndedAt);

/// <summary>An input to <see cref="ViewMachine"/>.</summary>
public closed record ViewInput
{
    /// <summary>A message arrived from another node's engine.</summary>
    public sealed record Received(uint From, EngineMessage Message) : ViewInput;

    /// <summary>The member list of the Akka cluster changed.</summary>
    public sealed record MembersKnown(ValueList<LinkMember> Members) : ViewInput;

    /// <summary>A host's kernel responded, so the host is up.</summary>
    /// <param name="Node">The host's node ID.</param>
    /// <param name="IsDaemonGone">True if the connection was refused or reset. The reset may also come from a
    /// firewall.</param>
    public sealed record HostAnswered(uint Node, bool IsDaemonGone) : ViewInput;

    /// <summary>A peer's host closed all of that daemon's connections, so the daemon has exited and the host is
    /// up.</summary>
    public sealed record DaemonExited(LinkMember Daemon) : ViewInput;

    /// <summary>This node has asked fence devices about a silent peer; see
    /// <see cref="IClusterLink.ReportPoweredOff"/>.</summary>
    public sealed record ReportedOff(string Node, long SilentAfter, string Devices) : ViewInput;

    /// <summary>The local replica submits a message for all members.</summary>
    public sealed record Multicast(ReadOnlyMemory<byte> Bytes) : ViewInput;

    /// <summary>The configured node list changed.</summary>
    public sealed record NodesChanged(ValueList<LinkNode> Nodes) : ViewInput;

    /// <summary>This daemon is shutting down cleanly.</summary>
    public sealed record Leave : ViewInput;

    /// <summary>A timer tick, on which timeouts are checked.</summary>
    public sealed record TimePassed : ViewInput;
}

/// <summary>A side effect that <see cref="ViewMachine"/> asks its link to perform.</summary>
public closed record ViewEffect
{
    /// <summary>Sends a message to one node, in the order of the effects.</summary>
    public sealed record Send(uint To, EngineMessage Message) : ViewEffect;

    /// <summary>Probes whether the kernel of a node's host responds.</summary>
    public sealed record ProbeHost(uint Node) : ViewEffect;

    /// <summary>Passes an event to the local replica.</summary>
    public sealed record Publish(LinkEvent Event) : ViewEffect;
}
