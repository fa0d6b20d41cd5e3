using Akka.Actor;
using Akka.Event;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Carries out committed fencing requests that name this node, one for each target at a time; and before an
/// epoch
/// can form, the fencing that it needs.</summary>
public sealed class FencerActor(IActorRef replica, IActorRef executor, NodeHands hands) : UntypedActor, IWithTimers
{
    /// <summary>Why a node stops everything that is about to be switched off.</summary>
    public const string FencedReason = "this node is being fenced";

    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(30);

    /// <summary>Of two nodes that cannot see each other, the one with less to lose waits so long before it fences.
    /// </summary>
    private static readonly TimeSpan s_yieldDelay = TimeSpan.FromSeconds(2);

    /// <summary>With less time left than this no device is asked again.</summary>
    private static readonly TimeSpan s_shortestTry = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_formationRetryInterval = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = hands.Config.Self;
    private readonly string _incarnation = hands.Config.Incarnation;
    private readonly Dictionary<string, Work> _work = new(StringComparer.Ordinal);

    // Targets that an agent is busy with, also for a request that was dropped meanwhile: no second one begins.
    private readonly HashSet<string> _busy = new(StringComparer.Ordinal);

    // Requests that were dropped while an agent was busy with them: they may come back, and then it counts what it did.
    private readonly Dictionary<string, Work> _dropped = new(StringComparer.Ordinal);

    // How requests ended, until the log has it.
    private readonly Dictionary<string, CibChange.RecordFencing> _finished = new(StringComparer.Ordinal);
    private readonly HashSet<string> _onItsWay = new(StringComparer.Ordinal);
    private Absences _absences = Absences.None;
    private ValueList<string> _needed = [];
    private ReplicaView? _view;
    private bool _isLeftToSelf;
    private long _requests;

    private long Now => _view?.Seconds(Context.Now, Context.WallClock) ?? Context.WallClock.ToUnixTimeSeconds();

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.Moved moved:
                Follow(moved);
                break;
            case ReplicaEvent.NeedsFencing needs:
                _view = needs.View;
                _needed = needs.Nodes;
                BeginNeeded();
                break;
            case Again again when _work.TryGetValue(again.Target, out var repeated) && repeated.Id == again.Id:
                Go(repeated, FencingMachine.Begin(repeated.Progress));
                break;
            case DelayOver over when _work.TryGetValue(over.Target, out var delayed) && delayed.Id == over.Id:
                Call(delayed);
                break;
            case Ended ended:
                _busy.Remove(ended.Target);
                Remember(ended);
                if (_work.TryGetValue(ended.Target, out var work) && work.Id == ended.Id)
                {
                    Go(work, FencingMachine.After(
                        work.Progress, ended.Result.Succeeded,
                        ended.Result.Text, work.Until - Context.Now < s_shortestTry));
                }

                BeginPending();
                BeginNeeded();
                break;
            case ChangeAnswer { Asked.Change: CibChange.RecordFencing done } answered:
                _onItsWay.Remove(done.RequestId);
                if (answered.Outcome is ChangeOutcome.Ok
                    || (answered.Outcome is ChangeOutcome.Fail { IsLate: false } && _view is { IsActive: true }))
                {
                    _finished.Remove(done.RequestId);
                }

                BeginPending();
                break;
            case ReportOver:
                BeginPending();
                break;
            case Again or DelayOver:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // What an agent did for a request that was taken away meanwhile is done, should the request return to this node: it
    // is as old as the request, and a target that had joined since would have ended that.
    private void Remember(Ended ended)
    {
        if (_dropped.Remove(ended.Target, out var dropped) && dropped.Id == ended.Id && ended.Result.Succeeded
            && FencingMachine.After(dropped.Progress, succeeded: true, "") is FencingNext.Succeeded done)
        {
            _finished[dropped.Id] = new CibChange.RecordFencing(
                dropped.Id, FencingState.Succeeded, done.Devices, "", Now);
        }
    }

    private void Follow(ReplicaEvent.Moved moved)
    {
        _view = moved.View;
        _absences = _absences.After(moved, Context.Now);
        if (moved.View.IsActive)
        {
            _needed = [];
            foreach (var (target, work) in _work.Where(pair => pair.Value.IsForEpoch).ToList())
            {
                _log.Info($"fencing of {target} is no longer needed for an epoch");
                _work.Remove(target);
            }
        }

        if (moved.View.Epoch is EpochState.Inactive { IsQuorate: false })
        {
            // A side without quorum has nothing to form: the others may live.
            _needed = [];
            _work.Where(pair => pair.Value.IsForEpoch).Select(pair => pair.Key).ToList()
                .ForEach(target => _work.Remove(target));
        }

        DropCalledOff(moved.View.Cib);
        BeginPending();

        if (moved.View.Epoch is EpochState.Active active && (moved.Changes.Any(committed =>
            committed.Epoch == active.Number && committed.Refusal.Length == 0 && IsAboutSelf(moved.View.Cib,
                committed.Change)) || IsLeftToSelf(moved.View.Cib)))
        {
            executor.Tell(new ExecutorMessage.StopEverything(FencedReason));
        }
    }

