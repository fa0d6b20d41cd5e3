using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Applies operation intents, results and cleanups to the nodes' history and fail counts.</summary>
internal static class OperationApply
{
    public static ApplyResult RecordIntent(Cib cib, CibChange.RecordIntent intent)
    {
        var status = cib.Status;
        foreach (var operation in intent.AllOperations())
        {
            if (status.Find(operation.Node) is not { } state)
            {
                return CibChanges.Refuse(cib, $"the cluster has no status for node {operation.Node} (the node has possibly not joined yet)");
            }

            if (state is not { IsMember: true, IsProcessUp: true, Join: "member" })
            {
                // The intent was planned for an incarnation that is gone, and the current incarnation has not joined
                // yet.
                return CibChanges.Refuse(cib, $"{operation.Node} has not joined the cluster");
            }

            if (Find(state, operation.ResourceId)?.Entries.Any(entry =>
                entry.TransitionKey == operation.Entry.TransitionKey) ?? false)
            {
                return CibChanges.Refuse(cib, $"the operation with transition key {operation.Entry.TransitionKey} was already requested");
            }

            if (operation.Entry.Interval == TimeSpan.Zero && PendingOperation(state, operation.ResourceId) is { } busy)
            {
                return CibChanges.Refuse(
                    cib, $"{busy.Operation} of {operation.ResourceId} is already in progress on {operation.Node}");
            }

            if (operation.Entry is { Interval.Ticks: 0, Operation: not (OperationName.Monitor
                or OperationName.Notify) })
            {
                // The executor cancels the resource's monitors before this operation, so a monitor that is still
                // pending will never report.
                state = FilterEntries(state, operation.ResourceId, known =>
                    known is not { Status: OperationStatus.Pending, Interval.Ticks: > 0 });
            }

            var entry = operation.Entry with
            {
                Id = PendingId(operation.ResourceId, operation.Entry),
                Status = OperationStatus.Pending,
                CallId = -1,
                ExitCode = 193,
                IntendedAt = cib.Status.Sequence + 1,
                OnNode = operation.Node,
                LastChange = intent.At,
                LastRun = intent.At,
            };
            status = status.With(Put(state, operation.ResourceId, operation.Agent, entry));
        }

        return CibChanges.Done(cib, status);
    }

    public static ApplyResult RecordResult(Cib cib, CibChange.RecordResult result)
    {
        if (cib.Status.Find(result.Node) is not { } state)
        {
            return CibChanges.Refuse(cib, $"the cluster has no status for node {result.Node} (the node has possibly not joined yet)");
        }

        var history = Find(state, result.ResourceId);
        if (result.IsLate || IsCanceledMonitor(history, result.Entry))
        {
            // A canceled monitor has no history entry that would reveal a duplicate result, so compare the failure time
            // instead.
            var isNew = history is not null && result.Failure is not null
                && AttributeOf(state, $"last-failure-{FailureSuffix(result.ResourceId, result.Entry)}")
                    != result.At.ToString(CultureInfo.InvariantCulture);
            return CibChanges.Done(cib, isNew
                ? cib.Status.With(CountFailure(state, result.ResourceId, result.Entry, result.Failure!, result.At))
                : cib.Status);
        }

        // A result can arrive twice if its node missed the commit and retried. A recurring result is a duplicate only
        // if it comes from the same run.
        var done = history?.Entries.FirstOrDefault(entry =>
            entry.TransitionKey == result.Entry.TransitionKey && entry.Status != OperationStatus.Pending
            && (result.Entry.Interval == TimeSpan.Zero || (entry.Status == result.Entry.Status
                && entry.LastRun == result.Entry.LastRun && entry.ExecTimeMs == result.Entry.ExecTimeMs)));
        if (done is not null)
        {
            return CibChanges.Done(
                cib, cib.Status.With(RemovePending(state, result.ResourceId, result.Entry.TransitionKey)));
        }

        var entry = result.Entry with { CallId = NextCallId(state), OnNode = result.Node };
        var next = RemovePending(state, result.ResourceId, entry.TransitionKey);
        if (entry.Operation == OperationName.Notify)
        {
            // The result of a notification does not affect the resource's state.
            return CibChanges.Done(cib, cib.Status.With(next));
        }

        foreach (var id in IdsOf(result.ResourceId, entry, result.Failure is not null))
        {
            next = Put(next, result.ResourceId, result.Agent, entry with { Id = id });
        }

        if (entry.Operation == OperationName.Stop && result.Failure is null)
        {
            next = FilterEntries(
                next, result.ResourceId, item => item.Interval == TimeSpan.Zero || IsFailureRecord(item));
        }

        if (result.Failure is { } failure)
        {
            next = CountFailure(next, result.ResourceId, entry, failure, result.At);
        }

        return CibChanges.Done(cib, cib.Status.With(next));
    }

