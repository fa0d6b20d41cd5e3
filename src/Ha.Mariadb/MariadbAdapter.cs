using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Data;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;
using MySqlConnector;

namespace Ha.Mariadb;

/// <summary>Observes and controls a MariaDB or MySQL server for <see cref="DatabaseInstance"/>.</summary>
internal sealed class MariadbAdapter : IDatabaseAdapter
{
    private const string ForeignServerError =
        "the running server was not started by the cluster, so the cluster restarts it (except in maintenance mode)";

    // After a failed write to its binlog, the server sleeps for a minute, even if there is space again at once.
    private const string AwaitsSpaceSql =
        "select id from information_schema.processlist where state = 'Waiting for someone to free space' limit 1";

    private static readonly TimeSpan s_clientGracePeriod = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan s_spaceInterval = TimeSpan.FromSeconds(2);

    private readonly MariadbServer _server;
    private readonly MariadbFollower _follower;
    private readonly MariadbCloning _cloning;
    private readonly MariadbPrimaryLoop _primaryLoop;
    private readonly MariadbPromotion _promotion;
    private readonly MariadbDemotion _demotion;
    private readonly MariadbDrifts _drifts;
    private readonly ScheduledEvents _events;
    private readonly DatabaseList _databases;
    private readonly RelayLogRecovery _relayLog;
    private readonly FilterMark _filter;
    private readonly AgentAccounts _accounts;
    private readonly TableDigests _tables;
    private readonly PeriodicCheck<bool> _awaitsSpace;

    // The serial of the record under which writes without a binlog were found.
    private long? _unloggedAt;

    public MariadbAdapter(MariadbServer server)
    {
        (_server, _relayLog) = (server, new RelayLogRecovery(server));
        (_follower, _primaryLoop) = (new MariadbFollower(server, _relayLog), new MariadbPrimaryLoop(server));
        (_promotion, _demotion) = (new MariadbPromotion(server), new MariadbDemotion(server));
        (_drifts, _events, _cloning) =
            (new MariadbDrifts(server), new ScheduledEvents(server), new MariadbCloning(server));
        _databases = new DatabaseList(server);
        (_filter, _accounts, _tables) = (new FilterMark(server), new AgentAccounts(server), new TableDigests(server));
        _awaitsSpace = new(server.Time, s_spaceInterval, false, MariadbServer.IsExpected);
    }

    public MariadbServer Mariadb => _server;

    /// <inheritdoc/>
    public DatabaseServer Server => _server;

    /// <inheritdoc/>
    public DatabasePolicy Policy => new()
    {
        Rejoin = _server.Settings.AutoClone ? RejoinPolicy.Clone : RejoinPolicy.None,
        MayWriteAlone = _server.Settings.ContinuesWithoutReplicas,
        SilenceTimeout = _server.Settings.SilenceTimeout,
        MaxLag = _server.Settings.MaxLag,
        ClientGracePeriod = s_clientGracePeriod,
    };

    /// <inheritdoc/>
    public IReadOnlyList<string> DataDirectories => [_server.Settings.Data, .. _server.External.KeptDirectories];

    /// <inheritdoc/>
    public bool WasWritable => _server.LastStatus is { IsReadOnly: false };

    /// <inheritdoc/>
    public bool IsUrgent => _follower.NeedsRepoint;

    /// <inheritdoc/>
    public bool IsBusy => _server.IsBusy;

    /// <inheritdoc/>
    public string MissingData => _filter.HasSkipped
        ? "the transactions that a replication filter may have skipped are missing" : _databases.Missing;

    /// <inheritdoc/>
    public string Backlog => _server.LastStatus is { } status && status.Number > status.AppliedNumber
        ? $"{status.Number - status.AppliedNumber} transactions" : "";

    /// <inheritdoc/>
    public bool IsExpected(Exception failure) => MariadbServer.IsExpected(failure);

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => _server.Programs.CheckInstalled(cancel);

