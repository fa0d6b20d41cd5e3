using System.Security.Cryptography;
using Ha.Api;
using Ha.Node.Api;
using Ha.Node.Settings;
using Ha.Node.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Metrics;

/// <summary>Serves /metrics to Prometheus over TCP, optionally with TLS. There is no authentication: the endpoint is
/// read-only and exposes only names and states.</summary>
internal sealed class MetricsServer : IAsyncDisposable
{
    /// <summary>The connection limit, sized for a few Prometheus servers with one connection each.</summary>
    public const int MaxConnections = 16;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;

    /// <summary>Starts the server. If the address is not yet assigned or is in use, binding is retried until it
    /// succeeds.</summary>
    /// <param name="settings">The listen address.</param>
    /// <param name="source">The source of the metrics.</param>
    /// <param name="certificate">The server certificate; null to serve without TLS.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public MetricsServer(
        MetricsSettings settings, MetricsCollector source, WebCertificate? certificate, TimeProvider time,
        Action<bool, string> log) => _work = Serve(settings, source, certificate, time, log);

    /// <summary>Responds to a scrape with the metrics text, or with an error for an invalid query.</summary>
    public static async Task Handle(HttpContext context, MetricsCollector source)
    {
        var query = new ApiQuery(context.Request.Query);
        var format = query.Text("format") ?? "";
        if (query.Error.Length > 0 || format is not ("" or MetricsCollector.ExporterFormat))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.Usage,
                query.Error.Length > 0 ? query.Error
                    : $"Unknown format '{UserText.Printable(format)}'. Use ?format={MetricsCollector.ExporterFormat} in the URL, or omit ?format for ha's own metrics.");
            return;
        }

        var text = await source.Text(format, context.RequestAborted);
        context.Response.ContentType = PrometheusText.ContentType;
        context.Response.ContentLength = text.Length;
        await context.Response.Body.WriteAsync(text, context.RequestAborted);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work;
        _end.Dispose();
    }

    private async Task Serve(
        MetricsSettings settings, MetricsCollector source, WebCertificate? certificate, TimeProvider time,
        Action<bool, string> log)
    {
        var hasFailed = false;
        try
        {
            while (true)
            {
                await using var app = Build(settings, source, certificate);
                try
                {
                    certificate?.Prepare();
                    certificate?.Current();
                    await app.StartAsync(_end.Token);
                    log(false, $"Serving metrics at http{(certificate is null ? "" : "s")}://{settings.Listen}/metrics");
                    await Task.Delay(Timeout.InfiniteTimeSpan, time, _end.Token);
                }
                catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
                {
                    if (!hasFailed)
                    {
                        log(true, $"Cannot serve metrics on {settings.Listen} (metrics.listen): {e.Message.TrimEnd('.')}. Retrying until it succeeds.");
                    }

                    hasFailed = true;
                    await Task.Delay(s_retryInterval, time, _end.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed; stop serving.
        }
    }

    private static WebApplication Build(MetricsSettings settings, MetricsCollector source, WebCertificate? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(options =>
        {
            ApiServer.ApplyLimits(options);
            FairConnectionLimit.Apply(options, MaxConnections);
            options.Limits.MaxRequestBodySize = 0;
            options.Listen(settings.Listen!, listen =>
            {
                if (certificate is not null)
                {
                    listen.UseHttps(certificate.Handshake());
                }
            });
        }).UseShutdownTimeout(s_endTimeout);
        var app = builder.Build();
        app.Run(context =>
            context.Request.Path != "/metrics" ? ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, "Not found. This port serves only /metrics.")
            : !HttpMethods.IsGet(context.Request.Method) ? ApiServer.Refuse(
                context, StatusCodes.Status405MethodNotAllowed, ExitCode.Usage, "/metrics accepts only GET requests.")
            : Handle(context, source));
        return app;
    }
}
