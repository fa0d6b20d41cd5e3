using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Replies;
using Ha.Cli.Commands.Backups;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>Sends an example of each rule for configurations through every way in.</summary>
public sealed class GateTests : IAsyncLifetime
{
    private const string Base = TestNode.Configuration + """

        resources.vip { agent = "ha:vip", params.ip = 10.0.0.7 }
        resources.old { agent = "ocf:heartbeat:Filesystem", params { device = /dev/a, directory = /a, fstype = ext4 } }
        resources.kept { agent = "ocf:lab:kept", meta.protected = true }

        """;

    private const string Missing = "resources.a.agent = \"ocf:lab:missing\"";

    private static readonly string[] s_ways = ["apply", "rollback", "restore", "api", "api-rollback", "cibadmin"];

    // The change of the file, a part of the refusal, and the option that consents.
    private static readonly Dictionary<string, (string Change, string Text, string Consent)> s_examples = new()
    {
        ["harmless"] = ("resources.b.params.level = 2", "", ""),
        ["removal"] = ("resources.b = null", "lacks b,", "remove=b"),
        ["protected"] = ("resources.kept = null", "the protected resource kept", "remove=kept"),
        ["one address"] = ("resources.twin { agent = \"ha:vip\", params.ip = 10.0.0.7 }", "[HA2215]", "accept=HA2215"),
        ["cloned ext4"] = ("clones.all.of = old", "[HA2265]", "accept=HA2265"),
        ["no fencing"] = ("fencing.power.agent = fence_dummy", "[HA2136]", "accept=HA2136"),
        ["fstab"] = ("resources.old.params.directory = /fstab", "on n2", "accept=HA2195"),
        ["missing agent"] = ($"{Missing}, {Place("n2")}", "a would run on n2", "accept=HA2120"),
        ["missing where it leaves"] = ($"{Missing}, {Place("n1")}", "", ""),
        ["missing and disabled"] = ($"{Missing}, resources.a.meta.target-role = Stopped", "", ""),
        ["missing fence agent"] = ("fencing.power.agent = fence_missing", "n2 could no longer fence n1", "accept=HA2120"),
        ["cycle"] = ("groups.g.members = [b, kept], constraints.order.o { first = kept, then = b }", "[HA2034]", "accept=HA2034"),
        ["missing on a standby"] = ("resources.b.agent = \"ocf:lab:missing\"", "", ""),
        ["one device"] = ("resources.again = ${resources.old} { params.directory = /b }", "[HA2270]", "accept=HA2270"),
        ["mask"] = ("resources.b.params.password = \"*****\"", "which is the mask", ""),
        ["parameter"] = ("resources.vip.params.lease = 1s", "lease", ""),
    };

    private TestNode _node = null!;

    public static IEnumerable<object[]> Cases =>
        from way in s_ways from name in s_examples.Keys select new[] { way, name };

