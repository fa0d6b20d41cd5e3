using System.Data.Common;
using Ha.History.Migrations;
using LinqToDB;
using Microsoft.Data.Sqlite;
using MySqlConnector;
using Npgsql;

namespace Ha.History;

/// <summary>The database that stores the event history. Hides the differences between SQLite, PostgreSQL and
/// MariaDB.</summary>
internal abstract class HistoryDatabase
{
    private const int MaxSetAside = 3;

    /// <summary>The linq2db provider name with which Akka.Persistence writes to this database.</summary>
    public abstract string Provider { get; }

    /// <summary>The connection string that the <see cref="HistoryWriter"/> process passes to
    /// Akka.Persistence.</summary>
    public abstract string Connection { get; }

    /// <summary>The SQL type for binary data of any length.</summary>
    public abstract string BytesType { get; }

    /// <summary>An SQL query that checks whether a table exists. It returns the number of tables whose name equals the
    /// @name parameter.</summary>
    protected abstract string TableCount { get; }

    /// <summary>Returns the configured database.</summary>
    /// <param name="path">The path of the SQLite file.</param>
    /// <param name="server">The database server to use instead of the file; null for none.</param>
    /// <param name="password">The password for the server.</param>
    public static HistoryDatabase Of(string path, HistoryServer? server, string password) => server switch
    {
        null => new InSqlite(path),
        { IsPostgres: true } => new InPostgres(server, password),
        _ => new InMariaDb(server, password),
    };

    /// <summary>Returns the Akka persistence ID under which a history stream is stored. On a shared database server,
    /// the ID is prefixed with the node's name.</summary>
    public virtual string IdOf(string stream) => stream;

    /// <summary>Opens a connection.</summary>
    /// <returns>Null if the database does not exist yet.</returns>
    /// <exception cref="DbException">The database is unreachable.</exception>
    public abstract DbConnection? Open(bool toWrite = false);

    /// <summary>Prepares the database for writing.</summary>
    /// <returns>A message if a corrupt database was moved aside; otherwise empty.</returns>
    public virtual string Prepare() => "";

    /// <summary>True if the exception means that the database is corrupt.</summary>
    public virtual bool IsCorruption(DbException failure) => false;

    /// <summary>Renames the stored data of the given history streams, so that a new, empty history can start.</summary>
    /// <returns>The name under which the old data is kept.</returns>
    public virtual string SetAside(IReadOnlyList<string> streams)
    {
        using var connection = Open(toWrite: true)!;
        var number = Enumerable.Range(1, MaxSetAside).FirstOrDefault(
            candidate => streams.All(stream => CountOf(connection, OldOf(stream, candidate)) == 0), MaxSetAside);
        foreach (var table in Tables(connection))
        {
            foreach (var stream in streams)
            {
                Run(connection, $"DELETE FROM {table.Name} WHERE {table.Key} = @old", stream, OldOf(stream, number));
                Run(connection, $"UPDATE {table.Name} SET {table.Key} = @old WHERE {table.Key} = @stream", stream, OldOf(stream, number));
            }
        }

        return OldOf(streams[0], number);
    }

    /// <summary>True if the table exists.</summary>
    public bool HasTable(DbConnection connection, string name)
    {
        using var command = connection.CreateCommand();
        command.CommandText = TableCount;
        command.With("@name", name);
        return command.ExecuteScalar() is > 0L;
    }

    private IEnumerable<(string Name, string Key)> Tables(DbConnection connection) =>
        ((string Name, string Key)[])[("journal", "persistence_id"), ("told", "stream")] is var all
            ? all.Where(table => HasTable(connection, table.Name)) : [];

    private string OldOf(string stream, int number) => $"{IdOf(stream)}.old-{number}";

    private long CountOf(DbConnection connection, string id)
    {
        if (!HasTable(connection, "journal"))
        {
            return 0;
        }

        using var command = connection.CreateCommand();
        command.CommandText = "SELECT count(*) FROM journal WHERE persistence_id = @id";
        command.With("@id", id);
        return command.ExecuteScalar() is long count ? count : 0;
    }