    /// <inheritdoc/>
    public string CheckFiles() => _server.Settings.TlsAuthority is { } path
        && !_server.Account.Impersonate(() => AdoptionFindings.IsReadable(path))
            ? $"the user {_server.Account.Name} cannot read {path}" : "";

    /// <inheritdoc/>
    public async Task<string> CheckBeforeStart(CancellationToken cancel)
    {
        await _server.External.Reload(cancel);
        return _server.Facts.Record is null && _server.DataDirectory.Kind is DataKind.None or DataKind.Fresh
            ? MariadbInspection.OtherDataDirectory(_server.Settings, await _server.Programs.ConfiguredOptions(cancel)) : "";
    }

    /// <inheritdoc/>
    public async Task<(ServerRole? Role, string Failure)> Probe(CancellationToken cancel)
    {
        // The dialect of the programs is needed for every later decision.
        await _server.Programs.CheckInstalled(cancel);
        if (await _server.QueryStatus(cancel) is not { } status)
        {
            // A server that was started outside the cluster may lack the agent's database user, so it is identified by
            // its command line.
            return (null, ServerProcess.TitleOf(_server.Process.Id) is { Length: > 0 } title
                && !title.Contains(MariadbPrograms.PidFile, StringComparison.Ordinal) ? ForeignServerError : "");
        }

        var isOurs = status.IsOurs || await _server.Inherited.TryAccept(status, cancel);
        var isOfEarlierCluster = status is { IsOurs: true, Sets: null } && _server.DataDirectory.Marker is not null;
        var isPrimary = !status.IsReadOnly && (_server.Facts.Record is { } record
            ? record.Primary == _server.Facts.Cluster.Self
            : (_server.Inherited.IsRunning || isOfEarlierCluster) && status.Source is null or { Receiving: "No" });
        return (isPrimary ? ServerRole.Primary : ServerRole.Standby, isOurs ? "" : ForeignServerError);
    }

    /// <inheritdoc/>
    public Task<ConnectionResult> CheckConnection() => MariadbConnectionCheck.Run(_server);

    /// <inheritdoc/>
    public async Task<LoginFailure?> TestLogin(string address, ValueMap<string> changed)
    {
        var failure = await MariadbInspection.TestLogin(_server.Settings, address, CancellationToken.None);
        return failure is not { IsRefused: true } ? failure : failure with
        {
            Text = $"rejects the replication user '{_server.Settings.ReplicationUser}' ({failure.Text}); let that user log in from all nodes",
        };
    }

    /// <inheritdoc/>
    public async Task ObserveForeign(CancellationToken cancel)
    {
        if (_server.Facts.Record is not { } record || record.Primary != _server.Facts.Cluster.Self)
        {
            return;
        }

        // The administrator may have replaced the files since the stop.
        _server.DataDirectory.Forget();
        if (await UnloggedWrites.Check(_server, await _server.QueryStatus(cancel), cancel))
        {
            _unloggedAt = record.Serial;
        }

        // No replica has those writes. A new serial would cancel a pending 'ha db adopt'.
        if (_unloggedAt == record.Serial && record.Needed > 0 && _server.Facts.AcceptedLoss is null)
        {
            await _server.Facts.CommitRecord(record, record with { Serial = record.Serial + 1, Needed = 0 }, cancel);
        }
    }

    /// <inheritdoc/>
    public void Reset(bool isPromoted)
    {
        _follower.Reset();
        _primaryLoop.Reset(isPromoted);
        _events.Reset(isPromoted);
        _drifts.Reset();
        _tables.Reset();
        _awaitsSpace.Reset();
        if (isPromoted)
        {
            _filter.Clear();
        }

        _server.External.Outside.Reset();
        if (isPromoted && _server.External.Outside.AreFound)
        {
            _server.External.Outside.Clear();
        }
    }

    /// <inheritdoc/>
    public void Resume() => _primaryLoop.Resume();

