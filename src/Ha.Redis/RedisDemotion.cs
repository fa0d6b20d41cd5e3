using System.Globalization;
using Ha.Databases;
using Ha.Resources.Agents;

namespace Ha.Redis;

/// <summary>Demotes or stops a Redis server. A primary first lets its replicas catch up, so that its successor has all
/// of its writes.</summary>
internal sealed class RedisDemotion(RedisServer server)
{
    // Replicas normally catch up within milliseconds.
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Blocks writes on the primary and waits for the replicas to catch up. Kills the server if it does not
    /// respond.</summary>
    public async Task<StopOutcome> Demote(TimeSpan limit)
    {
        var began = server.Time.GetTimestamp();
        while (server.Process.Find())
        {
            if (await HandOver())
            {
                return StopOutcome.Clean;
            }

            // A script or another long command gets time to finish, unless the server has already failed because of it.
            if (!(server.IsRunningScript || server.Process.IsRunnable)
                || server.Silence > server.Settings.SilenceTimeout * MonitorRules.BusyFactor)
            {
                break;
            }

            if (server.Time.GetElapsedTime(began) + (RedisServer.QuickTimeout * 3) > MonitorRules.GraceOf(limit))
            {
                return await server.Kill(StopOutcome.TimedOut, limit / 4);
            }

            await Task.Delay(s_drainTimeout / 10, server.Time);
            await server.QueryStatus(CancellationToken.None);
        }

        return server.Process.IsAlive() && server.RefusesLogin
            ? await server.Terminate(limit - server.Time.GetElapsedTime(began))
            : await server.Kill(StopOutcome.Aborted, limit / 4);
    }

    /// <summary>Stops the server.</summary>
    public async Task<StopOutcome> Stop(TimeSpan limit)
    {
        var began = server.Time.GetTimestamp();
        if (server.Process.Find() && server.LastStatus is not { IsPrimary: false }
            && await server.QueryStatus(CancellationToken.None) is { IsPrimary: true }
            && await Demote(limit / 2) is var demoted and not StopOutcome.Clean)
        {
            return demoted;
        }

        await (server.LastStatus is { IsLinked: true } ? WritingAlone.BeforeReplicaStops(server) : Task.CompletedTask);
        return await server.Terminate(limit - server.Time.GetElapsedTime(began));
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

        // An idle client, such as a subscriber, would not notice that the virtual IP has moved.
        _ = await server.Execute(
            CancellationToken.None, ["client", "kill", "type", "pubsub"], ["client", "kill", "type", "normal"]);
        return error.Length == 0;
    }

    // Polls the replica directly, because replicas report their offset to the primary only once per second.
    private async Task Drain(string address, ulong offset)
    {
        var began = server.Time.GetTimestamp();
        try
        {
            using var replica = await server.Connect(address, s_drainTimeout, CancellationToken.None);
            while (await replica.Send(s_drainTimeout, CancellationToken.None, "info") is RespReply.Text text
                && RedisStatus.Parse(text.Value)?.Offset < offset && server.Time.GetElapsedTime(began) < s_drainTimeout)
            {
                await Task.Delay(s_pollInterval, server.Time);
            }
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            server.Log($"the demotion continues without waiting for the replica at {address}, which may therefore lack the latest writes. "
                + $"The query to that replica failed: {SafeText.Of(e.Message)}");
        }
    }
}
