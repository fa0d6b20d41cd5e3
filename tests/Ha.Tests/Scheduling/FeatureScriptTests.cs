using System.Text.RegularExpressions;
using System.Xml.Linq;
using Ha.Benchmarks.Fuzz;
using Ha.Hocon;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling;
using Ha.Tests.Node;
using Ha.Tests.Tidy;

namespace Ha.Tests.Scheduling;

/// <summary>Scripts for Pacemaker's features that need no recorded case, many with a second one in which the feature is
/// set otherwise: the CIB, what is asked, and the answer. Asked are the events of `ha
/// simulate`; behind a bar stands what is looked at: the plan, the status after it, the picture, or the lines of the
/// graph with a text. `crm_simulate` 2.1.5 says the same of them, but for what differences.md lists.</summary>
public sealed class FeatureScriptTests : IDisposable
{
    private const string Plan = "Transition Summary:";
    private const string After = "Revised Cluster Status:";
    private const string Time = "Using the original execution date of:";

    private readonly string _folder = Directory.CreateTempSubdirectory("ha-features-").FullName;

    public static IEnumerable<object[]> Names => ScriptFile.Names("features");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Names))]
    public async Task A_feature_decides(string name)
    {
        var script = await ScriptFile.Read("features", name);
        await script.Judge(await Ask(script.Given, script.Asked));
    }

    [Theory]
    [InlineData("bundle-start")]
    [InlineData("guest-node-failure")]
    [InlineData("no-quorum-demote")]
    public async Task The_order_of_elements_without_an_order_changes_nothing(string name)
    {
        var script = await ScriptFile.Read("features", name);
        var shuffled = ShuffledCib.Of(XDocument.Parse(script.Given), seed: 7);
        Assert.Equal(script.Answer, await Ask(shuffled.ToString(), script.Asked));
    }

    [Fact]
    public void No_feature_is_tested_only_by_recorded_cases()
    {
        var cells = File.ReadLines(Path.Combine(SourceTree.Root, "tests/Ha.Tests/Scheduling/features.md"))
            .Where(line => line.StartsWith('|')).Select(line => line.Split('|')[^2]).ToList();
        Assert.All(
            cells.Where(cell => cell.Contains("cases", StringComparison.OrdinalIgnoreCase)),
            cell => Assert.Matches(@"features: |`(?!\w*Cases)\w+Tests", cell));

        var scripts = Names.Select(row => $"{row[0]}-").ToList();
        var named = cells.SelectMany(cell => Regex.Match(cell, "features: ([^;(]+)").Groups[1].Value
            .Split([',', ' '], StringSplitOptions.RemoveEmptyEntries));
        Assert.All(named, name => Assert.Contains(scripts, one => one.StartsWith($"{name}-", StringComparison.Ordinal)));
    }

    // Only a remote node can be out of reach while others are still there to judge it without quorum.
    [Theory]
    [InlineData("false", false)]
    [InlineData("true", true)]
    public void Remote_nodes_may_be_fenced_without_quorum(string value, bool expected)
    {
        var text = $"""
            <cib have-quorum='0'><configuration><crm_config><cluster_property_set id='options'>
            <nvpair id='o' name='fence-remote-without-quorum' value='{value}'/></cluster_property_set></crm_config>
            <nodes><node id='1' uname='n1'/></nodes><resources>
            <primitive id='far' class='ocf' provider='pacemaker' type='remote'/>
            <primitive id='power' class='stonith' type='fence_lab'/></resources></configuration></cib>
            """;
        var run = Scheduler.Unpack(CibXmlReader.Read(text, "cib.xml", new DiagnosticList())!, 1_700_000_000);
        Assert.Equal(expected, run.CanFence(run.Nodes.Single(node => node.Name == "far")));
        Assert.False(run.CanFence(run.Nodes.Single(node => node.Name == "n1")));
    }

    private async Task<string> Ask(string cib, string question)
    {
        var (file, graph, picture) = (PathOf("cib.xml"), PathOf("graph.xml"), PathOf("graph.dot"));
        await File.WriteAllTextAsync(file, cib);
        var asked = question.Split('|', StringSplitOptions.TrimEntries);
        var events = asked[0].Split(' ', StringSplitOptions.RemoveEmptyEntries).Where(word => word != "plan");
        var (code, text, error) = await CommandLine.Run(
            null, ["simulate", file, "-S", "-G", graph, "-D", picture, .. events]);
        Assert.Equal((0, ""), (code, error));
        var looked = asked.ElementAtOrDefault(1) ?? "";
        var lines = looked switch
        {
            "after" => text[text.IndexOf(After, StringComparison.Ordinal)..].Split('\n'),
            "picture" => await File.ReadAllLinesAsync(picture),
            { Length: > 0 } => (await File.ReadAllLinesAsync(graph))
                .Where(line => line.Contains(looked["graph ".Length..], StringComparison.Ordinal))
                .Select(line => line.Trim()).ToArray(),
            _ => text[text.IndexOf(Plan, StringComparison.Ordinal)..text.IndexOf(After, StringComparison.Ordinal)]
                .Split('\n').Where(line => !line.StartsWith(Time, StringComparison.Ordinal)).ToArray(),
        };
        return string.Join('\n', lines).Trim() + "\n";
    }

    private string PathOf(string name) => Path.Combine(_folder, name);
}
