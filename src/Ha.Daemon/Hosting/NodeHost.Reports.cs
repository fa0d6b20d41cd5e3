using Akka.Actor;
using Ha.Actors.Reports;
using Ha.Daemon.Api;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Web;
using Ha.Engine;
using Ha.Health.Records;
using Ha.Health.Sources;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Lists the facts of this host that <see cref="ReportActor"/> publishes.</summary>
internal sealed partial class NodeHost
{
    // For the facts that change without a commit.
    private static readonly TimeSpan s_reportInterval = TimeSpan.FromSeconds(10);

    private static readonly ResourceCache<bool> s_hasStorage =
        new(configuration => ChangeInspection.StorageOf(configuration).Any());

    private void OnReportsChanged() => _node?.Tell(new ReportsChanged());

    private List<ReportSource> ReportSources() =>
    [
        .. NodeBuild.Sources(NodeBuild.Version),
        HostSources.Disk(_settings.StateDirectory, () => Task.Run(() => FreeBytes(_settings.StateDirectory))),
        HostSources.Links,
        HostSources.PacketLoss,
        .. _link is EmbeddedLink engine ? [BlockedPorts.Source(engine.Accepts)] : (ReportSource[])[],
        new ReportSource.Known(
            AttributeKeys.FailingAlerts.Name, view => _deliveries.Failing(view.Cib.Configuration.Alerts) is [_, ..] ids
                ? AttributeKeys.FailingAlerts.Format(ids) : null),
        new ReportSource.Known(WebRecords.UrlAttribute, _ => _webUrl),
        new ReportSource.Known(AttributeKeys.WatchdogDriver.Name, view =>
            WatchdogPromise.IsUsable(view.Cib.Configuration) && !Witnesses.Contains(view.Cib.Configuration, view.Self)
                ? _watchdog?.Feeder.Driver.Name : null),
        RotationSource() with { Interval = s_reportInterval },
        ClockSource() with { Interval = s_reportInterval },
        PacemakerSource() with { Interval = PacemakerCheck.Interval },
        CertificateSource() with { Interval = CertificateWatch.Interval },
        TakeoverSource(),
        ListenerSource(),
        StorageSource(),
    ];

    private void OnListenerChanged(bool isWarning, string text)
    {
        LogInfoOrWarning(isWarning, text);
        OnReportsChanged();
    }

    // A server that listens on a virtual IP is meant to run only on the node that has it.
    private ReportSource.Known ListenerSource() => new(AttributeKeys.Listeners.Name, view => string.Join(
        "; ", from listener in (Listener?[])[_metrics?.Listener, _health, _webUi]
              where listener is { Problem: not null } && !(listener.LacksAddress
                  && VirtualAddresses.HoldersOf(view.Cib.Configuration, listener.Address.Address).Any())
              select listener.Problem) is [_, ..] text ? text : null);

    // A danger is looked at more often, so that its condition ends soon after the repair.
    private static ReportSource.Observed StorageSource() => new(
        AttributeKeys.UnsafeStorage.Name,
        view => Task.Run(() => ChangeInspection.DangerToStorage(view.Cib.Configuration, view.Self)))
    {
        IsNeeded = view => !Witnesses.Contains(view.Cib.Configuration, view.Self)
            && (ReportRules.Has(view, AttributeKeys.UnsafeStorage)
                || s_hasStorage.Of(view.Cib.Configuration)),
        Interval = TimeSpan.FromMinutes(5),
        PauseAfter = danger => danger is null ? null : s_reportInterval,
    };

    private ReportSource.Known RotationSource() =>
        new(AttributeKeys.KeyRotation.Name, _ => _link is EmbeddedLink { IsRotationUnfinished: true } ? "true" : null);

    private ReportSource.Known ClockSource() => new(ClockConditions.Attribute, view =>
    {
        var now = _system.Scheduler.Now;
        var offset = now.ToUnixTimeSeconds() - view.Seconds(_system.Scheduler.MonotonicClock, now);
        return ClockConditions.ReportOf(view.Cib, view.Self, offset);
    });

    private ReportSource.Observed PacemakerSource() => new(AttributeKeys.Pacemaker.Name, _ => Task.Run(() =>
        PacemakerCheck.Competes(_settings.IsEmbedded, new HostReader()) ? PacemakerFiles.PathOf("crm_attribute") : null));

    private ReportSource.Observed CertificateSource()
    {
        var watch = new Lazy<CertificateWatch>(
            () => new(new WebCertificate(_settings, TimeProvider.System), TimeProvider.System, Warn));
        var isUsed = _settings.Page.Listen is not null || _settings.Metrics is { Listen: not null, IsEncrypted: true };
        return new(AttributeKeys.Certificate.Name, _ => Task.Run(() => watch.Value.Check())) { IsNeeded = _ => isUsed };
    }

    private ReportSource.Known TakeoverSource()
    {
        var isTakenOver = !_settings.IsEmbedded
            && File.Exists(PacemakerFiles.TakeoverRecordIn(_settings.StateDirectory));
        return new(AttributeKeys.Takeover.Name, view => isTakenOver && view.Cib.Revision == 0 ? "true" : null);
    }

    // Root may also use the blocks that the file system reserves.
    private static long FreeBytes(string directory) => Environment.IsPrivilegedProcess
        ? new DriveInfo(directory).TotalFreeSpace : new DriveInfo(directory).AvailableFreeSpace;
}
