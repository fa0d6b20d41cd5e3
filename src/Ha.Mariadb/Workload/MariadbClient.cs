using System.Globalization;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;
using Ha.Resources.Workload;
using MySqlConnector;

namespace Ha.Mariadb.Workload;

/// <summary>One MariaDB client of the failover test.</summary>
/// <param name="probe">Detects when the server's port is reachable.</param>
/// <param name="firstTimeout">The initial timeout of a connection attempt.</param>
/// <param name="now">Returns the time since the start of the test.</param>
internal sealed class MariadbClient(
    WorkloadPlan plan, PortProbe probe, TimeSpan firstTimeout, TimeProvider time, Func<TimeSpan> now)
    : IWorkloadClient<ServerAttempt, ServerRead>
{
    // Executable comments: only MariaDB runs the /*M! form, and only MySQL runs the /*!80000 form.
    private const string Position = "/*M! @@global.gtid_binlog_pos */ /*!80000 @@global.gtid_executed */";
    private const string Written = "/*M! @@last_gtid */ /*!80000 @@global.gtid_executed */";

    private MySqlConnection? _connection;

    /// <inheritdoc/>
    public async Task<(ServerAttempt, AttemptOutcome)> Write(int writer, int number, CancellationToken cancel)
    {
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"insert ignore into {MariadbWorkload.TableOf(plan)} values ({writer}, {number}, @@server_id); ")
            + $"select row_count(), @@server_id, if(row_count() > 0, {Written}, {Position})";
        var beganAt = now();
        var (outcome, rows, error) = await Query(text, cancel);
        var answer = rows is [[var made, var server, var gtid], ..]
            ? (IsNew: made != "0", Server: uint.Parse(server, CultureInfo.InvariantCulture), Number: GtidText.NumberOf(gtid))
            : default;
        var attempt = new WorkloadAttempt(writer, number, beganAt, now(), outcome, 0, answer.IsNew, error);
        return (new ServerAttempt(attempt, answer.Server, answer.Number), outcome);
    }

    /// <inheritdoc/>
    public async Task<ServerRead?> Read(CancellationToken cancel)
    {
        var text = $"select @@server_id, {Position}; "
            + $"select writer, max(number) from {MariadbWorkload.TableOf(plan)} where writer > 0 group by writer";
        var beganAt = now();
        if (await Query(text, cancel) is not (AttemptOutcome.Acknowledged, [[var server, var gtid], .. var rows], _))
        {
            return null;
        }

        var highest = ValueMap<int>.Of(
            rows.Select(row => KeyValuePair.Create(row[0], int.Parse(row[1], CultureInfo.InvariantCulture))));
        return new ServerRead(
            new WorkloadRead(beganAt, now(), 0, highest), uint.Parse(server, CultureInfo.InvariantCulture),
            GtidText.NumberOf(gtid));
    }

    /// <inheritdoc/>
    public void Dispose() => CloseSession();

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
}
