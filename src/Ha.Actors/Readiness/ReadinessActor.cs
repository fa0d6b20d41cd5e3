using Akka.Actor;
using Ha.Actors.Coordination;
using Ha.Actors.Execution;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.Actors.Runtime;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Readiness;

namespace Ha.Actors.Readiness;

/// <summary>Observes a primitive's readiness now, because it may have changed.</summary>
/// <param name="Resource">The primitive's ID.</param>
/// <param name="Proposed">Called once the result has been proposed for the log. It must not block.</param>
public sealed record ObserveNow(string Resource, Action? Proposed = null);

/// <summary>Publishes whether this node could run each resource, as <see cref="ReadinessMachine"/> decides.</summary>
public sealed partial class ReadinessActor(IActorRef replica, IActorRef executor, NodePorts ports)
    : UntypedActor, IWithTimers
{
    // Bounds the threads and the load on systemd.
    private const int MaxObservations = 8;

    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private readonly ReportPublisher<ResourceReadiness> _publisher =
        new(replica, ResourceReadiness.Report, $"{ports.Config.Incarnation}-ready");

    private readonly Dictionary<string, ReadinessState> _states = new(StringComparer.Ordinal);
    private readonly HashSet<string> _observing = new(StringComparer.Ordinal);

    // The primitives to observe, each with the callbacks that wait for the result.
    private readonly SortedDictionary<string, Action?> _due = new(StringComparer.Ordinal);
    private ValueMap<Primitive> _primitives;
    private ReplicaView? _view;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart()
    {
        replica.Tell(new ReplicaMessage.Subscribe());
        Timers.After("tick", new Tick(), Observation.ShortInterval);
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                Follow(changed);
                if (changed.Changes.Any(one => one.Change
                    is CibChange.RecordResult { Entry.Operation: OperationName.Start }))
                {
                    ProbeForCopies();
                }

                break;
            case ObserveNow request:
                _due[request.Resource] = _due.GetValueOrDefault(request.Resource) + request.Proposed;
                break;
            case Tick:
                Request(_states.Keys.Where(id => _states[id].DueAt <= Context.Now + (Observation.ShortInterval / 2)));
                Publish();
                ProbeForCopies();
                Timers.After("tick", new Tick(), Observation.ShortInterval);
                break;
            case Observed observed:
                OnObserved(observed);
                break;
            case CopyCallEnded ended:
                OnCopyCall(ended);
                break;
            case ChangeAnswer or ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }

        _due.Keys.Where(id => !_observing.Contains(id)).Take(MaxObservations - _observing.Count).ToList()
            .ForEach(Begin);
    }

    private void Request(IEnumerable<string> ids) => ids.ToList().ForEach(id => _due.TryAdd(id, null));

    private void Follow(ReplicaEvent.StateChanged changed)
    {
        var (before, configuration) = (_view, changed.View.Cib.Configuration);
        _view = changed.View;
        if (before?.Cib.Revision != _view.Cib.Revision || before.Epoch != _view.Epoch)
        {
            _primitives = (Witnesses.Contains(configuration, _view.Self) ? [] : ServiceSet.AllOf(configuration))
                .SelectMany(set => set.Members).ToValueMap(one => one.Id, one => one);
            _states.Keys.Except(_primitives.Keys).ToList().ForEach(id => _states.Remove(id));
            Request(_primitives.Keys.Where(
                id => _states.TryAdd(id, new()) || before?.Cib.Revision != _view.Cib.Revision));
        }

        foreach (var committed in changed.Changes.Where(one => one.Refusal.Length == 0))
        {
            switch (committed.Change)
            {
                case CibChange.Cleanup cleanup when (cleanup.Node ?? _view.Self) == _view.Self:
                    Forget(cleanup.ResourceId is { } id ? ServiceSet.Of(configuration, id)?.Needs
                        ?? [] : _primitives.Keys);
                    break;
                case CibChange.SetAttribute set
                    when set.Name == AttributeKeys.RemoteChecks.Name || set.Name == AttributeKeys.HolderFindings.Name:
                    Request(ServiceEndpoint.AllOf(configuration).Values.Select(one => one.AddressResource));
                    break;
                case CibChange.SetAttribute set
                    when set.Name == ResourceReadiness.Report.Name && set.Node != _view.Self:
                    AnnounceAfterCopies(_view.Cib.Status.Find(set.Node));
                    break;
                case CibChange.ReportNode report when report.Node == _view.Self:
                    Publish();
                    break;
            }
        }
    }

    // With a cleanup, the administrator states that the node has been repaired.
    private void Forget(IEnumerable<string> ids)
    {
        foreach (var id in ids.Where(_states.ContainsKey))
        {
            _states[id] = _states[id] with { Unreachable = null, Damping = default };
            _due.TryAdd(id, null);
        }
    }

    private void Begin(string id)
    {
        _due.Remove(id, out var proposed);
        if (_primitives.GetValueOrDefault(id) is not { } primitive)
        {
            proposed?.Invoke();
            return;
        }

        _observing.Add(id);
        var (view, probes) = (_view!, ports.Probes!);
        Context.Run(
            Observe, result => result,
            fault => new Observed(id, new Observation(ResourceReadiness.Unknown(fault.Message)), null, proposed));

        // If this node's own check fails too, the service has failed, and the monitor reports that.
        async Task<Observed> Observe()
        {
            var (endpoint, reason) = ReachRules.FailureOn(view.Cib, view.Self, id);
            var worksHere = endpoint is not null && view.IsActive
                && (endpoint.IsBalancer
                    || (await probes.Check(endpoint.Resource, endpoint.Check, isRemote: false)).IsGood);
            var failure = worksHere ? $"{endpoint!.Resource} ran there, but was unreachable {reason}" : null;
            return new Observed(id, await probes.Observe(primitive, view.Cib.Configuration), failure, proposed);
        }
    }

    private void OnObserved(Observed observed)
    {
        var (id, view) = (observed.Resource, _view!);
        _observing.Remove(id);
        if (_primitives.GetValueOrDefault(id) is { } primitive)
        {
            var input = new ReadinessInput(view.Cib, view.Self, primitive, observed.Found, observed.Unreachable);
            (_states[id], var effect) = ReadinessMachine.Step(_states[id], WithCopyProbes(input), Context.Now);
            CarryOut(effect, primitive, view);
        }

        if (observed.Proposed is not null || _observing.Count + _due.Count == 0)
        {
            Publish();
            observed.Proposed?.Invoke();
        }
    }

    private void CarryOut(ReadinessEffect? effect, Primitive primitive, ReplicaView view)
    {
        switch (effect)
        {
            case ReadinessEffect.StopCopy:
                executor.Tell(new ExecutorMessage.CallForCopy(primitive, OperationName.Stop));
                break;
            case ReadinessEffect.CleanUp:
                Propose(new CibChange.Cleanup(primitive.Id, view.Self, $"{view.Self} may have been repaired"));
                break;
            case ReadinessEffect.Return back:
                Propose(MoveRules.Return(
                    view.Cib, primitive.Id, back.Node, view.Seconds(Context.Now, Context.WallClock)));
                break;
        }

        void Propose(CibChange change) => replica.Tell(new ReplicaMessage.Propose(
            $"{ports.Config.Incarnation}-repair{_requests++}", view.Self, change, s_deadline));
    }

    // A report omits the primitives that are simply ready, so it must wait for the first observation of each.
    private void Publish()
    {
        if (_states.Count > 0 && _states.Values.All(state => state.Entry is not null))
        {
            var entries = _states.Where(one => one.Value.Entry != ResourceReadiness.Ready);
            _publisher.Publish(_view!, entries.ToValueMap(one => one.Key, one => one.Value.Entry!), Context.Now);
        }
    }

    private sealed record Tick;

    private sealed record Observed(string Resource, Observation Found, string? Unreachable, Action? Proposed);
}
