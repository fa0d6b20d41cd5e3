using System.Diagnostics;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api.CrmTools;
using Ha.Daemon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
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
    [InlineData("cibadmin --bump", 3)]
    [InlineData("cibadmin --patch --xpath //nodes -X <diff/>", 64)]
    [InlineData("crm_attribute -t node -N n1 -n a -v b", 3)]
    [InlineData("crm_resource -r dbs --restart --promoted", 3)]
    [InlineData("attrd_updater -n ping --update-delay -d 5s", 3)]
    [InlineData("attrd_updater -n ping -U 1 -d soon", 64)]
    [InlineData("crm_ticket -t site -S owner", 64)]
    [InlineData("stonith_admin --fence n2 --tolerance soon", 64)]
    [InlineData("stonith_admin -H n2 --output-as html", 3)]
    public void What_cannot_be_done_fails(string line, int code) =>
        Assert.Equal(code, Assert.IsType<ToolOutcome.Fail>(Run(line)).ExitCode);

    [Theory]
    [InlineData("crm_standby", "-n")]
    [InlineData("crm_failcount", "-n")]
    [InlineData("crm_failcount", "--type")]
    public void A_tool_for_one_attribute_has_no_option_to_name_another(string tool, string option) =>
        Assert.False(ToolOptions.TryParse([option, "monitor"], AgentTools.Find(tool).Options, out _, out _));

    [Fact]
    public void The_value_of_a_ticket_attribute_may_come_first()
    {
        Run("crm_ticket -t site -v me -S owner");
        Assert.Equal("me", Output("crm_ticket -t site -G owner"));
    }

    [Fact]
    public void A_refresh_ends_the_delay_of_a_value()
    {
        Run("attrd_updater -N n2 -n later#ping -U", DampenedValues.Entry("0", long.MaxValue));
        Run("attrd_updater --refresh");
        var attributes = _context.Cib.Status.Find("n2")!.Attributes;
        Assert.Equal(("0", null), (attributes.EffectiveValue("ping"), attributes.EffectiveValue("later#ping")));
    }

    [Theory]
    [InlineData("on", FencingState.Pending, "--fence n2", typeof(ToolOutcome.Fail))]
    [InlineData("reboot", FencingState.Pending, "--unfence n2", typeof(ToolOutcome.Fail))]
    [InlineData("reboot", FencingState.Pending, "--fence n2", typeof(ToolOutcome.Fencing))]
    [InlineData("off", FencingState.Succeeded, "--unfence n2 --tolerance 1min", typeof(ToolOutcome.Fencing))]
    [InlineData("off", FencingState.Succeeded, "--fence n2 --tolerance 1min", typeof(ToolOutcome.Print))]
    public void Fencing_and_unfencing_do_not_stand_in_for_each_other(
        string action, FencingState state, string line, Type outcome)
    {
        var record = new FencingRecord { Id = "earlier", Target = "n2", Action = action, State = state };
        SetStatus(_context.Cib.Status with { Fencing = [record] });
        Assert.IsType(outcome, Run($"stonith_admin {line}"));
    }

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

    [Theory, Requires(Need.Cibadmin), Trait("Tier", "full/integration")]
    [InlineData("crm_verify --live-check --verbose")]
    [InlineData("crm_resource --why --resource db")]
    [InlineData("crm_resource --list-all-operations")]
    [InlineData("crm_mon --one-shot --operations --failcounts")]
    [InlineData("crm_simulate --live-check --simulate")]
    public async Task Pacemakers_tools_read_the_CIB_without_a_complaint(string line)
    {
        Run("crm_attribute -N n1 -n master-db -v 9");
        Run("crm_resource -r vip --ban -N n1 --lifetime P1W");
        Run("cibadmin -C -o constraints -X", "<rsc_order first='dbs' then='vip' kind='Optional' id='by-pcs'/>");
        AddHistory();
        Assert.DoesNotMatch("\"(Master|1d)\"|live-", Output("cibadmin -Q"));

        using var folder = new AgentFolder();
        await File.WriteAllTextAsync(folder.File("cib.xml"), Output("cibadmin -Q"));
        var start = new ProcessStartInfo($"/usr/sbin/{line.Split(' ')[0]}", line.Split(' ')[1..])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["CIB_file"] = folder.File("cib.xml") },
        };
        using var tool = Process.Start(start)!;
        var texts = await Task.WhenAll(tool.StandardError.ReadToEndAsync(), tool.StandardOutput.ReadToEndAsync());
        await tool.WaitForExitAsync();
        Assert.Equal(("", 0), (texts[0], tool.ExitCode));
    }

    // Gives db a start, a monitor and a pending promotion, with transition keys as the coordinator writes them.
    private void AddHistory()
    {
        static HistoryEntry Entry(int number, string operation, int seconds, OperationStatus status) => new()
        {
            Id = $"db_{operation}_{seconds * 1000}",
            OperationKey = $"db_{operation}_{seconds * 1000}",
            Operation = operation,
            Interval = TimeSpan.FromSeconds(seconds),
            TransitionKey = $"{number}:{number + 20}:0:T3",
            CallId = status == OperationStatus.Pending ? -1 : number,
            Status = status,
        };

        var history = new ResourceHistory
        {
            ResourceId = "db",
            Agent = new AgentName("ocf", "pacemaker", "Stateful"),
            Entries =
            [
                Entry(1, "start", 0, OperationStatus.Done), Entry(2, "monitor", 10, OperationStatus.Done),
                Entry(3, "promote", 0, OperationStatus.Pending),
            ],
        };
        var nodes = _context.Cib.Status.Nodes.Select(node => node with { History = node.Name == "n2" ? [history] : [] });
        SetStatus(_context.Cib.Status with { Nodes = [.. nodes] });
    }

    private void SetStatus(Status status) => _context = _context with { Cib = _context.Cib with { Status = status } };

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
