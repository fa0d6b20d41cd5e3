using System.IO.Compression;
using System.Net;
using Ha.Api;
using Ha.Node.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Ha.Node.Web;

/// <summary>The server of a page: the same before a node's own interface and before a socket.</summary>
internal static class PageApp
{
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Serves the page on this host's own address, before a node's socket.</summary>
    /// <param name="node">The socket.</param>
    /// <param name="port">Where; 0 for any that is free.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancel">Ends the start.</param>
    /// <exception cref="IOException">The port cannot be had.</exception>
    public static async Task<(WebApplication App, OnceEntrance Entrance)> StartHere(
        NodeClient node, int port, TimeProvider time, CancellationToken cancel)
    {
        var entrance = new OnceEntrance(time);
        var app = Build(
            new PageDoor(entrance, time, AccessLog.None), options => options.Listen(IPAddress.Loopback, port),
            built => built.Run(new PagePassage(node).Pass));
        try
        {
            await app.StartAsync(cancel).ConfigureAwait(false);
            entrance.Port = new Uri(app.Urls.First()).Port;
            return (app, entrance);
        }
        catch
        {
            await app.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Puts it together.</summary>
    /// <param name="door">Stands before all.</param>
    /// <param name="listen">Where.</param>
    /// <param name="behind">What answers behind the door.</param>
    public static WebApplication Build(
        PageDoor door, Action<KestrelServerOptions> listen, Action<WebApplication> behind)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(options =>
        {
            ApiServer.Limit(options);
            options.Limits.MaxConcurrentConnections = PageLimits.MaxConnections;
            listen(options);
        }).UseShutdownTimeout(s_endTimeout);
        builder.Services.AddRoutingCore();
        // A state of a thousand resources repeats itself a lot, and telephones are slow. Nothing secret is in the
        // answers that somebody else could guess piece by piece.
        builder.Services.AddResponseCompression(options =>
        {
            options.EnableForHttps = true;
            options.MimeTypes = ["application/json"];
            options.Providers.Add<BrotliCompressionProvider>();
        });
        builder.Services.Configure<BrotliCompressionProviderOptions>(
            options => options.Level = CompressionLevel.Fastest);
        var app = builder.Build();
        app.UseExceptionHandler(ApiServer.Failure);
        app.UseResponseCompression();
        app.Use(ApiServer.Explain);
        app.Use(door.Pass);
        behind(app);
        return app;
    }
}
