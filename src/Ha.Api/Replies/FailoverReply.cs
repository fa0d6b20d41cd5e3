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

    /// <summary>The number of writes for which the client could not determine whether they were committed, for example
    /// because the wait for standbys was canceled.</summary>
    public required int Unknown { get; init; }

    public required int Failed { get; init; }

    /// <summary>The longest time that any single writer went without an acknowledgment.</summary>
    public required double LongestGapMs { get; init; }

    /// <summary>When the longest gap (<see cref="LongestGapMs"/>) began, in milliseconds since the start of the
    /// test.</summary>
    public required double GapBeganMs { get; init; }

    /// <summary>The longest time in which no writer received an acknowledgment.</summary>
    public required double LongestSilenceMs { get; init; }

    public required int Lost { get; init; }

    public required int Duplicates { get; init; }

    /// <summary>The number of rows in the test table that no client tried to write.</summary>
    public required int Foreign { get; init; }

    /// <summary>The number of writes that an old primary acknowledged after its timeline had been superseded, which
    /// indicates split brain.</summary>
    public required int LateTimelines { get; init; }

    public required int Reads { get; init; }

    public required int BackwardReads { get; init; }

    /// <summary>The number of reads that missed a row that an earlier read had seen, where that row was never
    /// acknowledged and a failover discarded it. No acknowledged write is lost in this case.</summary>
    public required int EarlyReads { get; init; }

    /// <summary>The timelines on which writes were acknowledged. Each promotion adds one.</summary>
    public required IReadOnlyList<int> Timelines { get; init; }

    public required IReadOnlyList<FailoverErrorReply> Errors { get; init; }

    /// <summary>Descriptions of the anomalies found, such as lost or duplicated rows. Only the first few of each kind
    /// are listed.</summary>
    public required IReadOnlyList<string> Findings { get; init; }

    /// <summary>The exit code of the --run command, or null if none was given.</summary>
    public int? RunExitCode { get; init; }
}

/// <summary>An error that the test clients received, and how often.</summary>
internal sealed record FailoverErrorReply(string Text, int Count);
