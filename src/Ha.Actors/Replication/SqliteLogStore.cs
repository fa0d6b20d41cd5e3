using System.Globalization;
using System.Text.Json;
using Ha.InformationBase.Model;
using Microsoft.Data.Sqlite;

namespace Ha.Actors.Replication;

/// <summary>Stores the log in one SQLite file, with WAL mode, synchronous=FULL and a single writer. A failed write is
/// not retried: the node stops voting until the file has been reopened and verified.</summary>
public sealed class SqliteLogStore(string path) : ILogStore, IDisposable
{
    /// <summary>How many discarded entries are kept. They serve only to investigate the latest lost changes.</summary>
    internal const int MaxOrphans = 1000;

    private const int SchemaVersion = 1;
    private const int Corrupt = 11;
    private const int NotADatabase = 26;
    private const int MaxSetAside = 3;
    private const long ReserveBytes = 8 * 1024 * 1024;

    // Caches the prepared write statements by their SQL text. Preparing a statement takes longer than executing it.
    private readonly Dictionary<string, SqliteCommand> _prepared = new(StringComparer.Ordinal);

    // After a failed write, this connection must not be used. The file has to be reopened and verified first.
    private SqliteConnection? _connection;

    /// <summary>Identifies the host's current boot; empty if that is unknown. A fence basis is valid only in the boot
    /// in which it was written.</summary>
    public string Boot { get; init; } = "";

    /// <inheritdoc/>
    public Task<LogOpening> Open(CancellationToken cancel)
    {
        if (_connection is not null)
        {
            // Reopening follows a failure, possibly a full disk, so release the reserved space.
            Close();
            DeleteReserve();
        }

        return Task.FromResult(OpenAndVerify());
    }

