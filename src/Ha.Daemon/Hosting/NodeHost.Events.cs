using Ha.Actors.Replication;
using Ha.Api.Procedures;
using Ha.Daemon.Alerts;
using Ha.Daemon.ClusterTests;
using Ha.Daemon.Events;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Hosts;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Linux;
using Ha.Resources.Workload;

namespace Ha.Daemon.Hosting;

/// <summary>Connects what the node observes outside the log to its status, events, alerts and metrics.</summary>
internal sealed partial class NodeHost
{
    private readonly LocalEventLog _localEvents;
    private readonly StateTimes _stateTimes;
    private readonly FailureTrackingReceiver _deliveries;
    private readonly QuietLogTimer _quietLog;
    private HostTestActions? _testActions;

    /// <summary>The path of the node.conf that the next daemon will read.</summary>
    public required string NodeFilePath { get; init; }

    /// <summary>The node name from the command line, which the next daemon will get too, or null.</summary>
    public string? GivenName { get; init; }

    /// <inheritdoc/>
    public LocalFacts Local => _localEvents.Facts with
    {
        StopsBegun = _localStops.Resources,
        ChangedAt = _stateTimes.ChangedAt,
        IsLogQuiet = _quietLog.IsQuiet,
        Events = () => EventsAfter(0),
    };

    /// <inheritdoc/>
    public long ClusterSeconds => View.Seconds(_system.Scheduler.MonotonicClock, _system.Scheduler.Now);

    /// <inheritdoc/>
    public long HostOffsetSeconds =>
        Api.HostTime.OffsetOf(View, _system.Scheduler.MonotonicClock, _system.Scheduler.Now);

    /// <inheritdoc/>
    public Task<ClusterFile> CheckAgents(ClusterFile file, CancellationToken cancel) =>
        AgentInspection.Of(file, _settings, checksHost: false, cancel);

    /// <inheritdoc/>
    public IReadOnlyList<EventReply> EventsAfter(long after) => _localEvents.After(after) is { Count: > 0 } local
        ? [.. _history.Events.After(after).Concat(local).OrderBy(item => item.Number)]
        : _history.Events.After(after);

    private (AlertDispatcher, LocalEventLog, StateTimes) CreateReporting() => (
        new AlertDispatcher(CreateAlertReplay(), _deliveries, TimeProvider.System, Warn, SaveAlertCursor),
        new LocalEventLog(
            _settings.StateDirectory, () => View, _deliveries,
            change => Propose(change, _settings.Name, s_statusTimeout, CancellationToken.None), TimeProvider.System,
            Warn),
        new StateTimes(_settings.StateDirectory, Warn));

    private Task<HealthInput> Observe(ReplicaView view, long now) =>
        Task.Run(() => new HealthInput(view, _plans.Of(view, now), now, Local));

    private void StartDrivingProcedures() => _system.ActorOf(ProcedureActor.PropsOf(_node, new ProcedurePorts(
        new OwnHost(_incarnation, HostBoot.CurrentName, process => Directory.Exists($"/proc/{process}")), Observe,
        HostService.Stop, action => (_testActions ??= CreateTestActions()).Run(action))));

    private HostTestActions CreateTestActions()
    {
        var secrets = _settings.OpenSecrets();
        var workloads = BuiltInAgents.Catalog.All.Select(agent => agent.Workload).OfType<WorkloadKind>();
        return new(
            new HostInventory(
                _settings, _settings.FenceAgentsWith(secrets), () => View, () => ClusterSeconds, new HostReader()),
            new HostFaults(
                () => View, one => _builtIn.Kill(one.ResourceId) || _cgroups.KillProcesses(one.ResourceId, one.Agent),
                () => _link.RingAddresses, _mark),
            new TestClients(() => View.Cib, workloads, secrets));
    }

    private void StartReportingConditions() => _system.ActorOf(ConditionActor.PropsOf(_node, new ConditionPorts(
        _incarnation, Observe, () => _localEvents.Facts.HasLostQuorum,
        change =>
        {
            _localEvents.Add(change);
            SignalChange();
        })
    {
        Inherited = _localEvents.Inherited,
    }));

    private IReadOnlyList<AlertCounts> AlertTotals() =>
    [
        .. _alerts.Counts.Concat(_localEvents.Counts).GroupBy(counts => counts.Alert)
            .Select(all => all.Aggregate((one, other) => one.Plus(other))),
    ];

    private void OnObserved(LocalEvent observed)
    {
        _localEvents.Add(observed);
        _metrics?.OnObserved(observed);
        SignalChange();
    }
}
