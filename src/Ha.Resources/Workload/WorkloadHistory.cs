using Ha.InformationBase.Model;

namespace Ha.Resources.Workload;

/// <summary>The outcome of one attempt to insert a row, as far as the client can determine it.</summary>
public enum AttemptOutcome
{
    /// <summary>The server confirmed the write without a warning, so it must never be lost.</summary>
    Acknowledged,

    /// <summary>The write may or may not have happened: the connection broke after it was sent, the reply timed out, or
    /// the reply carried a warning, as it does when the wait for standbys is canceled.</summary>
    Unknown,

    /// <summary>The write definitely did not happen: it was never sent, or the server rejected it.</summary>
    Failed,
}

/// <summary>One attempt to insert a row in a failover test. Times are measured from the start of the test, on one
/// clock.</summary>
/// <param name="Writer">The number of the writing client.</param>
/// <param name="Number">The row number. Each writer counts from 1, and retries a number until it is
/// acknowledged.</param>
/// <param name="BeganAt">When the attempt started.</param>
/// <param name="EndedAt">When the reply arrived or the attempt failed.</param>
/// <param name="Timeline">The server's timeline according to the reply; 0 if there was no reply.</param>
/// <param name="IsNew">True if this attempt created the row, and false if the row already existed.</param>
/// <param name="Error">The reason why the write was not acknowledged; otherwise empty.</param>
public sealed record WorkloadAttempt(
    int Writer, int Number, TimeSpan BeganAt, TimeSpan EndedAt, AttemptOutcome Outcome, int Timeline, bool IsNew,
    string Error);

/// <summary>One read of the test table.</summary>
/// <param name="BeganAt">When the read started.</param>
/// <param name="EndedAt">When the reply arrived.</param>
/// <param name="Timeline">The server's timeline.</param>
/// <param name="Highest">The highest row number of each writer, keyed by writer number.</param>
public sealed record WorkloadRead(
    TimeSpan BeganAt, TimeSpan EndedAt, int Timeline, ValueMap<int> Highest);

/// <summary>A row of the test table at the end of a failover test.</summary>
/// <param name="Writer">The number of the writing client.</param>
/// <param name="Number">The row number.</param>
/// <param name="Timeline">The timeline on which the row was written.</param>
public sealed record WorkloadRow(int Writer, int Number, int Timeline);

/// <summary>Everything that the clients observed during a failover test.</summary>
/// <param name="Attempts">The write attempts, in any order.</param>
/// <param name="Reads">The reads, in any order.</param>
/// <param name="Rows">The table's contents on the primary after the writers stopped.</param>
/// <param name="Length">The time from the first attempt to the end of the last.</param>
public sealed record WorkloadHistory(
    ValueList<WorkloadAttempt> Attempts, ValueList<WorkloadRead> Reads, ValueList<WorkloadRow> Rows, TimeSpan Length);

/// <summary>The result of a failover test: consistency violations and statistics.</summary>
public sealed record WorkloadVerdict
{
    /// <summary>Acknowledged rows that are missing from the table, or that were lost and then written again on another
    /// timeline.</summary>
    public ValueList<string> Lost { get; init; }

    /// <summary>Rows that occur more than once in the table.</summary>
    public ValueList<string> Duplicates { get; init; }

    /// <summary>Rows in the table that no client tried to write.</summary>
    public ValueList<string> Foreign { get; init; }

    /// <summary>Writes acknowledged on an old timeline after a newer one had acknowledged writes, which indicates split
    /// brain.</summary>
    public ValueList<string> LateTimelines { get; init; }

    /// <summary>Reads that missed a row that an earlier read or acknowledgment had shown.</summary>
    public ValueList<string> BackwardReads { get; init; }

    /// <summary>Reads on a new primary that missed an unacknowledged row that had been visible on the old primary. This
    /// happens in PostgreSQL when the postmaster is killed: a commit that is waiting for a standby briefly becomes
    /// visible to the remaining connections. No acknowledged write is lost.</summary>
    public ValueList<string> EarlyReads { get; init; }

    /// <summary>The number of acknowledged write attempts.</summary>
    public int Acknowledged { get; init; }

    /// <summary>The number of write attempts with an unknown outcome.</summary>
    public int Unknown { get; init; }

    /// <summary>The number of write attempts that definitely failed.</summary>
    public int Failed { get; init; }

    /// <summary>The errors that clients saw, with their counts, most frequent first.</summary>
    public ValueList<WorkloadError> Errors { get; init; }

    /// <summary>The longest time for which any single writer received no acknowledgment.</summary>
    public TimeSpan LongestGap { get; init; }

    /// <summary>The start of the longest gap, measured from the start of the test.</summary>
    public TimeSpan GapBeganAt { get; init; }

    /// <summary>The longest time for which no writer at all received an acknowledgment.</summary>
    public TimeSpan LongestSilence { get; init; }

    /// <summary>The timelines on which rows were acknowledged, in ascending order.</summary>
    public ValueList<int> Timelines { get; init; }

    /// <summary>True if at least one write was acknowledged and no violation was found. <see cref="EarlyReads"/> are
    /// ignored, because they are PostgreSQL behavior that no cluster manager can prevent.</summary>
    public bool IsGood => Acknowledged > 0 && Lost.IsEmpty && Duplicates.IsEmpty && Foreign.IsEmpty
        && LateTimelines.IsEmpty && BackwardReads.IsEmpty;
}

/// <summary>An error message that clients saw, and how often it occurred.</summary>
public sealed record WorkloadError(string Text, int Count);
