using Ha.Actors.Fencing;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Tests.Fencing;

/// <summary>The configuration, keys and fencing steps of devices that need unfencing.</summary>
public sealed class StorageFencingTests
{
    private const string Nodes = "cluster.name = x\nnodes { a.id = 1, b.id = 5, w { id = 6, witness = true } }\n";
    private const string Watchdog = "cluster.properties.fencing-watchdog-timeout = 20s\n";
    private const string Scsi = "fencing.s { agent = fence_scsi, params.devices = /dev/sda }\n";
    private const string Multipath = "fencing.m { agent = fence_mpath, params.devices = /dev/mapper/a }\n";
    private const string Power = "fencing.p.agent = fence_ipmilan\n";

    [Theory]
    [InlineData(Scsi + Watchdog, "")]
    [InlineData(Scsi + Watchdog + "rsc-defaults.requires = unfencing", "")]
    [InlineData(Scsi, "HA2138")]
    [InlineData(Scsi + Power, "HA2138")]
    [InlineData(Scsi + Power + "fencing-levels { a = [[s, p]], b = [[s, p]] }", "")]
    [InlineData(Scsi + Power + "fencing-levels { a = [[s, p]], b = [[p], [s]] }", "HA2138")]
    [InlineData(Scsi + Watchdog + "cluster.properties.no-quorum-policy = freeze", "HA2138 HA2145")]
    [InlineData("fencing.f { agent = fence_x, params.provides = unfencing }", "HA2138")]
    [InlineData(Watchdog + "fencing.f { agent = fence_brocade, meta.provides = unfencing }", "")]
    [InlineData(Watchdog + "fencing.s.agent = fence_scsi", "HA2210")]
    [InlineData(Scsi + Watchdog + "fencing.s.params.key = 1", "HA2104 HA2211")]
    [InlineData(Scsi + Watchdog + "fencing.s.target-map { a = 1, b = \"01\" }", "HA2211")]
    [InlineData(Scsi + Watchdog + "fencing.s.target-map { a = 1, b = \"0x2\" }", "HA2211")]
    [InlineData(Multipath + Watchdog, "HA2211")]
    [InlineData(Multipath + Watchdog + "fencing.m.target-map { a = 1, b = \"2A\" }", "HA2211")]
    [InlineData(Multipath + Watchdog + "fencing.m.target-map { a = 1, b = \"2a\" }", "")]
    public void A_device_needs_a_watchdog_its_disks_and_a_key_for_each_node(string text, string expected) =>
        Assert.Equal(expected, string.Join(' ', ClusterFileReader.ReadText(Nodes + text).Diagnostics
            .Select(item => item.Code).Order(StringComparer.Ordinal)));

    // The MD5 hashes of "x" and "b" begin with 9dd4 and 92eb.
    [Theory]
    [InlineData("", "9dd492eb")]
    [InlineData("fencing.s.params.key_value = id", "9dd40004")]
    [InlineData("fencing.s.target-map { a = 1, b = \"2A\" }", "2a")]
    public void The_agent_is_given_the_key_of_the_target(string more, string expected)
    {
        var configuration = Read(Scsi + Watchdog + more);
        var device = Assert.Single(StorageFencing.DevicesOf(configuration, "b"));
        Assert.Equal(expected, StorageFencing.ParametersFor(configuration, device, "b")["key"]);
    }

    [Theory]
    [InlineData(Watchdog, "reboot", "0 s off, 0 watchdog reboot")]
    [InlineData(Watchdog, "on", "")]
    [InlineData(Watchdog + Power, "reboot", "0 p reboot, 1 s off, 1 watchdog reboot")]
    [InlineData(Watchdog + Multipath + "fencing.m.target-map.a = 1", "off", "0 m off, 0 s off, 0 watchdog off")]
    [InlineData(Power + "fencing-levels.a = [[p, s]]", "reboot", "0 s off, 0 p reboot")]
    [InlineData(Watchdog + "fencing.d.agent = fence_watchdog\nfencing-levels.a = [[s], [d]]", "off", "0 s off, 0 d off, 1 d off")]
    public void Fencing_removes_the_key_then_stops_the_host_and_never_registers_it(
        string more, string action, string expected) =>
        Assert.Equal(expected, string.Join(", ", FencingMachine.Plan(Read(Scsi + more), "a", action).Steps
            .Select(step => $"{step.Attempt} {step.Device.Id} {step.Action}")));

    [Fact]
    public void The_device_fences_no_node_once_watchdog_fencing_is_unavailable() => Assert.Empty(
        FencingMachine.Plan(Read(Scsi + Watchdog) with { Properties = [] }, "a", "reboot").Steps);

    [Theory]
    [InlineData("", "a:9dd40000;b:9dd40001")]
    [InlineData("<nvpair id='l' name='pcmk_host_list' value='b'/>", "b:9dd40001")]
    [InlineData("<nvpair id='l' name='pcmk_host_map' value='a:one;b:two'/>", "a:9dd40000;b:9dd40001")]
    [InlineData("<nvpair id='l' name='key_value' value='hash'/>", "a:9dd40cc1;b:9dd492eb")]
    public void An_imported_cluster_keeps_its_keys(string pair, string expected)
    {
        var xml = "<cib><configuration><crm_config><cluster_property_set id='o'><nvpair id='n' name='cluster-name' value='x'/>"
            + "</cluster_property_set></crm_config><nodes><node id='7' uname='b'/><node id='3' uname='a'/></nodes><resources>"
            + "<primitive id='s' class='stonith' type='fence_scsi'><instance_attributes id='i'>"
            + $"<nvpair id='d' name='devices' value='/dev/sda'/>{pair}</instance_attributes><meta_attributes id='m'>"
            + "<nvpair id='p' name='provides' value='unfencing'/></meta_attributes></primitive></resources></configuration></cib>";
        var result = CibImport.ToClusterFile(CibXmlReader.Read(xml, "cib.xml", new DiagnosticList())!.Configuration);
        Assert.Equal("HA4125", Assert.Single(result.Notes).Code);
        Assert.Equal("HA2138", Assert.Single(result.Problems).Code);

        var mended = ClusterFileReader.ReadText($"{result.Text}\n{Watchdog}nodes.w {{ id = 9, witness = true }}");
        Assert.Equal(expected, mended.Configuration!.Resources.Single().Parameters.EffectiveValue("pcmk_host_map"));
    }

    private static Configuration Read(string text)
    {
        var read = ClusterFileReader.ReadText(Nodes + text);
        Assert.True(read.Configuration is not null, string.Join('\n', read.Diagnostics));
        return read.Configuration;
    }
}
