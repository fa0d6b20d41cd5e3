using System.Net;
using System.Net.Sockets;
using System.Text;
using Ha.Daemon.Alerts;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.Resources.Proxy;

namespace Ha.Tests.Node.Alerts;

public sealed class WebhookReceiverTests
{
    private const int Events = 1000;

    [Fact]
    public async Task A_receiver_that_ends_the_connection_after_each_answer_gets_every_event_at_once()
    {
        using var web = new TcpListener(IPAddress.Loopback, 0);
        web.Start();
        using var end = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var taken = Take(web, end.Token);
        using var receiver = new WebhookReceiver(SiteProxy.None);
        var alert = new Alert { Id = "chat", Path = Alert.Webhook };
        var happened = new AlertEvent("node", "n1", ValueMap<string>.Of([new("desc", "member")]));
        for (var number = 1; number <= Events; number++)
        {
            var answer = await receiver.Send(
                AlertNotification.Of(
                    alert, $"http://{web.LocalEndpoint}/", new AlertEntry(number, happened, DateTimeOffset.UnixEpoch, 0),
                    Cib.Empty),
                end.Token);
            Assert.Equal("", answer.Error);
        }

        Assert.Equal(Events, await taken);
    }

    // As small servers do: the old version of HTTP, and not a word of the connection, which is over.
    private static async Task<int> Take(TcpListener listener, CancellationToken cancel)
    {
        var taken = 0;
        while (taken < Events)
        {
            using var client = await listener.AcceptTcpClientAsync(cancel);
            var stream = client.GetStream();
            var request = new StringBuilder();
            var buffer = new byte[4096];
            var length = 1;
            while (length > 0 && !request.ToString().EndsWith('}'))
            {
                length = await stream.ReadAsync(buffer, cancel);
                request.Append(Encoding.UTF8.GetString(buffer, 0, length));
            }

            if (length > 0)
            {
                await stream.WriteAsync("HTTP/1.0 204 No Content\r\n\r\n"u8.ToArray(), cancel);
                taken++;
            }
        }

        return taken;
    }
}
