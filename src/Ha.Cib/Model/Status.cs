using System.Globalization;

namespace Ha.InformationBase.Model;

/// <summary>The observed state of the cluster: nodes, operation history, fencing and tickets.</summary>
public sealed record Status
{
    /// <summary>A status without any information.</summary>
    public static Status Empty { get; } = new();

    /// <summary>The number of changes applied to the CIB, including rejected ones. <see cref="CibChange.ReportNode"/>
    /// uses it to state up to which change the node has processed intents.</summary>
    public long Sequence { get; init; }

    /// <summary>The state of each node, in the order in which the nodes first appeared.</summary>
    public ValueList<NodeState> Nodes { get; init; }

    /// <summary>The tickets and their state.</summary>
    public ValueList<Ticket> Tickets { get; init; }

    /// <summary>True if the partition has quorum; null if an imported file does not specify it.</summary>
    public bool? HasQuorum { get; init; }

    /// <summary>The ID of the coordinator's node; null if there is none.</summary>
    public string? CoordinatorId { get; init; }

    /// <summary>The fencing requests and their results, oldest first. Finished requests beyond
    /// <see cref="FencingHistoryLimit"/> are dropped. Invariant: at most one request per target is pending.</summary>
    public ValueList<FencingRecord> Fencing { get; init; }

    /// <summary>The requested one-time moves, at most one per resource. During a move, the scheduler gives the target
    /// node a score of INFINITY, or bans the nodes that the resource must leave.</summary>
    public ValueList<MoveRequest> Moves { get; init; }

    /// <summary>Earlier definitions of removed or changed primitives that still have history on some node, oldest
    /// first. A resource must be stopped with the parameters that it was started with. At most
    /// <see cref="FormerLimit"/> are kept per ID.</summary>
    public ValueList<Primitive> Former { get; init; }

    /// <summary>The maximum number of earlier definitions kept per primitive.</summary>
    public const int FormerLimit = 4;

    /// <summary>The number of most recent fencing records that are kept.</summary>
    public const int FencingHistoryLimit = 200;

    /// <summary>Returns the number of resource histories on all nodes, which dominates the size of a large
    /// CIB.</summary>
    public int CountHistories()
    {
        var count = 0;
        foreach (var state in Nodes)
        {
            count += state.History.Count;
        }

        return count;
    }

    /// <summary>Returns the state of the named node, or null if there is none.</summary>
    public NodeState? Find(string node)
    {
        foreach (var state in Nodes)
        {
            if (state.Name == node)
            {
                return state;
            }
        }

        return null;
    }
}

/// <summary>The observed state of one node (Pacemaker's node_state).</summary>
public sealed record NodeState
{
    /// <summary>The node's name.</summary>
    public required string Name { get; init; }

    /// <summary>The node's ID.</summary>
    public required string Id { get; init; }

    /// <summary>True if the host is in the cluster membership; null if that has never been recorded.</summary>
    public bool? IsMember { get; init; }

    /// <summary>The time when the node became a member, in Unix seconds; 0 if unknown.</summary>
    public long MemberSince { get; init; }

    /// <summary>True if the node's daemon is running and has joined the epoch; null if that has never been
    /// recorded.</summary>
    public bool? IsProcessUp { get; init; }

    /// <summary>The time when the daemon last appeared or disappeared, in Unix seconds; 0 if unknown.</summary>
    public long ProcessSince { get; init; }

    /// <summary>Pacemaker's join state: member, down, pending or banned. Null if it has never been recorded.</summary>
    public string? Join { get; init; }

    /// <summary>The expected state: member, or down after a clean shutdown or fencing. Null if it has never been
    /// recorded.</summary>
    public string? Expected { get; init; }

    /// <summary>An opaque string that changes whenever the node appears, joins or leaves. Compare two values to detect
    /// such a change.</summary>
    public string Presence => $"{IsMember}/{IsProcessUp}/{Join}/{Incarnation}";

