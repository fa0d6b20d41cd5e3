using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres.Server;

/// <summary>The local PostgreSQL server: its settings, process, data directory and SQL connection, and the basic
/// operations on them.</summary>
internal sealed class PostgresServer : DatabaseServer
{
    /// <summary>How long the agent waits for a standby before it checks for queries that block the replay.</summary>
    public static readonly TimeSpan QueryGrace = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim _opening = new(1, 1);
    private PostgresSession? _session;
    private int _configured;

    public PostgresServer(PostgresSettings settings, ServerContext context)
        : base(context with { Facts = new(new SiteFacts(context.Facts), context.Facts.Resource) }, settings.Data,
            programs: null)
    {
        (Archive, Restore) = (new PendingArchive(this), new RestoreWatch(this));
        Checkpoint = new LastCheckpoint(this);
        UpdateSettings(settings);
    }

    public LastCheckpoint Checkpoint { get; }

    public PendingArchive Archive { get; }

    public RestoreWatch Restore { get; }

    public SiteFacts Site => (SiteFacts)Facts.Cluster;

    /// <summary>The settings for connections to other servers.</summary>
    public PostgresSettings Remote => DataDirectory.RemoteSettings;

    /// <summary>The processes that last sent to logical consumers.</summary>
    public IReadOnlyList<int> LogicalSenders { get; set; } = [];

    /// <summary>The node that this standby must stream from; null before the first promotion.</summary>
    public string? Source => SourceOf(Facts.Cluster.Self);

    /// <summary>The nodes that must stream from this server.</summary>
    public ValueList<string> Followers => Facts.Cluster.Nodes
        .Where(node => node != Facts.Cluster.Self && SourceOf(node) == Facts.Cluster.Self).ToValueList();

    /// <summary>The other nodes for which the latest primary retains WAL. A standby does so too, in case it is promoted
    /// before they return.</summary>
    public ValueList<string> Absent => Facts.Option(DatabaseNames.Absent).Split(' ')
        .Where(node => node != Facts.Cluster.Self && Facts.Cluster.Nodes.Contains(node) && !Site.IsFollowing
            && node != Facts.Record?.Primary && Facts.Published(node, DatabaseNames.Lag) is null)
        .ToValueList();

    /// <summary>The slot that this standby uses on its source. Two sites may have the same node names.</summary>
    public string OwnSlot => ServerConfiguration.SlotOf(Facts.Cluster.Self) is var slot && Site.IsFollowing
        && Source == Facts.Record?.Primary
        ? UpstreamProbe.SlotPrefix + slot[ServerConfiguration.SlotPrefix.Length..] : slot;

    public PostgresSettings Settings { get; private set; }

    public PostgresDataDirectory DataDirectory { get; private set; }

    public PostgresPrograms Programs { get; private set; }

    public LastRoleFile LastRole { get; private set; }

    /// <summary>True if the administrator has chosen this node's data with <c>ha db adopt</c>.</summary>
    public bool IsChosen => Facts.AcceptedLoss?.Node == Facts.Cluster.Self;

    /// <summary>See <see cref="DataReport.OwnLog"/>. Before the first promotion and for adopted data, the cluster
    /// knows nothing about the data's past, so any run as a primary counts.</summary>
    public string OwnLog => Facts.Record is not { } record || IsChosen
        ? LastRole.WasPrimary ? LastRole.LogIdentity : ""
        : record.Primary != Facts.Cluster.Self && LastRole.WasPrimaryOutside && LastRole.LogIdentity is var log
            && (log == LastRole.UniqueIdentity || log != Facts.Option(DatabaseNames.Origin)) ? log : "";

    public bool HasOwnLog => OwnLog.Length > 0;

    /// <summary>True if the server rejected the agent's latest connection because it had no free one.</summary>
    public bool IsFull { get; private set; }

    /// <summary>True if the last new connection got no answer, neither on the socket nor over TCP.</summary>
    public bool IsUnreachable { get; set; }

    private bool MayStream =>
        LogRules.MayStream(Facts.AcceptedLoss, Facts.UncheckedAfter, HasOwnLog) && !Checkpoint.IsPending;

    /// <summary>The configured nodes that may be synchronous standbys.</summary>
    public ValueList<string> EligibleNodes =>
        Facts.Cluster.Nodes.Where(node => !Facts.IsMarked(node, DatabaseNames.NoSync)).ToValueList();

