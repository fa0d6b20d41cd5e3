using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>The primary's view of another node.</summary>
/// <param name="IsWaiting">True if the node's server is running and has asked for permission to replicate.</param>
/// <param name="IsOnline">True if it is connected and synchronized, so that its acknowledgments count.</param>
/// <param name="IsGone">True if it has been offline for longer than a reconnect takes.</param>
/// <param name="Acknowledged">The replication offset that it has acknowledged.</param>
/// <param name="DeniedAt">The primary's offset when the node's ACL user was disabled; null while it may
/// connect.</param>
public sealed record RedisReplicaView(
    string Node, bool IsWaiting, bool IsOnline, bool IsGone, ulong Acknowledged, ulong? DeniedAt);

/// <summary>The next step that <see cref="RedisSyncStandbyMachine"/> asks the primary to take.</summary>
public closed record RedisSyncStandbyStep
{
    /// <summary>Do nothing.</summary>
    /// <param name="HasCopy">True if at least one replica is online and receiving the writes.</param>
    public sealed record Idle(bool HasCopy) : RedisSyncStandbyStep;

    /// <summary>Lock these replicas out, so that they can no longer acknowledge writes.</summary>
    public sealed record Deny(ValueList<string> Nodes) : RedisSyncStandbyStep;

    /// <summary>Allow these locked-out replicas to connect again, because no other replica is online.</summary>
    public sealed record Allow(ValueList<string> Nodes) : RedisSyncStandbyStep;

    /// <summary>Commit this sync record, and then allow the replicas that it adds to connect.</summary>
    public sealed record Commit(SyncRecord Record) : RedisSyncStandbyStep;
}

/// <summary>Pure logic that maintains the synchronous standbys: the replicas that may acknowledge writes.</summary>
/// <remarks>WAIT counts any connected replica, so only the replicas in the committed <see cref="SyncRecord"/> are
/// allowed to connect. A standby is removed from the record only after it has been locked out, and another standby has
/// everything that it may have received. So whenever the primary fails, every write confirmed by WAIT is on at least
/// one listed standby.</remarks>
public static class RedisSyncStandbyMachine
{
    /// <summary>Returns the primary's next step.</summary>
    /// <param name="self">The primary's node name.</param>
    /// <param name="record">The committed sync record. It lists the primary among the synchronous standbys until a
    /// replica has all the data that the primary had at its promotion.</param>
    /// <param name="others">All other nodes.</param>
    public static RedisSyncStandbyStep Next(string self, SyncRecord record, ValueList<RedisReplicaView> others)
    {
        var waiting = others.Where(one => one.IsWaiting && !record.SyncStandbys.Contains(one.Node))
            .Select(one => one.Node).ToList();
        if (waiting.Count > 0)
        {
            return Write(record, record.SyncStandbys.Concat(waiting));
        }

        var voters = others.Where(one => record.SyncStandbys.Contains(one.Node)).ToList();
        var sure = voters.Where(one => one is { IsOnline: true, DeniedAt: null }).ToList();
        var gone = voters.Where(one => one is { IsGone: true, DeniedAt: null }).Select(one => one.Node).ToValueList();
        if (gone.Count > 0 && sure.Count > 0)
        {
            return new RedisSyncStandbyStep.Deny(gone);
        }

        var shut = voters.Where(one => one.DeniedAt is not null).Select(one => one.Node).ToValueList();
        if (shut.Count > 0 && sure.Count == 0)
        {
            return new RedisSyncStandbyStep.Allow(shut);
        }

        var maxAcknowledged = sure.Select(one => one.Acknowledged).DefaultIfEmpty().Max();
        var needless = voters.Where(one => one.DeniedAt <= maxAcknowledged).Select(one => one.Node)
            .Concat(record.Reached.Lsn <= maxAcknowledged ? [self] : (string[])[])
            .Where(record.SyncStandbys.Contains).ToList();
        return sure.Count > 0 && needless.Count > 0
            ? Write(record, record.SyncStandbys.Except(needless, StringComparer.Ordinal))
            : new RedisSyncStandbyStep.Idle(sure.Count > 0);
    }

    /// <summary>Returns the <see cref="SyncRecord"/> for a promotion. The previous synchronous standbys are kept,
    /// because they still hold the previously acknowledged writes, and the new primary has all of those.</summary>
    /// <param name="self">The node being promoted.</param>
    /// <param name="record">The previous record; null for the first promotion.</param>
    /// <param name="identity">The database identifier.</param>
    /// <param name="offset">The new primary's replication offset.</param>
    public static SyncRecord AtPromotion(string self, SyncRecord? record, ulong identity, ulong offset) => new(
        (record?.Serial ?? 0) + 1, identity, self, SyncRecord.Sorted([.. record?.SyncStandbys ?? [], self]), Needed: 1,
        new WalPosition((record?.Reached.Timeline ?? 0) + 1, offset));

    /// <summary>Returns the next record for a primary that was adopted while it ran, or null if there is none. The
    /// adoption first begins an era. The record promises nothing until the replicas connect as their own ACL users, and
    /// writes do not need a replica until then.</summary>
    /// <param name="joining">The nodes that have not yet reconnected as their own ACL user.</param>
    /// <param name="offset">The primary's replication offset.</param>
    public static SyncRecord? NextOfAdoption(
        SyncRecord record, ValueList<RedisReplicaView> others, ValueList<string> joining, ulong offset)
    {
        if (record.Needed > 0)
        {
            return null;
        }

        var next = AtPromotion(record.Primary, record, record.SystemId, offset) with { Reached = new(1, offset) };
        var online = others.Where(one => one.IsOnline).Select(one => one.Node).ToList();
        return record.Reached.Timeline == 0 ? next with { Needed = 0 }
            : online.TrueForAll(record.SyncStandbys.Contains) && online.Except(joining).Any() ? next : null;
    }

    private static RedisSyncStandbyStep.Commit Write(SyncRecord record, IEnumerable<string> voters) =>
        new(record with { Serial = record.Serial + 1, SyncStandbys = SyncRecord.Sorted(voters) });
}
