using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Postgres.Data;
using Ha.Postgres.Replication;
using Ha.Postgres.Server;
using Ha.Postgres.Settings;
using Ha.Resources.Agents;
using Npgsql;

namespace Ha.Postgres;

/// <summary>Observes and controls a PostgreSQL server for <see cref="DatabaseInstance"/>.</summary>
internal sealed class PostgresAdapter(PostgresServer server) : IDatabaseAdapter
{
    private const string SynchronousCommit = "synchronous_commit";

    private const string ForeignServerError =
        "the running server's data is from a different PostgreSQL instance than the one that the cluster manages (their system identifiers differ)";

    // A new backend is forked for each client that reconnects after a promotion.
    private static readonly TimeSpan s_clientGracePeriod = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan s_settingsInterval = TimeSpan.FromSeconds(5);

    private readonly PostgresFollower _follower = new(server);
    private readonly PostgresPrimaryLoop _primaryLoop = new(server);
    private readonly PostgresPromotion _promotion = new(server);
    private readonly StandbyData _data = new(server);
    private readonly HighestPosition _highest = new(server);
    private readonly CommitStalls _stalls = new(server.Time);

    private readonly ConsumerSlots _slots = new(server);
    private readonly ConfigurationWriter _configuration = new(server);
    private readonly UpstreamWatch _upstream = new(server);
    private readonly NextStart _nextStart = new(server);
    private readonly PeriodicCheck<PostgresFindings> _settings =
        new(server.Time, s_settingsInterval, new(), PostgresServer.IsExpected);

    private bool _hasSavedWal;
    private int _orphansOf;
    private volatile int _lastProcess;

    // The process that was last seen running as the cluster's primary with its data intact; 0 if there is none.
    private int _primaryPid;

    public PostgresServer Postgres => server;

    public SiteLeader Leader => field ??= new SiteLeader(server, _upstream);

    /// <inheritdoc/>
    public DatabaseServer Server => server;

