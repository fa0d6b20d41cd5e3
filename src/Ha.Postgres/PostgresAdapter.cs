using Ha.Databases;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres;

/// <summary>Observes and controls a PostgreSQL server for <see cref="DatabaseInstance"/>.</summary>
internal sealed class PostgresAdapter(PostgresServer server) : IDatabaseAdapter
{
    // The server ignores every reload while a file has an unknown name or a syntax error. A value that only needs a
    // restart is listed as an error too.
    private const string FileErrorSql = "select concat(sourcefile, ':', sourceline, ': ', error) from pg_file_settings "
        + "where error <> 'setting could not be applied' and sourcefile is not null order by seqno limit 1";

    // The agent's own session may override the setting.
    private const string IsReadOnlySql = "select coalesce((select lower(setting) in ('on', 'true', 'yes', '1') from pg_file_settings "
        + "where name = 'default_transaction_read_only' order by seqno desc limit 1), false)";

    private const string SynchronousCommit = "synchronous_commit";

    private const string ForeignServerError =
        "the running server's data is from a different PostgreSQL instance than the one that the cluster manages (their system identifiers differ)";

    // A new backend is forked for each client that reconnects after a promotion.
    private static readonly TimeSpan s_clientGracePeriod = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan s_settingsInterval = TimeSpan.FromSeconds(10);

    private readonly PostgresFollower _follower = new(server);
    private readonly PostgresPrimaryLoop _primaryLoop = new(server);
    private readonly PostgresPromotion _promotion = new(server);
    private readonly StandbyData _data = new(server);
    private readonly HighestPosition _highest = new(server);
    private readonly StandbyLogins _logins = new(server);
    private readonly CommitStalls _stalls = new(server.Time);

    private readonly PeriodicCheck<(string Overrides, string Pending, string Problem)> _settings =
        new(server.Time, s_settingsInterval, ("", "", ""), PostgresServer.IsExpected);

    private int _orphansOf;
    private volatile int _lastProcess;

    // The process that was last seen running as the cluster's primary with its data intact; 0 if there is none.
    private int _primaryPid;

    public PostgresServer Postgres => server;

    /// <inheritdoc/>
    public DatabaseServer Server => server;

    /// <inheritdoc/>
    public DatabasePolicy Policy => new()
    {
        RecordsOldTimeline = true,
        ReportsOwnLog = true,
        MayWriteAlone = server.Settings.Rule is { Needed: 0 } or { ContinuesWithoutStandbys: true },
        IsAsynchronous = server.Settings.Rule.Needed == 0,
        MaxLoss = server.Settings.MaxLoss,
        Rejoin = server.Settings.Rejoin,
        SilenceTimeout = server.Settings.SilenceTimeout,
        MaxLag = server.Settings.MaxLag,
        ClientGracePeriod = s_clientGracePeriod,
    };

    /// <inheritdoc/>
    public IReadOnlyList<string> DataDirectories => server.DataDirectory.Directories;

    /// <inheritdoc/>
    public bool WasWritable => server.LastStatus is { IsPrimary: true };

    /// <inheritdoc/>
    public bool IsUrgent => _follower.NeedsRepoint;

    /// <inheritdoc/>
    public bool IsBusy => server.IsFull;

    /// <inheritdoc/>
    public bool MayBePrimary => server.DataDirectory.State() != DataState.Standby;

    /// <inheritdoc/>
    public string MissingData => _data.Missing;

    /// <inheritdoc/>
    public bool IsExpected(Exception failure) => PostgresServer.IsExpected(failure);

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => Task.FromResult(server.Programs.CheckInstalled());

    /// <inheritdoc/>
    public async Task<string> CheckBeforeStart(CancellationToken cancel) =>
        server.DataDirectory.HasData && server.DataDirectory.Control().Error is { Length: > 0 } error
        && server.Facts.Published(server.Facts.Cluster.Self, DatabaseNames.Request) != DatabaseNames.RecloneRequest
            ? error
            : await server.Programs.CheckDataDirectory(cancel);

    /// <inheritdoc/>
    public async Task<string> CheckLogin()
    {
        try
        {
            using var session = await PostgresSession.Open(server.Settings, server.Account, "ha:postgresql login check");
            return "";
        }
        catch (NpgsqlException e) when (e.SqlState is ['2', '8', ..] || e.Message.StartsWith("No password", StringComparison.Ordinal))
        {
            // Class 28 is "invalid authorization specification". Npgsql has no code for a password that it lacks.
            return e.Message;
        }
    }

    /// <inheritdoc/>
    public async Task<(ServerRole? Role, string Failure)> Probe(CancellationToken cancel) =>
        await server.QueryStatus(cancel) is not { } status ? (null, "")
        : IsForeign(status) ? (ServerRole.Standby, ForeignServerError)
        : (status.IsPrimary ? ServerRole.Primary : ServerRole.Standby, "");

