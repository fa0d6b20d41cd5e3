using System.Xml.Linq;
using Ha.Actors.Messaging;
using Ha.Cli.Commands.Takeover;
using Ha.Daemon.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Secrets;
using Ha.Tests.Resources;

namespace Ha.Tests.Takeover;

/// <summary>How a handover treats SBD, the watchdog and SCSI reservations.</summary>
public sealed class HostFencingTests
{
    private const string Disk = "SBD_DEVICE=\"/dev/sdb;/dev/sdc\"", Diskless = "SBD_WATCHDOG_TIMEOUT=5";
    private const string Sbd = "<primitive id='disk' class='stonith' type='fence_sbd'/>";
    private const string Glue = "<primitive id='disk' class='stonith' type='external/sbd'/>";
    private const string Scsi = """
        <primitive id='disk' class='stonith' type='fence_scsi'>
          <instance_attributes id='p'><nvpair id='p1' name='devices' value='/dev/sdd'/></instance_attributes>
          <meta_attributes id='m'><nvpair id='m1' name='provides' value='unfencing'/></meta_attributes>
        </primitive>
        """;

    /// <summary>A host without SBD and without a watchdog.</summary>
    internal static HostFencing Plain => Host(null);

    [Theory]
    [InlineData(2, Sbd, "", Disk, null, "")]
    [InlineData(2, Glue, "", Disk, null, "")]
    [InlineData(2, Sbd, "10", Disk, null, "delete that option")]
    [InlineData(2, Sbd, "", Disk, "/dev/watchdog", "Remove 'watchdog'")]
    [InlineData(2, Sbd, "", Disk + "\nSBD_OPTS=\"-W -P\"", null, "the option -P")]
    [InlineData(3, "", "10", Diskless, null, "")]
    [InlineData(3, "", "7", Diskless, null, "at least 8")]
    [InlineData(3, Scsi, "10", Diskless, null, "")]
    [InlineData(3, Scsi, "", Diskless, null, "")]
    [InlineData(3, Scsi, "", null, "/dev/watchdog", "")]
    [InlineData(3, Scsi, "", null, null, "HA2138")]
    [InlineData(2, Scsi, "", null, "/dev/watchdog", "HA2138")]
    public void A_takeover_names_what_must_change(
        int nodes, string device, string wait, string? sbd, string? watchdog, string expected)
    {
        var (cib, host) = (Read(nodes, device, wait), Host(sbd, watchdog));
        var import = TakeoverImport.Of(cib, host);
        AssertObstacle(expected,
        [
            .. TakeoverChecks.OfPacemaker(cib.Configuration), .. TakeoverChecks.OfImport(import),
            .. TakeoverChecks.OfFile(ClusterFileReader.ReadText(import.Text).Diagnostics),
            .. HostFencingRules.OfTakeover(cib.Configuration, host),
        ]);
    }

    [Theory]
    [InlineData(Sbd)]
    [InlineData(Glue)]
    public void A_device_without_disks_gets_those_of_the_daemon(string device) => Assert.Equal(
        "/dev/sdb,/dev/sdc", Taken(2, device, "", Host(Disk)).Resources.Single().Parameters.EffectiveValue("devices"));

    [Theory]
    [InlineData(Diskless, "10", "watchdog = /dev/watchdog\nwatchdog-timeout = 7s\n")]
    [InlineData(Diskless, "60s", "watchdog = /dev/watchdog\nwatchdog-timeout = 10s\n")]
    [InlineData("SBD_WATCHDOG_TIMEOUT=30\nSBD_WATCHDOG_DEV=/dev/watchdog1", "-1", "watchdog = /dev/watchdog1\nwatchdog-timeout = 30s\n")]
    [InlineData("SBD_WATCHDOG_DEV=/dev/null", "", "")]
    [InlineData(Disk, "", "")]
    [InlineData(null, "", "")]
    public void The_daemon_gets_the_watchdog_of_diskless_SBD(string? sbd, string wait, string expected) => Assert.Equal(
        expected, HostFencingRules.NodeLines(Read(3, "", wait).Configuration, Host(sbd)).Replace("\"", "", StringComparison.Ordinal));

    [Theory]
    [InlineData("SBD_TIMEOUT_ACTION=flush,off", "is off, .* boots and rejoins")]
    [InlineData("SBD_TIMEOUT_ACTION=\"crashdump, noflush\"", "is crashdump, .* No crash dump")]
    [InlineData("SBD_TIMEOUT_ACTION=reboot\nSBD_OPTS=\"-v -r off\"", "is off")]
    [InlineData("SBD_TIMEOUT_ACTION=off\nSBD_OPTS=-rreboot", "^$")]
    [InlineData("SBD_TIMEOUT_ACTION=flush,reboot", "^$")]
    [InlineData(Diskless, "^$")]
    [InlineData(Disk + "\nSBD_TIMEOUT_ACTION=off", "^$")]
    public void A_timeout_action_that_ends_with_diskless_SBD_is_named(string sbd, string expected) => Assert.Matches(
        expected, string.Concat(HostFencingRules.OfTakeover(Read(3, "", "10").Configuration, Host(sbd))
            .Select(one => one.ToString()).Where(text => text.Contains("timeout action", StringComparison.Ordinal))));

