using System.Net;
using Ha.Node.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Health;

/// <summary>Answers load balancers' health checks over HTTP; see <see cref="HealthChecks"/>. There is no
/// authentication, and a response has only a status code.</summary>
internal sealed class HealthServer : IAsyncDisposable
{
    // Cloud load balancers probe from many addresses at once.
    private const int MaxConnections = 256;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;

    /// <summary>Starts the server. If the address is not yet assigned or is in use, binding is retried.</summary>
    /// <param name="log">Logs a message; the flag is true for a warning.</param>
    public HealthServer(IPEndPoint address, INodeGateway node, TimeProvider time, Action<bool, string> log) =>
        _work = Serve(address, node, time, log);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task Serve(IPEndPoint address, INodeGateway node, TimeProvider time, Action<bool, string> log)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            await using var app = Build(address, node);
            try
            {
                await app.StartAsync(_end.Token);
                log(false, $"Serving health checks at http://{address}/");
                await Task.Delay(Timeout.InfiniteTimeSpan, time, _end.Token);
            }
            catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException)
            {
                if (isFirst)
                {
                    log(true, $"Cannot listen on {address} (health.listen): {e.Message.TrimEnd('.')}. Retrying every {s_retryInterval.TotalSeconds:0} s.");
                }

                await Task.Delay(s_retryInterval, time, _end.Token);
            }
        }
    }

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
