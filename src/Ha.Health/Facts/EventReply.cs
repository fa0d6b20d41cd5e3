namespace Ha.Health.Facts;

/// <summary>One cluster event.</summary>
internal sealed record EventReply
{
    public required long Number { get; init; }

    /// <summary>The time of the event in ISO 8601 format (UTC, with milliseconds).</summary>
    public required string At { get; init; }

    public required string Kind { get; init; }

    public required string Transition { get; init; }

    public required string Node { get; init; }

    public required string Resource { get; init; }

    public required string Text { get; init; }

    public required string Cause { get; init; }

    /// <summary>One of the <see cref="EventCodes"/>, or the code of a condition; omitted for other events.</summary>
    public string? Code { get; init; }

    /// <summary>The user who caused the event; empty if the cluster acted on its own.</summary>
    public string Who { get; init; } = "";

    /// <summary>The user who became root through sudo or su; omitted if there is none.</summary>
    public string? Login { get; init; }

    /// <summary>The reason that the user gave; empty if none.</summary>
    public string Why { get; init; } = "";
}
