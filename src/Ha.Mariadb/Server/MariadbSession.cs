using System.Data.Common;
using System.Globalization;
using Ha.Databases;
using Ha.Databases.Server;
using Ha.Mariadb.Settings;
using MySqlConnector;

namespace Ha.Mariadb.Server;

/// <summary>An SQL connection to the local MariaDB or MySQL server.</summary>
/// <remarks>Statements are never canceled, only abandoned. MySqlConnector cancels with KILL QUERY, which would make a
/// commit that is waiting for a replica report success.</remarks>
internal sealed class MariadbSession : IDisposable
{
    private readonly MySqlConnection _connection;
    private readonly SemaphoreSlim _mutex = new(1, 1);

    private MariadbSession(MySqlConnection connection, ServerDialect dialect) =>
        (_connection, Dialect, Id) = (connection, dialect, (uint)connection.ServerThread);

    /// <summary>Whether the server is MariaDB or MySQL.</summary>
    public ServerDialect Dialect { get; }

    /// <summary>The connection ID in the server's process list.</summary>
    public uint Id { get; }

    /// <summary>Connects through the Unix socket as the server's own account, which the server authenticates by peer
    /// credentials.</summary>
    /// <exception cref="MySqlException">The server rejects the login or is not ready.</exception>
    public static Task<MariadbSession> Open(MariadbSettings settings, ServerAccount account, uint timeoutSeconds = 2) =>
        PeerRelay.Open(account, settings.Socket, async path =>
    {
        var connection = new MySqlConnection(new MySqlConnectionStringBuilder
        {
            Server = path,
            ConnectionProtocol = MySqlConnectionProtocol.UnixSocket,
            UserID = settings.User,
            Pooling = false,
            AutoEnlist = false,
            ConnectionTimeout = timeoutSeconds,
            DefaultCommandTimeout = timeoutSeconds,
            CancellationTimeout = -1,
            SslMode = MySqlSslMode.None,
            AllowUserVariables = true,
        }.ConnectionString);
        await connection.OpenAsync();

        // Clear sql_mode so that string escaping is predictable, and override the other defaults that suit only an
        // application. An empty string would be NULL under EMPTY_STRING_IS_NULL. Detect MariaDB by an executable
        // comment, because the version in the handshake is configurable.
        await using var command = new MySqlCommand(
            "set session sql_mode = 0, session wait_timeout = 31536000, session autocommit = 1, session completion_type = 0, "
            + "session sql_safe_updates = 0, session sql_select_limit = 18446744073709551615 "
            + ", session sql_big_selects = 1 /*M! , session max_statement_time = 0 */ /*!80000 , session max_execution_time = 0 */; "
            + "set session transaction read write; "
            + "select 'mysql' /*M! = 'mariadb' */",
            connection);
        return new MariadbSession(
            connection, await command.ExecuteScalarAsync() is "mysql" ? ServerDialect.Mysql : ServerDialect.Mariadb);
    });

    /// <summary>True if the connection is still usable. After an error, this means that only the statement
    /// failed.</summary>
    public bool IsOpen => _connection.State == System.Data.ConnectionState.Open;

    /// <summary>Queries the server's status.</summary>
    public async Task<MariadbStatus> QueryStatus(CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new MySqlCommand(Dialect.StatusSql, _connection);
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None);
        var columns = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        do
        {
            var hasRow = await reader.ReadAsync(CancellationToken.None);
            for (var index = 0; hasRow && index < reader.FieldCount; index++)
            {
                columns[reader.GetName(index)] = TextOf(reader, index);
            }
        }
        while (await reader.NextResultAsync(CancellationToken.None));
        return Dialect.ParseStatus(columns);
    }

    /// <summary>Runs a query that returns a single value. Returns empty for NULL.</summary>
    public async Task<string> QueryText(string text, TimeSpan timeout, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = Command(text, timeout);
        return Convert.ToString(
            await command.ExecuteScalarAsync(CancellationToken.None), CultureInfo.InvariantCulture) ?? "";
    }

    /// <summary>Runs a query and returns the first column of every row.</summary>
    public async Task<IReadOnlyList<string>> QueryColumn(string text, CancellationToken cancel) =>
        [.. (await QueryRows(text, cancel)).Select(row => row[0])];

    /// <summary>Runs a query and returns its rows.</summary>
    public async Task<IReadOnlyList<string[]>> QueryRows(string text, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = new MySqlCommand(text, _connection);
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None);
        var rows = new List<string[]>();
        while (await reader.ReadAsync(CancellationToken.None))
        {
            rows.Add([.. Enumerable.Range(0, reader.FieldCount).Select(index => TextOf(reader, index))]);
        }

        return rows;
    }

    /// <summary>Executes SQL statements.</summary>
    /// <param name="timeout">After this time the connection is closed, but the server may continue the
    /// statement.</param>
    /// <param name="cancel">Cancels only the wait for the connection to become free.</param>
    public async Task Execute(string text, TimeSpan timeout, CancellationToken cancel)
    {
        using var locked = await Acquire(cancel);
        await using var command = Command(text, timeout);
        await command.ExecuteNonQueryAsync(CancellationToken.None);
    }

    /// <summary>Returns the text as an SQL string literal.</summary>
    public static string Quoted(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    /// <inheritdoc/>
    public void Dispose() =>
        // Closing can block on an unresponsive server, so it runs on a dedicated thread.
        _ = Task.Factory.StartNew(
            Close, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // Takes the mutex first, because the connection must not be closed while another thread is running a statement.
    private void Close()
    {
        _mutex.Wait();
        using var locked = new SemaphoreReleaser(_mutex);
        _connection.Dispose();
    }

    private MySqlCommand Command(string text, TimeSpan timeout) =>
        new(text, _connection) { CommandTimeout = (int)Math.Ceiling(timeout.TotalSeconds) };

    private async Task<IDisposable> Acquire(CancellationToken cancel)
    {
        await _mutex.WaitAsync(cancel);
        return new SemaphoreReleaser(_mutex);
    }

    private static string TextOf(DbDataReader reader, int index) =>
        reader.IsDBNull(index) ? "" : reader.GetValue(index) is byte[] bytes ? System.Text.Encoding.UTF8.GetString(bytes)
            : Convert.ToString(reader.GetValue(index), CultureInfo.InvariantCulture) ?? "";
}
