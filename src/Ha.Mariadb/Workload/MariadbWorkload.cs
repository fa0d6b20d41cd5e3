using System.Globalization;
using Ha.Resources.Database.Workload;
using MySqlConnector;

namespace Ha.Mariadb.Workload;

/// <summary>A run against MariaDB or MySQL: makes the table, runs the clients, reads what is there.</summary>
public static class MariadbWorkload
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_firstPatience = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromSeconds(2);

    /// <inheritdoc cref="WorkloadRunner"/>
    /// <exception cref="MySqlException">No server could be reached at the beginning, or none accepted writes within the
    /// time after the end.</exception>
    public static async Task<WorkloadHistory> Run(
        WorkloadPlan plan, Func<CancellationToken, Task> during, TimeProvider time, CancellationToken cancel)
    {
        var knock = new WorkloadKnock(plan, time);
        await Settled(
            plan,
            $"create database if not exists `{plan.Database}`; drop table if exists {TableOf(plan)}; create table {TableOf(plan)} "
            + "(writer int, number int, server int unsigned, primary key (writer, number)) engine = InnoDB",
            TimeSpan.Zero, time).ConfigureAwait(false);
        var patience = await Measure(plan, knock, time).ConfigureAwait(false);
        using var limit = new CancellationTokenSource(plan.Length, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancel);
        var began = time.GetTimestamp();
        var clients = Enumerable.Range(0, plan.Writers + plan.Readers)
            .Select(_ => new MariadbClient(plan, knock, patience, time, began)).ToList();
        var writing = clients.Take(plan.Writers).Select((client, index) => client.Write(index + 1, end.Token)).ToList();
        var reading = clients.Skip(plan.Writers).Select(client => client.Read(end.Token)).ToList();
        await during(end.Token).ConfigureAwait(false);
        var attempts = (await Task.WhenAll(writing).ConfigureAwait(false)).SelectMany(each => each).ToList();
        var reads = (await Task.WhenAll(reading).ConfigureAwait(false)).SelectMany(each => each).ToList();
        var length = time.GetElapsedTime(began);
        clients.ForEach(client => client.Dispose());

        // Only a primary that commits shows what is really there.
        await Settled(plan, $"replace into {TableOf(plan)} values (0, 0, 0)", plan.SettleTimeout, time).ConfigureAwait(false);
        var rows = await Tried(
            plan, (connection, _) => Rows(plan, connection), plan.SettleTimeout, plan.SettleTimeout,
                time).ConfigureAwait(false);
        return ServerTimelines.History(attempts, reads, rows, length);
    }

    /// <summary>Takes the table away.</summary>
    /// <param name="plan">What the run did.</param>
    /// <param name="time">The clock.</param>
    public static Task Clean(WorkloadPlan plan, TimeProvider time) => Settled(
        plan, $"drop table if exists {TableOf(plan)}", TimeSpan.Zero, time);

    /// <summary>The table, with its database.</summary>
    internal static string TableOf(WorkloadPlan plan) => $"`{plan.Database.Replace("`", "``", StringComparison.Ordinal)}`.{plan.Table}";

    /// <summary>Connects to the server that accepts writes: where the plan names one host, to that.</summary>
    /// <remarks>It knocks only where nobody answered: a server counts who comes and says nothing, and turns his host
    /// away in the end.</remarks>
    /// <exception cref="OperationCanceledException">Its time was over.</exception>
    /// <exception cref="MySqlException">It was reached, and does not know this user.</exception>
    internal static async Task<MySqlConnection> Open(
        WorkloadPlan plan, WorkloadKnock knock, TimeSpan firstPatience, CancellationToken cancel)
    {
        var hosts = plan.Host.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(text => WorkloadKnock.PlaceOf(text, plan.Port)).ToList();
        var limit = firstPatience;
        for (var index = 0; ; index = (index + 1) % hosts.Count)
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            patience.CancelAfter(limit);
            var connection = new MySqlConnection(WordsOf(plan, hosts[index]));
            var isOpen = false;
            try
            {
                await connection.OpenAsync(patience.Token).WaitAsync(patience.Token).ConfigureAwait(false);
                isOpen = hosts.Count == 1
                    || !await IsReadOnly(connection).WaitAsync(patience.Token).ConfigureAwait(false);
                if (isOpen)
                {
                    return connection;
                }
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                // The address is nobody's now, or moved while it was asked for; or the server is slow.
                limit = limit < s_longestPatience ? limit * 2 : limit;
                await (hosts.Count == 1 ? knock.At(hosts[0], cancel) : Task.CompletedTask).ConfigureAwait(false);
            }
            catch (MySqlException e)
                when (!cancel.IsCancellationRequested && e.ErrorCode != MySqlErrorCode.AccessDenied)
            {
                limit = firstPatience;
                await Task.Delay(plan.ReconnectDelay, TimeProvider.System, cancel).ConfigureAwait(false);
            }
            finally
            {
                Close(isOpen ? null : connection);
            }
        }
    }

    /// <summary>Closes a connection: that may wait for a server that does not answer, so on a thread that nobody else
    /// needs.</summary>
    internal static void Close(MySqlConnection? connection) => _ = connection is null ? Task.CompletedTask
        : Task.Factory.StartNew(
            connection.Dispose, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    // How long a client waits for a connection before it tries another: as long as it takes when all connect at once.
    // With TLS that is work, and who gives up too soon only adds to it.
    private static async Task<TimeSpan> Measure(WorkloadPlan plan, WorkloadKnock knock, TimeProvider time)
    {
        if (plan.Host.Contains(',', StringComparison.Ordinal))
        {
            return s_firstPatience;
        }

        using var patience = new CancellationTokenSource(s_patience, time);
        try
        {
            // A knock that has never had an answer takes the way for a long one, and asks only once a second.
            await knock.At(WorkloadKnock.PlaceOf(plan.Host.Trim(), plan.Port), patience.Token).ConfigureAwait(false);
            var began = time.GetTimestamp();
            Close(await Open(plan, knock, s_longestPatience, patience.Token).ConfigureAwait(false));
            var all = time.GetElapsedTime(began) * (plan.Writers + plan.Readers);
            return all < s_firstPatience ? s_firstPatience : all > s_longestPatience ? s_longestPatience : all;
        }
        catch (OperationCanceledException)
        {
            return s_longestPatience;
        }
    }

    private static async Task<bool> IsReadOnly(MySqlConnection connection)
    {
        await using var command = new MySqlCommand("select @@global.read_only", connection);
        return Convert.ToString(await command.ExecuteScalarAsync().ConfigureAwait(false), CultureInfo.InvariantCulture) is not ("0" or "OFF");
    }

    // A timeout of the library's own would end by KILL QUERY, which lets a commit through that waits for its copy.
    private static string WordsOf(WorkloadPlan plan, (string Host, int Port) host) => new MySqlConnectionStringBuilder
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
        await using var reader = await command.ExecuteReaderAsync().ConfigureAwait(false);
        var rows = new List<ServerRow>();
        while (await reader.ReadAsync().ConfigureAwait(false))
        {
            rows.Add(new ServerRow(reader.GetInt32(0), reader.GetInt32(1), reader.GetUInt32(2)));
        }

        return rows;
    }

    private static Task Settled(
        WorkloadPlan plan, string text, TimeSpan limit, TimeProvider time) => Tried(
        plan,
        async (connection, _) =>
        {
            await using var command = new MySqlCommand(text, connection);
            return await command.ExecuteNonQueryAsync().ConfigureAwait(false);
        },
        s_patience, limit, time);

    // A server may go away while it answers, or stand still.
    private static async Task<T> Tried<T>(
        WorkloadPlan plan, Func<MySqlConnection, CancellationToken, Task<T>> act, TimeSpan each,
        TimeSpan limit, TimeProvider time)
    {
        var began = time.GetTimestamp();
        var knock = new WorkloadKnock(plan, time);

        // No gap is measured here: there is a hurry only where other hosts wait for their turn.
        var firstPatience = plan.Host.Contains(',', StringComparison.Ordinal) ? s_firstPatience : s_longestPatience;
        while (true)
        {
            using var patience = new CancellationTokenSource(each, time);
            MySqlConnection? connection = null;
            try
            {
                connection = await Open(plan, knock, firstPatience, patience.Token).ConfigureAwait(false);
                return await act(connection, patience.Token).WaitAsync(patience.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is MySqlException or OperationCanceledException or IOException
                && time.GetElapsedTime(began) < limit)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), time, CancellationToken.None).ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                throw new IOException("nobody there takes a write in time", e);
            }
            finally
            {
                Close(connection);
            }
        }
    }
}
