using System.Security.Cryptography;
using Ha.Node.Api;
using Ha.Node.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Ha.Node.Web;

/// <summary>Serves the web UI from the daemon over HTTPS, with token authentication. It uses the same API routes as the
/// Unix socket.</summary>
internal sealed class WebUiServer : IAsyncDisposable
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _end = new();
    private readonly Task _work;
    private volatile bool _isListening;

    /// <summary>Starts the server in the background. If the address or the certificate is unavailable, it retries until
    /// they are available.</summary>
    /// <param name="settings">The listen address and the certificate.</param>
    /// <param name="routes">The API routes.</param>
    /// <param name="access">Records failed sign-in attempts.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Receives status messages. The first argument is true for an error.</param>
    public WebUiServer(
        NodeSettings settings, ApiRoutes routes, AccessLog access, TimeProvider time, Action<bool, string> log) =>
        _work = Task.Run(() => Serve(settings, routes, access, time, log));

    /// <summary>True once the server accepts connections.</summary>
    public bool IsListening => _isListening;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _work;
        _end.Dispose();
    }

    private async Task Serve(
        NodeSettings settings, ApiRoutes routes, AccessLog access, TimeProvider time, Action<bool, string> log)
    {
        var lastError = "";
        try
        {
            while (true)
            {
                var certificate = new WebCertificate(settings, time);
                var tokenAuth = new TokenAuth(
                    WebTokenStore.Of(settings.StateDirectory), time, text => access.LogDenial("page", text),
                    () => routes.View);
                await using var app = Build(
                    settings, routes, new WebAuthMiddleware(tokenAuth, time, access), certificate);
                try
                {
                    certificate.Prepare();
                    var fingerprint = certificate.Fingerprint();
                    await app.StartAsync(_end.Token);
                    _isListening = true;
                    log(false, $"The web UI is listening on https://{settings.Page.Listen}. Its certificate's fingerprint is {fingerprint}");
                    await Task.Delay(Timeout.InfiniteTimeSpan, time, _end.Token);
                }
                catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
                {
                    if (lastError != e.Message)
                    {
                        log(true, $"Cannot start the web UI on {settings.Page.Listen} ({e.Message}). The daemon keeps retrying. Resources are not affected.");
                    }

                    lastError = e.Message;
                    await Task.Delay(s_retryInterval, time, _end.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The server is shutting down.
        }
    }

    private static WebApplication Build(
        NodeSettings settings, ApiRoutes routes, WebAuthMiddleware auth, WebCertificate certificate) => WebUiApp.Build(
        auth,
        options => options.Listen(settings.Page.Listen!, listen => listen.UseHttps(certificate.Handshake())),
        app =>
        {
            app.UseRouting();
            routes.Map(app);
        });
}
