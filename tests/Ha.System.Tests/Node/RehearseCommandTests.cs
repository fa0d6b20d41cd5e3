using System.Diagnostics;
using System.Text.Json;
using Ha.Api;
using Ha.Cli.Commands.Simulation;
using Ha.Daemon.Hosting;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

/// <summary>`ha rehearse`: text, JSON, page, and what it refuses.</summary>
public sealed class RehearseCommandTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ha-rehearse-").FullName;

    [Fact]
    public async Task A_good_cluster_is_told_in_text_JSON_and_a_page()
    {
        var page = Path.Combine(_folder, "page.html");
        var (code, text, error) = await CommandLine.Run(
            null, "rehearse", Example("three-nodes.conf"), "--runs", "20", "--html", page);
        Assert.Equal((0, ""), (code, error));
        Assert.Contains("No resource ever ran on more nodes than allowed", text, StringComparison.Ordinal);
        Assert.Contains("found no configuration risks", text, StringComparison.Ordinal);
        Assert.Contains("alpha fails, then", text, StringComparison.Ordinal);
        var html = await File.ReadAllTextAsync(page);
        Assert.Equal(2, html.Split("<svg").Length - 1);
        Assert.DoesNotContain("http", html, StringComparison.Ordinal);

        (code, text, _) = await CommandLine.Run(
            null, "rehearse", Example("three-nodes.conf"), "--runs", "4", "--fault", "node-crashes", "--json");
        Assert.Equal(0, code);
        using var json = JsonDocument.Parse(text);
        var fault = Assert.Single(json.RootElement.GetProperty("byFault").EnumerateArray().ToList());
        Assert.Equal(("node-crashes", 4), (fault.GetProperty("name").GetString(), fault.GetProperty("runs").GetInt32()));
        Assert.InRange(fault.GetProperty("worst").GetDouble(), 8, 40);
    }

    [Fact]
    public async Task Weak_points_are_told_and_names_from_a_file_are_text_in_the_page()
    {
        var text = await File.ReadAllTextAsync(Example("three-nodes.conf"));
        var file = Path.Combine(_folder, "a<script>b.conf");
        await File.WriteAllTextAsync(
            file, text.Replace("fencing-enabled = true", "fencing-enabled = false", StringComparison.Ordinal));
        var page = Path.Combine(_folder, "page.html");
        var (code, told, _) = await CommandLine.Run(
            null, "rehearse", file, "--runs", "2", "--fault", "resource-dies", "--exit-code", "--html", page);
        Assert.Equal(ExitCode.Degraded, code);
        Assert.Contains("(risk ID: no-fencing)", told, StringComparison.Ordinal);
        var html = await File.ReadAllTextAsync(page);
        Assert.Contains("a&lt;script&gt;b.conf", html, StringComparison.Ordinal);
        Assert.DoesNotContain("<script", html, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_without_nodes_is_simulated_with_those_of_the_cluster_and_gets_a_primary()
    {
        await using var node = await TestNode.Start();
        await node.Propose(
            new CibChange.SetConfiguration(ClusterFileReader.ReadText(TestNode.Configuration).Configuration!, "", null, ""),
            "root", default, CancellationToken.None);
        var file = Path.Combine(_folder, "cluster.conf");
        await File.WriteAllTextAsync(file, """
            cluster.name = t, fencing.power.agent = fence_lab
            resources.db { agent = "ha:postgresql", params.pgdata = /d }, clones.dbs { of = db, meta.promotable = true }
            """);
        var (code, text, error) = await CommandLine.Run(node, "simulate", file, "--node-fail", "n1");
        Assert.True(code == 0, error);
        Assert.Matches("promote db.* on n2", text);
        Assert.Equal(ExitCode.BadConfiguration, (await CommandLine.Run(null, "simulate", file)).Code);
    }

    [Fact]
    public async Task One_that_a_node_began_ends_with_the_node()
    {
        var start = new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "ha"), ["rehearse", Example("three-nodes.conf"), "--runs", "1000000"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment[BackgroundProcess.ExitOnEofVariable] = "1";
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await process.WaitForExitAsync(limit.Token);
        Assert.Equal(ExitCode.Failed, process.ExitCode);
    }

    [Fact]
    public async Task A_seed_is_told_in_full_and_one_of_our_own_without_a_file()
    {
        var (code, text, _) = await CommandLine.Run(null, "rehearse", Example("three-nodes.conf"), "--seed", "8");
        Assert.Equal(0, code);
        Assert.StartsWith("Simulated scenario for random seed 8: ", text, StringComparison.Ordinal);
        Assert.Contains("loses power", text, StringComparison.Ordinal);
        Assert.Contains("database: no downtime", text, StringComparison.Ordinal);
        (code, text, _) = await CommandLine.Run(null, "rehearse", "--seed", "3", "--json");
        Assert.Equal(0, code);
        using var json = JsonDocument.Parse(text);
        Assert.Equal("", json.RootElement.GetProperty("problem").GetString());
    }

    [Theory]
    [InlineData(ExitCode.BadData, "/etc/ha/cluster.conf does not exist")]
    [InlineData(ExitCode.Usage, "from 100ms to 10m", "three-nodes.conf", "--detection-time", "0s")]
    [InlineData(ExitCode.Usage, "--runs must be a number from 1", "three-nodes.conf", "--runs", "0")]
    [InlineData(ExitCode.Usage, "lose-nodes", "three-nodes.conf", "--fault", "lose-nodes")]
    [InlineData(ExitCode.Usage, "is not a duration", "three-nodes.conf", "--operation-time", "soon")]
    [InlineData(ExitCode.BadConfiguration, "has no enabled resources", "vrrp-pair.conf")]
    [InlineData(ExitCode.BadData, "does not exist", "none.conf")]
    public async Task What_makes_no_sense_is_refused_in_a_line(int expected, string says, params string[] arguments)
    {
        string[] all = ["rehearse", .. arguments.Select(word => word.EndsWith(".conf", StringComparison.Ordinal) ? Example(word) : word)];
        var (code, output, error) = await CommandLine.Run(null, all);
        Assert.Equal((expected, ""), (code, output));
        Assert.Contains(says, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_for_the_running_cluster_gets_its_nodes_and_its_detection_time()
    {
        await using var node = await TestNode.Start();
        node.DetectionTime = TimeSpan.FromSeconds(1.5);
        node.Become(node.View.Cib);
        var own = Path.Combine(_folder, "own.conf");
        await File.WriteAllLinesAsync(own, TestNode.Configuration.Split('\n').Where(line => !line.StartsWith("nodes", StringComparison.Ordinal)));
        async Task<double> Detection(params string[] words)
        {
            var (_, output, _) = await CommandLine.Run(node, ["rehearse", .. words, "--runs", "1", "--json"]);
            using var json = JsonDocument.Parse(output);
            return json.RootElement.GetProperty("detectionTime").GetDouble();
        }

        Assert.Equal(1.5, await Detection(own));
        Assert.Equal(2, await Detection(own, "--detection-time", "2s"));
        Assert.InRange(await Detection(Example("three-nodes.conf")), 8, 9);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string Example(string name) => Path.Combine(SourceTree.Root, "hocon", "examples", name);
}
