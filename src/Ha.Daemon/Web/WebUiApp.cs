using System.IO.Compression;
using System.Net;
using Ha.Api;
using Ha.Daemon.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Ha.Daemon.Web;

/// <summary>Builds the Kestrel server of the web UI. Used both inside the daemon and by <c>ha web</c>, which proxies to
/// the daemon's socket.</summary>
internal static class WebUiApp
{
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Starts the web UI on the loopback address, as a proxy for the daemon's Unix socket.</summary>
    /// <param name="node">The client for the daemon's socket.</param>
    /// <param name="port">The port; 0 for any free port.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancel">Cancels the startup.</param>
    /// <exception cref="IOException">The port cannot be bound.</exception>
    public static async Task<(WebApplication App, OneTimeLinkAuth Entrance)> StartOnLoopback(
        NodeClient node, int port, TimeProvider time, CancellationToken cancel)
    {
        var linkAuth = new OneTimeLinkAuth(time);
        var app = Build(
            new WebAuthMiddleware(linkAuth, time, AccessLog.None), options => options.Listen(IPAddress.Loopback, port),
            built => built.Run(new SocketProxy(node).Forward));
        try
        {
            await app.StartAsync(cancel);
            linkAuth.Port = new Uri(app.Urls.First()).Port;
            return (app, linkAuth);
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }
    }

    /// <summary>Builds the web application.</summary>
    /// <param name="auth">The authentication middleware, which handles every request before the API does.</param>
    /// <param name="listen">Configures the listen address.</param>
    /// <param name="mapApi">Adds the API handlers that run after authentication.</param>
    public static WebApplication Build(
        WebAuthMiddleware auth, Action<KestrelServerOptions> listen, Action<WebApplication> mapApi)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(options =>
        {
            ApiServer.ApplyLimits(options);
            FairConnectionLimit.Apply(options, WebLimits.MaxConnections);
            listen(options);
        }).UseShutdownTimeout(s_endTimeout);
        builder.Services.AddRoutingCore();
        // The status of a thousand resources compresses well, which helps on slow mobile links. Compression over TLS is
        // safe here, because the responses hold no secret that a BREACH-style attack could guess.
        builder.Services.AddResponseCompression(options =>
        {
            options.EnableForHttps = true;
            options.MimeTypes = ["application/json"];
            options.Providers.Add<BrotliCompressionProvider>();
        });
        builder.Services.Configure<BrotliCompressionProviderOptions>(
            options => options.Level = CompressionLevel.Fastest);
        var app = builder.Build();
        app.UseExceptionHandler(ApiServer.ExceptionHandling);
        app.UseResponseCompression();
        app.Use(ApiServer.DescribeErrors);
        app.Use(auth.Invoke);
        mapApi(app);
        return app;
    }
}
