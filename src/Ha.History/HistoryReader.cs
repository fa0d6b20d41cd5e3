using System.Data.Common;

namespace Ha.History;

/// <summary>Queries the history with plain SQL, so that reading does not load Akka.Persistence, which only the writer
/// needs.</summary>
internal static class HistoryReader
{
    // A query scans from the newest item to the oldest, and stops after this many consecutive items that are too old to
    // match. Stopping at the first one could miss items, because clock adjustments can put timestamps slightly out of
    // order.
    private const int ItemsBeyond = 1000;

    // Queries are paged, because some databases send the whole result set even if it is not read.
    private const int PageSize = 1000;

    private const string JournalQuery =
        """
        SELECT sequence_number, manifest, message FROM journal
        WHERE persistence_id = @stream AND NOT deleted AND sequence_number < @below
        ORDER BY sequence_number DESC LIMIT @rows
        """;

    private const string BackfilledQuery =
        """
        SELECT number, form, message FROM told
        WHERE stream = @stream AND number < @below
        ORDER BY number DESC LIMIT @rows
        """;

    /// <summary>Returns the matching items of a history stream, oldest first.</summary>
    /// <param name="database">The database; null to search only the items passed in.</param>
    /// <param name="spooled">This node's items that are still in the spool file. Read the spool before calling this
    /// method, so that an item being moved into the database is not missed.</param>
    /// <param name="backfilled">The items from other nodes that are still in the spool file, in any order.</param>
    /// <param name="stream">The stream's name.</param>
    /// <param name="query">The filter.</param>
    /// <param name="cancel">Cancels the search.</param>
    /// <exception cref="DbException">The database cannot be read.</exception>
    public static IReadOnlyList<HistoryItem> Read(
        HistoryDatabase? database, IReadOnlyList<HistoryItem> spooled, IReadOnlyList<HistoryItem> backfilled,
        string stream,
        HistoryQuery query, CancellationToken cancel)
    {
        var found = new Stack<HistoryItem>();
        var (last, beyond) = (long.MaxValue, 0);
        using var connection = database?.Open();
        var own = spooled.Reverse().Concat(KeptBelow(database, connection, stream, query.Below));
        var others = Merge(
            backfilled.OrderByDescending(item => item.Number), Rows(database, connection, "told", BackfilledQuery, stream, query.Below));
        foreach (var item in Merge(own, others))
        {
            cancel.ThrowIfCancellationRequested();
            if (item.Number >= last)
            {
                continue;
            }

            last = item.Number;
            var isPast = item.Number <= query.Above || item.At < query.Since;
            beyond = isPast ? beyond + 1 : 0;
            if (!isPast && item.Number < query.Below && query.IsWanted(item))
            {
                found.Push(item);
            }

            if (found.Count == query.Max || beyond > ItemsBeyond)
            {
                break;
            }
        }

        return [.. found];
    }

    /// <summary>Returns the highest item number that this node recorded itself, ignoring items fetched from other
    /// nodes. Returns 0 if there is none or the database is corrupt; the next write detects the corruption and starts a
    /// new database.</summary>
    public static long LastNumber(HistoryDatabase database, IReadOnlyList<HistoryItem> spooled, string stream)
    {
        try
        {
            using var connection = spooled.Count > 0 ? null : database.Open();
            return spooled.Reverse().Concat(Rows(database, connection, "journal", JournalQuery, stream, long.MaxValue, 1))
                .FirstOrDefault()?.Number ?? 0;
        }
        catch (DbException e) when (database.IsCorruption(e))
        {
            return 0;
        }
    }

    /// <summary>Returns the number of the oldest item in a history stream if the stream has reached its retention
    /// limit; otherwise 0.</summary>
    public static long OldestNumberIfAtLimit(HistoryDatabase database, string stream, long limit)
    {
        using var connection = database.Open();
        if (connection is null || !database.HasTable(connection, "journal"))
        {
            return 0;
        }

        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM journal WHERE persistence_id = @stream AND NOT deleted";
        command.With("@stream", database.IdOf(stream));
        if (command.ExecuteScalar() is not long count || count < limit)
        {
            return 0;
        }

        command.CommandText =
            "SELECT min(sequence_number) FROM journal WHERE persistence_id = @stream AND NOT deleted";
        return command.ExecuteScalar() is long first
            ? Rows(database, connection, "journal", JournalQuery, stream, first + 1, 1).FirstOrDefault()?.Number ?? 0 : 0;
    }

