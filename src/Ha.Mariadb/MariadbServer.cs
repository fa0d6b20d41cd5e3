using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Ha.Resources.Agents;
using Ha.Resources.Database;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;
using MySqlConnector;

namespace Ha.Mariadb;

/// <summary>The local MariaDB or MySQL server: its settings, process, data directory and SQL connection, and the basic
/// operations on them.</summary>
internal sealed class MariadbServer : IDisposable
{
    private static readonly TimeSpan s_quickTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(2);
    private static readonly string s_boot = BootOf();

    // A replication thread that is not blocked stops within this time.
    private static readonly TimeSpan s_slowStopDelay = TimeSpan.FromMilliseconds(15);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private MariadbSession? _session;
    private long _polledAt;

    public MariadbServer(
        MariadbSettings settings, ServerAccount account, InstanceFacts facts, TimeProvider time, Action<string> log)
    {
        (Account, Facts, Time, Log) = (account, facts, time, log);
        Process = new ServerProcess(settings.Data, account, MariadbPrograms.ProcessNames);
        Promise = new StandbyPromise(time);
        Lineage = new LineageAttributes(this);
        UpdateSettings(settings);
        _polledAt = time.GetTimestamp();
    }

    public MariadbSettings Settings { get; private set; }

    public ServerAccount Account { get; }

    public InstanceFacts Facts { get; }

    public TimeProvider Time { get; }

    public Action<string> Log { get; }

    public MariadbDataDirectory DataDirectory { get; private set; }

    public MariadbPrograms Programs { get; private set; }

    public ServerProcess Process { get; }

    public LineageAttributes Lineage { get; }

    /// <summary>Tracks how long this replica must stay disconnected from the old primary after it has reported its
    /// position for a promotion.</summary>
    public StandbyPromise Promise { get; }

    /// <summary>True while the server must stay disconnected from the old primary, because it has reported its position
    /// for a promotion (see <see cref="StandbyPromise"/>).</summary>
    public bool MustStayDetached => Promise.IsInEffect(PromotionId);

    /// <summary>The most recently queried status, or null if the server has not responded since it was last
    /// stopped.</summary>
    public MariadbStatus? LastStatus { get; private set; }

    /// <summary>The time since the server last responded to a status query.</summary>
    public TimeSpan SinceLastReply => Time.GetElapsedTime(_polledAt);

    /// <summary>The reason why the most recent failed request to the server failed.</summary>
    public string LastError { get; private set; } = "the server does not answer";

