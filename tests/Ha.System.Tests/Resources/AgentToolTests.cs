using System.Collections.Concurrent;
using Ha.Api.CrmTools;
using Ha.Daemon.Hosting;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Ocf;
using Ha.Tests.Node;

namespace Ha.Tests.Resources;

/// <summary>The helper commands that agents call: what they answer, and what they change.</summary>
public sealed class AgentToolTests
{
    [Theory]
    [InlineData("-n a -v 5", "name=a update=5")]
    [InlineData("-na -v5", "name=a update=5")]
    [InlineData("--name=a --update 5", "name=a update=5")]
    [InlineData("--name a -Gq", "name=a query quiet")]
    [InlineData("-p -v 5", "promotion update=5")]
    [InlineData("-p res -v 5", "promotion=res update=5")]
    [InlineData("--promotion=res -D", "promotion=res delete")]
    [InlineData("--quer -n a", "name=a query")]
    [InlineData("-v -INFINITY -n a", "name=a update=-INFINITY")]
    [InlineData("-x", "error option -x is not supported")]
    [InlineData("--nope", "error option --nope is not supported")]
    [InlineData("--query=1", "error --query takes no value")]
    [InlineData("-n", "error --name needs a value")]
    [InlineData("word", "error unexpected argument 'word'")]
    public void Options_are_read_as_getopt_reads_them(string line, string expected)
    {
        var read = ToolOptions.TryParse(line.Split(' '), AttributeTools.Options, out var options, out var error);
        var names = AttributeTools.Options.Where(option => read && options!.Has(option.Name))
            .Select(option => option.Name + (options![option.Name] is { Length: > 0 } value ? "=" + value : ""))
            .Order(StringComparer.Ordinal);
        Assert.Equal(expected, read
            ? string.Join(' ', names.OrderBy(name => name.Split('=')[0] switch
            {
                "name" or "promotion" => 0,
                "update" or "query" or "delete" => 1,
                _ => 2,
            }))
            : "error " + error);
    }

