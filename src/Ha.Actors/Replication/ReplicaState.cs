using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>The fixed settings of a replica.</summary>
/// <param name="Self">The name of this node.</param>
/// <param name="Incarnation">The random ID of this run of the daemon.</param>
/// <param name="NewClusterId">The random cluster ID to use if this node proposes the cluster's first epoch.</param>
/// <param name="StatusTimeout">How long to wait for the other members' statuses or promises before proceeding without
/// them.</param>
/// <param name="ColdTimeout">How long the first epoch after a full cluster restart waits for missing nodes.</param>
/// <param name="WallStart">The wall-clock time, in Unix seconds, at which the monotonic clock was zero.</param>
public sealed record ReplicaConfig(
    string Self, string Incarnation, string NewClusterId, TimeSpan StatusTimeout, TimeSpan ColdTimeout, long WallStart)
{
    /// <summary>Converts a time on the monotonic clock to Unix seconds.</summary>
    public long WallSeconds(TimeSpan now) => WallStart + (long)now.TotalSeconds;

    /// <summary>Returns these settings with the timeouts adapted to the engine's failure detection time and to the
    /// number of nodes.</summary>
    public ReplicaConfig ScaledTo(TimeSpan detectionTime, int nodes)
    {
        var factor = EngineTiming.SizeFactor(nodes);
        return this with
        {
            StatusTimeout = StatusTimeout * factor,
            ColdTimeout = EngineTiming.Scale(ColdTimeout, detectionTime) * factor,
            SilentMemberTimeout = EngineTiming.Scale(SilentMemberTimeout, detectionTime) * factor,
            AbsentDaemonTimeout = EngineTiming.Scale(AbsentDaemonTimeout, detectionTime) * factor,
            SilenceTimeout = EngineTiming.Scale(SilenceTimeout, detectionTime) * factor,
        };
    }

    /// <summary>See <see cref="IClusterLink.IsCorosync"/>.</summary>
    public bool UsesCorosync { get; init; }

    /// <summary>Signs and verifies log entries; null for an engine without node keys.</summary>
    public IMemberKeys? Keys { get; init; }

    /// <summary>The number of committed entries after which the log of a small CIB is compacted.</summary>
    public int EntriesBeforeSnapshot { get; init; } = 2000;

    /// <summary>The interval, in committed entries, at which all members compare their CIB digests.</summary>
    public int EntriesBetweenDigests { get; init; } = 500;

    /// <summary>How long a member of the view may be unresponsive or unable to write its log before it is fenced. It
    /// applies only if no epoch can form without the member's vote. It is long enough for a daemon restart.</summary>
    public TimeSpan SilentMemberTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>How long a reachable host may be without a running daemon before it is fenced. It applies only if no
    /// epoch can form without the host's vote. A restart or upgrade takes two or three seconds.</summary>
    public TimeSpan AbsentDaemonTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often a node sends an echo to check that its engine still delivers messages.</summary>
    public TimeSpan EchoInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long the engine may fail to deliver this node's own messages before the node leaves its epoch.
    /// After <see cref="ScaledTo"/>, this is at least twice the time that the engine needs to exclude a failed
    /// member.</summary>
    public TimeSpan SilenceTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of new epochs that one member may request in a view before it is rate limited.</summary>
    public int MaxEpochRequests { get; init; } = 10;

    /// <summary>The time after which a rate-limited member may request one more epoch.</summary>
    public TimeSpan EpochRequestInterval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The maximum number of entry or snapshot bytes in one transfer message. Larger messages would delay
    /// corosync's token, and with it failure detection.</summary>
    public int ChunkBytes { get; init; } = 48 * 1024;
}

/// <summary>A membership as the engine reports it: the daemons that can reach each other on one ring.</summary>
/// <param name="Key">The ring ID and the members as text. Two views are the same if their keys are equal.</param>
/// <param name="Members">The processes in the group, sorted.</param>
/// <param name="IsQuorate">True if the engine reports quorum, or if the members and the fence basis suffice to form an
/// epoch.</param>
public sealed record LinkView(string Key, ValueList<LinkMember> Members, bool IsQuorate);

