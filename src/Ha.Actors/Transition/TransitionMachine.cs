using System.Globalization;
using Ha.Actors.Fencing;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Which actions of a plan go now, as changes. There is no transition to be kept beside the log: what was
/// done is
/// in the CIB, so the next plan no longer has it, and what waited for it is ready there. Nothing has to be drained
/// before
/// something urgent can begin.</summary>
public static class TransitionMachine
{
    /// <summary>The changes that set going whatever is ready: all operations in one, so that they are committed
    /// together.
    /// </summary>
    /// <param name="plan">The plan for exactly this CIB.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="transition">Name of the transition, for keys.</param>
    /// <param name="index">Index of the last committed entry: makes keys unique.</param>
    /// <param name="self">The coordinator's name.</param>
    /// <param name="now">Seconds since 1970.</param>
    /// <param name="memory">Who was told what so far; it follows.</param>
    public static ValueList<CibChange> Next(
        Plan plan, Cib cib, string transition, long index, string self, long now, ref NoticeMemory memory)
    {
        var told = memory.Follow(plan, cib);
        var ready = Ready(plan, told)
            .Where(action => !told.IsHeld(action, cib)
                && !NoticeMemory.IsLeftOut(action, plan))
            .OrderByDescending(action => action.Priority)
            .ThenBy(action => action.Id)
            .ToList();
        var changes = new List<CibChange>();
        foreach (var action in ready.Where(action => action.Kind != ActionKind.Operation))
        {
            changes.AddRange(ChangesOf(action, cib, transition, self, now));
        }

        // One of each resource and node at a time: the rest comes with the plan after it.
        var operations = told.Due
            .Where(call => !IsUnderWay(cib, call))
            .Concat(ready.Where(action => action.Kind == ActionKind.Operation))
            .DistinctBy(action => action.Interval > TimeSpan.Zero
                ? (action.Key, action.Node) : (action.ResourceId, action.Node));
        var begun = LimitStage.Within(operations, plan.Graph, cib);
        memory = told.Begin([.. begun, .. ready.Where(action => action.Kind == ActionKind.Fence)]);
        var intents = Numbered(begun)
            .Select(pair => IntentOf(told.Worded(pair.Action), pair.Number, transition, index)).ToValueList();
        if (!intents.IsEmpty)
        {
            changes.Add(new CibChange.RecordIntent(transition, intents, now));
        }

        return changes.ToValueList();
    }

    // A notice was numbered in the plan that it came from, and this one may have given the number to something else; a
    // node takes two operations of one number for the same.
    private static IEnumerable<(GraphAction Action, int Number)> Numbered(List<GraphAction> actions)
    {
        var used = new HashSet<int>();
        var next = actions.Select(action => action.Id).DefaultIfEmpty().Max() + 1;
        foreach (var action in actions)
        {
            yield return (action, used.Add(action.Id) ? action.Id : next++);
        }
    }

    private static bool IsUnderWay(Cib cib, GraphAction action) =>
        cib.Status.Find(action.Node)?.History.Any(history => history.ResourceId == action.ResourceId
            && history.Entries.Any(entry => entry is { Status: OperationStatus.Pending, Interval.Ticks: 0 })) ?? true;

    // A monitor is cancelled by a change that stands in the log before the intents of the same batch: what comes after
    // it need not wait for a plan of its own.
    private static IEnumerable<GraphAction> Ready(Plan plan, NoticeMemory told)
    {
        var first = plan.Graph.Ready(told.IsPassed).ToList();
        var cancelled = first.Where(action => action.Task == "cancel").Select(action => action.Id).ToHashSet();
        return cancelled.Count == 0 ? first : first
            .Concat(plan.Graph.Ready(action => told.IsPassed(action) || cancelled.Contains(action.Id)))
            .DistinctBy(action => action.Id);
    }

    private static IEnumerable<CibChange> ChangesOf(
        GraphAction action, Cib cib, string transition, string self, long now) => (action.Kind, action.Task) switch
        {
            (ActionKind.Fence, _) => Fence(action, cib, transition, self, now),
            (_, "cancel") => [new CibChange.ForgetHistory(action.Node, action.ResourceId, action.Key)],
            (_, "lrm_delete") => [new CibChange.ForgetHistory(action.Node, action.ResourceId, null)],
            (_, "clear_failcount") => [new CibChange.ForgetFailures(action.Node, action.ResourceId)],
            _ => [],
        };

    private static IEnumerable<CibChange> Fence(
        GraphAction action, Cib cib, string transition, string self, long now)
    {
        var isPending = cib.Status.Fencing.Any(record =>
            record.Target == action.Node && record.State == FencingState.Pending);
        if (isPending || (FencingNodes.RetryAt(cib, action.Node, now) is { } at && now < at))
        {
            return [];
        }

        var executor = FencingNodes.For(cib, action.Node, self, now);
        return
        [
            new CibChange.RequestFencing(
                new FencingRecord
            {
                Id = $"{transition}-{action.Key}-{now}",
                Target = action.Node,
                Action = action.Task,
                Reason = action.Reason,
                Origin = self,
                Executor = executor,
                RequestedAt = now,
            },
                cib.Status.Find(action.Node)?.Standing ?? ""),
        ];
    }

    private static OperationIntent IntentOf(GraphAction action, int number, string transition, long index) => new()
    {
        Node = action.Node,
        ResourceId = action.ResourceId,
        Agent = action.Agent!,
        Entry = new HistoryEntry
        {
            Id = action.Key,
            Operation = action.Task,
            OperationKey = action.Key,
            Interval = action.Interval,
            TransitionKey = string.Create(
                CultureInfo.InvariantCulture, $"{number}:{index}:{action.TargetExitCode}:{transition}"),
            Digest = action.Digest,
            MigrateSource = action.Meta.GetValueOrDefault("migrate_source"),
            MigrateTarget = action.Meta.GetValueOrDefault("migrate_target"),
        },
        Timeout = action.Timeout,
        StartDelay = action.StartDelay,
        Parameters = action.Parameters,
        Meta = action.Meta,
    };
}
