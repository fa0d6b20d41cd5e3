using Ha.Databases.Promotion;

namespace Ha.Redis;

/// <summary>A connection to the primary that the agent has requested, and has not seen established.</summary>
/// <remarks>The link can come up and break again between two queries, if the primary fails. The replica may have
/// acknowledged writes in that time, so a failover needs its position in the primary's era.</remarks>
/// <param name="Record">The sync record that names that primary.</param>
/// <param name="Address">The primary's address.</param>
/// <param name="Before">The replica's status before the request.</param>
public sealed record RedisLinkAttempt(SyncRecord Record, string Address, RedisStatus Before)
{
    /// <summary>True if the same process is still a replica, and has no other source than that primary.</summary>
    public bool IsOpen(RedisStatus status) => status.RunId == Before.RunId && status.Source == Address;

    /// <summary>True if the server has synchronized with the primary. It takes the primary's replication ID and offset
    /// only after it has loaded the whole copy, or when it continues from its own offset.</summary>
    public bool HasSynchronized(RedisStatus status)
    {
        var isDetached = status.RunId == Before.RunId
            && (status.Source, status.SourcePort) == RedisServer.DeadAddress;
        if (status.IsLoading || !(IsOpen(status) || isDetached))
        {
            return false;
        }

        return status.ReplicationId != Before.ReplicationId && status.Offset != Before.Offset
            && status.Offset >= Math.Max(Record.Reached.Lsn, 1);
    }
}