/// <summary>The replica's progress toward an active epoch. The normal order is Unstable, Gathering, Promising,
/// Adopting, Working. Each phase holds only the data that is valid in it.</summary>
public closed record ReplicaPhase
{
    /// <summary>There is no usable view: the engine is disconnected or hung, the ring and the quorum report do not
    /// agree yet, or the log has failed.</summary>
    public sealed record Unstable(string Reason, TimeSpan Since) : ReplicaPhase;

    /// <summary>The node is in a view without quorum.</summary>
    public sealed record Minority(LinkView View, TimeSpan Since) : ReplicaPhase;

    /// <summary>The node is collecting the members' statuses.</summary>
    /// <param name="View">The current view.</param>
    /// <param name="Statuses">The statuses received, by node ID. Invariant: all belong to this view.</param>
    /// <param name="Since">The time when the phase began.</param>
    /// <param name="AskedForFencing">The nodes whose fencing has been requested in this phase.</param>
    /// <param name="ProposedAt">The time of this node's latest proposal; null if it has not proposed.</param>
    /// <param name="SentAt">The time when this node last asked for statuses and sent its own.</param>
    public sealed record Gathering(
        LinkView View, ImmutableSortedDictionary<uint, ClusterMessage.Status> Statuses, TimeSpan Since,
        ValueList<string> AskedForFencing, TimeSpan? ProposedAt, TimeSpan SentAt) : ReplicaPhase
    {
        /// <summary>The reason why the present members cannot form an epoch; empty if they can.</summary>
        public string Obstacle { get; init; } = "";
    }

    /// <summary>The node has promised an epoch and is collecting the other participants' promises. Invariant:
    /// <c>Epoch</c> equals the promised epoch in the log's metadata, and no entries are appended in this
    /// phase.</summary>
    public sealed record Promising(
        LinkView View, long Epoch, uint Proposer, ValueList<uint> Participants, ValueList<uint> Learners,
        ValueList<BasisEntry> FenceBasis,
        ImmutableSortedDictionary<uint, ClusterMessage.Promise> Promises, TimeSpan Since) : ReplicaPhase
    {
        /// <summary>On the proposer, the higher epoch that it proposed after a refusal; 0 if there is none.</summary>
        public long RetryEpoch { get; init; }

        /// <summary>The number of consecutive epoch proposals from the same proposer that preceded this one.</summary>
        public int Tries { get; init; }

        /// <summary>The highest log epoch among the nodes that supplied <see cref="FenceBasis"/>. A node with a later
        /// log epoch ignores the proposal, because a fenced node may have rejoined since.</summary>
        public long BasisEpoch { get; init; }
    }

    /// <summary>The set of promises is closed, and the members are adopting the base log.</summary>
    /// <param name="View">The current view.</param>
    /// <param name="Epoch">The new epoch. Invariant: it equals the promised epoch in the log's metadata.</param>
    /// <param name="FenceBasis">The nodes whose votes are not needed, because they were fenced or shut down
    /// cleanly.</param>
    /// <param name="Promises">The promises that the proposer listed. Invariant: they include this node's own
    /// promise.</param>
    /// <param name="Leader">The leader: the node that proposed the epoch and will assign log indexes.</param>
    /// <param name="BaseNode">The node whose log is the base.</param>
    /// <param name="Base">The end of the base. Invariant: no promised log has a higher epoch, or the same epoch and a
    /// higher index.</param>
    /// <param name="Received">The part of the transfer received so far; null if there is none.</param>
    /// <param name="HasAdopted">True if this node has the base in memory and has issued its write.</param>
    /// <param name="Adopted">The members that have reported the base as on disk. Invariant: all of them are among the
    /// promises.</param>
    /// <param name="HasMissed">True if the epoch started without this node, which then requests a new epoch once it has
    /// the base.</param>
    /// <param name="Since">The time of the last progress in this phase.</param>
    public sealed record Adopting(
        LinkView View, long Epoch, ValueList<BasisEntry> FenceBasis,
        ImmutableSortedDictionary<uint, ClusterMessage.Promise> Promises, uint Leader, uint BaseNode,
        LogPosition Base, TransferProgress? Received, bool HasAdopted, ImmutableSortedSet<uint> Adopted, bool HasMissed,
        TimeSpan Since) : ReplicaPhase
    {
        /// <summary>When this phase began. Unlike <see cref="Since"/>, progress does not change it.</summary>
        public TimeSpan BeganAt { get; init; } = Since;
    }

    /// <summary>The node is replicating the epoch's entries.</summary>
    /// <param name="View">The current view.</param>
    /// <param name="Epoch">The epoch. Invariant: it equals both the promised epoch and the log epoch in the
    /// metadata.</param>
    /// <param name="FenceBasis">The nodes whose votes are not needed, because they were fenced or shut down
    /// cleanly.</param>
    /// <param name="Promises">The nodes that promised the epoch, with their incarnations.</param>
    /// <param name="Adopted">The nodes that have reported the base as on disk.</param>
    /// <param name="Persisted">The latest acknowledgment of each member, like Raft's matchIndex. Invariant: all come
    /// from nodes that promised, in this view and epoch.</param>
    /// <param name="Leader">The leader, which assigns log indexes. It does not change within an epoch.</param>
    /// <param name="AssignedIndex">On the leader, the last index assigned. Invariant: it grows by exactly one for each
    /// entry sent.</param>
    /// <param name="AssignedHash">On the leader, the chain hash of the last entry sent.</param>
    /// <param name="InFlight">On the leader, the IDs of requests that have an index but have not been delivered back
    /// yet.</param>
    /// <param name="Start">The epoch's first entry once it is committed; null before that. Invariant: the node is
    /// active only while this is set.</param>
    public sealed record Working(
        LinkView View, long Epoch, ValueList<BasisEntry> FenceBasis,
        ImmutableSortedDictionary<uint, ClusterMessage.Promise> Promises, ImmutableSortedSet<uint> Adopted,
        ImmutableSortedDictionary<uint, ClusterMessage.Persisted> Persisted, uint Leader, long AssignedIndex,
        LogHash AssignedHash, ImmutableSortedSet<string> InFlight, CibChange.StartEpoch? Start) : ReplicaPhase
    {
        /// <summary>When this phase began. The leader reads the cluster clock when it begins this phase.</summary>
        public TimeSpan BeganAt { get; init; }

        /// <summary>When the preceding phase began, which was before the leader read the clock.</summary>
        public TimeSpan AdoptionBeganAt { get; init; }
    }

    /// <summary>The view of this phase, or null in the unstable phase.</summary>
    public LinkView? CurrentView => this switch
    {
        Minority phase => phase.View,
        Gathering phase => phase.View,
        Promising phase => phase.View,
        Adopting phase => phase.View,
        Working phase => phase.View,
        _ => null,
    };
}

