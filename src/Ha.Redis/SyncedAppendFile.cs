using Ha.Databases;

namespace Ha.Redis;

/// <summary>Records in a <see cref="SyncedRun"/> whether a replica syncs each write to its append-only file before it
/// acknowledges it.</summary>
internal sealed class SyncedAppendFile(RedisServer server)
{
    private readonly SyncedRun _file = new(server, server.Settings.Data);
    private readonly PeriodicCheck<bool?> _isSynced =
        new(server.Time, TimeSpan.FromSeconds(2), null, RedisServer.IsExpected);

    /// <summary>True if this restarted replica may replace a primary whose host is off. The append-only file has no
    /// replication offset, so the replica must be the only one that can have acknowledged a write.</summary>
    public bool HasSurvived(RedisStatus status, RedisMarker marker)
    {
        var (facts, self) = (server.Facts, server.Facts.Cluster.Self);
        if (facts.Record is not { Needed: > 0, SyncStandbys: [var only] } record || only != self
            || record.Primary == self || !facts.Cluster.IsOff(record.Primary))
        {
            return false;
        }

        // Otherwise the replica may have been away for days, while the primary accepted writes alone.
        var wasConnected = !server.Settings.ContinuesWithoutReplicas
            || facts.OptionOfPrimary(DatabaseNames.Connected) == record.PromotionId;
        return wasConnected && status is { IsAofEnabled: true, IsLoading: false }
            && (marker.Identity, marker.Era) == (record.SystemId, record.Reached.Timeline)
            && marker.Run == _file.Read();
    }

    /// <summary>Updates the file for a running replica.</summary>
    public void Track(RedisStatus status)
    {
        // A full resync discards the file, and the next one has the data only when its first rewrite has ended.
        if (status.IsSyncing || !status.IsAofEnabled || status.HasAofError)
        {
            _file.Write("");
        }
        else if (server.IsComplete(status) && _isSynced.Poll(Query) is { } isSynced
            && (!isSynced || status is { IsLinked: true, IsRewritingAof: false }))
        {
            _file.Write(isSynced ? status.RunId : "");
        }
    }

    private async Task<bool?> Query() => await server.Send(
        CancellationToken.None, ["config", "get", "appendfsync"], ["config", "get", "no-appendfsync-on-rewrite"])
        is [RespReply.Items { Values: [_, RespReply.Text sync] }, RespReply.Items { Values: [_, RespReply.Text skip] }]
            ? sync.Value == "always" && skip.Value == "no" : null;
}
