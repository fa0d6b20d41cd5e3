namespace Ha.Health.Facts;

/// <summary>The server of a built-in database agent on one node.</summary>
/// <param name="Role">One of "primary", "replica", "stopped" and "unknown".</param>
/// <param name="Synchronous">True if the replica is replicating and its acknowledgments count for commits.</param>
/// <param name="Readable">True if clients may read from the replica.</param>
/// <param name="LagSeconds">How long the oldest received change has waited to be applied, rounded down in coarse steps.
/// Null if the server does not replicate.</param>
/// <param name="RestartPending">Why the server needs a restart; empty if it does not.</param>
/// <param name="Kept">The directories with data that re-clones have replaced.</param>
public sealed record DatabaseReply(
    string Resource, string Node, string Role, bool Synchronous, bool Readable, int? LagSeconds, string RestartPending,
    IReadOnlyList<string> Kept)
{
    /// <summary>The node's marks from <c>ha db mark</c>, such as "no-sync"; null if it has none.</summary>
    public IReadOnlyList<string>? Marks { get; init; }

    /// <summary>The request that the agent has not completed yet, "reclone" or "restart"; null if there is
    /// none.</summary>
    public string? Request { get; init; }

    /// <summary>How far a long promotion or copy has got; null if none is running.</summary>
    public string? Progress { get; init; }

    /// <summary>Why the replica is no target for a switchover; null if nothing is known against it.</summary>
    public string? NotReady { get; init; }

    /// <summary>In a standby site, the address of the site that it follows; otherwise null.</summary>
    public string? Upstream { get; init; }
}
