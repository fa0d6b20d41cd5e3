namespace Ha.Api.Replies;

/// <summary>The configurations that a node knows of. Schema ha/history/1.</summary>
internal sealed record RevisionsReply
{
    public string Schema { get; init; } = "ha/history/1";

    /// <summary>The revision that is current.</summary>
    public required long Current { get; init; }

    /// <summary>Oldest first.</summary>
    public required IReadOnlyList<RevisionReply> Revisions { get; init; }

    /// <summary>Why some may be missing; null when all are here.</summary>
    public string? Trouble { get; init; }
}

/// <summary>One of them.</summary>
/// <param name="Revision">Its number.</param>
/// <param name="At">Since when it was current, as this node saw it: UTC, ISO 8601.</param>
/// <param name="Who">Who made it; empty where this node was away.</param>
/// <param name="From">On which node; empty where that is not known.</param>
/// <param name="Why">The reason that was given.</param>
internal sealed record RevisionReply(long Revision, string At, string Who, string From, string Why);

/// <summary>A configuration, as a state with nothing else in it. Schema ha/configuration/1.</summary>
internal sealed record ConfigurationReply
{
    public string Schema { get; init; } = "ha/configuration/1";

    public required long Revision { get; init; }

    /// <summary>Canonical bytes; without secrets for those who may not see them.</summary>
    public required byte[] Cib { get; init; }
}