/// <summary>A comparison of CIB digests at one log index.</summary>
/// <param name="Index">The log index.</param>
/// <param name="Own">This node's digest.</param>
/// <param name="Others">The digests that differ from this node's, by node ID.</param>
/// <param name="Snapshot">The state at that index, if the cluster has a restricted member.</param>
public sealed record DigestPoint(
    long Index, string Own, ImmutableSortedDictionary<uint, string> Others, SnapshotCandidate? Snapshot);

/// <summary>The snapshot chunks and entries of a base transfer received so far.</summary>
public sealed record TransferProgress(
    long After, string SnapshotHash, ValueList<ReadOnlyMemory<byte>> SnapshotParts, ImmutableList<WireEntry> Entries)
{
    /// <summary>The total length of the snapshot chunks.</summary>
    public long SnapshotBytes => SnapshotParts.Sum(static part => (long)part.Length);
}

/// <summary>A proposed change for which a local client awaits the outcome.</summary>
/// <param name="RequestId">The client's unique ID for the request.</param>
/// <param name="Principal">The user or node that requested the change.</param>
/// <param name="Change">The change in its canonical encoding.</param>
/// <param name="DeadlineAt">The time at which the client gets an answer even without a commit.</param>
/// <param name="WasSent">True if the change was sent at least once, so it may still take effect after the
/// deadline.</param>
public sealed record WaitingProposal(
    string RequestId, string Principal, ReadOnlyMemory<byte> Change, TimeSpan DeadlineAt, bool WasSent)
{
    /// <summary>The only epoch in which the change may be appended; 0 for any epoch.</summary>
    public long OnlyInEpoch { get; init; }

    /// <summary>True if the change records this node's clean shutdown.</summary>
    public bool IsOwnLeave { get; init; }

    /// <summary>See <see cref="UnfencedPairRules.NeedsProof"/>.</summary>
    public bool NeedsProof { get; init; }
}

/// <summary>The rate limiter for one member's requests for a new epoch in one view.</summary>
/// <param name="View">The key of the view.</param>
/// <param name="Count">The number of requests granted, reduced by one for each interval without a request.</param>
/// <param name="At">The time when the last request was granted.</param>
public readonly record struct EpochRequestLimit(string View, int Count, TimeSpan At);

