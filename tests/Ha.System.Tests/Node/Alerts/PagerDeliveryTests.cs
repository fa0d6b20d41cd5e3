using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Ha.Daemon.Alerts;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Proxy;

namespace Ha.Tests.Node.Alerts;

/// <summary>An outage opens, updates and resolves one incident in Alertmanager, and in a mock of PagerDuty.</summary>
public sealed class PagerDeliveryTests : IDisposable
{
    private static readonly ConditionRecord s_outage =
        new("resource-down/web", "resource-down", "web", "", "critical", 1, "", "web is \"down\"", "ha why web");

    private readonly WebhookReceiver _receiver = new(SiteProxy.None);
    private readonly string _address = $"127.0.0.1:{TestPorts.Next()}";
    private readonly string _directory = Directory.CreateTempSubdirectory("ha-pager-").FullName;

    public void Dispose()
    {
        _receiver.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory, Requires(Need.Alertmanager), Trait("Tier", "full/integration")]
    [InlineData("", 0)]
    [InlineData("/api/v2/alerts/", 60)]
    public async Task Alertmanager_has_one_alert_until_the_outage_ends(string path, int ageSeconds)
    {
        File.WriteAllText($"{_directory}/config", "route: { receiver: none }\nreceivers: [ { name: none } ]\n");
        using var server = Process.Start(
            "/usr/bin/prometheus-alertmanager",
            [
                $"--config.file={_directory}/config", $"--storage.path={_directory}", "--log.level=error",
                $"--web.listen-address={_address}", "--cluster.listen-address=",
            ]);
        try
        {
            var alert = new Alert { Id = "am", Path = Alert.Alertmanager };
            await Eventually.EqualAsync("", () => Send(alert, path, new(s_outage, IsOver: false), ageSeconds));
            Assert.Equal([s_outage.Text], await Summaries());
            var updated = s_outage with { Text = "its start failed", Cause = "node-down/n1" };
            Assert.Equal("", await Send(alert, path, new(updated, IsOver: false)));
            Assert.Equal([updated.Text], await Summaries());
            Assert.Equal("", await Send(alert, path, new(updated, IsOver: true)));
            Assert.Empty(await Summaries());
        }
        finally
        {
            server.Kill();
            await server.WaitForExitAsync();
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2000)]
    public async Task PagerDuty_gets_its_required_fields_within_their_limits_and_the_same_key_at_the_end(int length)
    {
        using var mock = new HttpListener { Prefixes = { $"http://{_address}/v2/" } };
        mock.Start();
        var alert = new Alert { Id = "pd", Path = Alert.PagerDuty, Parameters = ValueMap<string>.Of([new("secret", "R0K\n")]) };
        var outage = s_outage with { Key = new string('k', length), Text = new string('t', length) };
        async Task<JsonNode> Exchange(bool isOver)
        {
            var sending = Send(alert, "/v2/enqueue", new(outage, isOver));
            var call = await mock.GetContextAsync().WaitAsync(Eventually.Limit);
            var body = await JsonNode.ParseAsync(call.Request.InputStream);
            call.Response.StatusCode = (int)HttpStatusCode.Accepted;
            call.Response.Close();
            Assert.Equal(("", "R0K"), (await sending, $"{body!["routing_key"]}"));
            return body;
        }

        var (trigger, resolve) = (await Exchange(isOver: false), await Exchange(isOver: true));
        var payload = trigger["payload"]!;
        Assert.Equal("trigger resolve critical", $"{trigger["event_action"]} {resolve["event_action"]} {payload["severity"]}");
        Assert.Equal($"{trigger["dedup_key"]}", $"{resolve["dedup_key"]}");
        Assert.InRange($"{trigger["dedup_key"]}".Length, 1, 255);
        Assert.InRange($"{payload["summary"]}".Length, 1, 1024);
        Assert.NotEmpty($"{payload["source"]}");
    }

    private async Task<List<string>> Summaries()
    {
        using var client = new HttpClient();
        var alerts = JsonNode.Parse(await client.GetStringAsync($"http://{_address}/api/v2/alerts"))!.AsArray();
        return [.. alerts.Select(one => $"{one!["annotations"]!["summary"]}")];
    }

    private async Task<string> Send(Alert alert, string path, ConditionChange change, int ageSeconds = 0)
    {
        var entry = new AlertEntry(1, ConditionAlerts.Of(change), DateTimeOffset.UtcNow.AddSeconds(-ageSeconds), 0);
        var notification = AlertNotification.Of(alert, $"http://{_address}{path}", entry, Cib.Empty);
        return (await _receiver.Send(notification, CancellationToken.None)).Error;
    }
}
