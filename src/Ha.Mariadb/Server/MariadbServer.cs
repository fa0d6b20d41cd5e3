using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Data;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Settings;
using Ha.Resources.Agents;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;
using MySqlConnector;

namespace Ha.Mariadb.Server;

/// <summary>The local MariaDB or MySQL server: its settings, process, data directory and SQL connection, and the basic
/// operations on them.</summary>
internal sealed class MariadbServer : DatabaseServer
{
    /// <summary>How long a client's lock may keep a replica from applying transactions that a failover needs.</summary>
    public static readonly TimeSpan LockGrace = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_quickTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_controlTimeout = TimeSpan.FromSeconds(10);
    private static readonly string s_boot = BootOf();

    // A replication thread that is not blocked stops within this time.
    private static readonly TimeSpan s_slowStopDelay = TimeSpan.FromMilliseconds(15);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private MariadbSession? _session;
    private int _controlling;
    private volatile bool _isFull;

    public MariadbServer(MariadbSettings settings, ServerContext context)
        : base(context, settings.Data, MariadbPrograms.ProcessNames)
    {
        (Lineage, External) = (new LineageAttributes(this), new ExternalFiles(this));
        (Recovery, Inherited) = (new CrashRecovery(this), new InheritedServer(this));
        UpdateSettings(settings);
    }

    public MariadbSettings Settings { get; private set; }

    public MariadbDataDirectory DataDirectory { get; private set; }

    public MariadbPrograms Programs { get; private set; }

    public LineageAttributes Lineage { get; }

    public ExternalFiles External { get; }

    public CrashRecovery Recovery { get; }

    public InheritedServer Inherited { get; }

    public ReplicationAuthority Authority => field ??= new(this);

    /// <summary>The most recently queried status, or null if the server has not responded since it was last
    /// stopped.</summary>
    public MariadbStatus? LastStatus { get; private set; }

    /// <summary>When a demotion made transactions read-only by default, which stops the accounts that ignore
    /// <c>read_only</c>. Null if that guard is not in place.</summary>
    public long? GuardedAt { get; set; }

    /// <summary>True while the agent's connection is occupied by <see cref="Control"/>, or the server has no free
    /// connection.</summary>
    public bool IsBusy => _isFull || Volatile.Read(ref _controlling) > 0;

    /// <summary>Returns the statements that start replication. The SQL threads must not inherit the guard.</summary>
    public string StartSql(ServerDialect sql, string thread = "") =>
        $"set global transaction read write; start {sql.Replica} {thread}" + (GuardedAt is null ? "" : "; set global transaction read only");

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

        status = !status.IsOurs && Inherited.IsRunning ? status with { IsOurs = true } : status;
        LastStatus = status;
        MarkReplied();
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

    /// <summary>Executes statements that start, stop or configure replication. They sync files and wait for threads,
    /// which takes seconds on a loaded host. After a timeout, each retry would begin again with the first.</summary>
    public async Task<string> Control(Func<ServerDialect, string> text, CancellationToken cancel)
    {
        Interlocked.Increment(ref _controlling);
        try
        {
            return await Execute(text, s_controlTimeout, cancel);
        }
        finally
        {
            Interlocked.Decrement(ref _controlling);
        }
    }

    /// <summary>Runs a query that returns a single value. Returns null if the query fails.</summary>
    public Task<string?> QueryText(string text, TimeSpan timeout, CancellationToken cancel) =>
        WithSession<string>(async session => await session.QueryText(text, timeout, cancel), cancel);

    /// <summary>Runs a query and returns the first column of every row, or null if the query fails.</summary>
    public Task<IReadOnlyList<string>?> QueryColumn(string text, CancellationToken cancel) =>
        WithSession(session => session.QueryColumn(text, cancel), cancel);

    /// <summary>Runs a query and returns its rows, or null if the query fails.</summary>
    public Task<IReadOnlyList<string[]>?> QueryRows(string text, CancellationToken cancel) =>
        WithSession(session => session.QueryRows(text, cancel), cancel);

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

    /// <inheritdoc/>
    public override void ClearStatus()
    {
        CloseSession();
        LastStatus = null;
        base.ClearStatus();
    }

