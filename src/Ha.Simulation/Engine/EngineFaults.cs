namespace Ha.Simulation.Engine;

/// <summary>How the cluster engine misbehaves throughout a run, in addition to the scheduled faults. Based on observed
/// and documented corosync behavior.</summary>
public sealed record EngineFaults
{
    /// <summary>A well-behaved engine.</summary>
    public static EngineFaults None { get; } = new();

    /// <summary>How long the engine takes to detect a lost member (corosync's token plus consensus timeouts).</summary>
    public TimeSpan DetectionTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The embedded engine's heartbeat interval. Null is a fifth of the detection time, which is cheaper to
    /// simulate than the real 200 ms.</summary>
    public TimeSpan? Heartbeat { get; init; }

    /// <summary>The maximum time for which corosync rejects messages after a membership change (a new ring), while its
    /// services synchronize.</summary>
    public TimeSpan LongestSync { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum time by which corosync's quorum notification lags behind its membership notification. The
    /// quorum notification may also arrive first.</summary>
    public TimeSpan LatestQuorum { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The maximum difference between the times at which two members receive the same message.</summary>
    public TimeSpan LongestLag { get; init; }

    /// <summary>The probability, in percent, that a new corosync ring (membership) breaks again before all members have
    /// been notified of it.</summary>
    public int AbortPercent { get; init; }

    /// <summary>The probability, in percent, that a member of a new corosync ring drops the first messages from another
    /// node because it does not recognize the sender yet.</summary>
    public int UnknownDropPercent { get; init; }

    /// <summary>The probability, in percent, that corosync keeps listing a dead daemon in its process group (CPG) for
    /// the next two membership changes.</summary>
    public int GhostPercent { get; init; }

    /// <summary>The probability, in percent, that corosync removes a dead daemon from its process group (CPG) several
    /// seconds late. The dead daemon may then still be listed when the restarted one joins.</summary>
    public int LingerPercent { get; init; }

    /// <summary>True if a firewall answers connections across a partition with TCP resets instead of dropping them.
    /// Only the embedded engine is affected.</summary>
    public bool ResetsConnections { get; init; }

    /// <summary>True if a restarted daemon gets the same process ID as its predecessor.</summary>
    public bool IsSameProcessId { get; init; }

    /// <summary>True if a node of a two-node cluster that boots alone is quorate before it has seen its peer (no
    /// wait_for_all).</summary>
    public bool IsQuorateAlone { get; init; } = true;
}
