using System.Net;
using System.Net.Sockets;
using System.Text;
using Ha.Vrrp.Config;
using Ha.Vrrp.Notify;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Link;

/// <summary>Alerts to servers that are silent, or say too much: each change is told, or said to be lost.</summary>
public sealed class RoleAlertsTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_silent_mail_server_ends_no_alerts()
    {
        using var mail = new TcpListener(IPAddress.Loopback, 0);
        using var web = new TcpListener(IPAddress.Loopback, 0);
        mail.Start();
        web.Start();
        var told = Answer(web, 5, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray());
        var problems = new List<string>();
        var alerts = new VrrpAlerts
        {
            Webhook = $"http://{web.LocalEndpoint}/", SmtpServer = $"{mail.LocalEndpoint}", SmtpFrom = "ha@example.org", SmtpTo = ["ops@example.org"],
        };
        await using (var way = new RoleAlerts(alerts, "a", text => { lock (problems) { problems.Add(text); } }, s_patience))
        {
            for (var count = 0; count < 5; count++)
            {
                way.Enqueue(Change(VirtualRouterRole.Active));
            }

            await told.WaitAsync(TimeSpan.FromMinutes(1));
        }

        Assert.Equal(5, problems.Count(text => text.StartsWith("Sending a mail alert timed out after 1 s: router", StringComparison.Ordinal)));
        Assert.Equal(5, problems.Count);
    }

    [Fact]
    public async Task The_answer_of_a_webhook_is_not_read()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        var sent = Answer(web, 1, [.. "HTTP/1.1 200 OK\r\nContent-Length: 600000000\r\n\r\n"u8, .. new byte[64 * 1024 * 1024]]);
        await using (var way = new RoleAlerts(new VrrpAlerts { Webhook = $"http://{web.LocalEndpoint}/" }, "a", _ => { }))
        {
            way.Enqueue(Change(VirtualRouterRole.Active));
        }

        Assert.InRange(await sent.WaitAsync(TimeSpan.FromMinutes(1)), 0, 32 * 1024 * 1024);
    }

    [Theory]
    [InlineData("")]
    [InlineData("220 ")]
    public async Task A_mail_server_without_line_ends_is_given_up(string start)
    {
        using var mail = new TcpListener(IPAddress.Loopback, 0);
        mail.Start();
        var sent = Answer(mail, 1, [.. Encoding.ASCII.GetBytes(start), .. new byte[64 * 1024 * 1024]], waits: false);
        var problem = Assert.Single(await Mail(mail, "a@example.org", "b@example.org"));
        Assert.InRange(await sent.WaitAsync(TimeSpan.FromMinutes(1)), 0, 32 * 1024 * 1024);
        Assert.Equal("Cannot send a mail alert: Smtp server returned an invalid response.", problem);
    }

    [Fact]
    public async Task A_mail_reaches_each_recipient_also_without_a_domain()
    {
        using var mail = new TcpListener(IPAddress.Loopback, 0);
        mail.Start();
        var relay = Relay(mail);
        Assert.Empty(await Mail(mail, "ha", "ops@example.org", "root"));
        var lines = await relay.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.All(
            [
                $"MAIL FROM:<ha@{Dns.GetHostName()}>", "RCPT TO:<ops@example.org>", "RCPT TO:<root@localhost>",
                "Subject: web on a: active", Change(VirtualRouterRole.Active).Describe(), "QUIT",
            ],
            line => Assert.Contains(line, lines));
    }

    [Fact]
    public async Task A_refused_recipient_is_logged_with_the_reply()
    {
        using var mail = new TcpListener(IPAddress.Loopback, 0);
        mail.Start();
        var relay = Relay(mail);
        var problem = Assert.Single(await Mail(mail, "ha@example.org", "unknown@example.org"));
        Assert.DoesNotContain("DATA", await relay.WaitAsync(TimeSpan.FromMinutes(1)));
        Assert.Contains("no such user", problem, StringComparison.Ordinal);
    }

    // Sends one alert, and returns what was logged.
    private static async Task<List<string>> Mail(TcpListener server, string from, params string[] to)
    {
        var problems = new List<string>();
        var alerts = new VrrpAlerts { SmtpServer = $"{server.LocalEndpoint}", SmtpFrom = from, SmtpTo = [.. to] };
        await using (var way = new RoleAlerts(alerts, "a", problems.Add))
        {
            way.Enqueue(Change(VirtualRouterRole.Active));
        }

        return problems;
    }

    // Serves one SMTP connection, and returns the client's lines.
    private static async Task<List<string>> Relay(TcpListener listener)
    {
        using var client = await listener.AcceptTcpClientAsync();
        using var reader = new StreamReader(client.GetStream());
        await client.GetStream().WriteAsync("220 relay\r\n"u8.ToArray());
        var lines = new List<string>();
        while (!lines.Contains("QUIT") && await reader.ReadLineAsync() is { } line)
        {
            lines.Add(line);
            var reply = line switch
            {
                "DATA" => "354 go on\r\n",
                "QUIT" => "221 bye\r\n",
                "RCPT TO:<unknown@example.org>" => "550 no such user\r\n",
                not "." when lines.Contains("DATA") => "",
                _ => "250 ok\r\n",
            };
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(reply));
        }

        return lines;
    }

    // How many bytes were taken of the last answer.
    private static async Task<long> Answer(TcpListener listener, int times, byte[] answer, bool waits = true)
    {
        long taken = 0;
        for (var count = 0; count < times; count++)
        {
            using var client = await listener.AcceptTcpClientAsync();
            var stream = client.GetStream();
            var request = new StringBuilder();
            var buffer = new byte[4096];
            while (waits && !request.ToString().Contains("\"at\"", StringComparison.Ordinal))
            {
                request.Append(Encoding.ASCII.GetString(buffer, 0, await stream.ReadAsync(buffer)));
            }

            taken = 0;
            try
            {
                while (taken < answer.Length)
                {
                    var part = answer.AsMemory((int)taken, (int)Math.Min(64 * 1024, answer.Length - taken));
                    await stream.WriteAsync(part);
                    taken += part.Length;
                }
            }
            catch (IOException)
            {
                // Nobody wanted more.
            }
        }

        return taken;
    }

    private static RoleChange Change(VirtualRouterRole to) =>
        new("web", VirtualRouterRole.Backup, to, RoleCause.Silence, 100, DateTimeOffset.UnixEpoch);
}
