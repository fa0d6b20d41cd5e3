using Ha.Actors.Replication;
using Microsoft.Data.Sqlite;

namespace Ha.History;

/// <summary>The file of a history, before anybody writes to it.</summary>
internal static class HistoryFile
{
    private const int Corrupt = 11;
    private const int NotADatabase = 26;
    private const int MaxSetAside = 3;

    private const string Room =
        "CREATE TABLE IF NOT EXISTS room(bytes BLOB); INSERT INTO room VALUES(zeroblob(65536)); DROP TABLE room";

    /// <summary>How it is reached. Connections are kept open by whoever writes, and by nobody after him.</summary>
    public static string ConnectionOf(string path) =>
        new SqliteConnectionStringBuilder { DataSource = path, Pooling = true }.ToString();

    /// <summary>Makes it where there is none, and checks it. A damaged one is set aside for people.</summary>
    /// <returns>What became of a damaged one; empty when all is well.</returns>
    /// <exception cref="SqliteException">It cannot be read or written now.</exception>
    /// <exception cref="IOException">The same, of its folder.</exception>
    public static string Prepare(string path)
    {
        if (Problem(path) is not { Length: > 0 } problem)
        {
            return "";
        }

        var place = SetAside(path);
        Problem(path);
        return $"{path} was damaged ({problem}), and is kept as {place}; a new history begins";
    }

    /// <summary>The file is no database, or not whole.</summary>
    public static bool IsDamage(SqliteException failure) => failure.SqliteErrorCode is Corrupt or NotADatabase;

    /// <summary>Gives the file another name, so that a new one can begin.</summary>
    /// <returns>The name.</returns>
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
        DatabaseFile.CloseToOthers(path);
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

            // Of a full disk Akka says, after a while, that it got no answer.
            command.CommandText = Room;
            command.ExecuteNonQuery();
            return "";
        }
        catch (SqliteException e) when (IsDamage(e))
        {
            return e.Message;
        }
    }
}
