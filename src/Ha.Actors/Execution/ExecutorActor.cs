using Akka.Actor;
using Akka.Event;
using Ha.Actors.Checks;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>Runs the operations that committed intents assign to this node, and proposes their results for the
/// replicated log. It corresponds to Pacemaker's executor (pacemaker-execd).</summary>
/// <remarks>
/// <para>An operation is accepted only if its intent was committed in the epoch that is active on this node. An intent
/// of an older epoch may have been superseded by a start on another node.</para>
/// <para>Outside an active epoch, only stop, demote and monitor operations may begin. Any other queued operation is
/// dropped when a new epoch starts, because it would otherwise run on an outdated intent.</para>
/// <para>Only one operation runs per resource at a time. Agents are not written to handle a monitor that overlaps a
/// start or stop.</para>
/// <para>In each epoch, the node proposes a node report (<c>ReportNode</c>) that lists its running, queued and
/// recurring operations and its uncommitted results. The CIB drops all other pending entries of this node, and the
/// scheduler plans them again.</para>
/// <para>After stopping resources on its own, the node reports a new incarnation, which discards its history and causes
/// new probes. Otherwise the CIB would show stopped resources as running.</para>
/// <para>Queued operations other than monitors are dropped when their resource enters maintenance mode. Otherwise a
/// stop could begin after the administrator has taken over.</para>
/// <para>A recurring monitor's result is recorded only when it changes, so a healthy cluster writes nothing to the
/// log.</para>
/// </remarks>
public sealed partial class ExecutorActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_leaveDeadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_tickInterval = TimeSpan.FromMilliseconds(500);

    private const string LeavingReason = "the node is stopping";

    /// <summary>The running operations, by operation ID. Invariant: there is at most one per resource.</summary>
    private readonly Dictionary<string, OperationIntent> _running = new(StringComparer.Ordinal);
    /// <summary>The operations that wait for their resource to become free, by resource ID, in order.</summary>
    private readonly Dictionary<string, Queue<QueuedOperation>> _queued = new(StringComparer.Ordinal);
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _replica;
    private readonly PendingResults _results;
    private readonly NodePorts _ports;
    private readonly string _self;
    private readonly RecurringOperations _recurring;
    private ReplicaView? _view;
    /// <summary>The private CIB that this node plans from while it stops resources on its own; otherwise null.
    /// Invariant: it is never replicated, and discarding it increments <see cref="_generation"/>.</summary>
    private Cib? _localCib;
    /// <summary>The value of <see cref="_localCib"/> at the time when this node last notified its replica that it runs
    /// no resources. It prevents duplicate notifications.</summary>
    private Cib? _reportedEmptyFor;
    private ValueList<string> _localStops;
    private (Cib? Alone, long At, bool WasBusy) _lastStopPlan;
    /// <summary>The reason why this node must stop all resources; empty normally. Invariant: no intent is accepted
    /// while it is set.</summary>
    private string _stopReason = "";
    private LeaveProgress? _leave;
    /// <summary>The epoch in which this node last proposed its <c>ReportNode</c> change; 0 forces a new one.</summary>
    private long _reportedEpoch;
    private string _reportId = "";
    private int _generation;
    private int _discardedLogs;
    private long _serial;
    private TimeSpan _keptUntil;
    private bool _wasActive;
    private bool _wasUnwritable;
    private bool _isWatchdogExpiring;
    private bool _isWatchdogExtended;
    private bool _isTicking;
    private bool _hasPublishedStopped;

    /// <summary>Creates an idle executor.</summary>
    public ExecutorActor(IActorRef replica, NodePorts ports)
    {
        _results = new PendingResults(
            replica, s_changeDeadline, () => _view, () => RequestPrefix, () => ++_serial, ports.MayBatchProbes);
        _replica = replica;
        _ports = ports;
        _self = ports.Config.Self;
        _recurring = new RecurringOperations(Timers);
    }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>The incarnation that this node reports: the daemon's ID, a counter that increases whenever the node
    /// has acted without recording it in the log, and the host's identity.</summary>
    private string Incarnation => _ports.Host is { } host ? $"{RequestPrefix}.{host.Identity.Text}" : RequestPrefix;

    private string RequestPrefix => $"{_ports.Config.Incarnation}.{_generation}";

    private long Now => _view?.Seconds(Context.Now, Context.WallClock) ?? Context.WallClock.ToUnixTimeSeconds();

    /// <inheritdoc/>
    protected override void PreStart() => _replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                OnCommitted(changed);
                break;
            case ExecutorMessage.StopEverything stop:
                _stopReason = stop.Reason;
                _log.Warning($"Stopping all resources on this node because {stop.Reason}.");
                StopLocally();
                break;
            case ExecutorMessage.KeepRunning keep:
                _keptUntil = Context.Now + keep.Time;
                break;
            case ExecutorMessage.WatchdogExtended:
                _isWatchdogExtended = true;
                break;
            case ExecutorMessage.WatchdogExpiring:
                _isWatchdogExpiring = _view is { IsActive: false };
                StopLocally();
                break;
            case ExecutorMessage.Leave leave when _leave is null || leave.KeepsResources:
                _leave = new LeaveProgress(new LeaveRequest(leave.KeepsResources, leave.Timeout, Context.Now));
                break;
            case ExecutorMessage.Ended ended:
                Finish(ended.OperationId, ended.Result);
                break;
            case UnconfirmedResult:
                Context.Parent.Tell(message);
                break;
            case ExecutorMessage.CallForCopy call:
                CallForCopy(call.Primitive, call.Action);
                break;
            case ExecutorMessage.CalledForCopy called:
                OnCalledForCopy(called);
                break;
            case ExecutorMessage.Due due:
                EnqueueRecurring(due.Key);
                break;
            case ExecutorMessage.MonitorNow monitorNow:
                MonitorNow(monitorNow.ResourceId);
                break;
            case ChangeAnswer answer:
                OnAnswer(answer);
                break;
            case ExecutorMessage.ResultsDue:
                _results.ProposeHeld();
                break;
            case ExecutorMessage.Tick:
                _isTicking = false;
                StopLocally();
                ProposeNodeReport();
                break;
            case ExecutorMessage.Leave or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }

        RunWaitingProbes();
        ProposeOwnProbes();
        ContinueLeave();
        TickSoon();
    }

    private void OnAnswer(ChangeAnswer answer)
    {
        switch (answer.Request.Change)
        {
            case CibChange.RecordResult or CibChange.RecordNotRunning:
                _results.OnAnswer(answer);
                break;
            case CibChange.ReportNode or CibChange.RecordIntent:
                if (answer.Outcome is not ChangeOutcome.Ok && answer.Request.RequestId == _reportId)
                {
                    _reportedEpoch = 0;
                }

                break;
            case var change when _leave?.OnAnswer(change is CibChange.LeaveNode, answer.Outcome, _view) is true:
                Context.System.EventStream.Publish(new NodeEnding(IsClean: true, ""));
                break;
            case var _ when answer.Outcome is ChangeOutcome.Fail:
                // The clean shutdown (LeaveNode) was refused, and this node ignored the intents that were committed
                // while it was pending. Propose a new ReportNode change, which removes those intents from the CIB.
                _reportedEpoch = 0;
                break;
        }
    }

    // Schedules a tick unless there is nothing to retry: the node is in an active epoch, has proposed its ReportNode
    // change, and is not stopping.
    private void TickSoon()
    {
        var isQuiet = _view is { Epoch: EpochState.Active active } && _reportedEpoch == active.Number
            && _stopReason.Length == 0 && !_mayNeedOwnProbes && _leave is null or { IsOver: true };
        if (!_isTicking && !isQuiet)
        {
            _isTicking = true;
            Timers.After("tick", new ExecutorMessage.Tick(), s_tickInterval);
        }
    }

    private void OnCommitted(ReplicaEvent.StateChanged changed)
    {
        var isNewEpoch = _view?.Epoch != changed.View.Epoch;
        _view = changed.View;
        if (changed.View.Epoch is not EpochState.Active active)
        {
            // The replica ignores or forgets that this node is empty while its disk works.
            _reportedEmptyFor = _wasUnwritable ? _reportedEmptyFor : null;
            _wasUnwritable = changed.View.Unwritable.Contains(_self);
            StopLocally();
            return;
        }

        // The node was cut off or paused, and an epoch was formed without it.
        var hasReturned = _wasActive && isNewEpoch && changed.View.Cib.Status.Find(_self) is { Join: "pending" };
        (_wasActive, _isWatchdogExpiring) = (true, false);
        if (_stopReason == LeavingReason)
        {
            // An epoch is active again, so resume the normal shutdown. The coordinator moves the remaining resources,
            // and then the node's clean shutdown is committed to the replicated log.
            _stopReason = "";
        }

        var cancelsFencing = hasReturned && _stopReason.Length == 0 && HasPendingFencing(changed.View.Cib);
        if (_localCib is not null || cancelsFencing || _discardedLogs != changed.View.DiscardedLogs)
        {
            // What this node did on its own is not in the log. Report a new incarnation, so that all resources are
            // probed again. That also cancels the fencing that was requested during its absence.
            (_localCib, _discardedLogs) = (null, changed.View.DiscardedLogs);
            PublishLocalStops([]);
            _generation++;
            _results.Clear();
            _recurring.Cancel(_ => true);
        }

        if (isNewEpoch)
        {
            DropStaleQueued(active.Number);
        }

        foreach (var committed in changed.Changes.Where(committed => committed.Refusal.Length == 0))
        {
            ApplyCommitted(committed, active.Number);
            FollowHistory(committed.Change);
            HurryProbesAfter(committed.Change);
        }

        DropUnmanaged(changed.View.Cib);
        ProposeNodeReport();
    }

    private void ApplyCommitted(CommittedChange committed, long epoch)
    {
        switch (committed.Change)
        {
            // The epoch check matters: entries of earlier epochs are also committed when this epoch starts, and their
            // intents are out of date.
            case CibChange.RecordIntent intent when committed.Epoch == epoch && _stopReason.Length == 0
                && _leave is not { IsClosed: true }:
                var own = InProbeOrder([.. intent.OperationsOn(_self)]);
                var isAwaited = own.Exists(operation => operation.Entry.Operation != OperationName.Monitor);
                ExpectArrivals(intent);
                own.ForEach(operation => Begin(operation, isAwaited));
                break;
            case CibChange.RecordResult { Entry.Interval.Ticks: 0 } result when result.Node == _self:
                // If a new epoch repeated the result after a cleanup, it would count again.
                _results.Remove(result.Entry.TransitionKey);
                break;
            case CibChange.RecordNotRunning batch when batch.Node == _self:
                batch.Probes.ToList().ForEach(probe => _results.Remove(probe.Key));
                break;
            case CibChange.ForgetHistory forget when forget.Node == _self:
                _recurring.Cancel(recurring => recurring.Intent.ResourceId == forget.ResourceId
                    && (forget.OperationKey is null || recurring.Intent.Entry.OperationKey == forget.OperationKey));
                break;
            case CibChange.TakeRole take when CibChanges.AffectsHistory(_view!.Cib, _self, take):
                // The role has changed, so cancel the monitors that expect the old role.
                _recurring.Cancel(recurring => recurring.Intent.ResourceId == take.ResourceId);
                break;
            case CibChange.ForgetFailures forget when forget.Node == _self:
            case CibChange.Cleanup cleanup when cleanup.Node is null || cleanup.Node == _self:
                _recurring.CancelForgotten(_view!.Cib.Status.Find(_self)?.History ?? [], _running.ContainsKey);
                break;
        }
    }

    // Drops queued operations of earlier epochs, except stop, demote and monitor. The coordinator no longer expects
    // them to run.
    private void DropStaleQueued(long epoch)
    {
        foreach (var (resource, queue) in _queued
            .Where(pair => pair.Value.Any(queued => !queued.MayRunIn(epoch))).ToList())
        {
            _queued[resource] = new Queue<QueuedOperation>(queue.Where(queued => queued.MayRunIn(epoch)));
            RunNext(resource);
        }
    }

    // Proposes this node's ReportNode change, normally once per epoch. It lists the running, queued and recurring
    // operations and the uncommitted results. The CIB drops this node's pending entries that are not listed.
    private void ProposeNodeReport()
    {
        if (_view is not { Epoch: EpochState.Active active } || _reportedEpoch == active.Number
            || _leave is { IsClosed: true } || AwaitsOwnFencing(_view.Cib))
        {
            return;
        }

        _reportedEpoch = active.Number;
        InheritDefinitions(_view.Cib);
        var doing = _running.Keys
            .Concat(_results.OperationIds)
            .Concat(_queued.Values.SelectMany(queue => queue).Select(queued => queued.Intent.Id))
            .Concat(_recurring.All.Select(recurring => recurring.Intent.Id))
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .ToValueList();
        _reportId = $"{RequestPrefix}-report-{active.Number}-{++_serial}";
        _replica.Tell(new ReplicaMessage.Propose(
            _reportId, _self, new CibChange.ReportNode(_self, Incarnation, doing, _view.Cib.Status.Sequence, Now),
            s_changeDeadline)
        {
            OnlyInEpoch = active.Number,
        });
        _results.ProposeAgain();
    }

    private void Begin(OperationIntent intent, bool yieldsToOthers)
    {
        if (_running.ContainsKey(intent.Id) || _results.Contains(intent.Id))
        {
            return;
        }

        if (MustBeUnfencedFirst(intent))
        {
            _reportedEpoch = 0;
            return;
        }

        if (intent.Entry.Interval > TimeSpan.Zero)
        {
            _recurring.Replace(intent, yieldsToOthers);
            return;
        }

        if (intent.Entry.Operation is not (OperationName.Monitor or OperationName.Notify))
        {
            _recurring.Cancel(recurring => recurring.Intent.ResourceId == intent.ResourceId);
        }

        Enqueue(intent);
    }

    private void Enqueue(OperationIntent intent)
    {
        if (!_queued.TryGetValue(intent.ResourceId, out var queue))
        {
            _queued.Add(intent.ResourceId, queue = new Queue<QueuedOperation>());
        }

        queue.Enqueue(new QueuedOperation(intent, _view is { Epoch: EpochState.Active active } ? active.Number : 0));
        RunNext(intent.ResourceId);
    }

    private void RunNext(string resourceId, bool isUrgent = false)
    {
        // One operation per resource at a time. Outside an active epoch, only stop, demote and monitor may begin.
        if (_running.Values.Any(running => running.ResourceId == resourceId) || AwaitsCopyCall(resourceId)
            || !_queued.TryGetValue(resourceId, out var queue) || !queue.TryPeek(out var next)
            || (!next.IsHarmless && _view is not { IsActive: true }) || (!isUrgent && TryPostponeProbe(next.Intent)))
        {
            return;
        }

        Must.Hold(next.IsHarmless || (_view is { Epoch: EpochState.Active active } && next.Epoch == active.Number));
        var intent = BeginWithDefinition(queue.Dequeue().Intent);
        _ = queue.Count == 0 && _queued.Remove(resourceId);
        _running.Add(intent.Id, intent);
        if (intent.Entry.Interval == TimeSpan.Zero && intent.Entry.Operation != OperationName.Monitor)
        {
            _log.Info($"Running {ResultRules.Describe(intent)}.");
        }

        var request = new AgentRequest
        {
            Agent = intent.Agent,
            ResourceId = intent.ResourceId,
            Action = intent.Entry.Operation,
            Interval = intent.Entry.Interval,
            Timeout = intent.Timeout,
            Parameters = intent.Parameters,
            Meta = intent.Meta,
            Node = _self,
            IntendedAt = intent.Entry.Interval > TimeSpan.Zero
                ? 0 : ResultRules.IntendedAt(_view?.Cib, _self, intent.ResourceId, intent.Id),
            Expected = ResultRules.Expected(intent.Entry),
        };
        var isRefused = !next.IsHarmless && Witnesses.Contains(_view!.Cib.Configuration, _self);
        var hasCheck = _ports.Probes is not null && CheckRules.AppliesTo(request, _view!.Cib.Configuration);
        var end = EndOf(intent);
        Context.Run(
            () => isRefused ? Task.FromResult(ResultRules.OnWitness) : RunAgent(request, end),
            result => hasCheck && CheckRules.IsRunning(result)
                ? new UnconfirmedResult(intent.Id, request, result) : new ExecutorMessage.Ended(intent.Id, result),
            fault => new ExecutorMessage.Ended(
                intent.Id, new AgentResult(OperationStatus.Error, 1, fault.Message, TimeSpan.Zero)));
    }

    private void Finish(string operationId, AgentResult result)
    {
        if (!_running.Remove(operationId, out var intent))
        {
            return;
        }

        if (ForgetMonitor(intent))
        {
            RunNext(intent.ResourceId);
            StopLocally();
            return;
        }

        if (EndWithDefinition(intent, result) is { } requested)
        {
            Enqueue(requested);
            return;
        }

        var isFatal = !_view!.Cib.Configuration.Properties.SelectMany(set => set.Values).Any(pair =>
            pair.Name == OptionKeys.StartFailureIsFatal.Name && BooleanText.IsFalse(pair.Value));
        result = DeviceMonitorRules.Adapt(intent, result);
        var change = ResultRules.Record(intent, result, _self, isFatal, Now);
        if (_localCib is not null)
        {
            _localCib = CibChanges.Apply(_localCib, change).Cib;
        }

        ReportIfUnlogged(intent, change);
        if (intent.Entry.Interval > TimeSpan.Zero)
        {
            OnRecurringResult(intent, change);
        }
        else
        {
            _log.Info(
                $"{ResultRules.Describe(intent)}: {ResultRules.ExitText(result.ExitCode)}"
                + $"{(result.ExitReason.Length > 0 ? $" ({result.ExitReason})" : "")} after {result.Took.TotalMilliseconds:0} ms");
            SubmitResult(intent, change);
            _recurring.TwinsOfStopped(intent).ForEach(MonitorNow);
        }

        RunNext(intent.ResourceId);
        StopLocally();
    }

    private void EnqueueRecurring(string key)
    {
        if (_recurring.Find(key) is { } recurring && !_running.ContainsKey(recurring.Intent.Id)
            && !(_queued.GetValueOrDefault(recurring.Intent.ResourceId)?.Any(queued =>
                queued.Intent.Id == recurring.Intent.Id) is true))
        {
            Enqueue(recurring.Intent);
        }
    }

    private void MonitorNow(string resourceId)
    {
        foreach (var recurring in _recurring.All.Where(
            one => InstanceId.ResourceOf(one.Intent.ResourceId) == resourceId))
        {
            // A monitor that is already running may have checked before the event, so it runs again when it finishes.
            recurring.IsOutdated = _running.ContainsKey(recurring.Intent.Id);
            if (!recurring.IsOutdated)
            {
                _recurring.RunAfter(recurring.Intent, TimeSpan.Zero);
            }
        }
    }
}
