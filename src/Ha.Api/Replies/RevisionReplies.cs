namespace Ha.Api.Replies;

/// <summary>The configuration revisions in a node's history. Schema ha/history/1.</summary>
internal sealed record RevisionsReply
{
    public string Schema { get; init; } = "ha/history/1";

    /// <summary>The current revision number.</summary>
    public required long Current { get; init; }

    /// <summary>The revisions, oldest first.</summary>
    public required IReadOnlyList<RevisionReply> Revisions { get; init; }

    /// <summary>Why revisions may be missing; null if the list is complete.</summary>
    public string? Trouble { get; init; }
}

/// <summary>One configuration revision.</summary>
/// <param name="Revision">The revision number.</param>
/// <param name="At">When this node saw the revision take effect, in ISO 8601 format (UTC).</param>
/// <param name="Who">The author; empty if this node was offline at the time.</param>
/// <param name="From">The node on which the change was made; empty if unknown.</param>
/// <param name="Why">The reason that the author gave.</param>
internal sealed record RevisionReply(long Revision, string At, string Who, string From, string Why)
{
    /// <summary>The user who became root through sudo or su; omitted if there is none.</summary>
    public string? Login { get; init; }
}

/// <summary>The configuration of one revision, wrapped in a CIB whose status is empty. Schema
/// ha/configuration/1.</summary>
internal sealed record ConfigurationReply
{
    public string Schema { get; init; } = "ha/configuration/1";

    public required long Revision { get; init; }

    /// <summary>The CIB in its canonical encoding, with secrets redacted for non-admins.</summary>
    public required byte[] Cib { get; init; }
}
