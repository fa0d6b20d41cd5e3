using Akka.Actor;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

/// <summary>Keeps this node's <see cref="DaemonGraceReport"/> in line with the failure detection time, which the
/// scheduler does not know. The executor replaces the report when it announces a restart.</summary>
public sealed class DaemonGraceActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private ReplicaView? _view;
    private bool _isProposing;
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
                _view = changed.View;
                Publish();
                break;
            case ChangeAnswer:
                Timers.After("pause", new PauseOver(), s_pause);
                break;
            case PauseOver:
                _isProposing = false;
                Publish();
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Publish()
    {
        if (_isProposing || _view is not { Epoch: EpochState.Active active } view
            || view.Cib.Status.Find(view.Self) is not { IsProcessUp: true, Join: "member" } state)
        {
            return;
        }

        var text = DaemonGraceReport.TextOf(EngineTiming.DaemonGrace(view.DetectionTime), isRestart: false);
        if (text == state.Attributes.FindFirst(DaemonGraceReport.Attribute)?.Value
            || DaemonGraceReport.IsRestarting(state))
        {
            return;
        }

        _isProposing = true;
        replica.Tell(new ReplicaMessage.Propose(
            $"{ports.Config.Incarnation}-g{_requests++}", view.Self,
            new CibChange.SetAttribute(view.Self, DaemonGraceReport.Attribute, text, IsPermanent: false, ""), s_deadline)
        {
            OnlyInEpoch = active.Number,
        });
    }

    private sealed record PauseOver;
}
