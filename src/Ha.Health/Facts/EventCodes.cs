namespace Ha.Health.Facts;

/// <summary>The codes of the events that later decisions look for. They are stored in the history.</summary>
internal static class EventCodes
{
    public const string NodeJoined = "node-joined";
    public const string NodeLost = "node-lost";
    public const string NodeLeft = "node-left";
    public const string NodeRebooted = "node-rebooted";
    public const string NodeFenced = "node-fenced";
    public const string NodeConfirmedOff = "node-confirmed-off";
    public const string ClusterRestarted = "cluster-restarted";

    /// <summary>The last sign of a node that was lost afterwards.</summary>
    public const string NodeSilent = "node-silent";

    /// <summary>The last sign that a node gave before its host failed. It records that after its boot.</summary>
    public const string NodeLastSeen = "node-last-seen";

    /// <summary>A node without quorum has lost another one, which may well be a member.</summary>
    public const string NodeUnreachable = "node-unreachable";

    public const string FencingRequested = "fencing-requested";
    public const string FencingAttemptFailed = "fencing-attempt-failed";
    public const string OperationFailed = "operation-failed";
    public const string ResourceStarting = "resource-starting";
    public const string ResourceStarted = "resource-started";
    public const string ResourcePromoted = "resource-promoted";
    public const string ResourceStopped = "resource-stopped";

    /// <summary>An operation that a node ran without quorum, and that the log therefore lacks.</summary>
    public const string UnloggedOperation = "unlogged-operation";
}
