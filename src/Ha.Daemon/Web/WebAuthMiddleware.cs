using System.Globalization;
using System.Text;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ha.Daemon.Web;

/// <summary>The middleware that guards the web UI. It serves the static files, signs browsers in and out, and passes
/// only authenticated same-origin requests on to the API.</summary>
/// <param name="authenticator">Authenticates users.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Records failed sign-in attempts.</param>
internal sealed class WebAuthMiddleware(IWebAuthenticator authenticator, TimeProvider time, AccessLog log)
{
    /// <summary>The custom header that protects against CSRF. Another origin can send it only after a CORS preflight,
    /// which this server never approves.</summary>
    public const string CsrfHeader = "X-Ha-Page";

    /// <summary>The header with which a page names the session that it was loaded for. All tabs of a browser share the
    /// cookie, so a page would otherwise act as whoever signed in last.</summary>
    public const string SessionHeader = "X-Ha-Session";

    private const string DraftKeyHeader = "X-Ha-Draft-Key";
    private const string SessionPath = "/session";

    // The Content Security Policy: same-origin resources only, no inline scripts or styles, and no strings assigned as
    // HTML (Trusted Types).
    private const string Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

    // The API paths that the web UI needs. The paths used by agents and other daemons are available only on the local
    // socket.
    private static readonly string[] s_allowedPaths =
    [
        "/v1/status", "/v1/why/", "/v1/events", "/v1/settled", "/v1/access", "/v1/act", "/v1/configuration", "/v1/revisions",
        "/v1/rehearsal", "/v1/resources/", "/v1/nodes/", "/v1/fencing", "/v1/procedures", "/v1/logs/", "/v1/loss",
    ];

    private readonly WebSessions _sessions = new(time);
    private readonly SemaphoreSlim _failedSignIns = new(WebLimits.MaxWrongTokensAtOnce);

