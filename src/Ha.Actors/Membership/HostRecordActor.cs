using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>Proposes the changes of <see cref="HostRecordRules"/>. The coordinator does so at once, and other members
/// after a delay, because the coordinator may run an older release or may not have seen a duplicate.</summary>
public sealed class HostRecordActor(IActorRef replica, string incarnation) : UntypedActor, IWithTimers
{
    private const int MaxBoots = 64;

    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private List<string> _afterCrash = [];
    private ReplicaView? _view;

    // True while a proposal or the delay is pending.
    private bool _isBusy;
    private long _requests;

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
                OnStateChanged(changed);
                break;
            case ChangeAnswer { Outcome: not ChangeOutcome.Ok }:
                Timers.After("delay", new DelayElapsed(), s_delay);
                break;
            case ChangeAnswer or DelayElapsed:
                _isBusy = false;
                Reconcile(isDue: true);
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
        var before = _view;
        _view = changed.View;
        if (before is not null && changed.Changes.Any(one => one.Change is CibChange.ReportNode))
        {
            var boots = HostRecordRules.BootsAfterCrash(before.Cib.Status, _view.Cib.Status);
            _afterCrash = [.. _afterCrash.Concat(boots).TakeLast(MaxBoots)];
        }

        if (changed.Changes.IsEmpty || changed.Changes.Any(
            one => one.Change is CibChange.ReportNode or CibChange.SetConfiguration))
        {
            Reconcile(isDue: _view.IsCoordinator);
        }
    }

    private void Reconcile(bool isDue)
    {
        if (_isBusy || _view is not { Epoch: EpochState.Active epoch, IsRestricted: false } view)
        {
            return;
        }

        if (!isDue)
        {
            _isBusy = true;
            Timers.After("delay", new DelayElapsed(), s_delay);
        }
        else if (HostRecordRules.Next(view, _afterCrash, view.Seconds(Context.Now, Context.WallClock)) is { } change)
        {
            _isBusy = true;
            replica.Tell(new ReplicaMessage.Propose($"{incarnation}-h{_requests++}", view.Self, change, s_deadline)
            {
                OnlyInEpoch = epoch.Number,
            });
        }
    }

    private sealed record DelayElapsed;
}
