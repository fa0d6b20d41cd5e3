namespace Ha.InformationBase.Model;

/// <summary>A change to the CIB, as stored in the replicated log. Applying the same changes in the same order gives the
/// same CIB on every node. The names of these types and their properties are part of the disk and wire
/// format.</summary>
public closed record CibChange
{
    /// <summary>The ID prefix of attribute sets that hold runtime overrides (drain, stop, pause). They take precedence
    /// over the configuration file and survive a new one.</summary>
    public const string LivePrefix = "live-";

    /// <summary>The node attribute that holds the alert cursor, which records how far alert delivery has progressed.
    /// The scheduler ignores it.</summary>
    public const string AlertCursorAttribute = "#alerts-told";

    /// <summary>The name prefix of node attributes that hold utilization capacities measured by agents. They take
    /// precedence over the configured capacities.</summary>
    public const string CapacityPrefix = "utilization-";

    /// <summary>The reason of the attribute changes that <c>crm_attribute</c> and <c>attrd_updater</c>
    /// propose.</summary>
    public const string AgentReason = "an agent";

    /// <summary>Replaces the configuration. Rejected if <paramref name="ExpectedRevision"/> is set and is not the
    /// current revision.</summary>
    public sealed record SetConfiguration(
        Configuration Configuration, string SourceText, long? ExpectedRevision, string Reason) : CibChange;

    /// <summary>The first log entry of an epoch, which names its members and its coordinator. All other nodes are
    /// marked as not joined.</summary>
    /// <param name="Ring">The names of the hosts that the engine can reach. A host that is listed here but is not a
    /// member has no running daemon, although its resources keep running.</param>
    /// <param name="FenceBasis">The absent nodes that were fenced, confirmed off or shut down cleanly. An epoch without
    /// a majority depends on this list.</param>
    public sealed record StartEpoch(
        long Epoch, ValueList<EpochMember> Members, ValueList<string> Ring, string Coordinator,
        ValueList<string> FenceBasis, long At) : CibChange;

    /// <summary>The report with which a node joins an epoch. It lists the operations that the node is running, and the
    /// node's other pending history entries are dropped. If the incarnation is new, the node's history is discarded and
    /// its resources are probed again.</summary>
    /// <param name="Known">The <see cref="Status.Sequence"/> up to which the node has processed intents. The report
    /// does not affect later intents.</param>
    public sealed record ReportNode(
        string Node, string Incarnation, ValueList<string> RunningOperations, long Known, long At) : CibChange;

    /// <summary>Records a node's clean shutdown: it runs no resources any more.</summary>
    public sealed record LeaveNode(string Node, long At) : CibChange;

    /// <summary>The coordinator's intent to run operations. It adds a pending entry to each target node's history, and
    /// the node may start the operation once it is committed.</summary>
    public sealed record RecordIntent(string TransitionId, ValueList<OperationIntent> Operations, long At) : CibChange
    {
        /// <summary>Probes in addition to <see cref="Operations"/>.</summary>
        public ValueList<ProbeGroup> Probes { get; init; }

        /// <summary>Returns the operations and the probes.</summary>
        public IEnumerable<OperationIntent> AllOperations() =>
            Operations.Concat(Probes.SelectMany(group => group.Operations()));

        /// <summary>Returns the operations and the probes of one node.</summary>
        public IEnumerable<OperationIntent> OperationsOn(string node) => Operations.Where(one => one.Node == node)
            .Concat(Probes.Where(group => group.First.Node == node).SelectMany(group => group.Operations()));
    }

    /// <summary>Records the result of an operation.</summary>
    public sealed record RecordResult(
        string Node, string ResourceId, AgentName Agent, HistoryEntry Entry, OperationFailure? Failure, long At)
            : CibChange
    {
        /// <summary>True for a monitor that failed after it was canceled. The failure is counted, but the monitor is
        /// not added to the history again.</summary>
        public bool IsLate { get; init; }
    }

    /// <summary>Records that probes found their resources stopped on one node. A large cluster has thousands of such
    /// results, so the entry has only what the pending history entries lack.</summary>
    public sealed record RecordNotRunning(string Node, ValueList<NotRunningProbe> Probes, long At) : CibChange;

    /// <summary>Records that a virtual router instance became active through a VRRP election, without an intent from
    /// the coordinator. That instance is marked as promoted, and any other promoted instance as demoted.</summary>
    /// <param name="Node">The node of the instance.</param>
    /// <param name="ResourceId">The resource or clone instance.</param>
    /// <param name="Id">A cluster-wide unique ID, so that a repeated change has no effect.</param>
    /// <param name="Reason">The reason that the VRRP layer gave.</param>
    /// <param name="At">The time in Unix seconds.</param>
    public sealed record TakeRole(string Node, string ResourceId, string Id, string Reason, long At) : CibChange;

    /// <summary>Removes one operation from a resource's history on a node, or all operations if
    /// <paramref name="OperationKey"/> is null.</summary>
    public sealed record ForgetHistory(string Node, string ResourceId, string? OperationKey) : CibChange;

    /// <summary>Clears a resource's fail counts and last-failure times on a node, and removes its failed monitors so
    /// that they restart. Both happen in one change: if only one of them were committed, nothing would trigger the
    /// other.</summary>
    public sealed record ForgetFailures(string Node, string ResourceId) : CibChange;

    /// <summary>Clears the fail counts and history of a resource, so that it is probed again. A null resource means all
    /// failed resources, and a null node means all nodes.</summary>
    public sealed record Cleanup(string? ResourceId, string? Node, string Reason) : CibChange;

    /// <summary>Sets a node attribute, or removes it if the value is null. A permanent attribute is stored in a set
    /// whose ID starts with <see cref="LivePrefix"/> and survives a new configuration. A transient attribute is cleared
    /// when the node leaves.</summary>
    public sealed record SetAttribute(
        string Node, string Name, string? Value, bool IsPermanent, string Reason) : CibChange;

    /// <summary>Sets a cluster option, or removes its override if the value is null.</summary>
    /// <param name="Seen">The expected current value, empty if the option is expected to be unset. The change is
    /// rejected on a mismatch. Null skips the check.</param>
    public sealed record SetProperty(string Name, string? Value, string Reason, string? Seen = null) : CibChange;

    /// <summary>Sets a meta attribute of a resource, or removes its override if the value is null.</summary>
    public sealed record SetMeta(string ResourceId, string Name, string? Value, string Reason) : CibChange;

    /// <summary>Sets attributes of a ticket, such as granted and standby. A null value removes the attribute, and a
    /// ticket without attributes is removed.</summary>
    public sealed record SetTicket(string Id, ValueList<NameValue> Attributes, string Reason) : CibChange;

    /// <summary>Requests a one-time move of a resource. The move ends automatically when the resource has
    /// moved.</summary>
    public sealed record RequestMove(string ResourceId, string? ToNode, string Reason, long At) : CibChange;

    /// <summary>Ends a one-time move, because the resource has moved or cannot move.</summary>
    public sealed record EndMove(string ResourceId, string Reason) : CibChange;

    /// <summary>Assigns a fencing request to the node that should execute it. This is needed if the request has no such
    /// node yet, or if the previous node cannot execute it.</summary>
    public sealed record AssignFencing(string RequestId, string Executor) : CibChange;

    /// <summary>Requests fencing. The request is committed before any device acts on the target.</summary>
    /// <param name="Record">The request.</param>
    /// <param name="Seen">The target's <see cref="NodeState.Standing"/>, a summary of its membership and failures, when
    /// the request was planned. The request is rejected if that value has changed since. Empty for a manual
    /// request.</param>
    public sealed record RequestFencing(FencingRecord Record, string Seen = "") : CibChange;

    /// <summary>Records the result of a fencing request. After a success, the target's resources may start on other
    /// nodes.</summary>
    public sealed record RecordFencing(
        string RequestId, FencingState State, string Device, string Error, long At) : CibChange;

    /// <summary>Records an administrator's manual confirmation that a node is powered off.</summary>
    public sealed record ConfirmOff(string Node, string Person, string Reason, long At) : CibChange;

    /// <summary>Makes all replicas compute a digest of their CIB at this entry's log index and compare the digests, to
    /// detect divergence.</summary>
    public sealed record CheckDigest : CibChange;
}

