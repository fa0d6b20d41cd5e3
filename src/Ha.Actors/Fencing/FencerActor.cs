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

/// <summary>Executes the committed fencing requests that are assigned to this node, and the fencing that is needed
/// before an epoch can form. It corresponds to Pacemaker's fencer (pacemaker-fenced).</summary>
/// <remarks>
/// <para>A request is started only if it is committed and this node is in an active epoch, so a minority partition
/// cannot fence the majority. The exception is fencing that lets half of the votes form an epoch; it is dropped when an
/// epoch becomes active or the engine loses quorum.</para>
/// <para>That fencing follows the same options and uses the same jobs. It carries out the target's pending request if
/// there is one, and is otherwise added to the log afterwards; see <see cref="UnloggedFencing"/>.</para>
/// <para>A success counts toward forming an epoch only if this node has adopted no epoch since the agent started.
/// Otherwise the target may have rejoined and be running resources again.</para>
/// <para>Only one fence agent runs per target, even if its request was canceled meanwhile. Otherwise the target could
/// be fenced twice.</para>
/// <para>A request that is no longer pending or was reassigned ends with its agent and all its retries. Otherwise the
/// target could be fenced after it has rejoined. The device may have received the command, so the result stays unknown,
/// and a host that may have been left off in the middle of a reboot is switched on.</para>
/// <para>If the target has joined since the request was made, the fencer first waits briefly for its report. A new
/// incarnation cancels the request, so a node that is healthy again is not fenced.</para>
/// <para>If the agent of a canceled request hits a node that has rejoined, its success counts for the loss that it
/// caused, provided that the node's daemon is older than the agent. If it is not, the next fencing waits until the
/// node has had time to boot. Otherwise a slow device could reset it forever. The fencer reports such an agent
/// (<see cref="LateFencing"/>), so that no resource moves to a node that is about to be reset.</para>
/// <para>A result is kept and proposed again until it is in the log. Otherwise a lost message would cause a second
/// fencing.</para>
/// <para>When two halves try to fence each other, one of them waits. Otherwise both could be powered off in a fence
/// race.</para>
/// <para>Watchdog fencing is never used to form an epoch. Each half would assume that the other had reset
/// itself.</para>
/// <para>A node that is itself the target of a request stops all its resources. Some fence devices leave the node
/// running, and a lone node has no peer that could fence it.</para>
/// </remarks>
public sealed partial class FencerActor(IActorRef replica, IActorRef executor, IActorRef power, NodePorts ports)
    : UntypedActor, IWithTimers
{
    /// <summary>The stop reason of a node that is about to be fenced.</summary>
    public const string FencedReason = "this node is being fenced";

    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(30);

    /// <summary>A device is not retried if less than this remains of its timeout.</summary>
    private static readonly TimeSpan s_minRetryTime = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_bootMargin = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = ports.Config.Self;
    private readonly string _incarnation = ports.Config.Incarnation;
    /// <summary>The fencing in progress, by target node. Invariant: there is at most one job per target.</summary>
    private readonly SortedDictionary<string, FencingJob> _jobs = new(StringComparer.Ordinal);

    // The running fence agents by target, including those of canceled requests, each with the means to end it.
    // Invariant: at most one agent runs per target.
    private readonly Dictionary<string, CancellationTokenSource> _busy = new(StringComparer.Ordinal);

    // The requests that were canceled or reassigned while their fence agent was running, by target. If the agent
    // succeeds and the request is later assigned to this node again, that success is used.
    private readonly Dictionary<string, FencingJob> _dropped = new(StringComparer.Ordinal);

    // The earliest time for the next fencing of each target; see DelayAfterLateHit.
    private readonly Dictionary<string, TimeSpan> _notBefore = new(StringComparer.Ordinal);

    // The results that are not in the log yet, by request ID. Invariant: a request listed here is not executed again.
    private readonly SortedDictionary<string, CibChange.RecordFencing> _finished = new(StringComparer.Ordinal);
    /// <summary>The IDs of the fencing requests whose result has been proposed and has no outcome yet.</summary>
    private readonly HashSet<string> _proposed = new(StringComparer.Ordinal);
    private Absences _absences = Absences.None;
    private ReplicaView? _view;
    private bool _hasSelfRequest;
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
            case ReplicaEvent.StateChanged changed:
                OnCommitted(changed);
                break;
            case ReplicaEvent.NeedsFencing needs:
                OnFencingNeeded(needs);
                break;
            case StartJob again when _jobs.TryGetValue(again.Target, out var repeated) && repeated.Id == again.Id:
                BeginAttempt(repeated);
                break;
            case PowerQuestion or PowerAnswer or SwitchOnDue or SwitchedOn or StorePauseOver
                or ChangeAnswer { Request.Change: CibChange.SetProperty }:
                OnPowerMessage(message);
                break;
            case DelayOver over when !_busy.ContainsKey(over.Target)
                && _jobs.TryGetValue(over.Target, out var delayed) && delayed.Id == over.Id:
                RunDevice(delayed);
                break;
            case Ended ended:
                AgentEnded(ended.Target);
                DelayAfterLateHit(ended);
                KeepLateResult(ended);
                if (_jobs.TryGetValue(ended.Target, out var work) && work.Id == ended.Id)
                {
                    Advance(work, FencingMachine.After(
                        work.Progress, ended.Result.Succeeded,
                        ended.Result.Text, work.Until - Context.Now < s_minRetryTime));
                }

                BeginPending();
                BeginFormationFencing();
                break;
            case ChangeAnswer { Request.Change: CibChange.RecordFencing done } answered:
                _proposed.Remove(done.RequestId);
                if (answered.Outcome is ChangeOutcome.Ok
                    || (answered.Outcome is ChangeOutcome.Fail { IsLate: false } && _view is { IsActive: true }))
                {
                    _finished.Remove(done.RequestId);
                }

                BeginPending();
                break;
            case ChangeAnswer { Request.Change: CibChange.RequestFencing late } answered:
                OnLateRequestAnswered(late.Record.Id, answered.Outcome);
                break;
            case ReportWaitOver:
                BeginPending();
                break;
            case ChangeAnswer { Request.Change: CibChange.SetAttribute }:
                After(s_reportInterval, new ReportPauseOver());
                break;
            case ReportPauseOver:
                _isReporting = false;
                break;
            case StartJob or DelayOver or LateResetOver:
                break;
            default:
                Unhandled(message);
                break;
        }

        ReportLateFencing();
        UpdatePowerOnRecords();
    }

    private void OnCommitted(ReplicaEvent.StateChanged changed)
    {
        _view = changed.View;
        _absences = _absences.After(changed, Context.Now);
        if (changed.View.IsActive)
        {
            EndFormationFencing();
            LogUnloggedFencing(changed.View);
        }

        if (changed.View.Epoch is EpochState.Inactive { IsQuorate: false })
        {
            // Without quorum, no epoch can form here, and the other nodes may be the working cluster. Do not fence
            // them.
            EndFormationFencing();
        }

        SpareReturnedPeers(changed.View);
        EndNeedlessSwitchOn();
        DropCanceled(changed.View.Cib);
        BeginPending();

        if (changed.View.Epoch is EpochState.Active active && (changed.Changes.Any(committed =>
            committed.Epoch == active.Number && committed.Refusal.Length == 0 && TargetsSelf(changed.View.Cib,
                committed.Change)) || MustFenceSelf(changed.View.Cib)))
        {
            executor.Tell(new ExecutorMessage.StopEverything(FencedReason));
        }
    }

    private static string WhyDropped(Cib cib, string target, string id) =>
        cib.Status.Fencing.FirstOrDefault(record => record.Id == id) switch
        {
            { State: FencingState.Pending } => "another node takes over the fencing request",
            { State: FencingState.Succeeded } => $"{target} is already fenced or confirmed to be powered off",
            _ => $"the fencing request failed or was canceled. Run 'ha status' to see whether {target} must still be fenced",
        };

    // Drops the jobs whose request is no longer pending or is assigned to another node.
    private void DropCanceled(Cib cib)
    {
        foreach (var (target, work) in _jobs.Where(pair => !pair.Value.IsForEpoch).ToList())
        {
            if (!cib.Status.Fencing.Any(record =>
                record.Id == work.Id && record.State == FencingState.Pending && record.Executor == _self))
            {
                _log.Info($"This node stops trying to fence {target}, because {WhyDropped(cib, target, work.Id)}.");
                Cancel(work);
            }
        }

        foreach (var id in _finished.Keys.Where(id => !cib.Status.Fencing.Any(record =>
            record.Id == id && record.State == FencingState.Pending)).ToList())
        {
            KeepOvertakenResult(cib, _finished[id]);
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
            && record.Executor == _self && record.Target != _self && !_jobs.ContainsKey(record.Target)
            && !_busy.ContainsKey(record.Target)).ToList())
        {
            // The target has rejoined since the request. Wait for its ReportNode change, which cancels the request if
            // it comes from a new incarnation.
            if (FencingFacts.ReportDueIn(view.Cib, record, Now) is { } wait)
            {
                After(wait, new ReportWaitOver(record.Target));
                continue;
            }

            if ((_unlogged.ResultOf(record.Id) ?? ResultOfLateHit(view, record)) is { } earlier)
            {
                _finished[record.Id] = earlier;
                _notBefore.Remove(record.Target);
            }

            if (_finished.TryGetValue(record.Id, out var done))
            {
                Propose(done);
                continue;
            }

            _log.Warning($"Fencing {record.Target} ({record.Action}): {record.Reason}");
            Start(
                new FencingJob(
                    record.Id, record, IsForEpoch: false, Plan(view.Cib, record.Target, record.Action)),
                TimeSpan.Zero);
        }
    }

    // Returns true if a pending request names this node as both target and executor, which happens when no other node
    // can fence it. Returns true only once. The request may be from any epoch: if it is still pending after this
    // incarnation has joined, it applies to this incarnation.
    private bool MustFenceSelf(Cib cib)
    {
        var isLeft = !_hasSelfRequest && cib.Status.Find(_self) is { } state
            && state.Incarnation.StartsWith($"{_incarnation}.", StringComparison.Ordinal)
            && cib.Status.Fencing.Any(record => record.State == FencingState.Pending && record.Target == _self
                && record.Executor == _self && record.Action != "on");
        _hasSelfRequest |= isLeft;
        return isLeft;
    }

    private bool TargetsSelf(Cib cib, CibChange change) => change switch
    {
        CibChange.RequestFencing request => request.Record.Target == _self && request.Record.Action != "on",
        CibChange.AssignFencing assign => assign.Executor == _self && cib.Status.Fencing.Any(record =>
            record.Id == assign.RequestId && record.Target == _self && record.State == FencingState.Pending),
        CibChange.RecordFencing { State: FencingState.Succeeded } done => cib.Status.Fencing.Any(record =>
            record.Id == done.RequestId && record.Target == _self && record.Action != "on"),
        _ => false,
    };

    private FencingProgress Plan(Cib cib, string target, string action) => FencingMachine.Plan(
        cib.Configuration, target, action, FencingFacts.ForbiddenDevices(cib, _self, Now),
        _view!.SilenceOf(target).ReportedOffBy);

    private void Start(FencingJob work, TimeSpan delay)
    {
        Must.Hold(!_jobs.ContainsKey(work.Target) && !_busy.ContainsKey(work.Target));
        Must.Hold(work.IsForEpoch || (_view is { IsActive: true } && work.Target != _self));
        work = work with { LogEpoch = _view!.LogEpoch, TargetDaemon = DaemonOf(_view.Cib, work.Target) };
        _jobs[work.Target] = work;
        DelayAfterCanceledAgent(work);
        if (_notBefore.Remove(work.Target, out var notBefore) && notBefore - Context.Now > delay)
        {
            delay = notBefore - Context.Now;
            _jobs[work.Target] = work = work with { WaitedForBoot = true, IsInRace = false };
        }

        if (delay == TimeSpan.Zero || work.Progress.Steps.IsEmpty)
        {
            BeginAttempt(work);
            return;
        }

        _log.Info($"Delaying the fencing of {work.Target} by {delay.TotalSeconds:0.###} s {DelayReason(_view!, work)}.");
        After(delay, new StartJob(work.Target, work.Id));
    }

    // The record's time excludes delays and earlier attempts, because FenceRaceRules takes the device's speed from it.
    private void BeginAttempt(FencingJob work) => Advance(
        work with { IsInRace = false, Record = work.IsForEpoch ? work.Record with { RequestedAt = Now } : work.Record },
        FencingMachine.Begin(work.Progress));

    private void Advance(FencingJob work, FencingNext next)
    {
        switch (next)
        {
            case FencingNext.Do step:
                var going = work with { Progress = step.Progress };
                _jobs[work.Target] = going;
                var delay = step.Progress.Tries == 0
                    ? FencingDevices.DelayOf(
                        FencingDevices.ParametersOf(step.Step.Device), work.Target, ports.Random.NextDouble())
                    : TimeSpan.Zero;
                if (delay > TimeSpan.Zero)
                {
                    After(delay, new DelayOver(work.Target, work.Id));
                }
                else
                {
                    RunDevice(going);
                }

                break;
            case FencingNext.Succeeded succeeded:
                _log.Warning($"Fencing of {work.Target} succeeded using {succeeded.Devices}.");
                End(work, FencingState.Succeeded, succeeded.Devices, "");
                SwitchOnAfterFencing(work);
                break;
            case FencingNext.Failed failed:
                _log.Warning($"Fencing of {work.Target} failed: {failed.Error}");
                End(work, FencingState.Failed, "", failed.Error);
                break;
        }
    }

    private void RunDevice(FencingJob work)
    {
        var step = work.Progress.Steps[work.Progress.At];
        if (FencingDevices.IsWatchdog(step.Device))
        {
            AwaitWatchdog(work);
            return;
        }

        if (FencingDevices.IsSbd(step.Device) && SbdReport.ProblemOf(_view!.Cib.Status.Find(work.Target)) is { } why)
        {
            Advance(work, FencingMachine.After(
                work.Progress, succeeded: false, $"fence_sbd was not used, because {work.Target} last reported that {why}", isTimeOver: true));
            return;
        }

        // The level could not succeed, so removing the key would only break the resources of a node that may be alive.
        if (StorageFencing.IsDevice(step.Device)
            && work.Progress.Steps.Any(one => one.Attempt == step.Attempt && FencingDevices.IsWatchdog(one.Device))
            && WatchdogWait.Next(_view!, work.Target, _absences, Context.Now) is WatchdogNext.Never never)
        {
            Advance(work, FencingMachine.After(work.Progress, succeeded: false, never.Why, isTimeOver: true));
            return;
        }

        var parameters = StorageFencing.ParametersFor(_view!.Cib.Configuration, step.Device, work.Target);
        if (work.Progress.Tries == 0)
        {
            var whole = FencingDevices.TimeoutOf(step.Action, parameters, _view!.Cib.Configuration);
            work = work with { Until = Context.Now + whole };
        }

        _jobs[work.Target] = work with { AgentBeganAt = Context.Now };
        var request = new FenceRequest
        {
            DeviceId = step.Device.Id,
            Agent = step.Device.Agent!,
            Action = step.Action,
            Target = work.Target,
            Parameters = parameters,
            Timeout = work.Until - Context.Now,
        };
        RunAgent(request, result => new Ended(work.Target, work.Id, result));
    }

    private void RunAgent(FenceRequest request, Func<FenceResult, object> onEnd)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(ports.End);
        _busy.Add(request.Target, end);
        Context.Run(
            () => ports.FenceAgents.Run(request, end.Token), onEnd,
            fault => onEnd(new FenceResult(false, fault.Message, "", TimeSpan.Zero)));
    }

    private void AgentEnded(string target)
    {
        _busy.Remove(target, out var end);
        end!.Dispose();
    }

    private void AwaitWatchdog(FencingJob work)
    {
        switch (WatchdogWait.Next(_view!, work.Target, _absences, Context.Now))
        {
            case WatchdogNext.Wait wait:
                After(wait.Time, new DelayOver(work.Target, work.Id));
                break;
            case WatchdogNext.Never never:
                Advance(work, FencingMachine.After(work.Progress, succeeded: false, never.Why, isTimeOver: true));
                break;
            default:
                Advance(work, FencingMachine.After(work.Progress, succeeded: true, ""));
                break;
        }
    }

    private void End(FencingJob work, FencingState state, string device, string error)
    {
        _jobs.Remove(work.Target);
        if (!work.IsForEpoch)
        {
            _finished[work.Id] = new CibChange.RecordFencing(work.Id, state, device, error, Now);
            Propose(_finished[work.Id]);
        }

        if (work.IsForEpoch || _view is { IsActive: false })
        {
            KeepUnlogged(work, state, device, error);
        }

        if (state == FencingState.Succeeded && work.Record.Action != "on")
        {
            _fencedInEpoch[work.Target] = work.LogEpoch;
            if (work.IsForEpoch || _view is { Epoch: EpochState.Inactive { HasVotes: true } })
            {
                ConfirmBasis(work.Target);
            }
        }
        else if (work.IsForEpoch)
        {
            RetryForEpoch(work);
        }
    }

    // Schedules a message with itself as the timer key, so that it does not replace the timer of another request for
    // the same target.
    private void After(TimeSpan delay, object message) => Timers.After(message, message, delay);

    private void Propose(CibChange.RecordFencing change)
    {
        if (_proposed.Add(change.RequestId))
        {
            replica.Tell(new ReplicaMessage.Propose(
                $"{_incarnation}-f{_requests++}", _self, change, s_changeDeadline));
        }
    }

    private sealed record DelayOver(string Target, string Id);

    private sealed record StartJob(string Target, string Id);

    private sealed record ReportWaitOver(string Target);

    private sealed record Ended(string Target, string Id, FenceResult Result);
}
