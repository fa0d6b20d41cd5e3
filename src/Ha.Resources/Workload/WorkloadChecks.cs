using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Resources.Workload;

/// <summary>Pure checks of a failover test's history. Every acknowledged row must exist exactly once, with the timeline
/// on which it was acknowledged. No former primary may acknowledge a write after its successor has. No read may miss a
/// row that a client saw earlier.</summary>
public static class WorkloadChecks
{
    /// <summary>Checks the history and returns the violations and statistics.</summary>
    public static WorkloadVerdict Check(WorkloadHistory history)
    {
        var attempts = history.Attempts
            .OrderBy(attempt => attempt.EndedAt).ThenBy(attempt => attempt.Writer).ThenBy(attempt => attempt.Number)
            .ToList();
        var acknowledged = attempts.Where(attempt => attempt.Outcome == AttemptOutcome.Acknowledged).ToList();
        var (gap, gapBegan) = LongestGap(acknowledged, attempts, history.Length);
        var (backward, early) = BackwardReads(acknowledged, history.Reads);
        return new WorkloadVerdict
        {
            Lost = Lost(acknowledged, history.Rows),
            Duplicates = Named(history.Rows
                .GroupBy(row => (row.Writer, row.Number))
                .Where(group => group.Count() > 1)
                .OrderBy(group => group.Key)
                .Select(group => $"{Name(group.Key.Writer, group.Key.Number)} exists {group.Count()} times")),
            Foreign = Foreign(attempts, history.Rows),
            LateTimelines = LateTimelines(acknowledged),
            BackwardReads = backward,
            EarlyReads = early,
            Acknowledged = acknowledged.Count,
            Unknown = attempts.Count(attempt => attempt.Outcome == AttemptOutcome.Unknown),
            Failed = attempts.Count(attempt => attempt.Outcome == AttemptOutcome.Failed),
            Errors = attempts
                .Where(attempt => attempt.Error.Length > 0)
                .GroupBy(attempt => attempt.Error, StringComparer.Ordinal)
                .OrderByDescending(group => group.Count()).ThenBy(group => group.Key, StringComparer.Ordinal)
                .Select(group => new WorkloadError(group.Key, group.Count()))
                .ToValueList(),
            LongestGap = gap,
            GapBeganAt = gapBegan,
            LongestSilence = LongestBetween(acknowledged.Select(attempt => attempt.EndedAt), history.Length).Length,
            Timelines = acknowledged.Select(attempt => attempt.Timeline).Distinct().Order().ToValueList(),
        };
    }

    private static ValueList<string> Lost(List<WorkloadAttempt> acknowledged, ValueList<WorkloadRow> rows)
    {
        var there = rows.ToLookup(row => (row.Writer, row.Number), row => row.Timeline);
        return Named(acknowledged
            .OrderBy(attempt => attempt.Writer).ThenBy(attempt => attempt.Number)
            .Select(attempt => (Attempt: attempt, Timelines: there[(attempt.Writer, attempt.Number)].ToList()))
            .Where(pair => pair.Timelines.Count == 0
                || (pair.Attempt.IsNew && !pair.Timelines.Contains(pair.Attempt.Timeline)))
            .Select(pair => Name(pair.Attempt.Writer, pair.Attempt.Number)
                + $" was acknowledged {Seconds(pair.Attempt.EndedAt)} into the test on timeline {pair.Attempt.Timeline} and "
                + (pair.Timelines.Count == 0
                    ? "is missing from the final data"
                    : $"was then lost. This is data loss, even though the test wrote the row again on timeline {pair.Timelines[0]}")));
    }

    private static ValueList<string> Foreign(List<WorkloadAttempt> attempts, ValueList<WorkloadRow> rows)
    {
        var asked = attempts.Select(attempt => (attempt.Writer, attempt.Number)).ToHashSet();
        return Named(rows
            .Where(row => !asked.Contains((row.Writer, row.Number)))
            .OrderBy(row => row.Writer).ThenBy(row => row.Number)
            .Select(row => $"{Name(row.Writer, row.Number)} exists in the test data, but the test did not write it"));
    }

