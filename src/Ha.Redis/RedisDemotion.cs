using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Ends a server's time as primary, or the server: whoever takes its place has all that it had.</summary>
internal sealed class RedisDemotion(RedisScene scene)
{
    private static readonly TimeSpan s_tellTimeout = TimeSpan.FromSeconds(2);

    // Replicas have what was written within milliseconds.
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Tells the others that this is no primary any more.</summary>
    public async Task TellNoPrimary(int? score)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await Task.WhenAll(scene.Facts.Score(score, patience.Token), scene.Facts.SayNoPrimary(patience.Token))
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Its time was over; what it was to tell is told again.
        }
    }

    /// <summary>Lets a primary write no more, gives the replicas what they lack, and says where its log ends. One that
    /// does not answer is killed.</summary>
    /// <returns>False where its process cannot be ended.</returns>
    public async Task<bool> Demote(TimeSpan limit)
    {
        // That its server ended was told already, and stays true until it follows.
        var score = scene.Facts.ScoreOf(scene.Facts.Cluster.Self) == PromotionScoreMachine.Unfit
            ? PromotionScoreMachine.Unfit : (int?)null;
        var telling = TellNoPrimary(score);
        var isDone = scene.Process.Find() && await HandOver().ConfigureAwait(false);
        await telling.ConfigureAwait(false);
        if (!isDone)
        {
            return await scene.End(isClean: false, limit / 2).ConfigureAwait(false);
        }

        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            if (scene.Facts.Record is { } record && record.Primary == scene.Facts.Cluster.Self
                && await scene.Report(patience.Token).ConfigureAwait(false) is { IsAtRest: true } own
                && own.SystemId == record.SystemId)
            {
                await scene.Facts.AnswerAtEnd(record, own, patience.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // Whoever is promoted asks for it.
        }

        return true;
    }

    /// <summary>Ends the server.</summary>
    /// <returns>False where its process cannot be ended.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        using var patience = new CancellationTokenSource(s_tellTimeout, scene.Time);
        try
        {
            await scene.Facts.Say(RedisFollower.Wish, null, patience.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // Without the cluster nobody lets it in either.
        }

        var look = scene.Process.Find() ? await scene.Look(CancellationToken.None).ConfigureAwait(false) : null;
        if (look is { IsPrimary: true } && !await Demote(limit / 4).ConfigureAwait(false))
        {
            return false;
        }

        return await scene.End(isClean: look is { IsLoading: false }, limit / 2).ConfigureAwait(false);
    }

    private async Task<bool> HandOver()
    {
        // Clients wait, and are told by the next server that they reach. Old servers know no pause of writes alone.
        var pause = ((int)(s_drainTimeout * 2).TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        if ((await scene.Do(CancellationToken.None, ["client", "pause", pause, "write"]).ConfigureAwait(false)).Length > 0
            && (await scene.Do(CancellationToken.None, RedisScene.Closed).ConfigureAwait(false)).Length > 0)
        {
            return false;
        }

        if (await scene.Look(CancellationToken.None).ConfigureAwait(false) is { } look)
        {
            await Task.WhenAll(look.Replicas.Where(one => one.IsOnline).Select(one => Drain(one.Address, look.Offset)))
                .ConfigureAwait(false);
        }

        var error = await scene.Do(CancellationToken.None, RedisScene.Closed, RedisScene.Alone).ConfigureAwait(false);
        _ = await scene.Do(CancellationToken.None, ["client", "unpause"]).ConfigureAwait(false);
        return error.Length == 0;
    }

    // To their primary they say how far they are once a second: so they are asked themselves.
    private async Task Drain(string address, ulong offset)
    {
        var began = scene.Time.GetTimestamp();
        try
        {
            using var replica = await RedisSession.Open(
                address, scene.Settings.Port, scene.Settings.Password, s_drainTimeout, scene.Time,
                CancellationToken.None)
                .ConfigureAwait(false);
            while (await replica.Ask(s_drainTimeout, CancellationToken.None, "info").ConfigureAwait(false) is RespReply.Text text
                && RedisLook.Parse(text.Value)?.Offset < offset && scene.Time.GetElapsedTime(began) < s_drainTimeout)
            {
                await Task.Delay(s_pollInterval, scene.Time).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (RedisScene.IsExpected(e))
        {
            scene.Log($"{address} does not say whether it has everything: {SafeText.Of(e.Message)}");
        }
    }
}
