using Ha.InformationBase.Model;

namespace Ha.Policy;

/// <summary>The scheduler's result for a running cluster: the transition graph, and the explanation for each resource
/// and node.</summary>
public sealed record Plan
{
    /// <summary>The actions to run.</summary>
    public required TransitionGraph Graph { get; init; }

    /// <summary>The placement of each resource, with the reasons.</summary>
    public required ValueList<ResourcePlan> Resources { get; init; }

    /// <summary>The current state of each node.</summary>
    public required ValueList<NodePlan> Nodes { get; init; }

    /// <summary>True if nothing is left to do.</summary>
    public bool IsSettled => Graph.IsSettled;
}

/// <summary>A node's state as the scheduler determined it.</summary>
public sealed record NodePlan
{
    /// <summary>The node's name.</summary>
    public required string Name { get; init; }

    /// <summary>True if the node has joined and its daemon is responding.</summary>
    public bool IsOnline { get; init; }

    /// <summary>True if the node is in the membership but has not joined yet.</summary>
    public bool IsPending { get; init; }

    /// <summary>True if the node's state is unknown.</summary>
    public bool IsUnclean { get; init; }

    /// <summary>True if the node is drained (Pacemaker's standby).</summary>
    public bool IsStandby { get; init; }

    /// <summary>True if the node is in maintenance mode.</summary>
    public bool IsMaintenance { get; init; }

    /// <summary>True if the node is shutting down.</summary>
    public bool IsShuttingDown { get; init; }

    /// <summary>True if the plan fences the node.</summary>
    public bool IsToBeFenced { get; init; }

    /// <summary>The <see cref="Cause"/> code for the node's state; empty if the node is simply online.</summary>
    public string Code { get; init; } = Cause.None;

    /// <summary>A human-readable explanation of <see cref="Code"/>.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The node's name, state and <see cref="Reason"/> as one clause, such as "n1 is drained"; empty if the
    /// node is simply online.</summary>
    public string Text { get; init; } = "";
}

/// <summary>A primitive's current state, its planned state, and the reasons.</summary>
public sealed record ResourcePlan
{
    /// <summary>The primitive's ID.</summary>
    public required string Id { get; init; }

    /// <summary>True if this entry combines all instances of a cloned primitive under the primitive's configured ID, so
    /// it may be active on several nodes.</summary>
    public bool IsCloned { get; init; }

    /// <summary>The individual instances of a clone. Empty for other resources, and if reasons were not
    /// requested.</summary>
    public ValueList<ResourcePlan> Instances { get; init; }

    /// <summary>The nodes where the resource is currently active.</summary>
    public ValueList<string> ActiveOn { get; init; }

    /// <summary>The nodes where the resource is currently promoted.</summary>
    public ValueList<string> PromotedOn { get; init; }

    /// <summary>The nodes where the resource is active and has failed.</summary>
    public ValueList<string> FailedOn { get; init; }

    /// <summary>The node that the resource is assigned to (the first, if there are several); null if it is
    /// unassigned.</summary>
    public string? AssignedTo { get; init; }

    /// <summary>All nodes that the resource is assigned to.</summary>
    public ValueList<string> Targets { get; init; }

    /// <summary>True if the cluster may act on the resource.</summary>
    public bool IsManaged { get; init; } = true;

    /// <summary>True if the cluster cannot act on the resource until an administrator intervenes.</summary>
    public bool IsBlocked { get; init; }

    /// <summary>True if the resource is configured to run.</summary>
    public bool IsWanted { get; init; } = true;

    /// <summary>True if an instance is configured to be promoted. The service is then down while none is.</summary>
    public bool NeedsPromotion { get; init; }

    /// <summary>The outermost group, clone or bundle that contains the resource; empty if there is none.</summary>
    public string Collective { get; init; } = "";

    /// <summary>The current role: Stopped, Started, Unpromoted or Promoted. Empty if reasons were not requested, and in
    /// an entry that combines a clone's instances.</summary>
    public string Role { get; init; } = "";

    /// <summary>The role that the resource will have after the plan. Empty in the same cases as
    /// <see cref="Role"/>.</summary>
    public string NextRole { get; init; } = "";

    /// <summary>The node and Unix time of the next start, if failures have banned the resource everywhere.</summary>
    public (string Node, long At)? NextAttempt { get; init; }

    /// <summary>The new resources that this one depends on, but that can run nowhere. It keeps running, but is not
    /// started again without them.</summary>
    public ValueList<string> RunsWithout { get; init; }

    /// <summary>The operation in progress; null if there is none.</summary>
    public OperationInFlight? InFlight { get; init; }

    /// <summary>The nodes on which a probe of the resource is planned or in progress.</summary>
    public ValueList<string> UnprobedOn { get; init; }

    /// <summary>Why a planned stop waits for a probe, whose result may cancel that stop; null if none does.</summary>
    public string? StopAwaits { get; init; }

    /// <summary>The resource's final placement score on each node, by node name.</summary>
    public ValueMap<Score> Scores { get; init; }

    /// <summary>All score contributions and causes, the most significant first.</summary>
    public ValueList<Reason> Reasons { get; init; }

    /// <summary>The reasons for and against promoting the resource.</summary>
    public ValueList<Reason> PromotionReasons { get; init; }

    /// <summary>The promotion score; null if the resource cannot be promoted.</summary>
    public Score? PromotionScore { get; init; }

    /// <summary>The actions planned for the resource, and what each one waits for.</summary>
    public ValueList<StepPlan> Steps { get; init; }

    /// <summary>The main <see cref="Cause"/> code for why the resource is not running as configured; empty if it
    /// is.</summary>
    public string Code { get; init; } = Cause.None;

    /// <summary>A human-readable explanation of <see cref="Code"/>.</summary>
    public string Text { get; init; } = "";

    /// <summary>What <see cref="Code"/> refers to: the node to be fenced, the node of the running operation, or the ID
    /// of the location constraint. Null if there is no such thing.</summary>
    public string? Subject { get; init; }

    /// <summary>The place in the configuration that causes <see cref="Code"/>.</summary>
    public Origin Origin { get; init; }
}

/// <summary>An operation whose intent is committed, and whose result is not.</summary>
/// <param name="Task">The operation's name, such as start.</param>
/// <param name="Node">The node that runs it.</param>
public sealed record OperationInFlight(string Task, string Node);

/// <summary>One planned action on a resource, with the reason for it and what it waits for.</summary>
public sealed record StepPlan
{
    /// <summary>The action's name, such as start, stop, promote, demote or monitor.</summary>
    public required string Task { get; init; }

    /// <summary>The node that runs the action.</summary>
    public required string Node { get; init; }

    /// <summary>The interval of a recurring operation; otherwise zero.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>True if the action is runnable. If false, the first item of <see cref="WaitsFor"/> is what blocks
    /// it.</summary>
    public bool CanRun { get; init; } = true;

    /// <summary>The reason for the action.</summary>
    public required WaitPlan Why { get; init; }

    /// <summary>What the action waits for.</summary>
    public ValueList<WaitPlan> WaitsFor { get; init; }
}

/// <summary>A cause code with its explanation: why an action is planned, or what it waits for.</summary>
/// <param name="Code">A <see cref="Cause"/> code; empty if there is nothing notable.</param>
/// <param name="Text">A human-readable explanation.</param>
/// <param name="Origin">The place in the configuration that causes it.</param>
/// <param name="IsOwn">True for a wait for another action of the same resource.</param>
public sealed record WaitPlan(string Code, string Text, Origin Origin, bool IsOwn = false);