    /// <inheritdoc/>
    public DatabasePolicy Policy => new()
    {
        RecordsOldTimeline = true,
        ReportsOwnLog = true,
        CountsBytes = true,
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
    /// <remarks>The SQLSTATEs of class 28, and Npgsql's error for a server that asks for a password.</remarks>
    public bool RefusesLogin => ((string[])["28000:", "28P01:", "No password has been provided"])
        .Any(text => server.LastError.Contains(text, StringComparison.Ordinal));

    /// <inheritdoc/>
    public bool IsBusy => server.IsFull;

    /// <inheritdoc/>
    public bool MayBePrimary => server.DataDirectory.State() != DataState.Standby;

    /// <inheritdoc/>
    public string MissingData => _data.Missing;

    /// <inheritdoc/>
    public string Backlog => server.LastStatus is { } status ? $"{status.Backlog >> 20} MiB" : "";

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
    public Task<ConnectionResult> CheckConnection() => PostgresInspection.Connect(server);

    /// <inheritdoc/>
    public async Task<LoginFailure?> TestLogin(string address, ValueMap<string> changed)
    {
        var user = changed.GetValueOrDefault("replication_user") switch
        {
            null => server.Settings.ReplicationUser,
            "" => PostgresSettings.DefaultReplicationUser,
            var name => name,
        };
        return await ReplicationProbe.Run(server.Remote with { ReplicationUser = user }, address, null, default) switch
        {
            ReplicationAnswer.Refused refused =>
                new($"rejects the replication user '{user}' ({refused.Text}); {refused.Fix}", IsRefused: true),
            ReplicationAnswer.Unreachable failure => new(failure.Text, IsRefused: false),
            _ => null,
        };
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
        _slots.Reset();
        _configuration.Settings.Reset();
        _hasSavedWal = false;
        _highest.Reset(isPromoted);
    }

    /// <inheritdoc/>
    public void Resume() => _primaryLoop.ForgetApplied();

    /// <inheritdoc/>
    public async Task<ServerView> Observe(ServerRole role, CancellationToken cancel)
    {
        var site = await _upstream.Reconcile(role, cancel);
        var view = await ObserveServer(role, cancel);
        if (view.Phase == ServerPhase.Up && !server.Facts.IsPaused && !server.MustStayDetached)
        {
            await _configuration.Reconcile(cancel);
        }

        // An error in a file, or in the parameter settings, has a warning of its own.
        var next = view is { Phase: ServerPhase.Up, WhyUnready: "" } && server.DiskWarning().Length == 0
            ? _nextStart.Poll() : "";
        var start = _configuration.Settings.Warning.Length == 0 ? next : "";
        string[] warnings = [site, start, server.Archive.Poll(), .. _configuration.Warnings, .. _slots.Warnings];
        return view.WithWarnings(warnings) with
        {
            WhyUnready = view.WhyUnready.Length > 0 ? view.WhyUnready : next.Length > 0 ? next : _slots.WhyUnready,
            HasUntriedSettings = view.Phase == ServerPhase.Down && _configuration.Settings.HasUntriedSettings,
            WhyStuck = role != ServerRole.Standby || view.Phase == ServerPhase.Down ? ""
                : server.Restore.WhyStuck(view.IsReplicating) is [_, ..] hangs ? hangs : view.WhyStuck,
        };
    }

    private async Task<ServerView> ObserveServer(ServerRole role, CancellationToken cancel)
    {
        if (!server.Process.Find())
        {
            _follower.WatchReplay(ServerPhase.Down);
            return ObserveFiles();
        }

        server.LimitLog(server.DataDirectory.StartLog);
        _lastProcess = server.Process.Id;
        if (await server.QueryStatus(cancel) is not { } status)
        {
            _follower.WatchReplay(ServerPhase.Silent);
            return new ServerView(ServerPhase.Silent)
            {
                Problem = server.LastError,
                Divergence = role == ServerRole.Standby && server.LastStatus is null ? _follower.Divergence : null,
            };
        }

        _follower.WatchReplay(ServerPhase.Up);
        await _data.Examine(status, cancel);
        var found = _settings.Poll(() => PostgresInspection.Run(server));
        _configuration.ReloadOnceValid(found);
        var isLeading = role == ServerRole.Primary && status.IsPrimary;
        var hasRegressed = isLeading && _highest.HasRegressed(status.Lsn);
        _primaryPid = isLeading && !hasRegressed ? server.Process.Id : 0;
        var isReplicating = status.IsStreaming && IsConnectedToPrimary(status)
            && (!_follower.NeedsRepoint || server.Facts.IsPaused);
        var timeline = server.DataDirectory.LatestTimeline();
        var (stall, hasStalled) = _stalls.Add(status, server.Settings.SilenceTimeout);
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
            IsOutranked = server.IsOutranked,
            Progress = status.IsPrimary ? default : ProgressOf(status),
            Divergence = IsFollowing(status) ? null : _follower.Divergence,
            Problem = status.IsStreaming ? "" : _follower.Error,
            Drifts = DriftsOf(role, status, found.Overrides, isReplicating).ToValueList(),
            Settings = found.Digests,
            WhyUnready = found.FileError,
            Finding = stall.Length > 0 ? new Finding(Finding.WritesBlocked, stall) : null,
            ApplyDelay = found.ApplyDelay,
            WhyStuck = found.WhyStuck,
            RestartReason = found.Pending.Length > 0 ? $"changed settings: {found.Pending}" : server.Programs.WhyOutdated(server.Process.Id),
        }.WithWarnings([stall, found.FileError, .. found.Problems]);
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
    public async Task<string> Launch(CancellationToken cancel)
    {
        _settings.Reset();

        // The last primary archives its WAL itself if it is promoted again, and clients may be waiting for it.
        if (await server.Archive.Save(cancel) is [_, ..] unsaved
            && server.Facts.Record?.Primary != server.Facts.Cluster.Self)
        {
            return unsaved;
        }

        await _configuration.Settings.BeforeLaunch(cancel);
        return await _follower.Launch(cancel);
    }

    /// <inheritdoc/>
    public void FallBack(string cause) => _configuration.Settings.FallBack(cause);

    /// <inheritdoc/>
    public async Task Follow(CancellationToken cancel)
    {
        if (server.LastStatus is { } status)
        {
            await _follower.Follow(status with { IsStreaming = IsFollowing(status) }, cancel);
            _promotion.PresetSyncList(status);
            await (status.IsStreaming && !server.MustStayDetached
                ? _slots.Reconcile(status, cancel) : Task.CompletedTask);
        }
    }

    /// <summary>Only archives what a stopped server has left. A primary does not stream to a standby with other data or
    /// a diverged timeline.</summary>
    public async Task Hold(CancellationToken cancel)
    {
        if (!_hasSavedWal && server.Facts is { IsPrimaryUp: true, IsPaused: false, Record.Primary: var primary }
            && primary != server.Facts.Cluster.Self && !server.Process.IsAlive())
        {
            _hasSavedWal = true;
            await server.Archive.Save(cancel);
        }

        server.Archive.Poll();
    }

    /// <summary>Reports a failure, because only a restart turns a PostgreSQL primary into a standby.</summary>
    public Task<string> Seal(CancellationToken cancel) =>
        Task.FromResult("the server was promoted outside the cluster's control");

    /// <inheritdoc/>
    public Task<RepairResult> Rewind(CancellationToken cancel) => _follower.Rewind(cancel);

    /// <inheritdoc/>
    public Task<RepairResult> Clone(string keptName, CancellationToken cancel) => _follower.Clone(keptName, cancel);

    /// <inheritdoc/>
    public async Task<string> Lead(CancellationToken cancel)
    {
        if (server.LastStatus is not { } status)
        {
            return "";
        }

        var warning = await _primaryLoop.Reconcile(status, server.DataDirectory.LatestTimeline(), cancel);
        await _slots.Reconcile(status, cancel);
        _slots.HoldBackConsumers(_primaryLoop.Standbys);
        return warning;
    }

    /// <inheritdoc/>
    public Task FlushBuffers() => _primaryLoop.FlushBuffers();

    /// <inheritdoc/>
    public Task<string> ApplyBacklog(TimeSpan limit, CancellationToken cancel) =>
        _promotion.OrWithoutArchive(() => _promotion.ApplyBacklog(limit, cancel), Launch, limit, cancel);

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
        RequiredPosition.Clear(server);
        _slots.HoldBackConsumers(_promotion.List.Standbys);
        return _promotion.OrWithoutArchive(() => _promotion.Promote(limit, cancel), Launch, limit, cancel);
    }

