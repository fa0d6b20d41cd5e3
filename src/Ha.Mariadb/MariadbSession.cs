using System.Data.Common;
using System.Globalization;
using Ha.Resources.Database;
using MySqlConnector;

namespace Ha.Mariadb;

/// <summary>An open connection to the server on this host.</summary>
/// <remarks>Nothing is ever cancelled, only given up: the library cancels by KILL QUERY, and a commit that waits for
/// its replica is acknowledged by that.</remarks>
internal sealed class MariadbSession : IDisposable
{
    private readonly MySqlConnection _connection;
    private readonly SemaphoreSlim _turn = new(1, 1);

    private MariadbSession(MySqlConnection connection, ServerDialect dialect) =>
        (_connection, Dialect, Id) = (connection, dialect, (uint)connection.ServerThread);

    /// <summary>What the server speaks.</summary>
    public ServerDialect Dialect { get; }

    /// <summary>The connection's number at the server.</summary>
    public uint Id { get; }

    /// <summary>Connects by the local socket, as the server's own account: the server knows it by that.</summary>
    /// <exception cref="MySqlException">The server does not let us in, or is not ready.</exception>
    public static Task<MariadbSession> Open(MariadbSettings settings, ServerAccount account) => account.As(() =>
    {
        var connection = new MySqlConnection(new MySqlConnectionStringBuilder
        {
            Server = settings.Socket,
            ConnectionProtocol = MySqlConnectionProtocol.UnixSocket,
            UserID = settings.User,
            Pooling = false,
            AutoEnlist = false,
            ConnectionTimeout = 2,
            DefaultCommandTimeout = 2,
            CancellationTimeout = -1,
            SslMode = MySqlSslMode.None,
            AllowUserVariables = true,
        }.ConnectionString);
        connection.Open();

        // Texts are quoted in one way alone. The version that a server greets with is whatever it was set to.
        using var command = new MySqlCommand(
            "set session sql_mode = '', session wait_timeout = 31536000; select 'mysql' /*M! = 'mariadb' */", connection);
        return new MariadbSession(connection, command.ExecuteScalar() is "mysql" ? ServerDialect.Mysql : ServerDialect.Mariadb);
    });

    /// <summary>The server lets this connection go on: what it refused was one statement.</summary>
    public bool IsOpen => _connection.State == System.Data.ConnectionState.Open;

    /// <summary>Looks at the server.</summary>
    public async Task<MariadbLook> Look(CancellationToken cancel)
    {
        using var turn = await Turn(cancel).ConfigureAwait(false);
        await using var command = new MySqlCommand(Dialect.LookText, _connection);
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None).ConfigureAwait(false);
        var said = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        do
        {
            var hasRow = await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            for (var index = 0; hasRow && index < reader.FieldCount; index++)
            {
                said[reader.GetName(index)] = TextOf(reader, index);
            }
        }
        while (await reader.NextResultAsync(CancellationToken.None).ConfigureAwait(false));
        return Dialect.LookOf(said);
    }

    /// <summary>Asks for one text; empty for null.</summary>
    public async Task<string> Text(string text, TimeSpan timeout, CancellationToken cancel)
    {
        using var turn = await Turn(cancel).ConfigureAwait(false);
        await using var command = Command(text, timeout);
        return Convert.ToString(
            await command.ExecuteScalarAsync(CancellationToken.None).ConfigureAwait(false), CultureInfo.InvariantCulture) ?? "";
    }

    /// <summary>Asks for the first column of all rows.</summary>
    public async Task<IReadOnlyList<string>> Texts(string text, CancellationToken cancel)
    {
        using var turn = await Turn(cancel).ConfigureAwait(false);
        await using var command = new MySqlCommand(text, _connection);
        await using var reader = await command.ExecuteReaderAsync(CancellationToken.None).ConfigureAwait(false);
        var texts = new List<string>();
        while (await reader.ReadAsync(CancellationToken.None).ConfigureAwait(false))
        {
            texts.Add(TextOf(reader, 0));
        }

        return texts;
    }

    /// <summary>Does something.</summary>
    /// <param name="text">What.</param>
    /// <param name="timeout">How long it may take: the connection is closed then, and the server may go on.</param>
    /// <param name="cancel">Ends the waiting for our turn.</param>
    public async Task Do(string text, TimeSpan timeout, CancellationToken cancel)
    {
        using var turn = await Turn(cancel).ConfigureAwait(false);
        await using var command = Command(text, timeout);
        await command.ExecuteNonQueryAsync(CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>A text as the server reads it.</summary>
    public static string Quoted(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";

    /// <inheritdoc/>
    public void Dispose() =>
        // Saying good-bye may wait for a server that does not answer: on a thread that nobody else needs.
        _ = Task.Factory.StartNew(
            Close, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // In its turn: a connection must not be closed under a statement of another thread's.
    private void Close()
    {
        _turn.Wait();
        using var turn = new Release(_turn);
        _connection.Dispose();
    }

    private MySqlCommand Command(string text, TimeSpan timeout) =>
        new(text, _connection) { CommandTimeout = (int)Math.Ceiling(timeout.TotalSeconds) };

    private async Task<IDisposable> Turn(CancellationToken cancel)
    {
        await _turn.WaitAsync(cancel).ConfigureAwait(false);
        return new Release(_turn);
    }

    private static string TextOf(DbDataReader reader, int index) =>
        reader.IsDBNull(index) ? "" : Convert.ToString(reader.GetValue(index), CultureInfo.InvariantCulture) ?? "";
}
