using System.Diagnostics;
using System.Xml.Linq;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Daemon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;

namespace Ha.Tests.Resources;

/// <summary>cibadmin changes the configuration: what it answers, what becomes of the cluster, and that Pacemaker's own
/// does the same with the same file.</summary>
public sealed class CibAdminTests
{
    private const string Installed = "/usr/sbin/cibadmin";

    private const string Fence =
        """<rsc_location rsc="ms" id="by-handler"><rule role="Master" score="-INFINITY" id="by-handler-r"><expression """
        + """attribute="#uname" operation="ne" value="n1" id="by-handler-e"/></rule></rsc_location>""";

    private const string Small = """
        <cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="7" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
          <configuration>
            <crm_config><cluster_property_set id="options"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
            <resources>
              <clone id="ms"><meta_attributes id="ms-m"><nvpair id="ms-p" name="promotable" value="true"/></meta_attributes>
                <primitive id="d" class="ocf" provider="pacemaker" type="Stateful"/></clone>
              <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
            </resources>
            <constraints><rsc_location id="l1" rsc="a" node="n1" score="100"/></constraints>
          </configuration>
          <status/>
        </cib>
        """;

    /// <summary>Command lines, | between words; the exit code; what is there afterwards.</summary>
    public static TheoryData<string, int, string> Lines { get; } = new()
    {
        { $"-C|-o|constraints|-X|{Fence}", 0, "//rule[@id='by-handler-r']/expression[@value='n1']" },
        { $"--create|--scope=constraints|--xml-text={Fence}", 0, "//constraints/rsc_location[2][@id='by-handler']" },
        { $"-C|-X|{Fence}", ExitCode.NoSuchObject, "" },
        { "-C|-o|constraints|-X|<rsc_location id='l1' rsc='a' node='n1' score='5'/>", ExitCode.Exists, "" },
        { "-M|-o|constraints|-X|<rsc_location id='l1' rsc='a' node='n1' score='5'/>", 0, "//rsc_location[@score='5']" },
        { "-M|-X|<rsc_location id='l1' score='5'/>", 0, "//rsc_location[@score='5' and @rsc='a']" },
        { $"-M|-o|constraints|-X|{Fence}", ExitCode.NoSuchObject, "" },
        { $"--modify|--allow-create|-o|constraints|-X|{Fence}", 0, "//rsc_location[@id='by-handler']" },
        { "--replace|-o|constraints|-X|<rsc_location id='l1' rsc='a' node='n2' score='5'/>", 0, "//rsc_location[@node='n2']" },
        { $"-R|-o|constraints|-X|{Fence}", ExitCode.NoSuchObject, "" },
        { "-R|-o|constraints|-X|<constraints><rsc_location id='z' rsc='a' node='n2' score='5'/></constraints>", 0,
            "//constraints[count(*)=1]/rsc_location[@id='z']" },
        { "-D|-X|<rsc_location id='l1' rsc='a'/>", 0, "//constraints[not(*)]" },
        { "-D|-X|<rsc_location id='l1' rsc='other'/>", 0, "//rsc_location[@id='l1']" },
        { "-D|-X|<rsc_location id='none'/>", 0, "//rsc_location[@id='l1']" },
        { "-D|--xpath|//rsc_location[@id='l1']", 0, "//constraints[not(*)]" },
        { "-D|--xpath|//rsc_location/@score", 0, "//constraints[not(*)]" },
        { "-d|-A|//rsc_location", ExitCode.Refused, "" },
        { "-d|-f|-A|//rsc_location", 0, "//constraints[not(*)]" },
        { "-C|-o|constraints|-X|<rsc_location id='q' rsc='missing' node='n1' score='5'/>", ExitCode.BadConfiguration, "" },
        { "-C|-o|constraints|-X|<rsc_location id='q' ", ExitCode.BadConfiguration, "" },
        { "-C|-o|constraints|-X|<thing id='q'/>", ExitCode.BadConfiguration, "" },
        { "-C|-o|constraints|-X|<rsc_location id='q'/>", ExitCode.BadConfiguration, "" },
        { "-C|-o|constraints", ExitCode.Incomplete, "" },
        { "-C|-o|nonsense|-X|<a id='b'/>", ExitCode.BadConfiguration, "" },
        { "-C|-o|resources|-X|<primitive id='b' class='ocf' provider='pacemaker' type='Dummy'/>", 0,
            "//resources/primitive[@id='b']" },
        { "-D|-o|resources|-X|<primitive id='a'/>", ExitCode.BadConfiguration, "" }, // a constraint names it
        { "-D|-o|resources|-X|<primitive id='d'/>", ExitCode.BadConfiguration, "" }, // the clone would be empty
        { "-M|-o|resources|-X|<nvpair id='ms-p' value='false'/>", 0, "//nvpair[@id='ms-p' and @value='false']" },
        { "-M|-o|resources|-X|<primitive id='a'><meta_attributes id='a-m'><nvpair id='a-t' name='target-role' "
            + "value='Stopped'/></meta_attributes></primitive>", 0, "//primitive[@type='Dummy']//nvpair[@id='a-t']" },
        { "-M|-A|//rsc_location[@id='l1']|-X|<rsc_location id='l1' score='9'/>", 0, "//rsc_location[@score='9']" },
        { "-R|-A|//rsc_location[@id='none']|-X|<rsc_location id='l1'/>", ExitCode.NoSuchObject, "" },
    };

