using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Ha.Resources.Tls;

/// <summary>Creates the options for TLS connections, so that no handshake downloads anything.</summary>
/// <remarks>By default, .NET fetches a missing issuer from the URL in the peer's certificate, before the validation
/// callback can refuse that peer. Any client could then make the daemon send a request to any address.</remarks>
public static class TlsOptions
{
    /// <summary>Returns the options for the client side of a connection.</summary>
    /// <param name="targetHost">The name to send to the server; empty for none.</param>
    public static SslClientAuthenticationOptions ForClient(string targetHost) =>
        new() { TargetHost = targetHost, CertificateChainPolicy = OfflinePolicy() };

    /// <summary>Returns the options for the server side of a connection.</summary>
    /// <param name="certificate">The certificate that the server presents.</param>
    public static SslServerAuthenticationOptions ForServer(SslStreamCertificateContext certificate) =>
        new() { ServerCertificateContext = certificate, CertificateChainPolicy = OfflinePolicy() };

    private static X509ChainPolicy OfflinePolicy() =>
        new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
}
