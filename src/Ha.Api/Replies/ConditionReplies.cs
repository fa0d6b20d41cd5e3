namespace Ha.Api.Replies;

/// <summary>Something that is wrong now.</summary>
internal sealed record ConditionReply
{
    /// <summary>Identifies the condition for as long as it lasts, also in alerts.</summary>
    public required string Key { get; init; }

    public required string Code { get; init; }

    /// <summary>The node, resource, alert or record; empty for the whole cluster.</summary>
    public required string Subject { get; init; }

    /// <summary>The severity: info, warning or critical.</summary>
    public required string Severity { get; init; }

    /// <summary>When the condition or its cause began, in ISO 8601 format (UTC); omitted until the cluster has recorded
    /// it.</summary>
    public string? Since { get; init; }

    /// <summary>The key of the condition that caused this one; omitted if there is none.</summary>
    public string? Cause { get; init; }

    /// <summary>True if an administrator has configured or acknowledged the risk.</summary>
    public bool Accepted { get; init; }

    public required string Text { get; init; }

    /// <summary>The command to run next, or advice; empty for none.</summary>
    public required string Next { get; init; }
}

/// <summary>The result of <c>ha conditions list</c>. Schema ha/conditions/1.</summary>
internal sealed record ConditionsReply(IReadOnlyList<ConditionReply> Conditions)
{
    public string Schema { get; init; } = "ha/conditions/1";
}

/// <summary>A problem, and the command to run next.</summary>
internal sealed record AttentionReply(string Text, string Next);
