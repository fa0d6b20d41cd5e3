using System.Text;
using System.Text.Json;
using Ha.Cli.Text;
using Ha.Daemon.ClusterTests;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Metadata;

namespace Ha.Tests.Node;

/// <summary>`ha fence`: who is fenced by what, does it answer, and what was done.</summary>
public sealed class FenceCommandTests : IDisposable
{
    private const string Nodes = "nodes { n1 { id = 1 }, n2 { id = 2 } }\n";

    private const string TwoLevels = """
        fencing {
          p { agent = fence_x, targets = [n1, n2], params { pcmk_reboot_timeout = 4, pcmk_reboot_retries = 1 } }
          q { agent = fence_y, targets = [n1, n2], params { pcmk_host_map = "n1:7;n2:8" } }
        }
        fencing-levels { n1 = [[p], [q]], n2 = [[p, q]] }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-fence-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("fencing { p { agent = fence_x, targets = [n1, n2] } }", 0,
        "✔ n1   1 fencing method, taking at most 60 s in total|p (fence_x, plug n1, timeout 60 s, up to 2 tries)   at most 60 s")]
    [InlineData("fencing { p { agent = fence_x, targets = [n1] } }", 1, "✘ n2   no fence device can fence this node")]
    [InlineData(TwoLevels, 0, "✔ n1   2 fencing methods, tried in turn until one works, taking at most 64 s in total|level 1  p (fence_x, plug n1, timeout 4 s)")]
    [InlineData(TwoLevels, 0, "level 2  q (fence_y, plug 7, timeout 60 s, up to 2 tries)|level 1  p (fence_x, plug n2, timeout 60 s, up to 2 tries) and q")]
    [InlineData("cluster.properties.fencing-enabled = false\nfencing { p { agent = fence_x, targets = [n1, n2] } }", 1, "Fencing is disabled")]
    public async Task Targets_say_how_each_node_is_made_harmless_and_how_long_that_takes(
        string text, int code, string expected)
    {
        var (ended, output, _) = await CommandLine.Run(null, "fence", "targets", "--file", FileOf(text));
        Assert.Equal(code, ended);
        Assert.All(expected.Split('|'), part => Assert.Contains(part, output, StringComparison.Ordinal));
        var (again, json, _) = await CommandLine.Run(null, "fence", "targets", "--file", FileOf(text), "--json");
        Assert.Equal(code, again);
        var reply = JsonElement.Parse(json);
        Assert.Equal("ha/fencetargets/1", reply.GetProperty("schema").GetString());
        Assert.Equal(code == 0, reply.GetProperty("covered").GetBoolean());
    }

    [Fact]
    public async Task Levels_are_shown_with_whom_they_are_for()
    {
        var path = FileOf("fencing { p { agent = fence_x, targets = [n1, n2] } }\nfencing-levels { n1 = [[p]] }");
        var (code, output, _) = await CommandLine.Run(null, "fence", "levels", "--file", path);
        Assert.Equal(0, code);
        Assert.Contains("level 1  p", output, StringComparison.Ordinal);
        Assert.Contains("No fencing levels are configured for n2", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("fence,targets,n9", 105, "no node 'n9'")]
    [InlineData("fence,tset", 64, "Did you mean test?")]
    [InlineData("fence,history,n1,n2", 64, "takes only NODE")]
    public async Task A_mistake_is_one_clear_error(string words, int code, string expected)
    {
        await using var node = await TestNode.Start();
        var (ended, _, error) = await CommandLine.Run(node, words.Split(','));
        Assert.Equal(code, ended);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_history_says_who_was_fenced_by_what_and_why()
    {
        await using var node = await TestNode.Start();
        Assert.Equal("The fencing history is empty.\n", (await CommandLine.Run(node, "fence", "history")).Out);
        var cib = node.View.Cib;
        foreach (var change in (CibChange[])
        [
            new CibChange.RequestFencing(new FencingRecord
            {
                Id = "r1", Target = "n1", Action = "reboot", Reason = "it was lost", Origin = "n2", RequestedAt = 100,
            }),
            new CibChange.AssignFencing("r1", "n2"),
            new CibChange.RecordFencing("r1", FencingState.Succeeded, "power", "", 103),
        ])
        {
            cib = CibChanges.Apply(cib, change).Cib;
        }

        node.Become(cib);
        var (code, output, _) = await CommandLine.Run(node, "fence", "history", "n1");
        Assert.Equal(0, code);
        Assert.Equal(
            "✔ 1970-01-01T00:01:40Z  reboot n1  succeeded after 3 s by n2 with power\n    it was lost (requested by n2)\n",
            output);
        Assert.Equal("The fencing history is empty.\n", (await CommandLine.Run(node, "fence", "history", "n2")).Out);
    }

    [Theory]
    // what the devices answer: device:node=on|off|failed; what is found
    [InlineData("p:n1=on p:n2=on", "good")]
    [InlineData("p:n1=on p:n2=off", "Fence device p reports that n2 is off, but the node is running")]
    [InlineData("p:n1=on p:n2=failed", "No working fence device targets n2")]
    [InlineData("p:=failed p:n1=on p:n2=on", "No working fence device targets n1|No working fence device targets n2")]
    public async Task A_test_finds_a_device_that_fails_or_means_another_machine(string answers, string expected)
    {
        var configuration = Configuration("fencing { p { agent = fence_x, targets = [n1, n2] } }");
        var test = new FenceTest(new Scripted(answers), new AgentDescriptions("", _folder, "", ""));
        var reply = await test.Run(configuration, null, "n1", ["n1", "n2"], default);
        Assert.Equal(expected == "good", reply.Good);
        var text = FenceText.Test(reply);
        Assert.All(expected.Split('|').Where(part => part != "good"), part => Assert.Contains(part, text, StringComparison.Ordinal));
        Assert.Equal(3, reply.Probes.Count);
    }

    [Theory]
    [InlineData("a:n2=off", true)]
    [InlineData("a:n2=off b:n2=off", false)]
    public async Task A_test_accepts_that_a_guest_runs_on_only_one_of_its_hypervisors(string answers, bool isGood)
    {
        var configuration = Configuration("fencing { a.agent = fence_virsh, b.agent = fence_virsh }");
        var test = new FenceTest(new Scripted(answers), new AgentDescriptions("", _folder, "", ""));
        Assert.Equal(isGood, (await test.Run(configuration, null, "n1", ["n1", "n2"], default)).Good);
    }

    [Fact]
    public async Task A_test_finds_a_node_without_a_watchdog()
    {
        var configuration = Configuration("nodes.n3.id = 3\ncluster.properties.fencing-watchdog-timeout = 20s");
        var test = new FenceTest(new Scripted("p:n1=on"), new AgentDescriptions("", _folder, "", ""))
        {
            Status = Status.Empty.With(new NodeState { Id = "2", Name = "n2", IsProcessUp = true }),
        };
        var reply = await test.Run(configuration, null, "n1", ["n1", "n2"], default);
        Assert.False(reply.Good);
        Assert.Equal("n2", Assert.Single(reply.Probes, probe => probe.State == "failed").Node);
    }

    private static Configuration Configuration(string text) => ClusterFileReader.Read(
        [("cluster.conf", Encoding.UTF8.GetBytes("cluster { name = t }\n" + Nodes + text))]).Configuration!;

    private string FileOf(string text)
    {
        var path = Path.Combine(_folder, "cluster.conf");
        File.WriteAllText(path, "cluster.name = t\n" + Nodes + text);
        return path;
    }

    private sealed class Scripted(string answers) : IFenceAgents
    {
        private readonly Dictionary<string, string> _answers = answers.Split(' ').Select(one => one.Split('='))
            .ToDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal);

        public Task<FenceResult> Run(FenceRequest request, CancellationToken cancel)
        {
            Assert.True(request.Action is "monitor" or "status", "a test switches nothing");
            var state = _answers.GetValueOrDefault($"{request.DeviceId}:{request.Target}") ?? "on";
            return Task.FromResult(new FenceResult(
                state != "failed", state == "off" ? "off" : state == "failed" ? "no answer" : "", "", TimeSpan.FromMilliseconds(3)));
        }
    }
}
