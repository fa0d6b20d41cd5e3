using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.Daemon.Metrics;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node.Metrics;

// Meters of one name hear each other.
[Collection("meters")]
public sealed class MetricsCollectorTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_000_000_000));
    private TestNode _node = null!;
    private MetricsCollector _desk = null!;
    private long _index = 10;

    private WebCertificate Certificate => new(new NodeSettings { StateDirectory = _node.Folder }, TimeProvider.System);

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        _desk = new MetricsCollector("i1", _node, new PlanCache(), _time, RouterReadings.Of(_node.Socket));
        Commit(Epoch(3, "n1", "n2"));
    }

    public async Task DisposeAsync()
    {
        await _desk.DisposeAsync();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task The_state_is_told_with_the_cluster_s_name()
    {
        Commit(Result("start", "n1"));
        var lines = await Lines();
        Assert.Contains("# TYPE ha_state gauge", lines);
        Assert.Contains("ha_quorate{cluster=\"t\"} 1", lines);
        Assert.Contains("ha_votes{type=\"needed\",cluster=\"t\"} 2", lines);
        Assert.Contains("ha_member_up{node=\"n2\",cluster=\"t\"} 1", lines);
        Assert.Contains(
            "ha_resource_state{agent=\"ocf:lab:a\",group=\"\",node=\"n1\",resource=\"a\",state=\"started\",cluster=\"t\"} 1", lines);
        Assert.Contains("ha_spare_nodes{resource=\"a\",cluster=\"t\"} 1", lines);
        Assert.Contains("ha_config_changed_timestamp_seconds{cluster=\"t\"} 0", lines);
        Assert.Contains(lines, line => line.StartsWith("ha_build_info{", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_an_epoch_nothing_is_told_that_may_be_wrong_by_now()
    {
        Commit(Result("start", "n1"));
        await Lines();
        _node.Become(_node.View.Cib, new EpochState.Inactive("alone", false, TimeSpan.Zero));
        Hear();
        var lines = await Lines();
        Assert.Contains("ha_quorate{cluster=\"t\"} 0", lines);
        Assert.Contains("ha_state{cluster=\"t\"} 3", lines);
        Assert.DoesNotContain(lines, line => line.StartsWith("ha_resource_", StringComparison.Ordinal)
            || line.StartsWith("ha_node_", StringComparison.Ordinal) || line.StartsWith("ha_moves", StringComparison.Ordinal));
    }

    [Fact]
    public async Task What_moves_after_a_loss_is_told_apart_from_what_a_person_moves()
    {
        Commit(Result("start", "n2"));
        Assert.Contains("ha_moves_total{cause=\"node-lost\",resource=\"a\",cluster=\"t\"} 0", await Lines());
        _time.Advance(TimeSpan.FromSeconds(4));
        Commit(Epoch(4, "n1"));
        Assert.Contains("ha_unavailable_seconds_total{resource=\"a\",cluster=\"t\"} 0", await Lines(step: false));
        _time.Advance(TimeSpan.FromSeconds(3));
        Commit(Intent("T5", "start", "n1"), Result("start", "n1"));
        var lines = await Lines();
        Assert.Contains("ha_moves_total{cause=\"node-lost\",resource=\"a\",cluster=\"t\"} 1", lines);
        Assert.Contains("ha_unavailable_seconds_total{resource=\"a\",cluster=\"t\"} 3", lines);
        Assert.Contains("ha_operation_timeout_ratio{op=\"start\",resource=\"a\",cluster=\"t\"} 0.25", lines);

        Commit(Epoch(5, "n1", "n2"), new CibChange.RequestMove("a", "n2", "", Now));
        Commit(Intent("T9", "stop", "n1"), Result("stop", "n1"));
        Commit(Intent("T9", "start", "n2"), Result("start", "n2"));
        lines = await Lines();
        Assert.Contains("ha_moves_total{cause=\"admin\",resource=\"a\",cluster=\"t\"} 1", lines);
        Assert.Contains("ha_moves_total{cause=\"node-lost\",resource=\"a\",cluster=\"t\"} 1", lines);
    }

    [Fact]
    public async Task Times_of_operations_have_buckets()
    {
        await Lines();
        Commit(Intent("T1", "start", "n1"), Result("start", "n1"));
        Commit(Result("monitor", "n1", 7, new OperationFailure(false)));
        var lines = await Lines();
        Assert.Contains("ha_operation_duration_seconds_bucket{op=\"start\",result=\"ok\",cluster=\"t\",le=\"2.5\"} 0", lines);
        Assert.Contains("ha_operation_duration_seconds_bucket{op=\"start\",result=\"ok\",cluster=\"t\",le=\"5\"} 1", lines);
        Assert.Contains("ha_operations_total{node=\"n1\",op=\"monitor\",resource=\"a\",result=\"failed\",cluster=\"t\"} 1", lines);
        Assert.Contains("ha_resource_failures_total{resource=\"a\",cluster=\"t\"} 1", lines);
    }

    [Fact]
    public async Task Changes_that_are_read_again_are_not_counted_again()
    {
        // Of a program before this one, and of an epoch that this node was not in.
        Commit(Epoch(3, "n1") with { Members = [new EpochMember("n1", "i0")] }, Result("start", "n1"));
        Commit(Epoch(4, "n2"), Intent("T1", "start", "n2"), Result("start", "n2"));
        Assert.Contains("ha_moves_total{cause=\"node-lost\",resource=\"a\",cluster=\"t\"} 0", await Lines());
    }

    [Fact]
    public async Task Users_text_stays_text_in_a_label()
    {
        var board = new MetricsSnapshot();
        board.Add(ClusterMetrics.NodeInfo, 1, ("node", "a\"} 1\nha_state 0 \\ \e[31m"), ("state", new string('x', 9000)));
        using var meter = new MetricMeter("ha", ClusterMetrics.All);
        using var text = new PrometheusText(meter, namesCluster: true);
        var lines = Encoding.UTF8.GetString(await text.Of(board, "c\"\n")).Split('\n');
        Assert.Equal(
            $@"ha_node_info{{node=""a\""}} 1\\u000aha_state 0 \\ \\u001b[31m"",state=""{new string('x', 512)}"",cluster=""c\""\n""}} 1",
            Assert.Single(lines, line => line.Length > 0 && line[0] != '#'));
    }

    [Fact]
    public async Task However_often_labels_change_each_stays_itself()
    {
        using var meter = new MetricMeter("ha", ClusterMetrics.All);
        using var text = new PrometheusText(meter, namesCluster: false);
        for (var round = 0; round < 30; round++)
        {
            var board = new MetricsSnapshot();
            for (var node = 0; node < 40; node++)
            {
                board.Add(ClusterMetrics.NodeInfo, 1, ("node", $"n{node}"), ("state", $"s{round}"));
            }

            var lines = Encoding.UTF8.GetString(await text.Of(board, "")).Split('\n');
            Assert.Equal(40, lines.Count(line => line.EndsWith($",state=\"s{round}\"}} 1", StringComparison.Ordinal)));
            Assert.Equal(42, lines.Count(line => line.Length > 0));
        }
    }

    [Fact]
    public async Task The_exporter_s_names_are_there_on_request()
    {
        Commit(Result("start", "n1"));
        var text = Encoding.UTF8.GetString(await _desk.Text(MetricsCollector.ExporterFormat, CancellationToken.None));
        Assert.Contains("ha_cluster_pacemaker_nodes{node=\"n2\",status=\"dc\",type=\"member\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("ha_cluster_pacemaker_nodes{node=\"n1\",status=\"dc\",type=\"member\"} 0\n", text, StringComparison.Ordinal);
        Assert.Contains("ha_cluster_corosync_quorate{} 1\n", text, StringComparison.Ordinal);
        Assert.Contains(
            "{agent=\"ocf:lab:a\",clone=\"\",group=\"\",managed=\"true\",node=\"n1\",resource=\"a\",role=\"started\",status=\"active\"} 1\n",
            text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Anybody_who_reaches_the_address_may_read_and_do_nothing_else()
    {
        var place = FreePlace();
        var log = new List<string>();
        using (var taken = new TcpListener(place))
        {
            taken.Start();
            _desk.Open(new MetricsSettings { Listen = place }, Certificate, (isTrouble, text) => Add(log, $"{isTrouble} {text}"));
            Eventually.True(() => Count(log) >= 1);
            Assert.Contains("Retrying until it succeeds.", log[0], StringComparison.Ordinal);
        }

        _time.Advance(TimeSpan.FromSeconds(10));
        Eventually.True(() => Count(log) >= 2);
        Assert.Equal($"False Serving metrics at http://{place}/metrics", log[1]);
        using var client = new HttpClient { BaseAddress = new Uri($"http://{place}") };
        using var good = await client.GetAsync("/metrics");
        Assert.Equal("text/plain; version=0.0.4; charset=utf-8", good.Content.Headers.ContentType?.ToString());
        Assert.Contains("ha_state", await good.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        foreach (var (path, method, expected) in ((string, HttpMethod, HttpStatusCode)[])
        [
            ("/metrics?format=xml", HttpMethod.Get, HttpStatusCode.BadRequest), ("/v1/status", HttpMethod.Get, HttpStatusCode.NotFound),
            ("/metrics", HttpMethod.Post, HttpStatusCode.MethodNotAllowed),
        ])
        {
            using var request = new HttpRequestMessage(method, path);
            using var bad = await client.SendAsync(request);
            Assert.Equal(expected, bad.StatusCode);
            Assert.Contains("\"text\"", await bad.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task They_are_served_by_TLS_with_the_page_s_certificate_where_that_is_set()
    {
        var place = FreePlace();
        var log = new List<string>();
        _desk.Open(
            new MetricsSettings { Listen = place, IsEncrypted = true }, Certificate,
            (isTrouble, text) => Add(log, $"{isTrouble} {text}"));
        Eventually.True(() => Count(log) >= 1);
        Assert.Equal($"False Serving metrics at https://{place}/metrics", log[0]);
        var shown = "";
        using var hand = new HttpClientHandler
        {
            ServerCertificateCustomValidationCallback = (_, certificate, _, _) =>
            {
                shown = certificate!.GetCertHashString(HashAlgorithmName.SHA256);
                return true;
            },
        };
        using var client = new HttpClient(hand);
        Assert.Contains("ha_state", await client.GetStringAsync(new Uri($"https://{place}/metrics")), StringComparison.Ordinal);
        Assert.Equal(Certificate.Fingerprint(), string.Join(':', shown.Chunk(2).Select(pair => new string(pair))));
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync(new Uri($"http://{place}/metrics")));
    }

    [Fact]
    public async Task Metrics_reach_a_collector_and_its_outage_is_logged_once()
    {
        var place = FreePlace();
        var log = new List<string>();
        _desk.Open(
            new MetricsSettings { Collector = new Uri($"http://{place}/v1/metrics"), Interval = TimeSpan.FromSeconds(9) },
            Certificate,
            (isTrouble, text) => Add(log, $"{isTrouble} {text}"));
        Eventually.True(() => Count(log) >= 1);
        Assert.Equal($"True Cannot send metrics to http://{place}/v1/metrics. Retrying every 9 s.", log[0]);
        using var server = new HttpListener { Prefixes = { $"http://{place}/" } };
        server.Start();
        var requests = new ConcurrentQueue<(string? Type, string Text)>();
        var serving = Task.Run(() => Serve(server, requests));

        // The sender may not have set its timer yet, so one step of the clock is not always enough.
        Eventually.True(() =>
        {
            _time.Advance(TimeSpan.FromSeconds(9));
            return Count(log) >= 2;
        });
        var (type, text) = requests.First();
        Assert.Equal("application/x-protobuf", type);
        Assert.Contains("ha.resource.state", text, StringComparison.Ordinal);
        Assert.Contains("ha.cluster", text, StringComparison.Ordinal);
        Assert.Equal($"False Sending metrics to http://{place}/v1/metrics works again.", log[1]);
        Assert.False(serving.IsFaulted);
    }

    private static async Task Serve(HttpListener server, ConcurrentQueue<(string? Type, string Text)> requests)
    {
        try
        {
            while (true)
            {
                var context = await server.GetContextAsync();
                using var body = new MemoryStream();
                await context.Request.InputStream.CopyToAsync(body);
                requests.Enqueue((context.Request.ContentType, Encoding.Latin1.GetString(body.ToArray())));
                context.Response.Close();
            }
        }
        catch (Exception error) when (error is HttpListenerException or ObjectDisposedException && !server.IsListening)
        {
            // The test has ended.
        }
    }

    private static IPEndPoint FreePlace() => new(IPAddress.Loopback, TestPorts.Next());

    private static void Add(List<string> log, string text)
    {
        lock (log)
        {
            log.Add(text);
        }
    }

    private static int Count(List<string> log)
    {
        lock (log)
        {
            return log.Count;
        }
    }

    private long Now => _time.GetUtcNow().ToUnixTimeSeconds();

    private CibChange.StartEpoch Epoch(long number, params string[] nodes) => new(
        number, nodes.Select(node => new EpochMember(node, "i" + node[1..])).ToValueList(), nodes.ToValueList(), "n2", [], Now);

    private CibChange.RecordIntent Intent(string transition, string operation, string node) => new(
        transition,
        [
            new OperationIntent
            {
                Node = node,
                ResourceId = "a",
                Agent = new AgentName("ocf", "lab", "a"),
                Entry = Entry(operation) with { Status = OperationStatus.Pending, CallId = -1 },
                Timeout = TimeSpan.FromSeconds(12),
            },
        ],
        Now);

    private CibChange.RecordResult Result(
        string operation, string node, int exitCode = 0, OperationFailure? failure = null) => new(
            node, "a", new AgentName("ocf", "lab", "a"), Entry(operation) with { ExitCode = exitCode }, failure, Now);

    private HistoryEntry Entry(string operation) => new()
    {
        Id = "a_last_0",
        Operation = operation,
        OperationKey = $"a_{operation}_0",
        CallId = (int)_index,
        ExecTimeMs = 3000,
        TransitionKey = $"1:1:0:{operation}",
    };

    private void Commit(params CibChange[] changes)
    {
        var cib = changes.Aggregate(_node.View.Cib, (before, change) => CibChanges.Apply(before, change).Cib);
        _node.Become(cib);
        Hear(changes);
    }

    private void Hear(params CibChange[] changes) => _desk.OnCommitted(
        _node.View, changes.Select(change => new CommittedChange(3, ++_index, "", "n1", change, "")).ToValueList());

    private async Task<string[]> Lines(bool step = true)
    {
        if (step)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        return Encoding.UTF8.GetString(await _desk.Text("", CancellationToken.None)).Split('\n');
    }
}
