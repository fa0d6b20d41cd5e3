using Akka.Actor;
using Akka.Event;
using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Runs the scheduler while this node is the coordinator (Pacemaker's DC), and proposes the actions that are
/// ready. It plans again whenever the committed state changes in a way that the last plan did not expect.</summary>
/// <remarks>
/// <para>The coordinator never runs an action itself. It proposes an intent, and the target node acts once the intent
/// is committed. An isolated coordinator cannot commit, so it cannot start anything.</para>
/// <para>Only one batch of changes is in flight at a time. Otherwise the next plan would not include the pending
/// intents, and could start the same resource on a second node.</para>
/// <para>A change may be appended only in the epoch in which it was planned. Another coordinator may have acted in a
/// later epoch, so an old start could run a resource on a second node.</para>
/// <para>Progress is recorded in the CIB, not in this actor. After a failover, the new coordinator plans from the CIB
/// and continues where the old one stopped. Only the <see cref="RunningTransition"/> is local.</para>
/// <para>To save a disk write on the failover path, the coordinator may plan for the entry that directly follows the
/// commit index before it is committed. Within the epoch, the resulting changes follow that entry in the log or are
/// dropped. A start is therefore never committed without the stop that it depends on.</para>
/// <para>Fencing is never requested from an uncommitted entry; see
/// <see cref="CoordinatorRules.MayFollowUncommitted"/>.</para>
/// <para>A change that fails or has an unknown outcome triggers a new plan, and a timer covers decisions that depend on
/// time. Otherwise the cluster could stay idle with work left to do.</para>
/// </remarks>
public sealed class CoordinatorActor(
    IActorRef replica, string incarnation, bool usesMemberList, Func<Cib, bool> mayBatchProbes)
    : UntypedActor, IWithTimers
{
    // The number of actions from which a graph is planned less often, and is not logged in full.
    private const int LargeGraph = 500;

    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(10);

    /// <summary>The minimum time between the end of one plan and the start of the next. Results that arrive in a burst,
    /// such as those of the initial probes, are then handled by a single plan.</summary>
    private static readonly TimeSpan s_minPlanInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>Finding the ready actions reads the whole graph, so the pause grows with a large one. Planning then
    /// takes a bounded share of a CPU.</summary>
    private static readonly TimeSpan s_pausePerAction = TimeSpan.FromMicroseconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ReplicaView? _view;
    /// <summary>True if the state has changed since the last plan in a way that could make an action ready.</summary>
    private bool _isDirty;
    /// <summary>The number of proposed changes whose outcome has not arrived. Invariant: it is never negative, and a
    /// new plan is made only while it is zero.</summary>
    private int _inFlight;
    private long _requests;
    private long _transition;
    private bool _isSettled;

    // True if the last batch started everything that was ready. Committing those intents then needs no new plan; only
    // their results do.
    private bool _awaitsResults;
    /// <summary>The graph that is being executed. It is reset when this node is not the coordinator.</summary>
    private RunningTransition _running = RunningTransition.None;

    // The epoch and index of the last log entry that the coordinator planned for before it was committed. Its commit
    // needs no second plan.
    private (long Epoch, long Index) _plannedAhead;
    /// <summary>True while the replica delays sending new log entries until this actor has planned; see
    /// <c>AppendBatch</c>.</summary>
    private bool _isWaitedFor;
    /// <summary>The cluster time at which the plan may change without any event; null if there is no such
    /// time.</summary>
    private long? _recheckAt;
    private TimeSpan _nextPlanAt;
    private bool _isThrottled;
    /// <summary>The last plan, with the inputs that it was computed from.</summary>
    private (Cib Cib, long At, ValueList<string> KeptOrder, Plan Plan)? _planned;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe { PlansAhead = true });

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                _isDirty = _isDirty || changed.View.Epoch != _view?.Epoch || changed.Changes.IsEmpty
                    || changed.Changes.Any(committed =>
                        (committed.Epoch, committed.Index) != _plannedAhead && NeedsReplan(committed.Change));
                Observe(changed);
                _view = changed.View;
                break;
            case ReplicaEvent.UncommittedEntry uncommitted:
                _isWaitedFor = uncommitted.IsWaitedFor;
                PlanAhead(uncommitted);
                ReleaseHeldEntries();
                return;
            case ChangeAnswer answered:
                _inFlight--;
                Must.Hold(_inFlight >= 0);
                if (answered.Outcome is ChangeOutcome.Fail fail)
                {
                    // The refused change may have contained notifications that are recorded as sent, so reset the
                    // tracking.
                    _log.Debug($"a change was refused: {fail.Reason}");
                    _running = RunningTransition.None;
                }
                else if (answered.Outcome is not ChangeOutcome.Ok)
                {
                    _running = _running.Abort();
                }

                _isDirty |= !_awaitsResults || answered.Outcome is not ChangeOutcome.Ok;
                break;
            case Tick:
                _isDirty |= _recheckAt is { } at && Now >= at;
                TickWhenDue();
                break;
            case ThrottleElapsed:
                _isThrottled = false;
                break;
            case ReplicaEvent.NeedsFencing:
                return;
            default:
                Unhandled(message);
                return;
        }

        PlanIfDirty();
    }

    // An entry that was planned ahead may have been dropped when the epoch changed.
    private void Observe(ReplicaEvent.StateChanged changed)
    {
        var sequence = changed.View.Cib.Status.Sequence - changed.Changes.Count;
        foreach (var committed in _view is { IsCoordinator: true } ? changed.Changes : [])
        {
            _running = _running.Observe(committed.Change, ++sequence, committed.Refusal.Length > 0);
        }

        _running = changed.View.Epoch != _view?.Epoch ? _running.Abort() : _running;
    }

    // Returns true if a change could make another action ready. The intents that this actor just proposed cannot,
    // and neither can a move of the alert cursor.
    private bool NeedsReplan(CibChange change) => change switch
    {
        CibChange.RecordIntent => !_awaitsResults,
        CibChange.SetAttribute { Name: CibChange.AlertCursorAttribute } => false,
        _ => true,
    };

    private long Now => _view?.Seconds(Context.Now, Context.WallClock) ?? Context.WallClock.ToUnixTimeSeconds();

    /// <summary>Plans and proposes the ready actions if the state has changed and no earlier batch is in
    /// flight.</summary>
    private void PlanIfDirty()
    {
        if (_view is not { IsCoordinator: true })
        {
            _running = RunningTransition.None;
            _recheckAt = null;
        }

        if (!_isDirty || _inFlight > 0 || _view is not { IsCoordinator: true } view)
        {
            return;
        }

        if (Context.Now < _nextPlanAt)
        {
            if (!_isThrottled)
            {
                _isThrottled = true;
                Timers.After("rest", new ThrottleElapsed(), _nextPlanAt - Context.Now);
            }

            return;
        }

        _isDirty = false;
        var running = _running;
        ProposeChanges(view, ChangesOf(view, ref running), running);
    }

    // Plans for an operation result, fencing result or administrator request before its log entry is committed. The
    // resulting changes are either appended after that entry in the same epoch or dropped. Any log that holds them
    // therefore also holds that entry.
    private void PlanAhead(ReplicaEvent.UncommittedEntry uncommitted)
    {
        // Plan ahead only if the entry is the sole difference from the state that was last planned.
        if (_isDirty || _inFlight > 0 || Context.Now < _nextPlanAt
            || !CoordinatorRules.IsPlannedAhead(uncommitted.Change)
            || _view is not { IsCoordinator: true, Epoch: EpochState.Active epoch } view
            || view.CommitIndex != uncommitted.Index - 1)
        {
            return;
        }

        var applied = CibChanges.Apply(view.Cib, uncommitted.Change);
        if (applied.IsRefused || !NeedsReplan(uncommitted.Change))
        {
            return;
        }

        var next = view with { Cib = applied.Cib, CommitIndex = uncommitted.Index };
        var running = _running.Observe(uncommitted.Change, next.Cib.Status.Sequence, isRefused: false);
        var changes = ChangesOf(next, ref running);
        if (CoordinatorRules.MayFollowUncommitted(changes))
        {
            _plannedAhead = (epoch.Number, uncommitted.Index);
            ProposeChanges(next, changes, running);
        }
    }

    private ValueList<CibChange> ChangesOf(ReplicaView view, ref RunningTransition running)
    {
        if (AgentHandover.Changes(view.Cib).ToValueList() is { IsEmpty: false } handover)
        {
            running = running.Abort();
            return handover;
        }

        var now = Now;
        var changes = TransitionMachine.Next(
            order => PlanOf(view.Cib, now, order), view.Cib, $"T{TransitionNumber(view)}", view.CommitIndex, view.Self,
            now, ref running, isSpared: node => DiskFailureRules.SparedUntil(view, node, Context.Now, now) is not null);
        return changes.AddRange(Reassignments(view)).AddRange(
            CoordinatorRules.CompletedRequests(() => PlanOf(view.Cib, now), view.Cib, now, running));
    }

    private void ProposeChanges(ReplicaView view, ValueList<CibChange> changes, RunningTransition running)
    {
        Must.Hold(_inFlight == 0 && view.IsCoordinator);
        _running = running;
        _nextPlanAt = Context.Now + s_minPlanInterval
            + (s_pausePerAction * Math.Max(0, running.Graph.Actions.Count - LargeGraph));
        _recheckAt = Earliest(running.Graph.RecheckAt, running.Graph.Actions
            .Where(action => action.Kind == ActionKind.Fence)
            .Select(action => DiskFailureRules.SparedUntil(view, action.Node, Context.Now, Now)
                ?? FencingNodes.RetryAt(view.Cib, action.Node, Now))
            .Concat(CoordinatorRules.MoveDeadlines(view.Cib, Now)));
        TickWhenDue();
        _awaitsResults = changes is [CibChange.RecordIntent] && !running.Graph.HasLimits;
        foreach (var change in changes)
        {
            _inFlight++;
            var entry = change is CibChange.RecordIntent intent && mayBatchProbes(view.Cib)
                ? ProbeGroup.Compact(intent) : change;
            replica.Tell(new ReplicaMessage.Propose(
                $"{incarnation}-c{_requests++}", view.Self, entry, view.Scaled(s_changeDeadline))
            {
                OnlyInEpoch = ((EpochState.Active)view.Epoch).Number,
            });
        }

        ReleaseHeldEntries();
        LogPlan(running.Graph, view, changes.Count);
    }

    private void ReleaseHeldEntries()
    {
        if (_isWaitedFor)
        {
            _isWaitedFor = false;
            replica.Tell(new ReplicaMessage.Planned());
        }
    }

    // Sets a timer for the next time at which the plan can change without an event, such as a failure timeout, date
    // rule or fencing retry.
    private void TickWhenDue()
    {
        if (_recheckAt is { } at)
        {
            Timers.After("tick", new Tick(), TimeSpan.FromSeconds(Math.Max(1, at - Now)));
        }
        else
        {
            Timers.Cancel("tick");
        }
    }

    private Plan PlanOf(Cib cib, long now, ValueList<string> keptOrder = default)
    {
        var plan = _planned is { } known && CoordinatorRules.IsStillValid(known.Plan, known.At, now)
            && known.KeptOrder == keptOrder && PolicyEngine.YieldsSamePlan(known.Cib, cib)
                ? known.Plan
                : PolicyEngine.Plan(
                    MemberList.WithStartupFencingDefault(cib, usesMemberList), now, withReasons: false, keptOrder);
        _planned = (cib, now, keptOrder, plan);
        return plan;
    }

    private void LogPlan(TransitionGraph graph, ReplicaView view, int changes)
    {
        var isSettled = graph.IsSettled && changes == 0;
        if (isSettled != _isSettled)
        {
            _isSettled = isSettled;
            if (isSettled)
            {
                _log.Info("The cluster is idle. No resource actions are pending.");
                _log.Debug($"T{_transition} settled at {view.CommitIndex}");
            }
            else
            {
                var actions = graph.Actions.Where(action => action.Kind != ActionKind.Pseudo).ToList();
                foreach (var action in actions.Take(LargeGraph))
                {
                    _log.Info(
                        $"Scheduled {action.Key} on {action.Node}"
                        + (action.Reason.Length > 0 ? $" ({action.Reason})." : "."));
                }

                if (actions.Count > LargeGraph)
                {
                    _log.Info($"Scheduled {actions.Count - LargeGraph} more actions.");
                }
            }
        }
    }

    // Returns the transition number, which stays the same until the cluster is idle again.
    private long TransitionNumber(ReplicaView view)
    {
        if (_isSettled || _transition == 0)
        {
            _transition = Math.Max(_transition + 1, view.CommitIndex);
        }

        return _transition;
    }

    // Chooses a new executing node for each pending fencing request that needs one. That is the case if the request has
    // none (a manual request), or if its node is the target itself or has left the cluster.
    private IEnumerable<CibChange> Reassignments(ReplicaView view) =>
        view.Cib.Status.Fencing
            .Where(record => record.State == FencingState.Pending
                && (record.Executor == record.Target
                    || view.Cib.Status.Find(record.Executor) is not { IsMember: true, IsProcessUp: true }))
            .Select(record => (record, executor: FencingNodes.ChooseExecutor(view.Cib, record.Target, view.Self, Now)))
            .Where(pair => pair.executor != pair.record.Executor)
            .Select(pair => new CibChange.AssignFencing(pair.record.Id, pair.executor));

    private static long? Earliest(long? first, IEnumerable<long?> others)
    {
        var all = others.Append(first).OfType<long>().ToList();
        return all.Count == 0 ? null : all.Min();
    }

    private sealed record Tick;

    private sealed record ThrottleElapsed;
}
