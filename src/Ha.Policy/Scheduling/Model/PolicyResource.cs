using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Model;

/// <summary>A resource or clone instance during a scheduler run: its settings, its current state and the decisions made
/// so far.</summary>
internal sealed class PolicyResource
{
    /// <summary>The unique ID. Clone instances and members of cloned groups have an instance suffix, as in
    /// <c>id:0</c>.</summary>
    public required string Id { get; init; }

    /// <summary>The ID used by agents and in the operation history. For anonymous clones it has no instance
    /// suffix.</summary>
    public required string HistoryId { get; set; }

    /// <summary>True if any node has operation history under <see cref="HistoryId"/>.</summary>
    public bool IsHistoryFound { get; set; }

    public required ResourceKind Kind { get; init; }

    /// <summary>The configured resource, merged with its template.</summary>
    public required Resource Source { get; init; }

    public PolicyResource? Parent { get; set; }

    /// <summary>The members of a group, the instances of a clone, or the parts of a bundle.</summary>
    public List<PolicyResource> Children { get; } = [];

    /// <summary>The clone settings; null if this is not a clone.</summary>
    public CloneSettings? Clone { get; set; }

    /// <summary>The bundle settings and replicas; null if this is not a bundle.</summary>
    public BundleSettings? Bundle { get; set; }

    /// <summary>The effective meta attributes, after applying rules, templates, parents and defaults.</summary>
    public Dictionary<string, string> Meta { get; } = new(StringComparer.Ordinal);

    /// <summary>The capacity that the resource requires, by utilization attribute.</summary>
    public Dictionary<string, int>? Utilization { get; set; }

    /// <summary>The container or VM resource that hosts this resource, or the guest node that this connection leads to
    /// (Pacemaker's "launcher"); null if there is none.</summary>
    public PolicyResource? Launcher { get; set; }

    /// <summary>The resources whose <see cref="Launcher"/> is this container.</summary>
    public List<PolicyResource> Launched { get; } = [];

    /// <summary>The remote or guest node that this connection resource (ocf:pacemaker:remote) provides; null for other
    /// resources.</summary>
    public PolicyNode? RemoteNode { get; set; }

    public int RemoteReconnectMs { get; set; }

    // ---- settings

    public int Priority { get; set; }

    public int Stickiness { get; set; }

    public int MigrationThreshold { get; set; } = Scores.Infinity;

    /// <summary>The failure-timeout in seconds; 0 if failures never expire.</summary>
    public long FailureTimeout { get; set; }

    public MultipleActive MultipleActive { get; set; }

    public bool IsRemoved { get; set; }

    /// <summary>True if the resource was removed from the configuration and its history shows that it ran in a
    /// container.</summary>
    public bool IsRemovedLaunched { get; set; }

    public bool IsManaged { get; set; } = true;

    public bool IsInMaintenance { get; set; }

    public bool IsBlocked { get; set; }

    public bool IsCritical { get; set; } = true;

    public bool IsGloballyUnique { get; set; }

    public bool IsAllowedToMigrate { get; set; }

    public bool IsFencingDevice { get; set; }

    /// <summary>What a start requires in addition to its orderings: nothing, quorum or fencing.</summary>
    public Requirement Requires { get; set; } = Requirement.Fencing;

    /// <summary>True if the node must be unfenced before the resource is probed or started there.</summary>
    public bool NeedsUnfencing { get; set; }

    public bool IsHealthIgnored { get; set; }

    public bool IsNotifying => Clone is { IsNotifying: true } || Parent is { IsNotifying: true };

    /// <summary>True if this is a promotable clone. False for the clone's instances.</summary>
    public bool IsPromotable => Clone is { IsPromotable: true };

    // ---- current state

    public Role Role { get; set; } = Role.Unknown;

    /// <summary>The nodes where the resource is active, in the order in which they were found.</summary>
    public List<PolicyNode> ActiveOn { get; } = [];

    /// <summary>The nodes where the resource's state is known from the operation history.</summary>
    public NodeSet? KnownOn { get; set; }

    public bool HasFailed { get; set; }

    /// <summary>True if a failure of the resource was ignored (on-fail=ignore). The status output still shows
    /// it.</summary>
    public bool HasFailureIgnored { get; set; }

