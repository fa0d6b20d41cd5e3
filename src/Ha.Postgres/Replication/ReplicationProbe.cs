using Ha.Databases.Data;
using Ha.InformationBase.Model;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Network;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;

namespace Ha.Postgres.Replication;

/// <summary>The result of opening a replication connection to a server.</summary>
public closed record ReplicationAnswer
{
    /// <summary>The server accepts replication connections.</summary>
    /// <param name="SystemId">The server's system identifier.</param>
    public sealed record Accepted(ulong SystemId) : ReplicationAnswer
    {
        /// <summary>The end of the server's WAL.</summary>
        public WalPosition Position { get; init; }
    }

    /// <summary>The server accepts the connection but cannot stream WAL from the requested position.</summary>
    /// <param name="IsRemoved">True if that WAL has been removed; false if the histories have diverged.</param>
    /// <param name="Text">The server's error message.</param>
    public sealed record WalUnavailable(bool IsRemoved, string Text) : ReplicationAnswer;

    /// <summary>The server rejects the replication connection.</summary>
    /// <param name="Text">The server's error message.</param>
    /// <param name="Fix">Advice on what to change on that server.</param>
    public sealed record Refused(string Text, string Fix) : ReplicationAnswer;

    /// <summary>The server does not respond or is not ready.</summary>
    public sealed record Unreachable(string Text) : ReplicationAnswer;

    /// <summary>Classifies a connection error by its SQLSTATE, because the message text depends on the server's
    /// locale.</summary>
    /// <param name="user">The replication user.</param>
    /// <param name="state">The five-character SQLSTATE; empty if the server sent none.</param>
    /// <param name="text">The server's error message.</param>
    public static ReplicationAnswer OfError(string user, string state, string text) => state switch
    {
        "28P01" => new Refused(
            text, $"set replication_password to the password of '{user}' on every node (see 'ha secret set')"),
        "28000" => new Refused(
            text, $"on the rejecting server, add 'host replication {user} NETWORK scram-sha-256' to pg_hba.conf and reload PostgreSQL. If the role is missing, run "
                + $"this SQL there: create role {user} login replication password '...'"),
        "42501" => new Refused(text, $"run this SQL on the rejecting server: alter role {user} replication"),
        _ => new Unreachable(text),
    };
}

/// <summary>Connects to a server as a standby would, to check whether replication from it would work.</summary>
public static class ReplicationProbe
{
    private const int TimeoutSeconds = 2;
    private const string NoSuchFile = "58P01";
    private const string OtherHistory = "XX000";

    /// <summary>Opens a replication connection and runs IDENTIFY_SYSTEM. Throws only on cancellation.</summary>
    /// <param name="address">The server's host.</param>
    /// <param name="from">A WAL position from which to test streaming, or null to skip that test.</param>
    public static async Task<ReplicationAnswer> Run(
        PostgresSettings settings, string address, WalPosition? from, CancellationToken cancel)
    {
        try
        {
            var connection = new PhysicalReplicationConnection(ConnectionTo(settings, address));
            await using var end = connection;
            await connection.Open(cancel);
            var identity = await connection.IdentifySystem(cancel);
            return !ulong.TryParse(identity.SystemId, out var id)
                ? new ReplicationAnswer.Unreachable($"the server returned the invalid system identifier '{SafeText.Of(identity.SystemId)}'")
                : (from is { } position ? await TryStreamFrom(connection, position, cancel) : null)
                    ?? new ReplicationAnswer.Accepted(id)
                    {
                        Position = new WalPosition((int)identity.Timeline, (ulong)identity.XLogPos),
                    };
        }
        catch (PostgresException e)
        {
            return ReplicationAnswer.OfError(settings.ReplicationUser, e.SqlState, SafeText.Of(e.MessageText));
        }
        catch (NpgsqlException e) when (settings.ReplicationPassword is null
            && e.Message.Contains("password", StringComparison.OrdinalIgnoreCase))
        {
            // This error comes from Npgsql itself: the server asked for a password and none is configured.
            return ReplicationAnswer.OfError(settings.ReplicationUser, "28P01", SafeText.Of(e.Message));
        }
        catch (Exception e) when (PostgresServer.IsExpected(e) || e is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return new ReplicationAnswer.Unreachable(
                SafeText.Of(FirewallAdvice.Explain(e.InnerException ?? e, settings.Port)));
        }
    }

    /// <summary>Returns up to <paramref name="count"/> bytes of a server's WAL. The result is empty if the server's
    /// history does not have that position or its WAL is gone, and null if the server does not respond.</summary>
    public static async Task<byte[]?> ReadWal(
        PostgresSettings settings, string address, WalPosition from, int count, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        var bytes = new List<byte>();
        try
        {
            await using var connection = new PhysicalReplicationConnection(ConnectionTo(settings, address));
            await connection.Open(deadline.Token);
            await foreach (var message in connection.StartReplication(
                new NpgsqlLogSequenceNumber(from.Lsn), deadline.Token, (uint)from.Timeline))
            {
                var part = new byte[count - bytes.Count];
                bytes.AddRange(part[..await message.Data.ReadAtLeastAsync(part, part.Length, false, deadline.Token)]);
                if (bytes.Count == count)
                {
                    break;
                }
            }
        }
        catch (Exception e) when (e is PostgresException { SqlState: NoSuchFile or OtherHistory }
            || e.GetType() == typeof(Exception))
        {
            // For the base type, see TryStreamFrom.
        }
        catch (Exception e) when (PostgresServer.IsExpected(e) || e is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return bytes.Count > 0 ? [.. bytes] : null;
        }

        return [.. bytes];
    }