    [Theory]
    [MemberData(nameof(Lines))]
    public void A_file_is_changed_as_cibadmin_says(string line, int code, string found)
    {
        var step = Decide(line, FileScene(Small));
        Assert.Equal(code, (step as ToolOutcome.Fail)?.ExitCode ?? 0);
        if (code == 0)
        {
            var text = (step as ToolOutcome.Rewrite)?.Text ?? Small;
            Assert.NotEmpty(CibEdit.Find(XElement.Parse(text), found, 1_000_000));
        }
    }

    [Fact, Requires(Need.Cibadmin), Trait("Tier", "full/integration")]
    public void Pacemakers_own_cibadmin_does_the_same()
    {
        using var folder = new AgentFolder();
        var path = folder.File("cib.xml");
        foreach (var row in Lines)
        {
            var (line, code, found) = ((string)row[0], (int)row[1], (string)row[2]);
            File.WriteAllText(path, Small);
            var (ended, _) = Run(line.Split('|'), path);
            Assert.True(code == ended, $"{line}: {ended}");
            if (code == 0)
            {
                Assert.True(CibEdit.Find(XElement.Load(path), found, 1_000_000).Count > 0, line);
            }
        }
    }

    [Fact]
    public void A_difference_holds_where_nothing_else_changed()
    {
        var changed = Assert.IsType<ToolOutcome.Rewrite>(Decide($"-C|-o|constraints|-X|{Fence}", FileScene(Small))).Text;
        var patch = Assert.IsType<ToolOutcome.Print>(Diff(Small, changed));
        Assert.Equal(1, patch.Code);
        Assert.Equal("", Assert.IsType<ToolOutcome.Print>(Diff(Small, Small)).Text);
        var patched = Assert.IsType<ToolOutcome.Rewrite>(Decide($"--patch|--xml-text={patch.Text}", FileScene(Small)));
        Assert.Contains("by-handler-e", patched.Text, StringComparison.Ordinal);
        Assert.Equal(
            ExitCode.RevisionMoved,
            Assert.IsType<ToolOutcome.Fail>(Decide($"--patch|--xml-text={patch.Text}", FileScene(changed))).ExitCode);
        if (File.Exists(Installed))
        {
            using var folder = new AgentFolder();
            File.WriteAllText(folder.File("cib.xml"), Small);
            Assert.Equal(0, Run(["--patch", "--xml-text", patch.Text], folder.File("cib.xml")).Code);
            Assert.Contains("by-handler-e", File.ReadAllText(folder.File("cib.xml")), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Without_versions_a_new_epoch_is_no_difference()
    {
        Assert.True(ToolOptions.TryParse(["--no-version"], CibPatch.Options, out var options, out _));
        var context = Live(Cib.Empty) with { InputTexts = [Small, Small.Replace(" epoch=\"7", " epoch=\"8", StringComparison.Ordinal)] };
        Assert.Equal(new ToolOutcome.Print(""), CibPatch.Diff(options, context));
    }

    [Fact]
    public void What_DRBDs_handler_asks_for_keeps_old_data_from_being_promoted()
    {
        var cib = Cluster();
        var change = Assert.IsType<CibChange.SetConfiguration>(Assert.IsType<ToolOutcome.Change>(
            Decide($"-C|-o|constraints|-X|{Fence}", Live(cib) with { IsFromDrbd = true })).All.Single());
        var next = CibChanges.Apply(cib, change).Cib;
        Assert.Equal(
            [new LocationBan("by-handler", "ms", "n2", true)], LocationFacts.Bans(next, 0).AsEnumerable());
        Assert.Equal(["+ constraints.location.by-handler"], Shown(cib, next));
        Assert.Contains(
            "<ban id=\"by-handler\" resource=\"ms\" node=\"n2\"", string.Concat(
                MonitorTool.StatusOf(Live(next)).ToXml()), StringComparison.Ordinal);
        Assert.Contains(
            "role=\"Master\"", CibUpdate.TextOf(Live(next) with { IsFromDrbd = true }), StringComparison.Ordinal);

        // A cluster file that does not know of it leaves it there; one that no longer has the resource does not.
        var again = EditedConfiguration.WithCibadminConstraints(next.Configuration, cib.Configuration);
        Assert.Contains(again.Constraints, one => one.Id == "by-handler");
        var without = cib.Configuration with { Resources = cib.Configuration.Resources.Where(one => one.Id != "ms").ToValueList() };
        Assert.DoesNotContain(EditedConfiguration.WithCibadminConstraints(next.Configuration, without).Constraints, one => one.Id == "by-handler");

        var gone = Assert.IsType<ToolOutcome.Change>(
            Decide("-D|-X|<rsc_location rsc='ms' id='by-handler'/>", Live(next) with { IsFromDrbd = true }));
        Assert.Equal(cib.Configuration, CibChanges.Apply(next, gone.Wanted).Cib.Configuration);
    }

    [Theory]
    // what is changed in a running cluster, and the lines of the difference
    [InlineData("-C|-o|resources|-X|<primitive id='b' class='systemd' type='cron'/>", "+ resources.b")]
    [InlineData("-C|-o|constraints|-X|<rsc_order id='o' first='ms' then='a'/>", "+ constraints.order.o")]
    [InlineData("-M|-X|<nvpair id='a-params-x' value='2'/>", "~ resources.a.params.x")]
    [InlineData("-M|-o|crm_config|-X|<nvpair id='cib-bootstrap-options-stonith-enabled' value='true'/>",
        "~ cluster.properties.fencing-enabled")]
    [InlineData("-D|-X|<rsc_location id='a-2'/>", "- constraints.location.a")] // the resource has its name
    [InlineData("-M|-X|<cib admin_epoch='5'/>", "107")]
    [InlineData("-M|-X|<primitive id='a'><meta_attributes id-ref='gone'/></primitive>", "78")]
    [InlineData("-D|-o|nodes|-X|<node id='2'/>", "107")]
    [InlineData("-C|-o|resources|-X|<primitive id='b' class='nonsense' type='cron'/>", "78")]
    [InlineData("-M|-X|<nvpair id='a-meta-target-role' value='Started'/>", "+ resources.a.meta")]
    public void A_cluster_is_changed_where_the_fragment_says(string line, string expected)
    {
        var cib = CibChanges.Apply(Cluster(), new CibChange.SetMeta("a", "target-role", "Stopped", "")).Cib;
        var step = Decide(line, Live(cib));
        Assert.Equal(expected, step switch
        {
            ToolOutcome.Fail fail => $"{fail.ExitCode}",
            ToolOutcome.Change change => string.Join('\n',
                Shown(cib, change.All.Aggregate(cib, (state, one) => CibChanges.Apply(state, one).Cib))),
            _ => "",
        });
    }

    private static IEnumerable<string> Shown(Cib before, Cib after) =>
        ConfigurationDiff.Of(before.Configuration, after.Configuration)
            .Select(line => string.Join(' ', line.Split(' ', 3)[..2]));

    private static Cib Cluster()
    {
        var file = ClusterFileReader.ReadText("""
            cluster { name = t, properties { fencing-enabled = false } }
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            resources { a { agent = "ocf:pacemaker:Dummy", params { x = 1 } }, d { agent = "ocf:pacemaker:Stateful" } }
            clones { ms { of = d, meta { promotable = true } } }
            constraints { location { a { rsc = a, node = n1, score = 100 } } }
            """);
        return CibChanges.Apply(Cib.Empty, new CibChange.SetConfiguration(file.Configuration!, "", null, "")).Cib;
    }

    private static ToolContext Live(Cib cib) => new(cib, "n1", HasQuorum: true, null);

    private static ToolContext FileScene(string text) => new(
        CibXmlReader.Read(text, "cib.xml", new Ha.Hocon.DiagnosticList())!, "n1", HasQuorum: true, null) { FileText = text };

    private static ToolOutcome Decide(string line, ToolContext scene) => ToolOptions.TryParse(
        line.Split('|'), CibAdmin.Options, out var options, out var error)
        ? CibAdmin.Decide(options, scene with { Agents = () => BuiltInAgents.Catalog })
        : new ToolOutcome.Fail(ExitCode.Usage, error);

    private static ToolOutcome Diff(string before, string after) => ToolOptions.TryParse(
        ["-O", before, "-N", after], CibPatch.Options, out var options, out var error)
        ? CibPatch.Diff(options, Live(Cib.Empty) with { InputTexts = [before, after] })
        : new ToolOutcome.Fail(ExitCode.Usage, error);

    private static (int Code, string Text) Run(IReadOnlyList<string> words, string file)
    {
        var start = new ProcessStartInfo(Installed, words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        start.Environment["CIB_file"] = file;
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var error = process.StandardError.ReadToEndAsync();
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, text + error.Result);
    }
}
