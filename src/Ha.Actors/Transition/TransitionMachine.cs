using System.Globalization;
using Ha.Actors.Fencing;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Policy.Live;

namespace Ha.Actors.Transition;

/// <summary>Converts the ready actions of a plan into CIB changes. Pure functions.</summary>
/// <remarks>
/// <para>The graph of one plan is executed until something unexpected happens; see
/// <see cref="RunningTransition"/>.</para>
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
    // Keeps an intent well below the size limit of a change.
    private const int MaxOperationsPerIntent = 1024;

    /// <summary>Returns the changes that start all ready actions. The operations share as few intents as possible, so
    /// that they are committed together.</summary>
    /// <param name="plan">Returns the plan for exactly this CIB, given the assignment order to keep. It is called only
    /// if a new plan is needed.</param>
    /// <param name="cib">The committed state.</param>
    /// <param name="transition">The name of the transition, used in keys.</param>
    /// <param name="index">The index of the last committed entry, which makes the keys unique.</param>
    /// <param name="self">The name of the coordinator.</param>
    /// <param name="now">The cluster time in Unix seconds.</param>
    /// <param name="running">The transition in progress, which this method updates or replaces.</param>
    /// <param name="isSpared">Returns true for a node whose fencing must not be requested yet.</param>
    public static ValueList<CibChange> Next(
        Func<ValueList<string>, Plan> plan, Cib cib, string transition, long index, string self, long now,
        ref RunningTransition running, Func<string, bool>? isSpared = null)
    {
        var pending = new PendingWork(cib);
        var isNew = !running.CanContinue(cib, now);
        var resumed = isNew ? ResumeProbes.Plan(running.PlannedFor, cib, now) : null;
        running = resumed is not null ? running.ReplaceWith(resumed, cib, pending)
            : isNew ? running.Replan(plan, cib, pending)
            : running;

        // A lock must be in the log before the stop, after which the history no longer shows where the resource ran.
        var changes = isNew ? ShutdownLocks.Updates(cib, now).ToList() : [];
        running = running with { Expected = running.Expected.AddRange(changes) };

        // Bookkeeping precedes the intents in the log, so the operations that wait for it can be in the same batch.
        var ready = Ready(running, pending);
        while (ready.FindAll(action => action.Kind == ActionKind.Event) is [_, ..] events)
        {
            foreach (var action in events)
            {
                changes.Add(ChangeOf(action));
                running = running.Complete(action, changes[^1]);
            }

            ready = Ready(running, pending);
        }

        foreach (var action in ready.Where(action => action.Kind == ActionKind.Fence))
        {
            if (isSpared?.Invoke(action.Node) is not true && Fence(action, cib, transition, self, now) is { } request)
            {
                changes.Add(request);
                running = running.Begin(action, request.Record.Id);
            }
        }

        // No later plan repeats the probes after maintenance mode, so no limit may hold one back.
        var operations = OnePerResource(ready);
        if (resumed is null)
        {
            operations = LimitStage.Within(operations, running.Graph, cib);
        }

        AddOperations(changes, operations, cib, (transition, index, now), ref running);
        var changesAgent = operations.Exists(
            action => action.Task == OperationName.Stop && AgentOf(action, cib) != action.Agent);
        var moves = changesAgent ? RestartsInPlace.Moves(running.Graph, cib, now) : [];
        foreach (var update in isNew ? moves.Concat(FailureStreaks.Updates(cib)) : moves)
        {
            changes.Add(update);
            running = running with { Expected = running.Expected.Add(update) };
        }

        return changes.ToValueList();
    }

    // Only one non-recurring operation starts per resource and node. Later batches start the rest.
    private static List<GraphAction> OnePerResource(List<GraphAction> ready) =>
    [
        .. ready.Where(action => action.Kind == ActionKind.Operation).DistinctBy(action =>
            action.Interval > TimeSpan.Zero ? (action.Key, action.Node) : (action.ResourceId, action.Node)),
    ];

    private static void AddOperations(
        List<CibChange> changes, List<GraphAction> operations, Cib cib, (string Name, long Index, long Now) batch,
        ref RunningTransition running)
    {
        var intents = new List<OperationIntent>();
        foreach (var action in operations)
        {
            if (action.Task == OperationName.MigrateTo)
            {
                // From now on, the state on the target is unknown until migrate_from or a probe has run there.
                changes.Add(new CibChange.ForgetHistory(action.Meta["migrate_target"], action.ResourceId, null));
                running = running with { Expected = running.Expected.Add(changes[^1]) };
            }

            intents.Add(IntentOf(action, batch.Name, batch.Index) with
            {
                Agent = AgentOf(action, cib),
                Meta = running.Notifications.MetaOf(action),
            });
            running = running.Begin(action, intents[^1].Id);
        }

        changes.AddRange(intents.Chunk(MaxOperationsPerIntent)
            .Select(part => new CibChange.RecordIntent(batch.Name, part.ToValueList(), batch.Now)));
    }

    // Returns the actions that can start, by priority. The second step of a live migration comes first.
    private static List<GraphAction> Ready(RunningTransition running, PendingWork pending) =>
    [
        .. running.Graph.Ready(action => running.Done.Contains(action.Id))
            .Where(action => !running.Begun.Contains(action.Id) && !pending.Blocks(action)
                && !running.Notifications.Owed.GetValueOrDefault(action.Id).Any(pending.Contains))
            .OrderByDescending(action => action.Task == OperationName.MigrateFrom)
            .ThenByDescending(action => action.Priority)
            .ThenBy(action => action.Id),
    ];

    // Until a resource has stopped, it belongs to the agent that started it, even if another one is configured now.
    private static AgentName AgentOf(GraphAction action, Cib cib) =>
        action is not ({ Task: OperationName.Start } or { Task: OperationName.Monitor, Interval.Ticks: 0 })
        && cib.Status.Find(action.Task == OperationName.MigrateFrom ? action.Meta["migrate_source"] : action.Node)
            ?.HistoryOf(action.ResourceId) is { } history
        && history.Agent != action.Agent
        && (action.Task == OperationName.Stop || ActivityChecks.Of(history) != Activity.Stopped)
            ? history.Agent : action.Agent!;

    private static CibChange ChangeOf(GraphAction action) => action.Task switch
    {
        "cancel" => new CibChange.ForgetHistory(action.Node, action.ResourceId, action.Key),
        "clear_failcount" => new CibChange.ForgetFailures(action.Node, action.ResourceId),
        _ => new CibChange.ForgetHistory(action.Node, action.ResourceId, null),
    };

    private static CibChange.RequestFencing? Fence(
        GraphAction action, Cib cib, string transition, string self, long now)
    {
        var isPending = cib.Status.Fencing.Any(record =>
            record.Target == action.Node && record.State == FencingState.Pending);
        if (isPending || (FencingNodes.RetryAt(cib, action.Node, now) is { } at && now < at))
        {
            return null;
        }

        var executor = FencingNodes.ChooseExecutor(cib, action.Node, self, now);
        var record = new FencingRecord
        {
            Id = $"{transition}-{action.Key}-{now}",
            Target = action.Node,
            Action = action.Task,
            Reason = action.Reason,
            Origin = self,
            Executor = executor,
            RequestedAt = now,
        };
        return new CibChange.RequestFencing(record, cib.Status.Find(action.Node)?.Standing ?? "");
    }

    private static OperationIntent IntentOf(GraphAction action, string transition, long index) => new()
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
                CultureInfo.InvariantCulture, $"{action.Id}:{index}:{action.TargetExitCode}:{transition}"),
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
