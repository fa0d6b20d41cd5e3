using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Postgres;

/// <summary>One <c>ha:postgresql</c> resource on this host. It executes the scheduler's actions. Between actions, it
/// keeps the server in the requested role, monitors the server, and reports its WAL position to nodes that are about to
/// be promoted.</summary>
internal sealed class PostgresInstance : IDatabaseInstance
{
    // The fraction of an operation's timeout that is used for stopping the server. The rest is reserved for publishing
    // the new state.
    private const double StopShare = 0.95;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    // How long a newly launched server may take to create its lock file.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_publishTimeout = TimeSpan.FromSeconds(2);

    private readonly PostgresServer _server;
    private readonly PostgresFollower _join;
    private readonly PostgresPrimaryLoop _primaryLoop;
    private readonly PostgresPromotion _promotion;
    private readonly ServerLock _serverLock = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private volatile string _failure = "";
    private long _polledAt;
    private int _watched;
    private volatile int _orphaned;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public PostgresInstance(PostgresServer server, Action ended)
    {
        (_server, _ended) = (server, ended);
        (_join, _primaryLoop, _promotion) =
            (new PostgresFollower(server), new PostgresPrimaryLoop(server), new PostgresPromotion(server));
        _ = Task.Run(() => _serverLock.RunLoop(
            server.Facts.Cluster, server.Time, Reconcile,
            () => s_pollInterval,
            e => PostgresServer.IsExpected(e) || e is UnauthorizedAccessException, server.Log));
    }

    public PostgresServer Server => _server;

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => Task.FromResult(_server.Programs.CheckInstalled());

    /// <summary>Starts the server as a standby. May return before the server is running, because a former primary may
    /// have to wait for the new primary, whose promotion must not be blocked by this action.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (_server.Programs.CheckInstalled() is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        if (_server.DataDirectory.HasData && _server.DataDirectory.Control() is (null, var unreadable))
        {
            return (NotInstalled, unreadable);
        }

        using var locked = await _serverLock.Acquire(cancel);
        if (_server.Process.Find() && await _server.QueryStatus(cancel) is { IsPrimary: true }
            && !await _server.Terminate(limit / 2))
        {
            return (Failed, "a primary runs here, and cannot be ended");
        }

        _failure = "";
        _join.Reset();
        _wanted = ServerRole.Standby;
        var step = _join.NextJoinStep();
        if (step == JoinStep.Refuse)
        {
            await _join.Step(cancel);
            return (NotInstalled, _join.Error);
        }

        if (step == JoinStep.Start && !_server.Process.IsAlive()
            && await _join.Step(cancel) is { Length: > 0 } error)
        {
            return (Failed, error);
        }

        // Wait for a normal startup only. Rewinding, cloning and waiting for a primary continue in the background.
        var began = _server.Time.GetTimestamp();
        while (step == JoinStep.Start && await _server.QueryStatus(cancel) is null)
        {
            if (!_server.Process.Find() && _server.Time.GetElapsedTime(began) > s_appearTimeout)
            {
                // A full disk is not reported as a failed start. The reconcile loop retries until space is available.
                return _server.DataDirectory.DiskWarning().Length > 0 ? (Ok, "")
                    : (Failed, $"the server ended as it started: {_server.DataDirectory.ReadLastError()}");
            }

            // Let a long crash recovery continue in the background. The recurring monitor tracks it.
            if (_server.Time.GetElapsedTime(began) > limit / 2)
            {
                return (Ok, "");
            }

            await Task.Delay(s_readyInterval, _server.Time, cancel);
        }

