using System.Data.Common;

namespace Ha.History.Migrations;

/// <summary>Migrates a MySQL journal table that was created with a message column of 255 bytes.</summary>
internal static class NarrowJournal
{
    /// <summary>Widens the column in place, which keeps the rows.</summary>
    public static void Widen(DbCommand command)
    {
        command.CommandText =
            """
            SELECT count(*) FROM information_schema.columns WHERE table_schema = DATABASE()
                AND table_name = 'journal' AND column_name = 'message' AND data_type = 'longblob'
            """;
        if (command.ExecuteScalar() is not > 0L)
        {
            command.CommandText = "ALTER TABLE journal MODIFY message LONGBLOB NOT NULL";
            command.ExecuteNonQuery();
        }
    }
}
