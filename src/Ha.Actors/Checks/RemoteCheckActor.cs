using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Actors.Runtime;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;

namespace Ha.Actors.Checks;

/// <summary>Checks the services of other nodes through their virtual IPs, and publishes the results.</summary>
public sealed class RemoteCheckActor(IActorRef replica, NodePorts ports) : UntypedActor, IWithTimers
{
    // Handles a burst of commits together, and after the failover that they belong to.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly ReportPublisher<RemoteResult> _publisher =
        new(replica, RemoteChecks.Report, $"{ports.Config.Incarnation}-remote");

    private readonly Dictionary<string, RemoteState> _states = new(StringComparer.Ordinal);
    private ValueMap<Watch> _watches;
    private ReplicaView? _view;
    private bool _isUpdating;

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
                UpdateSoon();
                break;
            case ChangeAnswer:
                UpdateSoon();
                break;
            case UpdateDue:
                _isUpdating = false;
                Update(_view!);
                break;
            case Watch watch when IsCurrent(watch):
                Run(watch);
                break;
            case Checked result when IsCurrent(result.Watch):
                OnChecked(result.Watch, result.Result, Context.Now - result.BeganAt);
                break;
            case Watch or Checked or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private bool IsCurrent(Watch watch) => ReferenceEquals(_watches.GetValueOrDefault(watch.Id), watch);

    private void UpdateSoon()
    {
        if (!_isUpdating)
        {
            _isUpdating = true;
            Timers.After(new UpdateDue(), new UpdateDue(), s_pause);
        }
    }

    private void Update(ReplicaView view)
    {
        var (endpoints, before) = (ServiceEndpoint.AllOf(view.Cib.Configuration), _watches);
        _watches = (
            from endpoint in endpoints.Values
            let run = view.IsActive ? RemoteChecks.RunOf(view.Cib, endpoint) : null
            where run is not null
                && RemoteChecks.CheckersOf(view.Cib, endpoint, run).Any(node => node.Name == view.Self)
            select new Watch(endpoint, run.Id))
            .ToValueMap(one => one.Id, one => before.GetValueOrDefault(one.Id) == one ? before[one.Id] : one);
        _states.Keys.Except(endpoints.Keys).ToList().ForEach(id => _states.Remove(id));
        foreach (var watch in _watches.Values.Where(one => before.GetValueOrDefault(one.Id) != one))
        {
            var known = _states.GetValueOrDefault(watch.Id) ?? new(CheckStreak.None, null, HasFailedAlone: false);
            _states[watch.Id] = known with { Streak = CheckStreak.None, Failures = 0 };
            Run(watch);
        }

        foreach (var (id, endpoint) in endpoints)
        {
            if (_states.GetValueOrDefault(id)?.Result?.Reached != endpoint.Target
                && RemoteCheckRules.OfDirector(view.Cib, view.Self, endpoint) is { } own)
            {
                _states[id] = new RemoteState(CheckStreak.None, own, HasFailedAlone: false);
            }
        }

        if (_states.Where(one => one.Value.Result is not null).ToValueMap(one => one.Key, one => one.Value.Result!)
            is { IsEmpty: false } results)
        {
            _publisher.Publish(view, results, Context.Now);
        }
    }

    private void Run(Watch watch)
    {
        var now = Context.Now;
        Context.Run(
            () => ports.Probes!.Check(watch.Endpoint.Resource, watch.Endpoint.Check, isRemote: true),
            result => new Checked(watch, result, now),
            fault => new Checked(watch, new ProbeResult(fault.Message) { IsNotRun = true }, now));
    }

    private void OnChecked(Watch watch, ProbeResult result, TimeSpan took)
    {
        var (state, view) = (_states[watch.Id], _view!);
        _states[watch.Id] = state = RemoteCheckRules.Conclude(
            state.After(result), view.Cib, view.Self, watch.Endpoint, watch.Run);
        if (RemoteChecks.Report.Of(view.Cib.Status.Find(view.Self))?.GetValueOrDefault(watch.Id) != state.Result)
        {
            UpdateSoon();
        }

        Timers.After(watch.Id, watch, CheckRules.PauseAfter(watch.Endpoint.Check, result, took));
    }

    private sealed record Watch(ServiceEndpoint Endpoint, string Run)
    {
        public string Id => Endpoint.Key;
    }

    private sealed record Checked(Watch Watch, ProbeResult Result, TimeSpan BeganAt);

    private sealed record UpdateDue;
}
