using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Cli;
using Ha.Node.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Ha.Node.Web;

/// <summary>What the page shows of itself before a browser trusts it: the certificate that the settings name, read
/// again when it was renewed, or one that the node made itself once.</summary>
/// <param name="settings">The node's settings.</param>
/// <param name="time">The clock.</param>
internal sealed class PageCertificate(NodeSettings settings, TimeProvider time)
{
    // A person trusts its fingerprint, and should not have to again.
    private const int YearsOfOwn = 10;

    // The page and the metrics may begin at the same time.
    private static readonly Lock s_making = new();

    private readonly Lock _gate = new();
    private (DateTime WrittenAt, SslStreamCertificateContext Context)? _read;

    private string CertificateFile => settings.Page.Certificate ?? Path.Combine(settings.StateFolder, "page.pem");

    private string KeyFile => settings.Page.Key ?? CertificateFile;

    /// <summary>Makes one where none is named and none was made.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    public void Prepare()
    {
        lock (s_making)
        {
            if (settings.Page.Certificate is null && !File.Exists(CertificateFile)
                && PrivateFile.Write(CertificateFile, MakeOwn()) is { Length: > 0 } error)
            {
                throw new IOException($"{CertificateFile} cannot be written: {error}");
            }
        }
    }

    /// <summary>How a server shows it: as it is at each connection.</summary>
    public TlsHandshakeCallbackOptions Handshake() => new()
    {
        OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = Current(),
            EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        }),
    };

    /// <summary>The certificate as it is now.</summary>
    /// <exception cref="IOException">It cannot be read.</exception>
    /// <exception cref="CryptographicException">It is none, or the key is another one's.</exception>
    public SslStreamCertificateContext Current()
    {
        lock (_gate)
        {
            var writtenAt = File.GetLastWriteTimeUtc(CertificateFile);
            if (_read is not { } read || read.WrittenAt != writtenAt)
            {
                var chain = new X509Certificate2Collection();
                chain.ImportFromPemFile(CertificateFile);
                var own = X509Certificate2.CreateFromPemFile(CertificateFile, KeyFile);
                _read = read = (writtenAt, SslStreamCertificateContext.Create(own, chain, offline: true));
            }

            return read.Context;
        }
    }

    /// <summary>SHA-256 of the certificate, as browsers show it; null where there is none yet.</summary>
    public string? Fingerprint() => File.Exists(CertificateFile)
        ? string.Join(':', Current().TargetCertificate.GetCertHash(HashAlgorithmName.SHA256).Select(part => part.ToString("X2")))
        : null;

    private string MakeOwn()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN=\"{settings.Name.Replace('"', ' ')}\", O=HaCluster", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in new[] { settings.Name, Environment.MachineName, "localhost" }
            .Where(name => Uri.CheckHostName(name) == UriHostNameType.Dns).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            names.AddDnsName(name);
        }

        names.AddIpAddress(IPAddress.Loopback);
        IPAddress[] everywhere = [IPAddress.Any, IPAddress.IPv6Any, IPAddress.Loopback];
        foreach (var address in new[] { settings.Page.Listen?.Address, settings.Metrics.Listen?.Address }
            .OfType<IPAddress>().Distinct().Except(everywhere))
        {
            names.AddIpAddress(address);
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], false));
        var now = time.GetUtcNow();
        using var made = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(YearsOfOwn));
        return made.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem() + "\n";
    }
}
