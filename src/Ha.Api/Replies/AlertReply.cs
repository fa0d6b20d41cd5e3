namespace Ha.Api.Replies;

/// <summary>An event as a webhook gets it. Schema ha/alert/1; it only grows.</summary>
internal sealed record AlertReply
{
    public string Schema { get; init; } = "ha/alert/1";

    /// <summary>The same one where it comes twice.</summary>
    public required string Id { get; init; }

    public required string Cluster { get; init; }

    /// <summary>UTC, ISO 8601, milliseconds.</summary>
    public required string At { get; init; }

    /// <summary>node, fencing, resource or attribute.</summary>
    public required string Kind { get; init; }

    public required string Node { get; init; }

    /// <summary>One sentence.</summary>
    public required string Text { get; init; }

    /// <summary>What a program finds in its environment, by its name without CRM_alert_.</summary>
    public required IReadOnlyDictionary<string, string> Details { get; init; }

    /// <summary>The command that says more.</summary>
    public required string Next { get; init; }
}

/// <summary>How receivers of alerts took a test. Schema ha/alerts-test/1.</summary>
internal sealed record AlertTestReply
{
    public string Schema { get; init; } = "ha/alerts-test/1";

    /// <summary>The host that told them.</summary>
    public required string From { get; init; }

    public required IReadOnlyList<AlertTestResultReply> Results { get; init; }
}

/// <summary>How one took it; the trouble is empty where it did.</summary>
internal sealed record AlertTestResultReply(string Alert, string Recipient, string Trouble);
