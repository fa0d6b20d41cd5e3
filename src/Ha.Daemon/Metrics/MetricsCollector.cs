using System.Diagnostics;
using Ha.Actors.Replication;
using Ha.Api.Views;
using Ha.Daemon.Alerts;
using Ha.Daemon.Api;
using Ha.Daemon.Events;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.Health.Records;
using Ha.History;
using Ha.InformationBase.Model;
using Ha.Resources.Proxy;

namespace Ha.Daemon.Metrics;

/// <summary>Collects the node's metrics on demand. The Prometheus text is cached for one second, so frequent scrapes
/// cost little.</summary>
internal sealed class MetricsCollector : IAsyncDisposable
{
    /// <summary>The value of the <c>format</c> query parameter that selects the metric names of Pacemaker's
    /// ha_cluster_exporter, so that existing dashboards work.</summary>
    public const string ExporterFormat = "ha_cluster_exporter";

    private static readonly TimeSpan s_cacheLifetime = TimeSpan.FromSeconds(1);

    private readonly INodeGateway _node;
    private readonly PlanCache _plans;
    private readonly TimeProvider _time;
    private readonly RouterReadings _routers;
    private readonly MetricMeter _exporter = new("ha_cluster", ExporterSamples.All);
    private readonly ClusterCounters _tally;
    private readonly CachedText _ownPage;
    private readonly CachedText _exporterPage;
    private readonly SemaphoreSlim _collectLock = new(1, 1);
    private readonly List<IAsyncDisposable> _outputs = [];
    private (long Revision, DateTimeOffset At)? _configured;

    /// <summary>Creates the collector.</summary>
    /// <param name="incarnation">This daemon's incarnation ID.</param>
    /// <param name="node">The node.</param>
    /// <param name="plans">The shared plan cache.</param>
    /// <param name="time">The clock.</param>
    /// <param name="routers">Reads the counters of the local virtual routers.</param>
    public MetricsCollector(
        string incarnation, INodeGateway node, PlanCache plans, TimeProvider time, RouterReadings routers)
    {
        (_node, _plans, _time, _routers) = (node, plans, time, routers);
        _tally = new ClusterCounters(incarnation, Meter.Meter);
        _ownPage = new CachedText(new PrometheusText(Meter, namesCluster: true));
        _exporterPage = new CachedText(new PrometheusText(_exporter, namesCluster: false));
    }

    /// <summary>The meter that exporters subscribe to.</summary>
    public MetricMeter Meter { get; } = new(ClusterMetrics.MeterName, ClusterMetrics.All);

    /// <summary>The cluster name; empty if none is set.</summary>
    public string ClusterName => _node.View.Cib.Configuration.ClusterName;

    /// <summary>Creates a node's collector, or returns null if metrics are disabled.</summary>
    public static MetricsCollector? Of(
        NodeSettings settings, string incarnation, INodeGateway node, PlanCache plans,
        Func<IReadOnlyList<AlertCounts>> alerts) => settings.Metrics.IsOn
            ? new MetricsCollector(incarnation, node, plans, TimeProvider.System, RouterReadings.Of(settings.Socket))
            {
                Alerts = alerts,
                Proxy = settings.Proxy(isDaemon: true),
            }
            : null;

    /// <summary>Supplies the alert delivery counters.</summary>
    public Func<IReadOnlyList<AlertCounts>> Alerts { get; init; } = static () => [];

    /// <summary>Makes the HTTP client of the OTLP push.</summary>
    public SiteProxy Proxy { get; init; } = SiteProxy.None;

    /// <summary>The Prometheus endpoint; null if there is none.</summary>
    public Listener? Listener { get; private set; }

    /// <summary>Updates the counters from committed changes.</summary>
    public void OnCommitted(ReplicaView view, ValueList<CommittedChange> changes) =>
        _tally.OnCommitted(view, changes, _time.GetUtcNow());

    /// <summary>Updates the counters from an event outside the log.</summary>
    public void OnObserved(LocalEvent observed)
    {
        if (observed is LocalEvent.FencingEnded ended)
        {
            _tally.OnUnloggedFencing(ended.Record);
        }
    }

    /// <summary>Returns the metrics in Prometheus text format.</summary>
    /// <param name="format">Empty for ha's own metric names, or <see cref="ExporterFormat"/>.</param>
    /// <param name="cancel">Cancels the request.</param>
    public Task<byte[]> Text(string format, CancellationToken cancel) => WithLock(
        async () =>
        {
            var page = format == ExporterFormat ? _exporterPage : _ownPage;
            if (page.Bytes.Length == 0 || _time.GetElapsedTime(page.MadeAt) >= s_cacheLifetime)
            {
                var snapshot = page == _ownPage ? await Measure(cancel) : ExporterSamples.Of(
                    _node.View, _plans.Of(_node.View, Seconds), await ConfiguredAt(cancel));
                page.Bytes = await page.Text.Of(snapshot, ClusterName);
                page.MadeAt = _time.GetTimestamp();
            }

            return page.Bytes;
        },
        cancel);

