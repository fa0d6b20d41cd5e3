using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health;

/// <summary>The external dependencies of a <see cref="ConditionActor"/>.</summary>
/// <param name="Incarnation">Identifies this run of the daemon.</param>
/// <param name="Observe">Plans for a view at a cluster time. That can be slow, so it runs outside the actor.</param>
/// <param name="HasLostQuorum">Returns true if the gap since this node's last epoch is unusually long.</param>
/// <param name="ReportLocally">Sends the event and the alert of a node without quorum.</param>
internal sealed record ConditionPorts(
    string Incarnation, Func<ReplicaView, long, Task<HealthInput>> Observe, Func<bool> HasLostQuorum,
    Action<ConditionChange> ReportLocally)
{
    /// <summary>What the previous daemon has reported by itself, and could not end.</summary>
    public IReadOnlyList<ConditionRecord> Inherited { get; init; } = [];
}

/// <summary>Reports the beginning and the end of each lasting condition, as <see cref="ConditionMachine"/> decides. It
/// works on the coordinator, on a node without quorum, and on one that still follows an outage from that
/// time.</summary>
internal sealed class ConditionActor(IActorRef node, ConditionPorts ports) : UntypedActor, IWithTimers
{
    // Explaining a plan takes a bounded share of a CPU, and never runs at the start of a failover.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_pausePerResource = TimeSpan.FromMilliseconds(10);

    // Some conditions end without a commit.
    private static readonly TimeSpan s_idlePause = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<ConditionRecord> _reportedLocally = [.. ports.Inherited];

    private FirstStarts _firstStarts = FirstStarts.None;
    private (ValueList<ConditionRecord> Records, int DiscardedLogs) _recordedAlone;
    private ValueMap<Sighting> _sightings;
    private ValueMap<Sighting> _localSightings;
    private ReplicaView? _view;

    // True from the moment at which a check is due soon until its result has arrived.
    private bool _isChecking;
    private int _proposals;
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsRecording => _view is { IsCoordinator: true };

    private bool IsResponsible => _view is { IsActive: false } || IsRecording || _reportedLocally.Count > 0;

    public static Props PropsOf(IActorRef node, ConditionPorts ports) =>
        Props.Create(() => new ConditionActor(node, ports));

    /// <inheritdoc/>
    protected override void PreStart() => node.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                OnStateChanged(changed.View);
                break;
            case CheckDue:
                Check(_view!);
                break;
            case Checked result:
                _isChecking = false;
                OnChecked(result.Input, result.Present);
                break;
            case CheckFailed failed:
                _log.Error($"Internal error: the cluster's problems could not be determined, so no alerts about them are sent. Please report this bug, with the output of 'ha report'. Cause: {failed.Error}");
                Timers.After("check", new CheckDue(), s_idlePause);
                break;
            case ChangeAnswer:
                _proposals--;
                CheckSoon();
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnStateChanged(ReplicaView view)
    {
        if (_view is { IsCoordinator: true, Cib: var before })
        {
            _firstStarts = _firstStarts.After(before, view.Cib);
        }

        _view = view;
        if (view.IsActive && _reportedLocally.Count > 0)
        {
            // Quorum alone does not end an outage.
            var over = _reportedLocally.FindAll(record => !Incidents.IsServiceOutage(record.Code));
            ReportLocally(over.ConvertAll(record => new ConditionChange(record, IsOver: true)));
        }

        if (view.IsActive)
        {
            EndDiscarded(view);
        }

        CheckSoon();
    }

    // No coordinator ends the alerts whose records were in a log that this node has given up after a split.
    private void EndDiscarded(ReplicaView view)
    {
        var (records, discardedLogs) = _recordedAlone;
        var current = view.AssumedOff is null ? [] : ConditionRecord.AllOf(view.Cib.Configuration);
        _recordedAlone = (current, view.DiscardedLogs);
        if (view.DiscardedLogs != discardedLogs)
        {
            records.ExceptBy(ConditionRecord.AllOf(view.Cib.Configuration).Select(one => one.Key), one => one.Key)
                .ToList().ForEach(record => ports.ReportLocally(new ConditionChange(record, IsOver: true)));
        }
    }

