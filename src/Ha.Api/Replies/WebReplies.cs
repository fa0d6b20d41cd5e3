namespace Ha.Api.Replies;

/// <summary>The caller's name and role. Schema ha/access/1.</summary>
internal sealed record AccessReply
{
    public string Schema { get; init; } = "ha/access/1";

    public required string Name { get; init; }

    /// <summary>The role: viewer, operator or admin.</summary>
    public required string Role { get; init; }
}

/// <summary>The current configuration file. Schema ha/file/1.</summary>
internal sealed record ClusterFileReply
{
    public string Schema { get; init; } = "ha/file/1";

    public required long Revision { get; init; }

    public required string Text { get; init; }
}

/// <summary>The state of the last failure simulation requested from this node. Schema ha/rehearsals/1.</summary>
internal sealed record RehearsalStateReply
{
    public string Schema { get; init; } = "ha/rehearsals/1";

    /// <summary>True while a simulation is running.</summary>
    public required bool Running { get; init; }

    /// <summary>The simulated configuration revision, or 0 if no simulation has been started.</summary>
    public required long Revision { get; init; }

    /// <summary>The error if the simulation failed; otherwise empty.</summary>
    public required string Trouble { get; init; }

    /// <summary>The simulation's report, omitted until it has finished.</summary>
    public RehearsalReply? Report { get; init; }
}

/// <summary>How to reach the web UI. Schema ha/web/1.</summary>
internal sealed record WebReply
{
    public string Schema { get; init; } = "ha/web/1";

    /// <summary>A single-use sign-in URL; empty if only the fingerprint was requested.</summary>
    public string Address { get; init; } = "";

    /// <summary>The fingerprint of this node's TLS certificate; empty if it has none.</summary>
    public string Fingerprint { get; init; } = "";
}

/// <summary>The sign-in tokens for this host's web UI. Schema ha/tokens/1.</summary>
internal sealed record TokensReply
{
    public string Schema { get; init; } = "ha/tokens/1";

    public required IReadOnlyList<TokenReply> Tokens { get; init; }
}

/// <summary>One sign-in token for the web UI. Schema ha/token/1.</summary>
internal sealed record TokenReply
{
    public string Schema { get; init; } = "ha/token/1";

    public required string Name { get; init; }

    /// <summary>The role: viewer, operator or admin.</summary>
    public required string Role { get; init; }

    /// <summary>The expiry time in ISO 8601 format (UTC).</summary>
    public required string Until { get; init; }

    /// <summary>Whether the command changed anything; omitted in a list.</summary>
    public bool? Changed { get; init; }

    /// <summary>The secret token value, returned only when the token is created.</summary>
    public string? Token { get; init; }

    /// <summary>Why the change does not hold on every node yet; omitted if it does.</summary>
    public string? Warning { get; init; }
}