    // Merges two item sequences that are sorted by descending number. If both have an item with the same number, the
    // first sequence's item comes first, unless it is a revision that lacks its user and node. The caller skips the
    // second of the two.
    private static IEnumerable<HistoryItem> Merge(IEnumerable<HistoryItem> one, IEnumerable<HistoryItem> other)
    {
        using var left = one.GetEnumerator();
        using var right = other.GetEnumerator();
        var (isLeft, isRight) = (left.MoveNext(), right.MoveNext());
        while (isLeft || isRight)
        {
            if (isLeft && (!isRight || left.Current.Number > right.Current.Number
                || (left.Current.Number == right.Current.Number && left.Current is not PastRevision { Who: "", From: "" })))
            {
                yield return left.Current;
                isLeft = left.MoveNext();
            }
            else
            {
                yield return right.Current;
                isRight = right.MoveNext();
            }
        }
    }

    private static IEnumerable<HistoryItem> KeptBelow(
        HistoryDatabase? database, DbConnection? connection, string stream, long below) => Rows(
            database, connection, "journal", JournalQuery, stream,
            below == long.MaxValue ? below : FindSequenceNumber(database, connection, stream, below));

    // Converts an exclusive upper bound on item numbers to an exclusive upper bound on Akka's journal sequence numbers.
    // A binary search works because both numbers increase together.
    private static long FindSequenceNumber(
        HistoryDatabase? database, DbConnection? connection, string stream, long below)
    {
        if (database is null || connection is null || !database.HasTable(connection, "journal"))
        {
            return 0;
        }

        using var ends = connection.CreateCommand();
        ends.CommandText = "SELECT max(sequence_number) FROM journal WHERE persistence_id = @stream";
        var (low, high) = (0L, ends.With("@stream", database.IdOf(stream)).ExecuteScalar() as long? ?? 0);
        while (low < high)
        {
            var middle = low + ((high - low + 1) / 2);
            var item = Rows(database, connection, "journal", JournalQuery, stream, middle + 1, 1).FirstOrDefault();
            (low, high) = item is not null && item.Number >= below ? (low, middle - 1) : (middle, high);
        }

        return low + 1;
    }

    // Runs a paged query that selects a sort key, a format and an encoded item, in descending key order.
    private static IEnumerable<HistoryItem> Rows(
        HistoryDatabase? database, DbConnection? connection, string table, string text, string stream, long below,
        int maxRows = int.MaxValue)
    {
        if (database is null || connection is null || !database.HasTable(connection, table))
        {
            yield break;
        }

        using var command = connection.CreateCommand();
        command.CommandText = text;
        command.With("@stream", database.IdOf(stream)).With("@rows", Math.Min(maxRows, PageSize));
        var page = new List<HistoryItem>();
        for (var isMore = true; isMore;)
        {
            page.Clear();
            var rows = 0;
            using (var reader = command.With("@below", below).ExecuteReader())
            {
                for (; reader.Read(); rows++)
                {
                    below = reader.GetInt64(0);
                    // Skip rows that cannot be decoded, for example after a manual edit.
                    if (reader.GetValue(1) is string form && reader.GetValue(2) is byte[] bytes
                        && ItemCodec.Decode(form, bytes) is { } item)
                    {
                        page.Add(item);
                    }
                }
            }

            foreach (var item in page)
            {
                yield return item;
            }

            // A query with a row limit normally ends after one page. It continues if no row of the page could be
            // decoded, as with rows written by a newer version.
            isMore = rows == Math.Min(maxRows, PageSize) && (maxRows == int.MaxValue || page.Count == 0);
        }
    }
}
