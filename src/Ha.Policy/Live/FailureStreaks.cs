using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Consecutive failures of a resource on a node. Each one after the first came soon after a start.</summary>
/// <param name="Node">The node.</param>
/// <param name="History">The resource's history there.</param>
/// <param name="Failure">The last failure.</param>
/// <param name="Count">The number of failures.</param>
/// <param name="NeedsRecord">True if the count must be stored, because the history will not show it later.</param>
internal sealed record FailureStreak(
    string Node, ResourceHistory History, HistoryEntry Failure, int Count, bool NeedsRecord)
{
    public string ResourceId => History.ResourceId;

    /// <summary>The Unix time before which the resource is not tried again on the node.</summary>
    public long RetryAt => Failure.LastChange + FailureStreaks.DelaySeconds(Count);

    /// <summary>True if the failure concerns the promoted role.</summary>
    public bool WasPromoted =>
        Failure.Operation == OperationName.Promote || Failure.ExpectedExitCode == OcfExit.RunningPromoted;

    /// <summary>True if the node has retried since the failure.</summary>
    public bool IsRetried => History.Entries.Any(entry =>
        (entry.Status == OperationStatus.Pending || entry.CallId > Failure.CallId) && (WasPromoted
            ? entry.Operation == OperationName.Promote || IsResumeProbe(entry, OcfExit.RunningPromoted)
            : entry.Operation is OperationName.Start or OperationName.MigrateFrom || IsResumeProbe(entry, 0)));

    // Such a probe replaces the record of the start or promotion; see ResumeProbes.
    private static bool IsResumeProbe(HistoryEntry entry, int expected) =>
        entry is { Operation: OperationName.Monitor, Interval.Ticks: 0 } && entry.ExpectedExitCode == expected;
}

/// <summary>Detects resources that keep failing on a node, so that their recovery backs off.</summary>
/// <remarks>The fail count is not enough, because it also counts failures that were months apart. The coordinator
/// therefore stores the length of a streak in the transient node attribute last-failure-RESOURCE#streak, as "COUNT
/// CALL-ID TIME" of the last failure. The name's prefix makes a cleanup and failure-timeout remove it.</remarks>
public static class FailureStreaks
{
    /// <summary>The length of a streak at which the resource moves, unless it has a migration-threshold.</summary>
    internal const int MoveAfter = 3;

    private const long LongestDelaySeconds = 60;
    private const long DefaultWindowMs = 30_000;

    // A streak ends if the node has had no failure for this long, even if the resource was not running there.
    private const long ForgottenAfterSeconds = 3600;

    /// <summary>Returns the changes that store the streaks that have changed.</summary>
    public static IEnumerable<CibChange> Updates(Cib cib) => Of(cib).Where(streak => streak.NeedsRecord).Select(
        streak => new CibChange.SetAttribute(
            streak.Node, AttributeOf(streak.ResourceId),
            string.Create(
                CultureInfo.InvariantCulture, $"{streak.Count} {streak.Failure.CallId} {streak.Failure.LastChange}"),
            IsPermanent: false, "repeated failures"));

    /// <summary>Returns the resources that were restarted after repeated failures, and have not yet outlasted their
    /// flapping-window.</summary>
    public static IEnumerable<(string Resource, string Node, int Count)> RecentlyRestarted(Cib cib, long now) =>
        from streak in Of(cib)
        where streak is { Count: > 1, IsRetried: true }
            && now - streak.RetryAt < WindowOf(cib, streak.History, streak.Failure)
        select (InstanceId.ResourceOf(streak.ResourceId), streak.Node, streak.Count);

    /// <summary>Returns the delay after a streak: none after one failure, then 1 s, doubling up to a minute.</summary>
    internal static long DelaySeconds(int count) =>
        count <= 1 ? 0 : Math.Min(LongestDelaySeconds, 1L << Math.Min(count - 2, 30));

