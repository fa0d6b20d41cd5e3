using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.Daemon.Api;
using Ha.Daemon.Metrics;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Tests.Tidy;
using Ha.Vrrp.Daemon;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node.Metrics;

/// <summary>What dashboards and alert rules ask for is told by a node: the metric, and on it each label that selects or
/// groups.</summary>
[Collection("meters")]
public sealed partial class QueryLabelTests
{
    private static readonly string s_folder = Path.Combine(SourceTree.Root, "deploy/monitoring");

    private static readonly VrrpRouterReply s_router = new()
    {
        Id = "r", Role = "active", Since = 0, Vrid = 1, Version = 3, Family = "ipv4", Interface = "eth0", Priority = 100,
        ConfiguredPriority = 100, IntervalMs = 1000, Addresses = [], Source = "", ActivePeer = "", ActivePriority = 0,
        Faults = 0, Checks = [], Counters = new SortedDictionary<string, long>(),
        Discarded = new SortedDictionary<string, long> { ["checksum"] = 1 },
    };

    [Fact]
    public async Task Each_query_asks_for_labels_that_its_metric_has()
    {
        var labels = await Labels();
        var queries = await Queries();
        Assert.True(queries.Count > 40);
        var wrong = new List<string>();
        foreach (var query in queries)
        {
            // Where two metrics are compared, each has its own part.
            foreach (var part in query.Split([" unless ", " or ", " and "], StringSplitOptions.None))
            {
                var asked = Grouping().Matches(part).Concat(Selection().Matches(part))
                    .SelectMany(match => match.Groups[1].Captures)
                    .SelectMany(list => list.Value.Split(',')).Select(label => label.Trim()).Where(label => label != "cluster");
                foreach (var metric in MetricName().Matches(part).Select(match => match.Value).Distinct())
                {
                    wrong.AddRange(!labels.TryGetValue(metric, out var known) ? [$"nobody tells {metric}: {query}"]
                        : asked.Where(label => !known.Contains(label)).Select(label => $"{metric} has no {label}: {query}"));
                }
            }
        }

        Assert.Empty(wrong);
    }

    private static async Task<IReadOnlyList<string>> Queries()
    {
        var found = new List<string>();
        foreach (var path in Directory.EnumerateFiles(s_folder, "*.json"))
        {
            using var board = JsonDocument.Parse(await File.ReadAllTextAsync(path));
            found.AddRange(board.RootElement.GetProperty("panels").EnumerateArray()
                .SelectMany(panel => panel.GetProperty("targets").EnumerateArray())
                .Select(target => target.GetProperty("expr").GetString()!));
        }

        found.AddRange(Rule().Matches(await File.ReadAllTextAsync(Path.Combine(s_folder, "alerts.yml")))
            .Select(match => Spaces().Replace(match.Groups[1].Value, " ")));
        return found;
    }

    // Of a cluster in which something of each kind has happened.
    private static async Task<Dictionary<string, HashSet<string>>> Labels()
    {
        var time = new FakeTimeProvider(DateTimeOffset.FromUnixTimeSeconds(1_000_000_000));
        await using var node = await TestNode.Start();
        await using var desk = new MetricsCollector("i1", node, new PlanCache(), time, RouterReadings.Of(node.Socket))
        {
            Alerts = () => [new AlertCounts("ops", 1, 0, 1)],
        };
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        var index = 10L;
        foreach (var change in (CibChange[])
        [
            new CibChange.StartEpoch(3, [new EpochMember("n1", "i1"), new EpochMember("n2", "i2")], ["n1", "n2"], "n1", [], now),
            new CibChange.RecordIntent("T1", [Intent("start")], now), Result("start", 0, null), Result("stop", 1, new OperationFailure(false)),
            new CibChange.RequestFencing(new FencingRecord { Id = "f1", Target = "n2", Action = "off", RequestedAt = now }),
            new CibChange.RecordFencing("f1", FencingState.Succeeded, "power", "", now + 2),
            new CibChange.RecordIntent("T2", [Intent("start")], now + 3),
        ])
        {
            node.Become(CibChanges.Apply(node.View.Cib, change).Cib);
            desk.OnCommitted(node.View, [new CommittedChange(3, ++index, "", "n1", change, "")]);
            time.Advance(TimeSpan.FromSeconds(2));
            await desk.Text("", CancellationToken.None);
        }

        var board = new MetricsSnapshot();
        RouterReadings.Add(board, s_router, "n1");
        using var meter = new MetricMeter(ClusterMetrics.MeterName, ClusterMetrics.All);
        using var text = new PrometheusText(meter, namesCluster: false);
        var lines = Encoding.UTF8.GetString([.. await desk.Text("", CancellationToken.None), .. await text.Of(board, "")]);
        var labels = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (var line in lines.Split('\n').Where(line => line.StartsWith("ha_", StringComparison.Ordinal)))
        {
            var name = line.Split('{', ' ')[0];
            labels.TryAdd(name, []);
            labels[name].UnionWith(Label().Matches(line).Select(match => match.Groups[1].Value));
        }

        return labels;

        OperationIntent Intent(string operation) => new()
        {
            Node = "n1", ResourceId = "a", Agent = new AgentName("ocf", "lab", "a"), Timeout = TimeSpan.FromSeconds(12),
            Entry = Result(operation, 0, null).Entry with { Status = OperationStatus.Pending, CallId = -1 },
        };

        CibChange.RecordResult Result(string operation, int exitCode, OperationFailure? failure) => new(
            "n1", "a", new AgentName("ocf", "lab", "a"),
            new HistoryEntry
            {
                Id = $"a_{operation}_0", Operation = operation, OperationKey = $"a_{operation}_0", CallId = 1, ExitCode = exitCode,
                ExecTimeMs = 3000, TransitionKey = $"1:1:0:{operation}",
            },
            failure, now);
    }

    [GeneratedRegex(@"\bby \(([^)]*)\)")]
    private static partial Regex Grouping();

    [GeneratedRegex(@"\{(?:(\w+)(?:=~|!~|!=|=)""[^""]*"",?)+\}")]
    private static partial Regex Selection();

    [GeneratedRegex(@"\bha_[a-z_]+")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"(?m)^ +expr: (?:>-\s+)?((?:.|\n(?! +(?:for|labels|annotations):))+)")]
    private static partial Regex Rule();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    [GeneratedRegex(@"[{,](\w+)=""")]
    private static partial Regex Label();
}
