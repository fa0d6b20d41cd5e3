using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Redis;

/// <summary>One <c>ha:redis</c> resource on this host. Executes the scheduler's actions and, between them, keeps the
/// server in the requested role, answers other nodes' promotion polls, and monitors the server's process and
/// connection.</summary>
internal sealed class RedisInstance : IDatabaseInstance
{
    // Promotion scores for servers that lost their in-memory data in a restart. Both are lower than the score of any
    // server that kept running.
    private const int FromDisk = 50;
    private const int Accepted = 10;

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_connectInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(3);

    private readonly RedisScene _scene;
    private readonly RedisFollower _follower;
    private readonly RedisCare _care;
    private readonly RedisPromotion _promotion;
    private readonly RedisDemotion _demotion;
    private readonly ServerTurns _turns = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private long _lookedAt;
    private int _watched;
    private bool _isUnreadable;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public RedisInstance(RedisScene scene, Action ended)
    {
        (_scene, _ended) = (scene, ended);
        (_follower, _care) = (new RedisFollower(scene), new RedisCare(scene));
        (_promotion, _demotion) = (new RedisPromotion(scene), new RedisDemotion(scene));
        _ = Task.Run(() => _turns.Watch(
            scene.Facts.Cluster, scene.Time, Round,
            () => _wanted == ServerRole.Standby && _follower.IsConnecting ? s_connectInterval : s_lookInterval,
            RedisScene.IsExpected, scene.Log));
    }

    public RedisScene Scene => _scene;

    /// <inheritdoc/>
    public Task<string> Missing(CancellationToken cancel) => Task.FromResult(_scene.Missing());

    /// <summary>Starts the server as a replica. It connects to a primary only after the cluster has promoted
    /// one.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (_scene.Missing() is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        using var turn = await _turns.Take(cancel);
        if (!_scene.Process.Find() && await Begin(limit, cancel) is { Length: > 0 } error)
        {
            return (Failed, error);
        }

