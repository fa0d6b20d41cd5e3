using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Carries out a promotion: talks with everybody, gets what it lacks, commits the record, and only then lets
/// the server accept writes.</summary>
internal sealed class RedisPromotion : ICandidate
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    private readonly RedisScene _scene;
    private readonly PromotionTalk _talk;
    private readonly TakeoverParts _parts;

    /// <param name="scene">The server and what belongs to it.</param>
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

    /// <summary>What can wait until clients are let in: takes the question back.</summary>
    public Task<string> TakeBack(CancellationToken cancel) => _scene.Facts.Ask(null, cancel);

    /// <summary>Promotes.</summary>
    /// <param name="cancel">Ends it.</param>
    /// <returns>Empty, or why it was not promoted.</returns>
    public async Task<string> Run(CancellationToken cancel)
    {
        var facts = _scene.Facts;
        _parts.Begin();
        var (allowed, error) = await _talk.Allowed(cancel).ConfigureAwait(false);
        if (allowed is null || await _scene.Look(cancel).ConfigureAwait(false) is not { } look)
        {
            return allowed is null ? error : _scene.Refusal;
        }

        _parts.Chosen();
        var (self, seen) = (facts.Cluster.Self, facts.Record);
        var identity = seen?.SystemId ?? RedisScene.IdentityOf(look);
        var record = RedisVoterMachine.AtPromotion(self, seen, identity, look.Offset);
        var committing = facts.Write(seen, record, cancel);
        error = await _scene.Do(
            cancel, [_scene.Guard, .. record.Voters.Where(node => node != self).Select(_scene.LetIn)])
            .ConfigureAwait(false);
        var refused = await committing.ConfigureAwait(false);
        if (error.Length > 0 || refused.Length > 0)
        {
            await _scene.Do(cancel, RedisScene.Closed).ConfigureAwait(false);
            return refused.Length > 0 ? $"the promotion could not be committed: {refused}" : error;
        }

        // Known before the promotion is: the engine would take the place away again for a replica with a higher score.
        _parts.Committed();
        var scoring = facts.Score(PromotionScoreMachine.Primary, cancel);
        _scene.Mark = new RedisMark(record.SystemId, record.Reached.Timeline, null, look.RunId);
        error = await _scene.Do(cancel, ["replicaof", "no", "one"]).ConfigureAwait(false);
        if (error.Length == 0)
        {
            // The others follow as soon as they hear of it, and clients wait for the first of them.
            await facts.SayPrimary(record.Reached.Lsn, isReady: true, cancel).ConfigureAwait(false);
            _parts.Promoted();
            _talk.Succeeded();
        }

        await scoring.ConfigureAwait(false);
        return error;
    }

    // A server that follows nobody gives nothing: so the other one is a primary for that moment, of which nobody knows,
    // and which accepts no write. Its agent keeps away from it, as it has promised.
    async Task<string> ICandidate.Fetch(PromotionAnswer.After after, CancellationToken cancel)
    {
        var (settings, cluster) = (_scene.Settings, _scene.Facts.Cluster);
        var address = cluster.AddressOf(after.Node);
        try
        {
            using var other = await RedisSession.Open(
                address, settings.Port, settings.Password, RedisScene.Quick, _scene.Time, cancel).ConfigureAwait(false);
            var replies = await other.AskAll(
                RedisScene.Quick, cancel, RedisScene.Closed, _scene.LetIn(cluster.Self), ["replicaof", "no", "one"]).ConfigureAwait(false);
            if (replies.OfType<RespReply.Refusal>().FirstOrDefault() is { } refusal)
            {
                return SafeText.Of($"{after.Node} does not give what it has more: {refusal.Reason}");
            }

            var end = await other.Ask(RedisScene.Quick, cancel, "info").ConfigureAwait(false) is RespReply.Text info
                ? RedisLook.Parse(info.Value)?.Offset ?? 0 : 0;
            var error = await Take(after, address, end, cancel).ConfigureAwait(false);
            await _scene.Do(cancel, RedisScene.Alone).ConfigureAwait(false);
            await other.AskAll(RedisScene.Quick, cancel, RedisScene.Alone).ConfigureAwait(false);
            return error;
        }
        catch (Exception e) when (RedisScene.IsExpected(e))
        {
            return SafeText.Of($"{after.Node} has more ({after.Position}), and does not give it: {e.Message}");
        }
    }

    // A server that was started since counts anew: so its end is told by what it says now.
    private async Task<string> Take(
        PromotionAnswer.After after, string address, ulong end, CancellationToken cancel)
    {
        var error = await _scene.Follow(address, cancel).ConfigureAwait(false);
        var began = _scene.Time.GetTimestamp();
        while (error.Length == 0)
        {
            if (await _scene.Look(cancel).ConfigureAwait(false) is { IsLinked: true } look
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

            await Task.Delay(s_pollInterval, _scene.Time, cancel).ConfigureAwait(false);
        }

        return error;
    }

    private async Task<long?> Completed()
    {
        try
        {
            return (long?)(await _scene.Look(CancellationToken.None).ConfigureAwait(false))?.Offset;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
