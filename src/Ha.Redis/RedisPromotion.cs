using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Promotes a Redis replica. It collects the other nodes' offsets, fetches missing writes, commits the new
/// <see cref="SyncRecord"/>, and only then enables writes.</summary>
internal sealed class RedisPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    private readonly RedisServer _server;
    private readonly PromotionPoll _poll;
    private readonly FailoverTimings _timings;

    public RedisPromotion(RedisServer server)
    {
        _server = server;
        _poll = new PromotionPoll(this);
        _timings = new FailoverTimings(server.Facts, server.Time, server.Log, CountCommits);
    }

    /// <inheritdoc cref="PromotionPoll.HasOpenPoll"/>
    public bool HasOpenPoll => _poll.HasOpenPoll;

    InstanceFacts ICandidate.Facts => _server.Facts;

    TimeProvider ICandidate.Time => _server.Time;

    Action<string> ICandidate.Log => _server.Log;

    bool ICandidate.MustStayDetached => _server.MustStayDetached;

    ulong? ICandidate.MaxLoss => null;

    bool ICandidate.IsRunning => _server.Process.Find();

    string ICandidate.LastError => _server.LastError;

    Task<bool> ICandidate.Detach(CancellationToken cancel) => _server.Detach(cancel);

    Task<DataReport?> ICandidate.GetDataReport(CancellationToken cancel) => _server.GetDataReport(cancel);

    PromotionAnswer ICandidate.Decide(PromotionView view)
    {
        var cluster = _server.Facts.Cluster;
        return RedisPromotionChecks.Decide(
            view, [.. cluster.Nodes.Where(cluster.IsOff)], isAofEnabled: _server.LastStatus is { IsAofEnabled: true });
    }

    /// <inheritdoc cref="PromotionPoll.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _poll.Prepare(cancel);

    /// <summary>Withdraws this node's request for the other nodes' positions (<see cref="PromotionPoll"/>). This is
    /// deferred until after the promotion so that it does not delay clients.</summary>
    public Task<string> WithdrawPoll(CancellationToken cancel) => _server.Facts.SetPoll(null, cancel);

    /// <summary>Promotes the server.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Run(CancellationToken cancel)
    {
        var facts = _server.Facts;
        _timings.Begin();
        var (allowed, error) = await _poll.WaitUntilAllowed(cancel);
        if (allowed is null || await _server.QueryStatus(cancel) is not { } status)
        {
            return allowed is null ? error : _server.LastError;
        }

        _timings.Chosen();
        var (self, seen) = (facts.Cluster.Self, facts.Record);
        var identity = seen?.SystemId ?? RedisServer.IdentityOf(status);
        var record = RedisSyncStandbyMachine.AtPromotion(self, seen, identity, status.Offset);
        var committing = facts.CommitRecord(seen, record, cancel);
        error = await _server.Execute(
            cancel,
            [_server.MinReplicasCommand, .. record.SyncStandbys.Where(node => node != self).Select(
                _server.AllowReplica)]);
        var refused = await committing;
        if (error.Length > 0 || refused.Length > 0)
        {
            await _server.Execute(cancel, RedisServer.BlockWritesCommand);
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a replica with a higher score.
        _timings.Committed();
        var scoring = facts.PublishScore(PromotionScoreRules.Primary, cancel);
        _server.Marker = new RedisMarker(record.SystemId, record.Reached.Timeline, null, status.RunId);
        error = await _server.Execute(cancel, ["replicaof", "no", "one"]);
        if (error.Length == 0)
        {
            // Publish the new primary immediately. Replicas connect only after they see this, and client writes wait
            // for the first replica.
            await facts.PublishPrimary(record.Reached.Lsn, isReady: true, cancel);
            _timings.Promoted();
            _poll.Succeeded();
        }

        await scoring;
        return error;
    }

    // Fetches missing writes from a more advanced replica. A disconnected Redis replica does not serve replication, so
    // that server is briefly made a primary that rejects writes. The cluster does not record this role. The other
    // node's agent does not interfere, because it leaves its server alone during a promotion (see StandbyPromise).
    async Task<string> ICandidate.Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var (settings, cluster) = (_server.Settings, _server.Facts.Cluster);
        var address = cluster.AddressOf(after.Node);
        try
        {
            using var other = await RedisSession.Open(
                address, settings.Port, settings.Password, RedisServer.QuickTimeout, _server.Time, cancel);
            var replies = await other.SendAll(
                RedisServer.QuickTimeout, cancel, RedisServer.BlockWritesCommand, _server.AllowReplica(cluster.Self), ["replicaof", "no", "one"]);
            if (replies.OfType<RespReply.Error>().FirstOrDefault() is { } refusal)
            {
                return SafeText.Of($"{after.Node} does not give what it has more: {refusal.Reason}");
            }

            var end = await other.Send(RedisServer.QuickTimeout, cancel, "info") is RespReply.Text info
                ? RedisStatus.Parse(info.Value)?.Offset ?? 0 : 0;
            var error = await CatchUp(after, address, end, cancel);
            await _server.Execute(cancel, RedisServer.DetachCommand);
            await other.SendAll(RedisServer.QuickTimeout, cancel, RedisServer.DetachCommand);
            return error;
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            return SafeText.Of($"{after.Node} has more ({after.Position}), and does not give it: {e.Message}");
        }
    }

    // Catches up to the offset that the other server reports now. The offset that it published earlier may not apply,
    // because a restarted server counts its offset from the start again.
    private async Task<string> CatchUp(
        PromotionAnswer.AfterCatchUp after, string address, ulong end, CancellationToken cancel)
    {
        var error = await _server.SetPrimary(address, cancel);
        var began = _server.Time.GetTimestamp();
        while (error.Length == 0)
        {
            if (await _server.QueryStatus(cancel) is { IsLinked: true } status
                && status.Offset >= end && _server.Facts.Record is { } record)
            {
                var (era, offset) = after.Position;
                _server.Marker = new RedisMarker(
                    record.SystemId, era, status.Offset >= offset ? null : offset, status.RunId);
                return "";
            }

            if (_server.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                return $"{after.Node} has more ({after.Position}), and did not give it in {s_fetchTimeout.TotalSeconds:0} s";
            }

            await Task.Delay(s_pollInterval, _server.Time, cancel);
        }

        return error;
    }

    private async Task<long?> CountCommits()
    {
        try
        {
            return (long?)(await _server.QueryStatus(CancellationToken.None))?.Offset;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