/// <summary>A member of an epoch, with the incarnation of its daemon.</summary>
public sealed record EpochMember(string Node, string Incarnation);

/// <summary>An operation that a node is instructed to run.</summary>
public sealed record OperationIntent
{
    /// <summary>The cluster-wide unique ID, which is the transition key of <see cref="Entry"/>.</summary>
    public string Id => Entry.TransitionKey;

    /// <summary>The node that runs the operation.</summary>
    public required string Node { get; init; }

    /// <summary>The resource or clone instance.</summary>
    public required string ResourceId { get; init; }

    /// <summary>The resource's agent.</summary>
    public required AgentName Agent { get; init; }

    /// <summary>The pending history entry: operation, interval, digests, and the transition key with the expected exit
    /// code.</summary>
    public required HistoryEntry Entry { get; init; }

    /// <summary>The agent's timeout.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>The delay before the first run of a recurring operation.</summary>
    public TimeSpan StartDelay { get; init; }

    /// <summary>The resource parameters that are passed to the agent.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The CRM_meta_* variables that are passed to the agent, without that prefix.</summary>
    public ValueMap<string> Meta { get; init; }
}

/// <summary>A probe that found its resource stopped.</summary>
/// <param name="Key">The probe's transition key.</param>
/// <param name="Reason">The agent's exit reason, or null.</param>
public sealed record NotRunningProbe(string ResourceId, string Key, long ExecTimeMs, string? Reason)
{
    /// <summary>Returns the result for the probe's pending entry, at a time in Unix seconds.</summary>
    public HistoryEntry Complete(HistoryEntry pending, long at) => pending with
    {
        Status = OperationStatus.Done,
        ExitCode = OcfExit.NotRunning,
        ExitReason = Reason ?? "",
        ExecTimeMs = ExecTimeMs,
        LastChange = at,
        LastRun = at,
        IntendedAt = 0,
    };
}

/// <summary>Marks a result as a failure that raises the fail count.</summary>
/// <param name="IsFatal">True to set the fail count to infinity, as for a failed stop and, by default, a failed
/// start.</param>
public sealed record OperationFailure(bool IsFatal);
