using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Resources.Fencing;

namespace Ha.Tests.Xml;

/// <summary>Fencing levels for a node, a pattern and an attribute: Pacemaker's become those of a cluster file, and mean
/// the same.</summary>
public sealed class FencingLevelTests
{
    private const string Cib = """
        <cib><configuration><crm_config/>
          <nodes><node id="1" uname="db1"/><node id="2" uname="db2.example"/>
            <node id="3" uname="web"><instance_attributes id="w"><nvpair id="r" name="rack" value="b 7"/></instance_attributes></node>
            <node id="4" uname="alone"/></nodes>
          <resources>
            <primitive id="a" class="stonith" type="fence_ipmilan"/><primitive id="b" class="stonith" type="fence_ipmilan"/>
            <primitive id="c" class="stonith" type="fence_ipmilan"/>
          </resources><constraints/>
          <fencing-topology>
            <fencing-level id="l1" index="3" target="db1" devices="a"/>
            <fencing-level id="l2" index="4" target-pattern="db.*(\.example)?" devices="b,c"/>
            <fencing-level id="l3" index="5" target-pattern="db.*(\.example)?" devices="a"/>
            <fencing-level id="l4" index="1" target-attribute="rack" target-value="b 7" devices="c"/>
            <fencing-level id="l5" index="1" target="gone" devices="c"/>
          </fencing-topology></configuration></cib>
        """;

    [Theory]
    [InlineData("db1", "a")]
    [InlineData("db2.example", "b+c a")]
    [InlineData("web", "c")]
    [InlineData("alone", "a b c")]
    public void A_level_is_for_whom_it_was(string node, string attempts)
    {
        var cib = CibXmlReader.Read(Cib, "cib.xml", new DiagnosticList());
        var result = CibImport.ToClusterFile(cib!.Configuration);
        Assert.Contains(result.Notes, note => note.Message.Contains("'l5' is not imported", StringComparison.Ordinal));
        var read = ClusterFileReader.ReadText(result.Text, "cluster.conf");
        Assert.DoesNotContain(read.Diagnostics, item => item.Severity == Severity.Error);
        Assert.Equal(
            result.Configuration.FencingLevels.Select(level => level.Id),
            read.Configuration!.FencingLevels.Select(level => level.Id));
        Assert.Equal(attempts, Show(cib.Configuration, node));
        Assert.Equal(attempts, Show(read.Configuration, node));
    }

    private static string Show(Configuration configuration, string node) => string.Join(
        ' ', FencingDevices.Attempts(configuration, node)
            .Select(devices => string.Join('+', devices.Select(device => device.Id))));
}
