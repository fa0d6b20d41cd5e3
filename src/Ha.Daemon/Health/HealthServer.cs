using System.Net;
using Ha.Daemon.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Health;

/// <summary>Answers load balancers' health checks over HTTP; see <see cref="HealthChecks"/>. There is no
/// authentication, and a response has only a status code.</summary>
internal static class HealthServer
{
    // Cloud load balancers probe from many addresses at once.
    private const int MaxConnections = 256;

    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Starts the server.</summary>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public static Listener Start(IPEndPoint address, INodeGateway node, TimeProvider time, Action<bool, string> log) =>
        new("health.listen", address, () => (Build(address, node), $"Serving health checks at http://{address}/"), time, log);

    private static WebApplication Build(IPEndPoint address, INodeGateway node)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options =>
        {
            ApiServer.ApplyLimits(options);
            FairConnectionLimit.Apply(options, MaxConnections);
            options.Limits.MaxRequestBodySize = 0;
            options.Listen(address);
        }).UseShutdownTimeout(s_endTimeout);
        var app = builder.Build();
        app.Run(context =>
        {
            context.Response.StatusCode = context.Request.Method is "GET" or "HEAD" or "OPTIONS"
                ? HealthChecks.StatusOf(
                    node.View, node.Local, context.Request.Path.Value ?? "", context.Request.Query["lag"])
                : StatusCodes.Status405MethodNotAllowed;
            context.Response.Headers.CacheControl = "no-store";
            context.Response.ContentLength = 0;
            return Task.CompletedTask;
        });
        return app;
    }
}