    private void Run(DbConnection connection, string text, string stream, string old)
    {
        using var command = connection.CreateCommand();
        command.CommandText = text;
        command.With("@stream", IdOf(stream)).With("@old", old).ExecuteNonQuery();
    }

    private sealed class InSqlite(string path) : HistoryDatabase
    {
        public override string Provider => ProviderName.SQLiteMS;

        public override string Connection => HistoryFile.ConnectionOf(path);

        public override string BytesType => "BLOB";

        protected override string TableCount => "SELECT count(*) FROM sqlite_master WHERE name = @name";

        public override DbConnection? Open(bool toWrite)
        {
            if (!toWrite && !File.Exists(path))
            {
                return null;
            }

            var connection = new SqliteConnection(new SqliteConnectionStringBuilder
            {
                DataSource = path,
                Mode = toWrite ? SqliteOpenMode.ReadWriteCreate : SqliteOpenMode.ReadOnly,
                Pooling = false,
            }.ToString());
            connection.Open();
            return connection;
        }

        public override string Prepare() => HistoryFile.Prepare(path);

        public override bool IsCorruption(DbException failure) =>
            failure is SqliteException sqlite && HistoryFile.IsCorruption(sqlite);

        public override string SetAside(IReadOnlyList<string> streams) => HistoryFile.SetAside(path);
    }

    private sealed class InPostgres(HistoryServer server, string password) : HistoryDatabase
    {
        public override string Provider => ProviderName.PostgreSQL15;

        public override string Connection => server.ConnectionOf(password, isPooled: true);

        public override string BytesType => "BYTEA";

        protected override string TableCount =>
            "SELECT count(*) FROM information_schema.tables WHERE table_schema = current_schema() AND table_name = @name";

        public override string IdOf(string stream) => $"{server.Owner}/{stream}";

        public override DbConnection Open(bool toWrite)
        {
            var connection = new NpgsqlConnection(server.ConnectionOf(password, isPooled: false));
            connection.Open();
            return connection;
        }
    }

    private sealed class InMariaDb(HistoryServer server, string password) : HistoryDatabase
    {
        public override string Provider => ProviderName.MariaDB10MySqlConnector;

        public override string Connection => server.ConnectionOf(password, isPooled: true);

        public override string BytesType => "LONGBLOB";

        protected override string TableCount =>
            "SELECT count(*) FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = @name";

        public override string IdOf(string stream) => $"{server.Owner}/{stream}";

        // Akka.Persistence.Sql would create the table with a message column of 255 bytes and without an index.
        public override string Prepare()
        {
            using var connection = Open(toWrite: true);
            using var command = connection.CreateCommand();
            command.CommandText =
                """
                CREATE TABLE IF NOT EXISTS journal(
                    ordering BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, deleted BOOLEAN NOT NULL,
                    persistence_id VARCHAR(255) NOT NULL, sequence_number BIGINT NOT NULL, created BIGINT NOT NULL,
                    tags VARCHAR(100), message LONGBLOB NOT NULL, identifier INT, manifest VARCHAR(500),
                    writer_uuid VARCHAR(128))
                """;
            command.ExecuteNonQuery();
            NarrowJournal.Widen(command);
            try
            {
                command.CommandText = "CREATE INDEX journal_by_stream ON journal(persistence_id, sequence_number)";
                command.ExecuteNonQuery();
            }
            catch (MySqlException e) when (e.ErrorCode == MySqlErrorCode.DuplicateKeyName)
            {
                // The index exists. MySQL has no CREATE INDEX IF NOT EXISTS.
            }

            return "";
        }

        public override DbConnection Open(bool toWrite)
        {
            var connection = new MySqlConnection(server.ConnectionOf(password, isPooled: false));
            connection.Open();
            return connection;
        }
    }
}

/// <summary>A database-independent helper for setting command parameters.</summary>
internal static class CommandParameters
{
    /// <summary>Sets a parameter's value, adding the parameter if it does not exist.</summary>
    public static DbCommand With(this DbCommand command, string name, object value)
    {
        if (command.Parameters.Contains(name))
        {
            command.Parameters[name].Value = value;
            return command;
        }

        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = (name, value);
        command.Parameters.Add(parameter);
        return command;
    }
}
