using System.Globalization;
using System.Text;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Resources.Workload;

namespace Ha.Cli.Text;

/// <summary>Builds the result of <c>ha test failover</c>, as a JSON reply and as text.</summary>
internal static class FailoverText
{
    /// <summary>The maximum number of entries listed for each kind of anomaly, such as lost rows, and for client
    /// errors.</summary>
    private const int MaxNamed = 10;

    public static FailoverReply Of(WorkloadHistory history, WorkloadVerdict verdict, int? runExitCode) => new()
    {
        Good = verdict.IsGood,
        LengthMs = Ms(history.Length),
        Acknowledged = verdict.Acknowledged,
        Unknown = verdict.Unknown,
        Failed = verdict.Failed,
        LongestGapMs = Ms(verdict.LongestGap),
        GapBeganMs = Ms(verdict.GapBeganAt),
        LongestSilenceMs = Ms(verdict.LongestSilence),
        Lost = verdict.Lost.Count,
        Duplicates = verdict.Duplicates.Count,
        Foreign = verdict.Foreign.Count,
        LateTimelines = verdict.LateTimelines.Count,
        Reads = history.Reads.Count,
        BackwardReads = verdict.BackwardReads.Count,
        EarlyReads = verdict.EarlyReads.Count,
        Timelines = [.. verdict.Timelines],
        Errors = [.. verdict.Errors.Select(error =>
            new FailoverErrorReply(UserText.Printable(error.Text), error.Count))],
        Findings =
        [
            .. verdict.Lost.Take(MaxNamed), .. verdict.Duplicates.Take(MaxNamed), .. verdict.Foreign.Take(MaxNamed),
            .. verdict.LateTimelines.Take(MaxNamed), .. verdict.BackwardReads.Take(MaxNamed),
            .. verdict.EarlyReads.Take(MaxNamed),
        ],
        RunExitCode = runExitCode,
    };

    public static string Text(FailoverReply reply)
    {
        var text = new StringBuilder();
        void Line(FormattableString line) => text.Append(line.ToString(CultureInfo.InvariantCulture)).Append('\n');
        Line($"{(reply.Good ? "GOOD" : reply.Acknowledged == 0 ? "NOTHING WAS ACKNOWLEDGED" : "BAD")}");
        Line($"rows       {reply.Acknowledged} acknowledged, {reply.Unknown} unknown (may or may not be committed), {reply.Failed} failed to be written, in {reply.LengthMs / 1000:0.0} s");
        Line($"lost       {reply.Lost}{(reply.Lost > 0 ? " (acknowledged rows that are missing)" : "")}");
        Line($"duplicates {reply.Duplicates} (rows that exist more than once)");
        Line($"unexpected rows: {reply.Foreign} (rows that no test client wrote)");
        Line($"split brain: {(reply.LateTimelines == 0 ? "none detected" : "DETECTED")}, {reply.LateTimelines} writes acknowledged by an old primary after a failover");
        Line($"reads      {reply.Reads}, of which {reply.BackwardReads} did not find rows that an earlier read had returned");
        if (reply.EarlyReads > 0)
        {
            Line($"           {reply.EarlyReads} {(reply.EarlyReads == 1 ? "read" : "reads")} on a new primary did not find test rows that had been visible on the old primary.");
            Line($"           This is not an error, because the database never confirmed those rows to the client that wrote them. It is expected with Redis, or if PostgreSQL's postmaster is killed.");
        }

        Line($"longest write outage: {reply.LongestGapMs:0} ms for the worst-affected client (starting {reply.GapBeganMs / 1000:0.000} s into the test)");
        Line($"longest time in which no client could write: {reply.LongestSilenceMs:0} ms");
        Line($"timelines  {string.Join(" → ", reply.Timelines)} (timeline IDs, oldest first; a timeline is a period with one primary, so each arrow is a change of primary)");
        foreach (var error in reply.Errors.Take(MaxNamed))
        {
            Line($"  {error.Count,6} × {error.Text}");
        }

        foreach (var finding in reply.Findings)
        {
            Line($"  {finding}");
        }

        return text.ToString();
    }

    private static double Ms(TimeSpan span) => Math.Round(span.TotalMilliseconds, 3);
}