    /// <summary>See <see cref="ServerView.IsOutranked"/>.</summary>
    public bool IsOutranked => Facts.Record is { Needed: > 0 } record && record.SyncStandbys.Count(
        node => node != record.Primary && PriorityOf(node) > PriorityOf(Facts.Cluster.Self)) >= record.Needed;

    /// <summary>The standby that copies are to be taken from; null for none.</summary>
    public string? CopySource => Facts.Cluster.Members.FirstOrDefault(node => node != Facts.Cluster.Self
        && Facts.IsMarked(node, DatabaseNames.CloneFrom) && Facts.Published(node, DatabaseNames.Lag) == "0"
        && Facts.Published(node, DatabaseNames.Unready) is null);

    /// <summary>Returns a node's <see cref="DatabaseNames.SyncPriority"/>, which is 0 by default. It does not
    /// count for a node that is never promoted, which would otherwise be the only one with all commits.</summary>
    public int PriorityOf(string node) => !Facts.IsMarked(node, DatabaseNames.NoPromote) && int.TryParse(
        Facts.Cluster.PermanentAttribute(node, DatabaseNames.SyncPriority), CultureInfo.InvariantCulture, out var value)
        ? value : 0;

    /// <inheritdoc/>
    public override DiskUse Disk() => DataDirectory.Disk();

    /// <summary>Switches to new settings, which must have the same data directory and account.</summary>
    [MemberNotNull(nameof(Settings), nameof(DataDirectory), nameof(Programs), nameof(LastRole))]
    public void UpdateSettings(PostgresSettings settings)
    {
        if (Settings != settings || DataDirectory is null || Programs is null || LastRole is null)
        {
            Settings = settings;
            DataDirectory = new PostgresDataDirectory(settings, Account);
            Programs = new PostgresPrograms(settings, Account, DataDirectory, Facts.Cluster.Self);
            LastRole = new LastRoleFile(DataDirectory, Account, Facts.Cluster.Self);
        }
    }

    /// <summary>The most recently queried status, or null if the server has not responded since it was last
    /// stopped.</summary>
    public PostgresStatus? LastStatus { get; private set; }

    /// <summary>Returns the shared connection, opening it if necessary. Returns null if the server does not accept
    /// connections.</summary>
    public async Task<PostgresSession?> Session(CancellationToken cancel)
    {
        if (_session is { IsBroken: false } open)
        {
            return open;
        }

        await _opening.WaitAsync(cancel);
        try
        {
            if (_session is { IsBroken: true })
            {
                CloseSession();
            }

            var session = _session ??= await PostgresSession.Open(Settings, Account, "ha:postgresql");
            IsFull = false;
            return session;
        }
        catch (Exception e) when (IsExpected(e))
        {
            IsFull = e is PostgresException { SqlState: PostgresErrorCodes.TooManyConnections };
            LastError = $"the server does not accept connections: {SafeText.Of((e.InnerException?.Message ?? e.Message).Split('\n')[0])}";
            return null;
        }
        finally
        {
            _opening.Release();
        }
    }

    /// <summary>Queries the server's status. Returns null if the query fails.</summary>
    public async Task<PostgresStatus?> QueryStatus(CancellationToken cancel)
    {
        // A smart shutdown refuses new clients, but serves open sessions and waits for them. The agent's own session
        // would hide that state and prolong it forever.
        if (Process.IsShuttingDown())
        {
            CloseSession();
            (IsFull, LastError) = (false, "the server is shutting down, and refuses new connections");
            return null;
        }

        if (await Session(cancel) is not { } session)
        {
            return null;
        }

        try
        {
            LastStatus = await session.QueryStatus(cancel);
            MarkReplied();
            return LastStatus;
        }
        catch (Exception e) when (IsExpected(e))
        {
            LastError = $"the status query failed: {SafeText.Of(e.InnerException?.Message ?? e.Message)}";
            CloseSession();
            return null;
        }
    }

