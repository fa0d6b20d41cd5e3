using System.Globalization;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Resources.Workload;
using Npgsql;

namespace Ha.Postgres.Workload;

/// <summary>One PostgreSQL client of the failover test. It has its own connection and reconnects whenever that
/// breaks.</summary>
/// <param name="began">The timestamp at which the test started.</param>
internal sealed class PostgresClient(PrimaryConnector connector, WorkloadPlan plan, TimeProvider time, long began)
    : IDisposable
{
    private const string Timeline =
        "('x' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8))::bit(32)::int";

    private NpgsqlConnection? _connection;
    private string _notice = "";

    /// <summary>Inserts numbered rows until canceled, retrying each row until it is acknowledged.</summary>
    public async Task<List<WorkloadAttempt>> Write(int writer, CancellationToken cancel)
    {
        var attempts = new List<WorkloadAttempt>();
        var text = $"with made as (insert into {plan.Table} (writer, number, timeline) values "
            + $"(@writer, @number, {Timeline}) on conflict do nothing returning 1) "
            + $"select {Timeline}, (select count(*) from made)::int";
        for (var number = 1; !cancel.IsCancellationRequested;)
        {
            var beganAt = Now;
            var (outcome, values, error) = await Query(
                text, [new("writer", writer), new("number", number)], Two, cancel);
            attempts.Add(new WorkloadAttempt(
                writer, number, beganAt, Now, outcome, values.Item1, values.Item2 > 0, error));
            number += outcome == AttemptOutcome.Acknowledged ? 1 : 0;
            await Pause(outcome == AttemptOutcome.Acknowledged ? plan.Pause : plan.ReconnectDelay, cancel);
        }

        return attempts;
    }

    /// <summary>Repeatedly reads each writer's highest row number until canceled.</summary>
    public async Task<List<WorkloadRead>> Read(CancellationToken cancel)
    {
        var reads = new List<WorkloadRead>();

        // One index lookup per writer, so that the cost of a read does not grow with the table.
        var text = $"select {Timeline}, coalesce((select string_agg(writer || ':' || most, ' ') from "
            + $"generate_series(1, {plan.Writers}) as writer, lateral "
            + $"(select max(number) as most from {plan.Table} where writer = writer.writer) as each), '')";
        while (!cancel.IsCancellationRequested)
        {
            var beganAt = Now;
            var (outcome, values, _) = await Query(
                text, [], reader => (reader.GetInt32(0), reader.GetString(1)), cancel);
            if (outcome == AttemptOutcome.Acknowledged)
            {
                reads.Add(new WorkloadRead(beganAt, Now, values.Item1, ValueMap<int>.Of(values.Item2
                    .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                    .Select(pair => pair.Split(':'))
                    .Select(pair => new KeyValuePair<string, int>(
                        pair[0], int.Parse(pair[1], CultureInfo.InvariantCulture))))));
            }

            await Pause(TimeSpan.FromMilliseconds(10), cancel);
        }

        return reads;
    }

    /// <inheritdoc/>
    public void Dispose() => CloseSession();

    private TimeSpan Now => time.GetElapsedTime(began);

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

    private async Task Pause(TimeSpan pause, CancellationToken cancel)
    {
        if (pause > TimeSpan.Zero && !cancel.IsCancellationRequested)
        {
            await Task.Delay(pause, time, CancellationToken.None);
        }
    }
}