    [Theory]
    // command line (as resource "db:0" on n1), answer
    [InlineData("crm_node -n", "n1")]
    [InlineData("crm_node --list", "1 n1 member\n2 n2 member\n3 n3 lost")]
    [InlineData("crm_node -p", "n1 n2")]
    [InlineData("crm_node -l -p", "n1 n2")] // of several questions the last
    [InlineData("crm_node -lp", "n1 n2")]
    [InlineData("crm_node -p -l", "1 n1 member\n2 n2 member\n3 n3 lost")]
    [InlineData("crm_node -p -N 2", "n2")]
    [InlineData("crm_node -q", "1")]
    [InlineData("crm_node -i", "1")]
    [InlineData("crm_node -N 2", "n2")]
    [InlineData("crm_attribute -n rack -N n2 -G -q", "7")]
    [InlineData("crm_attribute -n rack -N n2 --query", "scope=nodes  name=rack value=7")]
    [InlineData("crm_attribute -n none -N n2 -G -q", "105 crm_attribute: n2 has no attribute none.")]
    [InlineData("crm_attribute -n none -N n2 -G -q --default=3", "3")]
    [InlineData("crm_attribute -n x -N nope -G", "105 crm_attribute: Node nope does not exist.")]
    [InlineData("crm_attribute -n x -N n2 -l reboot -v 5", "set n2 x=5 reboot")]
    [InlineData("crm_attribute -n x -N n2 -l forever -v 5", "set n2 x=5 forever")]
    [InlineData("crm_attribute -n x -N n2 -v 5", "set n2 x=5 forever")]
    [InlineData("crm_attribute -n rack -N n2 -v 7", "")]
    [InlineData("crm_attribute -n rack -N n2 -v rack++", "set n2 rack=8 forever")]
    [InlineData("crm_attribute -n rack -N n2 -v rack+=5", "set n2 rack=12 forever")]
    [InlineData("crm_attribute -n rack -N n2 -v a+b", "set n2 rack=a+b forever")]
    [InlineData("crm_attribute -n none -N n2 -D", "")]
    [InlineData("crm_attribute -p -v 10", "set n1 master-db=10 reboot")]
    [InlineData("crm_attribute --promotion other -N n2 -v 10", "set n2 master-other=10 reboot")]
    [InlineData("crm_attribute -p -D", "")]
    [InlineData("crm_attribute -t crm_config -n no-quorum-policy -G -q", "freeze")]
    [InlineData("crm_attribute -t crm_config -n x -s mysql -v 1", "option x=1")]
    [InlineData("crm_attribute -t nodes --node n1 -z -n cpu -v 4", "set n1 utilization-cpu=4 forever")]
    [InlineData("crm_attribute -t nodes --node n2 -z -n cpu -v 8", "")]
    [InlineData("crm_attribute --quiet -t nodes --node n2 -z -n cpu", "8")]
    [InlineData("crm_attribute --quiet -t nodes --node n2 -z -n memory", "512")]
    [InlineData("crm_attribute --quiet -t nodes --node n1 -z -n cpu", "105 crm_attribute: n1 has no utilization attribute cpu.")]
    [InlineData("crm_master -l reboot -v 100", "set n1 master-db=100 reboot")]
    [InlineData("crm_master -N n2 -v 100", "set n2 master-db=100 forever")]
    [InlineData("crm_master -G --quiet", "105 crm_master: n1 has no attribute master-db.")]
    [InlineData("attrd_updater -n lsn -v 12345 -p", "set n1 lsn=12345 reboot")]
    [InlineData("attrd_updater -n pingd -B 3000 -d 5s", "set n1 pingd=3000 reboot")]
    [InlineData("attrd_updater -n ping -Q -N n2", "name=\"ping\" host=\"n2\" value=\"100\"")]
    [InlineData("attrd_updater --query -n ping --query-all", "name=\"ping\" host=\"n2\" value=\"100\"")]
    [InlineData("attrd_updater -n ping -Q",
        "105 attrd_updater: Could not query value of ping: attribute does not exist")]
    [InlineData("attrd_updater -n ping -N n2 -U 100", "")]
    [InlineData("attrd_updater -n ping -N n2 -D", "set n2 ping= reboot")]
    [InlineData("crm_standby -N n2 -v on", "set n2 standby=on forever")]
    [InlineData("crm_standby -N n2 -G -q", "off")]
    [InlineData("crm_failcount -r db -N n2 -G -q", "3")]
    [InlineData("crm_failcount -r db -N n2 -D", "cleanup db n2")]
    [InlineData("crm_resource -r db -g port", "5432")]
    [InlineData("crm_resource -r db --meta --get-parameter notify", "true")]
    [InlineData("crm_resource -r db -m -g none", "105 crm_resource: Attribute 'none' not found for 'db'")]
    [InlineData("crm_resource -r nope -W", "105 crm_resource: Resource nope does not exist.")]
    [InlineData("crm_resource -r db -W -Q", "n2")]
    [InlineData("crm_resource -r db -W", "resource db is running on: n2 Promoted")]
    [InlineData("crm_resource -W -r dbs", "resource dbs is running on: n2 Promoted")] // of a clone
    [InlineData("crm_resource -W -Q -r dbs", "n2")]
    [InlineData("crm_resource -r db --meta -p target-role -v Stopped", "meta db target-role=Stopped")]
    [InlineData("crm_resource -C -r db", "cleanup db ")]
    [InlineData("crm_resource -l", "db")]
    [InlineData("crm_resource -r db -z -p cpu -v 2", "")]
    [InlineData("crm_resource -r db -z -p cpu -v 4", "meta db utilization-cpu=4")]
    [InlineData("crm_attribute -N N2 -n rack -v 7 -l reboot", "set n2 rack=7 reboot")]
    [InlineData("crm_resource --list-operations -N n1", "")]
    [InlineData("crm_resource --list-operations -N n2",
        "db\t(ocf:heartbeat:pgsql):\t Promoted: db_promote_0 (node=n2, call=0, rc=0, last-rc-change=1970-01-01 00:00:00Z, "
        + "exec=0ms): complete\n"
        + "db\t(ocf:heartbeat:pgsql):\t Promoted: db_notify_0 (node=n2, call=1, rc=0, last-rc-change=1970-01-01 00:00:00Z, "
        + "exec=0ms): pending")]
    [InlineData("crm_ticket -L", "site\tgranted (granted=true, standby=false)")]
    [InlineData("crm_ticket -t site -q", "State XML:\n\n<ticket_state id=\"site\" granted=\"true\" standby=\"false\" />")]
    [InlineData("crm_ticket -t site -G granted --quiet", "true")]
    [InlineData("crm_ticket -t site -G none", "105 crm_ticket: Ticket site has no attribute none.")]
    [InlineData("crm_ticket -t other -q", "105 crm_ticket: No such device or address. Ticket other does not exist.")]
    [InlineData("crm_ticket -t other -g --force -S owner -v5 -S term -v 3",
        "ticket other granted=true last-granted=0 owner=5 term=3")]
    [InlineData("crm_ticket -t site -r --force", "ticket site granted=false")]
    [InlineData("crm_ticket -t site -D owner", "ticket site owner=")]
    [InlineData("crm_ticket -t site -r",
        "4 crm_ticket: Revoking site applies the loss-policy of the resources that depend on it, which can stop them or fence their nodes. Add --force to revoke it anyway.")]
    [InlineData("stonith_admin --tolerance 5s --tag drbd --fence n3", "fence off n3")]
    [InlineData("stonith_admin --reboot=n1 --tag controld", "fence reboot n1")]
    [InlineData("stonith_admin -H *", "")]
    [InlineData("crm_resource --fail --resource db", "3 crm_resource: --fail is not supported. HaCluster detects a failure when the resource's next monitor runs.")]
    [InlineData("crmadmin -N -q", "n1\nn2\nn3")]
    [InlineData("crmadmin -D", "Designated Controller is: n2")]
    [InlineData("crm_simulate -Z", "error option -Z is not supported")]
    [InlineData("crm_attribute -n hana_ha1_site_srHook_ROT -v SOK -t crm_config -s SAPHanaSR", "option hana_ha1_site_srHook_ROT=SOK")]
    [InlineData("crm_attribute -n hana_ha1_site_srHook_ROT -G -t crm_config -s SAPHanaSR",
        "105 crm_attribute: The cluster option hana_ha1_site_srHook_ROT is not set.")]
    [InlineData("crm_mon -p /run/x -d -i 15 -h /run/x.html",
        "3 crm_mon: --daemonize is not supported, so ClusterMon resources do not work. To read the cluster status from a script, use 'ha status --json'.")]
    [InlineData("cibadmin -Q --xpath //nvpair[@name='rack']", "<nvpair id=\"n2-rack\" name=\"rack\" value=\"7\" />")]
    [InlineData("cibadmin -Q --xpath //node_state[@crmd='online']//nvpair[@name='none']",
        "105 cibadmin: No such device or address. No element matches the XPath expression.")]
    [InlineData("cibadmin -Q --xpath count(//node)",
        "105 cibadmin: No such device or address. No element matches the XPath expression.")]
    [InlineData("cibadmin -Q -e --xpath //nvpair[@name='rack']",
        "/cib/configuration/nodes/node[@id='2']/instance_attributes[@id='n2']/nvpair[@id='n2-rack']")]
    [InlineData("cibadmin -Q -n -o nodes", "<nodes />")]
    [InlineData("cibadmin -Q --xpath //nvpair[@name='rack']/@value", "<nvpair id=\"n2-rack\" name=\"rack\" value=\"7\" />")]
    [InlineData("crmadmin -t 3600ms -S n2", "Controller on n2 in state S_TRANSITION_ENGINE: ok")]
    [InlineData("crmadmin -S n3", "124 crmadmin: n3 did not respond, because it is unreachable or not a cluster member.")]
    [InlineData("crmadmin -t 100ms --version", "Pacemaker 2.1.5")]
    [InlineData("pacemakerd -$", "Pacemaker 2.1.5")]
    [InlineData("pacemakerd --features", "Pacemaker 2.1.5\n Supporting v3.16.1:")]
    public void A_command_answers_or_changes_one_thing(string line, string expected) =>
        Assert.Equal(expected, Show(line, Decide(line)));

