using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Tests.Xml;

/// <summary>A CIB becomes a cluster file that is read without an error and means the same, apart from what was said.
/// </summary>
public sealed class CibImportTests
{
    private const string Old = """
        <cib validate-with="pacemaker-2.10">
          <configuration>
            <crm_config>
              <cluster_property_set id="cib-bootstrap-options">
                <nvpair id="o1" name="dc-version" value="2.1.5"/>
                <nvpair id="o2" name="cluster-name" value="shop"/>
                <nvpair id="o3" name="stonith-enabled" value="1"/>
                <nvpair id="o4" name="stonith-timeout" value="90"/>
                <nvpair id="o5" name="no-quorum-policy" value="Freeze"/>
                <nvpair id="o6" name="redis_REPL_INFO" value="alpha"/>
              </cluster_property_set>
            </crm_config>
            <nodes>
              <node id="1" uname="alpha"/><node id="2" uname="beta"/>
              <node id="r" uname="r" type="remote"/>
            </nodes>
            <resources>
              <clone id="fencing">
                <primitive id="f" class="stonith" type="fence_ipmilan">
                  <instance_attributes id="f-i"><nvpair id="f-h" name="pcmk_host_list" value="alpha gamma"/>
                  </instance_attributes>
                </primitive>
              </clone>
              <master id="ms">
                <meta_attributes id="ms-m"><nvpair id="ms-x" name="master-max" value="1"/></meta_attributes>
                <primitive id="db" class="ocf" provider="heartbeat" type="pgsql">
                  <operations>
                    <op id="m1" name="monitor" interval="10" timeout="30" role="Master"/>
                    <op id="m2" name="monitor" interval="11s" timeout="PT30S" role="Slave"/>
                    <op id="m3" name="start" interval="0" on-fail="Restart"/>
                  </operations>
                </primitive>
              </master>
              <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
              <bundle id="web"><podman image="x"/></bundle>
            </resources>
            <constraints>
              <rsc_colocation id="c" rsc="ip" with-rsc="ms" with-rsc-role="Master"/>
              <rsc_order id="o" first="ms" then="ip" first-action="promote" then-action="start" score="0"/>
              <rsc_location id="l" rsc="web" node="alpha" score="5"/>
              <rsc_location id="n" rsc="ip" node="gamma" score="5"/>
            </constraints>
          </configuration>
        </cib>
        """;

