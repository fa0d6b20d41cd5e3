using System.Globalization;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Resources.Workload;
using Npgsql;

namespace Ha.Postgres.Workload;

/// <summary>One PostgreSQL client of the failover test.</summary>
/// <param name="now">Returns the time since the start of the test.</param>
internal sealed class PostgresClient(
    PrimaryConnector connector, WorkloadPlan plan, TimeProvider time, Func<TimeSpan> now)
    : IWorkloadClient<WorkloadAttempt, WorkloadRead>
{
    private const string Timeline =
        "('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int";

    private NpgsqlConnection? _connection;
    private string _notice = "";

    /// <inheritdoc/>
    public async Task<(WorkloadAttempt, AttemptOutcome)> Write(int writer, int number, CancellationToken cancel)
    {
        var text = $"with made as (insert into {plan.Table} (writer, number, timeline) values "
            + $"(@writer, @number, {Timeline}) on conflict do nothing returning 1) "
            + $"select {Timeline}, (select count(*) from made)::int";
        var beganAt = now();
        var (outcome, (timeline, made), error) = await Query(
            text, [new("writer", writer), new("number", number)], Two, cancel);
        return (new WorkloadAttempt(writer, number, beganAt, now(), outcome, timeline, made > 0, error), outcome);
    }

    /// <inheritdoc/>
    public async Task<WorkloadRead?> Read(CancellationToken cancel)
    {
        // One index lookup per writer, so that the cost of a read does not grow with the table.
        var text = $"select {Timeline}, coalesce((select string_agg(writer || ':' || most, ' ') from "
            + $"generate_series(1, {plan.Writers}) as writer, lateral "
            + $"(select max(number) as most from {plan.Table} where writer = writer.writer) as each), '')";
        var beganAt = now();
        var (outcome, (timeline, highest), _) = await Query(
            text, [], reader => (reader.GetInt32(0), reader.GetString(1)), cancel);
        return outcome != AttemptOutcome.Acknowledged ? null : new(beganAt, now(), timeline, ValueMap<int>.Of(highest
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split(':'))
            .Select(pair => KeyValuePair.Create(pair[0], int.Parse(pair[1], CultureInfo.InvariantCulture)))));
    }

    /// <inheritdoc/>
    public void Dispose() => CloseSession();

    private static (int, int) Two(NpgsqlDataReader reader) => (reader.GetInt32(0), reader.GetInt32(1));

    private async Task<(AttemptOutcome Outcome, T Values, string Error)> Query<T>(
        string text, NpgsqlParameter[] parameters, Func<NpgsqlDataReader, T> read, CancellationToken cancel)
        where T : struct
    {
        var isSent = false;
        try
        {
            _connection ??= await Connect(cancel);
            using var limit = new CancellationTokenSource(plan.AttemptTimeout, time);

            // An unreachable server would not respond to a cancellation either, so on timeout the query is abandoned.
            var asking = Once();
            await asking.WaitAsync(limit.Token);
            return _notice.Length > 0
                ? (AttemptOutcome.Unknown, default, _notice)
                : (AttemptOutcome.Acknowledged, await asking, "");
        }
        catch (OperationCanceledException)
        {
            CloseSession();
            return (isSent ? AttemptOutcome.Unknown : AttemptOutcome.Failed, default,
                isSent ? "timed out waiting for a reply from the database server" : "timed out connecting");
        }
        catch (PostgresException refused)
        {
            CloseSession();

            // Errors that end the session (SQLSTATE classes 57 and 08) can arrive after the row was committed, so the
            // outcome is unknown.
            var isOpen = isSent && refused.SqlState is [ '5', '7', .. ] or [ '0', '8', .. ];
            return (isOpen ? AttemptOutcome.Unknown : AttemptOutcome.Failed, default,
                $"{refused.SqlState} {refused.MessageText}");
        }
        catch (Exception broken) when (broken is NpgsqlException or IOException or SocketException
            or InvalidOperationException or ObjectDisposedException)
        {
            CloseSession();
            return (isSent ? AttemptOutcome.Unknown : AttemptOutcome.Failed, default,
                isSent ? "the connection to the database server was lost" : "cannot connect");
        }

        async Task<T> Once()
        {
            _notice = "";
            await using var command = new NpgsqlCommand(text, _connection);
            command.Parameters.AddRange(parameters);
            isSent = true;
            await using var reader = await command.ExecuteReaderAsync(CancellationToken.None);
            await reader.ReadAsync(CancellationToken.None);
            var values = read(reader);
            await reader.NextResultAsync(CancellationToken.None);
            return values;
        }
    }

    // Uses the long connection timeout rather than the per-attempt one. Giving up early and retrying would only make
    // the server fork another backend.
    private async Task<NpgsqlConnection> Connect(CancellationToken cancel)
    {
        using var deadline = new CancellationTokenSource(plan.ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancel);
        var opening = connector.Open(either.Token);
        try
        {
            var connection = await opening.WaitAsync(either.Token);
            connection.Notice += (_, args) => _notice = args.Notice.MessageText;
            return connection;
        }
        catch (OperationCanceledException)
        {
            // Close the connection if it still opens after the timeout.
            _ = opening.ContinueWith(
                late => PrimaryConnector.Close(late.Result), CancellationToken.None,
                TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
            throw;
        }
    }

    private void CloseSession()
    {
        if (_connection is { } connection)
        {
            _connection = null;
            PrimaryConnector.Close(connection);
        }
    }
}