    /// <summary>True if a standby may still be replaying its local and archived WAL, which can be slow or deliberately
    /// delayed. It connects to the primary only afterward.</summary>
    public async Task<bool> IsReplaying(CancellationToken cancel) =>
        await Session(cancel) is not { } session
        || !await session.QueryBool(
            "select exists (select from pg_stat_activity where backend_type = 'startup' "
            + "and wait_event in ('RecoveryRetrieveRetryInterval', 'RecoveryWalStream'))", cancel);

    /// <summary>Ends a pause of the replay, during which a standby does not reconnect.</summary>
    public async Task ResumeReplay(CancellationToken cancel)
    {
        if (await Session(cancel) is { } session
            && await session.QueryBool("select pg_is_wal_replay_paused()", cancel))
        {
            Log("resuming the paused WAL replay, because the standby does not reconnect to the primary while replay is paused");
            await session.Execute("select pg_wal_replay_resume()", TimeSpan.FromSeconds(5), cancel);
        }
    }

    /// <summary>Ends the sessions for which a standby's replay is waiting. Until replay continues, the standby can
    /// neither be promoted nor connect to a primary, and <c>max_standby_streaming_delay</c> may be unlimited.</summary>
    public async Task TerminateBlockingSessions(CancellationToken cancel)
    {
        // Only for a lock does the server show which session causes the conflict.
        const string sql = "select string_agg(client.pid::text, ', ') from pg_stat_activity replay, pg_stat_activity client "
            + "where replay.backend_type = 'startup' and case when client.backend_type = 'client backend' and client.pid <> pg_backend_pid() "
            + "and case when replay.wait_event_type = 'Lock' then exists (select from pg_locks wanted join pg_locks held using (database, relation) "
            + "where wanted.pid = replay.pid and not wanted.granted and held.pid = client.pid and held.granted) "
            + "else client.xact_start is not null and (replay.wait_event_type = 'BufferPin' or replay.wait_event like 'RecoveryConflict%') end "
            + "then pg_terminate_backend(client.pid) end";
        if (await Session(cancel) is { } session && await session.QueryText(sql, cancel) is { Length: > 0 } ended)
        {
            Log($"terminated the sessions with the PIDs {ended} to unblock WAL replay, which was waiting for their locks or open transactions");
        }
    }

