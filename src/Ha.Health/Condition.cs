namespace Ha.Health;

/// <summary>What a condition means for the cluster's state, from the least to the most severe.</summary>
internal enum Severity
{
    /// <summary>It is shown, and the cluster stays HEALTHY.</summary>
    Info,

    /// <summary>The cluster is DEGRADED.</summary>
    Warning,

    /// <summary>The state is UNKNOWN. Users see this as critical, because services may be down.</summary>
    Unknown,

    /// <summary>The cluster is DOWN.</summary>
    Critical,
}

/// <summary>A kind of problem. Its source declares it, and docs/conditions.md is generated from that.</summary>
/// <param name="Code">The name in JSON, alerts and metrics. It never changes.</param>
/// <param name="Severity">What the problem means for the cluster's state.</param>
/// <param name="Meaning">One sentence for the manual.</param>
/// <param name="Action">What the administrator should do, in Markdown.</param>
internal sealed record ConditionKind(string Code, Severity Severity, string Meaning, string Action)
{
    /// <summary>True for a risk that the configuration asks for. It needs no acknowledgment.</summary>
    public bool IsChosen { get; init; }

    /// <summary>Returns a condition of this kind.</summary>
    public Condition Of(string subject, string text, string next = "") => new(this, subject, text, next);

    /// <summary>Returns the <see cref="Condition.Key"/> of the condition for a subject.</summary>
    public string KeyOf(string subject = "", string part = "") =>
        string.Join('/', new[] { Code, subject, part }.Where(word => word.Length > 0));
}

/// <summary>Something that is wrong now.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Subject">The node, resource, alert or record; empty for the whole cluster.</param>
/// <param name="Text">The description. No decision may read it.</param>
/// <param name="Next">The command to run next, or advice; empty for none.</param>
internal sealed record Condition(ConditionKind Kind, string Subject, string Text, string Next)
{
    /// <summary>The node, server or address that distinguishes conditions of one kind and subject.</summary>
    public string Part { get; init; } = "";

    /// <summary>The keys of the conditions that would explain this one. The first that exists does.</summary>
    public IReadOnlyList<string> PossibleCauses { get; init; } = [];

    /// <summary>The key of the original cause, as set by <see cref="Conditions"/>; null if this is one.</summary>
    public string? Cause { get; init; }

    /// <summary>The resources that may be down because of this condition, although the node cannot tell.</summary>
    public IReadOnlyList<string> Affected { get; init; } = [];

    /// <summary>Identifies the failure behind an outage. An incident is alerted again for each new one.</summary>
    public string? Trigger { get; init; }

    /// <summary>When an operation of the subject last failed in this outage, in Unix seconds; 0 if none has.</summary>
    public long FailedAt { get; init; }

    /// <summary>True while a probe may still find the resource running, or it has never run.</summary>
    public bool IsProbing { get; init; }

    /// <summary>Identifies the condition on all nodes, for as long as it lasts.</summary>
    public string Key => Kind.KeyOf(Subject, Part);

    /// <summary>True if clients are not served, or may not be.</summary>
    public bool IsOutage => Kind.Severity >= Severity.Unknown;

    /// <summary>Returns the condition with further possible causes.</summary>
    public Condition CausedBy(params IEnumerable<string> keys) =>
        this with { PossibleCauses = [.. PossibleCauses, .. keys] };
}