    /// <inheritdoc/>
    public async Task<ServerView> Observe(ServerRole role, CancellationToken cancel)
    {
        var isRunning = _server.Process.Find();
        if (!isRunning && role == ServerRole.Standby)
        {
            await _server.External.CheckOutside(cancel);
            await UnloggedData.Protect(_server, cancel);
        }

        var view = await ObserveServer(role, isRunning, cancel);
        return role == ServerRole.Standby && UnloggedData.DivergenceOf(_server) is { } unlogged
            ? view with { Divergence = unlogged } : view;
    }

    private async Task<ServerView> ObserveServer(ServerRole role, bool isRunning, CancellationToken cancel)
    {
        var status = isRunning ? await _server.QueryStatus(cancel) : null;
        await UnloggedWrites.Check(_server, status, cancel);
        var mayChange = !_server.Facts.IsPaused;
        if (mayChange && _server.Inherited.IsRunning)
        {
            _server.Inherited.EndSupervisor();
        }

        status = status is null || !mayChange ? status : await _cloning.RestoreBinlogPosition(status, cancel);
        status = status is null || await _server.External.CheckRecovery(status, cancel) ? status : null;
        if (status is { IsOurs: true } && _server.External.MayBeginNewHistory && _server.Recovery.Problem.Length > 0)
        {
            _server.External.BeginNewHistory();
        }

        if (status is not null)
        {
            _server.LimitLog(_server.DataDirectory.StartLog);
        }

        var (kind, (identity, isOwn)) = (_server.DataDirectory.Kind, _server.Identify());
        var view = new ServerView(!isRunning ? ServerPhase.Down : status is null ? ServerPhase.Silent : ServerPhase.Up)
        {
            Identity = identity,
            CanStart = kind != DataKind.None,
            IsUnmarked = kind == DataKind.Unmarked,
            NeedsFirstCopy = kind is DataKind.None or DataKind.Fresh && _server.Facts.Record is not null,
        };
        if (!isRunning && !_server.External.MayBeginNewHistory
            && await _server.External.FindMismatch(cancel) is { Length: > 0 } mismatch)
        {
            return view with
            {
                CanStart = false,
                Divergence = new Divergence(mismatch),
                Drifts = [new SettingDrift("", mismatch, CanRestore: false)],
            };
        }

        if (status is null)
        {
            await (isRunning && role == ServerRole.Standby ? _follower.ReportFullDisk(cancel) : Task.CompletedTask);
            var error = isRunning ? _server.LastError : _server.DataDirectory.ReadLastError(_server.Programs.ErrorLog);
            return view with { Problem = error, Divergence = _follower.DivergenceWhileDown(isRunning ? "" : error) };
        }

        if (role == ServerRole.Standby && status.IsOurs && _server.Recovery.Problem is { Length: > 0 } problem)
        {
            return view with { IsWritable = !status.IsSealed, IsComplete = false, Divergence = new(problem) };
        }

        await _server.External.Track(status, cancel);
        return role == ServerRole.Standby && mayChange && await _relayLog.Continue(status, cancel)
            ? view with { Phase = ServerPhase.Silent, Problem = "the replica has restarted, and is still applying the transactions left in its relay log. Wait for it to finish" }
            : await ObserveRunning(
                view, role, status, isComplete: kind == DataKind.Marked ? _server.IsComplete : isOwn, cancel);
    }

