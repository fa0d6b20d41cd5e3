using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Ha.Resources.Proxy;

/// <summary>Sends each request through its proxy, or directly to a server that the proxy fails to reach.</summary>
/// <remarks>A proxy that was set up for a provider's API often refuses internal servers, and it can fail in the same
/// outage as a node. Neither may cost an alert or a failover while the server accepts direct connections.</remarks>
/// <param name="proxyOf">Returns the proxy for a URL, or null.</param>
/// <param name="followsRedirects">False to return a redirect to the caller.</param>
internal sealed class ProxyHandler(Func<Uri, ProxyAddress?> proxyOf, bool followsRedirects) : HttpMessageHandler
{
    // Behind a firewall that drops packets, each failure of the proxy takes this much longer.
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1);

    private readonly HttpMessageInvoker _direct =
        new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = followsRedirects });

    private readonly ConcurrentDictionary<ProxyAddress, HttpMessageInvoker> _proxied = new();

    // The servers that get direct requests, until one of those fails.
    private readonly ConcurrentDictionary<Route, bool> _bypassed = new();

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var target = request.RequestUri!;
        if (proxyOf(target) is not { } proxy)
        {
            return await _direct.SendAsync(request, cancellationToken);
        }

        // The body is also sent twice if the proxy asks for credentials.
        await (request.Content?.LoadIntoBufferAsync(cancellationToken) ?? Task.CompletedTask);
        var route = new Route(proxy, target.IdnHost, target.Port);
        return (_bypassed.ContainsKey(route) ? null : await SendThroughProxy(route, request, cancellationToken))
            ?? await SendDirectly(route, request, cancellationToken);
    }

    // OpenTelemetry's exporter calls this, on a thread of its own.
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    protected override void Dispose(bool disposing)
    {
        _direct.Dispose();
        foreach (var invoker in _proxied.Values)
        {
            invoker.Dispose();
        }

        base.Dispose(disposing);
    }

    // Without TLS there is no tunnel, so a proxy's error looks like an answer of the server.
    private static bool MayBeOfProxy(HttpRequestMessage request, HttpResponseMessage answer) =>
        request.RequestUri!.Scheme == Uri.UriSchemeHttp
        && (int)answer.StatusCode is 403 or 407 or 500 or 502 or 503 or 504;

    // Returns null if the request must be sent directly.
    private async Task<HttpResponseMessage?> SendThroughProxy(
        Route route, HttpRequestMessage request, CancellationToken cancel)
    {
        try
        {
            var answer = await _proxied.GetOrAdd(route.Proxy, InvokerOf).SendAsync(request, cancel);
            if (!MayBeOfProxy(request, answer) || !await TryBypass(route))
            {
                return answer;
            }

            answer.Dispose();
            return null;
        }
        catch (HttpRequestException e) when (e.HttpRequestError is HttpRequestError.NameResolutionError
            or HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            or HttpRequestError.ProxyTunnelError)
        {
            return await TryBypass(route) ? null : throw new HttpRequestException(
                HttpRequestError.ProxyTunnelError,
                $"{e.GetBaseException().Message.TrimEnd('.')} (through the proxy {route.Proxy.Url.Authority})");
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            // The server may have the request, so only the caller may repeat it.
            _ = TryBypass(route);
            throw;
        }
    }

    private async Task<HttpResponseMessage> SendDirectly(
        Route route, HttpRequestMessage request, CancellationToken cancel)
    {
        HttpResponseMessage? answer = null;
        try
        {
            return answer = await _direct.SendAsync(request, cancel);
        }
        finally
        {
            if (answer is null || MayBeOfProxy(request, answer))
            {
                _bypassed.TryRemove(route, out _);
            }
        }
    }

    private async Task<bool> TryBypass(Route route)
    {
        try
        {
            using var limit = new CancellationTokenSource(s_connectTimeout, TimeProvider.System);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(route.Host, route.Port, limit.Token);
            return _bypassed[route] = true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private HttpMessageInvoker InvokerOf(ProxyAddress proxy) => new(new SocketsHttpHandler
    {
        AllowAutoRedirect = followsRedirects,
        Proxy = new WebProxy(proxy.Url)
        {
            Credentials = proxy.User.Length > 0 ? new NetworkCredential(proxy.User, proxy.Password) : null,
        },
    });

    private sealed record Route(ProxyAddress Proxy, string Host, int Port);
}
