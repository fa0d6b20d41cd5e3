namespace Ha.Simulation.Engine;

/// <summary>How the cluster engine misbehaves throughout a run, in addition to the scheduled faults. Based on observed
/// and documented corosync behavior.</summary>
public sealed record EngineFaults
{
    /// <summary>A well-behaved engine.</summary>
    public static EngineFaults None { get; } = new();

    /// <summary>How long the engine takes to detect a lost member (corosync's token plus consensus timeouts).</summary>
    public TimeSpan DetectionTime { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The maximum time for which a new ring rejects messages while corosync's services synchronize.</summary>
    public TimeSpan LongestSync { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay of the quorum notification after the membership change. The notification may also
    /// arrive first.</summary>
    public TimeSpan LatestQuorum { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>The maximum difference between the times at which two members receive the same message.</summary>
    public TimeSpan LongestLag { get; init; }

    /// <summary>The probability, in percent, that a new ring breaks again before all members have been notified of
    /// it.</summary>
    public int AbortPercent { get; init; }

    /// <summary>The probability, in percent, that a member of a new ring drops the first messages from a node that it
    /// does not know yet.</summary>
    public int UnknownDropPercent { get; init; }

    /// <summary>The probability, in percent, that a dead process stays in the process group for the next two ring
    /// changes.</summary>
    public int GhostPercent { get; init; }

    /// <summary>The probability, in percent, that a dead process leaves the group several seconds late, so it may still
    /// be listed when its successor joins.</summary>
    public int LingerPercent { get; init; }

    /// <summary>True if a restarted daemon gets the same process ID as its predecessor.</summary>
    public bool IsSameProcessId { get; init; }

    /// <summary>True if a node of a two-node cluster that boots alone is quorate before it has seen its peer (no
    /// wait_for_all).</summary>
    public bool IsQuorateAlone { get; init; } = true;
}
