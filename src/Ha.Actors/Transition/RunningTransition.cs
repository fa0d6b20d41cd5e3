using System.Collections.Immutable;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Transition;

/// <summary>The graph that the coordinator is executing, and how far it has got.</summary>
/// <remarks>
/// <para>The graph is followed for as long as every committed change is one that it expects: its own intents, and
/// results with the expected exit code. A plan for an intermediate state could differ. For example, a resource that has
/// stopped for a restart has lost its stickiness.</para>
/// <para>Any other change aborts the transition. The next one begins at once, and adopts the running operations that
/// its own graph contains. Nothing waits for a transition to drain.</para>
/// <para>Until the work of an aborted transition is done, new plans keep its assignment order. A placement-strategy
/// other than the default assigns running resources first. Each start and stop would otherwise change the order, and
/// thus the placement, so that frequent aborts could move resources back and forth forever.</para>
/// <para>Only the coordinator holds this state. Losing it is safe, because a plan is valid for any state, but clone
/// notifications may then be repeated or left out.</para>
/// </remarks>
public sealed record RunningTransition
{
    /// <summary>The state before the first plan.</summary>
    public static RunningTransition None { get; } = new() { IsAborted = true };

    /// <summary>The graph. A hold in it lasts until the next plan; other holds have become inputs.</summary>
    public TransitionGraph Graph { get; internal init; } = TransitionGraph.Empty;

    /// <summary>True if the graph has a start, stop, migration or role change that waits for a running
    /// action.</summary>
    internal bool HasActionsToBegin => Graph.Actions.Any(action =>
        action is { Kind: ActionKind.Operation, Hold: "", Task: not (OperationName.Monitor or OperationName.Notify) }
        && !Begun.Contains(action.Id)) && Running.Values.Any(id => Graph.Actions[id].Interval == TimeSpan.Zero);

    /// <summary>True if something happened that the graph does not expect.</summary>
    internal bool IsAborted { get; init; }

    /// <summary>The state of clone notifications that outlasts one graph.</summary>
    internal NotificationHistory Notifications { get; init; } = NotificationHistory.Empty;