    private async Task<ServerView> ObserveRunning(
        ServerView view, ServerRole role, MariadbStatus status, bool isComplete, CancellationToken cancel)
    {
        var isReplica = role == ServerRole.Standby;
        if (isReplica)
        {
            _databases.Check(status);
            _filter.Observe(status);
        }
        else if (status.IsOurs)
        {
            _primaryLoop.TrackLog(status);
        }

        var errant = isReplica ? await _follower.Errant.Check(status, cancel) : null;
        var drifts = _drifts.Of(role, status);
        var difference = isReplica ? _tables.Difference(_follower.IsReplicating(status)) : "";
        var awaitsSpace = !isReplica && _awaitsSpace.Poll(
            async () => await _server.QueryColumn(AwaitsSpaceSql, CancellationToken.None) is [_]);
        var running = view with
        {
            WhyUnready = difference.Length > 0 || !isReplica ? difference : _drifts.LoginProblem,
            WriteError = awaitsSpace ? "it found its disk full, and tries again only once a minute" : "",
            IsWritable = isReplica ? !status.IsSealed : !status.IsReadOnly || status.Source is null,
            Position = view.Identity == 0 ? default : _server.PositionAt(status.Number),
            MissingData = isReplica ? MissingData : "",
            Failure = status.IsOurs ? "" : ForeignServerError,
            Finding = isReplica ? null : _primaryLoop.ResetLog ?? _primaryLoop.Blocked,
            SkipsReplicas = !isReplica && !status.IsReadOnly
                && (!status.IsWaiting || MariadbDrifts.EndsWaiting(drifts)),
            IsComplete = !isReplica || (isComplete
                && status.Source?.ApplyError.Number is not > 0),
            IsReplicating = _follower.IsReplicating(status),
            IsAcknowledging = status.MayAcknowledge,
            Progress = status.Source is null ? default : (status.Number, status.AppliedNumber),
            Divergence = errant ?? _follower.Divergence,
            Problem = isReplica ? _follower.Error : "",
            Drifts =
            [
                .. drifts, .. _accounts.Drifts(status), .. _follower.Errant.Drifts, .. isReplica ? [] : _events.Drifts,
            ],
            IsInherited = _server.Inherited.IsRunning,
            RestartReason = _server.Inherited.IsRunning ? "the previous agent has started the server" : _drifts.RestartReason,
            Settings = _drifts.Digests,
        };
        return running.WithWarnings(difference);
    }

    /// <inheritdoc/>
    public bool HasRoomForCopy() =>
        DiskSpace.HasRoomForCopy(_server.Account, _server.Settings.Data, MariadbDataDirectory.IsCopied);

    /// <inheritdoc/>
    public Task<string> Restore(SettingDrift drift, CancellationToken cancel) => drift.Name switch
    {
        ErrantTransactions.DriftName => _follower.DropHarmlessTransactions(cancel),
        AgentAccounts.Replication or AgentAccounts.Local => _accounts.Restore(drift, cancel),
        _ => _drifts.Restore(drift, cancel),
    };

    /// <inheritdoc/>
    public Task<string> Launch(CancellationToken cancel) => _follower.Launch(cancel);

    /// <inheritdoc/>
    public async Task Follow(CancellationToken cancel)
    {
        if (_server.LastStatus is { } status)
        {
            await _follower.Follow(status, cancel);
            await _demotion.AllowPrivilegedWritesWhenDue(cancel);
        }
    }

    /// <inheritdoc/>
    public Task Hold(CancellationToken cancel) =>
        Task.WhenAll(_follower.Hold(cancel), _server.External.Finish(cancel));

    /// <inheritdoc/>
    public Task Watch(ServerRole role, CancellationToken cancel)
    {
        var status = _server.Process.IsAlive() ? _server.LastStatus : null;
        return Task.WhenAll(
            _server.External.Finish(cancel),
            role != ServerRole.Primary ? _follower.Watch(status, cancel)
            : status is { IsOurs: true } ? RecordContents(cancel) : Task.CompletedTask);
    }

    /// <inheritdoc/>
    public async Task<string> Seal(CancellationToken cancel)
    {
        await _server.Execute(sql => sql.ReadOnlySql, cancel);
        return "";
    }

    /// <inheritdoc/>
    public async Task<RepairResult> Clone(string keptName, CancellationToken cancel)
    {
        await _follower.Hold(cancel);
        var result = await _cloning.Run(keptName, cancel);
        if (result.Error.Length == 0)
        {
            _filter.Clear();
            _server.External.Outside.Clear();
            _follower.Reset();
            _tables.Reset();
        }

        return result;
    }

