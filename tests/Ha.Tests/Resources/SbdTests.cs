using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Fencing;

namespace Ha.Tests.Resources;

/// <summary>The checks of the sbd daemon, its slots and its timeouts.</summary>
public sealed class SbdTests
{
    private const string Disk = "/dev/disk/by-id/sbd";

    private readonly FakeHost _host = new();

    public SbdTests()
    {
        _host.Links[Disk] = "/dev/sdb";
        _host.Links["/proc/10/fd/3"] = "/dev/watchdog";
        SetProcess(10, "sbd: inquisitor");
        SetProcess(11, "sbd: watcher: /dev/sdb - slot: 0 - uuid: 7b1e");
        SetHeader(watchdog: 5, wait: 10);
        _host.Outputs[$"sbd -d {Disk} list"] = "0\tn1\tclear\t\n1\tn2\treset\tn1\n";
    }

    [Fact]
    public async Task A_correct_setup_has_no_findings() => Assert.Empty(await Findings(""));

    [Theory]
    [InlineData("/proc/10/comm", "HA2179 the sbd daemon is not running")]
    [InlineData("/proc/11/comm", $"HA2179 the sbd daemon does not watch the disk {Disk} for fencing requests")]
    [InlineData("/proc/10/fd/3", "HA2179 the sbd daemon uses no watchdog")]
    [InlineData($"sbd -d {Disk} dump", $"HA2190 the SBD header of {Disk} cannot be read")]
    public async Task A_missing_part_is_reported(string part, string expected)
    {
        Assert.True(_host.Files.Remove(part) || _host.Links.Remove(part) || _host.Outputs.Remove(part));
        Assert.StartsWith(expected, Assert.Single(await Findings("")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bash", "waits for Pacemaker")]
    [InlineData("pacemakerd", null)]
    public async Task The_Pacemaker_integration_needs_Pacemaker(string otherProcess, string? expected)
    {
        SetProcess(12, "sbd: watcher: Pacemaker");
        _host.Files["/proc/13/comm"] = $"{otherProcess}\n";
        AssertOnly(expected, await Findings(""));
    }

    [Theory]
    [InlineData("0 n1 clear", "", "has no slot for n2")]
    [InlineData("0 host1 clear\n1 n2 clear\n2 n1 clear", "", "watches the slot of host1")]
    [InlineData("0 host1 clear\n1 n2 clear", "fencing.sbd.target-map { n1 = host1, n2 = n2 }", null)]
    public async Task Each_node_needs_the_slot_that_the_device_writes_to(string slots, string more, string? expected)
    {
        _host.Outputs[$"sbd -d {Disk} list"] = slots;
        AssertOnly(expected, await Findings(more));
    }

    [Theory]
    [InlineData(10, 15, "", "less than twice the watchdog timeout")]
    [InlineData(15, 30, "", null)]
    [InlineData(15, 30, "fencing.sbd.params.disable_timeout = false", "power_timeout is 30 s")]
    [InlineData(30, 60, "fencing.sbd.params.power_timeout = 72", "fencing times out after 60 s")]
    [InlineData(30, 60, "fencing.sbd.params.power_timeout = 72\ncluster.properties.fencing-timeout = 72s", null)]
    public async Task The_timeouts_must_cover_msgwait(int watchdog, int wait, string more, string? expected)
    {
        SetHeader(watchdog, wait);
        AssertOnly(expected, await Findings(more));
    }

    [Theory]
    [InlineData("start", "", 1)]
    [InlineData("promote", "", 1)]
    [InlineData("migrate_from", "", 1)]
    [InlineData("stop", "", 0)]
    [InlineData("monitor", "", 0)]
    [InlineData("start", "fencing.sbd.targets = [n2]", 0)]
    [InlineData("start", "cluster.properties.fencing-enabled = false", 0)]
    public async Task Without_the_daemon_nothing_starts(string action, string more, int exitCode)
    {
        _host.Files.Clear();
        var request = new AgentRequest
        {
            Agent = new AgentName("ocf", "heartbeat", "Filesystem"),
            ResourceId = "files",
            Action = action,
            Node = "n1",
            Timeout = TimeSpan.FromSeconds(1),
        };
        var guard = new SbdGuard(new Succeeding(), _host, () => Read(more));
        Assert.Equal(exitCode, (await guard.Run(request, default)).ExitCode);
    }

    [Fact]
    public async Task A_lost_disk_is_left_to_sbd_but_a_daemon_that_exits_is_reported()
    {
        var devices = FencingDevices.SbdDevicesFor(Read(""), "n1");
        var guard = new SbdGuard(new Succeeding(), _host, () => Read(""));
        Assert.Equal("", await guard.Problem(devices, "n1", default));
        _host.Files.Remove("/proc/11/comm");
        Assert.Equal("", await guard.Problem(devices, "n1", default));
        _host.Files.Remove("/proc/10/comm");
        Assert.Equal("the sbd daemon is not running", await guard.Problem(devices, "n1", default));
    }

    [Fact]
    public async Task A_daemon_without_a_watchdog_is_reported()
    {
        _host.Links.Remove("/proc/10/fd/3");
        var guard = new SbdGuard(new Succeeding(), _host, () => Read(""));
        Assert.Equal(
            "the sbd daemon uses no watchdog",
            await guard.Problem(FencingDevices.SbdDevicesFor(Read(""), "n1"), "n1", default));
    }

    [Fact]
    public async Task A_wrong_slot_is_reported_once_the_disk_can_be_read_and_until_it_is_mapped()
    {
        var guard = new SbdGuard(new Succeeding(), _host, () => Read(""));
        Task<string> Problem(string more) =>
            guard.Problem(FencingDevices.SbdDevicesFor(Read(more), "n1"), "n1", default);
        _host.Outputs.Remove($"sbd -d {Disk} list");
        Assert.Equal("", await Problem(""));
        _host.Outputs[$"sbd -d {Disk} list"] = "0 host1 clear\n1 n1 clear";
        Assert.Equal($"the sbd daemon watches the slot of host1 instead of n1 on the disk {Disk}", await Problem(""));
        Assert.Equal("", await Problem("fencing.sbd.target-map { n1 = host1, n2 = n2 }"));
    }

    private static void AssertOnly(string? expected, List<string> findings)
    {
        Assert.Equal(expected is null ? 0 : 1, findings.Count);
        Assert.All(findings, text => Assert.Contains(expected!, text, StringComparison.Ordinal));
    }

    private static Configuration Read(string more) => ClusterFileReader.ReadText(
        $"cluster.name = x\nnodes {{ n1.id = 1, n2.id = 2 }}\nfencing.sbd {{ agent = fence_sbd, params.devices = {Disk} }}\n{more}").Configuration!;

    private async Task<List<string>> Findings(string more)
    {
        var configuration = Read(more);
        var findings = await SbdInspection.Of(configuration, FencingDevices.All(configuration).Single(), "n1", _host, default);
        return [.. findings.Select(finding => $"{finding.Code} {finding.Text}")];
    }

    private void SetProcess(int id, string title) =>
        (_host.Files[$"/proc/{id}/comm"], _host.Files[$"/proc/{id}/cmdline"]) = ("sbd\n", $"{title}\0\0");

    private void SetHeader(int watchdog, int wait) => _host.Outputs[$"sbd -d {Disk} dump"] =
        $"==Dumping header on disk {Disk}\nTimeout (watchdog) : {watchdog}\nTimeout (loop)     : 1\nTimeout (msgwait)  : {wait}\n";

    private sealed class Succeeding : IResourceAgents
    {
        public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel) =>
            Task.FromResult(new AgentResult(OperationStatus.Done, 0, "", TimeSpan.Zero));
    }
}