    private LogOpening OpenAndVerify()
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path) ?? "/");
            Connect();
            var check = (string?)Scalar("PRAGMA quick_check(1)");
            var opening = check == "ok" ? Read() : new LogOpening.Damaged($"{path}: {check}");
            if (opening is LogOpening.Damaged damaged)
            {
                return ReplaceDamaged(damaged.Reason);
            }

            MakeReserve();
            return opening;
        }
        catch (SqliteException e) when (e.SqliteErrorCode is Corrupt or NotADatabase)
        {
            return ReplaceDamaged($"{path}: {e.Message}");
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidCastException or OverflowException)
        {
            return ReplaceDamaged($"{path}: {(e is JsonException ? "the file contains invalid data" : e.Message)}");
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            return new LogOpening.Unusable($"{path}: {e.Message}");
        }
    }

    // Moves the damaged file aside for later inspection and creates an empty one.
    private LogOpening ReplaceDamaged(string reason)
    {
        try
        {
            Close();
            var number = Enumerable.Range(1, MaxSetAside).FirstOrDefault(
                candidate => !File.Exists($"{path}.damaged-{candidate}"), MaxSetAside);
            foreach (var suffix in (string[])["", "-wal", "-shm"])
            {
                if (File.Exists(path + suffix))
                {
                    File.Move(path + suffix, $"{path}.damaged-{number}{suffix}", overwrite: true);
                }
            }

            Connect();
            return Read() is LogOpening.Opened
                ? new LogOpening.Damaged($"{reason.TrimEnd('.')}; the file was moved to {path}.damaged-{number}")
                : new LogOpening.Unusable(reason);
        }
        catch (Exception e) when (e is SqliteException or IOException or UnauthorizedAccessException)
        {
            return new LogOpening.Unusable($"{path} is damaged ({reason}), and replacing it with an empty file failed: {e.Message}");
        }
    }

    private void Connect()
    {
        DatabaseFile.RestrictToOwner(path);
        _connection = new SqliteConnection(
            new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString());
        _connection.Open();
        Execute("PRAGMA journal_mode=WAL");
        Execute("PRAGMA synchronous=FULL");
    }

    private void Close()
    {
        // Disposing the connection also disposes its prepared statements.
        _connection?.Dispose();
        _prepared.Clear();
        _connection = null;
    }

    /// <summary>Preallocates a file that is deleted after a write failure, so that the log can recover from a full
    /// disk.</summary>
    private void MakeReserve()
    {
        try
        {
            if (!File.Exists(ReservePath))
            {
                File.OpenHandle(ReservePath, FileMode.Create, FileAccess.Write,
                    preallocationSize: ReserveBytes).Dispose();
            }
        }
        catch (IOException)
        {
            // There is no space for the reserve. The log itself may still fit, and a failed write is reported anyway.
        }
    }

    private void DeleteReserve()
    {
        try
        {
            File.Delete(ReservePath);
        }
        catch (IOException)
        {
            // The directory is not writable. The open that follows reports the error.
        }
    }

    private string ReservePath => path + ".reserve";

    /// <inheritdoc/>
    public Task Append(IReadOnlyList<LogEntry> entries, LogMeta meta, CancellationToken cancel)
    {
        using var transaction = Connection.BeginTransaction();
        Insert(entries, transaction);
        PutMeta(meta, transaction);
        transaction.Commit();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task SaveMeta(LogMeta meta, CancellationToken cancel)
    {
        using var transaction = Connection.BeginTransaction();
        PutMeta(meta, transaction);
        transaction.Commit();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task Adopt(
        long keepThrough, LogSnapshot? snapshot, IReadOnlyList<LogEntry> entries, LogMeta meta,
            CancellationToken cancel)
    {
        using var transaction = Connection.BeginTransaction();
        Run(
            transaction,
            """
            INSERT INTO orphaned_ops(idx, epoch, request_id, principal, change)
            SELECT idx, epoch, request_id, principal, change FROM log WHERE idx > $keep ORDER BY idx
            """,
            ("$keep", keepThrough));
        Run(
            transaction, "DELETE FROM orphaned_ops WHERE rowid <= (SELECT max(rowid) FROM orphaned_ops) - $limit",
            ("$limit", MaxOrphans));
        Run(transaction, "DELETE FROM log WHERE idx > $keep", ("$keep", keepThrough));
        Run(transaction, "DELETE FROM snapshot WHERE idx > $keep", ("$keep", keepThrough));
        if (snapshot is not null)
        {
            Run(transaction, "DELETE FROM log");
            PutSnapshot(snapshot, transaction);
        }

        Insert(entries, transaction);
        PutMeta(meta, transaction);
        transaction.Commit();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task Compact(LogSnapshot snapshot, CancellationToken cancel)
    {
        using var transaction = Connection.BeginTransaction();
        PutSnapshot(snapshot, transaction);
        Run(transaction, "DELETE FROM log WHERE idx <= $index", ("$index", snapshot.Index));
        transaction.Commit();
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task TestWrite(CancellationToken cancel)
    {
        // The value must change, or SQLite writes nothing. Every release ignores unknown names in this table.
        using var transaction = Connection.BeginTransaction();
        Run(
            transaction,
            "INSERT INTO meta(name, value) VALUES ('test_writes', 1) ON CONFLICT(name) DO UPDATE SET value = value + 1");
        transaction.Commit();
        return Task.CompletedTask;
    }

    /// <summary>Closes the database.</summary>
    public void Dispose() => Close();

    private SqliteConnection Connection =>
        _connection ?? throw new InvalidOperationException($"ha could not open {path}. Check that its file system is writable and not full");

    private LogOpening Read()
    {
        var version = Convert.ToInt64(Scalar("PRAGMA user_version"), CultureInfo.InvariantCulture);
        if (version > SchemaVersion)
        {
            return new LogOpening.Unusable($"{path} was written by a newer version of ha (format {version}, but this version supports up to {SchemaVersion}); upgrade ha on this node");
        }

        Execute(
            $"""
            CREATE TABLE IF NOT EXISTS meta(name TEXT PRIMARY KEY, value TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS log(
              idx INTEGER PRIMARY KEY, epoch INTEGER NOT NULL, request_id TEXT NOT NULL, principal TEXT NOT NULL,
              change BLOB NOT NULL, hash TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS snapshot(
              one INTEGER PRIMARY KEY CHECK (one = 1), idx INTEGER NOT NULL, epoch INTEGER NOT NULL, hash TEXT NOT NULL,
              state BLOB NOT NULL);
            CREATE TABLE IF NOT EXISTS orphaned_ops(
              idx INTEGER NOT NULL, epoch INTEGER NOT NULL, request_id TEXT NOT NULL, principal TEXT NOT NULL,
              change BLOB NOT NULL);
            PRAGMA user_version={SchemaVersion};
            """);
        var snapshot = ReadSnapshot();
        var entries = ReadEntries();
        var broken = ReplicaLog.FirstBroken(snapshot?.Hash ?? LogHash.Zero, snapshot?.Index ?? 0, entries);
        return broken is { } first
            ? new LogOpening.Damaged($"{path}: {first.Reason}")
            : new LogOpening.Opened(ReadMeta(), snapshot, entries);
    }

    private LogSnapshot? ReadSnapshot()
    {
        using var command = Command("SELECT idx, epoch, hash, state FROM snapshot");
        using var reader = command.ExecuteReader();
        return reader.Read()
            ? new LogSnapshot(
                reader.GetInt64(0), reader.GetInt64(1), new LogHash(reader.GetString(2)),
                    reader.GetFieldValue<byte[]>(3))
            : null;
    }

    private List<LogEntry> ReadEntries()
    {
        using var command = Command("SELECT idx, epoch, request_id, principal, change, hash FROM log ORDER BY idx");
        using var reader = command.ExecuteReader();
        var entries = new List<LogEntry>();
        while (reader.Read())
        {
            entries.Add(new LogEntry(
                reader.GetInt64(0), reader.GetInt64(1), reader.GetString(2), reader.GetString(3),
                reader.GetFieldValue<byte[]>(4), new LogHash(reader.GetString(5))));
        }

        return entries;
    }

    private LogMeta ReadMeta()
    {
        using var command = Command("SELECT name, value FROM meta");
        using var reader = command.ExecuteReader();
        var (meta, boot) = (LogMeta.Empty, "");
        while (reader.Read())
        {
            var value = reader.GetString(1);
            boot = reader.GetString(0) == "boot" ? value : boot;
            meta = reader.GetString(0) switch
            {
                "cluster_id" => meta with { ClusterId = value },
                "promised" => meta with { Promised = long.Parse(value, CultureInfo.InvariantCulture) },
                "log_epoch" => meta with { LogEpoch = long.Parse(value, CultureInfo.InvariantCulture) },
                "commit_index" => meta with { Commit = long.Parse(value, CultureInfo.InvariantCulture) },
                "fence_basis" => meta with
                {
                    FenceBasis = [.. value.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(BasisEntry.Decode)],
                },
                _ => meta,
            };
        }

        // While this host was down, an administrator may have confirmed that it is off, and started the other nodes.
        return boot.Length > 0 && Boot.Length > 0 && boot != Boot ? meta with { FenceBasis = [] } : meta;
    }

    // Writes the metadata in one statement that updates only changed rows, because it runs with every append.
    private void PutMeta(LogMeta meta, SqliteTransaction transaction) => Run(
        transaction,
        """
        INSERT INTO meta(name, value) VALUES
          ('cluster_id', $cluster), ('promised', $promised), ('log_epoch', $epoch), ('commit_index', $commit),
          ('fence_basis', $basis), ('boot', $boot)
        ON CONFLICT(name) DO UPDATE SET value = excluded.value WHERE value <> excluded.value
        """,
        ("$cluster", meta.ClusterId),
        ("$promised", meta.Promised.ToString(CultureInfo.InvariantCulture)),
        ("$epoch", meta.LogEpoch.ToString(CultureInfo.InvariantCulture)),
        ("$commit", meta.Commit.ToString(CultureInfo.InvariantCulture)),
        ("$boot", Boot),
        ("$basis", string.Join(',', meta.FenceBasis.Select(entry => entry.Encode()))));

    private void PutSnapshot(LogSnapshot snapshot, SqliteTransaction transaction) => Run(
        transaction,
        "INSERT OR REPLACE INTO snapshot(one, idx, epoch, hash, state) VALUES (1, $idx, $epoch, $hash, $state)",
        ("$idx", snapshot.Index), ("$epoch", snapshot.Epoch), ("$hash", snapshot.Hash.Hex),
        ("$state", snapshot.State.ToArray()));

    private void Insert(IReadOnlyList<LogEntry> entries, SqliteTransaction transaction)
    {
        foreach (var entry in entries)
        {
            Run(
                transaction,
                """
                INSERT OR REPLACE INTO log(idx, epoch, request_id, principal, change, hash)
                VALUES ($idx, $epoch, $request, $principal, $change, $hash)
                """,
                ("$idx", entry.Index), ("$epoch", entry.Epoch), ("$request", entry.RequestId),
                ("$principal", entry.Principal), ("$change", entry.Change.ToArray()), ("$hash", entry.Hash.Hex));
        }
    }

    private object? Scalar(string sql)
    {
        using var command = Command(sql);
        return command.ExecuteScalar();
    }

    private void Execute(string sql)
    {
        using var command = Command(sql);
        command.ExecuteNonQuery();
    }

    private void Run(SqliteTransaction transaction, string sql, params ReadOnlySpan<(string Name,
        object Value)> values)
    {
        if (!_prepared.TryGetValue(sql, out var command))
        {
            _prepared.Add(sql, command = Command(sql));
        }

        command.Transaction = transaction;
        foreach (var (name, value) in values)
        {
            command.Parameters.AddWithValue(name, value);
        }

        try
        {
            command.ExecuteNonQuery();
        }
        finally
        {
            command.Parameters.Clear();
        }
    }

    private SqliteCommand Command(string sql)
    {
        var command = Connection.CreateCommand();
        command.CommandText = sql;
        return command;
    }
}