    /// <summary>Collects a new snapshot, bypassing the cache.</summary>
    public Task<MetricsSnapshot> Collect(CancellationToken cancel) => WithLock(() => Measure(cancel), cancel);

    /// <summary>Starts the Prometheus endpoint and the OTLP push, each only if it is configured.</summary>
    /// <param name="settings">The metrics settings.</param>
    /// <param name="certificate">The certificate, used if TLS is enabled.</param>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public void Open(MetricsSettings settings, WebCertificate certificate, Action<bool, string> log)
    {
        if (settings.Listen is not null)
        {
            _outputs.Add(Listener = MetricsServer.Start(
                settings.Listen, this, settings.IsEncrypted ? certificate : null, _time, log));
        }

        if (settings.Collector is not null)
        {
            _outputs.Add(new MetricsPush(settings, this, _node.View.Self, Proxy, _time, log));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var output in _outputs)
        {
            await output.DisposeAsync();
        }

        _ownPage.Text.Dispose();
        _exporterPage.Text.Dispose();
        Meter.Dispose();
        _exporter.Dispose();
        _routers.Dispose();
    }

    private long Seconds => _node.ClusterSeconds;

    private async Task<T> WithLock<T>(Func<Task<T>> work, CancellationToken cancel)
    {
        await _collectLock.WaitAsync(cancel);
        try
        {
            return await work();
        }
        finally
        {
            _collectLock.Release();
        }
    }

    private async Task<MetricsSnapshot> Measure(CancellationToken cancel)
    {
        var snapshot = new MetricsSnapshot();
        var (view, now) = (_node.View, _time.GetUtcNow());
        var plan = _plans.Of(view, Seconds);
        ClusterSamples.AddTo(snapshot, view, plan, StatusView.Of(view, plan, Seconds, _node.Local));
        snapshot.Add(ClusterMetrics.SchedulerDuration, _plans.LastDuration.TotalSeconds);
        if (!view.IsActive)
        {
            _tally.AddFencing(snapshot, view.Cib);
        }
        else
        {
            _tally.AddTo(snapshot, view.Cib, plan.IsSettled, now);
            if (await ConfiguredAt(cancel) is { } at)
            {
                snapshot.Add(ClusterMetrics.ConfigurationChanged, at.ToUnixTimeSeconds());
            }
        }

        foreach (var alert in Alerts())
        {
            (string, string) id = ("alert", alert.Alert), by = ("node", view.Self);
            snapshot.Add(ClusterMetrics.Alerts, alert.Delivered, id, by, ("result", "told"));
            snapshot.Add(ClusterMetrics.Alerts, alert.Lost, id, by, ("result", "lost"));
            snapshot.Add(ClusterMetrics.AlertsWaiting, alert.Waiting, id, by);
        }

        await _routers.AddTo(snapshot, view.Self, cancel);
        snapshot.Add(ClusterMetrics.Build, 1, ("node", view.Self), ("version", NodeBuild.Version));
        using var program = Process.GetCurrentProcess();
        snapshot.Add(ClusterMetrics.Memory, program.WorkingSet64, ("node", view.Self));
        snapshot.Add(ClusterMetrics.Heap, GC.GetGCMemoryInfo().TotalCommittedBytes, ("node", view.Self));
        snapshot.Add(
            ClusterMetrics.LiveHeap, GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes, ("node", view.Self));
        snapshot.Add(ClusterMetrics.Processor, program.TotalProcessorTime.TotalSeconds, ("node", view.Self));
        snapshot.Add(ClusterMetrics.Pauses, GC.GetTotalPauseDuration().TotalSeconds, ("node", view.Self));
        return snapshot;
    }

    // Returns when the current revision was applied, or null if unknown. The time is read from the history, because the
    // revision may have been applied before this daemon started.
    private async Task<DateTimeOffset?> ConfiguredAt(CancellationToken cancel)
    {
        var revision = _node.View.Cib.Revision;
        if (revision > 0 && _configured?.Revision != revision)
        {
            var found = await _node.QueryHistory(
                HistoryStreams.Revisions, new HistoryQuery { Max = 1, Above = revision - 1 }, cancel);
            _configured = found.Items is [var last] ? (revision, last.At) : null;
        }

        return _configured?.At;
    }

    private sealed class CachedText(PrometheusText text)
    {
        public PrometheusText Text { get; } = text;

        public byte[] Bytes { get; set; } = [];

        public long MadeAt { get; set; }
    }
}
