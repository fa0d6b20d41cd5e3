using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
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

    private static async Task<string> Probe(bool isTls, TimeSpan timeout, Func<Stream, Task> serve)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        _ = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync();
            await serve(isTls ? await AcceptTls(client.GetStream()) : client.GetStream());
        });
        var target = (IPEndPoint)listener.LocalEndpoint;
        var result = await NetworkProbe.Run(
            target, new HttpProbe("/a?b=%20", "www.test", isTls, HttpProbe.Successful), timeout, CancellationToken.None);
        return result.Failure.Replace($"{target}", "SERVER", StringComparison.Ordinal);
    }

    private static async Task<Stream> AcceptTls(Stream plain)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var stream = new SslStream(plain);
        await stream.AuthenticateAsServerAsync(new CertificateRequest("CN=other", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1)));
        return stream;
    }
}