    [Fact]
    public void A_watchdog_that_cannot_be_disarmed_prevents_both_directions()
    {
        var (configuration, host) = (Read(3, "", "10").Configuration, Host(Diskless, nowayout: "1\n"));
        AssertObstacle("nowayout=0", HostFencingRules.OfTakeover(configuration, host));
        AssertObstacle("nowayout=0", HostFencingRules.OfReturn(configuration, host));
    }

    [Theory]
    [InlineData(2, Sbd, "", Disk, "", null)]
    [InlineData(2, Sbd, "", Disk + "\nSBD_PACEMAKER=no", "SBD_SYNC_RESOURCE_STARTUP=no", null)]
    [InlineData(2, Sbd, "", Disk + "\nSBD_PACEMAKER=no\nSBD_SYNC_RESOURCE_STARTUP=no", "", null)]
    [InlineData(3, "", "20s", Diskless, "", "20s")]
    [InlineData(3, "", "20s", "SBD_WATCHDOG_TIMEOUT=20", "twice as long", "20s")]
    [InlineData(3, "", "20s", null, "Pacemaker needs diskless SBD", null)]
    [InlineData(2, "", "20s", Diskless, "witness store", null)]
    [InlineData(3, Scsi, "20s", null, "", null)]
    public void Pacemaker_gets_watchdog_fencing_only_with_diskless_SBD(
        int nodes, string device, string wait, string? sbd, string obstacle, string? returned)
    {
        var (configuration, host) = (Read(nodes, device, wait).Configuration, Host(sbd));
        AssertObstacle(obstacle, HostFencingRules.OfReturn(configuration, host));
        Assert.Equal(returned, ValueIn(Returned(configuration, host), "stonith-watchdog-timeout"));
    }

    [Fact]
    public void SCSI_reservations_return_without_the_keys_that_the_takeover_has_listed()
    {
        var host = Host(null, "/dev/watchdog");
        var taken = Taken(3, Scsi, "", host);
        Assert.Equal(TimeSpan.FromSeconds(20), WatchdogPromise.ConfiguredTimeout(taken));
        Assert.Matches("^n1:....0000;", taken.Resources.Single().Parameters.EffectiveValue("pcmk_host_map"));

        var back = Returned(taken, host);
        Assert.Equal(
            [null, "n1 n2 n3", "unfencing", null],
            ((string[])["pcmk_host_map", "pcmk_host_list", "provides", "stonith-watchdog-timeout"]).Select(name => ValueIn(back, name)));
    }

    private static void AssertObstacle(string expected, IEnumerable<TakeoverFinding> findings)
    {
        var text = string.Join('\n', findings.Where(one => one.Kind != TakeoverFinding.DifferenceKind));
        Assert.True(expected.Length == 0 ? text.Length == 0 : text.Contains(expected, StringComparison.Ordinal), text);
    }

    private static HostFencing Host(string? sbd, string? watchdog = null, string nowayout = "0\n")
    {
        var host = new FakeHost();
        host.Files["/sys/class/watchdog/watchdog0/nowayout"] = nowayout;
        if (sbd is not null)
        {
            host.Files["/etc/sysconfig/sbd"] = sbd;
            host.Links["/etc/systemd/system/corosync.service.requires/sbd.service"] = "/usr/lib/systemd/system/sbd.service";
        }

        return HostFencing.Read(host, new NodeSettings { Watchdog = watchdog });
    }

    private static Configuration Taken(int nodes, string device, string wait, HostFencing host) =>
        ClusterFileReader.ReadText(TakeoverImport.Of(Read(nodes, device, wait), host).Text).Configuration!;

    private static XElement Returned(Configuration configuration, HostFencing host) => XElement.Parse(ReturnCib.Of(
        Cib.Empty with { Configuration = configuration }, new CorosyncConfiguration([], false, true, []),
        new SecretStore("/nonexistent", null), host));

    private static string? ValueIn(XElement cib, string name) =>
        cib.Descendants("nvpair").SingleOrDefault(pair => pair.Attribute("name")?.Value == name)?.Attribute("value")?.Value;

    private static Cib Read(int nodes, string device, string wait) => PacemakerTools.Parse($"""
        <cib validate-with="pacemaker-3.9"><configuration>
          <crm_config><cluster_property_set id="cib-bootstrap-options">
            <nvpair id="o1" name="cluster-name" value="site"/>
            {(wait.Length == 0 ? "" : $"<nvpair id='o2' name='stonith-watchdog-timeout' value='{wait}'/>")}
          </cluster_property_set></crm_config>
          <nodes>{string.Concat(Enumerable.Range(1, nodes).Select(id => $"<node id='{id}' uname='n{id}'/>"))}</nodes>
          <resources>{device}</resources><constraints/>
        </configuration><status/></cib>
        """);
}
