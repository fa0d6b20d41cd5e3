namespace Ha.Api.Replies;

/// <summary>The result of <c>ha test failover</c>. Schema ha/failover/1.</summary>
internal sealed record FailoverReply
{
    public string Schema { get; init; } = "ha/failover/1";

    /// <summary>True if no acknowledged write was lost or duplicated, and no superseded primary acknowledged a
    /// write.</summary>
    public required bool Good { get; init; }

    public required double LengthMs { get; init; }

    public required int Acknowledged { get; init; }

    /// <summary>The number of writes whose outcome the client does not know, for example after a canceled wait for
    /// standbys.</summary>
    public required int Unknown { get; init; }

    public required int Failed { get; init; }

    /// <summary>The longest time that any single writer went without an acknowledgment.</summary>
    public required double LongestGapMs { get; init; }

    /// <summary>The start of that gap, relative to the start of the test.</summary>
    public required double GapBeganMs { get; init; }

    /// <summary>The longest time in which no writer received an acknowledgment.</summary>
    public required double LongestSilenceMs { get; init; }

    public required int Lost { get; init; }

    public required int Duplicates { get; init; }

    public required int Foreign { get; init; }

    public required int LateTimelines { get; init; }

    public required int Reads { get; init; }

    public required int BackwardReads { get; init; }

    /// <summary>The number of reads that went backward only because an earlier read had seen unacknowledged rows that a
    /// failover then discarded.</summary>
    public required int EarlyReads { get; init; }

    /// <summary>The timelines on which writes were acknowledged. Each promotion adds one.</summary>
    public required IReadOnlyList<int> Timelines { get; init; }

    public required IReadOnlyList<FailoverErrorReply> Errors { get; init; }

    /// <summary>Descriptions of the first few findings of each kind.</summary>
    public required IReadOnlyList<string> Findings { get; init; }

    /// <summary>The exit code of the --run command, or null if none was given.</summary>
    public int? RunExitCode { get; init; }
}

/// <summary>An error that the test clients received, and how often.</summary>
internal sealed record FailoverErrorReply(string Text, int Count);