    // Identifies the current promotion. It changes even if the same node is promoted again.
    private string? PromotionId => Facts.Record is { } record
        ? string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}") : null;

    /// <summary>Identifies the current run of the server by boot ID, PID and process start time.</summary>
    public string RunId => string.Create(CultureInfo.InvariantCulture, $"{s_boot}.{Process.Id}.{ProcessStat.Find(Process.Id)?.StartedAt}");

    /// <summary>True if the data contains every row that this server ever acknowledged. It is false after an exit that
    /// may have lost received but unapplied transactions.</summary>
    public bool IsComplete => DataDirectory.Marker is { } marker
        && (marker.Run == MariadbMarker.Clean || (Process.IsAlive() && marker.Run == RunId));

    /// <summary>Switches to new settings, which must have the same data directory and account.</summary>
    [MemberNotNull(nameof(Settings), nameof(DataDirectory), nameof(Programs))]
    public void UpdateSettings(MariadbSettings settings)
    {
        if (Settings != settings || DataDirectory is null || Programs is null)
        {
            Settings = settings;
            DataDirectory = new MariadbDataDirectory(settings, Account, Facts.Cluster.Self);
            Programs = new MariadbPrograms(settings, Account, DataDirectory, Facts.Cluster.Self);
        }
    }

    /// <summary>Queries the server's status. Returns null if the query fails.</summary>
    public async Task<MariadbStatus?> QueryStatus(CancellationToken cancel)
    {
        if (await WithSession(session => session.QueryStatus(cancel), cancel) is not { } status)
        {
            return null;
        }

        (LastStatus, _polledAt) = (status, Time.GetTimestamp());
        return status;
    }

    /// <summary>Executes SQL that is built for the running server's dialect.</summary>
    /// <returns>An error message, or empty on success. After a timeout, the statement may still take effect.</returns>
    public async Task<string> Execute(Func<ServerDialect, string> text, TimeSpan timeout, CancellationToken cancel)
    {
        var isDone = await WithSession(
            async session =>
            {
                await session.Execute(text(session.Dialect), timeout, cancel);
                return "";
            },
            cancel);
        return isDone ?? LastError;
    }

    /// <summary>Executes dialect-specific SQL that normally takes milliseconds, with a short timeout.</summary>
    public Task<string> Execute(Func<ServerDialect, string> text, CancellationToken cancel) =>
        Execute(text, s_quickTimeout, cancel);

    /// <summary>Executes SQL that is the same for MariaDB and MySQL, with a short timeout.</summary>
    public Task<string> Execute(string text, CancellationToken cancel) => Execute(_ => text, cancel);

    /// <summary>Runs a query that returns a single value. Returns null if the query fails.</summary>
    public Task<string?> QueryText(string text, TimeSpan timeout, CancellationToken cancel) =>
        WithSession<string>(async session => await session.QueryText(text, timeout, cancel), cancel);

    /// <summary>Runs a query and returns the first column of every row, or null if the query fails.</summary>
    public Task<IReadOnlyList<string>?> QueryColumn(string text, CancellationToken cancel) =>
        WithSession(session => session.QueryColumn(text, cancel), cancel);

    /// <summary>Kills all client connections except those of this agent and of replicas. A replica that is killed while
    /// sending its start position would reconnect and start from an arbitrary position.</summary>
    /// <param name="spared">An SQL condition on the process list that selects further connections to keep.</param>
    /// <returns>False if a client may still be connected.</returns>
    public async Task<bool> DisconnectClients(CancellationToken cancel, string spared = "false")
    {
        var clients = await QueryColumn(
            $"select id from information_schema.processlist where id <> connection_id() and ({spared}) is not true and command not in "
            + "('Binlog Dump', 'Binlog Dump GTID', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker') and user not in ('system user', "
            + $"'event_scheduler', 'unauthenticated user', {MariadbSession.Quoted(Settings.ReplicationUser)})",
            cancel);
        var areGone = clients is not null;
        foreach (var id in clients ?? [])
        {
            areGone &= (await Execute($"kill connection {id}", cancel)).Length == 0
                || await QueryColumn($"select id from information_schema.processlist where id = {id}", cancel) is [];
        }

        return areGone;
    }

    /// <summary>Closes the connection and discards the cached status, because the server has exited or is being
    /// restarted.</summary>
    public void ClearStatus()
    {
        CloseSession();
        (LastStatus, _polledAt) = (null, Time.GetTimestamp());
    }

    /// <summary>Returns this node's replication position for a promotion poll. Returns null if the position is unknown
    /// or unreliable, such as when acknowledged rows may be missing.</summary>
    public async Task<DataReport?> GetDataReport(CancellationToken cancel)
    {
        var self = Facts.Cluster.Self;
        var (kind, marker) = (DataDirectory.Kind, DataDirectory.Marker);
        if (kind is DataKind.None or DataKind.Fresh)
        {
            return new DataReport(self, 0, default, IsAtRest: true);
        }

        var identity = marker?.Identity ?? DataDirectory.OwnIdentity;
        if (!Process.IsAlive())
        {
            return marker is { Run: MariadbMarker.Clean, Gtid.Length: > 0 }
                ? new DataReport(self, identity, new WalPosition(marker.Era, GtidText.NumberOf(marker.Gtid)),
                    IsAtRest: true) : null;
        }

        if (await QueryStatus(cancel) is not { } status)
        {
            return null;
        }

        if (marker is not null && !IsComplete)
        {
            LastError = "the server ended with rows that it had acknowledged and not applied; a primary must give them to it again";
            return null;
        }

        if (Lineage.ErrantTransactionsError(status) is { Length: > 0 } errant)
        {
            LastError = errant;
            return null;
        }

        return new DataReport(
            self, identity, new WalPosition(marker?.Era ?? 0, status.Number),
                IsAtRest: status is { IsReadOnly: true, IsWaiting: false });
    }

    /// <summary>Disconnects a running replica from its primary, so that it receives and acknowledges nothing more. The
    /// SQL thread keeps running, because stopping it would discard the relay log.</summary>
    /// <returns>False if the replica may still be receiving.</returns>
    public async Task<bool> Detach(CancellationToken cancel)
    {
        if (!Process.IsAlive())
        {
            return true;
        }

        Promise.Give(PromotionId);
        return (await Execute(sql => $"set global {sql.SemiSyncReplica} = 0", cancel)).Length == 0
            && (await StopReceiving(cancel)).Length == 0;
    }

    /// <summary>Stops the I/O thread and waits for it to exit. Before it exits, MariaDB's I/O thread connects to the
    /// primary again to end its session there. That connection is aborted, because it would wait a second for an
    /// unreachable host.</summary>
    /// <returns>An error message if the thread may still be running, otherwise empty.</returns>
    public async Task<string> StopReceiving(CancellationToken cancel)
    {
        var stopping = Execute(sql => $"stop {sql.Replica} io_thread", cancel);
        while (await IsSlow(stopping) && IPAddress.TryParse(LastStatus?.Source?.Host, out var primary))
        {
            ServerConnections.Abort(Process.Id, new IPEndPoint(primary, Settings.Port));
        }

        return await stopping;
    }

    /// <summary>Stops the SQL threads. Call <see cref="WaitUntilApplied"/> first, because unapplied transactions are
    /// discarded.</summary>
    /// <returns>An error message if the threads may still be running, otherwise empty.</returns>
    public async Task<string> StopApplying(CancellationToken cancel)
    {
        var stopping = Execute(sql => $"stop {sql.Replica}", cancel);
        while (LastStatus?.Dialect.IdleWorkersSql is { } text && await IsSlow(stopping))
        {
            try
            {
                // Killing one applier worker makes all of them stop and roll back the partly received transaction,
                // which was never acknowledged.
                using var side = await MariadbSession.Open(Settings, Account);
                if (await side.QueryColumn(text, cancel) is [var id, ..])
                {
                    await side.Execute($"kill connection {id}", s_quickTimeout, cancel);
                }
            }
            catch (Exception e) when (IsExpected(e))
            {
                // Either the worker has already exited, or the pending stop statement will report the error.
            }
        }

        return await stopping;
    }

    /// <summary>Waits until the server has applied all received transactions.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> WaitUntilApplied(TimeSpan limit, CancellationToken cancel)
    {
        if (await QueryStatus(cancel) is not { } status)
        {
            return LastError;
        }

        if (status.Source is not { Received.Length: > 0 } source
            || GtidText.NumberOf(GtidText.Merge(source.Received, status.Applied)) <= GtidText.NumberOf(status.Applied))
        {
            return "";
        }

        if (source.Applying != "Yes")
        {
            return $"the server does not apply what it has received: {source.ApplyError.Text}";
        }

        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"select {status.Dialect.WaitFunction}({MariadbSession.Quoted(GtidText.Normalize(source.Received))}, {limit.TotalSeconds})");
        return await QueryText(text, limit + s_quickTimeout, cancel) switch
        {
            "0" => "",
            null => LastError,
            _ => $"the server has not applied all that it has received after {limit.TotalSeconds:0} s",
        };
    }

    /// <summary>Terminates the server, either with a clean shutdown or with SIGKILL.</summary>
    /// <param name="isClean">True to try a clean shutdown first. This is safe only if no commit is waiting for a
    /// replica.</param>
    /// <param name="limit">The total time allowed.</param>
    /// <returns>False if a process could not be killed.</returns>
    public async Task<bool> Terminate(bool isClean, TimeSpan limit)
    {
        CloseSession();
        var began = Time.GetTimestamp();
        if (isClean && Process.Find())
        {
            Process.Signal(NativeProcess.Terminate);
            while (Process.IsAlive() && Time.GetElapsedTime(began) < limit * 0.75)
            {
                await Task.Delay(s_pollInterval, Time);
            }
        }

        var left = limit - Time.GetElapsedTime(began);
        var isGone = await Process.KillAll(Time, left > limit / 4 ? left : limit / 4);
        ClearStatus();
        return isGone;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        CloseSession();
        Process.Dispose();
    }

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    public static bool IsExpected(Exception e) => e is MySqlException or IOException or TimeoutException
        or InvalidOperationException or System.Net.Sockets.SocketException or UnauthorizedAccessException;

    private async Task<bool> IsSlow(Task task) =>
        await Task.WhenAny(task, Task.Delay(s_slowStopDelay, Time)) != task;

    private async Task<T?> WithSession<T>(Func<MariadbSession, Task<T>> act, CancellationToken cancel)
        where T : class
    {
        var session = _session;
        try
        {
            session ??= await Open(cancel);
            return await act(session);
        }
        catch (MySqlException refused) when (session is { IsOpen: true })
        {
            LastError = SafeText.Of(refused.Message);
            return null;
        }
        catch (Exception e) when (IsExpected(e))
        {
            CloseSession();
            LastError = $"the server does not answer: {SafeText.Of(e.InnerException?.Message ?? e.Message)}";
            return null;
        }
    }

    private async Task<MariadbSession> Open(CancellationToken cancel)
    {
        await _opening.WaitAsync(cancel);
        try
        {
            return _session ??= await MariadbSession.Open(Settings, Account);
        }
        finally
        {
            _opening.Release();
        }
    }

    private void CloseSession() => Interlocked.Exchange(ref _session, null)?.Dispose();

    // The boot ID is needed because a process from an earlier boot can have the same PID and start time.
    private static string BootOf()
    {
        try
        {
            return File.ReadAllText("/proc/sys/kernel/random/boot_id")[..8];
        }
        catch (IOException)
        {
            return "boot";
        }
    }
}
