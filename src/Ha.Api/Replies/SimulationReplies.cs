namespace Ha.Api.Replies;

/// <summary>The result of <c>ha simulate</c>. Schema ha/simulate/1.</summary>
internal sealed record SimulationReply
{
    public string Schema { get; init; } = "ha/simulate/1";

    /// <summary>The initial health: HEALTHY, DEGRADED or DOWN.</summary>
    public required string State { get; init; }

    /// <summary>The health after simulated execution of the plan; empty if the plan was not executed.</summary>
    public required string StateAfter { get; init; }

    /// <summary>A one-line summary of nodes, quorum, fencing and time.</summary>
    public required string Facts { get; init; }

    /// <summary>Problems in the initial state that need attention.</summary>
    public required IReadOnlyList<string> Attention { get; init; }

    /// <summary>The planned actions in order, followed by the blocked ones.</summary>
    public required IReadOnlyList<StepReply> Steps { get; init; }

    /// <summary>The current and planned placement of each primitive and clone instance, with the reason if it is not in
    /// its desired state.</summary>
    public required IReadOnlyList<SimulatedResourceReply> Resources { get; init; }

    /// <summary>Problems that appear only after the plan has been executed.</summary>
    public required IReadOnlyList<string> AttentionAfter { get; init; }

    /// <summary>The placement of resources after simulated execution of the plan.</summary>
    public required IReadOnlyList<PlacesReply> After { get; init; }

    /// <summary>The status, transition summary, simulated execution and revised status, in the text format of
    /// <c>crm_simulate</c>.</summary>
    public required string Summary { get; init; }

    /// <summary>The number of actions, excluding pseudo-actions.</summary>
    public required int Actions { get; init; }
}

/// <summary>One action of a plan.</summary>
/// <param name="Number">The position in the plan; 0 if the action is blocked.</param>
/// <param name="Task">The operation, such as start, stop, monitor or reboot.</param>
/// <param name="Resource">The resource; empty for a node action.</param>
/// <param name="Node">The node on which the action runs, or which it targets.</param>
/// <param name="IntervalMs">The interval of a recurring operation; otherwise 0.</param>
/// <param name="Code">The cause code; empty for a routine action.</param>
/// <param name="Why">The cause as text.</param>
/// <param name="Source">The location of the cause in the configuration.</param>
/// <param name="WaitsFor">What the action waits for, or what blocks it.</param>
internal sealed record StepReply(
    int Number, string Task, string Resource, string Node, long IntervalMs, string Code, string Why, string Source,
    IReadOnlyList<CauseReply> WaitsFor);

/// <summary>The current and planned placement of a primitive or clone instance in a simulation.</summary>
internal sealed record SimulatedResourceReply(
    string Id, string Role, IReadOnlyList<string> On, string NextRole, string? Next, string Code, string Text,
    string Source);

/// <summary>The resources on a node. An empty node name groups the resources that do not run anywhere.</summary>
internal sealed record PlacesReply(string Node, IReadOnlyList<string> Resources);