    /// <summary>Returns the connection options that disable a server's timeouts, for connections that last as long as
    /// a copy.</summary>
    public static async Task<string> OptionsFor(PostgresSettings settings, string address, CancellationToken cancel)
    {
        try
        {
            await using var connection = new PhysicalReplicationConnection(ConnectionTo(settings, address));
            await connection.Open(cancel);
            return PostgresSession.SessionOptions
                + PostgresVersions.NewerTimeoutsOff(connection.PostgreSqlVersion.Major);
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return PostgresSession.SessionOptions;
        }
    }

    /// <summary>Makes a server keep its WAL from now until the result is disposed, with a temporary slot. pg_basebackup
    /// creates its own slot only after the backup has started, and a concurrent checkpoint can remove the first segment
    /// before that. Returns null if no slot is available.</summary>
    public static async Task<IAsyncDisposable?> ReserveWal(
        PostgresSettings settings, string address, string node, CancellationToken cancel)
    {
        var connection = new PhysicalReplicationConnection(
            ConnectionTo(settings, address, await OptionsFor(settings, address, cancel)));
        var isReserved = false;
        try
        {
            await connection.Open(cancel);
            await connection.CreateReplicationSlot(
                $"copy_{ServerConfiguration.SlotOf(node)}", isTemporary: true, reserveWal: true, cancel);
            isReserved = true;
            return connection;
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return null;
        }
        finally
        {
            if (!isReserved)
            {
                await connection.DisposeAsync();
            }
        }
    }

    /// <summary>Returns a remote server's tablespace directories outside its data directory. Returns none if the query
    /// fails, such as when pg_hba.conf gives the replication user no database access.</summary>
    public static async Task<ValueList<string>> Tablespaces(
        PostgresSettings settings, string address, CancellationToken cancel)
    {
        try
        {
            await using var connection = await OpenDatabase(settings, address, cancel);
            await using var command = new NpgsqlCommand(
                "select coalesce(array_agg(place order by place), '{}') from (select pg_tablespace_location(oid) as place "
                + "from pg_tablespace) s where place like '/%'",
                connection);
            return await command.ExecuteScalarAsync(cancel) is string[] places
                ? places.ToValueList() : [];
        }
        catch (Exception e) when (PostgresServer.IsExpected(e))
        {
            return [];
        }
    }

    /// <summary>Connects to the database postgres as the replication user.</summary>
    internal static async Task<NpgsqlConnection> OpenDatabase(
        PostgresSettings settings, string address, CancellationToken cancel)
    {
        var connection = new NpgsqlConnection(ConnectionTo(settings, address) + ";Database=postgres;Pooling=false");
        await connection.OpenAsync(cancel);
        return connection;
    }

    // Returns null if the server can stream from the position. A timeout also counts as success, because a server with
    // no newer WAL sends nothing.
    private static async Task<ReplicationAnswer?> TryStreamFrom(
        PhysicalReplicationConnection connection, WalPosition position, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            var log = connection.StartReplication(
                new NpgsqlLogSequenceNumber(position.Lsn), deadline.Token, (uint)position.Timeline);
            await foreach (var _ in log)
            {
                break;
            }
        }
        catch (PostgresException e) when (e.SqlState is NoSuchFile or OtherHistory)
        {
            return new ReplicationAnswer.WalUnavailable(e.SqlState == NoSuchFile, SafeText.Of(e.MessageText));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e) when (e.GetType() == typeof(Exception))
        {
            // At the exact end of a timeline, the server sends a row with the next timeline instead of a stream. Npgsql
            // does not expect that, and throws the base type.
            return null;
        }

        return null;
    }

    private static string ConnectionTo(
        PostgresSettings settings, string address,
        string options = PostgresSession.SessionOptions) => new NpgsqlConnectionStringBuilder
    {
        Options = options,
        Host = address,
        Port = settings.Port,
        Username = settings.ReplicationUser,
        Password = settings.ReplicationPassword,
        Timeout = TimeoutSeconds,
        CommandTimeout = TimeoutSeconds,
        ApplicationName = "ha:probe",
        SslMode = Enum.TryParse<SslMode>(settings.Tls.Mode?.Replace("-", ""), true, out var mode)
            ? mode : SslMode.Prefer,
        RootCertificate = settings.Tls.Authority,
        SslCertificate = settings.Tls.Certificate,
        SslKey = settings.Tls.Key,
        SslPassword = settings.Tls.Password,
        GssEncryptionMode = GssEncryptionMode.Disable,
    }.ConnectionString;
}
