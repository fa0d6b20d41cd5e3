using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>Flags that define how the two actions of an ordering, called "first" and "then", depend on each
/// other.</summary>
[Flags]
internal enum OrderKind
{
    None = 0,

    /// <summary>An optional ordering: it applies only if both actions run.</summary>
    Ordered = 1 << 0,

    /// <summary>If "first" is required, "then" is required.</summary>
    FirstImpliesThen = 1 << 1,

    /// <summary>If "then" is required, "first" is required.</summary>
    ThenImpliesFirst = 1 << 2,

    /// <summary>If "then" is required and its resource is promoted, "first" is required.</summary>
    PromotedThenImpliesFirst = 1 << 3,

    /// <summary>If "first" is unrunnable, "then" is unrunnable.</summary>
    UnrunnableFirstBlocks = 1 << 4,

    /// <summary>If "first" is required, "then" is required, but only for the instance on the node of "first".</summary>
    FirstImpliesThenOnSameNode = 1 << 5,

    /// <summary>The ordering applies only if both actions are on the same node.</summary>
    IfOnSameNode = 1 << 6,

    /// <summary>The ordering applies only if "first" is required and on the same node as "then".</summary>
    IfRequiredOnSameNode = 1 << 7,

    /// <summary>If "then" is unrunnable or cannot be part of a migration, "first" is unrunnable.</summary>
    UnmigratableThenBlocks = 1 << 8,

    /// <summary>"First" is the stop of a restart, and "then" is its start. A required start makes the stop required,
    /// and a blocked stop blocks the start.</summary>
    IntermediateStop = 1 << 9,

    /// <summary>If "first" (a migrate_from) is unrunnable, "then" (the start on the target) becomes a real action
    /// instead of a pseudo-action.</summary>
    FirstElseThen = 1 << 10,

    /// <summary>If "then" is required, "first" becomes optional.</summary>
    ThenCancelsFirst = 1 << 11,

    /// <summary>The ordering comes from a constraint with symmetrical=false.</summary>
    Asymmetric = 1 << 12,

    /// <summary>The two actions must not run at the same time.</summary>
    Serialize = 1 << 13,

    /// <summary>Keeps the ordering even if "first" runs on a guest node and "then" is an action of that guest's
    /// container. Such orderings are normally dropped.</summary>
    GuestAllowed = 1 << 14,

    /// <summary>"Then" is runnable only if a minimum number of its "first" actions are runnable (clone-min,
    /// require-all=false).</summary>
    MinRunnable = 1 << 15,

    /// <summary>If "first" is required and runnable, "then" is included in the graph even if it is optional.</summary>
    FirstImpliesThenGraphed = 1 << 16,

    /// <summary>If "then" is required, "first" is included in the graph even if it is optional.</summary>
    ThenImpliesFirstGraphed = 1 << 17,

    /// <summary>"Then" is the probe of a bundle's remote connection, ordered after the start of its
    /// container.</summary>
    NestedRemoteProbe = 1 << 18,

    /// <summary>The ordering applies only if "first" is not part of a migration.</summary>
    IfFirstUnmigratable = 1 << 19,

    /// <summary>Orders actions by free capacity. If this is the only flag, the ordering applies only if "first" is
    /// required and runs on the same node as "then". If "then" is a migration, its target node counts.</summary>
    IfOnSameNodeOrTarget = 1 << 20,
}

/// <summary>An ordering between two actions. Each side is given either as an action or, because the action may not
/// exist yet, as a resource and key.</summary>
internal sealed class PolicyOrder
{
    public required int Number { get; init; }

    public PolicyResource? FirstResource { get; init; }

    /// <summary>The key of the first action (<c>resource_task_interval</c>); null if <see cref="First"/> is
    /// set.</summary>
    public string? FirstKey { get; init; }

    public PolicyAction? First { get; init; }

    public PolicyResource? ThenResource { get; init; }

    public string? ThenKey { get; init; }

    public PolicyAction? Then { get; init; }

    public OrderKind Kind { get; set; }

    /// <summary>The ordering constraint or anti-colocation that this ordering comes from; null if it is
    /// implicit.</summary>
    public Constraint? Source { get; init; }
}

/// <summary>A candidate action in a scheduler run. Its flags change during the run, and the actions that end up
/// required and runnable form the transition graph.</summary>
internal sealed class PolicyAction
{
    private LinkList _before;
    private LinkList _after;

    public required int Id { get; init; }

    public PolicyResource? Resource { get; init; }