        await Reconcile(cancel);
        return (Ok, "");
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        var (_, error) = await StopServer(ServerRole.Stopped, limit);
        return error.Length == 0 ? (Ok, "") : (Failed, error);
    }

    /// <summary>Demotes the primary by stopping it. The demotion is complete at that point, and the reconcile loop
    /// restarts the server as a standby.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        var isPrimary = _wanted == ServerRole.Primary || _server.LastStatus is { IsPrimary: true }
            || !_server.Process.Find();
        if (!isPrimary)
        {
            return (Ok, "");
        }

        _join.Reset();

        // Keep the Unfit score, which a monitor published when the server exited, until the server replicates again.
        // Changing the score would cost another commit to the replicated log while clients wait for the failover.
        var score = _server.Facts.ScoreOf(_server.Facts.Cluster.Self) == PromotionScoreRules.Unfit
            ? PromotionScoreRules.Unfit : (int?)null;
        var (_, error) = await StopServer(ServerRole.Standby, limit, score);
        if (error.Length > 0)
        {
            return (Failed, error);
        }

        // Start publishing the final WAL position before returning the result, so that the next promotion candidate
        // already has it.
        _ = IgnoreTimeout(PublishFinalPosition);
        return (Ok, "");
    }

    private async Task PublishFinalPosition()
    {
        using var deadline = new CancellationTokenSource(s_publishTimeout, _server.Time);
        var facts = _server.Facts;
        if (facts.Record is { } record && record.Primary == facts.Cluster.Self && !_server.Process.IsAlive()
            && await _server.GetDataReport(deadline.Token) is { IsAtRest: true } own)
        {
            await facts.PublishFinalPosition(record, own, deadline.Token);
        }
    }

    /// <summary>Promotes the server to primary.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_server.LastStatus is { IsPrimary: true } && _wanted == ServerRole.Primary && _server.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_server.Process.Find())
        {
            return (Failed, _join.Error.Length > 0 ? _join.Error : "the server does not run yet");
        }

        var (list, error) = await _promotion.Run(limit / 2, cancel);
        if (list is null)
        {
            _server.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        _wanted = ServerRole.Primary;
        _failure = "";
        _primaryLoop.Reset(list);
        _server.MarkPromoted();
        WatchProcess();
        return (Ok, "");
    }

    /// <summary>Returns the OCF status, based on whether the process exists and on the latest result of the reconcile
    /// loop. This normally takes microseconds.</summary>
    public async Task<(int Code, string Reason)> Monitor(CancellationToken cancel)
    {
        if (_server.Process.IsAlive() || _server.Process.Find())
        {
            if (_wanted == ServerRole.Stopped)
            {
                await Adopt(cancel);
            }

            return _failure.Length > 0
                ? (_wanted == ServerRole.Primary ? FailedPromoted : Failed, _failure)
                : _server.SinceLastReply > _server.Settings.SilenceTimeout && _server.LastStatus is not null
                ? (_wanted == ServerRole.Primary ? FailedPromoted : Failed,
                    $"the server has not answered for {_server.SinceLastReply.TotalSeconds:0.0} s")
                : _server.LastStatus is { IsPrimary: true } && _wanted == ServerRole.Primary ? (RunningPromoted, "")
                : _join.Error.Length > 0 ? (Degraded, _join.Error) : (Ok, "");
        }

        if (_wanted == ServerRole.Standby && _failure.Length == 0)
        {
            return _join.Error.Length > 0 || _server.LastStatus is null
                ? (Degraded, _join.Error.Length > 0 ? _join.Error : "is on its way to follow")
                : (NotRunning, "the server ended");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a standby is promoted. If no standby can
            // take over, the score is only removed, and this node is later restarted as the primary. The monitor does
            // not wait for the remaining processes to be killed; the next action waits for that on the server lock.
            _server.Log("the server's process is gone");
            if (_orphaned != _watched)
            {
                _server.Process.KillOrphans();
            }

            var score = _server.Facts.HasSuccessors ? PromotionScoreRules.Unfit : (int?)null;
            var publishing = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var lowering = StopServer(ServerRole.Stopped, TimeSpan.FromSeconds(5), score, publishing.SetResult);
            await (await Task.WhenAny(publishing.Task, lowering));
            return (NotRunning, _failure);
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
        if (_wanted != ServerRole.Stopped || await _server.QueryStatus(cancel) is not { } status)
        {
            return;
        }

        _server.Log(status.IsPrimary ? "finds a primary that runs" : "finds a standby that runs");
        _join.Reset();
        _primaryLoop.Reset(null);
        _wanted = status.IsPrimary ? ServerRole.Primary : ServerRole.Standby;
    }

    private async Task<(bool Done, string Error)> StopServer(
        ServerRole role, TimeSpan limit, int? score = null, Action? onPublishing = null)
    {
        var began = _server.Time.GetTimestamp();
        using var locked = await _serverLock.Interrupt();
        _wanted = role;
        using var deadline = new CancellationTokenSource(s_publishTimeout, _server.Time);
        var publishing = Task.WhenAll(
            IgnoreTimeout(() => _server.Facts.PublishScore(score, deadline.Token)),
            IgnoreTimeout(() => _server.Facts.ClearPrimary(deadline.Token)));
        onPublishing?.Invoke();
        var isGone = await _server.Terminate((limit - _server.Time.GetElapsedTime(began)) * StopShare);
        await publishing;
        return isGone ? (true, "") : (false, "a process of the server cannot be ended");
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
            if (_join.NeedsRepoint && _server.Process.IsAlive())
            {
                _join.Repoint();
            }
        }

        if (_wanted == ServerRole.Stopped || _server.Time.GetElapsedTime(_polledAt) < s_pollInterval / 2)
        {
            return;
        }

        _polledAt = _server.Time.GetTimestamp();
        if (!_server.Process.Find())
        {
            if (_wanted == ServerRole.Standby && _failure.Length == 0
                && (_server.LastStatus is null || _join.Error.Length > 0))
            {
                await _join.Step(cancel);
            }

            return;
        }

        if (await _server.QueryStatus(cancel) is { } status)
        {
            await Maintain(status, cancel);
        }
    }

    private void WatchProcess()
    {
        if (_server.Process.IsAlive() && _server.Process.Id != _watched)
        {
            var id = _watched = _server.Process.Id;
            ServerProcess.NotifyOnExit(
                id,
                () =>
                {
                    _server.Process.KillOrphans();
                    _orphaned = id;
                    _ended();
                },
                _serverLock.Stopping);
        }
    }

    private async Task Maintain(PostgresStatus status, CancellationToken cancel)
    {
        var (facts, self) = (_server.Facts, _server.Facts.Cluster.Self);
        var timeline = _server.DataDirectory.LatestTimeline();
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _server.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _server.Process.KillAll(_server.Time, TimeSpan.FromSeconds(5));
                return;
            }

            var wasWell = _failure.Length == 0;
            _failure = status.IsPrimary ? "" : "the server is no primary any more";
            if (wasWell && !status.IsPrimary)
            {
                _ended();
            }

            var note = await _primaryLoop.Reconcile(status, timeline, cancel);
            var notes = (string[])[note, _server.DataDirectory.DiskWarning()];
            await facts.PublishNote(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else if (status.IsPrimary)
        {
            _failure = "the server accepts writes, and nobody promoted it";
        }
        else if (await _join.Follow(status, cancel))
        {
            return;
        }
        else
        {
            _promotion.PresetSyncList(status);
        }

        var own = new WalPosition(timeline, status.Lsn);
        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        if (_failure.Length > 0 || !_promotion.HasOpenPoll)
        {
            await facts.PublishScore(
                _failure.Length > 0 ? null
                    : PromotionScoreRules.Compute(new ScoreView(self, state, facts.Record, own, known)),
                cancel);
        }

        if (facts.Record is null && _answered.Add("first"))
        {
            await facts.PublishPosition("first", new DataReport(self, status.SystemId, own, !status.IsPrimary), cancel);
        }
    }

    private async Task AnswerPolls(CancellationToken cancel)
    {
        foreach (var pollId in _server.Facts.OpenPolls.Where(pollId => !_answered.Contains(pollId)).ToList())
        {
            _server.Process.Find();
            if (await _server.Detach(cancel)
                && await _server.GetDataReport(cancel) is { } own
                && (await _server.Facts.PublishPosition(pollId, own, cancel)).Length == 0)
            {
                _answered.Add(pollId);
                if (_wanted == ServerRole.Standby && _server.Process.IsAlive())
                {
                    _join.FollowCandidate(InstanceFacts.CandidateOf(pollId));
                }
            }
        }
    }

    private static async Task IgnoreTimeout(Func<Task> act)
    {
        try
        {
            await act();
        }
        catch (OperationCanceledException)
        {
            // Timed out. The attributes are published again later.
        }
    }
}
