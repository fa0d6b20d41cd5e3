using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Settings;
using Npgsql;

namespace Ha.Postgres.Server;

/// <summary>A snapshot of a PostgreSQL server's replication state.</summary>
/// <param name="IsPrimary">True if the server is not in recovery.</param>
/// <param name="Lsn">The flushed WAL position of a primary, or the received position of a standby.</param>
/// <param name="SystemId">The system identifier.</param>
/// <param name="SyncNames">The value of <c>synchronous_standby_names</c>.</param>
/// <param name="IsStreaming">True if its WAL receiver is streaming.</param>
/// <param name="Standbys">The name, state and flush position of each connected standby.</param>
/// <param name="Commit">The value of <c>synchronous_commit</c> in the agent's session.</param>
internal sealed record PostgresStatus(
    bool IsPrimary, ulong Lsn, ulong SystemId, string SyncNames, bool IsStreaming,
    ValueList<(string Name, string State, ulong Flushed)> Standbys, string Commit)
{
    /// <summary>For a standby, the end of the primary's WAL as far as it is known, and the replayed position.</summary>
    public (ulong Received, ulong Applied) Progress { get; init; }

    /// <summary>The bytes that a standby has received, but not replayed.</summary>
    public ulong Backlog => IsPrimary ? 0 : Lsn - Math.Min(Lsn, Progress.Applied);

    /// <summary>The timeline that the WAL receiver is on; 0 until its connection has delivered a message.</summary>
    public long ReceivedTimeline { get; init; }

    /// <summary>The host that the WAL receiver is connected to; empty if there is none.</summary>
    public string Sender { get; init; } = "";

    /// <summary>The process ID of the WAL receiver; 0 if there is none.</summary>
    public int ReceiverId { get; init; }

    /// <summary>True if <c>recovery_min_apply_delay</c> is set.</summary>
    public bool IsDelayed { get; init; }

    /// <summary>True if a process is waiting for WAL to be written to disk.</summary>
    public bool WaitsForDisk { get; init; }

    /// <summary>True if a commit is waiting for a standby.</summary>
    public bool WaitsForStandby { get; init; }
}

/// <summary>An SQL connection to the local PostgreSQL server. It runs one statement at a time.</summary>
internal sealed class PostgresSession : IDisposable
{
    private const string StatusSql =
        "select not pg_is_in_recovery(), (case when pg_is_in_recovery() then coalesce(greatest("
        + "pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()), '0/0') else pg_current_wal_flush_lsn() end)::text, "
        + "(select system_identifier::text from pg_control_system()), current_setting('synchronous_standby_names'), "
        // A WAL receiver is "streaming" from its start, even if the primary rejects its request a moment later.
        + "coalesce((select status = 'streaming' and (last_msg_send_time <> last_msg_receipt_time "
        + "or last_msg_receipt_time < clock_timestamp() - interval '1 second') from pg_stat_wal_receiver), false), "
        + "coalesce((select string_agg(application_name || '=' || state || '=' || coalesce(flush_lsn, '0/0')::text, ' ') "
        + "from pg_stat_replication where application_name !~ '[= ]'), ''), current_setting('synchronous_commit'), "
        + "coalesce(greatest(pg_last_wal_receive_lsn(), (select latest_end_lsn from pg_stat_wal_receiver)), '0/0')::text, "
        + "coalesce(pg_last_wal_replay_lsn(), '0/0')::text, "
        // A new WAL receiver sets both times to its start time. They differ once the primary has sent a message.
        + "coalesce((select received_tli from pg_stat_wal_receiver where latest_end_lsn is not null "
        + "and last_msg_send_time <> last_msg_receipt_time), 0)::bigint, "
        + "coalesce((select sender_host from pg_stat_wal_receiver), ''), current_setting('recovery_min_apply_delay') <> '0', "
        + "exists (select from pg_stat_get_activity(null) where lower(wait_event) in ('walwrite', 'walsync')), "
        + "exists (select from pg_stat_get_activity(null) where wait_event = 'SyncRep'), "
        + "coalesce((select pid from pg_stat_wal_receiver), 0)";

    /// <summary>The options that keep an application's defaults from affecting the agent. A standby refuses
    /// serializable transactions, and SELinux forbids the JIT that pg_rewind's query triggers.</summary>
    public const string SessionOptions = "-c default_transaction_isolation=read\\ committed -c search_path=pg_catalog "
        + "-c statement_timeout=0 -c lock_timeout=0 -c idle_in_transaction_session_timeout=0 -c jit=off";

    // A server rejects a connection that sets a parameter which its version lacks.
    private const string NewerTimeoutsSql = "select set_config(name, '0', false) from unnest(array['idle_session_timeout', "
        + "'transaction_timeout']) as name where current_setting(name, true) is not null";

    private const string OtherDatabaseSql =
        "select datname::text from pg_database where datallowconn and datconnlimit <> -2 order by datistemplate, oid limit 1";

    private readonly NpgsqlDataSource _source;
    private readonly NpgsqlConnection _connection;
    private readonly SemaphoreSlim _mutex = new(1, 1);

    private PostgresSession(NpgsqlDataSource source, NpgsqlConnection connection) =>
        (_source, _connection) = (source, connection);

