using System.Xml.Linq;
using Ha.Api.CrmTools;
using Ha.Cli.Commands.Config;
using Ha.Cli.Commands.Takeover;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Tests.Takeover;

/// <summary>What a takeover makes of Pacemaker's CIB.</summary>
public sealed class TakeoverCheckTests
{
    [Theory]
    [InlineData("class='ocf' provider='heartbeat' type='Dummy'", "", "ready", "tested")]
    [InlineData("class='ocf' provider='heartbeat' type='galera'", "", "ready", "untested")]
    [InlineData("class='ocf' provider='heartbeat' type='Dummy'", "name='passwd' value='lrm://'", "changes-needed", "tested")]
    [InlineData("class='ocf' provider='pacemaker' type='controld'", "", "unsupported", "unsupported")]
    [InlineData("class='ocf' provider='heartbeat' type='Filesystem'", "name='fstype' value='gfs2'", "unsupported", "tested")]
    [InlineData("class='ocf' provider='suse' type='SAPHana'", "", "unsupported", "unsupported")]
    [InlineData("class='stonith' type='fence_sbd'", "name='devices' value='/dev/sdb'", "ready", "tested")]
    [InlineData("class='stonith' type='fence_scsi'", "name='devices' value='/dev/sdb'", "ready", "tested")]
    [InlineData("class='stonith' type='external/ipmi'", "", "unsupported", "unsupported")]
    public void The_verdict_follows_the_agents(string agent, string parameter, string verdict, string status)
    {
        var pair = parameter.Length > 0 ? $"<nvpair id='x1' {parameter}/>" : "";
        var cib = Read($"<primitive id='x' {agent}><instance_attributes id='x0'>{pair}</instance_attributes></primitive>");
        var import = TakeoverImport.Of(cib, HostFencingTests.Plain);
        var reply = new TakeoverCheckReply(
            "n1",
            [
                .. TakeoverChecks.OfPacemaker(cib.Configuration), .. TakeoverChecks.OfImport(import),
                .. TakeoverChecks.OfFile(ClusterFileReader.ReadText(import.Text).Diagnostics),
            ],
            KnownAgents.Of(cib.Configuration));
        Assert.Equal((verdict, status), (reply.Verdict, reply.Agents[^1].Status));
    }

    [Theory]
    [InlineData("instance_attributes", "", "ready")]
    [InlineData("instance_attributes", "<nvpair id='p' name='trap_community' value='x'/>", "changes-needed")]
    [InlineData("meta_attributes", "<nvpair id='p' name='timeout' value='5s'/>", "changes-needed")]
    public void An_option_of_one_recipient_prevents_a_takeover_and_cannot_be_added(
        string set, string pair, string verdict)
    {
        string CibWith(string pairs) => $"""
            <cib validate-with="pacemaker-3.9"><configuration>
              <crm_config/><nodes><node id="1" uname="n1"/></nodes><resources/><constraints/>
              <alerts><alert id="a" path="/bin/true"><recipient id="r" value="x">
                <{set} id="s">{pairs}</{set}>
              </recipient></alert></alerts>
            </configuration></cib>
            """;
        var diagnostics = new DiagnosticList();
        PacemakerTools.Parse(CibWith(pair), diagnostics);
        Assert.Equal(verdict, new TakeoverCheckReply("n1", [.. TakeoverChecks.OfFile(diagnostics.Items)], []).Verdict);

        var outcome = new TakenOverCluster(CibWith("")).Push(XElement.Parse(CibWith(pair)));
        Assert.Equal(pair.Length > 0, outcome is ToolOutcome.Fail);
    }

    [Fact]
    public void State_stays_out_of_the_file_and_returns_to_its_place()
    {
        var import = TakeoverImport.Of(Read(""), HostFencingTests.Plain);
        Assert.DoesNotMatch("standby|master-kv|REPL_INFO|cli-prefer", import.Text);
        Assert.Contains("rack", import.Text, StringComparison.Ordinal);
        var taken = import.WithState(ClusterFileReader.ReadText(import.Text).Configuration!);
        var back = PacemakerView.Of(Cib.Empty with { Configuration = taken }).Configuration;
        Assert.Equal(
            ["cib-bootstrap-options failover-without-fencing stonith-enabled", "redis_replication kv_REPL_INFO"],
            back.Properties.Select(set => $"{set.Id} {string.Join(' ', set.Values.Select(one => one.Name).Order())}"));
        Assert.Equal(
            ["rack", "master-kv", "standby"], back.Nodes[0].Attributes.Single().Values.Select(one => one.Name));
        Assert.Equal("cli-prefer-kv", back.Constraints.Single().Id);
    }

    [Fact]
    public void The_import_of_a_file_names_the_command_for_each_part_of_the_state() => Assert.Matches(
        "(?s)-n kv_REPL_INFO -v n1.*-n master-kv -v 1001.*ha node drain n1.*ha node drain n2.*cli-prefer-kv",
        string.Join('\n', StateNotes.Of(ImportedState.Of(Read("")))));

    [Fact]
    public void A_crmsh_file_is_refused_with_the_command_that_gives_XML()
    {
        var diagnostics = new DiagnosticList();
        Assert.Null(CibXmlReader.Read("node 1: n1\nprimitive x Dummy\n", "site.crm", diagnostics));
        Assert.Contains("cibadmin --query", diagnostics.Items.Single().Fix, StringComparison.Ordinal);
    }

    private static Cib Read(string resource) => PacemakerTools.Parse($"""
        <cib validate-with="pacemaker-3.9"><configuration>
          <crm_config>
            <cluster_property_set id="cib-bootstrap-options"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set>
            <cluster_property_set id="redis_replication"><nvpair id="o2" name="kv_REPL_INFO" value="n1"/></cluster_property_set>
          </crm_config>
          <nodes>
            <node id="1" uname="n1"><instance_attributes id="a"><nvpair id="a1" name="standby" value="on"/>
              <nvpair id="a2" name="master-kv" value="1001"/><nvpair id="a3" name="rack" value="7"/>
            </instance_attributes></node>
            <node id="2" uname="n2"/>
          </nodes>
          <resources><primitive id="kv" class="ocf" provider="heartbeat" type="redis"/>{resource}</resources>
          <constraints><rsc_location id="cli-prefer-kv" rsc="kv" node="n1" score="INFINITY"/></constraints>
        </configuration><status><node_state id="2" uname="n2"><transient_attributes id="2"><instance_attributes id="t">
          <nvpair id="t1" name="standby" value="on"/>
        </instance_attributes></transient_attributes></node_state></status></cib>
        """);
}
