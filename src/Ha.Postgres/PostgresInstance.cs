using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.Resources.Agents.OcfExit;

namespace Ha.Postgres;

/// <summary>One resource on this host: does what the policy engine wants, and between its orders keeps the server in
/// that state, answers other nodes, and watches the process and an open connection.</summary>
internal sealed class PostgresInstance : IDatabaseInstance
{
    // Of an operation's time; the rest is for telling others.
    private const double EndShare = 0.95;

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    // A server that was just begun has no lock file yet.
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

    /// <param name="scene">The server and what belongs to it.</param>
    /// <param name="ended">Told when the server's process ended, so that its state is asked for at once.</param>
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

    /// <summary>Starts the server as a standby, or begins to make it one: an old primary may have to wait for the new
    /// one, and the new one must not wait for it.</summary>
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

        using var turn = await _turns.Take(cancel).ConfigureAwait(false);
        if (_scene.Process.Find() && await _scene.Look(cancel).ConfigureAwait(false) is { IsPrimary: true }
            && !await _scene.End(limit / 2).ConfigureAwait(false))
        {
            return (Failed, "a primary runs here, and cannot be ended");
        }

        _failure = "";
        _join.Begin();
        _wanted = ServerRole.Standby;
        var step = _join.Plan();
        if (step == JoinStep.Refuse)
        {
            await _join.Step(cancel).ConfigureAwait(false);
            return (NotInstalled, _join.Trouble);
        }

        if (step == JoinStep.Start && !_scene.Process.IsAlive()
            && await _join.Step(cancel).ConfigureAwait(false) is { Length: > 0 } error)
        {
            return (Failed, error);
        }

        // What is rewound, cloned or waits goes on beside us; a server that starts is waited for.
        var began = _scene.Time.GetTimestamp();
        while (step == JoinStep.Start && await _scene.Look(cancel).ConfigureAwait(false) is null)
        {
            if (!_scene.Process.Find() && _scene.Time.GetElapsedTime(began) > s_appearTimeout)
            {
                // With room on its disk it would run: it is begun again until there is some.
                return _scene.Folder.Space().Length > 0 ? (Ok, "")
                    : (Failed, $"the server ended as it started: {_scene.Folder.LastWords()}");
            }

            // A long recovery goes on, and is seen by the monitor.
            if (_scene.Time.GetElapsedTime(began) > limit / 2)
            {
                return (Ok, "");
            }

            await Task.Delay(s_readyInterval, _scene.Time, cancel).ConfigureAwait(false);
        }

