using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.Resources.Fencing;

namespace Ha.Tests.Xml;

/// <summary>An import never widens what a fence device may fence, and never drops a ban.</summary>
public sealed class ImportSafetyTests
{
    private const string Dummy = """<primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>""";

    [Theory]
    [InlineData("pcmk_host_list", "gamma", null)]
    [InlineData("pcmk_host_map", "gamma:3", null)]
    [InlineData("pcmk_host_list", "gamma alpha", "alpha")]
    [InlineData("pcmk_host_list", "BETA", "beta")]
    public void A_device_keeps_only_the_hosts_that_are_nodes(string name, string value, string? expected)
    {
        var device = Import(Device(Parameter(name, value))).Resources.SingleOrDefault();
        Assert.Equal(expected is null, device is null);
        Assert.Equal(expected, device?.Parameters.EffectiveValue("pcmk_host_list"));
    }

    [Theory]
    [InlineData("clone")]
    [InlineData("group")]
    public void A_device_inherits_the_host_list_of_its_parent(string parent) => Assert.Equal(
        "alpha", Import($"<{parent} id='p'>{Parameter("pcmk_host_list", "alpha")}{Device("")}</{parent}>")
            .Resources.Single().Parameters.EffectiveValue("pcmk_host_list"));

    [Fact]
    public void A_ban_names_its_node_in_any_case()
    {
        const string Ban = "<rsc_location id='ban' rsc='app' node='ALPHA' score='-INFINITY'/>";
        Assert.Equal("alpha", Assert.IsType<LocationConstraint>(Assert.Single(Import(Dummy, Ban).Constraints)).Node);
    }

    [Fact]
    public void A_remote_node_becomes_a_worker_with_its_bans_and_its_device()
    {
        var imported = Import(
            $"<primitive id='r' class='ocf' provider='pacemaker' type='remote'/>{Dummy}{Device(Parameter("pcmk_host_list", "r"))}",
            "<rsc_location id='ban' rsc='app' node='r' score='-INFINITY'/>");
        Assert.Equal(("r", "3", 0), (imported.Nodes[^1].Name, imported.Nodes[^1].Id, imported.Nodes[^1].Votes));
        Assert.DoesNotContain(imported.Resources, resource => resource.Id == "r");
        Assert.Equal("r", imported.Resources[^1].Parameters.EffectiveValue("pcmk_host_list"));
        Assert.Equal("r", Assert.IsType<LocationConstraint>(Assert.Single(imported.Constraints)).Node);
    }

    [Theory]
    [InlineData("resources.r.agent = \"ocf:pacemaker:remote\"", "HA2014")]
    [InlineData("resources.vm { agent = \"ocf:heartbeat:VirtualDomain\", meta.remote-node = g }", "HA2014")]
    [InlineData("cluster.properties.time-zone = Nowhere", "HA2011")]
    [InlineData("# nothing", "HA2109")]
    public void A_cluster_file_that_would_do_harm_is_refused(string text, string code) => Assert.Contains(
        ClusterFileReader.ReadText(text).Diagnostics, item => item.Code == code && item.Severity == Severity.Error);

    [Theory]
    [InlineData("90", 90)]
    [InlineData("2min", 120)]
    [InlineData("1h", 3600)]
    [InlineData("PT3M", 180)]
    public void A_fence_timeout_may_have_any_unit(string text, int seconds) => Assert.Equal(
        TimeSpan.FromSeconds(seconds),
        FencingDevices.TimeoutOf("reboot", ValueMap<string>.Empty.SetItem("pcmk_reboot_timeout", text), TimeSpan.Zero));

    private static string Parameter(string name, string value) =>
        $"<instance_attributes id='i'><nvpair id='h' name='{name}' value='{value}'/></instance_attributes>";

    private static string Device(string content) =>
        $"<primitive id='f' class='stonith' type='fence_ipmilan'>{content}</primitive>";

    private static Configuration Import(string resources, string constraints = "")
    {
        var xml = "<cib><configuration><crm_config/><nodes><node id='1' uname='alpha'/><node id='2' uname='beta'/></nodes>"
            + $"<resources>{resources}</resources><constraints>{constraints}</constraints></configuration></cib>";
        var result = CibImport.ToClusterFile(CibXmlReader.Read(xml, "cib.xml", new DiagnosticList())!.Configuration);
        return ClusterFileReader.ReadText(result.Text).Configuration!;
    }
}