    [Theory]
    [InlineData("true", "access-admins=alice access-viewers='@Domain Users', carol fencing-enabled=true", 2)]
    [InlineData("false", "fencing-enabled=true", 1)]
    public void Access_rules_become_roles_as_far_as_they_fit(string enabled, string options, int warnings)
    {
        var xml = $"""
            <cib><configuration>
              <crm_config><cluster_property_set id="s"><nvpair id="a" name="enable-acl" value="{enabled}"/>
                <nvpair id="b" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
              <nodes><node id="1" uname="n1"/></nodes><resources/><constraints/>
              <acls>
                <acl_role id="all"><acl_permission id="p1" kind="write" xpath="/cib"/></acl_role>
                <acl_role id="look"><acl_permission id="p2" kind="read" xpath="/cib"/></acl_role>
                <acl_role id="part"><acl_permission id="p3" kind="read" xpath="/cib"/><acl_permission id="p4" kind="deny" reference="db"/></acl_role>
                <acl_role id="some"><acl_permission id="p5" kind="read" xpath="/cib"/><acl_permission id="p6" kind="write" reference="db"/></acl_role>
                <acl_target id="alice"><role id="all"/><role id="look"/></acl_target>
                <acl_group id="users" name="Domain Users"><role id="look"/></acl_group>
                <acl_target id="carol"><role id="some"/></acl_target>
                <acl_target id="dave"><role id="part"/></acl_target>
              </acls>
            </configuration></cib>
            """;
        var diagnostics = new DiagnosticList();
        var cib = CibXmlReader.Read(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(xml)), "cib.xml", diagnostics);
        var result = CibImport.ToClusterFile(cib!.Configuration);
        Assert.Empty(result.Problems);
        var read = string.Join(' ', ClusterFileReader.ReadText(result.Text).Configuration!.Properties
            .SelectMany(set => set.Values).Where(pair => pair.Name != "enable-acl")
            .OrderBy(pair => pair.Name, StringComparer.Ordinal).Select(pair => $"{pair.Name}={pair.Value}"));
        Assert.Equal(options, read);
        Assert.Equal(warnings, diagnostics.Items.Count(item => item.Code == "HA4004"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_file_that_Windows_saved_as_UTF_16_says_the_same(bool isBigEndian)
    {
        var encoding = new System.Text.UnicodeEncoding(isBigEndian, byteOrderMark: true);
        using var stream = new MemoryStream(
            [.. encoding.GetPreamble(), .. encoding.GetBytes("<?xml version=\"1.0\" encoding=\"UTF-16\"?>\n" + Old)]);
        var diagnostics = new DiagnosticList();
        var cib = CibXmlReader.Read(stream, "cib.xml", diagnostics);
        Assert.True(cib is not null, string.Join('\n', diagnostics.Items));
        Assert.Equal(Import(Old).Text, CibImport.ToClusterFile(cib.Configuration).Text);
    }

    [Fact]
    public void An_empty_file_is_called_so()
    {
        var diagnostics = new DiagnosticList();
        Assert.Null(CibXmlReader.Read("", "cib.xml", diagnostics));
        Assert.Equal("the file is empty", Assert.Single(diagnostics.Items).Message);
    }

    [Fact]
    public void Old_names_and_values_get_their_new_form()
    {
        var result = Import(Old);
        Assert.Empty(result.Problems);
        var configuration = ClusterFileReader.ReadText(result.Text).Configuration!;
        Assert.Equal(result.Configuration, configuration);
        Assert.Equal("shop", configuration.ClusterName);
        Assert.Equal(
            "fencing-enabled=true fencing-timeout=90s no-quorum-policy=freeze redis_REPL_INFO=alpha",
            Show(configuration.Properties));
        Assert.Equal("ip ms f", string.Join(' ', configuration.Resources.Select(resource => resource.Id)));

        var clone = Assert.IsType<Clone>(configuration.Resources[1]);
        Assert.Equal("promoted-max=1 promotable=true", Show(clone.Meta));
        Assert.Equal(
            ["db-monitor-10s: {role=Master, timeout=30s}", "db-monitor-11s: {role=Slave, timeout=30s}",
                "db-start: {on-fail=restart}"],
            ((Primitive)clone.Child).Operations.Select(one => $"{one.Id}: {one.Attributes}"));
        Assert.Equal(
            ("Promoted", "0", "Optional"),
            (((ColocationConstraint)configuration.Constraints[0]).WithResourceRole,
                ((ColocationConstraint)configuration.Constraints[0]).Score,
                ((OrderConstraint)configuration.Constraints[1]).Kind));
    }

    [Fact]
    public void What_cannot_be_carried_over_is_said_with_its_place() => Assert.Equal(
        [
            "warning cib.xml:15:7: node 'r' is not imported because it is a remote node without a connection resource (ocf:pacemaker:remote)",
            "warning cib.xml:19:9: these targets of fence device 'f' are not cluster nodes and were removed from its list of targets: gamma",
            "warning cib.xml:19:9: fence device 'f' was moved out of 'fencing' into the fencing section of the imported file, because a fence device cannot be in a group or clone",
            "warning cib.xml:35:7: bundle 'web' is not imported because bundles are not supported",
            "warning cib.xml:24:7: the resources were reordered in the imported file (primitives, then groups, then clones), which can change the placement of resources with equal priority"
                + "; set the meta attribute 'priority' where the order matters",
            "warning cib.xml:40:7: constraint 'l' is not imported: there is no resource 'web'",
            "warning cib.xml:41:7: constraint 'n' is not imported: there is no node 'gamma'",
        ],
        Import(Old).Notes.Select(note => note.ToString()));

    [Theory]
    [InlineData("stonith_enabled", "0", "fencing-enabled=false")]
    [InlineData("no_quorum_policy", "ignore", "no-quorum-policy=ignore")]
    [InlineData("crmd-transition-delay", "2", "transition-delay=2s")]
    [InlineData("transition_idle_timeout", "60s", "cluster-delay=1m")]
    [InlineData("default-resource-stickiness", "100", "rsc: resource-stickiness=100")]
    [InlineData("is_managed_default", "no", "rsc: is-managed=false")]
    [InlineData("default-action-timeout", "30", "op: timeout=30s")]
    public void Names_of_old_versions_are_known(string name, string value, string expected)
    {
        var result = Import($"<cib><configuration><crm_config><cluster_property_set id='s'>"
            + $"<nvpair id='p' name='{name}' value='{value}'/>"
            + "</cluster_property_set></crm_config></configuration></cib>");
        var configuration = ClusterFileReader.ReadText(result.Text).Configuration!;
        var (resources, operations) = (Show(configuration.ResourceDefaults), Show(configuration.OperationDefaults));
        Assert.Empty(result.Notes);
        Assert.EndsWith("keep-retrying=false", resources, StringComparison.Ordinal);
        resources = resources[..^"keep-retrying=false".Length].TrimEnd();
        Assert.Equal(expected, Show(configuration.Properties)
            + (resources.Length > 0 ? $"rsc: {resources}" : "") + (operations.Length > 0 ? $"op: {operations}" : ""));
    }

    [Fact, Requires(Need.RecordedCases)]
    public void Every_case_becomes_a_cluster_file_that_says_what_is_left()
    {
        foreach (var file in GivenCases.Files)
        {
            var result = Import(File.ReadAllText(file));
            if (result.Problems.Count > 0 && result.Problems.All(one => one.Code == "HA2232"))
            {
                Assert.Matches("controld|clvm|lvmlockd|o2cb|gfs2|:dlm", result.Text);
                continue;
            }

            if (result.Configuration.Resources.OfType<Primitive>().Any(StorageFencing.IsDevice))
            {
                // These cases have no watchdog, and their fence_scsi devices list no disks.
                Assert.Equal(["HA2138"], result.Problems.Select(one => one.Code).Except(["HA2210", "HA2232"]));
                continue;
            }

            Assert.Equal("", string.Join('\n', result.Problems.Select(problem => $"{file}: {problem}")));
            Assert.Equal(result.Configuration, ClusterFileReader.ReadText(result.Text).Configuration);
        }
    }

    [Fact, Requires(Need.RecordedCases)]
    public void What_is_not_noted_is_all_there()
    {
        var complete = 0;
        foreach (var file in GivenCases.Files)
        {
            var text = File.ReadAllText(file);
            var before = CibXmlReader.Read(text, "cib.xml", new DiagnosticList())!.Configuration;
            var result = Import(text);
            if (result.Notes.Any(note => note.Code is not "HA4102" and not "HA4110"))
            {
                continue;
            }

            complete++;
            Assert.Equal(Ids(before), Ids(result.Configuration));
            Assert.Equal(
                before.Constraints.Select(constraint => constraint.Id).Order(StringComparer.Ordinal),
                result.Configuration.Constraints.Select(constraint => constraint.Id).Order(StringComparer.Ordinal));
            Assert.Equal(before.Nodes.Select(node => node.Name), result.Configuration.Nodes.Select(node => node.Name));
        }

        Assert.InRange(complete, 250, int.MaxValue);
    }

    private static IEnumerable<string> Ids(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).Select(resource => resource.Id)
            .Order(StringComparer.Ordinal);

    private static string Show(ValueList<AttributeSet> sets) =>
        string.Join(' ', sets.SelectMany(set => set.Values).Select(pair => $"{pair.Name}={pair.Value}"));

    // Of cluster-glue: nothing but Linux-HA's own daemon can run them.
    [Theory]
    [InlineData("external/sbd", "sbd_device", "agent = fence_sbd", "")]
    [InlineData("external/sbd", "pcmk_delay_max", "agent = fence_sbd", "which needs a list of its disks")]
    [InlineData("external/ipmi", "hostname", "agent = external/ipmi", "use agent = fence_ipmilan")]
    [InlineData("external/ssh", "hostlist", "agent = external/ssh", "replace it with a fence_* agent")]
    public void An_old_fencing_device_becomes_the_agent_that_does_the_same_or_is_told(
        string type, string parameter, string agent, string note)
    {
        var result = Import($"""
            <cib><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>
              <primitive id="dev" class="stonith" type="{type}"><instance_attributes id="i">
                <nvpair id="p" name="{parameter}" value="5"/></instance_attributes></primitive>
            </resources><constraints/></configuration></cib>
            """);
        Assert.Contains(agent, result.Text, StringComparison.Ordinal);
        Assert.Contains(parameter == "sbd_device" ? "devices = 5" : parameter, result.Text, StringComparison.Ordinal);
        Assert.Equal(note.Length > 0, result.Notes.Any(one => one.Message.Contains(note, StringComparison.Ordinal)
            && one.Code == "HA4126"));
    }

    private static ImportedCluster Import(string text)
    {
        var cib = CibXmlReader.Read(text, "cib.xml", new DiagnosticList());
        Assert.NotNull(cib);
        return CibImport.ToClusterFile(cib.Configuration);
    }
}
