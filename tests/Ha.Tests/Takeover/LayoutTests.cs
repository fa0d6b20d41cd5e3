using System.IO.Compression;
using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.InformationBase.Xml.Layout;
using Ha.Tests.Xml;

namespace Ha.Tests.Takeover;

/// <summary>After a takeover, Pacemaker's tools read back what they have written.</summary>
public sealed class LayoutTests
{
    private const string Written = """
        <cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="9" num_updates="0"><configuration>
          <crm_config><cluster_property_set id="cib-bootstrap-options">
            <nvpair id="o-version" name="dc-version" value="3.0.0"/>
            <nvpair id="o-name" name="cluster-name" value="shop"/>
            <nvpair id="o-timeout" name="stonith-timeout" value="90"/>
            <nvpair id="o-paused" name="maintenance-mode" value="false"/>
            <nvpair id="o-acl" name="enable-acl" value="yes"/>
          </cluster_property_set></crm_config>
          <nodes>
            <node id="2" uname="n2" type="member"><utilization id="u2"><nvpair id="u2-cpu" name="cpu" value="8"/></utilization></node>
            <node id="1" uname="n1"><instance_attributes id="nodes-1"><nvpair id="rack" name="rack" value="1"/></instance_attributes></node>
            <node id="3" uname="n3"/>
          </nodes>
          <resources>
            <primitive id="power" class="stonith" type="fence_ipmilan">
              <instance_attributes id="power-i"><nvpair id="power-p" name="password" value="hunter2"/></instance_attributes>
            </primitive>
            <clone id="dbs">
              <primitive id="db" class="ocf" type="Stateful" provider="pacemaker"><operations/></primitive>
              <meta_attributes id="dbs-m">
                <nvpair id="dbs-p" name="promotable" value="True"/><nvpair id="dbs-max" name="master-max" value="1"/>
              </meta_attributes>
            </clone>
            <group id="apps">
              <primitive id="app" class="ocf" type="Dummy" provider="heartbeat" description="The shop">
                <instance_attributes id="app-i"><nvpair id="app-fake" name="fake" value="1"/></instance_attributes>
                <meta_attributes id="app-m">
                  <nvpair id="app-priority" name="priority" value="5"/><nvpair id="app-team" name="team" value="red"/>
                  <nvpair id="app-token" name="token" value="hunter3"/>
                </meta_attributes>
                <operations>
                  <op name="monitor" interval="20" id="fast">
                    <instance_attributes id="fast-i"><nvpair id="depth" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes>
                  </op>
                  <op name="monitor" interval="1min" id="slow">
                    <meta_attributes id="slow-m"><nvpair id="slow-t" name="timeout" value="40"/></meta_attributes>
                  </op>
                  <op name="methods" interval="0s" timeout="5s" id="methods"/>
                </operations>
              </primitive>
              <primitive id="app-params" class="ocf" type="Dummy" provider="heartbeat"><meta_attributes id="empty"/></primitive>
            </group>
          </resources>
          <constraints>
            <rsc_order kind="Optional" id="order">
              <resource_set action="promote" id="order-set"><resource_ref id="dbs"/></resource_set>
              <resource_set action="start" id="order-set-1"><resource_ref id="apps"/></resource_set>
            </rsc_order>
            <rsc_location id="place" rsc="apps"><rule id="place-rule" boolean-op="or" score="50">
              <expression id="place-expr" attribute="rack" operation="eq" value="1"/>
              <date_expression id="place-date" operation="date_spec"><date_spec weekdays="1-7" id="place-days"/></date_expression>
            </rule></rsc_location>
            <rsc_order id="old" score="INFINITY" first="dbs" then="apps"/>
          </constraints>
          <op_defaults><meta_attributes id="dummies">
            <rule id="dummies-rule" boolean-op="and"><rsc_expression id="dummies-type" type="Dummy"/></rule>
            <nvpair id="dummies-t" name="timeout" value="90"/>
          </meta_attributes></op_defaults>
          <fencing-topology><fencing-level index="3" devices="power" id="fl-n1-3" target="n1"/></fencing-topology>
          <tags/>
          <acls>
            <acl_role id="reader"><acl_permission id="reads" kind="read" xpath="/cib"/></acl_role>
            <acl_target id="app"><role id="reader"/></acl_target>
          </acls>
          <alerts><alert id="log" path="/bin/true" description="Notes">
            <recipient id="to-first" value="first"/><recipient id="to-chat" value="https://chat.example.com/hunter4"/>
            <meta_attributes id="log-m"><nvpair id="log-t" name="timeout" value="30s"/></meta_attributes>
          </alert></alerts>
        </configuration><status/></cib>
        """;