    /// <summary>Returns a counter, based on transaction IDs, that increases as writing transactions complete. Returns
    /// null if the query fails.</summary>
    public async Task<long?> CountCommits()
    {
        try
        {
            return await Session(CancellationToken.None) is { } session
                ? await session.QueryNumber(
                    "select pg_snapshot_xmax(pg_current_snapshot())::text::bigint", CancellationToken.None)
                : null;
        }
        catch (Exception e) when (IsExpected(e))
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public override void ClearStatus()
    {
        CloseSession();
        (LastStatus, IsUnreachable) = (null, false);
        base.ClearStatus();
    }

    /// <summary>Marks the cached status as primary after a promotion, without querying the server again.</summary>
    public void MarkPromoted() => LastStatus = LastStatus is { } status ? status with { IsPrimary = true } : null;

    /// <summary>Writes settings to <c>postgresql.auto.conf</c>. The server is reloaded only if it may not have read
    /// them yet, because a reload costs time in every server process.</summary>
    public void Configure(params IReadOnlyList<(string Name, string? Value)> values)
    {
        if (DataDirectory.Set(values))
        {
            _configured = 0;
        }

        // Reload each new server process once even if the file is unchanged, because it may have read an older version
        // while starting.
        if (Process.IsAlive() && Process.Id != _configured)
        {
            Reload();
            _configured = Process.Id;
        }
    }

    /// <summary>Makes the server read its configuration files, with SIGHUP.</summary>
    public void Reload() => Process.Signal(1);

    /// <summary>Points the standby at the given address, or disconnects it if the address is null or streaming could
    /// damage its data, and applies any additional settings.</summary>
    public void SetPrimary(string? address, params IReadOnlyList<(string Name, string? Value)> more)
    {
        DataDirectory.WritePasswordFile();
        var name = Site.IsFollowing ? UpstreamProbe.NamePrefix + Facts.Cluster.Self : Facts.Cluster.Self;
        Configure([.. ServerConfiguration.StandbySettings(
            DataDirectory.Settings, Settings, name, address is not null && MayStream ? address : null),
            .. more]);
    }

    /// <summary>Returns this node's WAL position for a promotion poll, or null if it cannot be determined at the
    /// moment.</summary>
    public async Task<DataReport?> GetDataReport(CancellationToken cancel)
    {
        var self = Facts.Cluster.Self;
        if (Process.IsAlive())
        {
            return await QueryStatus(cancel) is { } status
                && new WalPosition(DataDirectory.LatestTimeline(), status.Lsn) is var position
                ? new DataReport(self, status.SystemId, position, !status.IsPrimary)
                {
                    OwnLog = OwnLog,
                    Trust = RequiredPosition.IsReached(this, position) ? DataTrust.Complete : DataTrust.Partial,
                }
                : null;
        }

        return DataDirectory.State() switch
        {
            DataState.Empty => new DataReport(self, 0, default, IsAtRest: true),
            DataState.PrimaryAtRest when DataDirectory.Control().Control is { } control =>
                new DataReport(self, control.SystemId, new WalPosition(control.Timeline, control.Checkpoint),
                    IsAtRest: true) { OwnLog = OwnLog },
            _ => null,
        };
    }

    /// <summary>True if the server may still have replication slots, which only a primary needs.</summary>
    public bool HasSlots { get; set; } = true;

    /// <summary>Disconnects a running standby from its primary, so that its WAL position no longer advances.</summary>
    /// <returns>False if the standby may still be receiving.</returns>
    public async Task<bool> Detach(CancellationToken cancel)
    {
        if (!Process.IsAlive() || await Session(cancel) is not { } session)
        {
            return !Process.IsAlive();
        }

        Promise.Give(PromisedAgainst);
        SetPrimary(null);
        var began = Time.GetTimestamp();
        try
        {
            // Wait for both conditions: once the server has loaded the empty primary_conninfo, it does not restart a
            // WAL receiver that has exited.
            while (!await session.QueryBool(
                "select not pg_is_in_recovery() or (current_setting('primary_conninfo') = '' and not exists "
                + "(select from pg_stat_get_wal_receiver() where pid is not null))", cancel))
            {
                if (Time.GetElapsedTime(began) > TimeSpan.FromSeconds(3))
                {
                    return false;
                }

                if (Time.GetElapsedTime(began) > QueryGrace)
                {
                    await TerminateBlockingSessions(cancel);
                }

                await Task.Delay(TimeSpan.FromMilliseconds(2), Time, cancel);
            }

            return true;
        }
        catch (Exception e) when (IsExpected(e))
        {
            CloseSession();
            return false;
        }
    }

    /// <summary>Stops the server; see <see cref="PostgresShutdown"/>.</summary>
    /// <param name="limit">The longest time without progress.</param>
    public async Task<StopOutcome> Terminate(TimeSpan limit)
    {
        CloseSession();
        var began = Time.GetTimestamp();
        while (!Process.Find() && Process.IsLaunching() && Time.GetElapsedTime(began) < limit / 2)
        {
            // Wait for a server that is still being launched. Otherwise it would come up after the cluster has recorded
            // it as stopped.
            await Task.Delay(TimeSpan.FromMilliseconds(2), Time);
        }

        var outcome = Process.Find() ? await new PostgresShutdown(this).Run(limit) : StopOutcome.Clean;
        return await Kill(outcome, limit - MonitorRules.GraceOf(limit));
    }

    /// <summary>True if the exception is an expected failure of the server or its connection rather than a
    /// bug.</summary>
    public static bool IsExpected(Exception e) => e is NpgsqlException or IOException or TimeoutException
        or InvalidOperationException or ObjectDisposedException or System.Net.Sockets.SocketException
        or System.Security.Cryptography.CryptographicException;

    // A cascading standby cannot acknowledge commits. It returns to the primary while its source does not replicate.
    private string? SourceOf(string node) =>
        Facts.Cluster.PermanentAttribute(node, DatabaseNames.ReplicateFrom) is { } source
        && Facts.IsMarked(node, DatabaseNames.NoSync) && Facts.Cluster.Members.Contains(source)
        && Facts.Cluster.PermanentAttribute(source, DatabaseNames.ReplicateFrom) is null
        && Facts.Published(source, DatabaseNames.Lag) is not null ? source : Facts.Record?.Primary;

    private void CloseSession()
    {
        var session = Interlocked.Exchange(ref _session, null);
        session?.Dispose();
    }
}
