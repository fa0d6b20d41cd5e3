namespace Ha.Api.Replies;

/// <summary>The JSON body of a webhook notification. Schema ha/alert/1; fields may be added but not removed.</summary>
internal sealed record AlertReply
{
    public string Schema { get; init; } = "ha/alert/1";

    /// <summary>An ID for deduplication: a repeated delivery has the same ID.</summary>
    public required string Id { get; init; }

    public required string Cluster { get; init; }

    /// <summary>The time of the event in ISO 8601 format (UTC, with milliseconds).</summary>
    public required string At { get; init; }

    /// <summary>The event kind: condition, node, fencing, resource or attribute.</summary>
    public required string Kind { get; init; }

    public required string Node { get; init; }

    /// <summary>A one-line description of the event.</summary>
    public required string Text { get; init; }

    /// <summary>The variables that an alert agent would receive for this event, keyed by name without the CRM_alert_
    /// prefix.</summary>
    public required IReadOnlyDictionary<string, string> Details { get; init; }

    /// <summary>The command that shows details on the event.</summary>
    public required string Next { get; init; }
}

/// <summary>The result of <c>ha alerts test</c>. Schema ha/alerts-test/1.</summary>
internal sealed record AlertTestReply
{
    public string Schema { get; init; } = "ha/alerts-test/1";

    /// <summary>The host that sent the test alerts.</summary>
    public required string From { get; init; }

    public required IReadOnlyList<AlertTestResultReply> Results { get; init; }
}

/// <summary>The test result for one recipient. <c>Trouble</c> is the error, or empty on success.</summary>
internal sealed record AlertTestResultReply(string Alert, string Recipient, string Trouble);