        await Round(cancel).ConfigureAwait(false);
        return (Ok, "");
    }

    /// <summary>Ends it.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        var (_, error) = await Lower(ServerRole.Stopped, limit).ConfigureAwait(false);
        return error.Length == 0 ? (Ok, "") : (Failed, error);
    }

    /// <summary>Makes a standby of a primary. It is one for others as soon as it is stopped.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        var isPrimary = _wanted == ServerRole.Primary || _scene.Last is { IsPrimary: true } || !_scene.Process.Find();
        if (!isPrimary)
        {
            return (Ok, "");
        }

        _join.Begin();

        // That its server ended was told already, and stays true until it follows: clients wait for no second telling.
        var score = _scene.Facts.ScoreOf(_scene.Facts.Cluster.Self) == PromotionScoreMachine.Unfit
            ? PromotionScoreMachine.Unfit : (int?)null;
        var (_, error) = await Lower(ServerRole.Standby, limit, score).ConfigureAwait(false);
        if (error.Length > 0)
        {
            return (Failed, error);
        }

        // On its way before the result is: who is promoted next has it by then.
        _ = Quiet(TellEnd);
        return (Ok, "");
    }

    private async Task TellEnd()
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, _scene.Time);
        var facts = _scene.Facts;
        if (facts.Record is { } record && record.Primary == facts.Cluster.Self && !_scene.Process.IsAlive()
            && await _scene.Report(patience.Token).ConfigureAwait(false) is { IsAtRest: true } own)
        {
            await facts.AnswerAtEnd(record, own, patience.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Makes it primary.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await _turns.Take(cancel).ConfigureAwait(false);
        if (_scene.Last is { IsPrimary: true } && _wanted == ServerRole.Primary && _scene.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_scene.Process.Find())
        {
            return (Failed, _join.Trouble.Length > 0 ? _join.Trouble : "the server does not run yet");
        }

        var (list, error) = await _promotion.Run(limit / 2, cancel).ConfigureAwait(false);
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

    /// <summary>How it is: what the watch knows, and whether the process is there. Costs microseconds.</summary>
    public async Task<(int Code, string Reason)> Monitor(CancellationToken cancel)
    {
        if (_scene.Process.IsAlive() || _scene.Process.Find())
        {
            if (_wanted == ServerRole.Stopped)
            {
                await Adopt(cancel).ConfigureAwait(false);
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
            // Others shall be preferred before the cluster plans; where there are none, it is the one to come back.
            // The cluster need not wait until all is cleared up: its next order does.
            _scene.Log("the server's process is gone");
            if (_orphaned != _watched)
            {
                _scene.Process.KillOrphans();
            }

            var score = _scene.Facts.HasHeirs ? PromotionScoreMachine.Unfit : (int?)null;
            var telling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var lowering = Lower(ServerRole.Stopped, TimeSpan.FromSeconds(5), score, telling.SetResult);
            await (await Task.WhenAny(telling.Task, lowering).ConfigureAwait(false)).ConfigureAwait(false);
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
        using var turn = await _turns.Take(cancel).ConfigureAwait(false);
        if (_wanted != ServerRole.Stopped || await _scene.Look(cancel).ConfigureAwait(false) is not { } look)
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
        using var turn = await _turns.Interrupt().ConfigureAwait(false);
        _wanted = role;
        using var patience = new CancellationTokenSource(s_tellTimeout, _scene.Time);
        var told = Task.WhenAll(
            Quiet(() => _scene.Facts.Score(score, patience.Token)),
            Quiet(() => _scene.Facts.SayNoPrimary(patience.Token)));
        isTelling?.Invoke();
        var isGone = await _scene.End((limit - _scene.Time.GetElapsedTime(began)) * EndShare).ConfigureAwait(false);
        await told.ConfigureAwait(false);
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
            await _promotion.TakeBack(cancel).ConfigureAwait(false);
        }

        await AnswerQuestions(cancel).ConfigureAwait(false);
        if (_wanted == ServerRole.Standby)
        {
            await _promotion.Prepare(cancel).ConfigureAwait(false);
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
                await _join.Step(cancel).ConfigureAwait(false);
            }

            return;
        }

        if (await _scene.Look(cancel).ConfigureAwait(false) is { } look)
        {
            await Keep(look, cancel).ConfigureAwait(false);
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
                // Somebody else was promoted while we did not look: nothing more may be written here.
                _scene.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _scene.Process.KillAll(_scene.Time, TimeSpan.FromSeconds(5)).ConfigureAwait(false);
                return;
            }

            var wasWell = _failure.Length == 0;
            _failure = look.IsPrimary ? "" : "the server is no primary any more";
            if (wasWell && !look.IsPrimary)
            {
                _ended();
            }

            var note = await _care.Step(look, timeline, cancel).ConfigureAwait(false);
            var notes = (string[])[note, _scene.Folder.Space()];
            await facts.Note(string.Join("; ", notes.Where(note => note.Length > 0)), cancel).ConfigureAwait(false);
        }
        else if (look.IsPrimary)
        {
            _failure = "the server accepts writes, and nobody promoted it";
        }
        else if (await _join.Follow(look, cancel).ConfigureAwait(false))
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
                cancel).ConfigureAwait(false);
        }

        if (facts.Record is null && _answered.Add("first"))
        {
            await facts.Answer("first", new DataReport(self, look.SystemId, own, !look.IsPrimary), cancel).ConfigureAwait(false);
        }
    }

    private async Task AnswerQuestions(CancellationToken cancel)
    {
        foreach (var question in _scene.Facts.Questions.Where(question => !_answered.Contains(question)).ToList())
        {
            _scene.Process.Find();
            if (await _scene.LetGo(cancel).ConfigureAwait(false)
                && await _scene.Report(cancel).ConfigureAwait(false) is { } own
                && (await _scene.Facts.Answer(question, own, cancel).ConfigureAwait(false)).Length == 0)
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
            await act().ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Its time was over; what it was to tell is told again.
        }
    }
}
