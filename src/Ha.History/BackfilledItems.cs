using System.Data.Common;

namespace Ha.History;

/// <summary>Stores the history items that were backfilled, that is, fetched from other nodes to fill gaps. They arrive
/// out of order and cannot go into Akka's append-only journal table, so they have their own table, named
/// "told".</summary>
internal static class BackfilledItems
{
    /// <summary>Inserts items, replacing any with the same number, and applies the retention limit.</summary>
    /// <param name="database">The database.</param>
    /// <param name="stream">The stream's name.</param>
    /// <param name="items">The items.</param>
    /// <param name="limit">The number of items to retain.</param>
    /// <exception cref="DbException">The database cannot be written right now.</exception>
    public static void Write(HistoryDatabase database, string stream, IReadOnlyList<HistoryItem> items, long limit)
    {
        var oldest = HistoryReader.OldestNumberIfAtLimit(database, stream, limit);
        using var connection = database.Open(toWrite: true)!;
        using var command = connection.CreateCommand();
        command.CommandText =
            $"""
            CREATE TABLE IF NOT EXISTS told(
                stream VARCHAR(255) NOT NULL, number BIGINT NOT NULL, form VARCHAR(40), message {database.BytesType},
                PRIMARY KEY(stream, number))
            """;
        command.ExecuteNonQuery();
        using var transaction = connection.BeginTransaction();
        command.Transaction = transaction;
        command.With("@stream", database.IdOf(stream));
        foreach (var item in items)
        {
            command.CommandText = "DELETE FROM told WHERE stream = @stream AND number = @number";
            command.With("@number", item.Number).ExecuteNonQuery();
            command.CommandText = "INSERT INTO told VALUES(@stream, @number, @form, @message)";
            command.With("@form", ItemCodec.FormatOf(item)).With("@message", ItemCodec.Encode(item)).ExecuteNonQuery();
        }

        // Apply the retention limit to the backfilled items. If the journal table has reached the limit too, also
        // delete the backfilled items that are older than its oldest item.
        command.CommandText = "SELECT number FROM told WHERE stream = @stream ORDER BY number DESC LIMIT 1 OFFSET @limit";
        var beyond = command.With("@limit", limit).ExecuteScalar() as long? ?? -1;
        command.CommandText = "DELETE FROM told WHERE stream = @stream AND number < @number";
        command.With("@number", Math.Max(oldest, beyond + 1)).ExecuteNonQuery();
        transaction.Commit();
    }
}
