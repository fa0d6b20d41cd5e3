using System.Diagnostics.Metrics;
using System.Reflection;
using System.Text;
using Ha.Api;
using Ha.Cli;
using Ha.Daemon;
using Ha.Daemon.Api;
using Ha.Daemon.Metrics;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Routing;

namespace Ha.Tests.Released;

public sealed class SurfaceOf156496bTests() : SurfaceTests("156496b");

/// <summary>This build has every item of a release's surface.txt. It may have more. Each test takes one section of the
/// file and fails on any line that does not match the code, which includes a line that it cannot interpret.</summary>
public abstract class SurfaceTests(string release)
{
    private const string HealthRoutes = "Routes of the health port (GET, HEAD and OPTIONS)";
    private const string ExitCodes = "Exit codes";
    private const string Routes = "Routes of the socket";
    private const string Schemas = "Schemas of JSON";
    private const string ClusterKeys = "Keys of hocon/reference.conf (place: key = default)";
    private const string NodeKeys = "Keys of node.conf";
    private const string NodesKeys = "Keys of nodes.conf";
    private const string Metrics = "Metrics";
    private const string ExporterMetrics = "Metrics with ?format=ha_cluster_exporter, as this cluster had them";

    private readonly string[] _lines = File.ReadAllLines(SampleNode.Recorded("surface.txt", release));

    private string Commands => _lines[2]["## ".Length..];

    [Fact]
    public void Every_line_is_in_a_section_that_a_test_checks()
    {
        // HealthEndpointTests requests the routes of the health port.
        string[] sections =
            [Commands, ExitCodes, Routes, HealthRoutes, Schemas, ClusterKeys, NodeKeys, NodesKeys, Metrics,
                ExporterMetrics];
        Assert.StartsWith("# ", _lines[0]);
        Assert.Equal(
            _lines.Skip(1).Where(line => line.Length > 0),
            sections.SelectMany(title => Section(title).Prepend($"## {title}")));
    }

    [Fact]
    public void Every_command_has_its_arguments_and_flags()
    {
        var root = CommandTree.Build();
        var globalFlags = Commands.Split("all take ")[1].TrimEnd(')').Split(", ");
        AssertNone(Section(Commands).SelectMany(line =>
            CommandSurface.Problems(root, line, globalFlags).Select(problem => $"{line}: {problem}")));
    }

    [Theory]
    [InlineData("ha vanish")]
    [InlineData("ha status <resource>")]
    [InlineData("ha move")]
    [InlineData("ha move [<resource>]")]
    [InlineData("ha move <resource>...")]
    [InlineData("ha version [command]")]
    [InlineData("ha status  --vanish")]
    [InlineData("ha status  -z, --watch")]
    [InlineData("ha status  --watch VALUE")]
    [InlineData("ha events  --since")]
    [InlineData("ha config export  --as <cib|yaml>")]
    [InlineData("ha status  --watch or not")]
    [InlineData("anything else")]
    public void A_command_line_that_differs_from_the_code_is_reported(string line) =>
        Assert.NotEmpty(CommandSurface.Problems(CommandTree.Build(), line, []));

    [Fact]
    public void Every_exit_code_has_its_number() => AssertPresent(
        Section(ExitCodes), typeof(ExitCode).GetFields().Select(field => $"{field.GetValue(null)} {field.Name}"));

    [Fact]
    public async Task Every_route_is_served()
    {
        using var node = await SampleNode.Open("n1");
        var auth = node.WebAuth();

        // The application is never started, so it opens no socket.
        await using var app = WebUiApp.Build(auth, _ => { }, new ApiRoutes(node).Map);
        var present = (
            from source in ((IEndpointRouteBuilder)app).DataSources
            from endpoint in source.Endpoints.OfType<RouteEndpoint>()
            from method in endpoint.Metadata.GetRequiredMetadata<IHttpMethodMetadata>().HttpMethods
            select $"{method} {endpoint.RoutePattern.RawText}").ToList();
        foreach (var method in (string[])["POST", "DELETE"])
        {
            var request = SampleNode.WebRequest(method, "/session", SampleNode.WebToken);
            await auth.Invoke(request, _ => Task.CompletedTask);
            if (request.Response.StatusCode == 204)
            {
                present.Add($"{method} /session (the page)");
            }
        }

        AssertPresent(Section(Routes), present);
    }