    /// <summary>Connects through the Unix socket as the server's own account.</summary>
    /// <exception cref="NpgsqlException">The server rejects the login or is not ready.</exception>
    public static async Task<PostgresSession> Open(PostgresSettings settings, ServerAccount account, string purpose)
    {
        try
        {
            return await Open(settings, account, purpose, "postgres");
        }
        catch (PostgresException e) when (e.SqlState
            is PostgresErrorCodes.InvalidCatalogName or PostgresErrorCodes.ObjectNotInPrerequisiteState)
        {
            // A server without that database still serves its other ones. A session that stayed in template1 would make
            // CREATE DATABASE fail.
            using var template = await Open(settings, account, purpose, "template1");
            return await Open(settings, account, purpose, await template.QueryText(OtherDatabaseSql, default));
        }
    }

    private static Task<PostgresSession> Open(
        PostgresSettings settings, ServerAccount account, string purpose, string database)
    {
        var source = new NpgsqlDataSourceBuilder(new NpgsqlConnectionStringBuilder
        {
            Host = settings.SocketDirectory,
            Port = settings.Port,
            Database = database,
            Username = settings.User,
            Pooling = false,
            Timeout = 2,
            CommandTimeout = 2,
            CancellationTimeout = -1,
            GssEncryptionMode = GssEncryptionMode.Disable,
            ApplicationName = purpose,
            Options = $"{SessionOptions} -c role=none",
        }.ConnectionString).ConfigureTypeLoading(types => types.EnableTypeLoading(false)).Build();
        return account.ImpersonateAsync(() =>
        {
            var session = new PostgresSession(source, source.CreateConnection());
            try
            {
                session._connection.Open();
                using var command = new NpgsqlCommand(NewerTimeoutsSql, session._connection);
                command.ExecuteNonQuery();
                return session;
            }
            catch
            {
                session.Close();
                throw;
            }
        });
    }

    /// <summary>True if the connection was lost, so that no statement can succeed on it.</summary>
    public bool IsBroken =>
        _connection.FullState is System.Data.ConnectionState.Closed or System.Data.ConnectionState.Broken;

    /// <summary>Queries the server's status.</summary>
    public async Task<PostgresStatus> QueryStatus(CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new NpgsqlCommand(StatusSql, _connection);
        await command.PrepareAsync(CancellationToken.None);
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None);
        await reader.ReadAsync(CancellationToken.None);
        var standbys = reader.GetString(5).Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(text => text.Split('='))
            .Select(parts => (parts[0], parts[1], LsnOf(parts[2])))
            .ToValueList();
        return new PostgresStatus(
            reader.GetBoolean(0), LsnOf(reader.GetString(1)),
            ulong.Parse(reader.GetString(2), CultureInfo.InvariantCulture), reader.GetString(3), reader.GetBoolean(4),
            standbys, reader.GetString(6))
        {
            Progress = (LsnOf(reader.GetString(7)), LsnOf(reader.GetString(8))),
            ReceivedTimeline = reader.GetInt64(9),
            Sender = reader.GetString(10),
            IsDelayed = reader.GetBoolean(11),
            WaitsForDisk = reader.GetBoolean(12),
            WaitsForStandby = reader.GetBoolean(13),
            ReceiverId = reader.GetInt32(14),
        };
    }

    /// <summary>Runs a query that returns a single boolean.</summary>
    public async Task<bool> QueryBool(string text, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new NpgsqlCommand(text, _connection);
        return await command.ExecuteScalarAsync(CancellationToken.None) is true;
    }

    /// <summary>Returns true for a standby. A server that is being promoted can be slow to answer.</summary>
    public async Task<bool> IsInRecovery(TimeSpan timeout, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = CommandWith("select pg_is_in_recovery()", timeout);
        return await command.ExecuteScalarAsync(CancellationToken.None) is true;
    }

    /// <summary>Runs a query that returns a single string. Returns empty for NULL.</summary>
    public async Task<string> QueryText(string text, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new NpgsqlCommand(text, _connection);
        return await command.ExecuteScalarAsync(CancellationToken.None) as string ?? "";
    }

    /// <summary>Runs a query that returns a single bigint. Returns 0 for NULL.</summary>
    public async Task<long> QueryNumber(string text, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new NpgsqlCommand(text, _connection);
        return await command.ExecuteScalarAsync(CancellationToken.None) is long number
            ? number : 0;
    }

    /// <summary>Executes SQL statements.</summary>
    /// <param name="cancel">Cancels only the wait for the connection to become free.</param>
    public async Task Execute(string text, TimeSpan timeout, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = CommandWith(text, timeout);
        await command.ExecuteNonQueryAsync(CancellationToken.None);
    }

    /// <inheritdoc/>
    public void Dispose() =>
        // Closing can block on an unresponsive server, so it runs on a dedicated thread.
        _ = Task.Factory.StartNew(
            Close, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private NpgsqlCommand CommandWith(string text, TimeSpan timeout) =>
        new(text, _connection) { CommandTimeout = (int)Math.Ceiling(timeout.TotalSeconds) };

    // Npgsql keeps a data source in a static list until it is disposed.
    private void Close()
    {
        using var source = _source;
        _connection.Dispose();
    }

    private async Task<IDisposable> Acquire(CancellationToken cancel)
    {
        await _mutex.WaitAsync(cancel);
        return new SemaphoreReleaser(_mutex);
    }

    private static ulong LsnOf(string text) => WalPosition.TryParseLsn(text, out var lsn) ? lsn : 0;
}