    /// <inheritdoc/>
    public void Reset(bool isPromoted)
    {
        _follower.Reset();
        _primaryLoop.Reset(isPromoted ? _promotion.List : null);
        _settings.Reset();
        _logins.Reset();
        _highest.Reset(isPromoted);
    }

    /// <inheritdoc/>
    public void Resume() => _primaryLoop.ForgetApplied();

    /// <inheritdoc/>
    public async Task<ServerView> Observe(ServerRole role, CancellationToken cancel)
    {
        var disk = server.DiskWarning();
        if (!server.Process.Find())
        {
            _follower.WatchReplay(ServerPhase.Down);
            return ObserveFiles() with { DiskWarning = disk };
        }

        _lastProcess = server.Process.Id;
        if (await server.QueryStatus(cancel) is not { } status)
        {
            _follower.WatchReplay(ServerPhase.Silent);
            return new ServerView(ServerPhase.Silent)
            {
                Problem = server.LastError,
                DiskWarning = disk,
                Divergence = role == ServerRole.Standby && server.LastStatus is null ? _follower.Divergence : null,
            };
        }

        _follower.WatchReplay(ServerPhase.Up);
        await _data.Examine(status, cancel);
        var (overrides, pending, problem) = _settings.Poll(QuerySettings);
        var isLeading = role == ServerRole.Primary && status.IsPrimary;
        var hasRegressed = isLeading && _highest.HasRegressed(status.Lsn);
        _primaryPid = isLeading && !hasRegressed ? server.Process.Id : 0;
        var isReplicating = status.IsStreaming && IsConnectedToPrimary(status)
            && (!_follower.NeedsRepoint || server.Facts.IsPaused);
        var timeline = server.DataDirectory.LatestTimeline();
        var (stall, hasStalled) = _stalls.Add(status, server.Settings.SilenceTimeout);
        var rejections = isLeading ? _logins.Poll(status) : [];
        return new ServerView(ServerPhase.Up)
        {
            IsComplete = RequiredPosition.IsReached(server, new WalPosition(timeline, status.Lsn)),
            IsWritable = status.IsPrimary,
            Identity = status.SystemId,
            Position = new WalPosition(timeline, status.Lsn),
            MayFindMoreLog = !status.IsPrimary,
            IsReplicating = isReplicating,

            MayStillDiverge = server.Facts.UncheckedAfter is not null && !IsOnPrimarysTimeline(status, timeline),
            OwnLog = server.OwnLog,
            MissingData = MissingData,
            Failure = !isLeading ? "" : IsForeign(status) ? ForeignServerError
                : hasRegressed ? "the primary was restarted outside the cluster's control, and now has older data (its WAL position went backwards, as after a restore), so it may lack recent commits"
                : hasStalled && ReadinessRules.FailoverRisk(server.Facts.View(null)).Length == 0 ? stall : "",
            SkipsReplicas = isLeading && server.Facts.Record is { } record
                && !(CommitChecks.WaitsForStandbys(status.Commit) && SyncList.Parse(status.SyncNames).Keeps(record)),
            IsAcknowledging = true,
            Progress = status.IsPrimary ? default : ProgressOf(status),
            Divergence = IsFollowing(status) ? null : _follower.Divergence,
            Problem = status.IsStreaming ? "" : _follower.Error,
            DiskWarning = disk,
            Drifts = DriftsOf(role, status, overrides, isReplicating)
                .Concat(rejections.Select(one => one.Problem).Concat([stall, problem]).Where(text => text.Length > 0)
                    .Select(text => new SettingDrift("", text, CanRestore: false))).ToValueList(),
            RejectedBy = rejections.Select(one => one.Node).ToValueList(),
            RestartReason = pending.Length > 0 ? $"changed settings: {pending}" : "",
        };
    }

    /// <inheritdoc/>
    public bool HasRoomForCopy() => DataDirectories.All(directory =>
        DiskSpace.HasRoomForCopy(
            server.Account, directory, name => name is not ("pg_wal" or DataDirectorySwap.StagingName) && name.Length != 24));

    /// <inheritdoc/>
    public Task<string> Restore(SettingDrift drift, CancellationToken cancel)
    {
        server.Configure((drift.Name, drift.Name == SynchronousCommit ? "on" : _primaryLoop.AppliedNames));
        return Task.FromResult("");
    }

    /// <inheritdoc/>
    public Task<string> Launch(CancellationToken cancel)
    {
        _settings.Reset();
        return _follower.Launch(cancel);
    }

    /// <inheritdoc/>
    public async Task Follow(CancellationToken cancel)
    {
        if (server.LastStatus is { } status)
        {
            await _follower.Follow(status with { IsStreaming = IsFollowing(status) }, cancel);
            _promotion.PresetSyncList(status);
        }
    }

