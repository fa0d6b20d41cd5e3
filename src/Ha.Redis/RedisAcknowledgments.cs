namespace Ha.Redis;

/// <summary>Tracks whether a server may have acknowledged writes since the sync record last listed its node neither as
/// the primary nor as a synchronous standby. A failover needs the position of such a server.</summary>
/// <remarks>A replica acknowledges writes as soon as its link is up, which is before the agent's next query shows the
/// link. The server's state before the first connection attempt is therefore compared with its current state.</remarks>
public sealed record RedisAcknowledgments
{
    private readonly bool _arePossible;
    private readonly RedisStatus? _beforeConnecting;

    private RedisAcknowledgments(bool arePossible, RedisStatus? beforeConnecting) =>
        (_arePossible, _beforeConnecting) = (arePossible, beforeConnecting);

    /// <summary>The server has been connected, or its history is unknown.</summary>
    public static RedisAcknowledgments Possible { get; } = new(true, null);

    /// <summary>The server is not listed in the sync record, so no write depends on it.</summary>
    public static RedisAcknowledgments None { get; } = new(false, null);

    /// <summary>Returns the state to keep when a server with this status is about to connect to the primary.</summary>
    public RedisAcknowledgments BeforeConnecting(RedisStatus status) => new(_arePossible, _beforeConnecting ?? status);

    /// <summary>True if the server may have acknowledged a write. A completed sync or a replicated write changes the
    /// replication ID or the offset. After a restart, it is unknown what the previous process did.</summary>
    public bool ArePossible(RedisStatus status) => _arePossible || (_beforeConnecting is { } before
        && (before.RunId, before.ReplicationId, before.Offset) != (status.RunId, status.ReplicationId, status.Offset));
}
