using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The web UI with a certificate from the site's own authority.</summary>
[Collection(nameof(Browser))]
public sealed class SiteCertificateTests(Browser browser)
{
    private readonly DateTimeOffset _now = TimeProvider.System.GetUtcNow();

    [Fact, Requires(Need.Chromium)]
    public async Task The_chain_is_served_and_a_renewal_behind_a_link_interrupts_nothing()
    {
        await using var cluster = await PaperCluster.Start(Shop.Configuration);
        using var root = Issue("root", null, isAuthority: true);
        using var issuer = Issue("issuer", root, isAuthority: true);
        using var first = Issue("first", issuer);
        using var second = Issue("second", issuer);
        var (chain, key) = (Path.Combine(cluster.Folder, "chain.pem"), Path.Combine(cluster.Folder, "key.pem"));
        Task WriteChain(X509Certificate2 own) =>
            File.WriteAllLinesAsync(chain, [own.ExportCertificatePem(), issuer.ExportCertificatePem()]);
        Task WriteKey(X509Certificate2 own) =>
            File.WriteAllTextAsync(key, own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());

        await Task.WhenAll(WriteChain(first), WriteKey(first));
        var link = File.CreateSymbolicLink(Path.Combine(cluster.Folder, "site.pem"), chain).FullName;
        await using var server = await ServedPage.Of(
            cluster, AccessLog.None, new WebSettings { Certificate = link, Key = key });
        var page = await browser.Open();
        await using var window = page.Context;
        var shown = await (await page.GotoAsync(server.Address))!.SecurityDetailsAsync();
        Assert.Equal(("first", "issuer"), (shown?.SubjectName, shown?.Issuer));
        await page.SignIn(await cluster.Token("ana", "viewer"));

        Assert.Equal("CN=first", await VerifiedSubject(server, root));
        await WriteChain(second);
        Assert.Equal("CN=first", await VerifiedSubject(server, root));
        await WriteKey(second);
        Assert.Equal("CN=second", await VerifiedSubject(server, root));
        await page.ReloadAsync();
        await Expect(page).ToHaveTitleAsync("HEALTHY · shop");
    }

    // The browser trusts no authority of a test, so this client checks the chain, on a new connection.
    private static async Task<string> VerifiedSubject(ServedPage server, X509Certificate2 root)
    {
        var address = new Uri(server.Address);
        using var connection = new TcpClient();
        await connection.ConnectAsync(address.Host, address.Port);
        await using var tls = new SslStream(connection.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                CustomTrustStore = { root },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
        return tls.RemoteCertificate!.Subject;
    }

    private X509Certificate2 Issue(string name, X509Certificate2? issuer, bool isAuthority = false)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        var (from, until) = (_now.AddDays(-1), _now.AddDays(90));
        return issuer is null ? request.CreateSelfSigned(from, until)
            : request.Create(issuer, from, until, RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(key);
    }
}