    public async Task InitializeAsync() => _node = await TestNode.Start();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory, MemberData(nameof(Cases))]
    public async Task Every_way_in_gets_the_same_verdict(string way, string example)
    {
        var (change, text, consent) = s_examples[example];
        await Prepare(Base + change);
        var (isAccepted, said) = await Send(way, Base + change, "");
        Assert.True(isAccepted == (text.Length == 0), said);
        Assert.Contains(text, said, StringComparison.Ordinal);
        Assert.Equal(isAccepted ? 4 : 3, _node.View.Cib.Revision);
        if (consent.Length > 0 && way != "cibadmin")
        {
            (isAccepted, said) = await Send(way, Base + change, consent);
            Assert.True(isAccepted && _node.View.Cib.Revision == 4, said);
        }
    }

    [Fact]
    public async Task A_danger_that_the_cluster_already_has_blocks_no_change()
    {
        var file = Base + s_examples["one address"].Change;
        await Commit(file);
        Assert.True((await Send("apply", file + "\nresources.b.params.level = 2", "")).IsAccepted);
    }

    [Fact]
    public async Task A_change_is_judged_again_if_another_one_commits_first()
    {
        await Commit(Base);
        _node.Hosts = _ =>
        {
            _node.Hosts = _ => [];
            Commit(Base + "resources.theirs.agent = \"ocf:lab:a\"").Wait();
            return [];
        };
        var (isAccepted, said) = await Send("api", Base + "resources.mine.agent = \"ocf:lab:a\"", "");
        Assert.False(isAccepted);
        Assert.Contains("lacks theirs", said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Taking_a_node_off_its_last_fence_device_needs_confirmation()
    {
        await Commit(Base);
        var file = Base + "fencing.power.targets = [n1]";
        Assert.Contains("No device could fence n2", (await Post("v1/configuration", file)).Said, StringComparison.Ordinal);
        Assert.True((await Post("v1/configuration?yes=true", file)).IsAccepted);
    }

    [Fact]
    public async Task Draining_the_last_node_of_a_service_needs_confirmation()
    {
        await Prepare(Base);
        await _node.Propose(new CibChange.SetAttribute("n1", "standby", "on", true, ""), "root", default, CancellationToken.None);
        var (code, _, error) = await CommandLine.Run(_node, "node", "drain", "n2", "--no-wait");
        Assert.True(code == ExitCode.Refused && error.Contains("causes an outage", StringComparison.Ordinal), error);
    }

    [Fact]
    public async Task Cibadmin_deletes_a_resource_that_it_names()
    {
        await Commit(Base);
        Assert.True((await Tool("--delete", "--xml-text", "<primitive id=\"b\"/>")).IsAccepted);
        Assert.False((await Tool("--delete", "--xml-text", "<primitive id=\"kept\"/>")).IsAccepted);
    }

    private static string Place(string node) => $"constraints.location.l {{ rsc = a, node = {node}, score = INFINITY }}";

    private static Configuration Read(string text) => ClusterFileReader.ReadText(text).Configuration!;

    private Task Commit(string text) => _node.Propose(
        new CibChange.SetConfiguration(Read(text), text, null, ""), "root", default, CancellationToken.None);

    // The wanted configuration is revision 2, and the present one is revision 3. The resource a runs on n2.
    private async Task Prepare(string wanted)
    {
        await Commit(wanted);
        File.WriteAllBytes(PathOf("backup.tar"), BackupFile.Of(_node.View.Cib, "/nowhere", "/nowhere", DateTimeOffset.UnixEpoch));
        File.WriteAllText(PathOf("configuration.xml"), XElement.Parse(CibUpdate.TextOf(new ToolContext(_node.View.Cib, "n1", true, null)))
            .Descendants("configuration").Single().ToString());
        await Commit(Base);
        var (cib, started) = (_node.View.Cib, new HistoryEntry { Id = "a_last_0", Operation = OperationName.Start, CallId = 1 });
        var history = new ResourceHistory { ResourceId = "a", Agent = new("ocf", "lab", "a"), Entries = [started] };
        _node.Become(cib with { Status = cib.Status.With(cib.Status.Find("n2")! with { History = [history] }) });
        _node.Hosts = next =>
        [
            .. from one in next.Resources.OfType<Primitive>()
               let code = one.Agent!.Type is "missing" or "fence_missing" ? "HA2120"
                   : one.Parameters.EffectiveValue("directory") == "/fstab" ? "HA2195" : null
               where code is not null
               select new HostReport("n2", code, one.Id, $"'{one.Id}' on n2: a problem", "", false),
        ];
    }

    private string PathOf(string name) => Path.Combine(_node.Folder, name);

    private async Task<(bool IsAccepted, string Said)> Send(string way, string text, string consent)
    {
        File.WriteAllText(PathOf("cluster.conf"), text);
        return way switch
        {
            "apply" => await Command(consent, "apply", PathOf("cluster.conf"), "--no-agents"),
            "rollback" => await Command(consent, "rollback", "2"),
            "restore" => await Command(consent, "restore", PathOf("backup.tar")),
            "api" => await Post($"v1/configuration?yes=true&{consent}", text),
            "api-rollback" => await Post($"v1/revisions/2/rollback?yes=true&{consent}", ""),
            _ => await Tool("--replace", "--scope", "configuration", "--xml-text", File.ReadAllText(PathOf("configuration.xml"))),
        };
    }

    private async Task<(bool IsAccepted, string Said)> Command(string consent, params string[] words)
    {
        var (code, output, error) =
            await CommandLine.Run(_node, [.. words, "--yes", .. consent.Length > 0 ? [$"--{consent}"] : (string[])[]]);
        return (code == ExitCode.Ok, output + error);
    }

    private async Task<(bool IsAccepted, string Said)> Post(string path, string body)
    {
        var text = await Request(path, body);
        return (JsonNode.Parse(text)!["outcome"]?.ToString() == "ok", text);
    }

    private async Task<(bool IsAccepted, string Said)> Tool(params string[] words)
    {
        var text = await Request("v1/tool", string.Join('\0', ["cibadmin", "#package", .. words]));
        return (text.StartsWith("0 ", StringComparison.Ordinal), text);
    }

    private async Task<string> Request(string path, string body)
    {
        using var client = ApiPeer.Client(_node.Socket);
        using var response = await client.PostAsync($"http://ha/{path}", new ByteArrayContent(Encoding.UTF8.GetBytes(body)));
        return await response.Content.ReadAsStringAsync();
    }
}
