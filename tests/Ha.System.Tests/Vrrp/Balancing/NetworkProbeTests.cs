using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ha.InformationBase.Checks;
using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>HTTP checks against servers on the loopback interface that answer well and badly.</summary>
public sealed class NetworkProbeTests
{
    [Theory]
    [InlineData("HTTP/1.1 204 No Content\r\n\r\n", false, "")]
    [InlineData("HTTP/1.0 200 OK\r\n\r\n", true, "")]
    [InlineData("HTTP/1.1 302 Found\r\nLocation: /b\r\n\r\n", false, "GET /a?b=%20 returned status 302")]
    [InlineData("HTTP/1.1 100\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\n", false, "")]
    [InlineData("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 503 X\r\n\r\n", true, "GET /a?b=%20 returned status 503")]
    [InlineData("SSH-2.0-OpenSSH_9.2\r\n", false, "the response from SERVER is not HTTP")]
    [InlineData("HTTP/1.1 2", false, "SERVER closed the connection without an HTTP response")]
    public async Task The_status_line_decides(string response, bool isTls, string expected)
    {
        var request = "";
        var failure = await Probe(isTls, Eventually.Limit, async stream =>
        {
            var buffer = new byte[1024];
            request = Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer));
            await stream.WriteAsync(Encoding.ASCII.GetBytes(response));
        });
        Assert.Equal(expected, failure);
        Assert.StartsWith("GET /a?b=%20 HTTP/1.1\r\nHost: www.test\r\n", request, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256)]
    [InlineData(TlsCipherSuite.TLS_AES_128_GCM_SHA256)]
    public async Task A_server_with_a_single_cipher_suite_passes(TlsCipherSuite suite) =>
        Assert.Equal("", await Probe(true, Eventually.Limit, suite: suite, serve: async stream =>
        {
            _ = await stream.ReadAsync(new byte[1024]);
            await stream.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        }));

    [Fact]
    public async Task An_endless_response_is_cut_off() => Assert.Equal("", await Probe(false, TimeSpan.FromHours(1), async stream =>
    {
        await stream.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        while (true)
        {
            await stream.WriteAsync(new byte[4096]);
        }
    }).WaitAsync(Eventually.Limit));

    [Fact]
    public async Task A_silent_server_fails_at_the_timeout() => Assert.Contains(
        "200ms", await Probe(false, TimeSpan.FromMilliseconds(200), stream => stream.CopyToAsync(Stream.Null)), StringComparison.Ordinal);

    [Theory, InlineData(302, true, false), InlineData(401, false, true), InlineData(500, false, false)]
    [InlineData(408, false, false), InlineData(424, false, false), InlineData(429, false, true)]
    public async Task A_resource_may_redirect_and_a_client_error_is_doubtful(int status, bool isGood, bool isDoubtful)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var http = new HttpProbe("/", "", false, HttpProbe.SuccessfulOrRedirected) { DoubtsClientErrors = true };
        var probing = NetworkProbe.Run(
            (IPEndPoint)listener.LocalEndpoint, http, Eventually.Limit, CancellationToken.None);
        using var server = await listener.AcceptSocketAsync();
        await server.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} X\r\n\r\n"));
        server.Shutdown(SocketShutdown.Send);
        var result = await probing;
        Assert.Equal((isGood, isDoubtful), (result.IsGood, result.IsDoubtful));
    }

    private static async Task<string> Probe(
        bool isTls, TimeSpan timeout, Func<Stream, Task> serve, TlsCipherSuite? suite = null)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _ = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            await serve(isTls ? await AcceptTls(client.GetStream(), suite) : client.GetStream());
        });
        var target = (IPEndPoint)listener.LocalEndpoint;
        var result = await NetworkProbe.Run(
            target, new HttpProbe("/a?b=%20", "www.test", isTls, HttpProbe.Successful), timeout, CancellationToken.None);
        return result.Failure.Replace($"{target}", "SERVER", StringComparison.Ordinal);
    }

    private static async Task<Stream> AcceptTls(Stream plain, TlsCipherSuite? suite)
    {
        using var curve = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var rsa = RSA.Create(2048);
        var request = suite is null ? new CertificateRequest("CN=other", curve, HashAlgorithmName.SHA256)
            : new CertificateRequest("CN=other", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var stream = new SslStream(plain);
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1)),
            CipherSuitesPolicy = suite is { } only && OperatingSystem.IsLinux() ? new CipherSuitesPolicy([only]) : null,
        });
        return stream;
    }
}
