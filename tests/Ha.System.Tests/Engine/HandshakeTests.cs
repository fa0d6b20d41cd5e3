using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

/// <summary>The TLS handshake on the engine's port.</summary>
public sealed class HandshakeTests
{
    [Fact]
    public async Task The_issuer_that_a_clients_certificate_names_is_not_downloaded()
    {
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        using var engine = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        engine.Start();
        using var certificate = IssuedBy($"http://{issuer.LocalEndpoint}/issuer.crt");
        using var key = ClusterKey.Of(ClusterKey.Generate())!;
        var trust = new PeerTrust(key, () => new Ha.Engine.NodeList());
        using var connection = new TcpClient(AddressFamily.InterNetwork);
        await connection.ConnectAsync((IPEndPoint)engine.LocalEndpoint);
        await using var client = new SslStream(connection.GetStream());
        await using var server = new SslStream(new NetworkStream(await engine.AcceptSocketAsync(), ownsSocket: true));

        var connecting = Handshake.Secure(
            client, SslStreamCertificateContext.Create(certificate, null, offline: true), _ => true, default);
        await Assert.ThrowsAsync<AuthenticationException>(
            () => Handshake.Secure(server, trust, _ => false, servesRequests: false, default));
        await connecting.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.False(issuer.Pending());
    }

    private static X509Certificate2 IssuedBy(string url)
    {
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=client", own, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509AuthorityInformationAccessExtension(null, [url]));
        using var issued = request.Create(
            new X500DistinguishedName("CN=authority"), X509SignatureGenerator.CreateForECDsa(authority),
            DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100), [1]);
        return issued.CopyWithPrivateKey(own);
    }
}