    // Returns true for the result of a recurring monitor that has been canceled, for example by a stop. Recording it
    // could make a stopped resource appear to be running.
    private static bool IsCanceledMonitor(ResourceHistory? history, HistoryEntry entry) =>
        entry.Interval > TimeSpan.Zero
        && !(history?.Entries.Any(known => known.TransitionKey == entry.TransitionKey) ?? false);

    public static ApplyResult Forget(Cib cib, CibChange.ForgetHistory forget)
    {
        if (cib.Status.Find(forget.Node) is not { } state)
        {
            return CibChanges.Refuse(cib, $"the cluster has no status for node {forget.Node} (the node has possibly not joined yet)");
        }

        var next = FilterEntries(state, forget.ResourceId, entry => forget.OperationKey is not null
            && entry.OperationKey != forget.OperationKey && KeyOf(forget.ResourceId, entry) != forget.OperationKey);
        return CibChanges.Done(cib, cib.Status.With(next));
    }

    public static ApplyResult ForgetFailures(Cib cib, CibChange.ForgetFailures forget)
    {
        if (cib.Status.Find(forget.Node) is not { } state)
        {
            return CibChanges.Refuse(cib, $"the cluster has no status for node {forget.Node} (the node has possibly not joined yet)");
        }

        // Remove failed monitors so that they are restarted. A monitor reports only changes, so it would not report a
        // lasting failure again.
        var monitors = state.History
            .Where(history => history.ResourceId == forget.ResourceId)
            .SelectMany(history => history.Entries)
            .Where(entry => entry.Interval > TimeSpan.Zero
                && entry.Status is not (OperationStatus.Done or OperationStatus.Pending))
            .Select(entry => entry.OperationKey)
            .ToHashSet(StringComparer.Ordinal);
        var next = FilterEntries(state, forget.ResourceId, entry => !monitors.Contains(entry.OperationKey));
        return CibChanges.Done(cib, cib.Status.With(WithoutFailures(
            next, resource => resource == forget.ResourceId)));
    }

    public static ApplyResult Cleanup(Cib cib, CibChange.Cleanup cleanup)
    {
        var ids = cleanup.ResourceId is null ? null : Members(cib, cleanup.ResourceId);
        if (ids is { Count: 0 })
        {
            return CibChanges.Refuse(cib, $"there is no resource {cleanup.ResourceId}");
        }

        var status = cib.Status;
        foreach (var state in cib.Status.Nodes.Where(state => cleanup.Node is null || state.Name == cleanup.Node))
        {
            var failed = FailedResources(state);
            bool Cleaned(string resource) => ids is null
                ? failed.Contains(BaseId(resource))
                : ids.Contains(resource) || ids.Contains(BaseId(resource));
            // Keep the history of a node that cannot be probed. Otherwise resources that still run there would be
            // started elsewhere.
            var canBeProbed = state is { IsMember: true, IsProcessUp: true } || state.Expected == "down";
            status = status.With(WithoutFailures(state, Cleaned) with
            {
                History = canBeProbed
                    ? state.History.Where(history => !Cleaned(history.ResourceId)).ToValueList()
                    : state.History,
            });
        }

        return CibChanges.Done(cib, status);
    }

    /// <summary>Returns a resource ID without its clone instance number.</summary>
    public static string BaseId(string resourceId)
    {
        var colon = resourceId.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? resourceId : resourceId[..colon];
    }

