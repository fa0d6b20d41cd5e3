using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Demotes or stops a Redis server. A primary first lets its replicas catch up, so that its successor has all
/// of its writes.</summary>
internal sealed class RedisDemotion(RedisScene scene)
{
    private static readonly TimeSpan s_tellTimeout = TimeSpan.FromSeconds(2);

    // Replicas normally catch up within milliseconds.
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Publishes that this node is no longer the primary, together with its new promotion score.</summary>
    public async Task TellNoPrimary(int? score)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await Task.WhenAll(scene.Facts.Score(score, patience.Token), scene.Facts.SayNoPrimary(patience.Token));
        }
        catch (OperationCanceledException)
        {
            // Timed out. The attributes are published again later.
        }
    }

    /// <summary>Blocks writes on the primary, waits for the replicas to catch up, and publishes the final replication
    /// offset. Kills the server if it does not respond.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Demote(TimeSpan limit)
    {
        // If the server's exit was already published as the Unfit score, keep that score until the server replicates
        // again.
        var score = scene.Facts.ScoreOf(scene.Facts.Cluster.Self) == PromotionScoreMachine.Unfit
            ? PromotionScoreMachine.Unfit : (int?)null;
        var telling = TellNoPrimary(score);
        var isDone = scene.Process.Find() && await HandOver();
        await telling;
        if (!isDone)
        {
            return await scene.End(isClean: false, limit / 2);
        }

        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            if (scene.Facts.Record is { } record && record.Primary == scene.Facts.Cluster.Self
                && await scene.Report(patience.Token) is { IsAtRest: true } own
                && own.SystemId == record.SystemId)
            {
                await scene.Facts.AnswerAtEnd(record, own, patience.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Timed out. The promotion candidate will poll this node for its position instead.
        }

        return true;
    }

    /// <summary>Stops the server.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await scene.Facts.Say(RedisFollower.Wish, null, patience.Token);
        }
        catch (OperationCanceledException)
        {
            // Timed out. The join request cannot be granted while the cluster is unavailable, so it is harmless.
        }

        var look = scene.Process.Find() ? await scene.Look(CancellationToken.None) : null;
        if (look is { IsPrimary: true } && !await Demote(limit / 4))
        {
            return false;
        }

        return await scene.End(isClean: look is { IsLoading: false }, limit / 2);
    }

    private async Task<bool> HandOver()
    {
        // Pause writes, so that clients block during the handover instead of failing. Old servers lack CLIENT PAUSE
        // WRITE, so they reject writes instead.
        var pause = ((int)(s_drainTimeout * 2).TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        if ((await scene.Do(CancellationToken.None, ["client", "pause", pause, "write"])).Length > 0
            && (await scene.Do(CancellationToken.None, RedisScene.Closed)).Length > 0)
        {
            return false;
        }

        if (await scene.Look(CancellationToken.None) is { } look)
        {
            await Task.WhenAll(look.Replicas.Where(one => one.IsOnline).Select(one => Drain(one.Address, look.Offset)));
        }

        var error = await scene.Do(CancellationToken.None, RedisScene.Closed, RedisScene.Alone);
        _ = await scene.Do(CancellationToken.None, ["client", "unpause"]);
        return error.Length == 0;
    }

    // Polls the replica directly, because replicas report their offset to the primary only once per second.
    private async Task Drain(string address, ulong offset)
    {
        var began = scene.Time.GetTimestamp();
        try
        {
            using var replica = await RedisSession.Open(
                address, scene.Settings.Port, scene.Settings.Password, s_drainTimeout, scene.Time,
                CancellationToken.None);
            while (await replica.Ask(s_drainTimeout, CancellationToken.None, "info") is RespReply.Text text
                && RedisLook.Parse(text.Value)?.Offset < offset && scene.Time.GetElapsedTime(began) < s_drainTimeout)
            {
                await Task.Delay(s_pollInterval, scene.Time);
            }
        }
        catch (Exception e) when (RedisScene.IsExpected(e))
        {
            scene.Log($"{address} does not say whether it has everything: {SafeText.Of(e.Message)}");
        }
    }
}
