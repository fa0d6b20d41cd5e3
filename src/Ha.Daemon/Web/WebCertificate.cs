using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Api;
using Ha.Daemon.Settings;
using Ha.Resources.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Ha.Daemon.Web;

/// <summary>Provides the web UI's TLS certificate: the configured one, reloaded when its file changes, or a self-signed
/// one.</summary>
/// <param name="settings">The node's settings.</param>
/// <param name="time">The clock.</param>
internal sealed class WebCertificate(NodeSettings settings, TimeProvider time)
{
    // The validity period of the self-signed certificate. It is long because users accept the fingerprint manually and
    // should not have to repeat that.
    private const int SelfSignedYears = 10;

    // The web UI and the metrics endpoint may start at the same time, and must not both generate a certificate.
    private static readonly Lock s_making = new();

    private readonly Lock _gate = new();
    private (string Certificate, string Key, SslStreamCertificateContext Context)? _read;

    public string CertificateFile => settings.Page.Certificate ?? Path.Combine(settings.StateDirectory, "page.pem");

    private string KeyFile => settings.Page.Key ?? CertificateFile;

    /// <summary>Generates a self-signed certificate if none is configured and none exists yet.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public void Prepare()
    {
        lock (s_making)
        {
            if (settings.Page.Certificate is null && !File.Exists(CertificateFile)
                && PrivateFile.Write(CertificateFile, CreateSelfSigned()) is { Length: > 0 } error)
            {
                throw new IOException($"{CertificateFile} cannot be written: {error}");
            }
        }
    }

    /// <summary>True if a daemon generated the certificate.</summary>
    public bool IsGenerated => settings.Page.Certificate is null && Current().TargetCertificate is var own
        && own.Issuer == own.Subject && own.Subject.Contains("O=HaCluster", StringComparison.Ordinal);

    /// <summary>Replaces the self-signed certificate. Returns an error message, or empty on success.</summary>
    public string Renew() => PrivateFile.Write(CertificateFile, CreateSelfSigned());

    /// <summary>Returns TLS options that use the current certificate for each new connection.</summary>
    public TlsHandshakeCallbackOptions Handshake() => new()
    {
        OnConnection = _ =>
        {
            var options = TlsOptions.ForServer(Current());
            options.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
            return ValueTask.FromResult(options);
        },
    };

    /// <summary>Returns the certificate, reloading it if its files have changed. The previous one stays in use while
    /// they are invalid, as between the writes of a renewal.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="CryptographicException">The file is not a valid certificate, or the key does not
    /// match.</exception>
    public SslStreamCertificateContext Current()
    {
        lock (_gate)
        {
            try
            {
                // The contents are compared, because the time of a symbolic link does not change with its target.
                var (certificate, key) = (File.ReadAllText(CertificateFile), File.ReadAllText(KeyFile));
                if (_read is not { } read || read.Certificate != certificate || read.Key != key)
                {
                    _read = read = (certificate, key, ContextOf(certificate, key));
                }

                return read.Context;
            }
            catch (Exception e) when (_read is { } last
                && e is IOException or CryptographicException or UnauthorizedAccessException)
            {
                return last.Context;
            }
        }
    }

    /// <summary>Returns the certificate's SHA-256 fingerprint in the format that browsers show; null if there is no
    /// certificate yet.</summary>
    public string? Fingerprint() => File.Exists(CertificateFile)
        ? string.Join(':', Current().TargetCertificate.GetCertHash(HashAlgorithmName.SHA256).Select(part => part.ToString("X2")))
        : null;

    /// <summary>Returns the DNS names in the configured certificate; none if it is missing or unreadable.</summary>
    public IReadOnlyList<string> ConfiguredNames()
    {
        try
        {
            return settings.Page.Certificate is null ? [] : Current().TargetCertificate.Extensions
                .OfType<X509SubjectAlternativeNameExtension>().SelectMany(names => names.EnumerateDnsNames()).ToList();
        }
        catch (Exception e) when (e is IOException or CryptographicException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private SslStreamCertificateContext ContextOf(string certificate, string key)
    {
        try
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(certificate);
            var own = X509Certificate2.CreateFromPem(certificate, key);
            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (ArgumentException e)
        {
            throw new CryptographicException($"the key in {KeyFile} does not match the certificate in {CertificateFile}", e);
        }
    }

    private string CreateSelfSigned()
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
        using var made = request.CreateSelfSigned(now.AddDays(-1), now.AddYears(SelfSignedYears));
        return made.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem() + "\n";
    }
}