    private readonly TakenOverCluster _cluster = new(Written);

    // The record has no secret, so a pair that the import has dropped cannot come back if it is one.
    private static XElement Expected => Edited(XElement.Parse(Written), "app-token", one => one.Remove());

    [Fact]
    public void The_tools_and_the_return_show_the_configuration_as_it_was_written()
    {
        Assert.Equal(TextOf(Expected), TextOf(_cluster.Query()));
        Assert.Empty(IdsOf(Expected).Except(IdsOf(_cluster.Returned())));
    }

    [Fact]
    public void The_imported_file_has_no_generated_IDs_and_no_long_lines()
    {
        Assert.DoesNotMatch("id = [a-z]|.{121}", _cluster.File);
        Assert.Contains("keep-retrying = false", _cluster.File, StringComparison.Ordinal);
    }

    [Fact]
    public void A_role_in_an_ACL_is_a_reference_and_no_second_ID()
    {
        var diagnostics = new DiagnosticList();
        Assert.NotNull(CibXmlReader.Read(Written, "cib.xml", diagnostics));
        Assert.Empty(diagnostics.Items);
    }

    [Theory]
    [InlineData("cibadmin --replace -X")]
    [InlineData("cibadmin --replace -o configuration -X")]
    public void An_unchanged_CIB_changes_nothing(string line) =>
        Assert.IsType<ToolOutcome.Print>(_cluster.Run(line, _cluster.Query().ToString()));

    [Fact]
    public void After_an_earlier_takeover_the_first_push_brings_the_IDs_back_without_a_revision()
    {
        var written = XElement.Parse(Written);
        written.XPathSelectElements("//acls | //*[@id='o-acl' or @id='o-paused' or @id='app-team' or @id='app-token']").Remove();
        var cluster = new TakenOverCluster(written.ToString(), hasLayout: false);
        var outcome = cluster.Run("cibadmin --replace -o configuration -X", written.ToString());
        Assert.True(CibLayout.IsStore(Assert.IsType<ToolOutcome.Change>(outcome).All.Single()));
        Assert.Equal(TextOf(written), TextOf(cluster.Query()));
    }

    [Theory]
    [InlineData("<op id='slow'/>", "- resources.app.op.monitor-1m")]
    [InlineData("<recipient id='to-first'/>", "~ alerts.log.recipients")]
    [InlineData("<nvpair id='app-priority'/>", "- resources.app.meta")]
    [InlineData("<nvpair id='o-timeout'/>", "- cluster.properties.fencing-timeout")]
    [InlineData("<fencing-level id='fl-n1-3'/>", "- fencing-levels.n1")]
    [InlineData("<expression id='place-expr'/>", "~ constraints.location.place.rules")]
    public void An_element_is_deleted_by_its_old_ID(string element, string change)
    {
        var before = _cluster.Cib.Configuration;
        Assert.IsType<ToolOutcome.Change>(_cluster.Run("cibadmin -D -X", element));
        var line = ConfigurationDiff.Of(before, _cluster.Cib.Configuration).Single();
        Assert.StartsWith(change, line, StringComparison.Ordinal);
        var expected = Edited(Expected, CibEdit.IdOf(XElement.Parse(element))!, one => one.Remove());
        Assert.Equal(TextOf(expected), TextOf(_cluster.Query()));
    }

    [Fact]
    public void A_push_keeps_the_settings_that_only_HaCluster_has()
    {
        _cluster.ApplyFile("""
            cluster { properties.time-zone = UTC, properties-sets.access-roles.values.access-admins = alice }
            resources.db.meta.protected = true
            alerts.journal.path = "ha:journal"
            """);
        Assert.Equal(TextOf(Expected), TextOf(_cluster.Query()));

        var (before, wanted) = (_cluster.Cib.Configuration, Edited(Expected, "o-timeout", one => one.SetAttributeValue("value", "80")));
        Edited(wanted, "dbs-max", one => one.SetAttributeValue("value", "2"));
        Edited(wanted, "to-first", one => one.Remove());
        wanted.Element("configuration")!.Add(XElement.Parse(
            "<rsc_defaults><meta_attributes id='d'><nvpair id='d-p' name='priority' value='1'/></meta_attributes></rsc_defaults>"));
        Assert.IsType<ToolOutcome.Change>(_cluster.Push(wanted));
        Assert.Equal(
            ["alerts.log.recipients", "clones.dbs.meta.promoted-max", "cluster.properties.fencing-timeout", "rsc-defaults.priority"],
            ConfigurationDiff.Of(before, _cluster.Cib.Configuration).Select(line => line.Split(' ')[1]));
        Assert.Equal(TextOf(wanted), TextOf(_cluster.Query()));
    }