/// <summary>The complete, immutable state of <see cref="ReplicaMachine"/>.</summary>
public sealed record ReplicaState
{
    /// <summary>This daemon's identity in the process group; null until the engine first connects.</summary>
    public LinkMember? Local { get; init; }

    /// <summary>The engine's configured node list.</summary>
    public ValueList<LinkNode> Nodes { get; init; }

    /// <summary>True if the engine keeps quorum with one of two nodes (corosync's <c>two_node</c>).</summary>
    public bool IsTwoNode { get; init; }

    /// <summary>The rate limiter for each member's requests for a new epoch, by node ID.</summary>
    public ImmutableSortedDictionary<uint, EpochRequestLimit> EpochRequests { get; init; } =
        ImmutableSortedDictionary<uint, EpochRequestLimit>.Empty;

    /// <summary>The processes in the group, sorted.</summary>
    public ValueList<LinkMember> Members { get; init; }

    /// <summary>The ID of the engine's current ring (its membership of hosts), as the process group reports it; null if
    /// unknown.</summary>
    public RingId? Ring { get; init; }

    /// <summary>The engine's latest quorum report; null if unknown.</summary>
    public LinkEvent.QuorumChanged? Quorum { get; init; }

    /// <summary>The latest <c>Status</c> message of each node that no formation has used yet, by node ID. A status can
    /// arrive before the local engine reports the view that it belongs to. Invariant: starting a formation empties this
    /// map, so a status is not reused.</summary>
    public ImmutableSortedDictionary<uint, ClusterMessage.Status> PendingStatuses { get; init; } =
        ImmutableSortedDictionary<uint, ClusterMessage.Status>.Empty;

    /// <summary>The progress toward an active epoch.</summary>
    public required ReplicaPhase Phase { get; init; }

    /// <summary>The replicated log and the committed CIB.</summary>
    public required ReplicaLog Log { get; init; }

    /// <summary>True if this incarnation has been a member of an epoch. Only such a node may request fencing in order
    /// to form an epoch.</summary>
    public bool WasActive { get; init; }

    /// <summary>True until this daemon's first epoch, if <see cref="InheritedEpochRules"/> let it act for the previous
    /// one.</summary>
    public bool InheritsEpoch { get; init; }

    /// <summary>True if the engine has reported no quorum since this node's last epoch.</summary>
    public bool WasInMinority { get; init; }

    /// <summary>True if an administrator has asked to end maintenance mode since the last epoch ended. That change
    /// needs an epoch, so maintenance mode no longer prevents the fencing that an epoch needs.</summary>
    public bool IsResuming { get; init; }

    /// <summary>The state of the log storage. Invariant: the node's promise counts toward a majority only while it is
    /// <see cref="DiskState.Sound"/>, and the node promises nothing while it is
    /// <see cref="DiskState.Failed"/>.</summary>
    public DiskState Disk { get; init; }

    /// <summary>The IDs of the connected peers whose last status said that they cannot write their log.</summary>
    public ValueList<uint> UnwritablePeers { get; init; }

    /// <summary>Null while a node cannot write its log, and the connected nodes that can have less than half of the
    /// votes. Otherwise the time at which that last ended.</summary>
    public TimeSpan? WritableSince { get; init; } = TimeSpan.Zero;

    /// <summary>True if the engine has stopped delivering this node's own messages back to it. Invariant: the node has
    /// no view while this is true.</summary>
    public bool IsSilent { get; init; }

    /// <summary>True if this node cannot write its log and has stopped all its resources.</summary>
    public bool HasStoppedAll { get; init; }

    /// <summary>True if <see cref="HasStoppedAll"/> has been true since this node's last epoch. The other nodes may
    /// have committed entries without it, so fencing them no longer lets it continue.</summary>
    public bool HasHandedOver { get; init; }

    /// <summary>The fence basis that stays on disk until the adopted base has been written.</summary>
    public ValueList<BasisEntry> FormerFenceBasis { get; init; } = [];

    /// <summary>True once this daemon has sent the change that records its clean shutdown. The other nodes may be
    /// continuing without its vote, so it no longer fences them to form an epoch.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>True once the committed CIB shows this daemon's clean shutdown. It joins no further epoch, whose first
    /// entry would mark it as joining. Half of the votes could then continue only by fencing it.</summary>
    public bool HasLeft(string self) => IsLeaving && Log.Cib.Status.Find(self) is { Expected: "down", Join: "down" };

    /// <summary>The latest comparison of CIB digests; null before the first.</summary>
    public DigestPoint? Compared { get; init; }

