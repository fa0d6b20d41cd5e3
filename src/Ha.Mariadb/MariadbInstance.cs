using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Mariadb;

/// <summary>One <c>ha:mariadb</c> resource on this host. Executes the scheduler's actions and, between them, keeps the
/// server in the requested role, answers other nodes' promotion polls, and monitors the server's process and
/// connection.</summary>
internal sealed class MariadbInstance : IDatabaseInstance
{
    // Subtracted from the promotion score of a freshly installed server before the first promotion. It must be below
    // the base score and above the number of nodes.
    private const int FreshHandicap = 50;

    private const string Stranger =
        "a server runs that the cluster did not start: systemctl disable --now mariadb.socket mariadb (or mysql)";

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_lowerTimeout = TimeSpan.FromSeconds(10);

    private readonly MariadbScene _scene;
    private readonly MariadbFollower _follower;
    private readonly MariadbCare _care;
    private readonly MariadbPromotion _promotion;
    private readonly MariadbDemotion _demotion;
    private readonly ServerTurns _turns = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private volatile string _failure = "";
    private long _lookedAt;
    private int _watched;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public MariadbInstance(MariadbScene scene, Action ended)
    {
        (_scene, _ended, _follower, _care) = (scene, ended, new MariadbFollower(scene), new MariadbCare(scene));
        (_promotion, _demotion) = (new MariadbPromotion(scene), new MariadbDemotion(scene));
        _ = Task.Run(() => _turns.Watch(
            scene.Facts.Cluster, scene.Time, Round,
            () => s_lookInterval,
            MariadbScene.IsExpected, scene.Log));
    }

    public MariadbScene Scene => _scene;

    /// <inheritdoc/>
    public Task<string> Missing(CancellationToken cancel) => _scene.Programs.Missing(cancel);

    /// <summary>Starts the server as a replica. May return before the server is running, because a former primary may
    /// have to wait for the new primary, whose promotion must not be blocked by this action.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (await _scene.Programs.Missing(cancel) is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        using var turn = await _turns.Take(cancel);
        if (_scene.Process.Find()
            && await _scene.Look(cancel) is not { IsOurs: true, IsReadOnly: true })
        {
            _scene.Log("a server runs that the cluster did not start, or that accepts writes: it is ended");
            if (!await _demotion.Stop(limit / 2))
            {
                return (Failed, "a server runs here, and cannot be ended");
            }
        }

        _failure = "";
        _follower.Begin();
        _wanted = ServerRole.Standby;
        var step = _follower.Plan();
        var isStarting = step is MariadbJoinStep.StartWhole or MariadbJoinStep.StartToFollow;
        if ((isStarting || step == MariadbJoinStep.Refuse) && !_scene.Process.IsAlive()
            && await _follower.Step(cancel) is { Length: > 0 } error)
        {
            return (isStarting ? Failed : NotInstalled, error);
        }

        // Wait for a normal startup only. Copying data, waiting for a primary and a long crash recovery continue in the
        // background.
        var began = _scene.Time.GetTimestamp();
        while (isStarting && _scene.Time.GetElapsedTime(began) < limit / 2
            && await _scene.Look(cancel) is null)
        {
            if (!_scene.Process.Find())
            {
                return _scene.Folder.Space().Length > 0 || _follower.GivesUpItsLog() ? (Ok, "")
                    : (Failed, $"the server ended as it started: {_scene.Folder.LastWords()}");
            }

            await Task.Delay(s_readyInterval, _scene.Time, cancel);
        }

