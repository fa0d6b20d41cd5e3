using Ha.Actors.Messaging;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Replication;

/// <summary>Whether this node is a member of an active epoch. Resources may be started only while it is.</summary>
public closed record EpochState
{
    /// <summary>The node is read-only and cannot commit changes.</summary>
    /// <param name="Reason">The explanation to show to the user.</param>
    /// <param name="IsQuorate">True if the engine reports quorum, so an epoch may be about to form, or if the
    /// engine was lost or stopped delivering messages after this node had been active.</param>
    /// <param name="Since">The time when the node became inactive, on the actors' monotonic clock.</param>
    public sealed record Inactive(string Reason, bool IsQuorate, TimeSpan Since) : EpochState
    {
        /// <summary>True if the daemons in this node's partition have at least half of the votes, and the engine
        /// reports quorum. An epoch then forms once any necessary fencing has succeeded. <c>IsQuorate</c> is weaker: it
        /// also counts hosts on which no daemon runs.</summary>
        public bool HasVotes { get; init; }
    }

    /// <summary>The node is a member of an epoch whose first entry is committed.</summary>
    /// <param name="Number">The epoch.</param>
    /// <param name="Members">The names of its members, sorted.</param>
    /// <param name="Coordinator">The name of the member that runs the scheduler.</param>
    public sealed record Active(long Number, ValueList<string> Members, string Coordinator) : EpochState;
}

/// <summary>The committed state of one replica, as published to other actors.</summary>
/// <param name="Self">The name of this node.</param>
/// <param name="Cib">The CIB with all committed changes applied.</param>
/// <param name="Epoch">The epoch state, which decides whether this node may act.</param>
/// <param name="CommitIndex">The index of the last committed entry.</param>
/// <param name="LinkMembers">The names of the nodes whose daemons are in the engine's membership, sorted.</param>
public sealed record ReplicaView(
    string Self, Cib Cib, EpochState Epoch, long CommitIndex, ValueList<string> LinkMembers)
{
    /// <summary>The offset that converts this node's monotonic clock to the cluster clock (Unix time). All members
    /// share the cluster clock, regardless of changes to their wall clocks. Null until the node learns it from an epoch
    /// or a peer.</summary>
    public TimeSpan? Clock { get; init; }

    /// <summary>Returns the cluster clock in Unix seconds, or the wall clock if the cluster clock is not known
    /// yet.</summary>
    /// <param name="now">The node's monotonic clock.</param>
    /// <param name="wallClock">The host's wall clock.</param>
    public long Seconds(TimeSpan now, DateTimeOffset wallClock) =>
        Clock is { } clock ? (long)(clock + now).TotalSeconds
            : ClockCorrection.ToCluster(Cib, wallClock.ToUnixTimeSeconds());

    /// <summary>The names of the hosts that the engine can reach, including hosts on which the daemon is not
    /// responding.</summary>
    public ValueList<string> Hosts { get; init; } = [];

    /// <summary>The last time at which a host was added to <see cref="Hosts"/>, on the monotonic clock.</summary>
    public TimeSpan HostAppearedAt { get; init; }

    /// <summary>The last time at which a host was removed from <see cref="Hosts"/>.</summary>
    public TimeSpan HostLostAt { get; init; }

    /// <summary>The engine's node list; empty until the engine has connected.</summary>
    public ValueList<LinkNode> EngineNodes { get; init; } = [];

    /// <summary>True if this node is a witness, from which peers accept only votes and its own status.</summary>
    public bool IsRestricted => EngineNodes.Any(node => node.IsRestricted && node.Name == Self);

    /// <summary>The engine's failure detection time, from which <see cref="EngineTiming"/> derives timeouts.</summary>
    public TimeSpan DetectionTime { get; init; }

    /// <summary>Returns the deadline for a change that is retried when it expires. It grows with the cluster, because
    /// retries would add to the overload that delays the change.</summary>
    public TimeSpan Scaled(TimeSpan deadline) => deadline * EngineTiming.SizeFactor(EngineNodes.Count);

    /// <summary>The last epoch whose base log this node adopted.</summary>
    public long LogEpoch { get; init; }

    /// <summary>The current problems between this node and its peers, sorted by node.</summary>
    public ValueList<PeerProblem> PeerProblems { get; init; } = [];

    /// <summary>See <see cref="LastHostRules.PeersToAskAbout"/>.</summary>
    public ValueList<string> PeersToAskAbout { get; init; } = [];

    /// <summary>See <see cref="ReplicaState.InheritsEpoch"/>.</summary>
    public bool InheritsEpoch { get; init; }

    /// <summary>The peer that the active epoch only assumes to be off, or null.</summary>
    public Assumption? AssumedOff { get; init; }

    /// <summary>See <see cref="LogMeta.ClusterId"/>.</summary>
    public string ClusterId { get; init; } = "";

    /// <summary>The claim without which this node cannot form an epoch, or null.</summary>
    public DueClaim? DueClaim { get; init; }

    /// <summary>If this node is alone because of a claim, when its peer's last message arrived or this daemon started.
    /// Only this node can acknowledge the peer's heartbeats, so the peer has had no quorum contact since.</summary>
    public TimeSpan? PeerSilentSince { get; init; }

    /// <summary>See <see cref="ReplicaState.DiscardedLogs"/>.</summary>
    public int DiscardedLogs { get; init; }

    /// <summary>True if confirming that all other voters are off lets less than half of the votes continue.</summary>
    public bool AcceptsConfirmations => LastHostRules.AcceptsConfirmations(Cib);

    /// <summary>The connected nodes that cannot write their log, which may include this one.</summary>
    public ValueList<string> Unwritable { get; init; } = [];

    /// <summary>See <see cref="ReplicaState.WritableSince"/>.</summary>
    public TimeSpan? WritableSince { get; init; } = TimeSpan.Zero;

    /// <summary>The nodes that are silent or recently were. It is always empty with corosync.</summary>
    public ValueList<PeerSilence> Silences { get; init; } = [];

    /// <summary>Returns what is known about the gaps in a node's heartbeats.</summary>
    public PeerSilence SilenceOf(string node) =>
        Silences.FirstOrDefault(silence => silence.Node == node) ?? new PeerSilence(node);

    /// <summary>This daemon's recent fencing attempts that are not in <see cref="Cib"/>, oldest first. They ran while
    /// no epoch was active. A record with the ID of a request in the CIB supersedes that request.</summary>
    public ValueList<FencingRecord> UnloggedFencing { get; init; } = [];

    /// <summary>True if this host is a duplicate of its node, and has left the cluster until its daemon
    /// restarts.</summary>
    public bool IsKeptOut { get; init; }

    /// <summary>The last host that this daemon has kept out, by the name of the node that it claimed to be.</summary>
    public ValueMap<DuplicateHost> Duplicates { get; init; }

    /// <summary>True if this node is in an active epoch.</summary>
    public bool IsActive => Epoch is EpochState.Active;

    /// <summary>True if this node is the coordinator of an active epoch.</summary>
    public bool IsCoordinator => Epoch is EpochState.Active active && active.Coordinator == Self;
}

