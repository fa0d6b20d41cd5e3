namespace Ha.Api.Replies;

/// <summary>A resource's journal. Schema ha/logs/1.</summary>
internal sealed record LogsReply
{
    public const int DefaultLines = 50, MaxLines = 1000;

    public string Schema { get; init; } = "ha/logs/1";

    public required string Resource { get; init; }

    /// <summary>The lines of all nodes, the oldest first.</summary>
    public required IReadOnlyList<LogLine> Lines { get; init; }

    /// <summary>Why the journals of some nodes could not be read.</summary>
    public required IReadOnlyList<string> Errors { get; init; }
}

/// <summary>A line of a journal.</summary>
/// <param name="At">The time on its host.</param>
/// <param name="Node">That host.</param>
/// <param name="Text">The program's name and its message.</param>
internal sealed record LogLine(string At, string Node, string Text);
