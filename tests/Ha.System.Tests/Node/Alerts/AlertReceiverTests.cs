using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Ha.Daemon.Alerts;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.Resources.Proxy;
using Ha.Resources.Secrets;

namespace Ha.Tests.Node.Alerts;

/// <summary>Mail and webhooks, with real servers on loopback.</summary>
public sealed class AlertReceiverTests : IDisposable
{
    private static readonly DateTimeOffset s_at = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000);
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-secrets-").FullName;
    private readonly List<string> _journal = [];
    private readonly AlertReceivers _receivers;
    private TimeSpan _timeout = TimeSpan.FromSeconds(30);

    public AlertReceiverTests()
    {
        var store = new SecretStore(_folder, null);
        Assert.Equal("", store.Save("mail", "secret"));
        Assert.Equal("", store.Save("chat", "Bearer abc"));
        _receivers = new AlertReceivers(store, _journal.Add, SiteProxy.None);
    }

    public void Dispose()
    {
        _receivers.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_mail_has_the_event_in_words_and_nothing_that_steers()
    {
        using var server = new MailServer();
        var answer = await Tell(Alert.Mail, "ops@example.com", ("server", $"127.0.0.1:{server.Port}"), ("from", "ha@web.example"));
        Assert.Equal(DeliveryResult.Delivered, answer);
        var mail = Assert.Single(server.Mails);
        Assert.StartsWith("plain\n", mail, StringComparison.Ordinal);
        Assert.Contains("\nTo: ops@example.com\n", mail, StringComparison.Ordinal);
        Assert.Contains("\nFrom: ha@web.example\n", mail, StringComparison.Ordinal);
        Assert.Contains("\nSubject: [ha web] start of vip on n2: it broke\\u000d\\u000aBcc: x@y\n", Unfolded(mail), StringComparison.Ordinal);
        Assert.DoesNotContain("\nBcc:", mail, StringComparison.Ordinal);
        Assert.Contains("\nMessage-Id: <5001.1000000000.ops@ha>\n", mail, StringComparison.Ordinal);
        Assert.Contains("ha why vip", mail, StringComparison.Ordinal);
        Assert.True(server.HasQuit);
    }

    [Fact]
    public async Task A_mail_server_that_requires_authentication_is_retried()
    {
        using var server = new MailServer(refusal: "530 authentication required");
        var answer = await Tell(Alert.Mail, "ops@example.com", ("server", $"127.0.0.1:{server.Port}"));
        Assert.Contains("authentication required", answer.Error, StringComparison.Ordinal);
        Assert.False(answer.IsFinal);
    }

    [Fact]
    public async Task Credentials_in_a_webhook_url_are_sent_as_basic_authentication()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        var sending = Tell(Alert.Webhook, $"http://user:p%40ss@{web.LocalEndpoint}/");
        using var client = await web.AcceptTcpClientAsync();
        using var reader = new StreamReader(client.GetStream());
        var headers = new List<string>();
        while (await reader.ReadLineAsync() is { Length: > 0 } line)
        {
            headers.Add(line);
        }

        await client.GetStream().WriteAsync("HTTP/1.1 204 No Content\r\n\r\n"u8.ToArray());
        Assert.Equal(DeliveryResult.Delivered, await sending);
        Assert.Contains($"Authorization: Basic {Convert.ToBase64String("user:p@ss"u8)}", headers);
    }

    [Fact]
    public async Task A_password_goes_only_to_a_server_that_this_host_trusts()
    {
        using var server = new MailServer(offersTls: true);
        (string, string)[] settings =
            [("server", $"127.0.0.1:{server.Port}"), ("user", "ha"), ("password", "secret://mail")];
        var refused = await Tell(Alert.Mail, "ops@example.com", settings);
        Assert.Contains("SSL", refused.Error, StringComparison.Ordinal);
        Assert.False(refused.IsFinal);
        Assert.Equal(DeliveryResult.Delivered, await Tell(Alert.Mail, "ops@example.com", [.. settings, ("tls", "auto")]));
        Assert.StartsWith("tls signed in\n", Assert.Single(server.Mails), StringComparison.Ordinal);
        var missing = await Tell(Alert.Mail, "ops@example.com", ("password", "secret://other"));
        Assert.Contains("ha secret set other", missing.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("550 nobody here", true)]
    [InlineData("451 later", false)]
    public async Task What_a_mail_server_refuses_for_good_is_not_tried_again(string refusal, bool isFinal)
    {
        using var server = new MailServer(refusal: refusal);
        var answer = await Tell(Alert.Mail, "ops@example.com", ("server", $"127.0.0.1:{server.Port}"));
        Assert.Contains(refusal[4..], answer.Error, StringComparison.Ordinal);
        Assert.Equal(isFinal, answer.IsFinal);
    }

    [Fact]
    public async Task A_webhook_gets_an_object_with_the_secret_in_a_header()
    {
        var port = TestPorts.Next();
        using var server = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        server.Start();
        var telling = Tell(Alert.Webhook, $"http://127.0.0.1:{port}/hook", ("header", "Authorization"), ("secret", "secret://chat"));
        var request = await server.GetContextAsync();
        Assert.Equal("Bearer abc", request.Request.Headers["Authorization"]);
        Assert.Equal("5001-1000000000-ops", request.Request.Headers["Idempotency-Key"]);
        var said = (await JsonNode.ParseAsync(request.Request.InputStream))!;
        request.Response.StatusCode = 204;
        request.Response.Close();
        Assert.Equal(DeliveryResult.Delivered, await telling);
        Assert.Equal("ha/alert/1", (string?)said["schema"]);
        Assert.Equal("resource", (string?)said["kind"]);
        Assert.Equal("it broke\r\nBcc: x@y", (string?)said["details"]!["desc"]);
        Assert.Equal("2001-09-09T01:46:40.000Z", (string?)said["at"]);
    }

    [Theory]
    [InlineData(500, false)]
    [InlineData(429, false)]
    [InlineData(302, true)]
    [InlineData(404, true)]
    public async Task What_a_webhook_refuses_for_good_is_not_tried_again(int code, bool isFinal)
    {
        var port = TestPorts.Next();
        using var server = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        server.Start();
        var telling = Tell(Alert.Webhook, $"http://127.0.0.1:{port}/");
        var request = await server.GetContextAsync();
        request.Response.StatusCode = code;
        request.Response.Close();
        Assert.Equal(new DeliveryResult($"127.0.0.1 returned HTTP status {code}", isFinal), await telling);
    }

    [Fact]
    public async Task A_server_that_is_silent_is_waited_for_no_longer_than_allowed()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        _timeout = TimeSpan.FromSeconds(0.2);
        var port = ((IPEndPoint)silent.LocalEndpoint).Port;
        Assert.Equal(
            new DeliveryResult("no response within 0.2 s", false),
            await Tell(Alert.Mail, "ops@example.com", ("server", $"127.0.0.1:{port}")));
        Assert.Equal(new DeliveryResult("no response within 0.2 s", false), await Tell(Alert.Webhook, $"http://127.0.0.1:{port}/"));
    }

    [Fact]
    public async Task The_journal_gets_a_line()
    {
        Assert.Equal(DeliveryResult.Delivered, await Tell(Alert.Journal, ""));
        Assert.Equal([@"alert ops: start of vip on n2: it broke\u000d\u000aBcc: x@y [5001-1000000000-ops]"], _journal);
    }

    private static string Unfolded(string mail) => mail.Replace("\n ", " ", StringComparison.Ordinal)
        .Replace("\n\t", " ", StringComparison.Ordinal);

    private Task<DeliveryResult> Tell(string path, string recipient, params (string Name, string Value)[] parameters)
    {
        var alert = new Alert
        {
            Id = "ops",
            Path = path,
            Timeout = _timeout,
            Parameters = parameters.ToValueMap(pair => pair.Name, pair => pair.Value),
        };
        var happened = new AlertEvent("resource", "n2", ValueMap<string>.Of(
            [new("task", "start"), new("rsc", "vip"), new("desc", "it broke\r\nBcc: x@y")]));
        var cib = Cib.Empty with { Configuration = Configuration.Empty with { ClusterName = "web" } };
        return _receivers.Send(
            AlertNotification.Of(alert, recipient, new AlertEntry(5001, happened, s_at, s_at.ToUnixTimeSeconds()), cib),
            CancellationToken.None);
    }
}
