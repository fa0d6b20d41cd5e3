using Ha.Resources.Database;

namespace Ha.Redis;

/// <summary>Makes the local server replicate from the primary that the cluster has promoted, and from no other
/// server.</summary>
internal sealed class RedisFollower(RedisServer server)
{
    /// <summary>The node attribute with which a replica asks the primary for permission to connect.</summary>
    public const string JoinRequest = "joins";

    // Redis waits a second before it retries a rejected replication connection, which is too long for waiting clients.
    // The agent therefore repeats REPLICAOF itself, with exponential backoff.
    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(2);

    private long _pointedAt;
    private TimeSpan _backoff = s_firstBackoff;

    /// <summary>The reason why the server is not replicating; empty if there is no problem.</summary>
    public string Error { get; private set; } = "";

    /// <summary>True while the server is connecting to the primary, so that the caller should poll again
    /// soon.</summary>
    public bool IsConnecting { get; private set; }

    /// <summary>Marks the server as not yet replicating. Called after a start or a demotion.</summary>
    public void Reset() => Error = "is on its way to follow";

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    public async Task Step(RedisStatus status, CancellationToken cancel)
    {
        var (facts, cluster) = (server.Facts, server.Facts.Cluster);
        IsConnecting = false;
        if (status.IsLoading && !status.IsSyncing)
        {
            Error = "loads its data";
            return;
        }

        if (server.MustStayDetached)
        {
            // Stay disconnected from the old primary during a promotion. The candidate is about to be promoted, or is
            // fetching newer data from this server.
            Error = "";
            return;
        }

        if (status.IsPrimary)
        {
            server.Log("the server accepts writes, and nobody promoted it: it follows nobody now");
            await server.Execute(cancel, RedisServer.BlockWritesCommand, RedisServer.DetachCommand);
            return;
        }

        if (facts.Record is not { } record)
        {
            Error = "";
            return;
        }

        var isSyncStandby = record.SyncStandbys.Contains(cluster.Self);
        var isNamed = isSyncStandby || record.Primary == cluster.Self;
        await facts.Publish(JoinRequest, isNamed ? null : status.RunId, cancel);
        server.MayHaveLostWrites = server.MayHaveLostWrites && isNamed;
        if (!isSyncStandby || record.Primary == cluster.Self || facts.PrimaryAt(record.Primary) is null)
        {
            Error = server.IsComplete(status) ? "" : record.Primary == cluster.Self || isSyncStandby
                ? $"its server ended, and lost what it had in memory: waits for a primary (last {record.Primary})"
                : $"waits for {record.Primary} to let it in";
            return;
        }

        await Follow(status, record, cancel);
    }

    private async Task Follow(RedisStatus status, SyncRecord record, CancellationToken cancel)
    {
        var address = server.Facts.Cluster.AddressOf(record.Primary);
        var isPointed = status.Source == address && status.SourcePort == server.Settings.Port;
        if (isPointed && status.IsLinked)
        {
            server.Marker = new RedisMarker(record.SystemId, record.Reached.Timeline, null, status.RunId);
            (Error, server.MayHaveLostWrites, _backoff) = ("", true, s_firstBackoff);
            return;
        }

        Error = status.IsSyncing ? $"takes a copy from {record.Primary}" : $"connects to {record.Primary}";
        IsConnecting = !status.IsSyncing;
        if (status.IsSyncing || (isPointed && server.Time.GetElapsedTime(_pointedAt) < _backoff))
        {
            return;
        }

        _pointedAt = server.Time.GetTimestamp();
        if (isPointed)
        {
            // REPLICAOF with an unchanged address does nothing, so detach first to force a reconnect.
            _backoff = _backoff * 2 < s_maxBackoff ? _backoff * 2 : s_maxBackoff;
            await server.Execute(cancel, RedisServer.DetachCommand);
        }

        if (await server.SetPrimary(address, cancel) is { Length: > 0 } error)
        {
            Error = error;
        }
    }
}
