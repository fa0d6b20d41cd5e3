using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Demotes or stops a Redis server. A primary first lets its replicas catch up, so that its successor has all
/// of its writes.</summary>
internal sealed class RedisDemotion(RedisServer server)
{
    private static readonly TimeSpan s_publishTimeout = TimeSpan.FromSeconds(2);

    // Replicas normally catch up within milliseconds.
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Publishes that this node is no longer the primary, together with its new promotion score.</summary>
    public async Task PublishDemotion(int? score)
    {
        using var deadline = new CancellationTokenSource(s_publishTimeout, server.Time);
        try
        {
            await Task.WhenAll(
                server.Facts.PublishScore(score, deadline.Token), server.Facts.ClearPrimary(deadline.Token));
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
        // Keep the Unfit score, which a monitor published when the server exited, until the server replicates again.
        var score = server.Facts.ScoreOf(server.Facts.Cluster.Self) == PromotionScoreRules.Unfit
            ? PromotionScoreRules.Unfit : (int?)null;
        var publishing = PublishDemotion(score);
        var isDone = server.Process.Find() && await HandOver();
        await publishing;
        if (!isDone)
        {
            return await server.Terminate(isClean: false, limit / 2);
        }

        using var deadline = new CancellationTokenSource(s_publishTimeout, server.Time);
        try
        {
            if (server.Facts.Record is { } record && record.Primary == server.Facts.Cluster.Self
                && await server.GetDataReport(deadline.Token) is { IsAtRest: true } own
                && own.SystemId == record.SystemId)
            {
                await server.Facts.PublishFinalPosition(record, own, deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Publishing timed out. The node to be promoted will ask this node for its position instead.
        }

        return true;
    }

    /// <summary>Stops the server.</summary>
    /// <returns>False if the server process could not be killed.</returns>
    public async Task<bool> Stop(TimeSpan limit)
    {
        using var deadline = new CancellationTokenSource(s_publishTimeout, server.Time);
        try
        {
            await server.Facts.Publish(RedisFollower.JoinRequest, null, deadline.Token);
        }
        catch (OperationCanceledException)
        {
            // Removing the replica's request to connect timed out. That is harmless, because the primary cannot approve
            // the request while the cluster is unavailable.
        }

        var status = server.Process.Find() ? await server.QueryStatus(CancellationToken.None) : null;
        if (status is { IsPrimary: true } && !await Demote(limit / 4))
        {
            return false;
        }

        return await server.Terminate(isClean: status is { IsLoading: false }, limit / 2);
    }

    private async Task<bool> HandOver()
    {
        // Pause writes, so that clients block during the handover instead of failing. Old servers lack CLIENT PAUSE
        // WRITE, so they reject writes instead.
        var pause = ((int)(s_drainTimeout * 2).TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        if ((await server.Execute(CancellationToken.None, ["client", "pause", pause, "write"])).Length > 0
            && (await server.Execute(CancellationToken.None, RedisServer.BlockWritesCommand)).Length > 0)
        {
            return false;
        }

        if (await server.QueryStatus(CancellationToken.None) is { } status)
        {
            await Task.WhenAll(
                status.Replicas.Where(one => one.IsOnline).Select(one => Drain(one.Address, status.Offset)));
        }

        var error = await server.Execute(
            CancellationToken.None, RedisServer.BlockWritesCommand, RedisServer.DetachCommand);
        _ = await server.Execute(CancellationToken.None, ["client", "unpause"]);
        return error.Length == 0;
    }

    // Polls the replica directly, because replicas report their offset to the primary only once per second.
    private async Task Drain(string address, ulong offset)
    {
        var began = server.Time.GetTimestamp();
        try
        {
            using var replica = await RedisSession.Open(
                address, server.Settings.Port, server.Settings.Password, s_drainTimeout, server.Time,
                CancellationToken.None);
            while (await replica.Send(s_drainTimeout, CancellationToken.None, "info") is RespReply.Text text
                && RedisStatus.Parse(text.Value)?.Offset < offset && server.Time.GetElapsedTime(began) < s_drainTimeout)
            {
                await Task.Delay(s_pollInterval, server.Time);
            }
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            server.Log($"{address} does not say whether it has everything: {SafeText.Of(e.Message)}");
        }
    }
}