        await Round(cancel);
        return (Ok, "");
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        using var turn = await _turns.Interrupt();
        _wanted = ServerRole.Stopped;
        var telling = _demotion.TellNoPrimary(score: null);
        var isGone = await _demotion.Stop(limit * 0.9);
        await telling;
        await _follower.SaySilent(CancellationToken.None);
        return isGone ? (Ok, "") : (Failed, "the server's process cannot be ended");
    }

    /// <summary>Demotes the primary to a replica. The server keeps running unless it has commits that are still waiting
    /// for a replica.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        if (_wanted != ServerRole.Primary && _scene.Last is not { IsReadOnly: false } && _scene.Process.Find())
        {
            return (Ok, "");
        }

        using var turn = await _turns.Interrupt();
        _wanted = ServerRole.Standby;

        // If the server's exit was already published as the Unfit score, keep that score until the server replicates
        // again. Changing it would cost another cluster commit while clients wait for the failover.
        var score = _scene.Facts.ScoreOf(_scene.Facts.Cluster.Self) == PromotionScoreMachine.Unfit
            ? PromotionScoreMachine.Unfit : (int?)null;
        var telling = _demotion.TellNoPrimary(score);
        var isDone = await _demotion.Demote(limit * 0.9);
        await telling;
        _follower.Begin();
        return isDone ? (Ok, "") : (Failed, "the server's process cannot be ended");
    }

    /// <summary>Promotes the server to primary.</summary>
    public async Task<(int Code, string Reason)> Promote(TimeSpan limit, CancellationToken cancel)
    {
        using var turn = await _turns.Take(cancel);
        if (_wanted == ServerRole.Primary && _scene.Process.IsAlive())
        {
            return (Ok, "");
        }

        if (!_scene.Process.Find())
        {
            return (Failed, _follower.Trouble.Length > 0 ? _follower.Trouble : "the server does not run yet");
        }

        if (await _promotion.Run(limit / 2, cancel) is { Length: > 0 } error)
        {
            _scene.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        (_wanted, _failure) = (ServerRole.Primary, "");
        _care.Begin(isPromoted: true);
        WatchProcess();
        return (Ok, "");
    }

    /// <summary>Returns the OCF status, based on whether the process exists and on the latest result of the reconcile
    /// loop.</summary>
    public async Task<(int Code, string Reason)> Monitor(CancellationToken cancel)
    {
        if (_scene.Process.IsAlive() || _scene.Process.Find())
        {
            if (_wanted == ServerRole.Stopped)
            {
                await Adopt(cancel);
            }

            var failed = _wanted == ServerRole.Primary ? FailedPromoted : Failed;
            var isSilent = _scene.Last is not null && _scene.Silence > _scene.Settings.SilenceTimeout;
            return _failure.Length > 0 ? (failed, _failure)
                // Do not fail a server whose disk is full: it is mostly unresponsive, but recovers once space is freed.
                : isSilent && _scene.Folder.Space().Length == 0
                    ? (failed, $"the server has not answered for {_scene.Silence.TotalSeconds:0.0} s")
                : _wanted == ServerRole.Primary ? (RunningPromoted, "")
                : _follower.Trouble.Length > 0 ? (Degraded, _follower.Trouble) : (Ok, "");
        }

        if (_wanted == ServerRole.Standby && _failure.Length == 0)
        {
            return _follower.Trouble.Length > 0 || _scene.Last is null
                ? (Degraded, _follower.Trouble.Length > 0 ? _follower.Trouble : "is on its way to follow")
                : (NotRunning, "the server ended");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a replica is promoted. If no replica can be,
            // this node remains the one to restart as primary.
            _scene.Log("the server's process is gone");
            using var turn = await _turns.Interrupt();
            await _demotion.TellNoPrimary(_scene.Facts.HasHeirs ? PromotionScoreMachine.Unfit : null).ConfigureAwait(
                false);
            _scene.Forget();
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
        if (_wanted != ServerRole.Stopped)
        {
            return;
        }

        if (await _scene.Look(cancel) is not { } look)
        {
            // A MySQL server that was started outside the cluster lacks the agent's database user, so it is identified
            // by its command line.
            _failure = ServerProcess.TitleOf(_scene.Process.Id) is { Length: > 0 } title
                && !title.Contains(MariadbPrograms.NumberFile, StringComparison.Ordinal) ? Stranger : _failure;
            return;
        }

        var isPrimary = !look.IsReadOnly && _scene.Facts.Record?.Primary == _scene.Facts.Cluster.Self;
        _scene.Log(isPrimary ? "finds a primary that runs" : "finds a server that runs");
        _failure = look.IsOurs ? "" : Stranger;
        _follower.Begin();
        _care.Begin(isPromoted: false);
        _wanted = isPrimary ? ServerRole.Primary : ServerRole.Standby;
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
        }

        var isDue = _scene.Time.GetElapsedTime(_lookedAt) >= s_lookInterval / 2
            || (_wanted == ServerRole.Standby && _follower.IsBehindTheTimes);
        if (!isDue)
        {
            return;
        }

        _lookedAt = _scene.Time.GetTimestamp();
        if (!_scene.Process.Find())
        {
            if (_wanted != ServerRole.Primary)
            {
                await _follower.SaySilent(cancel);
            }

            if (_wanted == ServerRole.Standby && _failure.Length == 0
                && (_scene.Last is null || _follower.Trouble.Length > 0))
            {
                await _follower.Step(cancel);
            }
        }
        else if (_wanted != ServerRole.Stopped && await _scene.Look(cancel) is { } look)
        {
            await Keep(look, cancel);
        }
    }

    private void WatchProcess()
    {
        if (_scene.Process.IsAlive() && _scene.Process.Id != _watched)
        {
            _watched = _scene.Process.Id;
            ServerProcess.TellEnd(_watched, _ended, _turns.End);
        }
    }

    private async Task Keep(MariadbLook look, CancellationToken cancel)
    {
        var (facts, self) = (_scene.Facts, _scene.Facts.Cluster.Self);
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _scene.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _scene.End(isClean: false, s_lowerTimeout);
                return;
            }

            var notes = (string[])[await _care.Step(look, cancel), _scene.Folder.Space()];
            await facts.Note(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else
        {
            if (!look.IsSealed)
            {
                _scene.Log("the server accepts writes, and nobody promoted it: it is read_only again");
                await _scene.Do(sql => sql.Seal, cancel);
            }
            else if (look is { IsStill: true, IsWaiting: true })
            {
                await _scene.Do(sql => $"set global {sql.Waiting} = 0", cancel);
            }

            if (await _follower.Follow(look, cancel))
            {
                return;
            }
        }

        if (_failure.Length > 0 || !_promotion.IsSettled)
        {
            await facts.Score(ScoreOf(look), cancel);
        }

        if (facts.Record is null && !_answered.Contains("first") && await _scene.Report(cancel) is { } own)
        {
            _answered.Add("first");
            await facts.Answer("first", own, cancel);
        }
    }

    private int? ScoreOf(MariadbLook look)
    {
        var (facts, kind) = (_scene.Facts, _scene.Folder.Kind);
        if (_failure.Length > 0 || look.Source?.ApplyError.Number is > 0 || _scene.Lineage.Errant(look).Length > 0
            || (kind == DataKind.Marked && !_scene.IsComplete))
        {
            return null;
        }

        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        var own = new WalPosition(_scene.Folder.Mark?.Era ?? 0, look.Number);
        return PromotionScoreMachine.Of(new ScoreView(facts.Cluster.Self, state, facts.Record, own, known))
            // Prefer a node with user databases over a node with only a fresh package installation.
            - (facts.Record is null && kind == DataKind.Fresh ? FreshHandicap : 0);
    }

    private async Task AnswerQuestions(CancellationToken cancel)
    {
        foreach (var question in _scene.Facts.Questions.Where(question => !_answered.Contains(question)).ToList())
        {
            _scene.Process.Find();
            if (await _scene.LetGo(cancel)
                && await _scene.Report(cancel) is { } own
                && (await _scene.Lineage.TellHeld(cancel)).Length == 0
                && (await _scene.Facts.Answer(question, own, cancel)).Length == 0)
            {
                _answered.Add(question);
            }
        }
    }
}