    [Fact]
    public void Every_JSON_schema_is_declared()
    {
        var ofReplies =
            from assembly in (string[])["Ha.Api", "Ha.Cli", "Ha.Vrrp", "Ha.Daemon"]
            from type in Assembly.Load(assembly).GetTypes()
            let property = type.GetProperty("Schema")
            where property?.PropertyType == typeof(string) && !type.IsAbstract
            let constructor = type.GetConstructors().MinBy(one => one.GetParameters().Length)
            select (string)property.GetValue(constructor.Invoke(new object?[constructor.GetParameters().Length]))!;

        // These two are written field by field and have no type, so look for the literal in the compiled code.
        (string Assembly, string Schema)[] literals = [("Ha.Vrrp", "ha/vrrp-alert/1"), ("Ha.Cli", "ha/sighting/1")];
        var ofLiterals = literals
            .Where(one => File.ReadAllBytes(Assembly.Load(one.Assembly).Location).AsSpan()
                .IndexOf(Encoding.Unicode.GetBytes(one.Schema)) >= 0)
            .Select(one => one.Schema);
        AssertPresent(Section(Schemas), ofReplies.Concat(ofLiterals));
    }

    [Fact]
    public void Every_key_of_the_cluster_file_has_its_default()
    {
        // CHANGELOG.md has the upgrade steps for the defaults that are safer now.
        var recorded = Section(ClusterKeys)
            .Select(line => line.Replace(" (accepted, without effect)", "", StringComparison.Ordinal)
                .Replace("resource-stickiness = 0", "resource-stickiness = 1", StringComparison.Ordinal)
                .Replace("failure-timeout = 0", "failure-timeout = 10m", StringComparison.Ordinal)
                .Replace("confirm-removals = false", "confirm-removals = true", StringComparison.Ordinal));
        var agents = BuiltInAgents.Catalog;
        SchemaSection[] sections =
        [
            new("cluster.properties", "", PropertyCatalog.Cluster),
            new("quorum", "", PropertyCatalog.Quorum),
            new("totem", "", PropertyCatalog.Totem),
            new("rsc-defaults", "", PropertyCatalog.Meta),
            new("op-defaults", "", PropertyCatalog.Operation),
            .. SchemaCatalog.All,
            .. agents.Validation.Sections.SelectMany(section => section.Schema),
            .. agents.Metadata.Select(SectionOf),
        ];
        AssertPresent(recorded, sections.SelectMany(section => section.Keys.Select(key =>
            $"{(section.Path.Length == 0 ? "the root" : section.Path)}: {key.Name} {ValueOf(key)}")));
    }

    [Fact]
    public void Every_key_of_node_conf_has_its_default()
    {
        var (defaults, reference) = (new NodeSettings(), NodeFile.Reference().Split('\n'));
        AssertPresent(Section(NodeKeys).Select(line => $"# {line}"), reference);

        // Writing the recorded default into a file must change nothing.
        Assert.All(Section(NodeKeys), line =>
        {
            var text = line.Replace("the host's name", Environment.MachineName);
            var (settings, diagnostics) = NodeFile.Read("node.conf", Encoding.UTF8.GetBytes(text), defaults);
            Assert.Empty(diagnostics);
            Assert.Equal(defaults, settings);
        });
    }

