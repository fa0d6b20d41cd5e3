using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Ha.Daemon.Metrics;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node.Metrics;

/// <summary>What stands in deploy/monitoring, for Prometheus and Grafana.</summary>
[Collection("meters")]
public sealed partial class MonitoringFileTests
{
    private static readonly string s_folder = Path.Combine(SourceTree.Root, "deploy/monitoring");

    public static TheoryData<string> Files =>
        [.. Directory.EnumerateFiles(s_folder).Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Each_metric_that_is_named_is_one_that_nodes_tell(string file)
    {
        var names = (await Names()).ToHashSet(StringComparer.Ordinal);
        var unknown = MetricName().Matches(await File.ReadAllTextAsync(Path.Combine(s_folder, file)))
            .Select(match => match.Value).Distinct().Where(name => !names.Contains(name));
        Assert.Empty(unknown);
    }

    [Fact]
    public void Each_alert_names_the_command_that_says_why()
    {
        var text = File.ReadAllText(Path.Combine(s_folder, "alerts.yml"));
        var alerts = text.Split("- alert: ")[1..];
        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Matches("(?m)^ +next: \".*ha why ", alert));
    }

    [Fact, Requires(Need.Promtool), Trait("Tier", "full/integration")]
    public async Task Each_alert_fires_when_it_should_and_at_no_other_time() => await Promtool(
        "test", "rules", Path.Combine(SourceTree.Root, "tests/Ha.System.Tests/Node/Metrics/alerts-test.yml"));

    [Fact, Requires(Need.Promtool), Trait("Tier", "full/integration")]
    public async Task Each_query_of_the_dashboards_can_be_asked()
    {
        var rules = new StringBuilder("groups:\n- name: queries\n  rules:\n");
        var count = 0;
        foreach (var path in Directory.EnumerateFiles(s_folder, "*.json"))
        {
            using var board = JsonDocument.Parse(await File.ReadAllTextAsync(path));
            foreach (var panel in board.RootElement.GetProperty("panels").EnumerateArray())
            {
                foreach (var target in panel.GetProperty("targets").EnumerateArray())
                {
                    var query = Variable().Replace(target.GetProperty("expr").GetString()!, "1m");
                    rules.Append($"  - record: query_{count++}\n    expr: {JsonSerializer.Serialize(query)}\n");
                }
            }
        }

        Assert.True(count > 20);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, rules.ToString());
        await Promtool("check", "rules", file);
        File.Delete(file);
    }

    private static async Task<IEnumerable<string>> Names()
    {
        var board = new MetricsSnapshot();
        foreach (var metric in ClusterMetrics.All)
        {
            board.Add(metric, 1);
        }

        using var meter = new MetricMeter(ClusterMetrics.MeterName, ClusterMetrics.All);
        using var text = new PrometheusText(meter, namesCluster: false);
        await text.Of(board, "");
        foreach (var metric in (Metric[])
            [ClusterMetrics.OperationDuration, ClusterMetrics.TransitionDuration, ClusterMetrics.FencingDuration])
        {
            meter.Meter.CreateHistogram<double>(metric.Name, metric.Unit, metric.Help).Record(1);
        }

        return Encoding.UTF8.GetString(await text.Of(board, "")).Split('\n')
            .Where(line => line.StartsWith("ha_", StringComparison.Ordinal))
            .Select(line => line.Split('{', ' ')[0]);
    }

    private static async Task Promtool(params string[] words)
    {
        using var process = Process.Start(new ProcessStartInfo("promtool", words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output + await error);
    }

    // Not the exporter's format, nor a label that a template makes.
    [GeneratedRegex(@"\bha_(?!cluster_exporter)[a-z_]+")]
    private static partial Regex MetricName();

    [GeneratedRegex(@"\$__\w+")]
    private static partial Regex Variable();
}