    /// <summary>Handles a request, or passes it on to the API if it is authorized.</summary>
    public async Task Invoke(HttpContext context, RequestDelegate next)
    {
        var (request, path) = (context.Request, context.Request.Path.Value ?? "/");
        AddSecurityHeaders(context.Response.Headers);
        if (authenticator.CheckHost(request.Host) is { } hostError)
        {
            await ApiServer.Refuse(context, StatusCodes.Status421MisdirectedRequest, ExitCode.NotPermitted, hostError);
        }
        else if ((HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
            && WebFiles.Find(path) is { } file)
        {
            await WebFiles.Answer(context, file);
        }
        else if (!IsFromPage(request))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status403Forbidden, ExitCode.NotPermitted,
                $"The request was refused as a possible cross-site request forgery, because it lacks the header '{CsrfHeader}: 1' or came from another website. Send that header, or use the ha daemon's Unix socket.");
        }
        else if (path == SessionPath)
        {
            await HandleSessionRequest(context);
        }
        else if (!s_allowedPaths.Any(open => path == open || path.StartsWith(open.TrimEnd('/') + "/", StringComparison.Ordinal)))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                $"The path {UserText.Printable(path)} is not available on this port. The available paths are: {string.Join(", ", s_allowedPaths)}");
        }
        else
        {
            await AuthorizeAndForward(context, next);
        }
    }

    private static void AddSecurityHeaders(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";
    }

    private static bool IsFromPage(HttpRequest request) =>
        request.Headers[CsrfHeader] == "1"
        && (request.Headers.Origin.Count == 0 || request.Headers.Origin == $"{request.Scheme}://{request.Host}")
        && request.Headers["Sec-Fetch-Site"].ToString() is "" or "same-origin";

    // Returns null if the cookie names no valid session, or another one than the page does.
    private WebSessions.Session? SessionOf(HttpRequest request)
    {
        var id = request.Cookies[authenticator.Cookie];
        if (_sessions.Find(id) is not { } session || !authenticator.IsStillAuthorized(session.User))
        {
            _sessions.End(id);
            return null;
        }

        return request.Headers[SessionHeader] is { Count: > 0 } tag && tag != session.Tag ? null : session;
    }

    private static Task RefuseUser(HttpContext context, string text) =>
        ApiServer.Refuse(context, StatusCodes.Status401Unauthorized, ExitCode.NotPermitted, text);

    private async Task AuthorizeAndForward(HttpContext context, RequestDelegate next)
    {
        if (SessionOf(context.Request) is not { } session)
        {
            await RefuseUser(context, authenticator.Help);
            return;
        }

        if (!session.TryBeginRequest())
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status429TooManyRequests, ExitCode.Unreachable,
                $"This browser already has {WebLimits.MaxRequestsOfSession} requests in progress. Close some of its tabs.");
            return;
        }

        try
        {
            context.Features.Set<IConnectionItemsFeature>(new UserConnectionItems(session.User));
            await next(context);
        }
        finally
        {
            session.EndRequest();
        }
    }

    private Task HandleSessionRequest(HttpContext context)
    {
        if (HttpMethods.IsPost(context.Request.Method))
        {
            return SignIn(context);
        }

        if (HttpMethods.IsGet(context.Request.Method))
        {
            return DescribeSession(context);
        }

        if (HttpMethods.IsDelete(context.Request.Method))
        {
            if (SessionOf(context.Request) is not null)
            {
                _sessions.End(context.Request.Cookies[authenticator.Cookie]);
                context.Response.Cookies.Delete(authenticator.Cookie, CookieFor(context.Request));
            }

            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        }

        return ApiServer.Refuse(
            context, StatusCodes.Status405MethodNotAllowed, ExitCode.Usage,
            $"{SessionPath} accepts only GET, POST with a token (to sign in) and DELETE (to sign out).");
    }

    // The values are in headers, because bodies are compressed and must therefore hold no key.
    private Task DescribeSession(HttpContext context)
    {
        if (SessionOf(context.Request) is not { } session)
        {
            return RefuseUser(context, authenticator.Help);
        }

        context.Response.Headers[SessionHeader] = session.Tag;
        context.Response.Headers[DraftKeyHeader] = Convert.ToBase64String(authenticator.DraftKeyOf(session.User));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    private async Task SignIn(HttpContext context)
    {
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = WebLimits.MaxCredentialBytes;
        }

        using var reader = new StreamReader(context.Request.Body, Encoding.UTF8);
        var credential = await reader.ReadToEndAsync(context.RequestAborted);
        if (authenticator.Authenticate(credential) is { } user)
        {
            _sessions.End(context.Request.Cookies[authenticator.Cookie]);
            context.Response.Cookies.Append(authenticator.Cookie, _sessions.Begin(user), CookieFor(context.Request));
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        log.LogDenial("page", $"Web UI sign-in from {context.Connection.RemoteIpAddress} was refused because the token is not valid.");
        if (!await _failedSignIns.WaitAsync(TimeSpan.Zero, context.RequestAborted))
        {
            context.Response.Headers.RetryAfter =
                WebLimits.WrongTokenDelay.TotalSeconds.ToString("0", CultureInfo.InvariantCulture);
            await ApiServer.Refuse(
                context, StatusCodes.Status429TooManyRequests, ExitCode.NotPermitted,
                "There are too many failed sign-in attempts. Try again in a second.");
            return;
        }

        try
        {
            await Task.Delay(WebLimits.WrongTokenDelay, time, context.RequestAborted);
        }
        finally
        {
            _failedSignIns.Release();
        }

        await RefuseUser(context, authenticator.Rejection);
    }

    private static CookieOptions CookieFor(HttpRequest request) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,
        Secure = request.IsHttps,
        Path = "/",
        // The server ends a session that is idle. The cookie must not end one that is in use.
        MaxAge = TimeSpan.FromDays(365),
    };

    // The API reads the caller's identity from the connection items. Replace them, so that the identity is the
    // signed-in user and not the socket peer.
    private sealed class UserConnectionItems(WebUser user) : IConnectionItemsFeature
    {
        public IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>
        {
            ["principal"] = user.Name,
            [SocketAuthorizer.PeerItem] = null,
            [SocketAuthorizer.SocketItem] = null,
            [SocketAuthorizer.RoleItem] = (Configuration _) => user.Role,
        };
    }
}
