namespace Ha.Api.Replies;

/// <summary>Who asks, and what he may. Schema ha/access/1.</summary>
internal sealed record AccessReply
{
    public string Schema { get; init; } = "ha/access/1";

    public required string Name { get; init; }

    /// <summary>viewer, operator or admin.</summary>
    public required string Role { get; init; }
}

/// <summary>The cluster file that is current. Schema ha/file/1.</summary>
internal sealed record ClusterFileReply
{
    public string Schema { get; init; } = "ha/file/1";

    public required long Revision { get; init; }

    public required string Text { get; init; }
}

/// <summary>The last rehearsal that somebody asked this node for. Schema ha/rehearsals/1.</summary>
internal sealed record RehearsalStateReply
{
    public string Schema { get; init; } = "ha/rehearsals/1";

    /// <summary>One is under way.</summary>
    public required bool Running { get; init; }

    /// <summary>Revision of the configuration that it is about; 0 where there was none.</summary>
    public required long Revision { get; init; }

    /// <summary>Why it came to nothing; empty otherwise.</summary>
    public required string Trouble { get; init; }

    /// <summary>What it found; left out until it is done.</summary>
    public RehearsalReply? Report { get; init; }
}

/// <summary>Where the page is. Schema ha/web/1.</summary>
internal sealed record WebReply
{
    public string Schema { get; init; } = "ha/web/1";

    /// <summary>Good once; empty where only the fingerprint was asked for.</summary>
    public string Address { get; init; } = "";

    /// <summary>Of the certificate that this node shows; empty for none.</summary>
    public string Fingerprint { get; init; } = "";
}

/// <summary>Tokens for the page of this host. Schema ha/tokens/1.</summary>
internal sealed record TokensReply
{
    public string Schema { get; init; } = "ha/tokens/1";

    public required IReadOnlyList<TokenReply> Tokens { get; init; }
}

/// <summary>One of them. Schema ha/token/1.</summary>
internal sealed record TokenReply
{
    public string Schema { get; init; } = "ha/token/1";

    public required string Name { get; init; }

    /// <summary>viewer, operator or admin.</summary>
    public required string Role { get; init; }

    /// <summary>Until when it is good: UTC, ISO 8601.</summary>
    public required string Until { get; init; }

    /// <summary>The token itself, shown once, when it is made.</summary>
    public string? Token { get; init; }
}
