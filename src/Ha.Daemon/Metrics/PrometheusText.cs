using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;

namespace Ha.Daemon.Metrics;

/// <summary>Renders metrics in the Prometheus text format, version 0.0.4, using OpenTelemetry's exporter.</summary>
internal sealed class PrometheusText : IDisposable
{
    /// <summary>The HTTP content type of the text.</summary>
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private const string Path = "/metrics";
    private const string Cluster = "cluster";

    private readonly ServiceProvider _services = new ServiceCollection().AddOptions().BuildServiceProvider();
    private readonly MetricExport _export;
    private MeterProvider? _provider;
    private RequestDelegate? _write;

    /// <summary>Creates the renderer.</summary>
    /// <param name="meter">The meter to export.</param>
    /// <param name="namesCluster">True to add the cluster name as a label to every series.</param>
    public PrometheusText(MetricMeter meter, bool namesCluster) => _export = new MetricExport(
        meter,
        cluster => cluster.Length > 0 && namesCluster ? [new KeyValuePair<string, object>(Cluster, cluster)] : [],
        builder => builder.AddPrometheusExporter(options =>
        {
            options.ScopeInfoEnabled = false;
            options.TargetInfoEnabled = false;
            // Disable the exporter's cache, because the caller already caches the text.
            options.ScrapeResponseCacheDurationMilliseconds = 0;
            options.ResourceConstantLabels = name => name == Cluster;
        }));

    /// <summary>Renders a snapshot. Must not be called concurrently.</summary>
    public async Task<byte[]> Of(MetricsSnapshot snapshot, string cluster)
    {
        var provider = _export.ProviderFor(snapshot, cluster);
        if (provider != _provider || _write is null)
        {
            var app = new ApplicationBuilder(_services);
            app.UseOpenTelemetryPrometheusScrapingEndpoint(provider, null, Path, null, null);
            (_provider, _write) = (provider, app.Build());
        }

        // Render into a memory buffer, so that a slow client cannot block the exporter.
        using var text = new MemoryStream();
        var context = new DefaultHttpContext { RequestServices = _services };
        context.Request.Method = HttpMethods.Get;
        context.Request.Path = Path;
        context.Response.Body = text;
        await _write(context);
        Must.Hold(context.Response.StatusCode == StatusCodes.Status200OK);
        return text.ToArray();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _export.Dispose();
        _services.Dispose();
    }
}
