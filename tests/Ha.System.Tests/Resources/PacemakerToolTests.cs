using System.Diagnostics;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api.CrmTools;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Node;
using Ha.Policy;

namespace Ha.Tests.Resources;

/// <summary>What administrators and their scripts do with Pacemaker's tools.</summary>
public sealed class PacemakerToolTests
{
    private const string Text = """
        cluster.properties.fencing-enabled = false
        nodes { n1 { id = 1, attributes { rack = 1, master-db = 5 } }, n2 { id = 2 } }
        resources.db { agent = "ocf:pacemaker:Stateful", meta.failure-timeout = 1d, op.fast { name = monitor, interval = 1s, role = Master } }
        resources.vip { agent = "ha:vip", params { ip = 10.0.0.9, cidr_netmask = 24 }, meta.target-role = Started }
        clones.dbs { of = db, meta.promotable = true }
        constraints.colocation.with { rsc = vip, with-rsc = dbs, with-rsc-role = Promoted, score = INFINITY }
        """;

    private ToolContext _context = AgentToolTests.Scene() with { Agents = () => BuiltInAgents.Catalog };

    public PacemakerToolTests()
    {
        var file = ClusterFileReader.ReadText(Text);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        var cib = _context.Cib with { Configuration = file.Configuration, SourceText = Text, Revision = 4 };
        _context = _context with { Cib = cib };
    }

    [Theory]
    [InlineData("crm_attribute -N n1 -n master-db -v 9", "//node[count(.//*[@name='master-db'])=1]//*[@value=9]")]
    [InlineData("crm_attribute -N n1 -n rack -D", "//nodes[not(.//*[@name='rack'])]")]
    [InlineData("crm_attribute -N n1 -n rack -v 2;crm_attribute -N n1 -n rack -D", "//*[@name='rack' and @value=1]")]
    [InlineData("crm_attribute -n stonith-enabled -v true", "//*[@id='cib-bootstrap-options' and count(*)=1]/*[@value='true']")]
    [InlineData("crm_attribute -n db_REPL_INFO -s mine -v n2", "//cluster_property_set[@id='mine']/*[@value='n2']")]
    [InlineData("crm_attribute -t rsc_defaults -n resource-stickiness -v 7", "//rsc_defaults//*[@value=7]")]
    [InlineData("crm_attribute -z -N n1 -n cpu -v 4", "//node/utilization/*[@name='cpu']")]
    [InlineData("crm_resource -r db -p state -v /run/x", "//primitive[.//*[@value='/run/x']]//op[@id='db-fast']")]
    [InlineData("crm_resource -r vip -p ip -v 10.0.0.8", "//primitive[@provider='hacluster']//*[@value='10.0.0.8']")]
    [InlineData("crm_resource -r db --ban --promoted", "//*[@id='cli-ban-dbs-on-n2' and @role='Promoted']")]
    [InlineData("crm_resource -r vip -B -N n1;crm_resource -r vip -M -N n1", "//constraints[count(*)=2]/*[@id='cli-prefer-vip']")]
    [InlineData("crm_resource -r vip -B -N n1;crm_resource -r vip -B -N n2;crm_resource -r vip -U -N n1", "//constraints[count(*)=2]/*[@node='n2']")]
    public void A_change_shows_in_the_CIB(string lines, string path)
    {
        Assert.All(lines.Split(';'), line => Assert.IsType<ToolOutcome.Change>(Run(line)));
        Assert.Single(Query().XPathSelectElements(path));
    }

    [Theory]
    [InlineData("crm_resource -r vip --move", 64)]
    [InlineData("crm_resource -r dbs --move --promoted -N n2", 108)]
    [InlineData("crm_resource -r vip --ban -N nowhere", 105)]
    [InlineData("crm_resource -r vip --ban -N n1 --lifetime soon", 64)]
    [InlineData("crm_resource -r vip --restart", 105)]
    [InlineData("crm_failcount -r db -v 3", 64)]
    [InlineData("crm_attribute -N n1 -l forver -n a -v b", 64)]
    [InlineData("crm_mon --output-as=html", 3)]
    [InlineData("crm_mon --include=everything", 64)]
    [InlineData("cibadmin -D -A //lrm_resource", 107)]
    public void What_cannot_be_done_fails(string line, int code) =>
        Assert.Equal(code, Assert.IsType<ToolOutcome.Fail>(Run(line)).ExitCode);