    [Fact]
    public void Every_key_of_nodes_conf_is_read()
    {
        const string Key = "QIZWiAg8iyp--wTUeJVIRPZbshNJobruk1uLeMZ_ka2G7FyKyImEGQsqTxyvbadOJxJCHwKhYJFeIpla1G822g";
        const string OtherKey = "A-9xkbiGQ4stfFtsPDH4CI0G9KaZDc9_8oX4Hqzu55A3-fOBUlx5MCSXwc1m4ymPQDPEH8l2g7KXuazHUzH4rw";
        var (list, diagnostics) = NodesFile.Read("nodes.conf", Encoding.UTF8.GetBytes($$"""
            revision = 7, port = 5491, heartbeat = 2s, lost-after = 9s, last-id = 8
            nodes { a { id = 5, addresses = ["192.0.2.1"], votes = 3, restricted = true, key = "{{Key}}" } }
            nodes.b { id = 6, addresses = ["192.0.2.2"], key = "{{OtherKey}}" }
            """));
        Assert.Empty(diagnostics);
        var node = list!.Nodes.Single(one => one.Name == "a");
        (string Key, bool IsRead)[] keys =
        [
            ("revision", list.Revision == 7),
            ("port", list.Port == 5491),
            ("heartbeat", list.Heartbeat == TimeSpan.FromSeconds(2)),
            ("lost-after", list.LostAfter == TimeSpan.FromSeconds(9)),
            ("last-id", list.LastId == 8),
            ("nodes.NAME.id", node.Id == 5),
            ("nodes.NAME.addresses", $"{node.Addresses.Single()}" == "192.0.2.1"),
            ("nodes.NAME.votes", node.Votes == 3),
            ("nodes.NAME.restricted", node.IsRestricted),
            ("nodes.NAME.key", node.Key == Key),
        ];
        AssertPresent(Section(NodesKeys), keys.Where(one => one.IsRead).Select(one => one.Key));
    }

    [Fact]
    public async Task Every_metric_is_exported_under_its_name() =>
        AssertPresent(Section(Metrics), await ExportedNames("surface", ClusterMetrics.All));

    [Fact]
    public async Task Every_metric_of_the_exporter_format_is_exported_under_its_name()
    {
        Assert.Contains($"?format={MetricsCollector.ExporterFormat},", ExporterMetrics);
        AssertPresent(Section(ExporterMetrics), await ExportedNames("surface-exporter", ExporterSamples.All));
    }

    // Exports one sample of each metric and of each histogram. The exporter adds suffixes such as _seconds and _total.
    private static async Task<IEnumerable<string>> ExportedNames(string meterName, IReadOnlyList<Metric> metrics)
    {
        using var meter = new MetricMeter(meterName, metrics);
        _ = new ClusterCounters("i1", meter.Meter);
        var snapshot = new MetricsSnapshot();
        foreach (var metric in metrics)
        {
            snapshot.Add(metric, 1);
        }

        // The first export subscribes to the meter. Histograms drop what is recorded before that.
        using var exporter = new PrometheusText(meter, namesCluster: false);
        await exporter.Of(snapshot, "");
        var histograms = new List<Histogram<double>>();
        using (var listener = new MeterListener())
        {
            listener.InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Meter == meter.Meter && instrument is Histogram<double> histogram)
                {
                    histograms.Add(histogram);
                }
            };
            listener.Start();
        }

        histograms.ForEach(histogram => histogram.Record(1));
        return Encoding.UTF8.GetString(await exporter.Of(snapshot, "")).Split('\n')
            .Where(line => line.StartsWith("# TYPE ", StringComparison.Ordinal))
            .Select(line => line.Split(' ')[2]);
    }

    private static SchemaSection SectionOf(AgentMetadata agent) => new(
        $"{agent.Agent}", "",
        [.. agent.Parameters.Select(one => new PropertyDefinition(one.Name, ValueKind.Text, one.Default ?? "", ""))]);

    private static string ValueOf(PropertyDefinition key) => key switch
    {
        { Kind: ValueKind.Object } => "{ ... }",
        { Kind: ValueKind.List } => "= [ ... ]",
        { Default: "" } => "= ...",
        _ => $"= {HoconWriter.Line(HoconWriter.Text(key.Default))}",
    };

    private List<string> Section(string title)
    {
        var lines = _lines.SkipWhile(line => line != $"## {title}").Skip(1)
            .TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Where(line => line.Length > 0).ToList();
        Assert.NotEmpty(lines);
        return lines;
    }

    private static void AssertPresent(IEnumerable<string> recorded, IEnumerable<string> present) =>
        AssertNone(recorded.Except(present, StringComparer.Ordinal).Select(line => $"not in this build: {line}"));

    private static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }
}
