using Ha.Api.Views;
using Ha.Policy;

namespace Ha.Simulation.Invariants;

/// <summary>Checks that the status is true (R1) and that every outage is alerted (R2), for one incident at a time.
/// <see cref="ReportingWitness"/> must allow for any number of overlapping faults, so its time limit is much
/// longer.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="noticeTime">The time within which every running daemon must have noticed an outage.</param>
internal sealed class OutageCheck(SimulatedCluster cluster, TimeSpan noticeTime)
{
    // Computing a status needs a plan, which is expensive.
    private static readonly TimeSpan s_statusInterval = TimeSpan.FromSeconds(5);

    private readonly ReportingWitness _reporting = cluster.Witnesses.OfType<ReportingWitness>().Single();
    private TimeSpan? _incidentAt;
    private TimeSpan? _downSince;
    private TimeSpan _checkedAt;
    private bool _hadOutage;

    private TimeSpan Now => cluster.Scheduler.Now;

    public void BeginIncident() => (_incidentAt, _hadOutage) = (Now, false);

    public void EndIncident() => CheckAlert();

    /// <summary>Records whether all wanted resources run in the simulated world.</summary>
    public void Sample(bool isServed)
    {
        _downSince = isServed || _incidentAt is null ? null : _downSince ?? Now;
        _hadOutage |= _downSince is not null;
        if (_downSince is not { } since || Now - since <= noticeTime || Now - _checkedAt < s_statusInterval)
        {
            return;
        }

        _checkedAt = Now;
        CheckAlert();
        foreach (var host in cluster.Hosts)
        {
            if (host.View is { } view
                && StatusView.Of(view, PolicyEngine.Plan(view.Cib, host.Seconds), host.Seconds).State == "HEALTHY")
            {
                cluster.Violate($"R1: {host.Name} reports HEALTHY, but a resource has not run since {since}");
            }
        }
    }

    private void CheckAlert()
    {
        if (_hadOutage && _reporting.LastAlertAt < _incidentAt)
        {
            cluster.Violate($"R2: no node has sent an alert for the outage that began at {_incidentAt}");
        }
    }
}
