using Ha.InformationBase.Apply;

namespace Ha.InformationBase.Model;

/// <summary>What is known of whether something runs on a node. There is no "no" but <see cref="Stopped"/>.</summary>
public enum Activity
{
    /// <summary>Surely not: a stop succeeded, or a look found nothing.</summary>
    Stopped,

    /// <summary>It may run: something is under way, or failed, or could not look.</summary>
    Unknown,

    /// <summary>It runs.</summary>
    Started,

    /// <summary>It runs promoted.</summary>
    Promoted,
}

/// <summary>Does it run there? Whoever asks that of what agents said asks here, so that all get one answer.</summary>
public static class ActivityChecks
{
    private const int NotInstalled = 5;
    private const int NotRunning = 7;
    private const int RunningPromoted = 8;
    private const int Degraded = 190;
    private const int DegradedPromoted = 191;

    /// <summary>What a resource's history says of one node.</summary>
    public static Activity Of(ResourceHistory history)
    {
        HistoryEntry? last = null;
        foreach (var entry in history.Entries)
        {
            if (entry.Interval > TimeSpan.Zero || OperationApply.IsFailureRecord(entry) || entry.Operation == "notify")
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

    /// <summary>What the end of one operation, a recurring one aside, says.</summary>
    public static Activity After(HistoryEntry entry) => (entry.Operation, entry.ExitCode) switch
    {
        ("stop", 0) when entry.Status == OperationStatus.Done => Activity.Stopped,
        ("stop", _) => Activity.Unknown,
        ("monitor", NotRunning) when entry.Status == OperationStatus.Done => Activity.Stopped,
        ("monitor", NotInstalled) => Activity.Stopped,
        ("monitor", RunningPromoted or DegradedPromoted) => Activity.Promoted,
        ("promote", 0) => Activity.Promoted,
        (_, 0 or Degraded) => Activity.Started,
        _ => Activity.Unknown,
    };

    /// <summary>Resources that may run on a node, by their ids. What watches fencing devices is none: a device may be
    /// watched from several nodes at once.</summary>
    public static IEnumerable<string> MayRun(NodeState state) => state.History
        .Where(history => !history.Agent.IsFencing && Of(history) != Activity.Stopped)
        .Select(history => history.ResourceId);

    /// <summary>Whether it was last seen active, as changes of the log ask it.</summary>
    /// <remarks>Nodes of two neighbouring releases apply the same log and compare what came out, so this answer stays
    /// as it is: what has to be safe asks <see cref="Of"/>.</remarks>
    internal static bool WasActive(ResourceHistory history) =>
        LastDone(history) is { ExitCode: 0 or RunningPromoted, Operation: not "stop" };

    /// <summary>Whether it was last seen promoted, as changes of the log ask it.</summary>
    internal static bool WasPromoted(ResourceHistory history) => LastDone(history)
        is { ExitCode: 0, Operation: "promote" } or { ExitCode: RunningPromoted, Operation: "monitor" };

    private static HistoryEntry? LastDone(ResourceHistory history) => history.Entries
        .Where(entry => entry.Status != OperationStatus.Pending && entry.Interval == TimeSpan.Zero)
        .OrderBy(entry => entry.CallId)
        .LastOrDefault();
}
