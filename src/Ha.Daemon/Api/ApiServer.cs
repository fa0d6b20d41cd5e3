using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Ha.Daemon.Api;

/// <summary>The node's API server: HTTP and JSON on a Unix socket, for the CLI and other local programs. Clients are
/// authorized by their socket credentials (SO_PEERCRED) before any request is read.</summary>
internal sealed class ApiServer : IAsyncDisposable
{
    private const string JsonType = "application/json; charset=utf-8";

    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;

    private const UnixFileMode SocketMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite;

    private static readonly TimeSpan s_groupRetryPause = TimeSpan.FromSeconds(10);

    private readonly WebApplication _app;
    private readonly string _socket;
    private readonly CancellationTokenSource _end = new();

    private ApiServer(WebApplication app, string socket)
    {
        _app = app;
        _socket = socket;
    }

    /// <summary>Turns unhandled exceptions into an HTTP 500 response.</summary>
    internal static ExceptionHandlerOptions ExceptionHandling { get; } = new()
    {
        ExceptionHandler = context => Refuse(
            context, StatusCodes.Status500InternalServerError, ExitCode.Failed,
            "The ha daemon had an internal error. Run 'journalctl -u ha' for details."),
    };

    /// <summary>Starts listening on <paramref name="socket"/>, replacing any stale socket left by a crashed
    /// daemon.</summary>
    public static async Task<ApiServer> Start(
        string socket, ApiRoutes routes, SocketAuthorizer authorizer, CancellationToken cancel)
    {
        PrepareDirectory(socket);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options =>
        {
            ApplyLimits(options);
            options.ListenUnixSocket(socket, listen => listen.Use(next => connection =>
                authorizer.Admit(connection, next)));
        });
        builder.Services.AddRoutingCore();
        var app = builder.Build();
        app.UseExceptionHandler(ExceptionHandling);
        app.Use(DescribeErrors);
        app.Use(ResponseBuffers.Finish);
        app.UseRouting();
        routes.Map(app);
        await app.StartAsync(cancel);
        File.SetUnixFileMode(socket, SocketMode);
        var server = new ApiServer(app, socket);
        _ = ShareWithClients(socket, server._end.Token);
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            await _app.StopAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            // Requests that are still waiting are aborted.
        }

        await _app.DisposeAsync();
        File.Delete(_socket);
    }

    /// <summary>Begins to send a JSON response; see <see cref="ResponseBuffers"/>.</summary>
    internal static Task Write<T>(HttpContext context, T reply, JsonTypeInfo<T> type,
        int status = StatusCodes.Status200OK)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = JsonType;
        return ResponseBuffers.Of(context).Begin(context, () => JsonSerializer.SerializeToUtf8Bytes(reply, type));
    }

    /// <summary>Writes a JSON error response, with the exit code that the CLI should use.</summary>
    internal static Task Refuse(HttpContext context, int status, int code, string text)
    {
        context.Response.StatusCode = status;
        return context.Response.WriteAsJsonAsync(
            new ErrorReply { Code = code, Text = text }, ReplyJson.Default.ErrorReply, JsonType,
            context.RequestAborted);
    }

    /// <summary>Returns the <see cref="Author.Text"/> of the user who made the request.</summary>
    internal static string PrincipalOf(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items["principal"] as string ?? "unknown";

    /// <summary>Returns the account or token that made the request.</summary>
    internal static string AccountOf(HttpContext context) => Author.Parse(PrincipalOf(context)).Account;

    /// <summary>Returns the client's socket credentials, or null if there are none.</summary>
    internal static PeerCredentials? PeerOf(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items[SocketAuthorizer.PeerItem] as PeerCredentials;

    /// <summary>Returns the path of the socket on which the request arrived.</summary>
    internal static string SocketOf(HttpContext context) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items[SocketAuthorizer.SocketItem] as string
            ?? NodeClient.DefaultSocket;

    /// <summary>Returns the caller's role under the given configuration.</summary>
    internal static AccessRole RoleOf(HttpContext context, Configuration configuration) =>
        context.Features.Get<IConnectionItemsFeature>()?.Items[SocketAuthorizer.RoleItem]
            is Func<Configuration, AccessRole> roleOf ? roleOf(configuration) : AccessRole.None;

    /// <summary>Applies <see cref="ApiLimits"/> to a Kestrel server.</summary>
    internal static void ApplyLimits(KestrelServerOptions options)
    {
        options.AddServerHeader = false;
        options.Limits.MaxRequestBodySize = ApiLimits.MaxBodyBytes;
        options.Limits.MaxRequestLineSize = ApiLimits.MaxRequestLineBytes;
        options.Limits.MaxRequestHeadersTotalSize = ApiLimits.MaxHeaderBytes;
        options.Limits.MaxRequestHeaderCount = ApiLimits.MaxHeaders;
        options.Limits.MaxConcurrentConnections = ApiLimits.MaxConnections;
        options.Limits.RequestHeadersTimeout = ApiLimits.HeadersTimeout;
        options.Limits.KeepAliveTimeout = ApiLimits.IdleTimeout;
        var slowest = new MinDataRate(ApiLimits.MinBodyBytesPerSecond, ApiLimits.MinRateGracePeriod);
        options.Limits.MinRequestBodyDataRate = slowest;
        options.Limits.MinResponseDataRate = slowest;
    }

    /// <summary>Middleware that adds a JSON error message to the errors that the HTTP server itself generates (bad
    /// request, 404, 405).</summary>
    internal static async Task DescribeErrors(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        catch (Microsoft.AspNetCore.Http.BadHttpRequestException e) when (!context.Response.HasStarted)
        {
            await Refuse(context, e.StatusCode, ExitCode.BadData, e.StatusCode switch
            {
                StatusCodes.Status413PayloadTooLarge => $"The request body is longer than {MaxBodySizeOf(context)} bytes.",
                StatusCodes.Status408RequestTimeout => "The request body was sent too slowly.",
                _ => e.Message,
            });
            return;
        }

        var (method, path) = (context.Request.Method, UserText.Printable(context.Request.Path.Value ?? ""));
        if (context.Response.HasStarted || context.Response.ContentType is not null)
        {
            return;
        }

        switch (context.Response.StatusCode)
        {
            case StatusCodes.Status404NotFound:
                await Refuse(
                    context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                    $"The API has no path {path}. The valid paths are {string.Join(", ", ApiRoutes.Paths)}.");
                break;
            case StatusCodes.Status405MethodNotAllowed:
                await Refuse(
                    context, StatusCodes.Status405MethodNotAllowed, ExitCode.Usage,
                    $"{path} does not support {UserText.Printable(method)}. Use {context.Response.Headers.Allow}.");
                break;
        }
    }

    private static long MaxBodySizeOf(HttpContext context) =>
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize ?? ApiLimits.MaxBodyBytes;

    /// <summary>Creates the socket's directory if needed, gives the haclient group access to it, and removes any stale
    /// socket.</summary>
    internal static void PrepareDirectory(string socket)
    {
        var directory = Path.GetDirectoryName(socket) ?? "/";
        if (!Directory.Exists(directory))
        {
            Directory.CreateDirectory(directory, DirectoryMode);
        }

        ShareDirectory(directory);
        File.Delete(socket);
    }

    // The group can be in a directory server that this host reaches only after the daemon has started.
    private static async Task ShareWithClients(string socket, CancellationToken cancel)
    {
        while (!SetClientGroup(socket))
        {
            await Task.Delay(s_groupRetryPause, TimeProvider.System, cancel);
        }

        ShareDirectory(Path.GetDirectoryName(socket) ?? "/");
    }

    // systemd creates the directory with group root, which would keep haclient members from reaching the socket. A
    // directory with any other mode was set up by the administrator and is left unchanged.
    private static void ShareDirectory(string directory)
    {
        if (File.GetUnixFileMode(directory) == DirectoryMode)
        {
            SetClientGroup(directory);
        }
    }

    // Returns false if the group is unknown.
    private static bool SetClientGroup(string path)
    {
        if (ProgramAccounts.OfHost.GroupId(PeerCredentials.ClientGroup) is not { } group)
        {
            return false;
        }

        // If the daemon lacks permission to change the group, only its own user can connect.
        _ = Libc.chown(path, uint.MaxValue, group);
        return true;
    }
}
