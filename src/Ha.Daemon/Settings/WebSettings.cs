using System.Net;

namespace Ha.Daemon.Settings;

/// <summary>The settings for serving the web UI over the network.</summary>
internal sealed record WebSettings
{
    /// <summary>The listen address; null to disable network access.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>The path of the PEM certificate, including its chain; null to use a self-signed certificate.</summary>
    public string? Certificate { get; init; }

    /// <summary>The path of the private key; null if the key is in the certificate file.</summary>
    public string? Key { get; init; }
}