    [Fact]
    public void A_ban_lasts_for_its_lifetime_and_leaves_the_file_as_it_is()
    {
        Run("crm_resource -r vip --ban -N n1 --lifetime PT10M");
        Assert.Single(LocationFacts.Bans(_context.Cib, 599));
        Assert.Empty(LocationFacts.Bans(_context.Cib, 601));
        Assert.Equal(Text, _context.Cib.SourceText);
    }

    [Fact]
    public void An_edit_of_the_whole_CIB_keeps_state_out_of_the_configuration()
    {
        Run("crm_attribute -N n1 -n master-db -v 9");
        Run("crm_resource -r vip --meta -p target-role -v Stopped");
        var (before, cib) = (_context.Cib.Configuration, Query());
        cib.XPathSelectElement("//*[@name='target-role']")!.Remove();
        cib.XPathSelectElement("//node/instance_attributes")!.Add(XElement.Parse("<nvpair id='s' name='standby' value='on'/>"));
        Assert.IsType<ToolOutcome.Change>(Run("cibadmin -R -o configuration -X", cib.ToString()));
        Assert.StartsWith("- resources.vip.meta", ConfigurationDiff.Of(before, _context.Cib.Configuration).Single(), StringComparison.Ordinal);
        Assert.Equal("9", AttributeTools.Value(_context.Cib, "n1", "master-db"));
        Assert.Equal("on", AttributeTools.Value(_context.Cib, "n1", "standby"));
        Assert.Empty(Query().XPathSelectElements("//*[@name='target-role']"));
        Assert.Equal("", _context.Cib.SourceText);
        Assert.Equal(103, Assert.IsType<ToolOutcome.Fail>(Run("cibadmin -R -X", cib.ToString())).ExitCode);
    }

    [Fact]
    public void Disabling_a_clone_also_stops_what_was_started_by_name()
    {
        Run("crm_resource -r db --meta -p target-role -v Started");
        Run("cibadmin -M -X", "<meta_attributes id='dbs-meta'><nvpair id='t' name='target-role' value='Stopped'/></meta_attributes>");
        Assert.Empty(Query().XPathSelectElements("//clone//*[@value='Started']"));
        Run("cibadmin -D -X", "<nvpair id='t'/>");
        Assert.Single(Query().XPathSelectElements("//clone//*[@value='Started']"));
    }

    [Fact]
    public void A_rollback_restores_the_constraints_of_the_tools_but_not_their_bans()
    {
        Run("cibadmin -C -o constraints -X", "<rsc_order id='old' first='dbs' then='vip'/>");
        Run("crm_resource -r vip --ban -N n1");
        var old = _context.Cib.Configuration;
        Run("cibadmin -R -X", "<constraints><rsc_location id='new' rsc='vip' node='n1' score='1'/></constraints>");
        Run("crm_resource -r vip --ban -N n2");
        Assert.Equal(
            ["cli-ban-vip-on-n2", "with", "old"],
            EditedConfiguration.RolledBack(_context.Cib.Configuration, old).Constraints.Select(one => one.Id));
    }

