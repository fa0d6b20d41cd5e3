using System.Net.Sockets;
using Ha.Resources.Database.Workload;
using Npgsql;

namespace Ha.Postgres.Workload;

/// <summary>The way of clients to the server that accepts writes. A server begins a process for everybody who comes,
/// also for whom it turns away, and takes longer to end or to start for it: so one client looks for all, and the others
/// go where it was let in.</summary>
/// <param name="connect">How to connect, without a host.</param>
/// <param name="plan">What the run does.</param>
/// <param name="time">The clock of the run.</param>
internal sealed class WorkloadDoor(NpgsqlConnectionStringBuilder connect, WorkloadPlan plan, TimeProvider time)
{
    // Who comes so soon after another was let in need not look.
    private static readonly TimeSpan s_openFor = TimeSpan.FromMilliseconds(20);

    // The address may move between the knock and the connection, which then is asked for where nobody is. Doubled each
    // time, for servers that are only slow.
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromMilliseconds(200);

    // Of several hosts most are standbys: they are not asked so often that it would slow their promotion down.
    private static readonly TimeSpan s_askInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<(string Host, int Port)> _hosts = [.. plan.Host
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Select(text => WorkloadKnock.PlaceOf(text, plan.Port))];

    private readonly Lock _gate = new();
    private Task<(string Host, int Port)?>? _looking;
    private long _foundAt;
    private readonly WorkloadKnock _knock = new(plan, time);

    /// <summary>Opens a connection to the server that accepts writes: where the plan names one host, to that.</summary>
    /// <param name="cancel">Ends the looking.</param>
    /// <exception cref="OperationCanceledException">Its time was over.</exception>
    /// <exception cref="NpgsqlException">The one host was reached, and did not let us in.</exception>
    public async Task<NpgsqlConnection> Open(CancellationToken cancel)
    {
        while (true)
        {
            var mine = new TaskCompletionSource<(string Host, int Port)?>(
                TaskCreationOptions.RunContinuationsAsynchronously);
            var looking = LookOrFollow(mine.Task);
            if (looking == mine.Task)
            {
                return await Look(mine, cancel).ConfigureAwait(false);
            }

            if (await looking.WaitAsync(cancel).ConfigureAwait(false) is { } host)
            {
                try
                {
                    return await Enter(host, cancel).ConfigureAwait(false);
                }
                catch (PostgresException turnedAway) when (IsClosed(turnedAway))
                {
                    Forget(looking);
                }
            }
        }
    }

    /// <summary>Closes a connection: that may wait for a server that does not answer, so on a thread that nobody else
    /// needs.</summary>
    public static void Close(NpgsqlConnection connection) => _ = Task.Factory.StartNew(
        connection.Dispose, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static bool IsClosed(PostgresException turnedAway) =>
        turnedAway.SqlState == PostgresErrorCodes.CannotConnectNow;

    private Task<(string Host, int Port)?> LookOrFollow(Task<(string Host, int Port)?> mine)
    {
        lock (_gate)
        {
            var isKnown = _looking is { IsCompleted: false }
                || (_looking is { Result: not null } && time.GetElapsedTime(_foundAt) < s_openFor);
            return isKnown ? _looking! : _looking = mine;
        }
    }

    private void Forget(Task<(string Host, int Port)?> looking)
    {
        lock (_gate)
        {
            _looking = _looking == looking ? null : _looking;
        }
    }

    // Whoever waits for this client is told in any case: another looks when it gave up.
    private async Task<NpgsqlConnection> Look(
        TaskCompletionSource<(string Host, int Port)?> told, CancellationToken cancel)
    {
        (string Host, int Port)? place = null;
        try
        {
            var (connection, host) = _hosts is [var only]
                ? (await EnterOnly(only, cancel).ConfigureAwait(false), only)
                : await EnterPrimary(cancel).ConfigureAwait(false);
            place = host;
            return connection;
        }
        finally
        {
            lock (_gate)
            {
                _foundAt = time.GetTimestamp();
                told.SetResult(place);
            }
        }
    }

    private async Task<(NpgsqlConnection Connection, (string Host, int Port) Host)> EnterPrimary(
        CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var looking = _hosts.Select(host => Primary(host, end.Token)).ToList();
        (NpgsqlConnection, (string, int))? found = null;
        while (looking.Count > 0)
        {
            var first = await Task.WhenAny(looking).ConfigureAwait(false);
            looking.Remove(first);
            if (await first.ConfigureAwait(false) is not var (connection, host))
            {
                continue;
            }

            if (found is null)
            {
                found = (connection, host);
                await end.CancelAsync().ConfigureAwait(false);
            }
            else
            {
                Close(connection);
            }
        }

        return found ?? throw new OperationCanceledException(cancel);
    }

    // A connection to a host once it accepts writes; null when another was found before.
    private async Task<(NpgsqlConnection Connection, (string Host, int Port) Host)?> Primary(
        (string Host, int Port) host, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            NpgsqlConnection? connection = null;
            try
            {
                await _knock.At(host, cancel).ConfigureAwait(false);
                connection = await Enter(host, cancel).ConfigureAwait(false);
                await using var command = new NpgsqlCommand("select not pg_is_in_recovery()", connection);
                var answer = await command.ExecuteScalarAsync(CancellationToken.None).WaitAsync(cancel)
                    .ConfigureAwait(false);
                if (answer is true)
                {
                    return (connection, host);
                }

                Close(connection);
                await Task.Delay(s_askInterval, time, cancel).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                CloseAny(connection);
                return null;
            }
            catch (Exception e) when (e is NpgsqlException or IOException or SocketException
                or InvalidOperationException)
            {
                CloseAny(connection);
                await Quiet(s_askInterval, cancel).ConfigureAwait(false);
            }
        }

        return null;
    }

    private static void CloseAny(NpgsqlConnection? connection)
    {
        if (connection is not null)
        {
            Close(connection);
        }
    }

    private async Task<NpgsqlConnection> EnterOnly((string Host, int Port) host, CancellationToken cancel)
    {
        for (var limit = s_firstPatience; ; limit *= 2)
        {
            await _knock.At(host, cancel).ConfigureAwait(false);
            using var patience = new CancellationTokenSource(limit, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, patience.Token);
            try
            {
                return await Enter(host, either.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested
                && e is OperationCanceledException or NpgsqlException { InnerException: OperationCanceledException })
            {
                // Once more, where it is now. The library wraps a cancellation that falls into the TLS handshake.
            }
            catch (PostgresException turnedAway) when (IsClosed(turnedAway))
            {
                await Task.Delay(s_askInterval, time, cancel).ConfigureAwait(false);
            }
        }
    }

    private async Task<NpgsqlConnection> Enter((string Host, int Port) host, CancellationToken cancel)
    {
        var words = new NpgsqlConnectionStringBuilder(connect.ConnectionString) { Host = host.Host, Port = host.Port };
        var connection = new NpgsqlConnection(words.ConnectionString);
        var isOpen = false;
        try
        {
            await connection.OpenAsync(cancel).ConfigureAwait(false);
            isOpen = true;
            return connection;
        }
        finally
        {
            if (!isOpen)
            {
                Close(connection);
            }
        }
    }

    private async Task Quiet(TimeSpan pause, CancellationToken cancel)
    {
        try
        {
            await Task.Delay(pause, time, cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Another was found.
        }
    }
}