    /// <summary>An opaque string made of <see cref="Presence"/> and the names of the node's fail count attributes. A
    /// fencing request is rejected if this value has changed since the request was planned.</summary>
    public string Standing => $"{Presence}/{string.Join(',', Failures)}";

    private IEnumerable<string> Failures => Attributes
        .SelectMany(set => set.Values)
        .Where(pair => pair.Name.StartsWith("fail-count-", StringComparison.Ordinal))
        .Select(pair => pair.Name);

    /// <summary>The random ID of the daemon's current run, followed by a counter that increases when the node has
    /// stopped resources on its own, and by a <see cref="Records.HostIdentity"/>. Empty if unknown.</summary>
    public string Incarnation { get; init; } = "";

    /// <summary>True if this remote node has been fenced since its last connection.</summary>
    public bool IsRemoteFenced { get; init; }

    /// <summary>True if this remote node was in maintenance mode when it was last seen.</summary>
    public bool IsInMaintenance { get; init; }

    /// <summary>True if this is a remote node (Pacemaker Remote).</summary>
    public bool IsRemote { get; init; }

    /// <summary>The transient attributes, which are cleared when the node leaves: fail counts, promotion scores,
    /// shutdown, and standby until reboot.</summary>
    public ValueList<AttributeSet> Attributes { get; init; }

    /// <summary>The transient utilization capacities, which are cleared when the node leaves.</summary>
    public ValueList<AttributeSet> Utilization { get; init; }

    /// <summary>The operation history on this node, by resource or clone instance.</summary>
    public ValueList<ResourceHistory> History { get; init; }

    /// <summary>Returns the history of a resource or clone instance on this node, or null if it has none.</summary>
    public ResourceHistory? HistoryOf(string resourceId) => HistoryIndex.Of(this).Find(resourceId);

    /// <summary>A cache; read it through <see cref="HistoryIndex.Of"/>.</summary>
    internal HistoryIndex Index { get; init; }

    /// <summary>The other attributes of the node's state in an imported file, as written.</summary>
    public ValueMap<string> ImportedAttributes { get; init; }

    /// <summary>The source position in an imported file.</summary>
    public Origin Origin { get; init; }
}

/// <summary>The operation history of one resource or clone instance on one node (Pacemaker's lrm_resource).</summary>
public sealed record ResourceHistory
{
    /// <summary>The resource's ID, with ":n" appended for an instance of a globally unique clone.</summary>
    public required string ResourceId { get; init; }

    /// <summary>The agent that ran the operations.</summary>
    public required AgentName Agent { get; init; }

    /// <summary>The container resource that the resource ran in; null if there is none.</summary>
    public string? Container { get; init; }

    /// <summary>The time of a shutdown lock in Unix seconds; 0 if there is none.</summary>
    public long ShutdownLock { get; init; }

    /// <summary>The history entries, in the order recorded.</summary>
    public ValueList<HistoryEntry> Entries { get; init; }

    /// <summary>The source position in an imported file.</summary>
    public Origin Origin { get; init; }
}

/// <summary>The execution status of an operation. The numeric values are Pacemaker's.</summary>
public enum OperationStatus
{
    /// <summary>The status is not known.</summary>
    Unknown = -2,

    /// <summary>The operation's intent is committed, and the operation is queued or running.</summary>
    Pending = -1,

    /// <summary>The agent finished and returned an exit code.</summary>
    Done = 0,

    /// <summary>The operation was canceled before it ran.</summary>
    Cancelled = 1,

    /// <summary>The agent was killed at its timeout.</summary>
    Timeout = 2,

    /// <summary>The agent does not support the action.</summary>
    NotSupported = 3,

    /// <summary>The agent failed or returned an unexpected exit code.</summary>
    Error = 4,

    /// <summary>A failure that bans the resource from this node.</summary>
    HardError = 5,

    /// <summary>A failure that bans the resource from all nodes.</summary>
    FatalError = 6,

