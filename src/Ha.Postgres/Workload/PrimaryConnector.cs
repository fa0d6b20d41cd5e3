using System.Net.Sockets;
using Ha.Resources.Workload;
using Npgsql;

namespace Ha.Postgres.Workload;

/// <summary>Connects the failover test's clients to the writable PostgreSQL server. Only one client searches for the
/// primary, and the others then connect to the host that it found. This avoids slowing down the servers, which fork a
/// process even for a connection that they reject.</summary>
/// <param name="connect">The connection settings, without a host.</param>
internal sealed class PrimaryConnector(NpgsqlConnectionStringBuilder connect, WorkloadPlan plan, TimeProvider time)
{
    // A successful search result is reused by other clients for this long.
    private static readonly TimeSpan s_resultLifetime = TimeSpan.FromMilliseconds(20);

    // The initial connection timeout. It is short because the virtual IP may move between the port probe and the
    // connection, and it doubles on each retry in case the server is merely slow.
    private static readonly TimeSpan s_firstTimeout = TimeSpan.FromMilliseconds(200);

    // The retry interval per host. Most hosts are standbys, and polling them faster would slow down their promotion.
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<(string Host, int Port)> _hosts = [.. plan.Host
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Select(text => PortProbe.ParseEndpoint(text, plan.Port))];

    private readonly Lock _gate = new();
    private Task<(string Host, int Port)?>? _search;
    private long _foundAt;
    private readonly PortProbe _probe = new(plan, time);

    /// <summary>Connects to the writable server among the hosts in <see cref="WorkloadPlan.Host"/>. A single host is
    /// used even if it is a standby.</summary>
    /// <exception cref="OperationCanceledException">The time limit expired.</exception>
    /// <exception cref="NpgsqlException">There is only one host, and it rejected the connection.</exception>
    public async Task<NpgsqlConnection> Open(CancellationToken cancel)
    {
        while (true)
        {
            var mine = new TaskCompletionSource<(string Host, int Port)?>(
                TaskCreationOptions.RunContinuationsAsynchronously);
            var looking = StartOrJoinSearch(mine.Task);
            if (looking == mine.Task)
            {
                return await Search(mine, cancel);
            }

            if (await looking.WaitAsync(cancel) is { } host)
            {
                try
                {
                    return await Connect(host, cancel);
                }
                catch (PostgresException turnedAway) when (IsNotAcceptingConnections(turnedAway))
                {
                    Forget(looking);
                }
            }
        }
    }

    /// <summary>Closes a connection on a dedicated thread, because closing can block on an unresponsive
    /// server.</summary>
    public static void Close(NpgsqlConnection connection) => _ = Task.Factory.StartNew(
        connection.Dispose, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static bool IsNotAcceptingConnections(PostgresException turnedAway) =>
        turnedAway.SqlState == PostgresErrorCodes.CannotConnectNow;

    private Task<(string Host, int Port)?> StartOrJoinSearch(Task<(string Host, int Port)?> mine)
    {
        lock (_gate)
        {
            var isKnown = _search is { IsCompleted: false }
                || (_search is { Result: not null } && time.GetElapsedTime(_foundAt) < s_resultLifetime);
            return isKnown ? _search! : _search = mine;
        }
    }

    private void Forget(Task<(string Host, int Port)?> looking)
    {
        lock (_gate)
        {
            _search = _search == looking ? null : _search;
        }
    }

    // Always signals the waiting clients, even on failure, so that another client takes over the search.
    private async Task<NpgsqlConnection> Search(
        TaskCompletionSource<(string Host, int Port)?> result, CancellationToken cancel)
    {
        (string Host, int Port)? place = null;
        try
        {
            var (connection, host) = _hosts is [var only]
                ? (await ConnectToOnlyHost(only, cancel), only)
                : await ConnectToPrimary(cancel);
            place = host;
            return connection;
        }
        finally
        {
            lock (_gate)
            {
                _foundAt = time.GetTimestamp();
                result.SetResult(place);
            }
        }
    }

    private async Task<(NpgsqlConnection Connection, (string Host, int Port) Host)> ConnectToPrimary(
        CancellationToken cancel)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var looking = _hosts.Select(host => WaitUntilPrimary(host, end.Token)).ToList();
        (NpgsqlConnection, (string, int))? found = null;
        while (looking.Count > 0)
        {
            var first = await Task.WhenAny(looking);
            looking.Remove(first);
            if (await first is not var (connection, host))
            {
                continue;
            }

            if (found is null)
            {
                found = (connection, host);
                await end.CancelAsync();
            }
            else
            {
                Close(connection);
            }
        }

        return found ?? throw new OperationCanceledException(cancel);
    }

    // Returns a connection to the host once it accepts writes, or null if canceled, such as when another host was found
    // first.
    private async Task<(NpgsqlConnection Connection, (string Host, int Port) Host)?> WaitUntilPrimary(
        (string Host, int Port) host, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            NpgsqlConnection? connection = null;
            try
            {
                await _probe.WaitUntilOpen(host, cancel);
                connection = await Connect(host, cancel);
                await using var command = new NpgsqlCommand("select not pg_is_in_recovery()", connection);
                var answer = await command.ExecuteScalarAsync(CancellationToken.None).WaitAsync(cancel);
                if (answer is true)
                {
                    return (connection, host);
                }

                Close(connection);
                await Task.Delay(s_retryInterval, time, cancel);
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
                await Pause(s_retryInterval, cancel);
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

    private async Task<NpgsqlConnection> ConnectToOnlyHost((string Host, int Port) host, CancellationToken cancel)
    {
        for (var limit = s_firstTimeout; ; limit *= 2)
        {
            await _probe.WaitUntilOpen(host, cancel);
            using var deadline = new CancellationTokenSource(limit, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
            try
            {
                return await Connect(host, either.Token);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested
                && e is OperationCanceledException or NpgsqlException { InnerException: OperationCanceledException })
            {
                // Retry, because the virtual IP may have moved. Npgsql wraps a cancellation during the TLS handshake in
                // an NpgsqlException.
            }
            catch (PostgresException turnedAway) when (IsNotAcceptingConnections(turnedAway))
            {
                await Task.Delay(s_retryInterval, time, cancel);
            }
        }
    }

    private async Task<NpgsqlConnection> Connect((string Host, int Port) host, CancellationToken cancel)
    {
        var builder = new NpgsqlConnectionStringBuilder(
            connect.ConnectionString) { Host = host.Host, Port = host.Port };
        var connection = new NpgsqlConnection(builder.ConnectionString);
        var isOpen = false;
        try
        {
            await connection.OpenAsync(cancel);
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

    private async Task Pause(TimeSpan pause, CancellationToken cancel)
    {
        try
        {
            await Task.Delay(pause, time, cancel);
        }
        catch (OperationCanceledException)
        {
            // The search has ended, usually because another host was found to be the primary.
        }
    }
}