/// <summary>The peer without which a node of an <see cref="UnfencedPair"/> continues.</summary>
/// <param name="Node">The peer.</param>
/// <param name="Since">When the epoch began, in Unix seconds.</param>
public sealed record Assumption(string Node, long Since);

/// <summary>A committed log entry with its decoded change.</summary>
/// <param name="Epoch">The epoch in which the leader assigned the index.</param>
/// <param name="Index">The log index.</param>
/// <param name="RequestId">The client's unique ID for the request.</param>
/// <param name="Principal">The user or node that requested the change.</param>
/// <param name="Change">The change.</param>
/// <param name="Refusal">The reason why the change was rejected when it was applied; empty if it took effect.</param>
public sealed record CommittedChange(
    long Epoch, long Index, string RequestId, string Principal, CibChange Change, string Refusal)
{
    /// <summary>The change as the log stores it; empty if unknown.</summary>
    public ReadOnlyMemory<byte> Encoded { get; init; }
}

/// <summary>The outcome of a proposed change.</summary>
public closed record ChangeOutcome
{
    /// <summary>The change was committed and applied.</summary>
    public sealed record Ok(long Epoch, long Index) : ChangeOutcome;

    /// <summary>The change was not applied and never will be.</summary>
    public sealed record Fail(string Reason) : ChangeOutcome
    {
        /// <summary>True if the change never got a log index, because its deadline passed or its epoch ended first. A
        /// retry may succeed.</summary>
        public bool IsLate { get; init; }
    }

    /// <summary>The deadline passed after the change was sent, so it may or may not take effect. Retry with the same
    /// request ID.</summary>
    public sealed record Unknown(string RequestId) : ChangeOutcome;
}

