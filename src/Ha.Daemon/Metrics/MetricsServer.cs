using System.Net;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.Daemon.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Metrics;

/// <summary>Serves /metrics to Prometheus over TCP, optionally with TLS. There is no authentication: the endpoint is
/// read-only and exposes only names and states.</summary>
internal static class MetricsServer
{
    /// <summary>The connection limit, sized for a few Prometheus servers with one connection each.</summary>
    public const int MaxConnections = 16;

    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Starts the server.</summary>
    /// <param name="address">The listen address.</param>
    /// <param name="source">The source of the metrics.</param>
    /// <param name="certificate">The server certificate; null to serve without TLS.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public static Listener Start(
        IPEndPoint address, MetricsCollector source, WebCertificate? certificate, TimeProvider time,
        Action<bool, string> log) => new(
        "metrics.listen", address,
        () =>
        {
            certificate?.Prepare();
            certificate?.Current();
            var started = $"Serving metrics at http{(certificate is null ? "" : "s")}://{address}/metrics";
            return (Build(address, source, certificate), started);
        },
        time, log);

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

    private static WebApplication Build(IPEndPoint address, MetricsCollector source, WebCertificate? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(options =>
        {
            ApiServer.ApplyLimits(options);
            FairConnectionLimit.Apply(options, MaxConnections);
            options.Limits.MaxRequestBodySize = 0;
            options.Listen(address, listen =>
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
