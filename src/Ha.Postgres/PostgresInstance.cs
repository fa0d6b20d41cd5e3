using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Postgres;

/// <summary>One <c>ha:postgresql</c> resource on this host. Executes the scheduler's actions and, between them, keeps
/// the server in the requested role, answers other nodes' promotion polls, and monitors the server's process and
/// connection.</summary>
internal sealed class PostgresInstance : IDatabaseInstance
{
    // The fraction of an operation's timeout that is used for stopping the server. The rest is reserved for publishing
    // the new state.
    private const double EndShare = 0.95;

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    // How long a newly launched server may take to create its lock file.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_tellTimeout = TimeSpan.FromSeconds(2);

    private readonly ServerScene _scene;
    private readonly StandbyJoin _join;
    private readonly PrimaryCare _care;
    private readonly ServerPromotion _promotion;
    private readonly ServerTurns _turns = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private volatile string _failure = "";
    private long _lookedAt;
    private int _watched;
    private volatile int _orphaned;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public PostgresInstance(ServerScene scene, Action ended)
    {
        (_scene, _ended) = (scene, ended);
        (_join, _care, _promotion) = (new StandbyJoin(scene), new PrimaryCare(scene), new ServerPromotion(scene));
        _ = Task.Run(() => _turns.Watch(
            scene.Facts.Cluster, scene.Time, Round,
            () => s_lookInterval,
            e => ServerScene.IsExpected(e) || e is UnauthorizedAccessException, scene.Log));
    }

    public ServerScene Scene => _scene;

    /// <inheritdoc/>
    public Task<string> Missing(CancellationToken cancel) => Task.FromResult(_scene.Programs.Missing());

    /// <summary>Starts the server as a standby. May return before the server is running, because a former primary may
    /// have to wait for the new primary, whose promotion must not be blocked by this action.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (_scene.Programs.Missing() is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        if (_scene.Folder.HasData && _scene.Folder.Control() is (null, var unreadable))
        {
            return (NotInstalled, unreadable);
        }

        using var turn = await _turns.Take(cancel);
        if (_scene.Process.Find() && await _scene.Look(cancel) is { IsPrimary: true }
            && !await _scene.End(limit / 2))
        {
            return (Failed, "a primary runs here, and cannot be ended");
        }

        _failure = "";
        _join.Begin();
        _wanted = ServerRole.Standby;
        var step = _join.Plan();
        if (step == JoinStep.Refuse)
        {
            await _join.Step(cancel);
            return (NotInstalled, _join.Trouble);
        }

        if (step == JoinStep.Start && !_scene.Process.IsAlive()
            && await _join.Step(cancel) is { Length: > 0 } error)
        {
            return (Failed, error);
        }

        // Wait for a normal startup only. Rewinding, cloning and waiting for a primary continue in the background.
        var began = _scene.Time.GetTimestamp();
        while (step == JoinStep.Start && await _scene.Look(cancel) is null)
        {
            if (!_scene.Process.Find() && _scene.Time.GetElapsedTime(began) > s_appearTimeout)
            {
                // A full disk is not reported as a failed start. The reconcile loop retries until space is available.
                return _scene.Folder.Space().Length > 0 ? (Ok, "")
                    : (Failed, $"the server ended as it started: {_scene.Folder.LastWords()}");
            }

            // Let a long crash recovery continue in the background. The recurring monitor tracks it.
            if (_scene.Time.GetElapsedTime(began) > limit / 2)
            {
                return (Ok, "");
            }

            await Task.Delay(s_readyInterval, _scene.Time, cancel);
        }