    [Fact]
    public void Such_a_setting_is_shown_and_can_be_deleted_once_a_tool_has_written_it()
    {
        _cluster.Run("cibadmin -M -X", "<meta_attributes id='empty'><nvpair id='mine' name='protected' value='true'/></meta_attributes>");
        Assert.Contains("mine", IdsOf(_cluster.Query()));
        _cluster.Run("cibadmin -D -X", "<nvpair id='mine'/>");
        _cluster.Run("crm_attribute -t rsc_defaults -n keep-retrying -D");
        Assert.DoesNotMatch("protected|keep-retrying", _cluster.File);
    }

    [Fact]
    public void New_IDs_survive_a_file_and_the_return()
    {
        _cluster.Run("cibadmin -M -X", "<primitive id='db'><operations><op id='by-pcs' name='monitor' interval='45'/></operations></primitive>");
        _cluster.Run("cibadmin -M -X", "<alert id='log'><recipient id='to-third' value='third'/></alert>");
        _cluster.Run("crm_attribute -N n3 -n rack -v 3 --set-name racks --id third-rack");
        _cluster.Run("crm_attribute -t op_defaults -n timeout -v 70 --set-name dummies --id dummies-t");
        var shown = _cluster.Query();
        _cluster.ApplyFile("resources.app.params.fake = 2");
        Assert.Equal(TextOf(Edited(shown, "app-fake", one => one.SetAttributeValue("value", "2"))), TextOf(_cluster.Query()));
        Assert.Empty(((string[])["by-pcs", "to-third", "racks", "third-rack"]).Except(IdsOf(_cluster.Returned())));
        Assert.Equal("70s", Assert.Single(_cluster.Cib.Configuration.OperationDefaults).Values.Single().Value);
    }

    [Theory]
    [InlineData("cluster.properties.fencing-timeout = 2m", "//*[@id='o-timeout' and @value='120s']")]
    [InlineData("cluster.properties.maintenance-mode = true", "//*[@id='o-paused' and @value='true']")]
    [InlineData("groups.apps.members = [app-params, app]", "//group/primitive[1][@id='app-params']")]
    [InlineData("resources.new.agent = \"systemd:x\"\ngroups.apps.members = [app, new, app-params]", "//group/primitive[2][@id='new']")]
    [InlineData("resources.fast.agent = \"systemd:x\"", "//resources[primitive/@id='fast']//op[@id='fast-2']")]
    [InlineData("resources.app.op.monitor-1m.timeout = 50s", "//op[not(@timeout)]//*[@id='slow-t' and @value='50s']")]
    [InlineData("resources.app-params.meta.priority = 1", "//*[@id='empty']/nvpair[@value='1']")]
    [InlineData("alerts.log.recipients = [\"https://chat.example.com/new\"]", "//alert[count(recipient)=1]/*[@id='to-chat']")]
    [InlineData("constraints.order.old.kind = Serialize", "//*[@id='old' and @kind='Serialize' and not(@score)]")]
    [InlineData("fencing.pdu.agent = fence_apc\nfencing-levels.n1 = [[power], [pdu]]", "//fencing-topology[*[@id='fl-n1-3']/@index=1]/*[@index=2]")]
    public void The_file_decides_where_it_differs_from_the_layout(string more, string path)
    {
        _cluster.ApplyFile(more);
        Assert.Single(new XDocument(_cluster.Query()).XPathSelectElements(path));
    }

    [Theory]
    [InlineData("-M -X", "<nvpair id='app-team' value='blue'/>", ExitCode.BadConfiguration)]
    [InlineData("-M -X", "<acl_permission id='reads' kind='write'/>", ExitCode.Refused)]
    [InlineData("-M -X", "<meta_attributes id='log-m'><nvpair id='off' name='enabled' value='false'/></meta_attributes>", ExitCode.BadConfiguration)]
    public void What_is_shown_but_has_no_effect_cannot_be_changed(string line, string element, int code) =>
        Assert.Equal(code, Assert.IsType<ToolOutcome.Fail>(_cluster.Run($"cibadmin {line}", element)).ExitCode);