    /// <summary>Does nothing: a primary does not stream to a standby with other data or a diverged timeline.</summary>
    public Task Hold(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Reports a failure, because only a restart turns a PostgreSQL primary into a standby.</summary>
    public Task<string> Seal(CancellationToken cancel) =>
        Task.FromResult("the server was promoted outside the cluster's control");

    /// <inheritdoc/>
    public Task<RepairResult> Rewind(CancellationToken cancel) => _follower.Rewind(cancel);

    /// <inheritdoc/>
    public Task<RepairResult> Clone(string keptName, CancellationToken cancel) => _follower.Clone(keptName, cancel);

    /// <inheritdoc/>
    public async Task<string> Lead(CancellationToken cancel) => server.LastStatus is { } status
        ? await _primaryLoop.Reconcile(status, server.DataDirectory.LatestTimeline(), cancel) : "";

    /// <inheritdoc/>
    public Task<DataReport?> GetDataReport(CancellationToken cancel) => server.GetDataReport(cancel);

    /// <inheritdoc/>
    public Task<bool> Detach(bool isCandidate, CancellationToken cancel) =>
        isCandidate ? _promotion.Detach(cancel) : server.Detach(cancel);

    /// <summary>Postpones the answer while the position is only a lower bound.</summary>
    public async Task<string> BeforeAnswer(CancellationToken cancel)
    {
        if (!server.Process.IsAlive() || server.LastStatus is not { } status || _data.IsPositionFinal)
        {
            return "";
        }

        await _data.Examine(status, cancel);
        return "the server is still replaying its WAL";
    }

    /// <inheritdoc/>
    public void AfterAnswer(string candidate) => _follower.FollowCandidate(candidate);

    /// <inheritdoc/>
    public Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel) =>
        _promotion.Fetch(after, cancel);

    /// <inheritdoc/>
    public Task<(SyncRecord? Record, string Error)> PreparePromotion(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel) =>
        Task.FromResult<(SyncRecord?, string)>((_promotion.Prepare(previous, own), ""));

