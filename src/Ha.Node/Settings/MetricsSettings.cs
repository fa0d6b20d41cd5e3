using System.Net;

namespace Ha.Node.Settings;

/// <summary>Who may have a node's metrics.</summary>
internal sealed record MetricsSettings
{
    /// <summary>Where they can be read; null for nowhere.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>They are served by TLS, with the page's certificate.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>The collector that they are sent to; null for none.</summary>
    public Uri? Collector { get; init; }

    /// <summary>How often they are sent.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Somebody wants them.</summary>
    public bool IsOn => Listen is not null || Collector is not null;
}
