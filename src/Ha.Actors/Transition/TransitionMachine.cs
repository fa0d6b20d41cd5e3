using System.Globalization;
using Ha.Actors.Fencing;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>Converts the ready actions of a plan into CIB changes. Pure functions.</summary>
/// <remarks>
/// <para>Unlike Pacemaker, the coordinator keeps no transition graph in progress. Finished actions are in the CIB, so
/// the next plan omits them and their dependents become ready. There is no transition to abort or to lose in a
/// coordinator failover, and urgent work never waits for one to drain.</para>
/// <para>An action is proposed only when all its inputs are done. This is what makes a start wait for the stop on the
/// old node, or for that node's fencing.</para>
/// <para>Operations are proposed as intents and run only after the commit. A running operation is therefore a pending
/// entry in the CIB, and every later plan accounts for it.</para>
/// <para>A batch has at most one non-recurring operation per resource and node, because the CIB rejects the whole
/// intent if a second one is pending.</para>
/// <para>Each operation gets a unique transition key, which includes the commit index. Otherwise a late result could be
/// credited to a different operation, or an executor could drop an operation as a duplicate.</para>
/// <para>A fencing request carries the target's state as the scheduler saw it, and the CIB rejects the request if that
/// state has changed. Otherwise a node could be fenced after it has rejoined or its failures were cleared. No request
/// is made while one is pending or during the retry backoff.</para>
/// </remarks>
public static class TransitionMachine
{
    /// <summary>Returns the changes that start all ready actions. All operations go into one intent, so that they are
    /// committed together.</summary>
    /// <param name="plan">The plan for exactly this CIB.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="transition">The name of the transition, used in keys.</param>
    /// <param name="index">The index of the last committed entry, which makes the keys unique.</param>
    /// <param name="self">The name of the coordinator.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <param name="tracker">The state of clone notifications, which this method updates.</param>
    public static ValueList<CibChange> Next(
        Plan plan, Cib cib, string transition, long index, string self, long now, ref NotifyTracker tracker)
    {
        var notifications = tracker.Update(plan, cib);
        var ready = Ready(plan, notifications)
            .Where(action => !notifications.IsHeld(action, cib)
                && !NotifyTracker.IsLeftOut(action, plan))
            .OrderByDescending(action => action.Priority)
            .ThenBy(action => action.Id)
            .ToList();
        var changes = new List<CibChange>();
        foreach (var action in ready.Where(action => action.Kind != ActionKind.Operation))
        {
            changes.AddRange(ChangesOf(action, cib, transition, self, now));
        }

        // Start only one non-recurring operation per resource and node. The others follow in later plans.
        var operations = notifications.Due
            .Where(call => !IsUnderWay(cib, call))
            .Concat(ready.Where(action => action.Kind == ActionKind.Operation))
            .DistinctBy(action => action.Interval > TimeSpan.Zero
                ? (action.Key, action.Node) : (action.ResourceId, action.Node));
        var begun = LimitStage.Within(operations, plan.Graph, cib);
        tracker = notifications.Begin([.. begun, .. ready.Where(action => action.Kind == ActionKind.Fence)]);
        var intents = Numbered(begun)
            .Select(pair => IntentOf(notifications.WithOriginalVariables(pair.Action), pair.Number, transition, index))
            .ToValueList();
        Must.Hold(intents.DistinctBy(intent => intent.Id).Count() == intents.Count);
        if (!intents.IsEmpty)
        {
            changes.Add(new CibChange.RecordIntent(transition, intents, now));
        }

        return changes.ToValueList();
    }

    // Gives each action a unique number for its transition key. A post-notification keeps the number that it had in an
    // earlier plan, and the current plan may have reused that number. An executor would treat two operations with the
    // same number as one.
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

    // Returns the ready actions, including those that wait only for a monitor's cancellation. The cancellation is
    // appended to the log before the intents of the same batch, so these actions need not wait for another plan.
    private static IEnumerable<GraphAction> Ready(Plan plan, NotifyTracker notifications)
    {
        var first = plan.Graph.Ready(notifications.IsFinishedPreNotification).ToList();
        var cancelled = first.Where(action => action.Task == "cancel").Select(action => action.Id).ToHashSet();
        return cancelled.Count == 0 ? first : first
            .Concat(plan.Graph.Ready(
                action => notifications.IsFinishedPreNotification(action) || cancelled.Contains(action.Id)))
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

        var executor = FencingNodes.ChooseExecutor(cib, action.Node, self, now);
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