    /// <inheritdoc/>
    public Task<bool> UndoPromotion(DataReport own, TimeSpan limit) => _promotion.Undo(own, limit);

    /// <inheritdoc/>
    public Task<long?> CountCommits() => server.CountCommits();

    /// <summary>Stops the server, because PostgreSQL cannot be demoted while it runs.</summary>
    public Task<StopOutcome> Demote(TimeSpan limit) => Terminate(limit);

    /// <inheritdoc/>
    public Task<StopOutcome> Stop(TimeSpan limit) => Terminate(limit);

    /// <inheritdoc/>
    public Task<string> HandBack(CancellationToken cancel) => PostgresHandBack.Run(server, cancel);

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
        server.Source is { } source && status.Sender == server.Facts.Cluster.AddressOf(source);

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

        if (role == ServerRole.Standby && status.IsDelayed
            && !server.Facts.IsMarked(server.Facts.Cluster.Self, DatabaseNames.NoSync))
        {
            yield return new SettingDrift(
                "recovery_min_apply_delay",
                $"recovery_min_apply_delay is set, so after a failover this standby acknowledges no commits until the delay has passed. Set it to 0, or run 'ha db mark {server.Facts.Cluster.Self} no-sync'",
                CanRestore: false);
        }

        if (isReplicating && _follower.LoginError() is { Length: > 0 } refusal)
        {
            yield return new SettingDrift("login", $"the standby is replicating, but a new connection to the primary would fail: {refusal}", CanRestore: false);
        }
    }

    // A WAL receiver that hangs still counts as streaming, and does not update the primary's position. Assume that
    // the primary has more WAL, so that the lag grows for as long as the receiver makes no progress.
    private static (ulong Received, ulong Applied) ProgressOf(PostgresStatus status) =>
        status.ReceiverId > 0 && ServerProcess.IsBlocked(status.ReceiverId)
            ? (Math.Max(status.Progress.Received, status.Progress.Applied + 1), status.Progress.Applied)
            : status.Progress;
}
