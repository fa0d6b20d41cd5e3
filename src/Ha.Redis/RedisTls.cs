using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Databases.Server;
using Ha.Resources.Tls;

namespace Ha.Redis;

/// <summary>Builds the agent's TLS settings from the certificates in the server's configuration.</summary>
internal static class RedisTls
{
    /// <summary>Returns options that verify a server as Redis verifies its primary: by the certificate authority, not
    /// by name. The agent identifies itself with the local server's certificate.</summary>
    /// <exception cref="IOException">A file is missing or invalid.</exception>
    public static SslClientAuthenticationOptions OptionsOf(RedisConfig config, ServerAccount account)
    {
        string Read(string name, string fallback) => config.Value(name, config.Value(fallback)) is { Length: > 0 } path
            ? account.Impersonate(() => File.ReadAllText(path))
            : throw new IOException($"the resource has tls = true, but {fallback} is not set in the Redis configuration file");
        try
        {
            var own = X509Certificate2.CreateFromPem(
                Read("tls-client-cert-file", "tls-cert-file"), Read("tls-client-key-file", "tls-key-file"));
            var options = TlsOptions.ForClient("redis");
            options.CertificateChainPolicy!.TrustMode = X509ChainTrustMode.CustomRootTrust;
            options.CertificateChainPolicy.CustomTrustStore.ImportFromPem(Read("tls-ca-cert-file", "tls-ca-cert-file"));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(own, null, offline: true);
            options.RemoteCertificateValidationCallback = (_, _, _, errors) =>
                (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
            return options;
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            throw new IOException($"the server's TLS certificate or key cannot be read: {e.Message}");
        }
    }
}
