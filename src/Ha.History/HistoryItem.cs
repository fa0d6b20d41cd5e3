namespace Ha.History;

/// <summary>An item stored in the history: an event, a configuration revision, or a snapshot of or change to the
/// cluster state.</summary>
public closed record HistoryItem
{
    private protected HistoryItem()
    {
    }

    /// <summary>The item's position in its history stream. Later items have higher numbers, and a stream stores each
    /// number only once.</summary>
    public required long Number { get; init; }

    /// <summary>The time at which the item happened.</summary>
    public required DateTimeOffset At { get; init; }
}

/// <summary>A cluster event with a human-readable description.</summary>
public sealed record PastEvent : HistoryItem
{
    /// <summary>The <see cref="Kind"/> of the events that report on the history storage itself. They stay on this node
    /// and are not sent to peers.</summary>
    public const string HistoryKind = "history";

    /// <summary>The event category: config, plan, op, fence, member and so on.</summary>
    public string Kind { get; init; } = "";

    /// <summary>What happened, for programs. Null for most events, and for those of earlier releases.</summary>
    public string? Code { get; init; }

    /// <summary>The transition that the event belongs to; empty for none.</summary>
    public string Transition { get; init; } = "";

    /// <summary>The affected node; empty for none.</summary>
    public string Node { get; init; } = "";

    /// <summary>The affected resource; empty for none.</summary>
    public string Resource { get; init; } = "";

    /// <summary>A one-sentence description of the event, for display to users.</summary>
    public string Text { get; init; } = "";

    /// <summary>The user who caused the event; empty if the cluster acted on its own.</summary>
    public string Who { get; init; } = "";

    /// <summary>The reason that the user gave for the command that caused the event; empty for none.</summary>
    public string Why { get; init; } = "";
}

/// <summary>A past revision of the cluster configuration. The item's number is the revision number.</summary>
public sealed record PastRevision : HistoryItem
{
    /// <summary>The user who applied the revision; empty if unknown on this node.</summary>
    public string Who { get; init; } = "";

    /// <summary>The node on which the revision was applied; empty if unknown on this node.</summary>
    public string From { get; init; } = "";

    /// <summary>The reason that the user gave when applying the revision; empty for none.</summary>
    public string Why { get; init; } = "";

    /// <summary>The serialized configuration, which is opaque to the history.</summary>
    public byte[] Content { get; init; } = [];
}

/// <summary>A snapshot of the full cluster state, or one change to it. Replaying the changes after a snapshot
/// reconstructs any later state.</summary>
public sealed record PastStep : HistoryItem
{
    /// <summary>True if the content is a snapshot; false if it is a change.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The serialized snapshot or change, which is opaque to the history.</summary>
    public byte[] Content { get; init; } = [];
}