    [Fact]
    public void Cibadmin_shows_the_lines_that_agents_cut_values_out_of()
    {
        var all = Assert.IsType<ToolOutcome.Print>(Decide("cibadmin -Q")).Text;
        Assert.StartsWith("<cib ", all.TrimStart(), StringComparison.Ordinal);

        // Word for word: agents count the hosts that are there with it.
        Assert.Contains("<node_state id=\"1\" uname=\"n1\" in_ccm=\"true\" crmd=\"online\"", all, StringComparison.Ordinal);
        Assert.Contains($"crm_feature_set=\"{EmulatedPacemaker.FeatureSet}\"", all, StringComparison.Ordinal);
        var two = Assert.IsType<ToolOutcome.Print>(Decide("cibadmin --query --xpath //node_state//nvpair")).Text;
        Assert.StartsWith("<xpath-query>\n", two, StringComparison.Ordinal);
        Assert.Contains("name=\"ping\" value=\"100\"", two, StringComparison.Ordinal);
        Assert.StartsWith("64 ", Show("cibadmin", Decide("cibadmin -Q --xpath //[")), StringComparison.Ordinal);
        Assert.StartsWith("3 ", Show("cibadmin", Decide("cibadmin -l")), StringComparison.Ordinal);
    }

    [Fact]
    public void Crm_simulate_says_what_the_running_cluster_is_about_to_do()
    {
        var text = Assert.IsType<ToolOutcome.Print>(Decide("crm_simulate -Ls")).Text;
        Assert.Contains("\n    * Online: [ n1 n2 ]\n", text, StringComparison.Ordinal);
        Assert.Contains("\nAssignment Scores:\n  * ", text, StringComparison.Ordinal);
        Assert.Contains("\nTransition Summary:", text, StringComparison.Ordinal);
        Assert.DoesNotContain("Assignment", Assert.IsType<ToolOutcome.Print>(Decide("crm_simulate -L")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Booth_learns_whether_a_resource_could_run_with_the_ticket()
    {
        var scene = Scene();
        var configuration = scene.Cib.Configuration;
        scene = scene with
        {
            Cib = scene.Cib with
            {
                Configuration = configuration with
                {
                    Properties = [AttributeSet.Of("o", [new NameValue("stonith-enabled", "false")])],
                    Resources = [new Primitive { Id = "web", Agent = new AgentName("ocf", "pacemaker", "Dummy") }],
                    Constraints = [new TicketConstraint { Id = "t", Ticket = "other", Resource = "web", LossPolicy = "stop" }],
                },
                Status = scene.Cib.Status with { HasQuorum = true },
            },
        };
        string After(string line) => Assert.IsType<ToolOutcome.Print>(Decide(line, scene)).Text.Split("Revised Cluster Status:")[1];
        Assert.Contains("Stopped", After("crm_simulate -O /tmp/x --simulate --live-check"), StringComparison.Ordinal);
        Assert.Contains("Started n", After("crm_simulate -O /tmp/x --ticket-grant other --simulate --live-check"), StringComparison.Ordinal);
        var granted = Assert.IsType<ToolOutcome.Change>(Decide("crm_ticket -t other -g --force", scene)).Wanted;
        var cib = CibChanges.Apply(scene.Cib, granted).Cib;
        Assert.True(cib.Status.Tickets.Single(ticket => ticket.Id == "other").IsGranted);
        Assert.NotEmpty(PolicyEngine.Plan(cib, 5).Resources.First(one => one.Id == "web").Targets);
        Assert.Empty(PolicyEngine.Plan(scene.Cib, 5).Resources.First(one => one.Id == "web").Targets);
    }

    [Fact]
    public void A_member_that_stands_in_no_configuration_yet_has_a_capacity_until_it_leaves()
    {
        var scene = Scene();
        var bare = scene with { Cib = scene.Cib with { Configuration = new Configuration() } };
        Assert.Equal(
            "set n1 utilization-cpu=4 reboot",
            Show("crm_attribute", Decide("crm_attribute -t nodes -N n1 -z -n cpu -v 4", bare)));
    }

    [Theory]
    [InlineData("8", "n1")] // as the cluster file says
    [InlineData("1", "")] // less than it needs
    public void What_an_agent_measured_counts_as_the_nodes_capacity(string measured, string expected)
    {
        var set = Assert.IsType<ToolOutcome.Change>(Decide($"crm_attribute -t nodes -N n1 -z -n cpu -v {measured}")).Wanted;
        var cib = CibChanges.Apply(
            Cib.Empty with
            {
                Configuration = new Configuration
                {
                    Nodes =
                    [
                        new() { Name = "n1", Id = "1", Utilization = [AttributeSet.Of("u", [new NameValue("cpu", "4")])] },
                    ],
                    Properties =
                    [
                        AttributeSet.Of("o",
                        [
                            new NameValue("placement-strategy", "utilization"), new NameValue("stonith-enabled", "false"),
                        ]),
                    ],
                    Resources =
                    [
                        new Primitive
                        {
                            Id = "vm",
                            Agent = new AgentName("ocf", "heartbeat", "VirtualDomain"),
                            Utilization = [AttributeSet.Of("v", [new NameValue("cpu", "2")])],
                        },
                    ],
                },
                Status = Status.Empty with
                {
                    HasQuorum = true,
                    Nodes = [new() { Name = "n1", Id = "1", IsMember = true, IsProcessUp = true, Join = "member", Expected = "member" }],
                },
            },
            set).Cib;
        Assert.Equal(expected, string.Join(' ', PolicyEngine.Plan(cib, 5).Resources.Single().Targets));
    }

    [Fact]
    public void The_coordinator_is_known_also_where_it_began_before_a_file_named_it()
    {
        var scene = Scene();
        scene = scene with { Cib = scene.Cib with { Status = scene.Cib.Status with { CoordinatorId = "n2" } } };
        Assert.Matches(
            "<node name=\"n2\" id=\"2\" online=\"true\" standby=\"false\".* unclean=\"false\".* is_dc=\"true\"",
            string.Concat(MonitorTool.StatusOf(scene).ToXml()));
        var (known, decide) = AgentTools.Find("crmadmin");
        Assert.True(ToolOptions.TryParse(["-D", "-q"], known, out var options, out _));
        Assert.Equal(new ToolOutcome.Print("n2"), decide(options, scene));
    }

    [Fact]
    public void Crm_mon_shows_nodes_and_resources_in_the_lines_that_agents_look_for()
    {
        var text = Assert.IsType<ToolOutcome.Print>(Decide("crm_mon -1 --output-as=xml")).Text;
        Assert.Contains("<node name=\"n3\" id=\"3\" online=\"false\"", text, StringComparison.Ordinal);
        Assert.Contains("<node name=\"n1\" id=\"1\" online=\"true\" standby=\"false\"", text, StringComparison.Ordinal);
        Assert.Contains("<resource id=\"db\" resource_agent=\"ocf:heartbeat:pgsql\" role=\"Promoted\" active=\"true\"",
            text, StringComparison.Ordinal);

        // As a program reads it, from a file.
        using var bytes = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text));
        Assert.Equal("pacemaker-result", System.Xml.Linq.XDocument.Load(bytes).Root!.Name.LocalName);
        Assert.StartsWith("<?xml", text, StringComparison.Ordinal);
    }

    [Fact, Requires(Need.ResourceAgents)]
    public async Task A_real_agent_sets_its_promotion_score_through_the_running_node()
    {
        await using var node = await TestNode.Start();
        var tools = Path.Combine(node.Folder, "tools");
        Assert.Equal("", ToolLinks.Create(tools));
        var agents = new OcfAgents("/usr/lib/ocf", tools, ValueMap<string>.Of([new("HA_SOCKET", node.Socket)]));
        var codes = new ConcurrentQueue<string>();
        foreach (var action in (string[])["start", "monitor", "promote", "monitor", "demote", "stop", "monitor"])
        {
            var result = await agents.Run(
                new AgentRequest
                {
                    Agent = new AgentName("ocf", "heartbeat", "Stateful"),
                    ResourceId = "db",
                    Action = action,
                    Timeout = TimeSpan.FromSeconds(60),
                    Parameters = ValueMap<string>.Of([new("state", Path.Combine(node.Folder, "state"))]),
                    Node = "n1",
                },
                CancellationToken.None);
            codes.Enqueue($"{action}={result.ExitCode}");
        }

        Assert.Equal("start=0 monitor=0 promote=0 monitor=8 demote=0 stop=0 monitor=7", string.Join(' ', codes));
        Assert.Equal(
            "n1 master-db=5 n1 master-db=10 n1 master-db=5 n1 master-db=",
            string.Join(' ', node.Proposed.Select(item => item.Change).Cast<CibChange.SetAttribute>()
                .Select(set => $"{set.Node} {set.Name}={set.Value}")));
    }

    [Theory]
    [InlineData("attrd_updater -n a -U 'x y'; attrd_updater -n a -Q", "name=\"a\" host=\"n1\" value=\"x y\"", 0)]
    [InlineData("crm_node -n", "n1", 0)]
    [InlineData("crm_node --nonsense", "crm_node: option --nonsense is not supported", 64)]
    [InlineData("crm_attribute -N n1 -l reboot -n none -G -q", "crm_attribute: n1 has no attribute none.", 105)]
    public async Task A_command_is_carried_out_by_the_running_node(string line, string expected, int code)
    {
        await using var node = await TestNode.Start();
        using var folder = new AgentFolder();
        Assert.Equal("", ToolLinks.Create(folder.File("tools")));
        folder.Ocf("a", "export PATH=$HA_SBIN_DIR:$PATH; { " + line + "; } > $OCF_RESKEY_out 2>&1; echo $? >> $OCF_RESKEY_out\n");
        await new OcfAgents(
            folder.Path, folder.File("tools"), ValueMap<string>.Of([new("HA_SOCKET", node.Socket)])).Run(
            new AgentRequest
            {
                Agent = new AgentName("ocf", "test", "a"),
                ResourceId = "a",
                Action = "start",
                Timeout = TimeSpan.FromSeconds(60),
                Parameters = ValueMap<string>.Of([new("out", folder.File("out"))]),
                Node = "n1",
            },
            CancellationToken.None);
        Assert.Equal($"{expected}\n{code}\n", await File.ReadAllTextAsync(folder.File("out")));
    }

    [Fact]
    public async Task A_command_without_a_running_node_fails_with_a_reason()
    {
        using var folder = new AgentFolder();
        Assert.Equal("", ToolLinks.Create(folder.File("tools")));
        folder.Ocf("a", "crm_node -n 2> $OCF_RESKEY_out; exit $(( $? == 69 ? 0 : 1 ))\n");
        var result = await new OcfAgents(
            folder.Path, folder.File("tools"), ValueMap<string>.Of([new("HA_SOCKET", folder.File("none"))])).Run(
            new AgentRequest
            {
                Agent = new AgentName("ocf", "test", "a"),
                ResourceId = "a",
                Action = "start",
                Timeout = TimeSpan.FromSeconds(60),
                Parameters = ValueMap<string>.Of([new("out", folder.File("out"))]),
                Node = "n1",
            },
            CancellationToken.None);
        Assert.Equal(0, result.ExitCode);
        Assert.StartsWith("crm_node: Cannot connect to the ha daemon at", await File.ReadAllTextAsync(folder.File("out")), StringComparison.Ordinal);
    }

    private static ToolOutcome Decide(string line, ToolContext? scene = null)
    {
        var words = line.Split(' ');
        var (known, decide) = AgentTools.Find(words[0]);
        return ToolOptions.TryParse(words[1..], known, out var options, out var error)
            ? decide(options, scene ?? Scene())
            : new ToolOutcome.Print("error " + error);
    }

    internal static ToolContext Scene()
    {
        var agent = new AgentName("ocf", "heartbeat", "pgsql");
        var configuration = new Configuration
        {
            Nodes =
            [
                new() { Name = "n1", Id = "1" },
                new()
                {
                    Name = "n2",
                    Id = "2",
                    Attributes = [AttributeSet.Of("n2", [new NameValue("rack", "7"), new NameValue("utilization-cpu", "8")])],
                    Utilization = [AttributeSet.Of("n2-u", [new NameValue("cpu", "4"), new NameValue("memory", "512")])],
                },
                new() { Name = "n3", Id = "3" },
            ],
            Properties = [AttributeSet.Of("options", [new NameValue("no-quorum-policy", "freeze")])],
            Resources =
            [
                new Clone
                {
                    Id = "dbs",
                    Meta = [AttributeSet.Of("dbs-meta", [new NameValue("notify", "true")])],
                    Child = new Primitive
                    {
                        Id = "db",
                        Agent = agent,
                        Utilization = [AttributeSet.Of("db-u", [new NameValue("cpu", "2")])],
                        Parameters =
                        [
                            AttributeSet.Of("db-params", [new NameValue("port", "1")]),
                            AttributeSet.Of("db-params-2", [new NameValue("port", "5432")]),
                        ],
                    },
                },
            ],
        };
        var status = Status.Empty with
        {
            CoordinatorId = "2",
            Tickets = [new Ticket { Id = "site", IsGranted = true }],
            Nodes =
            [
                new NodeState
                {
                    Name = "n1", Id = "1", IsMember = true, MemberSince = 1797795200, IsProcessUp = true,
                    ProcessSince = 1797795232, Join = "member", Expected = "member",
                },
                new NodeState
                {
                    Name = "n2",
                    Id = "2",
                    IsMember = true,
                    IsProcessUp = true,
                    Join = "member",
                    Expected = "member",
                    Attributes =
                    [
                        AttributeSet.Of("status-2",
                        [
                            new NameValue("ping", "100"), new NameValue("fail-count-db#monitor_1000", "2"),
                            new NameValue("fail-count-db#start_0", "1"),
                        ]),
                    ],
                    History =
                    [
                        new ResourceHistory
                        {
                            ResourceId = "db",
                            Agent = agent,
                            Entries =
                            [
                                new HistoryEntry { Id = "db_last_0", Operation = "promote", Status = OperationStatus.Done },
                                new HistoryEntry { Id = "db_n", Operation = "notify", CallId = 1, Status = OperationStatus.Pending },
                            ],
                        },
                    ],
                },
            ],
        };
        return new ToolContext(Cib.Empty with { Configuration = configuration, Status = status }, "n1", true, "db:0");
    }

    private static string Show(string line, ToolOutcome step) => step switch
    {
        ToolOutcome.Print say => say.Text,
        ToolOutcome.Fail fail => $"{fail.ExitCode} {line.Split(' ')[0]}: {fail.Text}",
        ToolOutcome.Change { Wanted: CibChange.SetAttribute set } =>
            $"set {set.Node} {set.Name}={set.Value} {(set.IsPermanent ? "forever" : "reboot")}",
        ToolOutcome.Change { Wanted: CibChange.SetProperty set } => $"option {set.Name}={set.Value}",
        ToolOutcome.Change { Wanted: CibChange.SetMeta set } => $"meta {set.ResourceId} {set.Name}={set.Value}",
        ToolOutcome.Change { Wanted: CibChange.SetTicket set } =>
            $"ticket {set.Id} {string.Join(' ', set.Attributes.Select(pair => $"{pair.Name}={pair.Value}"))}",
        ToolOutcome.Fencing { Wanted: CibChange.RequestFencing { Record: var record } } => $"fence {record.Action} {record.Target}",
        ToolOutcome.Change { Wanted: CibChange.Cleanup cleanup } => $"cleanup {cleanup.ResourceId} {cleanup.Node}",
        _ => step.ToString()!,
    };

    [Theory]
    [InlineData("//*[count(//*[count(//*) > 0]) > 0]")]
    [InlineData("//*[contains(string(/), concat(string(/), string(/)))]")]
    public void An_expression_that_asks_for_everything_of_everything_is_given_up(string path)
    {
        var text = $"<cib>{string.Concat(Enumerable.Repeat("<a><b x=\"1\">text</b></a>", 2_000))}</cib>";
        var fail = Assert.IsType<ToolOutcome.Fail>(CibQuery.Find(text, path, 5_000_000));
        Assert.Contains("the XPath expression visits too many XML nodes", fail.Text, StringComparison.Ordinal);
        Assert.IsType<ToolOutcome.Print>(CibQuery.Find(text, "//b[@x='1'][1]", 5_000_000));
    }
}