    /// <inheritdoc/>
    public Task<string> RequireStandbys(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.RequireStandbys(limit, cancel);

    /// <inheritdoc/>
    public Task<string> EnableWrites(SyncRecord record, TimeSpan limit, CancellationToken cancel)
    {
        server.Checkpoint.Clear();
        RequiredPosition.Clear(server);
        return _promotion.Promote(limit, cancel);
    }

    /// <inheritdoc/>
    public Task<long?> CountCommits() => server.CountCommits();

    /// <summary>Stops the server, because PostgreSQL cannot be demoted while it runs.</summary>
    public Task<StopOutcome> Demote(TimeSpan limit) => Terminate(limit);

    /// <inheritdoc/>
    public Task<StopOutcome> Stop(TimeSpan limit) => Terminate(limit);

    /// <summary>Kills the backends of a dead postmaster, which could otherwise keep serving their clients.</summary>
    public void OnExit()
    {
        var id = _lastProcess;
        if (id == 0 || Volatile.Read(ref _orphansOf) != id)
        {
            server.Process.KillOrphans();
            Volatile.Write(ref _orphansOf, id);
        }
    }

    private async Task<StopOutcome> Terminate(TimeSpan limit)
    {
        var wasPrimary = server.Process.Find() && server.Process.Id == _primaryPid;
        var outcome = await server.Terminate(limit);
        if (wasPrimary && outcome == StopOutcome.Clean)
        {
            server.Checkpoint.TrustShutdown();
        }

        return outcome;
    }

    // PostgreSQL retries a diverged standby's connection every few seconds, and reports it as streaming each time.
    private bool IsFollowing(PostgresStatus status) => status.IsStreaming && (_follower.Divergence is null
        || IsOnPrimarysTimeline(status, server.DataDirectory.LatestTimeline()));

    // A diverged standby also streams for a moment, but never reaches the primary's timeline. Right after a promotion,
    // it may also still be connected to the previous primary.
    private bool IsOnPrimarysTimeline(PostgresStatus status, int timeline) => status.ReceivedTimeline == timeline
        && IsConnectedToPrimary(status) && !server.DataDirectory.KnowsTimelineAfter(timeline);

    private bool IsConnectedToPrimary(PostgresStatus status) =>
        server.Facts.Record is { } record && status.Sender == server.Facts.Cluster.AddressOf(record.Primary);

    private bool IsForeign(PostgresStatus status) =>
        server.Facts.Record is { } record && record.SystemId != status.SystemId;

    private ServerView ObserveFiles()
    {
        var (files, record) = (server.DataDirectory, server.Facts.Record);
        var (state, control) = (files.State(), files.Control().Control);
        var (wait, divergence) = record is null || record.Primary == server.Facts.Cluster.Self ? ("", null)
            : state == DataState.PrimaryAtRest && files.WasRecoveredForRewind
                ? ("", new Divergence($"crash recovery on {server.Facts.Cluster.Self} has added WAL that the primary lacks, and the pg_rewind run that should have removed that WAL did not succeed"))
            : RejoinRules.Of(state, control?.Checkpoint ?? 0, server.Facts.PrimaryAt(record.Primary));
        return new ServerView(ServerPhase.Down)
        {
            Identity = state == DataState.Empty ? 0 : control?.SystemId ?? 0,
            CanStart = state != DataState.Empty,
            NeedsFirstCopy = state == DataState.Empty,
            OwnLog = state == DataState.Empty ? "" : server.OwnLog,
            Divergence = _follower.Divergence ?? _follower.FailedRestore ?? divergence,
            WaitReason = wait,
            Problem = files.ReadLastError(),
        };
    }

    private IEnumerable<SettingDrift> DriftsOf(
        ServerRole role, PostgresStatus status, string overrides, bool isReplicating)
    {
        var isSynchronous = server.Settings.Rule.Needed > 0;
        if (isSynchronous && !CommitChecks.WaitsForStandbys(status.Commit))
        {
            yield return new SettingDrift(
                SynchronousCommit, $"synchronous_commit is {status.Commit}, so commits do not wait for a standby", CanRestore: true);
        }

        if (role == ServerRole.Primary && _primaryLoop.HasLostList(status))
        {
            yield return new SettingDrift(
                "synchronous_standby_names",
                $"synchronous_standby_names is '{SafeText.Of(status.SyncNames)}' instead of '{_primaryLoop.AppliedNames}', which ha set, so commits may not wait for the right standbys. The cluster normally corrects it",
                CanRestore: true);
        }

        if (role == ServerRole.Primary && isSynchronous && overrides.Length > 0)
        {
            yield return new SettingDrift(
                SynchronousCommit, $"synchronous_commit is overridden for the PostgreSQL {overrides}, so those commits do not wait for a standby, and a failover can lose them. "
                + "Reset synchronous_commit with ALTER ROLE or ALTER DATABASE", CanRestore: false);
        }

        foreach (var twins in status.Standbys.Where(one => role == ServerRole.Primary && one.State == "streaming")
            .CountBy(one => one.Name).Where(count => count.Value > 1 && server.Facts.Cluster.Nodes.Contains(count.Key)))
        {
            yield return new SettingDrift(
                "application_name",
                $"several standbys connect with the application_name {twins.Key}, so a server outside the cluster can acknowledge commits that a failover would lose. "
                + "Change application_name in the outside server's primary_conninfo",
                CanRestore: false);
        }

        if (role == ServerRole.Standby && status.IsDelayed)
        {
            yield return new SettingDrift(
                "recovery_min_apply_delay",
                "recovery_min_apply_delay is set, so after a failover this standby acknowledges no commits until the delay has passed. Set it to 0",
                CanRestore: false);
        }

        if (isReplicating && _follower.LoginError() is { Length: > 0 } refusal)
        {
            yield return new SettingDrift("login", $"the standby is replicating, but a new connection to the primary would fail: {refusal}", CanRestore: false);
        }
    }

    // PostgreSQL also sets pending_restart where the command line overrides the configuration file, as it does with
    // Debian's cluster_name. A restart would not change such a setting. StandbyLimits are still reported.
    private async Task<(string Overrides, string Pending, string Problem)> QuerySettings() =>
        await server.Session(CancellationToken.None) is not { } session ? ("", "", "") : (
            await session.QueryText(CommitChecks.OverridesSql, CancellationToken.None),
            await session.QueryText(
                "select string_agg(name, ', ' order by name) from pg_settings where pending_restart "
                + $"and (source <> 'command line' or name in ('{string.Join("', '", StandbyLimits.Names)}'))",
                CancellationToken.None),
            await session.QueryText(FileErrorSql, CancellationToken.None) is { Length: > 0 } error
                ? $"the PostgreSQL configuration has an error ({SafeText.Of(error)}), so a promotion or a restart would fail. Correct the file"
            : await session.QueryBool(IsReadOnlySql, CancellationToken.None)
                ? "default_transaction_read_only is on, so this server rejects writes when it is the primary. Turn it off" : "");

    // A WAL receiver that hangs still counts as streaming, and does not update the primary's position. Assume that
    // the primary has more WAL, so that the lag grows for as long as the receiver makes no progress.
    private static (ulong Received, ulong Applied) ProgressOf(PostgresStatus status) =>
        status.ReceiverId > 0 && ServerProcess.IsBlocked(status.ReceiverId)
            ? (Math.Max(status.Progress.Received, status.Progress.Applied + 1), status.Progress.Applied)
            : status.Progress;
}