    // A request that is no longer pending was called off, or somebody else carried it out.
    private void DropCalledOff(Cib cib)
    {
        foreach (var (target, work) in _work.Where(pair => !pair.Value.IsForEpoch).ToList())
        {
            if (!cib.Status.Fencing.Any(record =>
                record.Id == work.Id && record.State == FencingState.Pending && record.Executor == _self))
            {
                _log.Info($"fencing of {target} is called off");
                _work.Remove(target);
                if (_busy.Contains(target))
                {
                    _dropped[target] = work;
                }
            }
        }

        foreach (var id in _finished.Keys.Where(id => !cib.Status.Fencing.Any(record =>
            record.Id == id && record.State == FencingState.Pending)).ToList())
        {
            _finished.Remove(id);
        }
    }

    private void BeginPending()
    {
        if (_view is not { IsActive: true } view)
        {
            return;
        }

        foreach (var record in view.Cib.Status.Fencing.Where(record => record.State == FencingState.Pending
            && record.Executor == _self && record.Target != _self && !_work.ContainsKey(record.Target)
            && !_busy.Contains(record.Target)).ToList())
        {
            if (FencingFacts.ReportDueIn(view.Cib, record, Now) is { } wait)
            {
                After(wait, new ReportOver(record.Target));
                continue;
            }

            if (_finished.TryGetValue(record.Id, out var done))
            {
                Propose(done);
                continue;
            }

            _log.Warning($"fencing {record.Target} ({record.Action}): {record.Reason}");
            Start(
                new Work(record.Id, record.Target, IsForEpoch: false, Plan(view.Cib, record.Target, record.Action)),
                TimeSpan.Zero);
        }
    }

    // A node that is alone and is to be fenced has nobody else to do it, in whatever epoch that was asked for: once its
    // program has joined, the request is about that one.
    private bool IsLeftToSelf(Cib cib)
    {
        var isLeft = !_isLeftToSelf && cib.Status.Find(_self) is { } state
            && state.Incarnation.StartsWith($"{_incarnation}.", StringComparison.Ordinal)
            && cib.Status.Fencing.Any(record => record.State == FencingState.Pending && record.Target == _self
                && record.Executor == _self && record.Action != "on");
        _isLeftToSelf |= isLeft;
        return isLeft;
    }

    private bool IsAboutSelf(Cib cib, CibChange change) => change switch
    {
        CibChange.RequestFencing request => request.Record.Target == _self && request.Record.Action != "on",
        CibChange.AssignFencing assign => assign.Executor == _self && cib.Status.Fencing.Any(record =>
            record.Id == assign.RequestId && record.Target == _self && record.State == FencingState.Pending),
        CibChange.RecordFencing { State: FencingState.Succeeded } done => cib.Status.Fencing.Any(record =>
            record.Id == done.RequestId && record.Target == _self && record.Action != "on"),
        _ => false,
    };

    private void BeginNeeded()
    {
        foreach (var node in _needed)
        {
            BeginForEpoch(node);
        }
    }

    private void BeginForEpoch(string target)
    {
        if (_work.ContainsKey(target) || _busy.Contains(target) || _view is null)
        {
            return;
        }

        _needed = _needed.Where(node => node != target).ToValueList();
        var progress = PlanForEpoch(_view.Cib, target);
        _log.Warning($"fencing {target}: no epoch can form without its vote, and it is gone");
        Start(
            new Work($"epoch-{_requests++}", target, IsForEpoch: true, progress),
            DelayFor(_view, target));
    }

    private FencingProgress Plan(Cib cib, string target, string action) =>
        FencingMachine.Plan(cib.Configuration, target, action, FencingFacts.Forbidden(cib, _self, Now));

    // Each side of a split believes that the other has lost the majority: watchdogs count in an epoch alone.
    private FencingProgress PlanForEpoch(Cib cib, string target) => FencingMachine.Plan(
        cib.Configuration, target, "reboot", FencingFacts.Forbidden(cib, _self, Now).AddRange(
            FencingDevices.Attempts(cib.Configuration, target).SelectMany(devices => devices)
                .Where(FencingDevices.IsWatchdog).Select(device => device.Id)));

    // When both sides want to fence each other, one must be faster: as priority-fencing-delay and the delays of the
    // devices say, which come on top; where there are none, by what runs.
    private TimeSpan DelayFor(ReplicaView view, string target) =>
        FencingFacts.PriorityDelay(view.Cib, view.LinkMembers, target, Now)
            ?? (!FencingDevices.AreToldApart(view.Cib.Configuration, _self, target) && Yields(view.Cib, target)
                ? s_yieldDelay : TimeSpan.Zero);

