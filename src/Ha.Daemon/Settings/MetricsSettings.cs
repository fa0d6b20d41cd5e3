using System.Net;

namespace Ha.Daemon.Settings;

/// <summary>The <c>metrics</c> settings of node.conf.</summary>
internal sealed record MetricsSettings
{
    /// <summary>The address of the Prometheus endpoint; null if it is disabled.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>True to serve metrics over TLS, with the web UI's certificate.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>The URL of the OTLP collector; null if push is disabled.</summary>
    public Uri? Collector { get; init; }

    /// <summary>The interval between pushes to the collector.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>True if metrics are served or pushed.</summary>
    public bool IsOn => Listen is not null || Collector is not null;
}