    /// <summary>Returns the identifier of the local database, which is 0 if there is no user data. Data that the
    /// cluster has not managed yet takes the identifier of the node that it replicated from, if any.</summary>
    /// <returns>The identifier, and false if the data is such a replica's.</returns>
    public (ulong Identity, bool IsOwn) Identify()
    {
        if (DataDirectory.Kind is var kind and not DataKind.Unmarked)
        {
            return (kind == DataKind.Marked ? DataDirectory.Marker!.Identity : 0, true);
        }

        if (FormerSource is not { } source)
        {
            return (DataDirectory.OwnIdentity, true);
        }

        var inherited = Facts.Record is { } record
            ? record.Primary == source && record.Reached.Timeline == 1 ? record.SystemId : 0
            : Facts.Reports(null).FirstOrDefault(report => report.Node == source)?.SystemId ?? 0;
        return (inherited != 0 ? inherited : DataDirectory.OwnIdentity, false);
    }

    /// <summary>Returns the position of the local data, given its latest transaction number.</summary>
    public WalPosition PositionAt(ulong number) =>
        new WalPosition(DataDirectory.Marker?.Era ?? 0, number) is var position
        && Facts.Record is { } record ? record.Comparable(position) : position;

    /// <summary>Returns this node's replication position for a promotion, or null if it is unknown.</summary>
    /// <param name="isDiverged">Tells whether a status shows errant transactions. Such data is reported as a database
    /// of its own, so that no candidate takes anything from it.</param>
    public async Task<DataReport?> GetDataReport(Func<MariadbStatus, bool> isDiverged, CancellationToken cancel)
    {
        var (self, marker, (identity, isOwn)) = (Facts.Cluster.Self, DataDirectory.Marker, Identify());
        if (identity == 0)
        {
            return new DataReport(self, 0, default, IsAtRest: true);
        }

        if ((Process.IsAlive() ? Recovery.Problem : await External.FindMismatch(cancel)).Length > 0)
        {
            return new DataReport(self, identity, default, IsAtRest: true) { Trust = DataTrust.Partial };
        }

        if (!Process.IsAlive())
        {
            return marker is { Run: MariadbMarker.Clean, Gtid.Length: > 0 }
                ? new DataReport(self, identity, PositionAt(GtidText.NumberOf(marker.Gtid)), true) : null;
        }

        if ((!isOwn && Facts.Record is null && Facts.Reports(null).All(report => report.Node != FormerSource))
            || await QueryStatus(cancel) is not { } status || !await External.CheckRecovery(status, cancel)
            || Recovery.Problem.Length > 0)
        {
            return null;
        }

        return new DataReport(
            self, isDiverged(status) ? DataDirectory.OwnIdentity ^ 2 : identity, PositionAt(status.Number),
            IsAtRest: status is { IsReadOnly: true, IsWaiting: false } or { IsQuiesced: true })
        {
            Trust = (marker is null ? isOwn : IsComplete) ? DataTrust.Complete : DataTrust.Partial,
        };
    }

    // The node from which unmanaged data replicated with GTIDs, or from which an inherited server replicates in any
    // way. It is ignored once the administrator has chosen this node's data.
    private string? FormerSource =>
        (Inherited.IsRunning ? InheritedSource : DataDirectory.ConfiguredSource) is { } host
        && Facts.AcceptedLoss?.Node != Facts.Cluster.Self
        ? Facts.Cluster.Nodes.FirstOrDefault(node => node != Facts.Cluster.Self
            && (host == Facts.Cluster.AddressOf(node) || host == node || host.StartsWith($"{node}.", StringComparison.Ordinal)))
        : null;

    // A former replica can still have the settings of that time.
    private string? InheritedSource => LastStatus is { IsReadOnly: false, Source.Receiving: "No" }
        ? null : DataDirectory.Source?.Host;

    /// <summary>Disconnects a running replica from its primary, so that it receives and acknowledges nothing more. The
    /// SQL thread keeps running, because stopping it would discard the relay log.</summary>
    /// <returns>False if the replica may still be receiving.</returns>
    public async Task<bool> Detach(CancellationToken cancel)
    {
        if (!Process.IsAlive())
        {
            return true;
        }

        Promise.Give(PromisedAgainst);
        return (await Execute(sql => $"set global {sql.SemiSyncReplica} = 0", cancel)).Length == 0
            && (await StopReceiving(cancel)).Length == 0;
    }

