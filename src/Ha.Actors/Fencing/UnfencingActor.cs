using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Fencing;

/// <summary>Unfences this node by the <see cref="UnfencingRules"/>, and keeps its <see cref="UnfencingReport"/> up to
/// date. Without a storage fence device, it does nothing and sets no timer.</summary>
/// <param name="replica">Commits the report.</param>
/// <param name="ports">Provides the fence agents, and this host's record of running resources.</param>
public sealed class UnfencingActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    // How often an unfenced node verifies its key, which a restart of the storage can erase. This is also the longest
    // pause between failed attempts.
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_firstRetry = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = ports.Config.Self;
    private ReplicaView? _view;
    private ValueList<Primitive> _devices = [];
    private UnfencingReport _report = new(UnfencingState.Ready, "");

    // Null while the node must not be unfenced, or has no device.
    private UnfencingBasis? _basis;
    private ValueList<string> _busyNodes = [];

    // True while an agent runs or a report waits for its outcome. Invariant: there is at most one of these at a time.
    private bool _isWorking;
    private bool _isDue;
    private TimeSpan _retry = s_firstRetry;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    // The CIB shows a start before the executor begins it, and the host's record outlives the history in the CIB.
    private bool IsBusy => _busyNodes.Contains(_self) || ports.Started.All().Count > 0;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                OnCommitted(changed.View);
                break;
            case CallEnded ended:
                _isWorking = false;
                OnCallEnded(ended);
                break;
            case ChangeAnswer answer:
                _isWorking = false;
                Pause(isDone: answer.Outcome is ChangeOutcome.Ok && _report.State == UnfencingState.Ready);
                break;
            case AttemptDue:
                _isDue = true;
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }

        BeginIfDue();
    }

    private void OnCommitted(ReplicaView view)
    {
        var cib = view.Cib;
        var hadDevices = !_devices.IsEmpty;
        if (!ReferenceEquals(cib.Configuration, _view?.Cib.Configuration))
        {
            _devices = StorageFencing.DevicesOf(cib.Configuration, _self);
        }

        _view = view;
        if (_devices.IsEmpty && !hadDevices)
        {
            return;
        }

        _report = UnfencingReport.Of(cib, _devices, _self);
        var basis = !_devices.IsEmpty && view.Epoch is EpochState.Active active
            ? UnfencingRules.BasisOf(cib, active.Number, _self, ports.Config.Incarnation, _report.Digest) : null;
        var busyNodes = UnfencingRules.BusyNodes(cib);
        if (basis != _basis || (_report.State != UnfencingState.Ready && _busyNodes.Except(busyNodes).Any()))
        {
            (_isDue, _retry) = (true, s_firstRetry);
        }

        (_basis, _busyNodes) = (basis, busyNodes);
    }

    private void BeginIfDue()
    {
        if (!_isDue || _isWorking || _basis is not { } basis)
        {
            return;
        }

        _isDue = false;
        if (basis.LateExecutor.Length > 0)
        {
            End(UnfencingRules.WhileAgentRuns(_report, basis.LateExecutor));
        }
        else
        {
            Run(basis, UnfencingRules.Calls(_view!.Cib, _self, IsBusy), 0);
        }
    }

    private void Run(UnfencingBasis basis, ValueList<FenceRequest> calls, int at)
    {
        var call = calls[at];
        if (UnfencingRules.Registers(call))
        {
            // A probe may have found a resource since the attempt began.
            if (IsBusy)
            {
                Pause(isDone: false);
                return;
            }

            Must.Hold(call.Target == _self && _view is { IsActive: true });
            _log.Info($"Unfencing this node using fence device {call.DeviceId}.");
        }

        _isWorking = true;
        Context.Run(
            () => ports.FenceAgents.Run(call, ports.End),
            result => new CallEnded(basis, calls, at, result),
            fault => new CallEnded(basis, calls, at, new FenceResult(false, fault.Message, "", TimeSpan.Zero)));
    }

    private void OnCallEnded(CallEnded ended)
    {
        if (ended.Basis != _basis)
        {
            return;
        }

        if (UnfencingRules.After(_report, _self, ended.Calls[ended.At], ended.Result) is { } report)
        {
            End(report);
        }
        else if (ended.At + 1 < ended.Calls.Count)
        {
            Run(ended.Basis, ended.Calls, ended.At + 1);
        }
        else
        {
            End(new UnfencingReport(UnfencingState.Ready, ended.Basis.Digest));
        }
    }

    private void End(UnfencingReport report)
    {
        if (report == _report)
        {
            Pause(isDone: report.State == UnfencingState.Ready);
            return;
        }

        if (report.State == UnfencingState.Ready)
        {
            _log.Info("This node is unfenced, and can use the shared storage.");
        }
        else
        {
            _log.Warning(report.State == UnfencingState.CutOff
                ? $"This node must be unfenced (given access to the shared storage), because {report.Problem}. Its resources are stopped first, and then it is unfenced automatically."
                : $"This node could not be unfenced (given access to the shared storage) and starts no resources, because {report.Problem}. Unfencing is retried automatically.");
        }

        _isWorking = true;
        var change = new CibChange.SetAttribute(_self, UnfencingReport.Attribute, report.Text, IsPermanent: false, "");
        replica.Tell(new ReplicaMessage.Propose(
            $"{ports.Config.Incarnation}-u{_requests++}", _self, change, s_changeDeadline)
        {
            OnlyInEpoch = _basis!.Epoch,
        });
    }

    private void Pause(bool isDone)
    {
        Timers.After("attempt", new AttemptDue(), isDone ? s_checkInterval : _retry);
        _retry = isDone ? s_firstRetry : _retry * 2 < s_checkInterval ? _retry * 2 : s_checkInterval;
    }

    private sealed record AttemptDue;

    private sealed record CallEnded(UnfencingBasis Basis, ValueList<FenceRequest> Calls, int At, FenceResult Result);
}