    /// <summary>The agent is not installed.</summary>
    NotInstalled = 7,

    /// <summary>The executor could not be reached.</summary>
    NotConnected = 8,

    /// <summary>The request was invalid.</summary>
    Invalid = 9,

    /// <summary>No fence device is available for the target.</summary>
    NoFenceDevice = 10,

    /// <summary>The secrets that the agent needs are missing.</summary>
    NoSecrets = 11,
}

/// <summary>One operation in a resource's history. The fields correspond to Pacemaker's lrm_rsc_op.</summary>
public sealed record HistoryEntry
{
    /// <summary>The entry's ID, such as vip_last_0 or vip_monitor_10000.</summary>
    public required string Id { get; init; }

    /// <summary>The action, such as start, stop or monitor.</summary>
    public required string Operation { get; init; }

    /// <summary>The key RESOURCE_OPERATION_INTERVAL, with the interval in milliseconds; empty if an imported file has
    /// none.</summary>
    public string OperationKey { get; init; } = "";

    /// <summary>The interval of a recurring operation; zero if it does not recur.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The operation's sequence number on its node (Pacemaker's call-id); -1 while it is pending.</summary>
    public int CallId { get; init; }

    /// <summary>The execution status.</summary>
    public OperationStatus Status { get; init; }

    /// <summary>The agent's exit code.</summary>
    public int ExitCode { get; init; }

    /// <summary>The ID of the scheduler action that requested the operation, in Pacemaker's form
    /// action:transition:expected-exit-code:owner.</summary>
    public string TransitionKey { get; init; } = "";

    /// <summary>Pacemaker's transition-magic, in the form status:exit-code;transition-key. Empty unless an imported
    /// file has it.</summary>
    public string TransitionMagic { get; init; } = "";

    /// <summary>The node that ran the operation; empty if an imported file does not specify it.</summary>
    public string OnNode { get; init; } = "";

    /// <summary>The exit reason that the agent reported.</summary>
    public string ExitReason { get; init; } = "";

    /// <summary>The time when the exit code last changed, in Unix seconds; 0 if unknown.</summary>
    public long LastChange { get; init; }

    /// <summary>The time of the last run in Unix seconds; 0 if unknown.</summary>
    public long LastRun { get; init; }

    /// <summary>The agent's run time in milliseconds.</summary>
    public long ExecTimeMs { get; init; }

    /// <summary>The time that the operation was queued, in milliseconds.</summary>
    public long QueueTimeMs { get; init; }

    /// <summary>The digest of all parameters; null if there is none.</summary>
    public string? Digest { get; init; }

    /// <summary>The digest of the parameters whose change requires a restart; null if there is none.</summary>
    public string? RestartDigest { get; init; }

    /// <summary>The space-separated names of the parameters whose change requires a restart; null if there are
    /// none.</summary>
    public string? ForceRestart { get; init; }

    /// <summary>The digest of the parameters that are not secret; null if there is none.</summary>
    public string? SecureDigest { get; init; }

    /// <summary>The space-separated names of the secret parameters; null if there are none.</summary>
    public string? SecureParameters { get; init; }

    /// <summary>The source node of a live migration; otherwise null.</summary>
    public string? MigrateSource { get; init; }

    /// <summary>The target node of a live migration; otherwise null.</summary>
    public string? MigrateTarget { get; init; }

    /// <summary>For a pending entry, the <see cref="Model.Status.Sequence"/> at which its intent was applied; otherwise
    /// 0.</summary>
    public long IntendedAt { get; init; }

    /// <summary>The feature set of the Pacemaker version that wrote the entry; empty if there is none.</summary>
    public string FeatureSet { get; init; } = "";

    /// <summary>The source position in an imported file.</summary>
    public Origin Origin { get; init; }

    /// <summary>The expected exit code from the transition key; -1 if the key has none.</summary>
    public int ExpectedExitCode
    {
        get
        {
            var key = TransitionKey.AsSpan();
            Span<Range> parts = stackalloc Range[5];
            return key.Split(parts, ':') == 4 && int.TryParse(
                key[parts[2]], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var code) ? code : -1;
        }
    }

