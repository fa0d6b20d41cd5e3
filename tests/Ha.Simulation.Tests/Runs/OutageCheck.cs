using Ha.Api.Views;
using Ha.Health;
using Ha.Health.Sources;
using Ha.InformationBase.Readiness;
using Ha.Policy;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests.Runs;

/// <summary>Checks that the status is true (R1) and that every outage is alerted (R2), for one incident at a time.
/// <see cref="ReportingChecker"/> must allow for any number of overlapping faults, so its time limit is much
/// longer.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="noticeTime">The time within which every running daemon must have noticed an outage.</param>
internal sealed class OutageCheck(SimulatedCluster cluster, TimeSpan noticeTime)
{
    // Computing a status needs a plan, which is expensive.
    private static readonly TimeSpan s_statusInterval = TimeSpan.FromSeconds(5);

    // A node without quorum first waits for a quick failover, and each check follows a pause.
    private static readonly TimeSpan s_alertDelay = TimeSpan.FromSeconds(ConditionMachine.OutageDelaySeconds + 5);

    private readonly ReportingChecker _reporting = cluster.Checkers.OfType<ReportingChecker>().Single();
    private readonly Dictionary<string, (TimeSpan Since, bool IsPaged)> _outages = new(StringComparer.Ordinal);
    private TimeSpan? _incidentAt;
    private TimeSpan? _downSince;
    private TimeSpan _checkedAt;
    private bool _hadOutage;

    private TimeSpan Now => cluster.Scheduler.Now;

    public void BeginIncident() => (_incidentAt, _hadOutage) = (Now, false);

    public void EndIncident() => CheckAlert();

    /// <summary>Records which wanted resources run nowhere in the simulated world.</summary>
    public void Sample(List<string> down)
    {
        var isServed = down.Count == 0;
        CheckPager(_incidentAt is null ? [] : down);
        _downSince = isServed || _incidentAt is null ? null : _downSince ?? Now;
        _hadOutage |= _downSince is not null;
        if (_downSince is not { } since || Now - since <= noticeTime || Now - _checkedAt < s_statusInterval)
        {
            return;
        }

        cluster.Evaluated("R1");
        _checkedAt = Now;
        CheckAlert();
        foreach (var host in cluster.Hosts)
        {
            if (host.View is { } view
                && StatusView.Of(view, PolicyEngine.Plan(view.Cib, host.Seconds), host.Seconds, host.Local)
                    .State == "HEALTHY")
            {
                cluster.Violate($"R1: {host.Name} reports HEALTHY, but a resource has not run since {since}");
            }
        }
    }

    // Each lasting outage needs an alert about its service. Without quorum, nodes can only say that they do not know.
    private void CheckPager(List<string> down)
    {
        var hasQuorum = cluster.Hosts.Any(host => host.View is { IsActive: true });
        _outages.Keys.Except(down).ToList().ForEach(id => _outages.Remove(id));
        foreach (var id in down)
        {
            var (since, isPaged) = _outages.GetValueOrDefault(id, (Now, false));
            isPaged |= cluster.Pager!.Open.Any(alert =>
                (alert.Code == ResourceConditions.Down.Code && IsSameService(alert.Subject, id))
                    || (!hasQuorum && alert.Code == QuorumConditions.NoQuorum.Code));
            _outages[id] = (since, isPaged);
            var isDue = Now - since > noticeTime + s_alertDelay;
            cluster.Evaluated("R2", isDue && hasQuorum);
            if (isDue && !isPaged)
            {
                cluster.Violate($"R2: {id} has not run since {since}, and no alert says that it is down");
            }
        }
    }

    private bool IsSameService(string one, string other) => one == other || cluster.Hosts.Any(host =>
        host.View is { } view && ServiceSet.Of(view.Cib.Configuration, one)?.Needs.Contains(other) is true);

    private void CheckAlert()
    {
        if (_hadOutage && _reporting.LastAlertAt < _incidentAt)
        {
            cluster.Violate($"R2: no node has sent an alert for the outage that began at {_incidentAt}");
        }
    }
}
