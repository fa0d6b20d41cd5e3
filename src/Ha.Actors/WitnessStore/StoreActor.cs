using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.WitnessStore;

/// <summary>Checks the witness store while this node is in an epoch, and claims the record when it needs that to form
/// one. A claim never waits for a check. Without the cluster option, this actor sets no timer.</summary>
public sealed class StoreActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_proposalPause = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ReplicaView? _view;
    private StoreState _state = new();
    private (StoreTarget Target, TimeSpan At)? _scheduled;
    private bool _isChecking;
    private bool _isProposing;

    // True from a due claim until its answer and the pause after it.
    private bool _isClaiming;
    private string _claimProblem = "";
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan LostAt => (_view!.Epoch as EpochState.Inactive)?.Since ?? Context.Now;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                _view = changed.View;
                break;
            case StoreResult result:
                (_state, _isChecking) = (StoreMachine.After(_state, result, Context.Now), false);
                break;
            case ChangeAnswer { Outcome: not ChangeOutcome.Ok }:
                Timers.After("proposal", new Internal.MayPropose(), s_proposalPause);
                break;
            case ChangeAnswer or Internal.MayPropose:
                _isProposing = false;
                break;
            case Internal.Reached reached:
                ScheduleClaim(reached.Fault);
                break;
            case Internal.ClaimDue due:
                Claim(due.Claim);
                break;
            case Internal.Claimed claimed:
                OnClaimed(claimed.Claim, claimed.Result);
                break;
            case Internal.CheckDue or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }

        if (_view is { } view)
        {
            BeginClaim(view);
            Check(view);
            Propose(view);
        }
    }

    private void BeginClaim(ReplicaView view)
    {
        if (_isClaiming || view.DueClaim is not { } claim)
        {
            return;
        }

        _isClaiming = true;
        if (ports.Network is { } network && StoreMachine.MayRace(view, claim))
        {
            Context.Run(
                () => NetworkInquiry.Run(network, view.Cib, view.Self, StoreMachine.WatchTime),
                answer => new Internal.Reached(answer.Fault), _ => new Internal.Reached(NetworkFault.None));
            return;
        }

        ScheduleClaim(NetworkFault.None);
    }

    private void ScheduleClaim(NetworkFault fault)
    {
        _isClaiming = _view!.DueClaim is not null;
        if (_view.DueClaim is { } claim)
        {
            var wait = StoreMachine.ClaimAt(_view, claim, LostAt, fault) - Context.Now;
            Timers.After("claim", new Internal.ClaimDue(claim), wait > TimeSpan.Zero ? wait : TimeSpan.Zero);
        }
    }

    private void Claim(DueClaim claim)
    {
        _isClaiming = _view!.DueClaim == claim;
        if (_isClaiming)
        {
            var requests = NewRequests(_view);
            Context.Run(
                () => requests.Claim(claim), result => new Internal.Claimed(claim, result),
                fault => new Internal.Claimed(claim, new(fault.Message)));
        }
    }

    private void OnClaimed(DueClaim claim, RecordResult result)
    {
        if (result.Problem.Length == 0)
        {
            _log.Warning($"The witness store has granted this node's claim to continue without {claim.Peer}.");
        }
        else if (result.Problem != _claimProblem)
        {
            _log.Warning($"This node cannot continue without {claim.Peer}, because {result.Problem}.");
        }

        _claimProblem = result.Problem;
        replica.Tell(new ReplicaMessage.ClaimEnded(claim, result.Problem));
        var pause = StoreMachine.PauseAfterClaim(result.IsRefused, Context.Now - LostAt);
        Timers.After("claim", new Internal.ClaimDue(claim), pause);
    }

    private void Check(ReplicaView view)
    {
        if (_isChecking || StoreMachine.TargetOf(view) is not { } target)
        {
            return;
        }

        var dueAt = StoreMachine.DueAt(_state, target);
        if (dueAt <= Context.Now)
        {
            var (requests, test) = (NewRequests(view), StoreMachine.TestOf(_state, target, Context.Now));
            (_isChecking, _scheduled) = (true, null);
            Context.Run(
                () => requests.Check(target, test), result => result,
                fault => new StoreResult(target, test, fault.Message));
        }
        else if (_scheduled != (target, dueAt) || !Timers.IsTimerActive("check"))
        {
            _scheduled = (target, dueAt);
            Timers.After("check", new Internal.CheckDue(), dueAt - Context.Now);
        }
    }

    private void Propose(ReplicaView view)
    {
        if (_isProposing || view.Epoch is not EpochState.Active epoch
            || StoreMachine.ChangeOf(_state, view) is not { } change)
        {
            return;
        }

        // A new record is offered once, so that an ID never returns after its use has ended.
        _state = change is CibChange.SetProperty { Value: not null }
            ? _state with { Last = _state.Last! with { Created = null } } : _state;
        _isProposing = true;
        replica.Tell(new ReplicaMessage.Propose(NewId(), view.Self, change, s_deadline) { OnlyInEpoch = epoch.Number });
    }

    private StoreRequests NewRequests(ReplicaView view) => new(ports.Objects!, view, NewId());

    private string NewId() => $"{ports.Config.Incarnation}-s{_requests++}";

    private closed record Internal
    {
        public sealed record CheckDue : Internal;

        public sealed record MayPropose : Internal;

        public sealed record Reached(NetworkFault Fault) : Internal;

        public sealed record ClaimDue(DueClaim Claim) : Internal;

        public sealed record Claimed(DueClaim Claim, RecordResult Result) : Internal;
    }
}
