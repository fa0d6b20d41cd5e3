using System.Globalization;
using Ha.Resources.Workload;
using MySqlConnector;

namespace Ha.Mariadb.Workload;

/// <summary>The <c>ha test failover</c> workload for MariaDB and MySQL: creates the test table, runs the clients, and
/// reads back the final rows.</summary>
public static class MariadbWorkload
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_firstTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_maxTimeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="WorkloadRunner"/>
    /// <exception cref="MySqlException">No server was reachable at the start, or none accepted writes within the settle
    /// timeout after the end.</exception>
    public static async Task<WorkloadHistory> Run(
        WorkloadPlan plan, Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel)
    {
        var probe = new PortProbe(plan, time);

        // An unreachable address is reported soon, but a loaded primary gets more time to create the table.
        await ExecuteWithRetry(plan, "select 1", s_timeout * 2, TimeSpan.Zero, time);
        await ExecuteWithRetry(
            plan,
            $"create database if not exists `{plan.Database}`; drop table if exists {TableOf(plan)}; create table {TableOf(plan)} "
            + "(writer int, number int, server int unsigned, primary key (writer, number)) engine = InnoDB",
            WorkloadPlan.PrepareTimeout, s_timeout, time);
        var connectTimeout = await MeasureConnectTimeout(plan, probe, time);
        var (attempts, reads, length) = await WorkloadRun.Clients(
            plan, now => new MariadbClient(plan, probe, connectTimeout, time, now), during, time, cancel);

        // Commit one write first, so that the final rows are read from a working primary.
        await ExecuteWithRetry(plan, $"replace into {TableOf(plan)} values (0, 0, 0)", s_timeout, plan.SettleTimeout, time);
        var rows = await WithRetry(
            plan, connection => Rows(plan, connection), plan.SettleTimeout, plan.SettleTimeout, time);
        return ServerTimelines.History([.. attempts.SelectMany(each => each)], reads, rows, length);
    }

    /// <summary>Drops the test table.</summary>
    public static Task Clean(WorkloadPlan plan, TimeProvider time) => ExecuteWithRetry(
        plan, $"drop table if exists {TableOf(plan)}", s_timeout, TimeSpan.Zero, time);

    /// <summary>Returns the test table's name, qualified with its database.</summary>
    internal static string TableOf(WorkloadPlan plan) => $"`{plan.Database.Replace("`", "``", StringComparison.Ordinal)}`.{plan.Table}";

    /// <summary>Connects to the writable server among the hosts in <see cref="WorkloadPlan.Host"/>. A single host is
    /// used even if it is read-only.</summary>
    /// <remarks>The port is probed only after a connection attempt has timed out, because the server counts connections
    /// without a handshake and eventually blocks the client's host.</remarks>
    /// <exception cref="OperationCanceledException">The time limit expired.</exception>
    /// <exception cref="MySqlException">The server rejected the login.</exception>
    internal static async Task<MySqlConnection> Open(
        WorkloadPlan plan, PortProbe probe, TimeSpan firstTimeout, CancellationToken cancel)
    {
        var hosts = plan.Host.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(text => PortProbe.ParseEndpoint(text, plan.Port)).ToList();
        var limit = firstTimeout;
        for (var index = 0; ; index = (index + 1) % hosts.Count)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            deadline.CancelAfter(limit);
            var connection = new MySqlConnection(ConnectionStringOf(plan, hosts[index]));
            var isOpen = false;
            try
            {
                await connection.OpenAsync(deadline.Token).WaitAsync(deadline.Token);
                isOpen = hosts.Count == 1
                    || !await IsReadOnly(connection).WaitAsync(deadline.Token);
                if (isOpen)
                {
                    return connection;
                }
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // Timed out: no node holds the virtual IP, the IP moved during the attempt, or the server is slow.
                limit = limit < s_maxTimeout ? limit * 2 : limit;
                await (hosts.Count == 1 ? probe.WaitUntilOpen(hosts[0], cancel) : Task.CompletedTask);
            }
            catch (MySqlException e)
                when (!cancel.IsCancellationRequested && e.ErrorCode != MySqlErrorCode.AccessDenied)
            {
                limit = firstTimeout;
                await Task.Delay(plan.ReconnectDelay, TimeProvider.System, cancel);
            }
            finally
            {
                Close(isOpen ? null : connection);
            }
        }
    }

    /// <summary>Closes a connection on a dedicated thread, because closing can block on an unresponsive
    /// server.</summary>
    internal static void Close(MySqlConnection? connection) => _ = connection is null ? Task.CompletedTask
        : Task.Factory.StartNew(
            connection.Dispose, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // Estimates the connection timeout as the time needed when all clients connect at once. TLS handshakes are
    // expensive, and clients that retry too early only add load.
    private static async Task<TimeSpan> MeasureConnectTimeout(WorkloadPlan plan, PortProbe probe, TimeProvider time)
    {
        if (plan.Host.Contains(',', StringComparison.Ordinal))
        {
            return s_firstTimeout;
        }

        using var deadline = new CancellationTokenSource(s_timeout, time);
        try
        {
            // Probe the port once now. Until its first success, PortProbe assumes a slow network and backs off to one
            // attempt per second.
            await probe.WaitUntilOpen(PortProbe.ParseEndpoint(plan.Host.Trim(), plan.Port), deadline.Token);
            var began = time.GetTimestamp();
            Close(await Open(plan, probe, s_maxTimeout, deadline.Token));
            var all = time.GetElapsedTime(began) * (plan.Writers + plan.Readers);
            return all < s_firstTimeout ? s_firstTimeout : all > s_maxTimeout ? s_maxTimeout : all;
        }
        catch (OperationCanceledException)
        {
            return s_maxTimeout;
        }
    }

    private static async Task<bool> IsReadOnly(MySqlConnection connection)
    {
        await using var command = new MySqlCommand("select @@global.read_only", connection);
        return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture) is not ("0" or "OFF");
    }

    // The command timeout is disabled because MySqlConnector enforces it with KILL QUERY, which would let a commit
    // succeed without a replica's acknowledgment.
    private static string ConnectionStringOf(WorkloadPlan plan, (string Host, int Port) host) =>
        new MySqlConnectionStringBuilder
    {
        Server = host.Host,
        Port = (uint)host.Port,
        UserID = plan.User,
        Password = plan.Password,
        Pooling = false,
        AutoEnlist = false,
        ConnectionTimeout = 10,
        DefaultCommandTimeout = 0,
        CancellationTimeout = -1,
        SslMode = MySqlSslMode.Preferred,
        AllowPublicKeyRetrieval = true,
    }.ConnectionString;

    private static async Task<IReadOnlyList<ServerRow>> Rows(WorkloadPlan plan, MySqlConnection connection)
    {
        await using var command = new MySqlCommand($"select writer, number, server from {TableOf(plan)} where writer > 0", connection);
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<ServerRow>();
        while (await reader.ReadAsync())
        {
            rows.Add(new ServerRow(reader.GetInt32(0), reader.GetInt32(1), reader.GetUInt32(2)));
        }

        return rows;
    }

    private static Task ExecuteWithRetry(
        WorkloadPlan plan, string text, TimeSpan each, TimeSpan limit, TimeProvider time) => WithRetry(
        plan,
        async connection =>
        {
            await using var command = new MySqlCommand(text, connection);
            return await command.ExecuteNonQueryAsync(CancellationToken.None);
        },
        each, limit, time);

    private static Task<T> WithRetry<T>(
        WorkloadPlan plan, Func<MySqlConnection, Task<T>> act, TimeSpan each, TimeSpan limit, TimeProvider time)
    {
        var probe = new PortProbe(plan, time);

        // Downtime is not being measured here, so a short connection timeout is needed only if there are other hosts to
        // try.
        var firstTimeout = plan.Host.Contains(',', StringComparison.Ordinal) ? s_firstTimeout : s_maxTimeout;
        return WorkloadRun.Retry(
            Once, e => e is MySqlException or IOException,
            e => new IOException("no server accepted a write before the timeout", e), each, limit, time);

        async Task<T> Once(CancellationToken deadline)
        {
            var connection = await Open(plan, probe, firstTimeout, deadline);
            try
            {
                return await act(connection).WaitAsync(deadline);
            }
            finally
            {
                Close(connection);
            }
        }
    }
}