    /// <summary>The primary of an earlier cluster keeps its era, which its replicas have too.</summary>
    public SyncRecord Adopt(SyncRecord record) =>
        _server.Inherited.IsRunning ? _server.Inherited.Adopt(record) : record;

    /// <inheritdoc/>
    public async Task<string> Lead(CancellationToken cancel)
    {
        await _events.Lead(cancel);
        var warnings = _server.LastStatus is { } status ? await _primaryLoop.Reconcile(status, cancel) : "";
        await RecordContents(cancel);
        return warnings;
    }

    /// <inheritdoc/>
    public Task<DataReport?> GetDataReport(CancellationToken cancel) =>
        _relayLog.IsActive ? Task.FromResult<DataReport?>(null)
            : _server.GetDataReport(_follower.Errant.IsDiverged, cancel);

    /// <inheritdoc/>
    public Task<bool> Detach(bool isCandidate, CancellationToken cancel) => _server.Detach(cancel);

    /// <inheritdoc/>
    public Task<string> BeforeAnswer(CancellationToken cancel) => _server.Lineage.PublishHeld(cancel);

    /// <inheritdoc/>
    public PromotionAnswer Confirm(PromotionView view, PromotionAnswer.Yes allowed) =>
        _server.LastStatus?.Sets is { } sets
            ? LineageChecks.Confirm(view, allowed, sets.All, _server.Lineage.HeldBy) : allowed;

    /// <summary>Makes a running primary stop waiting for replicas. The agent's other settings end with the
    /// process.</summary>
    public Task<string> HandBack(CancellationToken cancel) => WasWritable && _server.Process.IsAlive()
        ? _server.Control(sql => $"set global {sql.SemiSyncPrimary} = 0", cancel) : Task.FromResult("");

    /// <inheritdoc/>
    public Task<string> ApplyBacklog(TimeSpan limit, CancellationToken cancel) =>
        _server.LastStatus?.Source?.Applying == "Yes" ? _server.WaitUntilApplied(limit, cancel, countsProgress: true)
            : Task.FromResult("");

    /// <inheritdoc/>
    public Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel) =>
        _promotion.Fetch(after, cancel);

    /// <inheritdoc/>
    public async Task<(SyncRecord? Record, string Error)> PreparePromotion(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel) =>
        await UnloggedData.BeforePromotion(_server, previous, cancel) is [_, ..] error ? (null, error)
            : await _promotion.Prepare(previous, own, limit, cancel);

    /// <inheritdoc/>
    public Task<string> RequireStandbys(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.RequireStandbys(record, cancel);

    /// <inheritdoc/>
    public Task<string> EnableWrites(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.EnableWrites(record, cancel);

    /// <inheritdoc/>
    public Task<long?> CountCommits() => _promotion.CountCommits();

    /// <inheritdoc/>
    public Task<StopOutcome> Demote(TimeSpan limit) => EndRole(() => _demotion.Demote(limit));

    /// <inheritdoc/>
    public Task<StopOutcome> Stop(TimeSpan limit) => EndRole(async () =>
    {
        await _server.Inherited.BeforeStop();
        return await _demotion.Stop(limit, _follower.Errant.IsDiverged);
    });

    private async Task RecordContents(CancellationToken cancel)
    {
        await _databases.Record(_drifts.HasBinlogFilter, cancel);
        await _tables.Record(_drifts.HasBinlogFilter, cancel);
    }

    // The files of a server that has exited by itself may be gone for another reason than DROP DATABASE.
    private async Task<StopOutcome> EndRole(Func<Task<StopOutcome>> end)
    {
        var wasRunning = _server.Process.Find();
        _server.Inherited.EndSupervisor();
        await UnloggedWrites.Check(_server, wasRunning ? _server.LastStatus : null, CancellationToken.None);
        var outcome = await end();
        if (wasRunning && outcome == StopOutcome.Clean)
        {
            await _databases.Finish();
        }

        return outcome;
    }
}
