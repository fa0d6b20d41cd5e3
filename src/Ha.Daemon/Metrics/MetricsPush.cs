using Ha.Daemon.Settings;
using Ha.Resources.Proxy;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;

namespace Ha.Daemon.Metrics;

/// <summary>Periodically pushes the node's metrics to an OpenTelemetry collector (OTLP over HTTP). Extra headers can be
/// set with OTEL_EXPORTER_OTLP_HEADERS in the daemon's environment.</summary>
internal sealed class MetricsPush : IAsyncDisposable
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http;
    private readonly MetricExport _export;
    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;

    /// <summary>Starts the push loop.</summary>
    /// <param name="settings">The collector URL and the interval.</param>
    /// <param name="source">The source of the metrics.</param>
    /// <param name="node">This node's name.</param>
    /// <param name="proxy">Makes the HTTP client.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public MetricsPush(
        MetricsSettings settings, MetricsCollector source, string node, SiteProxy proxy, TimeProvider time,
        Action<bool, string> log)
    {
        _http = proxy.NewClient(followsRedirects: true, s_timeout);
        _export = new MetricExport(
            source.Meter,
            cluster =>
            [
                new("service.name", "ha"), new("service.instance.id", node), new("host.name", Environment.MachineName),
                new("ha.cluster", cluster),
            ],
            builder => builder.AddReader(new BaseExportingMetricReader(new OtlpMetricExporter(new OtlpExporterOptions
            {
                Endpoint = settings.Collector!,
                HttpClientFactory = () => _http,
                Protocol = OtlpExportProtocol.HttpProtobuf,
                TimeoutMilliseconds = (int)s_timeout.TotalMilliseconds,
            }))));
        _work = Task.Run(() => Send(settings, source, time, log));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work;
        _export.Dispose();
        _http.Dispose();
        _end.Dispose();
    }

    private async Task Send(
        MetricsSettings settings, MetricsCollector source, TimeProvider time, Action<bool, string> log)
    {
        var hasFailed = false;
        try
        {
            while (true)
            {
                var snapshot = await source.Collect(_end.Token);
                var provider = _export.ProviderFor(snapshot, source.ClusterName);

                // ForceFlush blocks until the collector responds. On its own thread it does not hold up the timer
                // that resumed this loop, nor a thread of the pool.
                var isSent = await Task.Factory.StartNew(
                    () => provider.ForceFlush((int)s_timeout.TotalMilliseconds), _end.Token,
                    TaskCreationOptions.LongRunning, TaskScheduler.Default);
                if (isSent == hasFailed)
                {
                    hasFailed = !isSent;
                    log(hasFailed, isSent
                        ? $"Sending metrics to {settings.Collector} works again."
                        : $"Cannot send metrics to {settings.Collector}. Retrying every {settings.Interval.TotalSeconds:0} s.");
                }

                await Task.Delay(settings.Interval, time, _end.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed; stop pushing.
        }
    }
}
