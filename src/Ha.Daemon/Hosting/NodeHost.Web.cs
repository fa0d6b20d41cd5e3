using Ha.Daemon.Web;

namespace Ha.Daemon.Hosting;

/// <summary>Shares the web UI's tokens and its URL with the other nodes.</summary>
internal sealed partial class NodeHost
{
    private volatile string? _webUrl;

    private async Task ShareWebAccess()
    {
        var tokens = new WebTokenSharing(WebTokenStore.Of(_settings.StateDirectory), this, Warn);
        var certificate = new WebCertificate(_settings, TimeProvider.System);
        using var timer = new PeriodicTimer(WebTokenSharing.Interval, TimeProvider.System);
        while (await timer.WaitForNextTickAsync() && !End.IsCompleted)
        {
            if (_webUi is { IsListening: true } && _settings.Page.Listen is { } listen && View.IsActive)
            {
                _webUrl = WebAddress.Of(listen, certificate.ConfiguredNames(), View.Cib.Configuration, _settings.Name);
                OnReportsChanged();
            }

            await tokens.Run();
        }
    }
}
