using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Observes and controls a MariaDB or MySQL server for <see cref="DatabaseInstance"/>.</summary>
internal sealed class MariadbAdapter : IDatabaseAdapter
{
    private const string ForeignServerError =
        "the running server was not started by the cluster and must be restarted. To keep systemd from starting it, run 'systemctl disable "
        + "mariadb.socket mariadb' (for MySQL, 'systemctl disable mysql')";

    private static readonly TimeSpan s_clientGracePeriod = TimeSpan.FromMilliseconds(300);

    private readonly MariadbServer _server;
    private readonly MariadbFollower _follower;
    private readonly MariadbCloning _cloning;
    private readonly MariadbPrimaryLoop _primaryLoop;
    private readonly MariadbPromotion _promotion;
    private readonly MariadbDemotion _demotion;
    private readonly MariadbDrifts _drifts;
    private readonly ScheduledEvents _events;

    public MariadbAdapter(MariadbServer server)
    {
        (_server, _follower, _primaryLoop) = (server, new MariadbFollower(server), new MariadbPrimaryLoop(server));
        (_promotion, _demotion) = (new MariadbPromotion(server), new MariadbDemotion(server));
        (_drifts, _events, _cloning) =
            (new MariadbDrifts(server), new ScheduledEvents(server), new MariadbCloning(server));
    }

    public MariadbServer Mariadb => _server;

    /// <inheritdoc/>
    public DatabaseServer Server => _server;

    /// <inheritdoc/>
    public DatabasePolicy Policy => new()
    {
        Rejoin = _server.Settings.AutoClone ? RejoinPolicy.Clone : RejoinPolicy.None,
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
    public bool IsExpected(Exception failure) => MariadbServer.IsExpected(failure);

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => _server.Programs.CheckInstalled(cancel);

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

        var isPrimary = !status.IsReadOnly && _server.Facts.Record?.Primary == _server.Facts.Cluster.Self;
        return (isPrimary ? ServerRole.Primary : ServerRole.Standby, status.IsOurs ? "" : ForeignServerError);
    }

    /// <inheritdoc/>
    public void Reset(bool isPromoted)
    {
        _follower.Reset();
        _primaryLoop.Reset(isPromoted);
        _events.Reset(isPromoted);
        _drifts.Reset();
    }

    /// <inheritdoc/>
    public async Task<ServerView> Observe(ServerRole role, CancellationToken cancel)
    {
        var isRunning = _server.Process.Find();
        var status = isRunning ? await _server.QueryStatus(cancel) : null;
        status = status is null ? null : await _cloning.RestoreBinlogPosition(status, cancel);
        var (kind, (identity, isOwn)) = (_server.DataDirectory.Kind, _server.Identify());
        var view = new ServerView(!isRunning ? ServerPhase.Down : status is null ? ServerPhase.Silent : ServerPhase.Up)
        {
            Identity = identity,
            CanStart = kind != DataKind.None,
            NeedsFirstCopy = kind is DataKind.None or DataKind.Fresh && _server.Facts.Record is not null,
            DiskWarning = _server.DiskWarning(),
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
            var error = isRunning ? _server.LastError : _server.DataDirectory.ReadLastError();
            return view with { Problem = error, Divergence = _follower.DivergenceWhileDown(isRunning ? "" : error) };
        }

        await _server.External.Track(status, cancel);
        var isReplica = role == ServerRole.Standby;
        var errant = isReplica ? await _follower.Errant.Check(status, cancel) : null;
        return view with
        {
            IsWritable = !isReplica || !status.IsSealed,
            Position = identity == 0 ? default : _server.PositionAt(status.Number),
            IsComplete = !isReplica || ((kind == DataKind.Marked ? _server.IsComplete : isOwn)
                && status.Source?.ApplyError.Number is not > 0),
            IsReplicating = _follower.IsReplicating(status),
            IsAcknowledging = status.MayAcknowledge,
            Progress = status.Source is null ? default : (status.Number, status.AppliedNumber),
            Divergence = errant ?? _follower.Divergence,
            Problem = isReplica ? _follower.Error : "",
            Drifts = [.. _drifts.Of(role, status), .. _follower.Errant.Drifts, .. isReplica ? [] : _events.Drifts],
            RestartReason = _drifts.RestartReason,
        };
    }

    /// <inheritdoc/>
    public bool HasRoomForCopy() =>
        DiskSpace.HasRoomForCopy(_server.Account, _server.Settings.Data, MariadbDataDirectory.IsCopied);

    /// <inheritdoc/>
    public Task<string> Restore(SettingDrift drift, CancellationToken cancel) =>
        drift.Name == ErrantTransactions.DriftName ? _follower.DropHarmlessTransactions(cancel)
            : _drifts.Restore(drift, cancel);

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
            _follower.Reset();
        }

        return result;
    }

    /// <inheritdoc/>
    public async Task<string> Lead(CancellationToken cancel)
    {
        await _events.Lead(cancel);
        return _server.LastStatus is { } status ? await _primaryLoop.Reconcile(status, cancel) : "";
    }

    /// <inheritdoc/>
    public Task<DataReport?> GetDataReport(CancellationToken cancel) =>
        _server.GetDataReport(_follower.Errant.IsDiverged, cancel);

    /// <inheritdoc/>
    public Task<bool> Detach(bool isCandidate, CancellationToken cancel) => _server.Detach(cancel);

    /// <inheritdoc/>
    public Task<string> BeforeAnswer(CancellationToken cancel) => _server.Lineage.PublishHeld(cancel);

    /// <inheritdoc/>
    public PromotionAnswer Confirm(PromotionView view, PromotionAnswer.Yes allowed) =>
        _server.LastStatus?.Sets is { } sets
            ? LineageChecks.Confirm(view, allowed, sets.All, _server.Lineage.HeldBy) : allowed;

    /// <inheritdoc/>
    public Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel) =>
        _promotion.Fetch(after, cancel);

    /// <inheritdoc/>
    public Task<(SyncRecord? Record, string Error)> PreparePromotion(
        SyncRecord? previous, DataReport own, TimeSpan limit, CancellationToken cancel) =>
        _promotion.Prepare(previous, own, limit, cancel);

    /// <inheritdoc/>
    public Task<string> RequireStandbys(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.RequireStandbys(record, cancel);

    /// <inheritdoc/>
    public Task<string> EnableWrites(SyncRecord record, TimeSpan limit, CancellationToken cancel) =>
        _promotion.EnableWrites(record, cancel);

    /// <inheritdoc/>
    public Task<long?> CountCommits() => _promotion.CountCommits();

    /// <inheritdoc/>
    public Task<StopOutcome> Demote(TimeSpan limit) => _demotion.Demote(limit);

    /// <inheritdoc/>
    public Task<StopOutcome> Stop(TimeSpan limit) => _demotion.Stop(limit, _follower.Errant.IsDiverged);
}
