using Ha.Api;
using Ha.Daemon;
using Ha.Health.Facts;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Tests.Database;
using Ha.Tests.Node;
using Ha.Tests.Tidy;
using Ha.Tests.Trial;

namespace Ha.Tests.Resources;

/// <summary>A built-in agent is one folder and one line: whoever adds one has it everywhere.</summary>
public sealed class BuiltInAgentTests : IDisposable
{
    private readonly AgentFolder _folder = new();

    // The one line.
    public BuiltInAgentTests() => BuiltInAgents.RegisterForTest(MarkerAgent.Registration);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void It_fits_on_three_pages() =>
        Assert.InRange(SourceTree.Files("tests/Ha.Tests/Trial", "*.cs").Sum(path => File.ReadLines(path).Count()), 1, 150);

    [Theory]
    [InlineData("pth = /a", "has no parameter pth")]
    [InlineData("text = x", "path is missing")]
    [InlineData("path = /tmp/marker", "anybody can write into /tmp")]
    public async Task Check_knows_its_parameters_and_what_it_says_of_a_file(string parameters, string expected) =>
        Assert.Contains(expected, await Check(parameters), StringComparison.Ordinal);

    [Fact, Requires(Need.Root)]
    public async Task Check_looks_at_the_host() => Assert.Contains(
        "there is no folder for /no/such/folder/marker", await Check("path = /no/such/folder/marker"), StringComparison.Ordinal);

    private async Task<string> Check(string parameters)
    {
        var file = _folder.Write(
            "cluster.conf",
            $"nodes {{ \"{Environment.MachineName}\" {{ id = 1 }} }}\nresources {{ m {{ agent = \"ha:marker\", params {{ {parameters} }} }} }}\n");
        var (_, output, error) = await CommandLine.Run(null, "check", file);
        return output + error;
    }

    [Fact]
    public async Task Help_completion_and_reference_have_it()
    {
        Assert.Contains("ha:marker", (await CommandLine.Run(null, "[suggest:8]", "ha help ")).Out.Split('\n').Select(line => line.Trim()));
        var (code, help, _) = await CommandLine.Run(null, "help", "ha:marker");
        Assert.Equal(ExitCode.Ok, code);
        Assert.StartsWith("ha:marker: A file that is on one host\n\nParameters:\n  path ", help, StringComparison.Ordinal);
        Assert.Contains("# params of agent = \"ha:marker\": A file that is on one host\n# path = ...", ReferenceText.Write(
            BuiltInAgents.Catalog.Metadata, BuiltInAgents.Catalog.Validation.Sections), StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_runs_and_why_says_what_it_notes()
    {
        var cluster = new MemoryCluster("n1");
        using var agents = BuiltInCalls.Of(BuiltInAgents.Catalog.All, new AgentContext
        {
            Facts = cluster.Of("n1"),
            Time = TimeProvider.System,
            Log = _ => { },
            ServerEnded = _ => { },
            RingAddresses = () => [],
            Routers = null!,
            RunDirectory = _folder.Path,
        });
        var path = _folder.File("marker");
        Assert.Equal("7 0 0", $"{await Run("monitor")} {await Run("start")} {await Run("monitor")}");
        Assert.Null(cluster.Attribute("n1", "marker-note-m"));
        await File.WriteAllTextAsync(path, "gone");
        Assert.Equal(0, await Run("monitor"));

        var status = Status.Empty with
        {
            Nodes =
            [
                new NodeState
                {
                    Name = "n1",
                    Id = "1",
                    IsMember = true,
                    Attributes = [AttributeSet.Of("a", [new("marker-note-m", cluster.Attribute("n1", "marker-note-m"))])],
                },
            ],
        };
        var configuration = ClusterFileReader.ReadText("resources.m.agent = \"ha:marker\"").Configuration!;
        Assert.Equal(
            new AgentNotes("m", "n1", $"somebody wrote into {path}"),
            Assert.Single(AgentNotes.Of(Cib.Empty with { Configuration = configuration, Status = status })));
        Assert.Equal("0 7", $"{await Run("stop")} {await Run("monitor")}");

        async Task<int> Run(string action) => (await agents.Run(
            new AgentRequest
            {
                Agent = MarkerAgent.Registration.Metadata.Agent,
                ResourceId = "m",
                Action = action,
                Parameters = ValueMap<string>.Of([new("path", path)]),
                Timeout = TimeSpan.FromSeconds(5),
                Node = "n1",
            },
            CancellationToken.None)).ExitCode;
    }

    // Whoever reads a cluster file for people asks the agents, too.
    [Fact]
    public void Nobody_in_the_program_reads_a_cluster_file_without_them() => Assert.DoesNotContain(
        SourceTree.Files("src/Ha.Daemon", "*.cs").Concat(SourceTree.Files("src/Ha.Cli", "*.cs")),
        path => File.ReadAllText(path) is var text
            && text.Contains("ClusterFileReader.Read", StringComparison.Ordinal)
            && !text.Contains(".Validation", StringComparison.Ordinal));
}
