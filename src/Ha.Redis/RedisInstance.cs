using Ha.InformationBase.Model;
using Ha.Resources.Database;
using static Ha.InformationBase.Model.OcfExit;

namespace Ha.Redis;

/// <summary>One <c>ha:redis</c> resource on this host. It executes the scheduler's actions. Between actions, it keeps
/// the server in the requested role, monitors the server, and reports its replication offset to nodes that are about to
/// be promoted.</summary>
internal sealed class RedisInstance : IDatabaseInstance
{
    // Promotion scores for servers that lost their in-memory data in a restart. Both are lower than the score of any
    // server that kept running.
    private const int FromDiskScore = 50;
    private const int AcceptedLossScore = 10;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_connectInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_readyInterval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(3);

    private readonly RedisServer _server;
    private readonly RedisFollower _follower;
    private readonly RedisPrimaryLoop _primaryLoop;
    private readonly RedisPromotion _promotion;
    private readonly RedisDemotion _demotion;
    private readonly ServerLock _serverLock = new();
    private readonly HashSet<string> _answered = new(StringComparer.Ordinal);
    private readonly Action _ended;
    private volatile ServerRole _wanted = ServerRole.Stopped;
    private long _polledAt;
    private int _watched;
    private bool _isUnreadable;

    /// <summary>Creates the instance and starts its reconcile loop.</summary>
    /// <param name="ended">Called when the server process exits, so that a monitor runs immediately.</param>
    public RedisInstance(RedisServer server, Action ended)
    {
        (_server, _ended) = (server, ended);
        (_follower, _primaryLoop) = (new RedisFollower(server), new RedisPrimaryLoop(server));
        (_promotion, _demotion) = (new RedisPromotion(server), new RedisDemotion(server));
        _ = Task.Run(() => _serverLock.RunLoop(
            server.Facts.Cluster, server.Time, Reconcile,
            () => _wanted == ServerRole.Standby && _follower.IsConnecting ? s_connectInterval : s_pollInterval,
            RedisServer.IsExpected, server.Log));
    }

    public RedisServer Server => _server;

    /// <inheritdoc/>
    public Task<string> CheckInstalled(CancellationToken cancel) => Task.FromResult(_server.CheckInstalled());

    /// <summary>Starts the server as a replica. It connects to a primary only after the cluster has promoted
    /// one.</summary>
    public async Task<(int Code, string Reason)> Start(TimeSpan limit, CancellationToken cancel)
    {
        if (_server.CheckInstalled() is { Length: > 0 } missing)
        {
            return (NotInstalled, missing);
        }

        using var locked = await _serverLock.Acquire(cancel);
        if (!_server.Process.Find() && await Launch(limit, cancel) is { Length: > 0 } error)
        {
            return (Failed, error);
        }

        _follower.Reset();
        _wanted = ServerRole.Standby;
        await Reconcile(cancel);
        return (Ok, "");
    }

    // Launches the server and waits until it responds. A server that cannot load its data, for example after a full
    // disk, is restarted empty, because it will do a full resync anyway. The last primary is never restarted empty.
    private async Task<string> Launch(TimeSpan limit, CancellationToken cancel)
    {
        var (began, facts) = (_server.Time.GetTimestamp(), _server.Facts);
        var mayBeEmpty = facts.Record is { } record && record.Primary != facts.Cluster.Self;
        for (var isFirst = !_isUnreadable; ; isFirst = false)
        {
            if (!isFirst && mayBeEmpty)
            {
                _server.QuarantineData();
            }

            _isUnreadable = false;
            _server.ClearStatus();
            if (await _server.Start(cancel) is { Length: > 0 } error)
            {
                return error;
            }

            var startedAt = _server.Time.GetTimestamp();
            while (await _server.QueryStatus(cancel) is null)
            {
                if (_server.Time.GetElapsedTime(began) > limit / 2)
                {
                    return _server.LastError;
                }

                // After a crash, the PID file names the dead server until the new one has replaced the file, so the
                // file cannot show whether the new server is still starting.
                if (_server.Time.GetElapsedTime(startedAt) > s_appearTimeout && _server.Process.All().Count == 0)
                {
                    break;
                }

                await Task.Delay(s_readyInterval, _server.Time, cancel);
            }

            if (_server.LastStatus is not null)
            {
                return "";
            }

            if (!isFirst || !mayBeEmpty)
            {
                return $"the server ended as it started: the log that {_server.Settings.ConfigFile} names says why";
            }
        }
    }