    /// <summary>The node that runs the action or is its target; null for a pseudo-action without a node.</summary>
    public PolicyNode? Node { get; set; }

    /// <summary>The action's name, such as start or monitor. See <see cref="Tasks"/>.</summary>
    public required string Task { get; set; }

    /// <summary>The action key: <c>resource_task_interval</c> with the interval in milliseconds, or <c>task-node</c>
    /// for an action on a node.</summary>
    public required string Key { get; init; }

    public int IntervalMs { get; set; }

    /// <summary>For a cancel action, the task that it cancels.</summary>
    public string? CancelledTask { get; set; }

    /// <summary>Why the action is required or unrunnable; null if no reason was recorded.</summary>
    public string? Reason { get; set; }

    /// <summary>The <see cref="Cause"/> code for <see cref="Reason"/>.</summary>
    public string Code { get; set; } = Cause.None;

    public Origin Origin { get; set; }

    // ---- flags

    /// <summary>True if the action is not required and can be left out of the graph.</summary>
    public bool IsOptional { get; set; }

    public bool IsRunnable { get; set; } = true;

    /// <summary>True if the action does nothing and serves only as an ordering point.</summary>
    public bool IsPseudo { get; set; }

    /// <summary>True if the action is included in the graph even if it is optional.</summary>
    public bool IsAlwaysInGraph { get; set; }

    /// <summary>True if the action is part of a live migration. Orderings can clear this flag, which turns the
    /// migration into a stop and a start.</summary>
    public bool IsMigratable { get; set; }

    /// <summary>True if the coordinator runs the action itself.</summary>
    public bool IsOnCoordinator { get; set; }

    /// <summary>True if this recurring action must be scheduled again although it is already running.</summary>
    public bool IsRescheduled { get; set; }

    /// <summary>True if the action is runnable only when enough of its predecessors are. See
    /// <see cref="OrderKind.MinRunnable"/>.</summary>
    public bool NeedsMinRunnable { get; set; }

    /// <summary>True once the action's interval, its need for quorum or fencing, and its operation definition have been
    /// set.</summary>
    public bool AreSettingsLoaded { get; set; }

    public bool IsInGraph { get; set; }

    /// <summary>The ID of the last graph traversal that visited the action, from
    /// <see cref="PolicyRun.NextTraversalId"/>. Prevents endless recursion on cycles.</summary>
    public int LastTraversalId { get; set; }

    /// <summary>True if this stop completes a dangling migration. Such a stop does not make other actions
    /// required.</summary>
    public bool IsDanglingMigration { get; set; }

    /// <summary>True for the stop and the start that complete a live migration in a running cluster. They stay
    /// optional, because a required stop would restart the resources that depend on this one.</summary>
    public bool CompletesMigration { get; set; }

    public int RequiredRunnableBefore { get; set; }

    public int RunnableBefore { get; set; }

    // ---- settings

    public Requirement Needs { get; set; }

    public OperationDefinition? Definition { get; set; }

    /// <summary>The meta attributes passed to the agent as <c>CRM_meta_*</c>, stored without the prefix.</summary>
    public NameTable? Meta { get; private set; }

    /// <summary>Additional agent parameters that override the resource's own and get no <c>CRM_meta_</c> prefix; null
    /// if there are none.</summary>
    public Dictionary<string, string>? Extra { get; set; }

    /// <summary>The nodes that this action takes offline.</summary>
    public List<PolicyNode>? NodesTakenOffline { get; set; }

    /// <summary>The action's own priority. The graph uses the higher of this and the resource's priority.</summary>
    public int Priority { get; set; }

    // ---- relations

    /// <summary>The orderings to the actions that come before this one.</summary>
    public ref LinkList Before => ref _before;

    /// <summary>The orderings to the actions that come after this one.</summary>
    public ref LinkList After => ref _after;

    public bool Is(string task) => ReferenceEquals(Task, task)
        || (Task.Length == task.Length && string.Equals(Task, task, StringComparison.Ordinal));

    public void SetMeta(string name, string value) => Meta = NameTable.With(Meta, name, value);

    public void SetMeta(KeyValuePair<string, string>[] all) => Meta = NameTable.With(Meta, all);

    public override string ToString() => Node is null ? Key : $"{Key} on {Node}";
}

/// <summary>An ordering as seen from one of its two actions.</summary>
internal sealed class PolicyLink
{
    /// <summary>The action at the other end of the ordering.</summary>
    public required PolicyAction Action { get; init; }

    public OrderKind Kind { get; set; }
}