    // The one that runs more is faster, else the one first by name.
    private bool Yields(Cib cib, string target)
    {
        int Active(string node) => cib.Status.Find(node)?.History.Count(history => history.Entries
            .Where(entry => entry.Interval == TimeSpan.Zero && entry.Status != OperationStatus.Pending)
            .OrderBy(entry => entry.CallId)
            .LastOrDefault() is { ExitCode: 0, Operation: not "stop" }) ?? 0;
        var (own, other) = (Active(_self), Active(target));
        return own != other ? own < other : string.CompareOrdinal(_self, target) > 0;
    }

    private void Start(Work work, TimeSpan delay)
    {
        _work[work.Target] = work;
        if (delay == TimeSpan.Zero || work.Progress.Steps.IsEmpty)
        {
            Go(work, FencingMachine.Begin(work.Progress));
            return;
        }

        _log.Info($"fencing of {work.Target} waits {delay.TotalSeconds:0.###} s: it may have more to lose");
        After(delay, new Again(work.Target, work.Id));
    }

    private void Go(Work work, FencingNext next)
    {
        switch (next)
        {
            case FencingNext.Do step:
                var going = work with { Progress = step.Progress };
                _work[work.Target] = going;
                var delay = step.Progress.Tries == 0
                    ? FencingDevices.DelayOf(
                        FencingDevices.ParametersOf(step.Step.Device), work.Target, hands.Random.NextDouble())
                    : TimeSpan.Zero;
                if (delay > TimeSpan.Zero)
                {
                    After(delay, new DelayOver(work.Target, work.Id));
                }
                else
                {
                    Call(going);
                }

                break;
            case FencingNext.Succeeded succeeded:
                _log.Warning($"{work.Target} is fenced, by {succeeded.Devices}");
                End(work, FencingState.Succeeded, succeeded.Devices, "");
                break;
            case FencingNext.Failed failed:
                _log.Warning($"fencing of {work.Target} failed: {failed.Error}");
                End(work, FencingState.Failed, "", failed.Error);
                break;
        }
    }

    private void Call(Work work)
    {
        var step = work.Progress.Steps[work.Progress.At];
        if (FencingDevices.IsWatchdog(step.Device))
        {
            AwaitWatchdog(work);
            return;
        }

        var parameters = FencingDevices.ParametersOf(step.Device);
        if (work.Progress.Tries == 0)
        {
            var whole = FencingDevices.TimeoutOf(step.Action, parameters, _view!.Cib.Configuration);
            work = work with { Until = Context.Now + whole };
            _work[work.Target] = work;
        }

        var request = new FenceRequest
        {
            DeviceId = step.Device.Id,
            Agent = step.Device.Agent!,
            Action = step.Action,
            Target = work.Target,
            Parameters = parameters,
            Timeout = work.Until - Context.Now,
        };
        _busy.Add(work.Target);
        Context.Run(
            () => hands.FenceAgents.Run(request, hands.End),
            result => new Ended(work.Target, work.Id, result),
            fault => new Ended(work.Target, work.Id, new FenceResult(false, fault.Message, "", TimeSpan.Zero)));
    }

    private void AwaitWatchdog(Work work)
    {
        switch (WatchdogWait.Next(_view!, work.Target, _absences, Context.Now))
        {
            case WatchdogNext.Wait wait:
                After(wait.Time, new DelayOver(work.Target, work.Id));
                break;
            case WatchdogNext.Never never:
                Go(work, FencingMachine.After(work.Progress, succeeded: false, never.Why, isTimeOver: true));
                break;
            default:
                Go(work, FencingMachine.After(work.Progress, succeeded: true, ""));
                break;
        }
    }

    private void End(Work work, FencingState state, string device, string error)
    {
        _work.Remove(work.Target);
        if (!work.IsForEpoch)
        {
            _finished[work.Id] = new CibChange.RecordFencing(work.Id, state, device, error, Now);
            Propose(_finished[work.Id]);
        }
        else if (state == FencingState.Succeeded)
        {
            replica.Tell(new ReplicaMessage.FenceBasisConfirmed(work.Target));
        }
        else
        {
            var again = work with { Id = $"epoch-{_requests++}" };
            _work[work.Target] = again with
            {
                Progress = PlanForEpoch(_view!.Cib, work.Target),
            };
            After(s_formationRetryInterval, new Again(work.Target, again.Id));
        }
    }

    // Its own key: what another request for the same target waits for goes on.
    private void After(TimeSpan delay, object message) => Timers.After(message, message, delay);

    private void Propose(CibChange.RecordFencing change)
    {
        if (_onItsWay.Add(change.RequestId))
        {
            replica.Tell(new ReplicaMessage.Propose(
                $"{_incarnation}-f{_requests++}", _self, change, s_changeDeadline));
        }
    }

    private sealed record Work(string Id, string Target, bool IsForEpoch, FencingProgress Progress)
    {
        /// <summary>When the present device has had its time.</summary>
        public TimeSpan Until { get; init; }
    }

    private sealed record DelayOver(string Target, string Id);

    private sealed record Again(string Target, string Id);

    private sealed record ReportOver(string Target);

    private sealed record Ended(string Target, string Id, FenceResult Result);
}
