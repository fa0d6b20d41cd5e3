using Ha.InformationBase.Model;
using Ha.Resources.Database.Workload;

namespace Ha.Mariadb.Workload;

/// <summary>An attempt, and what its answer said of the server.</summary>
/// <param name="Attempt">As every kind of client has it, without a timeline.</param>
/// <param name="Server">The server's number; 0 without an answer.</param>
/// <param name="Number">The transaction's number.</param>
internal sealed record ServerAttempt(WorkloadAttempt Attempt, uint Server, ulong Number);

/// <summary>A look at the table, and at which server's, after which transaction.</summary>
internal sealed record ServerRead(WorkloadRead Read, uint Server, ulong Number);

/// <summary>A row, and the server that it was written on.</summary>
internal sealed record ServerRow(int Writer, int Number, uint Server);

/// <summary>Finds out who was primary when: pure. MariaDB does not count promotions, but its transactions have numbers
/// that grow over all of them. A timeline is a stretch of numbers that one server gave; two servers that accept writes
/// at once give numbers in turn, and each turn is a timeline that comes back after it was over.</summary>
internal static class ServerTimelines
{
    /// <summary>The history, with timelines.</summary>
    public static WorkloadHistory History(
        IReadOnlyList<ServerAttempt> attempts, IReadOnlyList<ServerRead> reads, IReadOnlyList<ServerRow> rows,
            TimeSpan length)
    {
        var begins = new List<(ulong Number, uint Server)>();
        foreach (var attempt in attempts
            .Where(one => one.Attempt is { Outcome: AttemptOutcome.Acknowledged, IsNew: true })
            .OrderBy(one => one.Number).ThenBy(one => one.Server))
        {
            if (begins.Count == 0 || begins[^1].Server != attempt.Server)
            {
                begins.Add((attempt.Number, attempt.Server));
            }
        }

        // The last one of that server that had begun; its first one for who came before any row of it.
        int TimelineOf(uint server, ulong number)
        {
            var last = begins.FindLastIndex(one => one.Server == server && one.Number <= number);
            return 1 + (last >= 0 ? last : begins.FindIndex(one => one.Server == server));
        }

        var told = attempts.Select(one => one.Attempt.Outcome != AttemptOutcome.Acknowledged ? one.Attempt
            : one.Attempt with { Timeline = TimelineOf(one.Server, one.Number) }).ToValueList();
        var writtenBy = attempts.Where(one => one.Attempt is { Outcome: AttemptOutcome.Acknowledged, IsNew: true })
            .ToLookup(one => (one.Attempt.Writer, one.Attempt.Number, one.Server), one => one.Number);
        return new WorkloadHistory(
            told,
            reads.Select(one => one.Read with { Timeline = TimelineOf(one.Server, one.Number) }).ToValueList(),
            rows.Select(row => new WorkloadRow(row.Writer, row.Number, TimelineOf(
                row.Server, writtenBy[(row.Writer, row.Number, row.Server)].DefaultIfEmpty().First()))).ToValueList(),
            length);
    }
}
