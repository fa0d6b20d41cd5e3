using Ha.Databases.Promotion;
using Ha.Resources.Agents;

namespace Ha.Redis;

/// <summary>The Redis steps of a promotion: fetching missing writes, and taking the master role.</summary>
internal sealed class RedisPromotion(RedisServer server)
{
    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(1);

    /// <summary>Lets the standbys of the record connect. Returns an error message, or empty on success.</summary>
    public async Task<string> RequireStandbys(SyncRecord record, CancellationToken cancel)
    {
        if (server.LastStatus is not { } status)
        {
            return server.LastError;
        }

        server.Files.Stage(new RedisMarker(record.SystemId, record.Reached.Timeline, null, status.RunId));
        var standbys = record.SyncStandbys.Where(node => node != record.Primary);
        var least = RedisServer.MinReplicasCommand(server.Settings.ContinuesWithoutReplicas ? "0" : "1");
        return await server.Execute(cancel, [least, .. standbys.Select(server.AllowReplica)]);
    }

    /// <summary>Takes the master role. Returns an error message, or empty on success.</summary>
    public async Task<string> EnableWrites(SyncRecord record, CancellationToken cancel)
    {
        server.Files.CompleteMarker();
        var error = await server.Execute(cancel, ["replicaof", "no", "one"]);
        if (error.Length == 0)
        {
            // Publish the new primary immediately. Replicas connect only after they see this, and client writes wait
            // for the first replica.
            await server.Facts.PublishPrimary(record.Reached.Lsn, isReady: true, cancel);
        }

        return error;
    }

    /// <summary>Fetches missing writes from a more advanced replica. A disconnected Redis replica does not serve
    /// replication, so that server is briefly made a primary that rejects writes. The other node's agent leaves its
    /// server alone during a promotion; see <see cref="StandbyPromise"/>.</summary>
    public async Task<string> Fetch(PromotionAnswer.AfterCatchUp after, CancellationToken cancel)
    {
        var cluster = server.Facts.Cluster;
        var address = cluster.AddressOf(after.Node);
        try
        {
            using var other = await server.Connect(address, RedisServer.QuickTimeout, cancel);
            var replies = await other.SendAll(
                RedisServer.QuickTimeout, cancel, RedisServer.BlockWritesCommand, server.AllowReplica(cluster.Self), ["replicaof", "no", "one"]);
            if (replies.OfType<RespReply.Error>().FirstOrDefault() is { } refusal)
            {
                return SafeText.Of($"{after.Node} has newer data, but refuses to send it to this node: {refusal.Reason}");
            }

            var end = await other.Send(RedisServer.QuickTimeout, cancel, "info") is RespReply.Text info
                ? RedisStatus.Parse(info.Value)?.Offset ?? 0 : 0;
            var error = await CatchUp(after, address, end, cancel);
            await server.Execute(cancel, RedisServer.DetachCommand);
            await other.SendAll(RedisServer.QuickTimeout, cancel, RedisServer.DetachCommand);
            return error;
        }
        catch (Exception e) when (RedisServer.IsExpected(e))
        {
            return SafeText.Of($"{after.Node} has newer data (replication offset {after.Position.Lsn}), but did not send it to this node: {e.Message}");
        }
    }

    // Catches up to the offset that the other server reports now. The offset that it published earlier may not apply,
    // because a restarted server counts its offset from the start again.
    private async Task<string> CatchUp(
        PromotionAnswer.AfterCatchUp after, string address, ulong end, CancellationToken cancel)
    {
        var identity = server.Facts.Reports(null).FirstOrDefault(report => report.Node == after.Node)?.SystemId ?? 0;
        var error = await server.SetPrimary(address, cancel);
        var began = server.Time.GetTimestamp();
        while (error.Length == 0)
        {
            if (await server.QueryStatus(cancel) is { IsLinked: true } status && status.Offset >= end)
            {
                var (era, offset) = after.Position;
                server.Files.Write(
                    new RedisMarker(identity, era, status.Offset >= offset ? null : offset, status.RunId));
                return "";
            }

            if (server.Time.GetElapsedTime(began) > s_fetchTimeout)
            {
                return $"{after.Node} has newer data (replication offset {after.Position.Lsn}), but did not send it to this node within {s_fetchTimeout.TotalSeconds:0} s";
            }

            await Task.Delay(s_pollInterval, server.Time, cancel);
        }

        return error;
    }

    /// <summary>Returns the replication offset, which increases with each write.</summary>
    public async Task<long?> CountCommits()
    {
        try
        {
            return (long?)(await server.QueryStatus(CancellationToken.None))?.Offset;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