    /// <summary>The proposals of local clients that have no outcome yet, by request ID. Invariant: a proposal is
    /// removed when it is answered, so it is answered only once.</summary>
    public ImmutableSortedDictionary<string, WaitingProposal> Waiting { get; init; } =
        ImmutableSortedDictionary.Create<string, WaitingProposal>(StringComparer.Ordinal);

    /// <summary>The time when this node last left an active epoch, or when the replica started.</summary>
    public TimeSpan InactiveSince { get; init; }

    /// <summary>The time when the engine last reported a host that it had not reported just before.</summary>
    public TimeSpan HostAppearedAt { get; init; }

    /// <summary>The time when the engine last stopped reporting a host.</summary>
    public TimeSpan HostLostAt { get; init; }

    /// <summary>The offset that converts this node's monotonic clock to the cluster clock (Unix time). Null until the
    /// node learns it from an epoch or a peer.</summary>
    public TimeSpan? Clock { get; init; }

    /// <summary>How often this daemon has given up committed entries for the log of another node.</summary>
    public int DiscardedLogs { get; init; }

    /// <summary>True while a batch of entries is being written.</summary>
    public bool IsAppending { get; init; }

    /// <summary>The epoch state that is published to other actors. Invariant: it is active only in the working phase,
    /// after the epoch's first entry is committed.</summary>
    public EpochState Epoch => (Phase, Disk) switch
    {
        (not ReplicaPhase.Working, DiskState.Failed) => new EpochState.Inactive(
            "This node cannot write the cluster state (CIB) to disk or cannot decode a CIB update, so it does not count toward quorum. "
                + "Run 'journalctl -u ha' to see which. After a write error, check whether the file system that holds /var/lib/ha is full, read-only or hung.", IsQuorateNow, InactiveSince),
        (not ReplicaPhase.Working, DiskState.Lost) => new EpochState.Inactive(
            "The cluster state (CIB) on this node's disk was damaged or lost. The node does not count toward quorum until it has received an intact CIB from another node, which happens automatically.", IsQuorateNow,
            InactiveSince),
        _ => PhaseEpoch is var epoch && epoch is EpochState.Inactive { IsQuorate: true } inactive
            ? inactive with { HasVotes = HasVotes } : epoch,
    };

    // True if the reachable daemons have at least half of the votes.
    private bool HasVotes => !IsSilent && Quorum is { } quorum && VoteChecks.IsAtLeastHalf(
        this, VoteChecks.Votes(this, Members.Select(member => member.NodeId).Where(quorum.Nodes.Contains).Distinct()));

    private bool IsQuorateNow => PhaseEpoch is EpochState.Active or EpochState.Inactive { IsQuorate: true };

    private EpochState PhaseEpoch => Phase switch
    {
        ReplicaPhase.Working { Start: { } start } =>
            new EpochState.Active(start.Epoch, start.Members.Select(member => member.Node).ToValueList(),
                start.Coordinator),
        // corosync delivers nothing while any node's link flaps. With fencing, the resources can wait that out.
        ReplicaPhase.Unstable phase when IsSilent => new EpochState.Inactive(
            phase.Reason, WasActive && Quorum is { IsQuorate: true } && Log.Cib.Configuration.IsFencingEnabled,
            InactiveSince),
        ReplicaPhase.Unstable phase => new EpochState.Inactive(phase.Reason, Quorum?.IsQuorate ?? WasActive,
            InactiveSince),
        ReplicaPhase.Minority => new EpochState.Inactive(EpochReasons.WithoutQuorum(this), false, InactiveSince),
        ReplicaPhase.Gathering { Obstacle: { Length: > 0 } obstacle } =>
            new EpochState.Inactive(obstacle, true, InactiveSince),
        _ => new EpochState.Inactive("The nodes are agreeing on the new membership and synchronizing the cluster state (CIB). Wait for this to finish.", true, InactiveSince),
    };

    /// <summary>Returns true if the node is in the engine's node list.</summary>
    public bool HasNode(uint nodeId)
    {
        foreach (var node in Nodes)
        {
            if (node.NodeId == nodeId)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the name of a node, or "node" followed by its ID if the engine has no name for it.</summary>
    public string NameOf(uint nodeId)
    {
        foreach (var node in Nodes)
        {
            if (node.NodeId == nodeId && node.Name.Length > 0)
            {
                return node.Name;
            }
        }

        return $"node{nodeId}";
    }
}