    /// <summary>The running actions, by the ID of their intent or fencing request.</summary>
    internal ImmutableDictionary<string, int> Running { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>The actions that have started, whether they are running or finished.</summary>
    internal ImmutableHashSet<int> Begun { get; init; } = [];

    /// <summary>The actions that have finished, with any result.</summary>
    internal ImmutableHashSet<int> Done { get; init; } = [];

    /// <summary>The proposed changes other than intents and fencing requests that have not been committed
    /// yet.</summary>
    internal ImmutableList<CibChange> Expected { get; init; } = [];

    /// <summary>The configuration that the graph was planned for.</summary>
    internal Configuration PlannedFor { get; init; } = Configuration.Empty;

    /// <summary>The <see cref="Status.Sequence"/> of the last change that was observed.</summary>
    private long Sequence { get; init; }

    /// <summary>Returns the state after something happened that was not observed, such as a change of epoch.</summary>
    public RunningTransition Abort() => this with { IsAborted = true };

    /// <summary>Returns the state after a change was applied. A change that was already observed is ignored.</summary>
    /// <param name="change">The change.</param>
    /// <param name="sequence">The <see cref="Status.Sequence"/> after the change.</param>
    /// <param name="isRefused">True if the change was rejected.</param>
    public RunningTransition Observe(CibChange change, long sequence, bool isRefused)
    {
        if (sequence <= Sequence)
        {
            return this;
        }

        var next = this with { Sequence = sequence, IsAborted = IsAborted || isRefused || sequence != Sequence + 1 };
        return change switch
        {
            _ when isRefused => next,
            CibChange.RecordIntent intent when intent.AllOperations().All(one => Running.ContainsKey(one.Id)) => next,
            CibChange.RequestFencing request when Running.ContainsKey(request.Record.Id) => next,
            CibChange.RecordResult or CibChange.RecordNotRunning =>
                OperationResults.Of(change).Aggregate(next, (state, result) => state.Finish(result)),
            CibChange.RecordFencing result when Running.ContainsKey(result.RequestId) =>
                next.Finish(result.RequestId, result.State == FencingState.Succeeded),

            // Agents store their own data in cluster properties. CanContinue compares the options that matter.
            CibChange.SetProperty or CibChange.CheckDigest
                or CibChange.SetAttribute { Name: CibChange.AlertCursorAttribute } => next,
            CibChange.SetAttribute { Name: var name } when name == AttributeKeys.RemoteChecks.Name
                || name == AttributeKeys.ThirdParties.Name || name == AttributeKeys.HolderFindings.Name => next,
            _ when Expected.Contains(change) => next with { Expected = Expected.Remove(change) },
            _ => next.Abort(),
        };
    }

    /// <summary>Returns true if the graph is still valid and has actions left that it can get to.</summary>
    public bool CanContinue(Cib cib, long now) =>
        !IsAborted && Sequence == cib.Status.Sequence && !(Graph.RecheckAt <= now)
        && PolicyEngine.HaveSameOptions(PlannedFor, cib.Configuration)
        && (Running.Values.Any(id => Graph.Actions[id].Interval == TimeSpan.Zero)
            || Graph.Ready(action => Done.Contains(action.Id)).Any(action => !Begun.Contains(action.Id)));

    /// <summary>Plans again, and begins the transition for that plan.</summary>
    internal RunningTransition Replan(Func<ValueList<string>, Plan> plan, Cib cib, PendingWork pending)
    {
        var order = KeepsOrder(cib.Configuration) ? Graph.AssignmentOrder : [];
        var next = ReplaceWith(plan(order).Graph, cib, pending);

        // The status and --wait plan from the CIB alone, so the cluster may become idle only with that same plan.
        return order.IsEmpty || pending.HasOperations || next.Graph.Ready(action => next.Done.Contains(action.Id)).Any()
            ? next : ReplaceWith(plan([]).Graph, cib, pending);
    }

    /// <summary>Begins the transition for a new plan.</summary>
    internal RunningTransition ReplaceWith(TransitionGraph planned, Cib cib, PendingWork pending)
    {
        var graph = planned with
        {
            Actions = planned.Actions.Select(action => action.HoldEndsAfter is { } awaited
                ? action with { Hold = "", Inputs = action.Inputs.AddRange(awaited) } : action).ToValueList(),
        };
        (graph, var history) = NotificationRules.SkipNeedless(graph, this, pending);
        var running = graph.Ready()
            .Select(action => (Key: pending.IdOf(action), action.Id))
            .Where(pair => pair.Key is not null).DistinctBy(pair => pair.Key)
            .ToImmutableDictionary(pair => pair.Key!, pair => pair.Id);
        return NotificationRules.CarryOver(this, cib, pending, new RunningTransition
        {
            Graph = graph,
            Notifications = history,
            Running = running,
            Begun = [.. running.Values],
            PlannedFor = cib.Configuration,
            Sequence = cib.Status.Sequence,
        });
    }

    /// <summary>Records that an operation or a fencing request has been proposed.</summary>
    internal RunningTransition Begin(GraphAction action, string id) => this with
    {
        Running = Running.SetItem(id, action.Id),
        Begun = Begun.Add(action.Id),
        Notifications = Notifications.AfterBegin(action),
    };

    /// <summary>Records that the change for a bookkeeping action has been proposed. It precedes all later intents in
    /// the log, so the action is done, unless the scheduler needs to see its effect.</summary>
    internal RunningTransition Complete(GraphAction action, CibChange change) => action.NeedsNewPlan
        ? this with { Begun = Begun.Add(action.Id) }
        : this with { Begun = Begun.Add(action.Id), Done = Done.Add(action.Id), Expected = Expected.Add(change) };

    // A change of the configuration gets the plan that its preview has shown.
    private bool KeepsOrder(Configuration configuration) => !Graph.AssignmentOrder.IsEmpty
        && PlannedFor with { Properties = configuration.Properties } == configuration
        && PolicyEngine.HaveSameOptions(PlannedFor, configuration)
        && Graph.Actions.Any(action => !Done.Contains(action.Id)
            && action is { Kind: ActionKind.Operation, Task: not (OperationName.Monitor or OperationName.Notify) });

    private RunningTransition Finish(CibChange.RecordResult result) =>
        !result.IsLate && Running.TryGetValue(result.Entry.TransitionKey, out var id)
            ? Finish(result.Entry.TransitionKey, IsExpected(Graph.Actions[id], result)) : Abort();

    private RunningTransition Finish(string id, bool isExpected)
    {
        var action = Graph.Actions[Running[id]];
        return this with
        {
            Running = Running.Remove(id),
            Done = Done.Add(action.Id),
            Notifications = Notifications.AfterEnd(action),
            IsAborted = IsAborted || !isExpected || action.NeedsNewPlan,
        };
    }

    // The result of a notification has no effect on the resource's state.
    private static bool IsExpected(GraphAction action, CibChange.RecordResult result) =>
        action.Task == OperationName.Notify
        || (result is { Failure: null, Entry.Status: OperationStatus.Done }
            && result.Entry.ExitCode == action.TargetExitCode);
}