    /// <summary>True for a monitor that runs once, to find the resource's state.</summary>
    public bool IsProbe => Interval == TimeSpan.Zero && Operation == OperationName.Monitor;
}

/// <summary>The state of a ticket, which authorizes one site of a multi-site cluster to run certain
/// resources.</summary>
public sealed record Ticket
{
    /// <summary>The ticket's ID.</summary>
    public required string Id { get; init; }

    /// <summary>True if the ticket is granted to this cluster.</summary>
    public bool IsGranted { get; init; }

    /// <summary>True if the ticket is in standby, so that its resources are stopped although it may be
    /// granted.</summary>
    public bool IsStandby { get; init; }

    /// <summary>The time of the last grant in Unix seconds; null if it was never granted.</summary>
    public long? LastGranted { get; init; }

    /// <summary>All attributes of the ticket, as set by an imported file or by commands.</summary>
    public ValueMap<string> Attributes { get; init; }

    /// <summary>Returns <see cref="Attributes"/>, or, if that is empty, the granted and standby flags as
    /// attributes.</summary>
    public ValueMap<string> AllAttributes() => !Attributes.IsEmpty ? Attributes : ValueMap<string>.Of(
        [new("granted", IsGranted ? "true" : "false"), new("standby", IsStandby ? "true" : "false")]);
}

/// <summary>The state of a fencing request.</summary>
public enum FencingState
{
    /// <summary>The request is committed and has no result yet.</summary>
    Pending,

    /// <summary>The target is fenced.</summary>
    Succeeded,

    /// <summary>All devices failed, or the request was canceled.</summary>
    Failed,
}

/// <summary>A fencing request and its result.</summary>
public sealed record FencingRecord
{
    /// <summary>The <see cref="Error"/> of a request that was canceled because its target rejoined before a device
    /// reported success.</summary>
    public const string JoinedAgain = "called off: it joined again with a new program";

    /// <summary>The <see cref="Reason"/> of the cluster test's requests.</summary>
    public const string ClusterTest = "ha test cluster";

    /// <summary>The request's cluster-wide unique ID.</summary>
    public required string Id { get; init; }

    /// <summary>The name of the node to fence.</summary>
    public required string Target { get; init; }

    /// <summary>The action: reboot, off or on.</summary>
    public required string Action { get; init; }

    /// <summary>The reason for the request, for display.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The requester: the coordinator's node name or a user name.</summary>
    public string Origin { get; init; } = "";

    /// <summary>The node that executes the request; empty for a manual confirmation.</summary>
    public string Executor { get; init; } = "";

    /// <summary>The device that fenced the target, or several joined by "+".</summary>
    public string Device { get; init; } = "";

    /// <summary>The state of the request.</summary>
    public FencingState State { get; init; }

    /// <summary>The error of a failed request; otherwise empty.</summary>
    public string Error { get; init; } = "";

    /// <summary>The transition key of the action that requested the fencing; empty if there is none, as for a manual
    /// request.</summary>
    public string TransitionKey { get; init; } = "";

    /// <summary>The time of the request in Unix seconds.</summary>
    public long RequestedAt { get; init; }

    /// <summary>The time of the result in Unix seconds; 0 while the request is pending.</summary>
    public long CompletedAt { get; init; }
}

/// <summary>A one-time move of a resource.</summary>
/// <param name="ResourceId">The resource to move.</param>
/// <param name="ToNode">The target node; null for any node not in <paramref name="FromNodes"/>.</param>
/// <param name="FromNodes">The nodes where the resource was active when the move was requested.</param>
/// <param name="Reason">The reason that the user gave.</param>
/// <param name="At">The time of the request in Unix seconds.</param>
public sealed record MoveRequest(
    string ResourceId, string? ToNode, ValueList<string> FromNodes, string Reason, long At);