    /// <summary>Stops the server.</summary>
    public async Task<(int Code, string Reason)> Stop(TimeSpan limit)
    {
        using var locked = await _serverLock.Interrupt();
        _wanted = ServerRole.Stopped;
        return await _demotion.Stop(limit) ? (Ok, "")
            : (Failed, "a process of the server cannot be ended");
    }

    /// <summary>Demotes the primary to a replica, after its replicas have caught up.</summary>
    public async Task<(int Code, string Reason)> Demote(TimeSpan limit)
    {
        if (_wanted != ServerRole.Primary && _server.LastStatus is not { IsPrimary: true } && _server.Process.Find())
        {
            return (Ok, "");
        }

        using var locked = await _serverLock.Interrupt();
        _follower.Reset();
        _wanted = ServerRole.Standby;
        return await _demotion.Demote(limit) ? (Ok, "")
            : (Failed, "a process of the server cannot be ended");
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
            return (Failed, "the server does not run");
        }

        if (await _promotion.Run(cancel) is { Length: > 0 } error)
        {
            _server.Log($"is not promoted: {error}");
            return (Failed, error);
        }

        _wanted = ServerRole.Primary;
        _primaryLoop.Reset(isPromoted: true);
        await _server.QueryStatus(cancel);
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

            var isPrimary = _wanted == ServerRole.Primary;
            return _server.LastStatus is not null && _server.SinceLastReply > _server.Settings.SilenceTimeout
                    ? (isPrimary ? FailedPromoted : Failed, $"{_server.LastError} (for {_server.SinceLastReply.TotalSeconds:0.0} s)")
                : isPrimary && _server.LastStatus is { IsPrimary: false }
                    ? (FailedPromoted, "somebody made a replica of the primary (REPLICAOF)")
                : isPrimary ? (RunningPromoted, "")
                : _follower.Error.Length > 0 ? (Degraded, _follower.Error) : (Ok, "");
        }

        if (_wanted == ServerRole.Primary)
        {
            // Lower the promotion score before the scheduler runs, so that a replica is promoted.
            _server.Log("the server's process is gone");
            using var locked = await _serverLock.Interrupt();
            await _demotion.PublishDemotion(HasSuccessors ? PromotionScoreRules.Unfit : null);
        }

        (_wanted, var was) = (ServerRole.Stopped, _wanted);
        _isUnreadable = _isUnreadable || _server.LastStatus is { IsLoading: true, IsSyncing: false };
        _server.ClearStatus();
        return (NotRunning, was == ServerRole.Stopped ? "" : "the server ended");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _serverLock.Dispose();
        _server.Dispose();
    }

    // True if this node is the recorded primary, and enough of its synchronous standbys are available for one of them
    // to be promoted safely.
    private bool HasSuccessors => _server.Facts is { Record: { } record } facts && record.Primary == facts.Cluster.Self
        && facts.Cluster.Members.Count(node =>
            node != record.Primary && record.SyncStandbys.Contains(node) && facts.ScoreOf(node) > 0) is var heirs
        && heirs > 0 && heirs + record.Needed > record.SyncStandbys.Count;

    private async Task Adopt(CancellationToken cancel)
    {
        using var locked = await _serverLock.Acquire(cancel);
        if (_wanted != ServerRole.Stopped || await _server.QueryStatus(cancel) is not { } status)
        {
            return;
        }

        var facts = _server.Facts;
        var isPrimary = status.IsPrimary && facts.Record?.Primary == facts.Cluster.Self && _server.IsComplete(status);
        _server.Log(isPrimary ? "finds a primary that runs" : "finds a server that runs");
        _follower.Reset();
        _primaryLoop.Reset(isPromoted: false);
        _wanted = isPrimary ? ServerRole.Primary : ServerRole.Standby;
    }

    private async Task Reconcile(CancellationToken cancel)
    {
        if (!_server.Facts.Cluster.IsActive)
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

        if (!IsDue || _wanted == ServerRole.Stopped)
        {
            return;
        }

        _polledAt = _server.Time.GetTimestamp();
        if (!_server.Process.Find())
        {
            await _server.Facts.Publish(RedisFollower.JoinRequest, null, cancel);
        }
        else if (await _server.QueryStatus(cancel) is { } status)
        {
            await Maintain(status, cancel);
        }
    }

    // Skip the rate limit while a replica is not connected to the current primary, because client writes wait for the
    // first replica.
    private bool IsDue => _server.Time.GetElapsedTime(_polledAt) >= s_pollInterval / 2
        || (_wanted == ServerRole.Standby && _follower.Error.Length > 0)
        || (_wanted == ServerRole.Standby && _server.Facts.Record is { } record && _server.LastStatus is { } last
            && last.Source != _server.Facts.Cluster.AddressOf(record.Primary));

    private void WatchProcess()
    {
        if (_server.Process.IsAlive() && _server.Process.Id != _watched)
        {
            _watched = _server.Process.Id;
            ServerProcess.NotifyOnExit(_watched, _ended, _serverLock.Stopping);
        }
    }

    private async Task Maintain(RedisStatus status, CancellationToken cancel)
    {
        var (facts, self) = (_server.Facts, _server.Facts.Cluster.Self);
        if (_wanted == ServerRole.Primary)
        {
            if (facts.Record is { } record && record.Primary != self)
            {
                // Another node has been promoted in the meantime. Kill this server so that it accepts no more writes.
                _server.Log($"{record.Primary} was promoted meanwhile: this server is killed");
                await _server.Terminate(isClean: false, RedisServer.QuickTimeout);
                return;
            }

            var notes = (string[])[await _primaryLoop.Reconcile(status, cancel), _server.DiskWarning()];
            await facts.PublishNote(string.Join("; ", notes.Where(note => note.Length > 0)), cancel);
        }
        else
        {
            await _follower.Step(status, cancel);
            await facts.PublishNote(_server.DiskWarning(), cancel);
        }

        if (!_promotion.HasOpenPoll)
        {
            await facts.PublishScore(ScoreOf(status), cancel);
        }

        if (facts.Record is null && !_answered.Contains("first") && await _server.GetDataReport(cancel) is { } own)
        {
            _answered.Add("first");
            await facts.PublishPosition("first", own, cancel);
        }
    }

    private int? ScoreOf(RedisStatus status)
    {
        var (facts, record) = (_server.Facts, _server.Facts.Record);
        if (status.IsLoading)
        {
            return null;
        }

        if (record is not null && !_server.IsComplete(status))
        {
            return facts.AcceptedLoss == record.Serial ? AcceptedLossScore
                : record.Primary != facts.Cluster.Self ? null
                : HasSuccessors ? PromotionScoreRules.Unfit : FromDiskScore;
        }

        var known = ValueMap<string>.Of(facts.Reports(null).Select(report =>
            new KeyValuePair<string, string>(report.Node, report.Position.ToString())));
        var own = record is null ? new WalPosition(0, status.HasKeys ? 1UL : 0) : _server.Marker!.PositionAt(
            status.Offset);
        var state = _wanted == ServerRole.Primary ? ServerState.Primary : ServerState.Standby;
        return PromotionScoreRules.Compute(new ScoreView(facts.Cluster.Self, state, record, own, known));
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
            }
        }
    }
}