/// <summary>A request to the replica from another actor on this node.</summary>
public closed record ReplicaMessage
{
    /// <summary>Proposes a change for the log. The sender receives exactly one <see cref="ChangeAnswer"/>.</summary>
    /// <param name="RequestId">A unique ID. A retry with the same ID is not applied twice and gets the same
    /// result.</param>
    /// <param name="Principal">The user or node that requests the change.</param>
    /// <param name="Change">The change.</param>
    /// <param name="Deadline">How long to keep trying.</param>
    public sealed record Propose(string RequestId, string Principal, CibChange Change, TimeSpan Deadline)
        : ReplicaMessage
    {
        /// <summary>The only epoch in which the change may be appended; 0 for any epoch.</summary>
        public long OnlyInEpoch { get; init; }
    }

    /// <summary>Subscribes the sender to <see cref="ReplicaEvent"/> messages. The current state is sent
    /// immediately.</summary>
    public sealed record Subscribe : ReplicaMessage
    {
        /// <summary>True to also receive <see cref="ReplicaEvent.UncommittedEntry"/>.</summary>
        public bool PlansAhead { get; init; }
    }

    /// <summary>Reports that the coordinator has proposed everything that follows from a
    /// <see cref="ReplicaEvent.UncommittedEntry"/>. The replica can then send the log entries that it delayed in
    /// <see cref="AppendBatch"/>.</summary>
    public sealed record Planned : ReplicaMessage;

    /// <summary>Reports that a missing voter is fenced or confirmed off, so an epoch may form without it. A node also
    /// sends this with its own name after stopping all its resources. That case is ignored unless the node cannot write
    /// its log.</summary>
    public sealed record FenceBasisConfirmed(string Node) : ReplicaMessage
    {
        /// <summary>The <see cref="ReplicaView.LogEpoch"/> when the fencing began. If this node has adopted another
        /// epoch since, the target may have rejoined, and the confirmation is ignored. Null skips the check.</summary>
        public long? LogEpoch { get; init; }

        /// <summary>True if an administrator has confirmed it.</summary>
        public bool IsManual { get; init; }

        /// <summary>True if nothing has confirmed it; see <see cref="UnfencedPairRules"/>.</summary>
        public bool IsAssumed { get; init; }
    }

    /// <summary>Reports an attempt to claim the record in the witness store.</summary>
    /// <param name="Claim">What was asked.</param>
    /// <param name="Problem">Why it was not granted; empty if it was.</param>
    public sealed record ClaimEnded(DueClaim Claim, string Problem) : ReplicaMessage;

    /// <summary>Replaces <see cref="ReplicaView.UnloggedFencing"/>.</summary>
    public sealed record SetUnloggedFencing(ValueList<FencingRecord> Records) : ReplicaMessage;

    /// <summary>Sends a best-effort direct message to another member's daemon, bypassing the log. The message is
    /// dropped if the replica has unsent messages or no active epoch, so the sender must retry.</summary>
    /// <param name="To">The name of the destination node.</param>
    /// <param name="Content">The payload, at most a few times
    /// <see cref="Messaging.MessageParts.MaxPartBytes"/>.</param>
    public sealed record SendDirect(string To, ReadOnlyMemory<byte> Content) : ReplicaMessage;

    /// <summary>Sends a heartbeat to the members of the epoch. The sender receives <see cref="QuorumContact"/> messages
    /// as acknowledgments arrive.</summary>
    public sealed record SendHeartbeat : ReplicaMessage;
}

/// <summary>The reply to <see cref="ReplicaMessage.Propose"/>: the request and its outcome.</summary>
public sealed record ChangeAnswer(ReplicaMessage.Propose Request, ChangeOutcome Outcome);

/// <summary>An event that the replica publishes to its subscribers.</summary>
public closed record ReplicaEvent
{
    /// <summary>Changes were committed, or the epoch state changed.</summary>
    /// <param name="View">The state after the changes.</param>
    /// <param name="Changes">The changes committed since the last event, in order. Empty if only the epoch state
    /// changed or a snapshot was installed.</param>
    public sealed record StateChanged(ReplicaView View, ValueList<CommittedChange> Changes) : ReplicaEvent;

    /// <summary>Announces the log entry that directly follows the commit index, before it is committed. The entry may
    /// still be lost. Only the epoch's coordinator receives this event. If <c>IsWaitedFor</c> is true, the replica
    /// briefly delays sending the entry, and the coordinator must reply with
    /// <see cref="ReplicaMessage.Planned"/>.</summary>
    public sealed record UncommittedEntry(long Index, CibChange Change, bool IsWaitedFor) : ReplicaEvent;

    /// <summary>No epoch can form until these nodes are confirmed fenced. The fencer should fence them
    /// immediately.</summary>
    public sealed record NeedsFencing(ReplicaView View, ValueList<string> Nodes) : ReplicaEvent;

    /// <summary>The committed changes that were in the log when the daemon started. Only <c>NodePorts.Watcher</c>
    /// receives this event, once, at startup.</summary>
    /// <param name="Before">The CIB before these changes.</param>
    /// <param name="View">The state after them.</param>
    /// <param name="Changes">The changes, in order.</param>
    public sealed record LogReplayed(Cib Before, ReplicaView View, ValueList<CommittedChange> Changes) : ReplicaEvent;

    /// <summary>Something happened that is not in the log. Only <c>NodePorts.Watcher</c> receives this event.</summary>
    public sealed record Observed(LocalEvent Event) : ReplicaEvent;

    /// <summary>A monitor has failed, and its result is about to be proposed. The commit can take as long as failure
    /// detection, and the status must show the failure meanwhile. Only <c>NodePorts.Watcher</c> receives this
    /// event.</summary>
    public sealed record MonitorFailed(CibChange.RecordResult Result) : ReplicaEvent;

    /// <summary>A direct message arrived from another node's daemon. Only <c>NodePorts.Watcher</c> receives this
    /// event.</summary>
    public sealed record DirectMessageReceived(string From, ReadOnlyMemory<byte> Content) : ReplicaEvent;
}