    // Once a newer timeline has acknowledged a write, any later acknowledgment on an older timeline means that two
    // primaries were active.
    private static ValueList<string> LateTimelines(List<WorkloadAttempt> acknowledged)
    {
        var begin = acknowledged
            .GroupBy(attempt => attempt.Timeline)
            .ToDictionary(group => group.Key, group => group.Min(attempt => attempt.EndedAt));
        return Named(acknowledged
            .Where(attempt => begin.Any(newer => newer.Key > attempt.Timeline && attempt.EndedAt > newer.Value))
            .Select(attempt => $"{Name(attempt.Writer, attempt.Number)} was acknowledged {Seconds(attempt.EndedAt)} into the test on timeline "
                + $"{attempt.Timeline}, after a newer primary had already acknowledged writes, so two primaries were active at once"));
    }

    private static (ValueList<string> Backward, ValueList<string> Early) BackwardReads(
        List<WorkloadAttempt> acknowledged, ValueList<WorkloadRead> reads)
    {
        // Collect the row numbers that clients have observed for each writer, through acknowledgments and completed
        // reads, in time order.
        var shown = acknowledged
            .Select(attempt => (
                attempt.EndedAt, attempt.Writer, Row: new Observed(attempt.Number, attempt.Number, attempt.Timeline)))
            .Concat(reads.SelectMany(read => read.Highest.Select(pair =>
                (read.EndedAt, Writer: int.Parse(pair.Key, CultureInfo.InvariantCulture),
                    Row: new Observed(pair.Value, 0, read.Timeline)))))
            .OrderBy(one => one.EndedAt).ThenBy(one => one.Writer).ThenBy(one => one.Row.Number)
            .ToList();
        var known = new SortedDictionary<int, Observed>();
        var next = 0;
        var (backward, early) = (new List<string>(), new List<string>());
        foreach (var read in reads.OrderBy(read => read.BeganAt).ThenBy(read => read.EndedAt))
        {
            for (; next < shown.Count && shown[next].EndedAt < read.BeganAt; next++)
            {
                var (_, writer, row) = shown[next];
                known[writer] = known.TryGetValue(writer, out var before) ? before.With(row) : row;
            }

            foreach (var (writer, row) in known)
            {
                var seen = read.Highest.GetValueOrDefault(writer.ToString(CultureInfo.InvariantCulture));
                if (seen < row.Number)
                {
                    (seen >= row.Acknowledged && row.Timeline < read.Timeline ? early : backward).Add(
                        $"a read {Seconds(read.BeganAt)} into the test on timeline {read.Timeline} returned the rows of test writer {writer} only up to number {seen}, although an "
                        + $"earlier read had returned row number {row.Number}");
                }
            }
        }

        return (Named(backward), Named(early));
    }

    // What clients have seen of one writer's rows. Number is the highest row number that was read or acknowledged, and
    // Timeline is the latest timeline on which that row was seen. Acknowledged is the highest acknowledged row number.
    private readonly record struct Observed(int Number, int Acknowledged, int Timeline)
    {
        public Observed With(Observed other) => new(
            Math.Max(Number, other.Number), Math.Max(Acknowledged, other.Acknowledged),
            Number > other.Number ? Timeline
                : Number < other.Number ? other.Timeline
                : Math.Max(Timeline, other.Timeline));
    }

    private static (TimeSpan Length, TimeSpan BeganAt) LongestGap(
        List<WorkloadAttempt> acknowledged, List<WorkloadAttempt> attempts, TimeSpan length)
    {
        var byWriter = acknowledged.ToLookup(attempt => attempt.Writer, attempt => attempt.EndedAt);
        return attempts
            .Select(attempt => attempt.Writer)
            .Distinct()
            .Select(writer => LongestBetween(byWriter[writer], length))
            .OrderByDescending(gap => gap.Length).ThenBy(gap => gap.BeganAt)
            .FirstOrDefault();
    }

    private static (TimeSpan Length, TimeSpan BeganAt) LongestBetween(IEnumerable<TimeSpan> sorted, TimeSpan end)
    {
        var (before, longest, from) = (TimeSpan.Zero, TimeSpan.Zero, TimeSpan.Zero);
        foreach (var at in sorted.Append(end))
        {
            if (at - before > longest)
            {
                (longest, from) = (at - before, before);
            }

            before = at;
        }

        return (longest, from);
    }

    private static string Name(int writer, int number) => $"row {number} of test writer {writer}";

    private static string Seconds(TimeSpan at) => string.Create(CultureInfo.InvariantCulture, $"{at.TotalSeconds:0.000} s");

    private static ValueList<string> Named(IEnumerable<string> found) => found.ToValueList();
}
