using Ha.Actors.Replication;
using Microsoft.Data.Sqlite;

namespace Ha.History;

/// <summary>Creates and checks the SQLite file of the history before the writer uses it.</summary>
internal static class HistoryFile
{
    private const int Corrupt = 11;
    private const int NotADatabase = 26;
    private const int MaxSetAside = 3;

    private const string FreeSpaceProbe =
        "CREATE TABLE IF NOT EXISTS room(bytes BLOB); INSERT INTO room VALUES(zeroblob(65536)); DROP TABLE room";

    /// <summary>Returns the writer's connection string. It enables pooling, so connections stay open until the writer
    /// process exits.</summary>
    public static string ConnectionOf(string path) =>
        new SqliteConnectionStringBuilder { DataSource = path, Pooling = true }.ToString();

    /// <summary>Creates the file if necessary and checks its integrity. A corrupt file is renamed and kept for
    /// inspection.</summary>
    /// <returns>A message if the file was corrupt; otherwise empty.</returns>
    /// <exception cref="SqliteException">The file cannot be read or written right now.</exception>
    /// <exception cref="IOException">The file's directory cannot be accessed.</exception>
    public static string Prepare(string path)
    {
        if (Problem(path) is not { Length: > 0 } problem)
        {
            return "";
        }

        var place = SetAside(path);
        Problem(path);
        return $"{path} was damaged ({problem}) and was moved to {place}. Starting a new event history. Resources are not affected.";
    }

    /// <summary>True if the SQLite error means that the file is corrupt or not a database.</summary>
    public static bool IsCorruption(SqliteException failure) => failure.SqliteErrorCode is Corrupt or NotADatabase;

    /// <summary>Renames the file to PATH.old-N so that a new history can start.</summary>
    /// <returns>The new path.</returns>
    public static string SetAside(string path)
    {
        var number = Enumerable.Range(1, MaxSetAside).FirstOrDefault(
            candidate => !File.Exists($"{path}.old-{candidate}"), MaxSetAside);
        foreach (var suffix in DatabaseFile.Suffixes.Where(suffix => File.Exists(path + suffix)))
        {
            File.Move(path + suffix, $"{path}.old-{number}{suffix}", overwrite: true);
        }

        return $"{path}.old-{number}";
    }

    private static string Problem(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path) ?? "/");
        DatabaseFile.RestrictToOwner(path);
        try
        {
            using var connection = new SqliteConnection(
                new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString());
            connection.Open();
            using var command = connection.CreateCommand();
            command.CommandText = "PRAGMA journal_mode=WAL";
            command.ExecuteNonQuery();
            command.CommandText = "PRAGMA quick_check(1)";
            if (command.ExecuteScalar() is not "ok" and var answer)
            {
                return $"{answer}";
            }

            // Do a test write to detect a full disk here. Akka would report it only later, as a timeout.
            command.CommandText = FreeSpaceProbe;
            command.ExecuteNonQuery();
            return "";
        }
        catch (SqliteException e) when (IsCorruption(e))
        {
            return e.Message;
        }
    }
}