    [Fact]
    public void An_edit_of_a_fence_scsi_device_keeps_the_imported_keys()
    {
        var stored = CibImport.ToClusterFile(Read(ScsiDevice(""))).Configuration;
        var edited = Read(ScsiDevice("<nvpair id='v' name='verbose' value='1'/>"));
        var (next, _) = EditedConfiguration.Apply(stored, Read(ScsiDevice("")), edited, (_, _) => null);
        Assert.Contains("pcmk_host_map", stored.Resources[0].Parameters.EffectiveValues().Keys);
        Assert.Equal(stored.Resources[0].Parameters.EffectiveValues().SetItem("verbose", "1"), next!.Resources[0].Parameters.EffectiveValues());
    }

    [Fact]
    public void The_record_has_no_secret()
    {
        var packed = Convert.FromBase64String(_cluster.Cib.Configuration.Property(CibLayout.Option)!);
        using var reader = new StreamReader(new GZipStream(new MemoryStream(packed), CompressionMode.Decompress));
        var json = reader.ReadToEnd();
        Assert.Contains("power-p", json, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter", json, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no Base64")]
    [InlineData("bm8gZ3ppcA==")]
    public void A_damaged_record_costs_only_the_IDs(string text)
    {
        Assert.IsType<ToolOutcome.Fail>(_cluster.Run($"crm_attribute -n {CibLayout.Option} -v", text));
        _cluster.Apply([new CibChange.SetProperty(CibLayout.Option, text, "")]);
        Assert.False(CibLayout.IsReadable(text));
        Assert.Contains("app-monitor-1m", IdsOf(_cluster.Query()));
    }

    [Fact]
    public void A_change_of_state_needs_no_record() => Assert.IsType<CibChange.SetAttribute>(
        Assert.IsType<ToolOutcome.Change>(_cluster.Run(
            "cibadmin -M -X", "<instance_attributes id='nodes-1'><nvpair id='s' name='standby' value='on'/></instance_attributes>"))
        .All.Single());

    // Neighboring cases are often variants of one cluster, so the previous one gives an outdated layout.
    [Fact, Requires(Need.RecordedCases)]
    public void No_layout_changes_the_meaning_of_a_recorded_case()
    {
        CibChange? previous = null;
        var changes = new List<string>();
        foreach (var file in GivenCases.Files)
        {
            var written = XElement.Load(file);
            var imported = CibImport.ToClusterFile(Read(written.ToString()));
            var cib = Cib.Empty with { Configuration = imported.Configuration };
            var (generated, own) = (CibView.Generated(cib), CibView.StoreLayout(cib.Configuration, written));
            foreach (var layout in new[] { own, previous }.OfType<CibChange.SetProperty>())
            {
                var record = AttributeSet.Of("", [new NameValue(layout.Name, layout.Value)]);
                var shown = CibLayout.Show(generated, Configuration.Empty with { Properties = [record] });
                changes.AddRange(ConfigurationDiff.Of(Meaning(generated), Meaning(shown)).Select(line => $"{file}: {line}"));
            }

            previous = own;
        }

        Assert.True(changes.Count == 0, string.Join('\n', changes));
    }

    // State that is switched off means nothing. Neither do ACLs and the converted defaults of Pacemaker 1.
    private static Configuration Meaning(string xml)
    {
        var cib = XElement.Parse(xml);
        cib.XPathSelectElements("//acls | //crm_config//nvpair[contains(@name, 'default')]").Remove();
        var state = ImportedState.Of(Cib.Empty with { Configuration = Read(cib.ToString()) });
        return CibImport.ToClusterFile(state.Configuration).Configuration;
    }

    private static string ScsiDevice(string more) => $"""
        <cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources><primitive id="disk" class="stonith" type="fence_scsi">
          <instance_attributes id="i"><nvpair id="d" name="devices" value="/dev/sdb"/>{more}</instance_attributes>
        </primitive></resources></configuration></cib>
        """;

    private static Configuration Read(string xml) => CibXmlReader.Read(xml, "cib.xml", new DiagnosticList())!.Configuration;

    private static XElement Edited(XElement cib, string id, Action<XElement> edit)
    {
        edit(cib.Descendants().Single(one => CibEdit.IdOf(one) == id));
        return cib;
    }

    private static string TextOf(XElement cib) => cib.Element("configuration")!.ToString();

    private static IEnumerable<string> IdsOf(XElement cib) =>
        cib.Elements("configuration").Descendants().Attributes("id").Select(id => id.Value);
}
