using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api.Procedures;
using Ha.Engine;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Node.Alerts;
using Ha.Node.Commands;
using Ha.Node.Events;
using Ha.Node.Takeover;
using Ha.Node.Web;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Node.Hosting;

/// <summary>Connects what the node observes outside the log to its status, events, alerts and metrics, and
/// announces its build to the other nodes.</summary>
internal sealed partial class NodeHost
{
    private readonly LocalEventLog _localEvents;
    private readonly StateTimes _stateTimes;
    private readonly FailureTrackingReceiver _deliveries;
    private readonly QuietLogTimer _quietLog;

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
        HostService.Stop)));

    private void StartReportingConditions() => _system.ActorOf(ConditionActor.PropsOf(_node, new ConditionPorts(
        _incarnation, Observe, cib => FeatureLevels.Of(cib) >= FeatureLevels.Conditions,
        () => _localEvents.Facts.HasLostQuorum,
        change =>
        {
            _localEvents.Add(change);
            SignalChange();
        })));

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

    private void AnnounceBuild()
    {
        if (NextAnnouncement() is { } change
            && !Interlocked.Exchange(ref _isPublishingVersion, true))
        {
            _ = PublishVersion(change);
        }
    }

    private async Task PublishVersion(CibChange change)
    {
        var outcome = await Propose(change, _settings.Name, s_statusTimeout, CancellationToken.None);
        Volatile.Write(ref _isPublishingVersion, false);
        if (outcome is ChangeOutcome.Ok && NextAnnouncement() != change)
        {
            AnnounceBuild();
        }
    }

    private CibChange? NextAnnouncement() => NodeBuild.NextAnnouncement(View, _version) ?? NodeBuild.Pending(
        View, FailingAlerts.Attribute, FailingAlerts.TextOf(_deliveries.Failing(View.Cib.Configuration.Alerts)))
        ?? NodeBuild.Pending(View, NodeConditions.PacemakerAttribute, _pacemakerTool)
        ?? NodeBuild.Pending(View, NodeConditions.CertificateAttribute, _certificateProblem)
        ?? NodeBuild.Pending(
            View, NodeKeyRules.RotationAttribute, _link is EmbeddedLink { IsRotationUnfinished: true } ? "true" : null)
        ?? NodeBuild.Pending(View, WebRecords.UrlAttribute, _webUrl)
        ?? NodeBuild.Pending(View, ClockConditions.Attribute, ClockConditions.ReportOf(
            View.Cib, _settings.Name, _system.Scheduler.Now.ToUnixTimeSeconds() - ClusterSeconds))
        ?? NodeBuild.Pending(
            View, NodeConditions.TakeoverAttribute, _isTakenOver && View.Cib.Revision == 0 ? "true" : null);

    private async Task WatchCertificate()
    {
        if (_settings.Page.Listen is null && _settings.Metrics is not { Listen: not null, IsEncrypted: true })
        {
            return;
        }

        var watch = new CertificateWatch(new WebCertificate(_settings, TimeProvider.System), TimeProvider.System, Warn);
        using var timer = new PeriodicTimer(CertificateWatch.Interval, TimeProvider.System);
        do
        {
            _certificateProblem = watch.Check();
            AnnounceBuild();
        }
        while (await timer.WaitForNextTickAsync() && !End.IsCompleted);
    }

    // The announcement after each check also reports a jump of this host's clock, and an unfinished key rotation.
    private async Task WatchForPacemaker()
    {
        _isTakenOver = !_settings.IsEmbedded && File.Exists(HandoverRecord.PathIn(_settings.StateDirectory));
        using var timer = new PeriodicTimer(PacemakerCheck.Interval, TimeProvider.System);
        do
        {
            _pacemakerTool = PacemakerCheck.Competes(_settings.IsEmbedded, new HostReader())
                ? PacemakerTools.PathOf("crm_attribute") : null;
            AnnounceBuild();
        }
        while (await timer.WaitForNextTickAsync() && !End.IsCompleted);
    }
}