    public bool IsStartPending { get; set; }

    /// <summary>The node where a start is pending; null if there is none.</summary>
    public PolicyNode? StartPendingOn { get; set; }

    /// <summary>True if a promote is pending. It stays in the graph as long as the resource is still to be promoted
    /// there.</summary>
    public bool IsPromotePending { get; set; }

    /// <summary>The pending operation, such as start, stop, migrate_to or monitor; null if there is none.</summary>
    public string? PendingTask { get; set; }

    public PolicyNode? PendingNode { get; set; }

    /// <summary>True if the resource is active on several nodes and multiple-active is stop_unexpected.</summary>
    public bool IsActiveUnexpectedly { get; set; }

    /// <summary>The source node of a partial live migration.</summary>
    public PolicyNode? MigrationSource { get; set; }

    /// <summary>The target node of a partial live migration.</summary>
    public PolicyNode? MigrationTarget { get; set; }

    /// <summary>The source nodes of migrations that are complete except for the stop on the source.</summary>
    public List<PolicyNode> DanglingMigrations { get; } = [];

    /// <summary>The nodes where the operation history requires a stop, regardless of placement.</summary>
    public List<PolicyNode> MustStopOn { get; } = [];

    /// <summary>The nodes where the operation history requires a demote, regardless of placement.</summary>
    public List<PolicyNode> MustDemoteOn { get; } = [];

    /// <summary>The Unix time at which the shutdown lock was set; 0 if there is none.</summary>
    public long LockTime { get; set; }

    public PolicyNode? LockNode { get; set; }

    // ---- decisions

    public Role NextRole { get; set; } = Role.Unknown;

    /// <summary>What determined <see cref="NextRole"/>, for example "target-role".</summary>
    public string NextRoleReason { get; set; } = "";

    /// <summary>The nodes that the resource is allowed on, with their scores.</summary>
    public required NodeTable Allowed { get; set; }

    /// <summary>The node that the resource is assigned to; null if there is none.</summary>
    public PolicyNode? AssignedTo { get; set; }

    /// <summary>The resource's score on the assigned node; 0 if the assignment was forced.</summary>
    public int AssignedScore { get; set; }

    public bool IsAssigned { get; set; }

    /// <summary>True while the resource is being assigned. Detects colocation cycles.</summary>
    public bool IsBeingAssigned { get; set; }

    /// <summary>True while the resource's scores are being merged. Detects colocation cycles.</summary>
    public bool IsBeingMerged { get; set; }

    /// <summary>The instance's final promotion score, which determines the order of promotion.</summary>
    public int PromotionPriority { get; set; } = Scores.MinusInfinity;

    /// <summary>True if a location constraint with resource-discovery=exclusive limits probes to the nodes that such
    /// constraints name.</summary>
    public bool HasExclusiveDiscovery { get; set; }

    public bool IsStoppedIfFailed { get; set; }

    /// <summary>True while the resource's restart actions are being created.</summary>
    public bool IsRestarting { get; set; }

    /// <summary>True if a reload is scheduled.</summary>
    public bool IsReloading { get; set; }

    // ---- relations

    public List<PolicyLocation> Locations { get; } = [];

    /// <summary>Colocations in which this resource is the dependent.</summary>
    public List<PolicyColocation> ColocationsAsDependent { get; } = [];

    /// <summary>Colocations in which this resource is the primary.</summary>
    public List<PolicyColocation> ColocationsAsPrimary { get; } = [];

    public List<PolicyTicket> Tickets { get; } = [];

    public ActionList Actions { get; } = new();

    /// <summary>A clone's <c>CloneNotifyData</c>, which holds its notification pseudo-actions and variables; null if
    /// the resource sends no notifications.</summary>
    public object? Notifications { get; set; }

    /// <summary>The evaluated parameters by node index, with -1 for no specific node. Maintained by
    /// <see cref="Parameters"/>.</summary>
    public Dictionary<int, SortedDictionary<string, string>>? ParameterCache { get; set; }

    /// <summary>The cached settings of the resource's operations. Maintained by <see cref="ActionMeta"/>.</summary>
    public List<OperationSettings>? OperationSettings { get; set; }

    private List<(string Task, int IntervalMs, string Key)>? _keys;

