using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Mariadb;

/// <summary>One <c>ha:mariadb</c> resource on this host. It executes the scheduler's actions. Between actions, it keeps
/// the server in the requested role, monitors the server, and reports its replication position to nodes that are about
/// to be promoted.</summary>
internal sealed class MariadbInstance : IDatabaseInstance
{
    // Subtracted from the promotion score of a server without user databases, before the first promotion. It must be
    // less than the starting score of 100, and more than the number of nodes, since each node that is ahead costs one
    // point.
    private const int FreshHandicap = 50;

    private const string ForeignServerError =
        "a server runs that the cluster did not start: systemctl disable --now mariadb.socket mariadb (or mysql)";

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_killTimeout = TimeSpan.FromSeconds(10);

    private readonly MariadbServer _server;
    private readonly MariadbFollower _follower;
    private readonly MariadbPrimaryLoop _primaryLoop;
    private readonly MariadbPromotion _promotion;
    private readonly MariadbDemotion _demotion;
    private readonly ServerLock _serverLock = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private volatile string _failure = "";
    private long _polledAt;
    private int _watched;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public MariadbInstance(MariadbServer server, Action ended)
    {
        (_server, _ended, _follower, _primaryLoop) =
            (server, ended, new MariadbFollower(server), new MariadbPrimaryLoop(server));
        (_promotion, _demotion) = (new MariadbPromotion(server), new MariadbDemotion(server));
        _ = Task.Run(() => _serverLock.RunLoop(
            server.Facts.Cluster, server.Time, Reconcile,
            () => s_pollInterval,
            MariadbServer.IsExpected, server.Log));
    }

    public MariadbServer Server => _server;

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => _server.Programs.CheckInstalled(cancel);

    /// <summary>Starts the server as a replica. May return before the server is running, because a former primary may
    /// have to wait for the new primary, whose promotion must not be blocked by this action.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (await _server.Programs.CheckInstalled(cancel) is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        using var locked = await _serverLock.Acquire(cancel);
        if (_server.Process.Find()
            && await _server.QueryStatus(cancel) is not { IsOurs: true, IsReadOnly: true })
        {
            _server.Log("a server runs that the cluster did not start, or that accepts writes: it is ended");
            if (!await _demotion.Stop(limit / 2))
            {
                return (Failed, "a server runs here, and cannot be ended");
            }
        }

        _failure = "";
        _follower.Reset();
        _wanted = ServerRole.Standby;
        var step = _follower.NextJoinStep();
        var isStarting = step is MariadbJoinStep.StartWhole or MariadbJoinStep.StartToFollow;
        if ((isStarting || step == MariadbJoinStep.Refuse) && !_server.Process.IsAlive()
            && await _follower.Step(cancel) is { Length: > 0 } error)
        {
            return (isStarting ? Failed : NotInstalled, error);
        }

        // Wait for a normal startup only. Copying data, waiting for a primary and a long crash recovery continue in the
        // background.
        var began = _server.Time.GetTimestamp();
        while (isStarting && _server.Time.GetElapsedTime(began) < limit / 2
            && await _server.QueryStatus(cancel) is null)
        {
            if (!_server.Process.Find())
            {
                return _server.DataDirectory.DiskWarning().Length > 0 || _follower.DetectTruncateFailure() ? (Ok, "")
                    : (Failed, $"the server ended as it started: {_server.DataDirectory.ReadLastError()}");
            }

            await Task.Delay(s_readyInterval, _server.Time, cancel);
        }

