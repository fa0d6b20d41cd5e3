using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>Keeps this node's <see cref="SbdReport"/> up to date while a <c>fence_sbd</c> device targets the node.
/// Without such a device, it does nothing and sets no timer.</summary>
/// <param name="replica">Commits the report.</param>
/// <param name="ports">Provides <see cref="NodePorts.SbdProblem"/>.</param>
public sealed class SbdActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = ports.Config.Self;
    private ReplicaView? _view;
    private ValueList<Primitive> _devices = [];

    // True from the start of a check until the pause after it has ended.
    private bool _isBusy;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private string Reported => SbdReport.ProblemOf(_view?.Cib.Status.Find(_self)) ?? "";

    private bool HasJoined => _view is { IsActive: true } view
        && view.Cib.Status.Find(_self) is { IsProcessUp: true, Join: "member" };

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                if (!ReferenceEquals(changed.View.Cib.Configuration, _view?.Cib.Configuration))
                {
                    _devices = FencingDevices.SbdDevicesFor(changed.View.Cib.Configuration, _self);
                }

                _view = changed.View;
                Check();
                break;
            case Checked result when HasJoined && result.Problem != Reported:
                Report(result.Problem);
                break;
            case Checked or ChangeAnswer:
                Timers.After("check", new CheckDue(), s_interval);
                break;
            case CheckDue:
                _isBusy = false;
                Check();
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Check()
    {
        if (_isBusy || !HasJoined || (_devices.IsEmpty && Reported.Length == 0))
        {
            return;
        }

        _isBusy = true;
        var devices = _devices;
        Context.Run(
            () => ports.SbdProblem(devices), problem => new Checked(problem),
            fault => new Checked($"ha cannot check whether the sbd daemon watches the fencing disks ({fault.Message})"));
    }

    private void Report(string problem)
    {
        if (problem.Length > 0)
        {
            _log.Warning($"This node starts no resources, because fence_sbd would be unable to fence it: {problem}. Run 'ha check' on this node.");
        }
        else
        {
            _log.Info("The sbd daemon no longer prevents fence_sbd from fencing this node. This node can start resources again.");
        }

        replica.Tell(new ReplicaMessage.Propose(
            $"{ports.Config.Incarnation}-s{_requests++}", _self,
            new CibChange.SetAttribute(_self, SbdReport.Attribute, problem.Length > 0 ? problem : null, IsPermanent: false, ""),
            s_changeDeadline));
    }

    private sealed record CheckDue;

    private sealed record Checked(string Problem);
}