    [Theory]
    [InlineData("crm_attribute -N n1 -n rack -v 2", "~ nodes.n1.attributes.rack")]
    [InlineData("crm_attribute -n stonith-timeout -v 90", "+ cluster.properties.fencing-timeout")]
    [InlineData("crm_resource -r vip -m -p priority -v 5", "+ resources.vip.meta.priority")]
    [InlineData("crm_standby -v on", "none")]
    [InlineData("crm_standby -v off", "+ nodes.n1.attributes.standby")]
    public void Through_the_package_only_state_is_an_override(string line, string expected)
    {
        (var before, _context) = (_context.Cib.Configuration, _context with { IsFromPackage = true });
        Assert.IsType<ToolOutcome.Change>(Run(line));
        var difference = ConfigurationDiff.Of(before, _context.Cib.Configuration).SingleOrDefault("none");
        Assert.StartsWith(expected, difference, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("crm_attribute -n db_REPL_INFO -v n2")]
    [InlineData("crm_attribute -n maintenance-mode -v true")]
    [InlineData("crm_resource -r vip -m -p target-role -v Stopped")]
    public void A_CIB_from_before_a_change_of_state_is_refused(string line)
    {
        var saved = Query().ToString();
        Run(line);
        Assert.Equal(103, Assert.IsType<ToolOutcome.Fail>(Run("cibadmin -R -X", saved)).ExitCode);
    }

    [Fact]
    public void After_a_boot_without_quorum_nothing_is_shown_as_running()
    {
        _context = _context.WithoutOutdatedHistory(Ha.Health.Facts.LocalFacts.None);
        Assert.Equal("resource db is NOT running", Output("crm_resource -r db -W"));
    }

    [Fact]
    public void A_patch_gives_the_new_order()
    {
        var random = new Random(1);
        XElement Group() =>
            new XDocument(new XElement("group", Enumerable.Range(0, 6).OrderBy(_ => random.Next()).Take(4)
            .Select(id => new XElement("primitive", new XAttribute("id", id))))).Root!;
        foreach (var (before, after) in Enumerable.Range(0, 200).Select(_ => (Group(), Group())))
        {
            Assert.Null(CibPatch.Between(before, after) is { } patch ? CibPatch.Apply(before, patch) : null);
            Assert.Equal(after.ToString(), before.ToString());
        }
    }

    [Fact]
    public void The_text_of_crm_mon_shows_roles_and_fail_counts_and_a_lost_node()
    {
        Assert.Matches(@"(?s)partition with quorum.*Promoted: \[ n2 \].*db: migration-threshold=\d+ fail-count=3", Output("crm_mon -1rf"));
        Run("crm_attribute -n stonith-enabled -v true");
        _context = _context with { HasQuorum = false, Reachable = ["n1"] };
        Assert.Matches("(?s)WITHOUT quorum.*n2: UNCLEAN", Output("crm_mon -1"));
    }

    [Theory]
    [InlineData("n1", true, "Current DC: NONE")]
    [InlineData("n2", true, "Current DC: NONE")]
    [InlineData("n2", false, "Current DC: NONE")]
    [InlineData("n1", false, "Current DC: n1 .*partition WITHOUT quorum")]
    public void Without_an_epoch_no_tool_shows_a_DC_with_quorum(string coordinator, bool hasQuorum, string expected)
    {
        var cib = _context.Cib with { Status = _context.Cib.Status with { CoordinatorId = coordinator } };
        _context = (_context with { Cib = cib, HasQuorum = hasQuorum, Reachable = ["n1"] }).WithoutEpoch();
        Assert.Matches(expected, Output("crm_mon -1"));
        Assert.DoesNotContain("with_quorum=\"true\"", Output("crm_mon --output-as=xml"), StringComparison.Ordinal);
        Assert.Contains("No DC", Output("crm_mon -s"), StringComparison.Ordinal);
        Assert.NotEqual("2", Query().Root!.Attribute("dc-uuid")?.Value);
    }

    [Fact, Requires(Need.Cibadmin), Trait("Tier", "full/integration")]
    public void Pacemaker_accepts_the_CIB()
    {
        Run("crm_attribute -N n1 -n master-db -v 9");
        Run("crm_resource -r vip --ban -N n1 --lifetime P1W");
        var cib = Query().ToString();
        Assert.DoesNotMatch("\"(Master|1d)\"|live-", cib);
        using var verify = Process.Start("/usr/sbin/crm_verify", ["--xml-text", cib]);
        verify.WaitForExit();
        Assert.Equal(0, verify.ExitCode);
    }

    private XDocument Query() => XDocument.Parse(Output("cibadmin -Q"));

    private string Output(string line) => Assert.IsType<ToolOutcome.Print>(Run(line)).Text;

    private ToolOutcome Run(string line, params string[] more)
    {
        var (known, decide) = AgentTools.Find(line.Split(' ')[0]);
        Assert.True(
            ToolOptions.TryParse([.. line.Split(' ')[1..], .. more], known, out var options, out var error), error);
        var outcome = decide(options, _context);
        var changes = (outcome as ToolOutcome.Change)?.All ?? [];
        var next = changes.Aggregate(_context.Cib, (cib, one) => CibChanges.Apply(cib, one).Cib);
        _context = _context with { Cib = next };
        return outcome;
    }
}
