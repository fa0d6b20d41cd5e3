using System.Globalization;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;
using Ha.Resources.Workload;
using MySqlConnector;

namespace Ha.Mariadb.Workload;

/// <summary>One MariaDB client of the failover test. It has its own connection and reconnects whenever that
/// breaks.</summary>
/// <param name="probe">Detects when the server's port is reachable.</param>
/// <param name="firstTimeout">The initial timeout of a connection attempt.</param>
/// <param name="began">The timestamp at which the test started.</param>
internal sealed class MariadbClient(
    WorkloadPlan plan, PortProbe probe, TimeSpan firstTimeout, TimeProvider time, long began) : IDisposable
{
    // Executable comments: only MariaDB runs the /*M! form, and only MySQL runs the /*!80000 form.
    private const string Position = "/*M! @@global.gtid_binlog_pos */ /*!80000 @@global.gtid_executed */";
    private const string Written = "/*M! @@last_gtid */ /*!80000 @@global.gtid_executed */";

    private MySqlConnection? _connection;

    /// <summary>Inserts numbered rows until canceled, retrying each row until it is acknowledged.</summary>
    public async Task<List<ServerAttempt>> Write(int writer, CancellationToken cancel)
    {
        var attempts = new List<ServerAttempt>();
        for (var number = 1; !cancel.IsCancellationRequested;)
        {
            var text = string.Create(
                CultureInfo.InvariantCulture,
                $"insert ignore into {MariadbWorkload.TableOf(plan)} values ({writer}, {number}, @@server_id); ")
                + $"select row_count(), @@server_id, if(row_count() > 0, {Written}, {Position})";
            var beganAt = Now;
            var (outcome, rows, error) = await Query(text, cancel);
            var answer = rows is [[var made, var server, var gtid], ..]
                ? (IsNew: made != "0", Server: uint.Parse(server, CultureInfo.InvariantCulture), Number: GtidText.NumberOf(gtid))
                : default;
            attempts.Add(new ServerAttempt(
                new WorkloadAttempt(writer, number, beganAt, Now, outcome, 0, answer.IsNew, error), answer.Server,
                    answer.Number));
            var isDone = outcome == AttemptOutcome.Acknowledged;
            number += isDone ? 1 : 0;
            await Pause(isDone ? plan.Pause : plan.ReconnectDelay, cancel);
        }

        return attempts;
    }

    /// <summary>Repeatedly reads each writer's highest row number until canceled.</summary>
    public async Task<List<ServerRead>> Read(CancellationToken cancel)
    {
        var reads = new List<ServerRead>();
        var text = $"select @@server_id, {Position}; "
            + $"select writer, max(number) from {MariadbWorkload.TableOf(plan)} where writer > 0 group by writer";
        while (!cancel.IsCancellationRequested)
        {
            var beganAt = Now;
            var (outcome, rows, _) = await Query(text, cancel);
            if (outcome == AttemptOutcome.Acknowledged && rows is [[var server, var gtid], ..])
            {
                var highest = ValueMap<int>.Of(rows.Skip(1).Select(row =>
                    new KeyValuePair<string, int>(row[0], int.Parse(row[1], CultureInfo.InvariantCulture))));
                reads.Add(new ServerRead(
                    new WorkloadRead(beganAt, Now, 0, highest), uint.Parse(server, CultureInfo.InvariantCulture),
                        GtidText.NumberOf(gtid)));
            }

            await Pause(TimeSpan.FromMilliseconds(10), cancel);
        }

        return reads;
    }

    /// <inheritdoc/>
    public void Dispose() => CloseSession();

    private TimeSpan Now => time.GetElapsedTime(began);

    // Runs the statements and returns the rows of all result sets.
    private async Task<(AttemptOutcome Outcome, List<string[]> Rows, string Error)> Query(
        string text, CancellationToken cancel)
    {
        var isSent = false;
        try
        {
            if (_connection is null)
            {
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                deadline.CancelAfter(plan.ConnectTimeout);
                _connection = await MariadbWorkload.Open(plan, probe, firstTimeout, deadline.Token);
            }

            // An unreachable server would not respond to a cancellation either, so on timeout the query is abandoned.
            isSent = true;
            return (AttemptOutcome.Acknowledged, await Once(_connection, text).WaitAsync(plan.AttemptTimeout, time, CancellationToken.None), "");
        }
        catch (Exception e) when (e is OperationCanceledException or TimeoutException)
        {
            CloseSession();
            return (isSent ? AttemptOutcome.Unknown : AttemptOutcome.Failed, [], isSent ? "timed out waiting for a reply from the database server" : "timed out connecting");
        }
        catch (MySqlException refused) when (refused.SqlState is { Length: > 0 } && refused.ErrorCode is
            MySqlErrorCode.OptionPreventsStatement or MySqlErrorCode.AccessDenied or MySqlErrorCode.NoSuchTable)
        {
            // The server rejected the statement, for example because it is read-only, so the write definitely did not
            // happen.
            CloseSession();
            return (AttemptOutcome.Failed, [], $"{refused.Number} {refused.Message}");
        }
        catch (Exception broken)
            when (broken is MySqlException or IOException or SocketException or InvalidOperationException)
        {
            CloseSession();
            return (isSent ? AttemptOutcome.Unknown : AttemptOutcome.Failed, [],
                broken is MySqlException { Number: > 0 } error ? $"{error.Number} {error.Message}" : "the connection to the database server was lost");
        }
    }

    private static async Task<List<string[]>> Once(MySqlConnection connection, string text)
    {
        await using var command = new MySqlCommand(text, connection);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string[]>();
        do
        {
            while (await reader.ReadAsync())
            {
                rows.Add([.. Enumerable.Range(0, reader.FieldCount)
                    .Select(index => Convert.ToString(reader.GetValue(index), CultureInfo.InvariantCulture) ?? "")]);
            }
        }
        while (await reader.NextResultAsync());
        return rows;
    }

    private void CloseSession()
    {
        MariadbWorkload.Close(_connection);
        _connection = null;
    }

    private async Task Pause(TimeSpan pause, CancellationToken cancel)
    {
        if (pause > TimeSpan.Zero && !cancel.IsCancellationRequested)
        {
            await Task.Delay(pause, time, CancellationToken.None);
        }
    }
}