        _follower.Begin();
        _wanted = ServerRole.Standby;
        await Round(cancel);
        return (Ok, "");
    }

    // Launches the server and waits until it responds. If it cannot load its data, for example after a full disk, and
    // was not the last primary, it is restarted empty, because it will do a full resync anyway.
    private async Task<string> Begin(TimeSpan limit, CancellationToken cancel)
    {
        var (began, facts) = (_scene.Time.GetTimestamp(), _scene.Facts);
        var mayBeEmpty = facts.Record is { } record && record.Primary != facts.Cluster.Self;
        for (var isFirst = !_isUnreadable; ; isFirst = false)
        {
            if (!isFirst && mayBeEmpty)
            {
                _scene.PutAside();
            }

            _isUnreadable = false;
            _scene.Forget();
            if (await _scene.Start(cancel) is { Length: > 0 } error)
            {
                return error;
            }

            var startedAt = _scene.Time.GetTimestamp();
            while (await _scene.Look(cancel) is null)
            {
                if (_scene.Time.GetElapsedTime(began) > limit / 2)
                {
                    return _scene.Refusal;
                }

                if (_scene.Time.GetElapsedTime(startedAt) > s_appearTimeout && !_scene.Process.Find())
                {
                    break;
                }

                await Task.Delay(s_readyInterval, _scene.Time, cancel);
            }

            if (_scene.Last is not null)
            {
                return "";
            }

            if (!isFirst || !mayBeEmpty)
            {
                return $"the server ended as it started: the log that {_scene.Settings.ConfigFile} names says why";
            }
        }
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        using var turn = await _turns.Interrupt();
        _wanted = ServerRole.Stopped;
        return await _demotion.Stop(limit) ? (Ok, "")
            : (Failed, "a process of the server cannot be ended");
    }

    /// <summary>Demotes the primary to a replica, after its replicas have caught up.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        if (_wanted != ServerRole.Primary && _scene.Last is not { IsPrimary: true } && _scene.Process.Find())
        {
            return (Ok, "");
        }

        using var turn = await _turns.Interrupt();
        _follower.Begin();
        _wanted = ServerRole.Standby;
        return await _demotion.Demote(limit) ? (Ok, "")
            : (Failed, "a process of the server cannot be ended");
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
            return (Failed, "the server does not run");
        }

        if (await _promotion.Run(cancel) is { Length: > 0 } error)
        {
            _scene.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        _wanted = ServerRole.Primary;
        _care.Begin(isPromoted: true);
        await _scene.Look(cancel);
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

            var isPrimary = _wanted == ServerRole.Primary;
            return _scene.Last is not null && _scene.Silence > _scene.Settings.SilenceTimeout
                    ? (isPrimary ? FailedPromoted : Failed, $"{_scene.Refusal} (for {_scene.Silence.TotalSeconds:0.0} s)")
                : isPrimary && _scene.Last is { IsPrimary: false }
                    ? (FailedPromoted, "somebody made a replica of the primary (REPLICAOF)")
                : isPrimary ? (RunningPromoted, "")
                : _follower.Trouble.Length > 0 ? (Degraded, _follower.Trouble) : (Ok, "");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a replica is promoted.
            _scene.Log("the server's process is gone");
            using var turn = await _turns.Interrupt();
            await _demotion.TellNoPrimary(HasHeirs ? PromotionScoreMachine.Unfit : null);
        }

        (_wanted, var was) = (ServerRole.Stopped, _wanted);
        _isUnreadable = _isUnreadable || _scene.Last is { IsLoading: true, IsSyncing: false };
        _scene.Forget();
        return (NotRunning, was == ServerRole.Stopped ? "" : "the server ended");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _turns.Dispose();
        _scene.Dispose();
    }

    // True if enough of the replicas that may have acknowledged writes (the voters) are available for one of them to be
    // promoted safely.
    private bool HasHeirs => _scene.Facts is { Record: { } record } facts && record.Primary == facts.Cluster.Self
        && facts.Cluster.Members.Count(node =>
            node != record.Primary && record.Voters.Contains(node) && facts.ScoreOf(node) > 0) is var heirs
        && heirs > 0 && heirs + record.Needed > record.Voters.Count;

    private async Task Adopt(CancellationToken cancel)
    {
        using var turn = await _turns.Take(cancel);
        if (_wanted != ServerRole.Stopped || await _scene.Look(cancel) is not { } look)
        {
            return;
        }

        var facts = _scene.Facts;
        var isPrimary = look.IsPrimary && facts.Record?.Primary == facts.Cluster.Self && _scene.IsWhole(look);
        _scene.Log(isPrimary ? "finds a primary that runs" : "finds a server that runs");
        _follower.Begin();
        _care.Begin(isPromoted: false);
        _wanted = isPrimary ? ServerRole.Primary : ServerRole.Standby;
    }

    private async Task Round(CancellationToken cancel)
    {
        if (!_scene.Facts.Cluster.IsActive)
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

        if (!IsDue || _wanted == ServerRole.Stopped)
        {
            return;
        }

        _lookedAt = _scene.Time.GetTimestamp();
        if (!_scene.Process.Find())
        {
            await _scene.Facts.Say(RedisFollower.Wish, null, cancel);
        }
        else if (await _scene.Look(cancel) is { } look)
        {
            await Keep(look, cancel);
        }
    }

    // Skip the rate limit while a replica is not connected to the current primary, because client writes wait for the
    // first replica.
    private bool IsDue => _scene.Time.GetElapsedTime(_lookedAt) >= s_lookInterval / 2
        || (_wanted == ServerRole.Standby && _follower.Trouble.Length > 0)
        || (_wanted == ServerRole.Standby && _scene.Facts.Record is { } record && _scene.Last is { } last
            && last.Source != _scene.Facts.Cluster.AddressOf(record.Primary));

    private void WatchProcess()
    {
        if (_scene.Process.IsAlive() && _scene.Process.Id != _watched)
        {
            _watched = _scene.Process.Id;
            ServerProcess.TellEnd(_watched, _ended, _turns.End);
        }
    }

    private async Task Keep(RedisLook look, CancellationToken cancel)
    {
        var (facts, self) = (_scene.Facts, _scene.Facts.Cluster.Self);
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _scene.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _scene.End(isClean: false, RedisScene.Quick);
                return;
            }

            var notes = (string[])[await _care.Step(look, cancel), _scene.Space()];
            await facts.Note(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else
        {
            await _follower.Step(look, cancel);
            await facts.Note(_scene.Space(), cancel);
        }

        if (!_promotion.IsSettled)
        {
            await facts.Score(ScoreOf(look), cancel);
        }

        if (facts.Record is null && !_answered.Contains("first") && await _scene.Report(cancel) is { } own)
        {
            _answered.Add("first");
            await facts.Answer("first", own, cancel);
        }
    }

    private int? ScoreOf(RedisLook look)
    {
        var (facts, record) = (_scene.Facts, _scene.Facts.Record);
        if (look.IsLoading)
        {
            return null;
        }

        if (record is not null && !_scene.IsWhole(look))
        {
            return facts.AcceptedLoss == record.Serial ? Accepted
                : record.Primary != facts.Cluster.Self ? null
                : HasHeirs ? PromotionScoreMachine.Unfit : FromDisk;
        }

        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var own = record is null ? new WalPosition(0, look.HasKeys ? 1UL : 0) : _scene.Mark!.At(look.Offset);
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        return PromotionScoreMachine.Of(new ScoreView(facts.Cluster.Self, state, record, own, known));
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
            }
        }
    }
}
