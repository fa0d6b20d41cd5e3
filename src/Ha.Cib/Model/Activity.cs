using Ha.InformationBase.Apply;

namespace Ha.InformationBase.Model;

/// <summary>Whether a resource is running on a node. Only <see cref="Stopped"/> proves that it is not.</summary>
public enum Activity
{
    /// <summary>The resource is not running: a stop succeeded, or a probe found it stopped.</summary>
    Stopped,

    /// <summary>The resource may be running: an operation is pending or failed, or there is no probe result.</summary>
    Unknown,

    /// <summary>The resource is running.</summary>
    Started,

    /// <summary>The resource is running in the promoted role.</summary>
    Promoted,
}

/// <summary>Derives from the operation history whether a resource is running on a node. All code should use this class,
/// so that the rule is the same everywhere.</summary>
public static class ActivityChecks
{
    /// <summary>Returns the activity that a resource's history on one node shows.</summary>
    public static Activity Of(ResourceHistory history)
    {
        HistoryEntry? last = null;
        foreach (var entry in history.Entries)
        {
            if (entry.Interval > TimeSpan.Zero || OperationApply.IsFailureRecord(entry)
                || entry.Operation == OperationName.Notify)
            {
                continue;
            }

            if (entry.Status == OperationStatus.Pending)
            {
                return Activity.Unknown;
            }

            last = last is null || entry.CallId > last.CallId ? entry : last;
        }

        return last is null ? Activity.Unknown : After(last);
    }

    /// <summary>Returns the activity of a resource or clone instance on a node.</summary>
    public static Activity On(NodeState? node, string resource) =>
        node?.HistoryOf(resource) is { } history ? Of(history) : Activity.Unknown;

    /// <summary>Returns the operation that left the resource running, or null if it does not run or has failed
    /// since.</summary>
    public static HistoryEntry? HealthySince(ResourceHistory? history)
    {
        if (history is null || Of(history) is not (Activity.Started or Activity.Promoted)
            || OperationApply.IsFailureRecord(history.Entries.MaxBy(entry => entry.CallId)!))
        {
            return null;
        }

        return history.Entries.Where(entry => entry.Interval == TimeSpan.Zero).MaxBy(entry => entry.CallId);
    }

    /// <summary>Returns the last failure in a history, or null.</summary>
    public static HistoryEntry? LastFailure(ResourceHistory? history) =>
        history?.Entries.FirstOrDefault(OperationApply.IsFailureRecord);

    /// <summary>Returns the activity after one finished, non-recurring operation.</summary>
    public static Activity After(HistoryEntry entry) => (entry.Operation, entry.ExitCode) switch
    {
        ("stop", 0) when entry.Status == OperationStatus.Done => Activity.Stopped,
        ("stop", _) => Activity.Unknown,
        ("monitor", OcfExit.NotRunning) when entry.Status == OperationStatus.Done => Activity.Stopped,
        ("monitor", OcfExit.NotInstalled) => Activity.Stopped,
        ("monitor", OcfExit.RunningPromoted or OcfExit.DegradedPromoted) => Activity.Promoted,
        ("promote", 0) => Activity.Promoted,
        (_, 0 or OcfExit.Degraded) => Activity.Started,
        _ => Activity.Unknown,
    };

    /// <summary>Returns the IDs of the resources that may be running on a node. Fence devices are excluded, because
    /// several nodes can safely monitor one at the same time.</summary>
    public static IEnumerable<string> PossiblyRunning(NodeState state) => state.History
        .Where(history => !history.Agent.IsFencing && Of(history) != Activity.Stopped)
        .Select(history => history.ResourceId);

    /// <summary>Returns true if the last finished operation left the resource active. Used when applying log
    /// entries.</summary>
    /// <remarks>Do not change this logic: nodes of adjacent releases apply the same log and compare digests of the
    /// result. Safety decisions use <see cref="Of"/> instead.</remarks>
    internal static bool WasActive(ResourceHistory history) =>
        LastDone(history) is { ExitCode: 0 or OcfExit.RunningPromoted, Operation: not OperationName.Stop };

    /// <summary>Returns true if the last finished operation left the resource promoted. Used when applying log entries,
    /// so it must not change between releases.</summary>
    internal static bool WasPromoted(ResourceHistory history) => LastDone(history)
        is { ExitCode: 0, Operation: OperationName.Promote }
            or { ExitCode: OcfExit.RunningPromoted, Operation: OperationName.Monitor };

    private static HistoryEntry? LastDone(ResourceHistory history) => history.Entries
        .Where(entry => entry.Status != OperationStatus.Pending && entry.Interval == TimeSpan.Zero)
        .OrderBy(entry => entry.CallId)
        .LastOrDefault();
}