        await Round(cancel);
        return (Ok, "");
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        var (_, error) = await Lower(ServerRole.Stopped, limit);
        return error.Length == 0 ? (Ok, "") : (Failed, error);
    }

    /// <summary>Demotes the primary by stopping it. The demotion is complete at that point, and the reconcile loop
    /// restarts the server as a standby.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        var isPrimary = _wanted == ServerRole.Primary || _scene.Last is { IsPrimary: true } || !_scene.Process.Find();
        if (!isPrimary)
        {
            return (Ok, "");
        }

        _join.Begin();

        // If the server's exit was already published as the Unfit score, keep that score until the server replicates
        // again. Changing it would cost another cluster commit while clients wait for the failover.
        var score = _scene.Facts.ScoreOf(_scene.Facts.Cluster.Self) == PromotionScoreMachine.Unfit
            ? PromotionScoreMachine.Unfit : (int?)null;
        var (_, error) = await Lower(ServerRole.Standby, limit, score);
        if (error.Length > 0)
        {
            return (Failed, error);
        }

        // Start publishing the final WAL position before returning the result, so that the next promotion candidate
        // already has it.
        _ = Quiet(TellEnd);
        return (Ok, "");
    }

    private async Task TellEnd()
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, _scene.Time);
        var facts = _scene.Facts;
        if (facts.Record is { } record && record.Primary == facts.Cluster.Self && !_scene.Process.IsAlive()
            && await _scene.Report(patience.Token) is { IsAtRest: true } own)
        {
            await facts.AnswerAtEnd(record, own, patience.Token);
        }
    }

    /// <summary>Promotes the server to primary.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await _turns.Take(cancel);
        if (_scene.Last is { IsPrimary: true } && _wanted == ServerRole.Primary && _scene.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_scene.Process.Find())
        {
            return (Failed, _join.Trouble.Length > 0 ? _join.Trouble : "the server does not run yet");
        }

        var (list, error) = await _promotion.Run(limit / 2, cancel);
        if (list is null)
        {
            _scene.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        _wanted = ServerRole.Primary;
        _failure = "";
        _care.Begin(list);
        _scene.SayPromoted();
        WatchProcess();
        return (Ok, "");
    }

    /// <summary>Returns the OCF status, based on whether the process exists and on the latest result of the reconcile
    /// loop. This normally takes microseconds.</summary>
    public async Task<(int Code, string Reason)> Monitor(CancellationToken cancel)
    {
        if (_scene.Process.IsAlive() || _scene.Process.Find())
        {
            if (_wanted == ServerRole.Stopped)
            {
                await Adopt(cancel);
            }

            return _failure.Length > 0
                ? (_wanted == ServerRole.Primary ? FailedPromoted : Failed, _failure)
                : _scene.Silence > _scene.Settings.SilenceTimeout && _scene.Last is not null
                ? (_wanted == ServerRole.Primary ? FailedPromoted : Failed,
                    $"the server has not answered for {_scene.Silence.TotalSeconds:0.0} s")
                : _scene.Last is { IsPrimary: true } && _wanted == ServerRole.Primary ? (RunningPromoted, "")
                : _join.Trouble.Length > 0 ? (Degraded, _join.Trouble) : (Ok, "");
        }

        if (_wanted == ServerRole.Standby && _failure.Length == 0)
        {
            return _join.Trouble.Length > 0 || _scene.Last is null
                ? (Degraded, _join.Trouble.Length > 0 ? _join.Trouble : "is on its way to follow")
                : (NotRunning, "the server ended");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a standby is promoted. If no standby can be,
            // this node remains the one to restart as primary. The monitor does not wait for the cleanup; the next
            // action does, through the server lock.
            _scene.Log("the server's process is gone");
            if (_orphaned != _watched)
            {
                _scene.Process.KillOrphans();
            }

            var score = _scene.Facts.HasHeirs ? PromotionScoreMachine.Unfit : (int?)null;
            var telling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var lowering = Lower(ServerRole.Stopped, TimeSpan.FromSeconds(5), score, telling.SetResult);
            await (await Task.WhenAny(telling.Task, lowering));
            return (NotRunning, _failure);
        }

        _wanted = ServerRole.Stopped;
        return (NotRunning, _failure);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _turns.Dispose();
        _scene.Dispose();
    }

    private async Task Adopt(CancellationToken cancel)
    {
        using var turn = await _turns.Take(cancel);
        if (_wanted != ServerRole.Stopped || await _scene.Look(cancel) is not { } look)
        {
            return;
        }

        _scene.Log(look.IsPrimary ? "finds a primary that runs" : "finds a standby that runs");
        _join.Begin();
        _care.Begin(null);
        _wanted = look.IsPrimary ? ServerRole.Primary : ServerRole.Standby;
    }

    private async Task<(bool Done, string Error)> Lower(
        ServerRole role, TimeSpan limit, int? score = null, Action? isTelling = null)
    {
        var began = _scene.Time.GetTimestamp();
        using var turn = await _turns.Interrupt();
        _wanted = role;
        using var patience = new CancellationTokenSource(s_tellTimeout, _scene.Time);
        var told = Task.WhenAll(
            Quiet(() => _scene.Facts.Score(score, patience.Token)),
            Quiet(() => _scene.Facts.SayNoPrimary(patience.Token)));
        isTelling?.Invoke();
        var isGone = await _scene.End((limit - _scene.Time.GetElapsedTime(began)) * EndShare);
        await told;
        return isGone ? (true, "") : (false, "a process of the server cannot be ended");
    }

    private async Task Round(CancellationToken cancel)
    {
        if (!_scene.Facts.Cluster.IsActive || (_wanted == ServerRole.Primary && _care.IsLettingIn))
        {
            return;
        }

        WatchProcess();
        if (_wanted == ServerRole.Primary)
        {
            await _promotion.TakeBack(cancel);
        }

        await AnswerQuestions(cancel);
        if (_wanted == ServerRole.Standby)
        {
            await _promotion.Prepare(cancel);
            if (_join.IsAstray && _scene.Process.IsAlive())
            {
                _join.Point();
            }
        }

        if (_wanted == ServerRole.Stopped || _scene.Time.GetElapsedTime(_lookedAt) < s_lookInterval / 2)
        {
            return;
        }

        _lookedAt = _scene.Time.GetTimestamp();
        if (!_scene.Process.Find())
        {
            if (_wanted == ServerRole.Standby && _failure.Length == 0
                && (_scene.Last is null || _join.Trouble.Length > 0))
            {
                await _join.Step(cancel);
            }

            return;
        }

        if (await _scene.Look(cancel) is { } look)
        {
            await Keep(look, cancel);
        }
    }

    private void WatchProcess()
    {
        if (_scene.Process.IsAlive() && _scene.Process.Id != _watched)
        {
            var id = _watched = _scene.Process.Id;
            ServerProcess.TellEnd(
                id,
                () =>
                {
                    _scene.Process.KillOrphans();
                    _orphaned = id;
                    _ended();
                },
                _turns.End);
        }
    }

    private async Task Keep(ServerLook look, CancellationToken cancel)
    {
        var (facts, self) = (_scene.Facts, _scene.Facts.Cluster.Self);
        var timeline = _scene.Folder.LatestTimeline();
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _scene.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _scene.Process.KillAll(_scene.Time, TimeSpan.FromSeconds(5));
                return;
            }

            var wasWell = _failure.Length == 0;
            _failure = look.IsPrimary ? "" : "the server is no primary any more";
            if (wasWell && !look.IsPrimary)
            {
                _ended();
            }

            var note = await _care.Step(look, timeline, cancel);
            var notes = (string[])[note, _scene.Folder.Space()];
            await facts.Note(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else if (look.IsPrimary)
        {
            _failure = "the server accepts writes, and nobody promoted it";
        }
        else if (await _join.Follow(look, cancel))
        {
            return;
        }
        else
        {
            _promotion.KeepList(look);
        }

        var own = new WalPosition(timeline, look.Lsn);
        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        if (_failure.Length > 0 || !_promotion.IsSettled)
        {
            await facts.Score(
                _failure.Length > 0 ? null
                    : PromotionScoreMachine.Of(new ScoreView(self, state, facts.Record, own, known)),
                cancel);
        }

        if (facts.Record is null && _answered.Add("first"))
        {
            await facts.Answer("first", new DataReport(self, look.SystemId, own, !look.IsPrimary), cancel);
        }
    }

    private async Task AnswerQuestions(CancellationToken cancel)
    {
        foreach (var question in _scene.Facts.Questions.Where(question => !_answered.Contains(question)).ToList())
        {
            _scene.Process.Find();
            if (await _scene.LetGo(cancel)
                && await _scene.Report(cancel) is { } own
                && (await _scene.Facts.Answer(question, own, cancel)).Length == 0)
            {
                _answered.Add(question);
                if (_wanted == ServerRole.Standby && _scene.Process.IsAlive())
                {
                    _join.Lean(InstanceFacts.AskerOf(question));
                }
            }
        }
    }

    private static async Task Quiet(Func<Task> act)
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