        await Reconcile(cancel);
        return (Ok, "");
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        using var locked = await _serverLock.Interrupt();
        _wanted = ServerRole.Stopped;
        var publishing = _demotion.PublishDemotion(score: null);
        var isGone = await _demotion.Stop(limit * 0.9);
        await publishing;
        await _follower.PublishNotAcking(CancellationToken.None);
        return isGone ? (Ok, "") : (Failed, "the server's process cannot be ended");
    }

    /// <summary>Demotes the primary to a replica. The server keeps running unless it has commits that are still waiting
    /// for a replica.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        if (_wanted != ServerRole.Primary && _server.LastStatus is not { IsReadOnly: false } && _server.Process.Find())
        {
            return (Ok, "");
        }

        using var locked = await _serverLock.Interrupt();
        _wanted = ServerRole.Standby;

        // Keep the Unfit score, which a monitor published when the server exited, until the server replicates again.
        // Changing the score would cost another commit to the replicated log while clients wait for the failover.
        var score = _server.Facts.ScoreOf(_server.Facts.Cluster.Self) == PromotionScoreRules.Unfit
            ? PromotionScoreRules.Unfit : (int?)null;
        var publishing = _demotion.PublishDemotion(score);
        var isDone = await _demotion.Demote(limit * 0.9);
        await publishing;
        _follower.Reset();
        return isDone ? (Ok, "") : (Failed, "the server's process cannot be ended");
    }

    /// <summary>Promotes the server to primary.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_wanted == ServerRole.Primary && _server.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_server.Process.Find())
        {
            return (Failed, _follower.Error.Length > 0 ? _follower.Error : "the server does not run yet");
        }

        if (await _promotion.Run(limit / 2, cancel) is { Length: > 0 } error)
        {
            _server.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        (_wanted, _failure) = (ServerRole.Primary, "");
        _primaryLoop.Reset(isPromoted: true);
        WatchProcess();
        return (Ok, "");
    }

    /// <summary>Returns the OCF status, based on whether the process exists and on the latest result of the reconcile
    /// loop.</summary>
    public async Task<(int Code, string Reason)> Monitor(CancellationToken cancel)
    {
        if (_server.Process.IsAlive() || _server.Process.Find())
        {
            if (_wanted == ServerRole.Stopped)
            {
                await Adopt(cancel);
            }

            var failed = _wanted == ServerRole.Primary ? FailedPromoted : Failed;
            var isSilent = _server.LastStatus is not null && _server.SinceLastReply > _server.Settings.SilenceTimeout;
            return _failure.Length > 0 ? (failed, _failure)
                // Do not fail a server whose disk is full: it is mostly unresponsive, but recovers once space is freed.
                : isSilent && _server.DataDirectory.DiskWarning().Length == 0
                    ? (failed, $"the server has not answered for {_server.SinceLastReply.TotalSeconds:0.0} s")
                : _wanted == ServerRole.Primary ? (RunningPromoted, "")
                : _follower.Error.Length > 0 ? (Degraded, _follower.Error) : (Ok, "");
        }

        if (_wanted == ServerRole.Standby && _failure.Length == 0)
        {
            return _follower.Error.Length > 0 || _server.LastStatus is null
                ? (Degraded, _follower.Error.Length > 0 ? _follower.Error : "is on its way to follow")
                : (NotRunning, "the server ended");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a replica is promoted. If no replica can
            // take over, the score is only removed, and this node is later restarted as the primary.
            _server.Log("the server's process is gone");
            using var locked = await _serverLock.Interrupt();
            await _demotion.PublishDemotion(_server.Facts.HasSuccessors ? PromotionScoreRules.Unfit : null)
                .ConfigureAwait(
                false);
            _server.ClearStatus();
        }

        _wanted = ServerRole.Stopped;
        return (NotRunning, _failure);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _serverLock.Dispose();
        _server.Dispose();
    }

    private async Task Adopt(CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_wanted != ServerRole.Stopped)
        {
            return;
        }

        if (await _server.QueryStatus(cancel) is not { } status)
        {
            // A MySQL server that was started outside the cluster lacks the agent's database user, so it is identified
            // by its command line.
            _failure = ServerProcess.TitleOf(_server.Process.Id) is { Length: > 0 } title
                && !title.Contains(MariadbPrograms.PidFile, StringComparison.Ordinal) ? ForeignServerError : _failure;
            return;
        }

        var isPrimary = !status.IsReadOnly && _server.Facts.Record?.Primary == _server.Facts.Cluster.Self;
        _server.Log(isPrimary ? "finds a primary that runs" : "finds a server that runs");
        _failure = status.IsOurs ? "" : ForeignServerError;
        _follower.Reset();
        _primaryLoop.Reset(isPromoted: false);
        _wanted = isPrimary ? ServerRole.Primary : ServerRole.Standby;
    }

    private async Task Reconcile(CancellationToken cancel)
    {
        if (!_server.Facts.Cluster.IsActive || (_wanted == ServerRole.Primary && _primaryLoop.IsJustPromoted))
        {
            return;
        }

        WatchProcess();
        if (_wanted == ServerRole.Primary)
        {
            await _promotion.WithdrawPoll(cancel);
        }

        await AnswerPolls(cancel);
        if (_wanted == ServerRole.Standby)
        {
            await _promotion.Prepare(cancel);
        }

        var isDue = _server.Time.GetElapsedTime(_polledAt) >= s_pollInterval / 2
            || (_wanted == ServerRole.Standby && _follower.NeedsRepoint);
        if (!isDue)
        {
            return;
        }

        _polledAt = _server.Time.GetTimestamp();
        if (!_server.Process.Find())
        {
            if (_wanted != ServerRole.Primary)
            {
                await _follower.PublishNotAcking(cancel);
            }

            if (_wanted == ServerRole.Standby && _failure.Length == 0
                && (_server.LastStatus is null || _follower.Error.Length > 0))
            {
                await _follower.Step(cancel);
            }
        }
        else if (_wanted != ServerRole.Stopped && await _server.QueryStatus(cancel) is { } status)
        {
            await Maintain(status, cancel);
        }
    }

    private void WatchProcess()
    {
        if (_server.Process.IsAlive() && _server.Process.Id != _watched)
        {
            _watched = _server.Process.Id;
            ServerProcess.NotifyOnExit(_watched, _ended, _serverLock.Stopping);
        }
    }

    private async Task Maintain(MariadbStatus status, CancellationToken cancel)
    {
        var (facts, self) = (_server.Facts, _server.Facts.Cluster.Self);
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _server.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _server.Terminate(isClean: false, s_killTimeout);
                return;
            }

            var notes = (string[])[await _primaryLoop.Reconcile(status, cancel), _server.DataDirectory.DiskWarning()];
            await facts.PublishNote(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else
        {
            if (!status.IsSealed)
            {
                _server.Log("the server accepts writes, and nobody promoted it: it is read_only again");
                await _server.Execute(sql => sql.ReadOnlySql, cancel);
            }
            else if (status is { IsQuiesced: true, IsWaiting: true })
            {
                await _server.Execute(sql => $"set global {sql.SemiSyncPrimary} = 0", cancel);
            }

            if (await _follower.Follow(status, cancel))
            {
                return;
            }
        }

        if (_failure.Length > 0 || !_promotion.HasOpenPoll)
        {
            await facts.PublishScore(ScoreOf(status), cancel);
        }

        if (facts.Record is null && !_answered.Contains("first") && await _server.GetDataReport(cancel) is { } own)
        {
            _answered.Add("first");
            await facts.PublishPosition("first", own, cancel);
        }
    }

    private int? ScoreOf(MariadbStatus status)
    {
        var (facts, kind) = (_server.Facts, _server.DataDirectory.Kind);
        if (_failure.Length > 0 || status.Source?.ApplyError.Number is > 0 || _server.Lineage.ErrantTransactionsError(
            status).Length > 0
            || (kind == DataKind.Marked && !_server.IsComplete))
        {
            return null;
        }

        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        var own = new WalPosition(_server.DataDirectory.Marker?.Era ?? 0, status.Number);
        return PromotionScoreRules.Compute(new ScoreView(facts.Cluster.Self, state, facts.Record, own, known))
            // Prefer a node with user databases over a node with only a fresh package installation.
            - (facts.Record is null && kind == DataKind.Fresh ? FreshHandicap : 0);
    }

    private async Task AnswerPolls(CancellationToken cancel)
    {
        foreach (var pollId in _server.Facts.OpenPolls.Where(pollId => !_answered.Contains(pollId)).ToList())
        {
            _server.Process.Find();
            if (await _server.Detach(cancel)
                && await _server.GetDataReport(cancel) is { } own
                && (await _server.Lineage.PublishHeld(cancel)).Length == 0
                && (await _server.Facts.PublishPosition(pollId, own, cancel)).Length == 0)
            {
                _answered.Add(pollId);
            }
        }
    }
}
