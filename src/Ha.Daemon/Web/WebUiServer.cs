using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Ha.Daemon.Web;

/// <summary>Serves the web UI from the daemon over HTTPS, with token authentication. It uses the same API routes as the
/// Unix socket.</summary>
internal static class WebUiServer
{
    /// <summary>Starts the server.</summary>
    /// <param name="settings">The listen address and the certificate.</param>
    /// <param name="routes">The API routes.</param>
    /// <param name="access">Records failed sign-in attempts.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Receives status messages. The first argument is true for an error.</param>
    public static Listener Start(
        NodeSettings settings, ApiRoutes routes, AccessLog access, TimeProvider time, Action<bool, string> log) => new(
        "page.listen", settings.Page.Listen!,
        () =>
        {
            var certificate = new WebCertificate(settings, time);
            certificate.Prepare();
            var started = $"The web UI is listening on https://{settings.Page.Listen}. Its certificate's fingerprint is {certificate.Fingerprint()}";
            var tokenAuth = new TokenAuth(
                WebTokenStore.Of(settings.StateDirectory), time, text => access.LogDenial("page", text),
                () => routes.View);
            return (Build(settings, routes, new WebAuthMiddleware(tokenAuth, time, access), certificate), started);
        },
        time, log);

    private static WebApplication Build(
        NodeSettings settings, ApiRoutes routes, WebAuthMiddleware auth, WebCertificate certificate) => WebUiApp.Build(
        auth,
        options => options.Listen(settings.Page.Listen!, listen => listen.UseHttps(certificate.Handshake())),
        app =>
        {
            app.Use(ResponseBuffers.Finish);
            app.UseRouting();
            routes.Map(app);
        });
}