    private void CheckSoon()
    {
        if (!_isChecking && IsResponsible)
        {
            _isChecking = true;
            Timers.After(
                "check", new CheckDue(), s_pause + (s_pausePerResource * _view!.Cib.Configuration.Resources.Count));
        }
    }

    private void Check(ReplicaView view)
    {
        _isChecking = IsResponsible && (view.IsActive || ports.HasLostQuorum());
        if (!_isChecking)
        {
            _sightings = _localSightings = default;
            CheckSoon();
            return;
        }

        var now = view.Seconds(Context.Now, Context.WallClock);
        Context.Run(
            () => Evaluate(ports.Observe(view, now)), result => result, fault => new CheckFailed(fault.Message));

        static async Task<Checked> Evaluate(Task<HealthInput> observing)
        {
            var input = await observing;
            return new Checked(input, Conditions.Of(input));
        }
    }

    private void OnChecked(HealthInput input, IReadOnlyList<Condition> present)
    {
        var view = _view!;
        var configuration = view.Cib.Configuration;
        var recorded = ConditionRecord.AllOf(configuration);
        if (input.Cib.Revision == view.Cib.Revision)
        {
            _firstStarts = _firstStarts.StillDown(present);
        }

        present = _firstStarts.Delay(present);
        if (view.IsActive ? input.View.Epoch == view.Epoch : !input.View.IsActive)
        {
            (_localSightings, var local) = view.IsActive && _reportedLocally.Count == 0 ? (default, [])
                : ConditionMachine.Step(_localSightings, present, _reportedLocally, input.Now, configuration, recorded);

            // A daemon that has been in no epoch knows nothing about the resources.
            local.RemoveAll(change => change.IsOver && !view.IsActive && !input.Local.WasActive
                && Incidents.IsServiceOutage(change.Record.Code));
            ReportLocally(local.FindAll(change =>
                !view.IsActive || _reportedLocally.Exists(one => one.Key == change.Record.Key)));

            (_sightings, var changes) = !IsRecording ? (default, [])
                : ConditionMachine.Step(_sightings, present, recorded, input.Now, configuration, _reportedLocally);
            if (IsRecording && _proposals == 0 && view.Epoch is EpochState.Active epoch)
            {
                Propose(ConditionMachine.Entries(changes, configuration), epoch);
            }
        }

        // Without an epoch, this node's own stops and failures change no view.
        Timers.After("check", new CheckDue(), s_idlePause);
        if (!view.IsActive || !ReferenceEquals(view, input.View) || ConditionMachine.IsWaiting(_sightings, input.Now)
            || ConditionMachine.IsWaiting(_localSightings, input.Now))
        {
            CheckSoon();
        }
    }

    private void Propose(List<CibChange.SetProperty> entries, EpochState.Active epoch)
    {
        foreach (var entry in entries)
        {
            _proposals++;
            node.Tell(new ReplicaMessage.Propose(
                $"{ports.Incarnation}-k{_requests++}", _view!.Self, entry, _view.Scaled(s_deadline))
            {
                OnlyInEpoch = epoch.Number,
            });
        }
    }

    private void ReportLocally(List<ConditionChange> changes)
    {
        foreach (var change in changes)
        {
            _reportedLocally.RemoveAll(one => one.Key == change.Record.Key);
            _reportedLocally.AddRange(change.IsOver ? [] : [change.Record]);
            ports.ReportLocally(ConditionMachine.ObservedBy(_view!.Self, change));
        }
    }

    private sealed record CheckDue;

    private sealed record Checked(HealthInput Input, IReadOnlyList<Condition> Present);

    private sealed record CheckFailed(string Error);
}
