using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Database;
using Npgsql;
using Npgsql.Replication;
using NpgsqlTypes;

namespace Ha.Postgres;

/// <summary>What a server says to somebody who comes as a standby would.</summary>
public abstract record ReplicationAnswer
{
    private ReplicationAnswer()
    {
    }

    /// <summary>It lets standbys in.</summary>
    /// <param name="SystemId">Identity of its data.</param>
    public sealed record Welcome(ulong SystemId) : ReplicationAnswer;

    /// <summary>It lets standbys in, and cannot give this one what comes next in its log.</summary>
    /// <param name="IsRemoved">It had that, and keeps it no more; otherwise their logs went different ways.</param>
    /// <param name="Text">In its own words.</param>
    public sealed record NoLog(bool IsRemoved, string Text) : ReplicationAnswer;

    /// <summary>It answers, and lets no standby in.</summary>
    /// <param name="Text">In its own words.</param>
    /// <param name="Fix">What to do there.</param>
    public sealed record Refused(string Text, string Fix) : ReplicationAnswer;

    /// <summary>It does not answer, or is not ready.</summary>
    public sealed record Silent(string Text) : ReplicationAnswer;

    /// <summary>Reads a refusal by its SQLSTATE: the words are in whatever language the server speaks.</summary>
    /// <param name="user">Who wanted in.</param>
    /// <param name="state">Five letters; empty where the server never said one.</param>
    /// <param name="text">What it said.</param>
    public static ReplicationAnswer OfError(string user, string state, string text) => state switch
    {
        "28P01" => new Refused(
            text, $"give '{user}' the password that replication_password names, on every host the same (ha secret set)"),
        "28000" => new Refused(
            text, $"there: create role {user} login replication password '...'; and in its pg_hba.conf: "
                + $"host replication {user} NETWORK scram-sha-256"),
        "42501" => new Refused(text, $"there: alter role {user} replication"),
        _ => new Silent(text),
    };
}

/// <summary>Comes to a server as a standby would, and asks who it is.</summary>
public static class ReplicationProbe
{
    private const int TimeoutSeconds = 2;

    /// <summary>Asks. Never fails but by being cancelled.</summary>
    /// <param name="settings">User, password, port.</param>
    /// <param name="address">The server's host.</param>
    /// <param name="from">Where a standby's log ends: is there more of it? Null not to ask for that.</param>
    /// <param name="cancel">Ends the waiting.</param>
    public static async Task<ReplicationAnswer> Ask(
        PostgresSettings settings, string address, WalPosition? from, CancellationToken cancel)
    {
        try
        {
            var connection = new PhysicalReplicationConnection(ConnectionTo(settings, address));
            await using var end = connection.ConfigureAwait(false);
            await connection.Open(cancel).ConfigureAwait(false);
            var identity = await connection.IdentifySystem(cancel).ConfigureAwait(false);
            return !ulong.TryParse(identity.SystemId, out var id)
                ? new ReplicationAnswer.Silent($"its identity is '{SafeText.Of(identity.SystemId)}'")
                : (from is { } position ? await LogFrom(connection, position, cancel).ConfigureAwait(false) : null)
                    ?? new ReplicationAnswer.Welcome(id);
        }
        catch (PostgresException e)
        {
            return ReplicationAnswer.OfError(settings.ReplicationUser, e.SqlState, SafeText.Of(e.MessageText));
        }
        catch (NpgsqlException e) when (settings.ReplicationPassword is null
            && e.Message.Contains("password", StringComparison.OrdinalIgnoreCase))
        {
            // The client's own words: it was asked for a password, and has none.
            return ReplicationAnswer.OfError(settings.ReplicationUser, "28P01", SafeText.Of(e.Message));
        }
        catch (Exception e) when (ServerScene.IsExpected(e) || e is OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return new ReplicationAnswer.Silent(SafeText.Of(e.InnerException?.Message ?? e.Message));
        }
    }

    /// <summary>Folders that a server has outside of its data folder; none where it does not say, as where its
    /// pg_hba.conf lets the replication user into no database.</summary>
    public static async Task<ValueList<string>> Tablespaces(
        PostgresSettings settings, string address, CancellationToken cancel)
    {
        try
        {
            var connection = new NpgsqlConnection(ConnectionTo(settings, address) + ";Database=postgres;Pooling=false");
            await using var end = connection.ConfigureAwait(false);
            await connection.OpenAsync(cancel).ConfigureAwait(false);
            await using var command = new NpgsqlCommand(
                "select coalesce(array_agg(place order by place), '{}') from (select pg_tablespace_location(oid) as place "
                + "from pg_tablespace) s where place like '/%'",
                connection);
            return await command.ExecuteScalarAsync(cancel).ConfigureAwait(false) is string[] places
                ? places.ToValueList() : [];
        }
        catch (Exception e) when (ServerScene.IsExpected(e))
        {
            return [];
        }
    }

    // Null where it has more, or all there is: then it sends nothing until there is.
    private static async Task<ReplicationAnswer?> LogFrom(
        PhysicalReplicationConnection connection, WalPosition position, CancellationToken cancel)
    {
        const string noSuchFile = "58P01";
        const string otherHistory = "XX000";
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        patience.CancelAfter(TimeSpan.FromSeconds(TimeoutSeconds));
        try
        {
            var log = connection.StartReplication(
                new NpgsqlLogSequenceNumber(position.Lsn), patience.Token, (uint)position.Timeline);
            await foreach (var _ in log.ConfigureAwait(false))
            {
                break;
            }
        }
        catch (PostgresException e) when (e.SqlState is noSuchFile or otherHistory)
        {
            return new ReplicationAnswer.NoLog(e.SqlState == noSuchFile, SafeText.Of(e.MessageText));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }

        return null;
    }

    private static string ConnectionTo(PostgresSettings settings, string address) => new NpgsqlConnectionStringBuilder
    {
        Host = address,
        Port = settings.Port,
        Username = settings.ReplicationUser,
        Password = settings.ReplicationPassword,
        Timeout = TimeoutSeconds,
        CommandTimeout = TimeoutSeconds,
        ApplicationName = "ha:probe",
        GssEncryptionMode = GssEncryptionMode.Disable,
    }.ConnectionString;
}
