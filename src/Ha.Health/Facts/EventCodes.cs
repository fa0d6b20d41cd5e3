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

    /// <summary>Returns the code of an event that an earlier release has stored without one, or null.</summary>
    public static string? OfLegacyText(string kind, string node, string text) => kind switch
    {
        "member" when text == $"{node} joined" => NodeJoined,
        "member" when text == $"{node} was lost" => NodeLost,
        "member" when text == $"{node} left cleanly" => NodeLeft,
        "member" when text.StartsWith("The cluster restarted:", StringComparison.Ordinal) => ClusterRestarted,
        "fence" when text.StartsWith($"fencing of {node} succeeded", StringComparison.Ordinal) => NodeFenced,
        "fence" when text.Contains($"confirmed that {node} is powered off", StringComparison.Ordinal) => NodeConfirmedOff,
        "op" when text.EndsWith("had no quorum at the time)", StringComparison.Ordinal) => UnloggedOperation,
        _ => null,
    };
}
