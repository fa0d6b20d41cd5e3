using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.Api.Procedures.ClusterTests;
using Ha.Health;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Api.Procedures;

/// <summary>The external dependencies of a <see cref="ProcedureActor"/>.</summary>
/// <param name="Host">This daemon and its host.</param>
/// <param name="Observe">Plans for a view at a cluster time. That can be slow, so it runs outside the actor.</param>
/// <param name="StopDaemons">Begins their clean shutdown, and returns an error or an empty string. Repeating it has no
/// effect.</param>
/// <param name="Test">Starts an action once, and returns null while it runs.</param>
internal sealed record ProcedurePorts(
    OwnHost Host, Func<ReplicaView, long, Task<HealthInput>> Observe, Func<DaemonStop, Task<string>> StopDaemons,
    Func<TestAction, Task<TestOutcome?>> Test);

/// <summary>Takes the steps that <see cref="ProcedureRules"/> finds for this node, one change at a time.</summary>
internal sealed class ProcedureActor(IActorRef node, ProcedurePorts ports) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_afterProgress = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_pausePerResource = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private Dictionary<string, TimeSpan> _dueSince = [];
    private Queue<CibChange> _entries = [];
    private ReplicaView? _view;

    // True from the moment at which a check is due soon until its step has been taken.
    private bool _isBusy;
    private long _epoch;

    // A decision on a view without the last own change would repeat that change.
    private long _ownIndex;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private long Now => _view!.Seconds(Context.Now, Context.WallClock);

    private TimeSpan Pause => s_pause + (s_pausePerResource * _view!.Cib.Configuration.Resources.Count);

    public static Props PropsOf(IActorRef node, ProcedurePorts ports) =>
        Props.Create(() => new ProcedureActor(node, ports));

    /// <inheritdoc/>
    protected override void PreStart() => node.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                OnStateChanged(changed);
                break;
            case CheckDue:
                Check(_view!, Now);
                break;
            case Checked result:
                OnChecked(result);
                break;
            case CheckFailed failed:
                _log.Error($"Internal error: the next step of a procedure could not be determined. Please report this bug, with the output of 'ha report'. Cause: {failed.Error}");
                CheckAfter(s_deadline);
                break;
            case Stopped { Error.Length: > 0 } stopped:
                Take(stopped.Input, new ProcedureStep(stopped.Procedure with
                {
                    State = ProcedureStates.Failed, Code = ExitCode.NotAchieved, Error = stopped.Error,
                }));
                break;
            case Tested { Step: { } step } tested:
                Take(tested.Input, step);
                break;
            case ChangeAnswer { Outcome: ChangeOutcome.Ok ok }:
                _ownIndex = ok.Index;
                ProposeNext();
                break;
            case ChangeAnswer or Stopped or Tested:
                CheckAfter(Pause);
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnStateChanged(ReplicaEvent.StateChanged changed)
    {
        _view = changed.View;
        _ownIndex = _view.IsActive ? _ownIndex : 0;

        // Operations are most of the log, and start no procedure.
        if (!_isBusy && (changed.Changes.IsEmpty
            || changed.Changes.Any(one => !OperationResults.IsIntentOrResult(one.Change))))
        {
            CheckAfter(s_afterProgress);
        }
    }

    private void CheckAfter(TimeSpan pause)
    {
        var idle = ProcedureRules.SecondsUntilWork(_view!, Now);
        _isBusy = idle == 0;
        _dueSince = _isBusy ? _dueSince : [];
        if (idle is { } seconds)
        {
            Timers.After("check", new CheckDue(), pause + TimeSpan.FromSeconds(seconds));
        }
    }

    private void Check(ReplicaView view, long now)
    {
        _isBusy = true;
        Context.Run(Decide, result => result, fault => new CheckFailed(fault.Message));

        async Task<Checked> Decide()
        {
            var input = await ports.Observe(view, now);
            return new Checked(input, [.. ProcedureRules.Due(input, ports.Host)]);
        }
    }

    private void OnChecked(Checked result)
    {
        static string NameOf((Procedure? Of, ProcedureStep Step) one) =>
            $"{one.Of?.Key} {one.Of?.Id} {one.Step.Next?.Phase} {one.Step.Next?.State} {one.Step.AfterSeconds}";

        var (input, now) = (result.Input, Context.Now);
        _dueSince = result.Due.ToDictionary(NameOf, one => _dueSince.GetValueOrDefault(NameOf(one), now));

        // A stop stays due while the daemon shuts down, and must not hold up the other procedures.
        var ready = result.Due.Where(one => (now - _dueSince[NameOf(one)]).TotalSeconds >= one.Step.AfterSeconds)
            .OrderBy(one => one.Step.Stop is not null).ToList();
        if (input.View.CommitIndex < _ownIndex || ready is not [var (procedure, step), ..])
        {
            CheckAfter(Pause);
        }
        else if (step.Stop is { } stop)
        {
            Context.Run(
                () => ports.StopDaemons(stop), error => new Stopped(input, procedure!, error),
                fault => new Stopped(input, procedure!, fault.Message));
        }
        else if (step.Test is var (action, then))
        {
            Context.Run(
                () => ports.Test(action), outcome => new Tested(input, outcome is null ? null : then(outcome)),
                fault => new Tested(input, then(new TestOutcome($"Internal error: {fault.Message}"))));
        }
        else
        {
            Take(input, step);
        }
    }

    private void Take(HealthInput input, ProcedureStep step)
    {
        if (input.View.Epoch is not EpochState.Active epoch)
        {
            CheckAfter(Pause);
            return;
        }

        (_entries, _epoch) = (new(ProcedureRules.Entries(input, step)), epoch.Number);
        ProposeNext();
    }

    private void ProposeNext()
    {
        if (!_entries.TryDequeue(out var change))
        {
            CheckAfter(s_afterProgress);
            return;
        }

        node.Tell(new ReplicaMessage.Propose(
            $"{ports.Host.Incarnation}-d{_requests++}", _view!.Self, change, _view.Scaled(s_deadline))
        {
            OnlyInEpoch = _epoch,
        });
    }

    private sealed record CheckDue;

    private sealed record Checked(HealthInput Input, List<(Procedure? Of, ProcedureStep Step)> Due);

    private sealed record CheckFailed(string Error);

    private sealed record Stopped(HealthInput Input, Procedure Procedure, string Error);

    private sealed record Tested(HealthInput Input, ProcedureStep? Step);
}