    /// <summary>Returns the action key for an operation of this resource. Keys are cached, so all callers share one
    /// string.</summary>
    public string Key(string task, int intervalMs = 0)
    {
        foreach (var (known, interval, key) in _keys ??= [])
        {
            if (interval == intervalMs && known.Length == task.Length
                && string.Equals(known, task, StringComparison.Ordinal))
            {
                return key;
            }
        }

        var made = ActionTable.Key(Id, task, intervalMs);
        _keys.Add((task, intervalMs, made));
        return made;
    }

    // ---- hierarchy and location

    public bool IsPrimitive => Kind == ResourceKind.Primitive;

    /// <summary>True for a clone or a bundle.</summary>
    public bool IsCollective => Kind is ResourceKind.Clone or ResourceKind.Bundle;

    public Primitive? Primitive => Source as Primitive;

    public AgentName? Agent => Primitive?.Agent;

    /// <summary>Returns the outermost resource that contains this one, or this resource if it has no parent. A bundle
    /// counts as a container of its parts only if <paramref name="includeBundle"/> is set.</summary>
    public PolicyResource Top(bool includeBundle = false)
    {
        var top = this;
        while (top.Parent is { } parent && (includeBundle || parent.Kind != ResourceKind.Bundle))
        {
            top = parent;
        }

        return top;
    }

    /// <summary>Returns true if this resource is a descendant of <paramref name="whole"/>.</summary>
    public bool IsPartOf(PolicyResource whole)
    {
        for (var at = Parent; at is not null; at = at.Parent)
        {
            if (at == whole)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The first node where the resource is active; null if it is not active. The source of a partial
    /// migration is preferred, and then, for a resource that does not require fencing, a node that is online and not
    /// unclean.</summary>
    public PolicyNode? CurrentNode
    {
        get
        {
            if (MigrationSource is { } source && ActiveOn.Contains(source))
            {
                return source;
            }

            if (ActiveOn.Count > 1 && Requires != Requirement.Fencing)
            {
                foreach (var node in ActiveOn)
                {
                    if (node is { IsOnline: true, IsUnclean: false })
                    {
                        return node;
                    }
                }
            }

            return ActiveOn.Count > 0 ? ActiveOn[0] : null;
        }
    }

    public override string ToString() => Id;
}

/// <summary>The settings and scheduling state of a clone.</summary>
internal sealed class CloneSettings
{
    public int Max { get; set; }

    public int NodeMax { get; set; } = 1;

    public int Min { get; set; }

    public int PromotedMax { get; set; } = 1;

    public int PromotedNodeMax { get; set; } = 1;

    public bool IsPromotable { get; set; }

    public bool IsGloballyUnique { get; set; }

    public bool IsNotifying { get; set; }

    public bool IsOrdered { get; set; }

    public bool IsInterleaved { get; set; }

    /// <summary>The number of instances created so far, which is also the next instance number.</summary>
    public int Total { get; set; }

    /// <summary>The number of instances chosen for promotion.</summary>
    public int PromotedCount { get; set; }

    /// <summary>True once promotion scores have been added to the instances' node scores, which must happen only
    /// once.</summary>
    public bool HasPromotionScores { get; set; }

    /// <summary>True once the instances have been sorted by promotion priority, which must happen only once.</summary>
    public bool IsPromotionSorted { get; set; }
}

/// <summary>The settings and replicas of a bundle.</summary>
internal sealed class BundleSettings
{
    public required string Technology { get; init; }

    public int ReplicaCount { get; set; }

    public int ReplicasPerHost { get; set; } = 1;

    public int PromotedMax { get; set; }

    /// <summary>The clone of the bundled primitive; null if the bundle has no primitive.</summary>
    public PolicyResource? Child { get; set; }

    public List<BundleReplica> Replicas { get; } = [];
}

/// <summary>One replica of a bundle.</summary>
internal sealed class BundleReplica
{
    public required int Number { get; init; }

    public string IpAddress { get; set; } = "";

    public PolicyResource? Ip { get; set; }

    public PolicyResource? Container { get; set; }

    public PolicyResource? Remote { get; set; }

    public PolicyResource? Child { get; set; }

    /// <summary>The guest node that the container provides; null if there is none.</summary>
    public PolicyNode? Node { get; set; }
}