    /// <summary>Returns the streak of every resource that has a fail count on a joined node.</summary>
    internal static List<FailureStreak> Of(Cib cib)
    {
        var streaks = new List<FailureStreak>();
        foreach (var state in cib.Status.Nodes)
        {
            var counts = state is { IsMember: true, IsProcessUp: true } ? FailCountsOf(state) : null;
            foreach (var history in counts is null ? [] : state.History)
            {
                if (counts!.TryGetValue(InstanceId.ResourceOf(history.ResourceId), out var total)
                    && history.Entries.FirstOrDefault(IsFailureRecord) is { } failure)
                {
                    streaks.Add(StreakOf(cib, state, history, failure, total));
                }
            }
        }

        return streaks;
    }

    private static FailureStreak StreakOf(
        Cib cib, NodeState state, ResourceHistory history, HistoryEntry failure, Score total)
    {
        var stored = Read(state.Attributes.EffectiveValue(AttributeOf(history.ResourceId)));
        var last = history.Entries
            .Where(entry => entry is { Interval.Ticks: 0, Status: not OperationStatus.Pending })
            .MaxBy(entry => entry.CallId);

        // The second case is on-fail=ignore: without a restart in between, failures are not a streak.
        if (stored is { } same && (same.CallId == failure.CallId || last?.CallId < same.CallId))
        {
            return new FailureStreak(state.Name, history, failure, same.Count, NeedsRecord: false);
        }

        // Without a record, the fail count shows whether there was an earlier failure.
        var before = stored is { } known ? failure.LastChange - known.At < ForgottenAfterSeconds ? known.Count : 0
            : total.Value > 1 && total != Score.Infinity ? 1 : 0;

        // If the recovery has already replaced the start in the history, measure from the end of the last delay.
        var startedAt = last?.CallId <= failure.CallId ? last.LastChange : stored?.At + DelaySeconds(before);
        var isSoon = startedAt is { } at
            && (failure.Interval == TimeSpan.Zero || failure.LastChange - at < WindowOf(cib, history, failure));
        var count = isSoon ? before + 1 : 1;
        return new FailureStreak(
            state.Name, history, failure, count,
            NeedsRecord: count > 1 || stored is not null || total == Score.Infinity);
    }

    // Returns the flapping-window in seconds. It covers at least one interval of the monitor, which may be the only way
    // to detect the failure.
    private static long WindowOf(Cib cib, ResourceHistory history, HistoryEntry failure)
    {
        const long SlackSeconds = 5;
        var seconds = ValueText.Milliseconds(
            MetaAttributes.Of(cib.Configuration, history.ResourceId, "flapping-window"), DefaultWindowMs) / 1000;
        return seconds <= 0 ? 0 : Math.Max(seconds, (long)failure.Interval.TotalSeconds + SlackSeconds);
    }

    private static Dictionary<string, Score>? FailCountsOf(NodeState state)
    {
        const string Prefix = "fail-count-";
        Dictionary<string, Score>? counts = null;
        foreach (var set in state.Attributes)
        {
            foreach (var pair in set.Values)
            {
                if (pair.Name.StartsWith(Prefix, StringComparison.Ordinal)
                    && Score.TryParse(pair.Value ?? "", out var count))
                {
                    var id = pair.Name[Prefix.Length..].Split('#')[0];
                    counts ??= new Dictionary<string, Score>(StringComparer.Ordinal);
                    counts[id] = counts.GetValueOrDefault(id) + count;
                }
            }
        }

        return counts;
    }

    private static bool IsFailureRecord(HistoryEntry entry) =>
        entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal);

    private static string AttributeOf(string instanceId)
    {
        var id = InstanceId.ResourceOf(instanceId);
        return $"last-failure-{id}#streak{instanceId[id.Length..]}";
    }

    private static (int Count, int CallId, long At)? Read(string? text) =>
        text?.Split(' ') is [var count, var call, var time]
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && int.TryParse(call, NumberStyles.None, CultureInfo.InvariantCulture, out var callId)
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
            ? (Math.Min(number, Score.Infinity.Value), callId, at) : null;
}
