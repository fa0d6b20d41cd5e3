using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Simulation.Faults;

namespace Ha.Simulation.Invariants;

/// <summary>Checks that the status is true (R1) and that every outage is alerted (R2), with the production code that
/// decides both.</summary>
/// <remarks>It sets no timers, because they would change the runs of all seeds. It samples the world whenever
/// something happens, and judges the period since the previous sample.</remarks>
public sealed class ReportingChecker(SimulatedCluster cluster) : Checker(cluster)
{
    // Covers failure detection, a fencing attempt and a monitor's timeout.
    private static readonly TimeSpan s_detection = TimeSpan.FromSeconds(150);
    private static readonly TimeSpan s_sampleInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Service> _services = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TimeSpan> _viewSince = new(StringComparer.Ordinal);
    private Configuration _configuration = Configuration.Empty;
    private long _index;
    private TimeSpan _limit;
    private TimeSpan _sampledAt;
    private TimeSpan _faultAt;

    /// <summary>The time at which a node last sent an alert.</summary>
    public TimeSpan LastAlertAt { get; private set; } = TimeSpan.MinValue;

    /// <inheritdoc/>
    public override void ViewChanged(SimulatedHost host, ReplicaView? before, ReplicaEvent.StateChanged moved)
    {
        _viewSince[host.Name] = Now;
        if (moved.View.CommitIndex > _index)
        {
            _index = moved.View.CommitIndex;
            Follow(moved.View.Cib.Configuration);
        }

        // Only the coordinator sends the alerts for committed changes.
        if (before is not null && moved.View.IsCoordinator && moved.Changes.Any(committed =>
            committed.Refusal.Length == 0 && AlertChecks.Of(committed.Change, before.Cib.Status, moved.View.Cib.Status)
                .Any(alert => alert.Kind != "attribute")))
        {
            LastAlertAt = Now;
        }
    }

    /// <inheritdoc/>
    public override void Observed(SimulatedHost host, LocalEvent observed)
    {
        if (host.View is { } view && OutageEvents.Of(observed, view).Alert is not null)
        {
            LastAlertAt = Now;
        }
    }

    /// <inheritdoc/>
    public override void ResourceStarted(SimulatedHost host, string resource) => Sample();

    /// <inheritdoc/>
    public override void AgentEnds(SimulatedHost host, AgentRequest request, AgentResult result) => SampleIfDue();

    /// <inheritdoc/>
    public override void FencingBegins(SimulatedHost by, FenceRequest request) => SampleIfDue();

    /// <inheritdoc/>
    public override void FaultInjected(Fault fault)
    {
        _faultAt = Now;
        Sample();
    }

    /// <inheritdoc/>
    public override void AtEnd() => Sample();

    // Virtual routers are left out, because the world tracks them separately.
    private void Follow(Configuration configuration)
    {
        if (ReferenceEquals(configuration, _configuration))
        {
            return;
        }

        _configuration = configuration;
        var primitives = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Where(primitive => primitive.Agent is { IsFencing: false, Type: not "virtual-router" }).ToList();
        _limit = s_detection + Cluster.Knobs.Echo.Interval + Cluster.Knobs.Echo.Timeout + primitives
            .SelectMany(primitive => primitive.Operations).Select(operation => operation.Interval)
            .Append(DefaultMonitors.Interval).Max();
        primitives.ForEach(primitive => _services.TryAdd(primitive.Id, new Service()));
        _services.Keys.Except(primitives.Select(primitive => primitive.Id)).ToList().ForEach(
            id => _services.Remove(id));
    }

    private void SampleIfDue()
    {
        if (Now - _sampledAt >= s_sampleInterval)
        {
            Sample();
        }
    }

    private void Sample()
    {
        _sampledAt = Now;
        List<(SimulatedHost, int)>? members = null;
        foreach (var (id, service) in _services)
        {
            if (Cluster.World.CountOf(id) > 0)
            {
                members ??= [.. Cluster.Hosts.Where(host => host.View is { IsActive: true })
                    .Select(host => (host, host.Incarnation))];
                (service.RunningAt, service.DownSince, service.Members) = (Now, null, members);
                continue;
            }

            // Nothing is monitored in maintenance mode, and the status reports that mode.
            if (Cluster.Hosts.Any(
                host => host.View is { } view && MaintenanceRules.IsUnmanaged(view.Cib, id, host.Name)))
            {
                (service.DownSince, service.Members) = (Now, []);
            }

            if (Now - (service.DownSince ??= Now) > _limit)
            {
                CheckStatus(id, service);
                CheckAlert(id, service);
            }
        }
    }

    private void CheckStatus(string id, Service service)
    {
        if (Now - _faultAt <= _limit || Now - service.CheckedAt <= s_detection)
        {
            return;
        }

        service.CheckedAt = Now;
        foreach (var host in Cluster.Hosts)
        {
            if (host is not { Daemon.IsPaused: false, View: { } view } || Now - host.InterruptedAt <= _limit
                || Now - _viewSince[host.Name] <= _limit)
            {
                continue;
            }

            var plan = PolicyEngine.Plan(view.Cib, host.Seconds);
            if (plan.Resources.Any(resource => resource.Id == id && resource.IsWanted)
                && StatusView.Of(view, plan, host.Seconds).State == "HEALTHY")
            {
                Violate("R1", $"{host.Name} reports HEALTHY, but {id} has not run since {service.DownSince}");
            }
        }
    }

    private void CheckAlert(string id, Service service)
    {
        // The alert for the cause, such as a lost node, can precede the stop.
        if (LastAlertAt < service.RunningAt - s_detection && service.Members.Exists(member =>
            member.Host is { Daemon.IsPaused: false } && member.Host.Incarnation == member.Incarnation
            && Now - member.Host.InterruptedAt > _limit))
        {
            Violate("R2", $"{id} has not run since {service.DownSince}, and no node has sent an alert");
        }
    }

    private sealed class Service
    {
        public TimeSpan RunningAt { get; set; }

        public TimeSpan? DownSince { get; set; }

        public TimeSpan CheckedAt { get; set; }

        /// <summary>The daemons that were in an epoch when the service last ran.</summary>
        public List<(SimulatedHost Host, int Incarnation)> Members { get; set; } = [];
    }
}
