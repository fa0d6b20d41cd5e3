using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Promotes a Redis replica: polls the other nodes, fetches missing writes, commits the new sync record, and
/// only then enables writes.</summary>
internal sealed class RedisPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    private readonly RedisScene _scene;
    private readonly PromotionTalk _talk;
    private readonly TakeoverParts _parts;

    public RedisPromotion(RedisScene scene)
    {
        _scene = scene;
        _talk = new PromotionTalk(this);
        _parts = new TakeoverParts(scene.Facts, scene.Time, scene.Log, Completed);
    }

    /// <inheritdoc cref="PromotionTalk.IsSettled"/>
    public bool IsSettled => _talk.IsSettled;

    InstanceFacts ICandidate.Facts => _scene.Facts;

    TimeProvider ICandidate.Time => _scene.Time;

    Action<string> ICandidate.Log => _scene.Log;

    bool ICandidate.IsPromised => _scene.IsPromised;

    ulong? ICandidate.MaxLoss => null;

    bool ICandidate.IsThere => _scene.Process.Find();

    string ICandidate.Refusal => _scene.Refusal;

    Task<bool> ICandidate.LetGo(CancellationToken cancel) => _scene.LetGo(cancel);

    Task<DataReport?> ICandidate.Report(CancellationToken cancel) => _scene.Report(cancel);

    PromotionAnswer ICandidate.May(PromotionView view)
    {
        var cluster = _scene.Facts.Cluster;
        return RedisPromotionChecks.May(
            view, [.. cluster.Nodes.Where(cluster.IsOff)], isKept: _scene.Last is { IsAppending: true });
    }

    /// <inheritdoc cref="PromotionTalk.Prepare"/>
    public Task Prepare(CancellationToken cancel) => _talk.Prepare(cancel);

    /// <summary>Withdraws this node's promotion poll. This is deferred until after the promotion so that it does not
    /// delay clients.</summary>
    public Task<string> TakeBack(CancellationToken cancel) => _scene.Facts.Ask(null, cancel);

    /// <summary>Promotes the server.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Run(CancellationToken cancel)
    {
        var facts = _scene.Facts;
        _parts.Begin();
        var (allowed, error) = await _talk.Allowed(cancel);
        if (allowed is null || await _scene.Look(cancel) is not { } look)
        {
            return allowed is null ? error : _scene.Refusal;
        }

        _parts.Chosen();
        var (self, seen) = (facts.Cluster.Self, facts.Record);
        var identity = seen?.SystemId ?? RedisScene.IdentityOf(look);
        var record = RedisVoterMachine.AtPromotion(self, seen, identity, look.Offset);
        var committing = facts.Write(seen, record, cancel);
        error = await _scene.Do(
            cancel, [_scene.Guard, .. record.Voters.Where(node => node != self).Select(_scene.LetIn)]);
        var refused = await committing;
        if (error.Length > 0 || refused.Length > 0)
        {
            await _scene.Do(cancel, RedisScene.Closed);
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Publish the primary's score before the promotion is reported. Otherwise the scheduler would move the role to
        // a replica with a higher score.
        _parts.Committed();
        var scoring = facts.Score(PromotionScoreMachine.Primary, cancel);
        _scene.Mark = new RedisMark(record.SystemId, record.Reached.Timeline, null, look.RunId);
        error = await _scene.Do(cancel, ["replicaof", "no", "one"]);
        if (error.Length == 0)
        {
            // Publish the new primary immediately. Replicas connect only after they see this, and client writes wait
            // for the first replica.
            await facts.SayPrimary(record.Reached.Lsn, isReady: true, cancel);
            _parts.Promoted();
            _talk.Succeeded();
        }

        await scoring;
        return error;
    }

    // A disconnected Redis replica does not serve replication, so the other server is temporarily made a primary that
    // rejects writes and is not published to the cluster. Its own agent does not interfere, because it has promised to
    // stay detached during the poll.
    async Task<string> ICandidate.Fetch(PromotionAnswer.After after, CancellationToken cancel)
    {
        var (settings, cluster) = (_scene.Settings, _scene.Facts.Cluster);
        var address = cluster.AddressOf(after.Node);
        try
        {
            using var other = await RedisSession.Open(
                address, settings.Port, settings.Password, RedisScene.Quick, _scene.Time, cancel);
            var replies = await other.AskAll(
                RedisScene.Quick, cancel, RedisScene.Closed, _scene.LetIn(cluster.Self), ["replicaof", "no", "one"]);
            if (replies.OfType<RespReply.Refusal>().FirstOrDefault() is { } refusal)
            {
                return SafeText.Of($"{after.Node} does not give what it has more: {refusal.Reason}");
            }

            var end = await other.Ask(RedisScene.Quick, cancel, "info") is RespReply.Text info
                ? RedisLook.Parse(info.Value)?.Offset ?? 0 : 0;
            var error = await Take(after, address, end, cancel);
            await _scene.Do(cancel, RedisScene.Alone);
            await other.AskAll(RedisScene.Quick, cancel, RedisScene.Alone);
            return error;
        }
        catch (Exception e) when (RedisScene.IsExpected(e))
        {
            return SafeText.Of($"{after.Node} has more ({after.Position}), and does not give it: {e.Message}");
        }
    }

    // Catches up to the offset that the other server currently reports, rather than the offset in its poll answer,
    // because a restarted server counts its offset from the start again.
    private async Task<string> Take(
        PromotionAnswer.After after, string address, ulong end, CancellationToken cancel)
    {
        var error = await _scene.Follow(address, cancel);
        var began = _scene.Time.GetTimestamp();
        while (error.Length == 0)
        {
            if (await _scene.Look(cancel) is { IsLinked: true } look
                && look.Offset >= end && _scene.Facts.Record is { } record)
            {
                var (era, offset) = after.Position;
                _scene.Mark = new RedisMark(record.SystemId, era, look.Offset >= offset ? null : offset, look.RunId);
                return "";
            }

            if (_scene.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                return $"{after.Node} has more ({after.Position}), and did not give it in {s_fetchTimeout.TotalSeconds:0} s";
            }

            await Task.Delay(s_pollInterval, _scene.Time, cancel);
        }

        return error;
    }

    private async Task<long?> Completed()
    {
        try
        {
            return (long?)(await _scene.Look(CancellationToken.None))?.Offset;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