    /// <summary>Returns true for the extra history entry (RESOURCE_last_failure_0) that preserves a resource's last
    /// failure after newer results arrive.</summary>
    public static bool IsFailureRecord(HistoryEntry entry) => entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal);

    /// <summary>Returns the operation key RESOURCE_OPERATION_INTERVAL, with the interval in milliseconds.</summary>
    public static string KeyOf(string resourceId, HistoryEntry entry) =>
        string.Create(CultureInfo.InvariantCulture, $"{resourceId}_{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}");

    private static string PendingId(string resourceId, HistoryEntry entry) => $"{KeyOf(resourceId, entry)}_pending";

    private static IEnumerable<string> IdsOf(string resourceId, HistoryEntry entry, bool failed) =>
        (failed, entry.Interval > TimeSpan.Zero) switch
        {
            _ when entry.Operation is OperationName.MigrateTo or OperationName.MigrateFrom => failed
                ? [$"{resourceId}_last_failure_0", KeyOf(resourceId, entry)]
                : [KeyOf(resourceId, entry)],
            (false, true) => [KeyOf(resourceId, entry)],
            (false, false) => [$"{resourceId}_last_0"],
            (true, true) => [$"{resourceId}_last_failure_0"],
            (true, false) => [$"{resourceId}_last_failure_0", $"{resourceId}_last_0"],
        };

    private static int NextCallId(NodeState state) => 1 + (HistoryIndex.Of(state).LastCallId ?? 0);

    private static HistoryEntry? PendingOperation(NodeState state, string resourceId) =>
        Find(state, resourceId)?.Entries.FirstOrDefault(entry =>
            entry.Status == OperationStatus.Pending && entry.Interval == TimeSpan.Zero);

    private static ResourceHistory? Find(NodeState state, string resourceId) => HistoryIndex.Of(state).Find(resourceId);

    private static NodeState Put(NodeState state, string resourceId, AgentName agent, HistoryEntry entry)
    {
        var withKey = entry.OperationKey.Length > 0 ? entry : entry with { OperationKey = KeyOf(resourceId, entry) };
        var history = Find(state, resourceId) ?? new ResourceHistory { ResourceId = resourceId, Agent = agent };
        var changed = history with
        {
            Agent = agent,
            Entries = history.Entries.Where(item => item.Id != withKey.Id).Append(withKey).ToValueList(),
        };
        return HistoryIndex.Of(state) is { IsIrregular: false } index ? index.With(state, changed) : state with
        {
            History = state.History.Where(item => item.ResourceId != resourceId).Append(changed)
                .OrderBy(item => item.ResourceId, StringComparer.Ordinal)
                .ToValueList(),
        };
    }

    private static NodeState RemovePending(NodeState state, string resourceId, string transitionKey) =>
        FilterEntries(state, resourceId, entry => entry.Status != OperationStatus.Pending
            || entry.TransitionKey != transitionKey);

    private static NodeState WithoutFailures(NodeState state, Func<string, bool> isOver) => state with
    {
        Attributes = state.Attributes
            .Select(set => set with
            {
                Values = set.Values
                    .Where(pair => FailureResource(pair.Name) is not { } resource || !isOver(resource))
                    .ToValueList(),
            })
            .Where(set => !set.Values.IsEmpty)
            .ToValueList(),
    };

    // Keeps only the entries of one resource that satisfy the predicate, and removes the resource's history if none
    // remain.
    private static NodeState FilterEntries(NodeState state, string resourceId, Func<HistoryEntry, bool> keep)
    {
        ResourceHistory Filtered(ResourceHistory history) =>
            history with { Entries = history.Entries.Where(keep).ToValueList() };
        if (HistoryIndex.Of(state) is { IsIrregular: false } index)
        {
            return index.Find(resourceId) is { } found ? index.With(state, Filtered(found)) : state;
        }

        return state with
        {
            History = state.History.Select(history => history.ResourceId == resourceId ? Filtered(history) : history)
                .Where(history => !history.Entries.IsEmpty).ToValueList(),
        };
    }

    private static NodeState CountFailure(
        NodeState state, string resourceId, HistoryEntry entry, OperationFailure failure, long at)
    {
        var suffix = FailureSuffix(resourceId, entry);
        var before = AttributeOf(state, $"fail-count-{suffix}") ?? "0";
        var count = failure.IsFatal || !Score.TryParse(before, out var score)
            ? Score.Infinity
            : score + Score.Of(1);
        var set = $"status-{state.Id}";
        var attributes = CibChanges.Put(state.Attributes, set, $"fail-count-{suffix}", count.ToString());
        return state with
        {
            Attributes = CibChanges.Put(
                attributes, set, $"last-failure-{suffix}", at.ToString(CultureInfo.InvariantCulture)),
        };
    }

    private static string FailureSuffix(string resourceId, HistoryEntry entry) => string.Create(
        CultureInfo.InvariantCulture, $"{BaseId(resourceId)}#{entry.Operation}_{(long)entry.Interval.TotalMilliseconds}");

    private static string? AttributeOf(NodeState state, string name) =>
        state.Attributes.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == name).Value;

    private static HashSet<string> FailedResources(NodeState state) =>
        state.Attributes.SelectMany(set => set.Values)
            .Select(pair => FailureResource(pair.Name))
            .OfType<string>()
            .Concat(state.History
                .Where(history => history.Entries.Any(entry =>
                    entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal)))
                .Select(history => BaseId(history.ResourceId)))
            .ToHashSet(StringComparer.Ordinal);

    private static string? FailureResource(string attribute)
    {
        foreach (var prefix in (string[])["fail-count-", "last-failure-"])
        {
            if (attribute.StartsWith(prefix, StringComparison.Ordinal))
            {
                var end = attribute.IndexOf('#', StringComparison.Ordinal);
                return end < 0 ? attribute[prefix.Length..] : attribute[prefix.Length..end];
            }
        }

        return null;
    }

    private static HashSet<string> Members(Cib cib, string id) =>
        cib.Configuration.Resources.SelectMany(resource => Tree(resource, false, id)).ToHashSet(StringComparer.Ordinal);

    private static IEnumerable<string> Tree(Resource resource, bool isIn, string id)
    {
        var inside = isIn || resource.Id == id;
        IEnumerable<Resource> children = resource switch
        {
            Group group => group.Members,
            Clone clone => [clone.Child],
            Bundle { Child: { } child } => [child],
            _ => [],
        };
        return children.SelectMany(child => Tree(child, inside, id)).Concat(inside ? [resource.Id] : []);
    }
}
