using Ha.InformationBase.Model;
using Ha.Resources.Workload;

namespace Ha.Mariadb.Workload;

/// <summary>A write attempt together with the server that handled it.</summary>
/// <param name="Attempt">The database-independent result, whose timeline is not yet set.</param>
/// <param name="Server">The <c>server_id</c>; 0 if there was no response.</param>
/// <param name="Number">The transaction number.</param>
internal sealed record ServerAttempt(WorkloadAttempt Attempt, uint Server, ulong Number);

/// <summary>A read of the test table, with the <c>server_id</c> and the latest transaction number of the server that
/// handled it.</summary>
internal sealed record ServerRead(WorkloadRead Read, uint Server, ulong Number);

/// <summary>A row of the test table, with the <c>server_id</c> of the server that wrote it.</summary>
internal sealed record ServerRow(int Writer, int Number, uint Server);

/// <summary>Derives PostgreSQL-style timelines from the results of a MariaDB failover test.</summary>
/// <remarks>MariaDB does not count promotions, but its transaction numbers increase across them. A timeline is a
/// consecutive range of numbers assigned by one server. If two servers accept writes at once, their numbers interleave,
/// which shows up as a timeline that acknowledges writes after a later one has begun.</remarks>
internal static class ServerTimelines
{
    /// <summary>Returns the test history with a timeline assigned to every acknowledged write, read and row.</summary>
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

        // Returns that server's latest timeline starting at or before the transaction number, or its first timeline if
        // the number precedes all of its writes.
        int TimelineOf(uint server, ulong number)
        {
            var last = begins.FindLastIndex(one => one.Server == server && one.Number <= number);
            return 1 + (last >= 0 ? last : begins.FindIndex(one => one.Server == server));
        }

        var numbered = attempts.Select(one => one.Attempt.Outcome != AttemptOutcome.Acknowledged ? one.Attempt
            : one.Attempt with { Timeline = TimelineOf(one.Server, one.Number) }).ToValueList();
        var writtenBy = attempts.Where(one => one.Attempt is { Outcome: AttemptOutcome.Acknowledged, IsNew: true })
            .ToLookup(one => (one.Attempt.Writer, one.Attempt.Number, one.Server), one => one.Number);
        return new WorkloadHistory(
            numbered,
            reads.Select(one => one.Read with { Timeline = TimelineOf(one.Server, one.Number) }).ToValueList(),
            rows.Select(row => new WorkloadRow(row.Writer, row.Number, TimelineOf(
                row.Server, writtenBy[(row.Writer, row.Number, row.Server)].DefaultIfEmpty().First()))).ToValueList(),
            length);
    }
}