    /// <summary>Stops the I/O thread and waits for it to exit. Before it exits, MariaDB's I/O thread connects to the
    /// primary again to end its session there. That connection is aborted, because it would wait a second for an
    /// unreachable host.</summary>
    /// <returns>An error message if the thread may still be running, otherwise empty.</returns>
    public async Task<string> StopReceiving(CancellationToken cancel)
    {
        if (LastStatus?.Source is { IsPaused: true })
        {
            // With both threads stopped, the server would discard the relay log, which has acknowledged transactions.
            Log("starting the stopped SQL thread, so that the replica applies the transactions in its relay log, which it has already acknowledged");
            await Control(sql => StartSql(sql, "sql_thread"), cancel);
            await QueryStatus(cancel);
        }

        var stopping = Control(sql => $"stop {sql.Replica} io_thread", cancel);
        while (await IsSlow(stopping) && AddressText.ParseStored(LastStatus?.Source?.Host) is { } primary)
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
        var stopping = Control(sql => $"stop {sql.Replica}", cancel);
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
    /// <param name="countsProgress">True to apply the limit only to the time without progress. A long statement counts
    /// as progress while it writes.</param>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> WaitUntilApplied(TimeSpan limit, CancellationToken cancel, bool countsProgress = false)
    {
        if (await QueryStatus(cancel) is not { } status)
        {
            return LastError;
        }

        if (status.Source is not { Received.Length: > 0 } source
            || GtidText.MergeAll(status.Applied, source.Received) == GtidText.MergeAll(status.Applied, ""))
        {
            return "";
        }

        if (source.Applying != "Yes")
        {
            return $"the server cannot apply its relay log: {source.ApplyError.Text}";
        }

        var step = limit < LockGrace ? limit : LockGrace;
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"select {status.Dialect.WaitFunction}({MariadbSession.Quoted(GtidText.MergeAll(source.Received, ""))}, {step.TotalSeconds})");
        var deadline = new ProgressDeadline(this, limit);
        ulong Progress() => countsProgress ? status.AppliedNumber + ProcessActivity.MebibytesWritten(Process.Id) : 0;
        string? result;
        while ((result = await QueryText(text, limit + s_quickTimeout, cancel)) is not ("0" or null)
            && !deadline.HasPassed(Progress))
        {
            MarkReplied();
            status = await QueryStatus(cancel) ?? status;
            await DisconnectBlockingClients(cancel);
        }

        return result switch
        {
            "0" => "",
            null => LastError,
            _ => $"the server has not applied its relay log after {limit.TotalSeconds:0} s"
                + (source.Delay == TimeSpan.Zero ? "" : $", because it has {status.Dialect.Delay.Option} = {source.Delay.TotalSeconds:0}"),
        };
    }

    /// <summary>Disconnects the clients if the applier is waiting for a lock, such as that of a backup. The server does
    /// not show which client holds it.</summary>
    public async Task DisconnectBlockingClients(CancellationToken cancel)
    {
        if (await QueryColumn(
            "select id from information_schema.processlist where user = 'system user' and state like 'Waiting for % lock' limit 1", cancel) is [_])
        {
            Log("disconnecting the clients, because one of them holds a lock that keeps the replica from applying its relay log");
            await DisconnectClients(cancel);
        }
    }

    /// <summary>Terminates the server, either with a clean shutdown or with SIGKILL.</summary>
    /// <param name="isClean">True to try a clean shutdown first. This is safe only if no commit is waiting for a
    /// replica.</param>
    /// <param name="limit">The total time allowed.</param>
    public Task<StopOutcome> Terminate(bool isClean, TimeSpan limit)
    {
        CloseSession();
        if (!Process.Find() || !isClean)
        {
            return Kill(Process.IsAlive() ? StopOutcome.Aborted : StopOutcome.Clean, limit);
        }

        Process.Signal(NativeProcess.Terminate);
        return WaitForExit(Time.GetTimestamp(), limit);
    }

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    public static bool IsExpected(Exception e) => e is MySqlException or IOException or TimeoutException
        or InvalidOperationException or System.Net.Sockets.SocketException or UnauthorizedAccessException;

    private async Task<bool> IsSlow(Task task) => !await task.EndsWithin(s_slowStopDelay, Time);

    private async Task<T?> WithSession<T>(Func<MariadbSession, Task<T>> act, CancellationToken cancel)
        where T : class
    {
        var session = _session;
        try
        {
            session ??= await Open(cancel);
            _isFull = false;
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
            _isFull = e is MySqlException { ErrorCode: MySqlErrorCode.ConnectionCountError };
            var what = session is null ? "the server does not accept connections" : "a query to the server failed";
            LastError = $"{what}: {SafeText.Of(e.InnerException?.Message ?? e.Message)}";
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
