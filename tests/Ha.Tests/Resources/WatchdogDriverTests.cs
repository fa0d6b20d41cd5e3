using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.Resources.Watchdog;
using Ha.Tests.Node;

namespace Ha.Tests.Resources;

/// <summary>Which watchdog driver the daemon loads, in a fake host with a fake modprobe.</summary>
public sealed class WatchdogDriverTests : IDisposable
{
    private const string Device = "/dev/watchdog";
    private const string Esb = "/sys/bus/pci/devices/0000:00:04.0/modalias=pci:v00008086d000025ABsv00001AF4sd00001100bc08sc80i00";
    private const string Tco = "/sys/bus/platform/devices/iTCO_wdt.1.auto/modalias=platform:iTCO_wdt";
    private const string Qemu = "/sys/bus/pci/devices/0000:00:1f.0/modalias=pci:v00008086d00002918sv00001AF4sd00001100bc06sc01i00";
    private const string First = "/sys/class/watchdog/watchdog0/", Second = "/sys/class/watchdog/watchdog1/";
    private const string IpmiAction = "/sys/module/ipmi_watchdog/parameters/action=";
    private const string NoSoftdog = "/etc/modprobe.d/no.conf=install softdog /bin/false";
    private const string Bmc = "/sys/class/ipmi/ipmi0/dev=240:0";

    private readonly string _root = Directory.CreateTempSubdirectory("ha-watchdog").FullName;
    private readonly List<string> _loaded = [];
    private readonly List<string> _log = [];
    private readonly WatchdogDrivers _drivers;
    private Func<string, string> _onLoad;
    private Action _onPause = () => { };

    public WatchdogDriverTests()
    {
        _onLoad = _ => CreateDevice();
        _drivers = new(_root, Modprobe, _ => Task.Run(_onPause));
        Write("/usr/sbin/modprobe=", "/proc/sys/kernel/osrelease=6.1.0\n", "/proc/sys/kernel/modules_disabled=0\n");
        Write("/usr/lib/modprobe.d/blacklist.conf=blacklist softdog\nblacklist i6300esb\nblacklist iTCO_wdt\n");
        Write("""
            /lib/modules/6.1.0/modules.dep=kernel/drivers/watchdog/softdog.ko.zst: kernel/watchdog.ko.zst
            kernel/drivers/watchdog/i6300esb.ko:
            kernel/drivers/watchdog/iTCO_wdt.ko.xz:
            kernel/drivers/watchdog/mei_wdt.ko:
            kernel/drivers/char/ipmi/ipmi_watchdog.ko:
            """);
        Write("""
            /lib/modules/6.1.0/modules.alias=alias pci:v00008086d000025ABsv*sd*bc*sc*i* i6300esb
            alias platform:iTCO_wdt iTCO_wdt
            alias platform:mei mei_wdt
            """);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("softdog")]
    [InlineData("i6300esb softdog", Esb)]
    [InlineData("iTCO_wdt ipmi_watchdog softdog", Bmc, Tco)]
    [InlineData("i6300esb ipmi_watchdog softdog iTCO_wdt", Bmc, Tco, Esb)]
    [InlineData("softdog iTCO_wdt", Tco, Qemu)]
    [InlineData("softdog ipmi_watchdog", Bmc, "/etc/modprobe.d/bmc.conf=options ipmi-watchdog timeout=9 action=none")]
    [InlineData("softdog", "/sys/bus/platform/devices/mei/modalias=platform:mei")]
    [InlineData("softdog", Tco, "/sys/module/iTCO_wdt/refcnt=0")]
    [InlineData("softdog", Tco, "/etc/modprobe.d/no.conf=install iTCO_wdt /bin/false")]
    [InlineData("softdog", "/lib/modprobe.d/no.conf=install softdog /bin/false", "/etc/modprobe.d/no.conf=")]
    public async Task Hardware_is_preferred_to_softdog_despite_a_blacklist(string modules, params string[] files)
    {
        Write(files);
        Assert.Equal(modules.Split(' '), _drivers.ChoiceFor(Device).Modules);
        Assert.Empty(Check());
        await _drivers.Load(Device, _log.Add);
        await _drivers.Load(Device, _log.Add);
        Assert.Equal([modules.Split(' ')[0]], _loaded);
        Assert.StartsWith($"Loaded the watchdog driver {_loaded[0]},", Assert.Single(_log), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("container", "/run/systemd/container=lxc")]
    [InlineData("modules_disabled", "/proc/sys/kernel/modules_disabled=1")]
    [InlineData("not even softdog", "/proc/sys/kernel/osrelease=6.0.0")]
    [InlineData("not even softdog", "/sys/module/softdog/refcnt=0")]
    [InlineData("forbidden", "/etc/modprobe.d/no.conf=install\tsoftdog /bin/true")]
    [InlineData("forbidden", "/proc/cmdline=ro module_blacklist=a,softdog")]
    public async Task A_device_that_no_driver_can_provide_is_an_error(string reason, string file)
    {
        Write(file);
        var error = Assert.Single(Check());
        Assert.Equal((Severity.Error, "HA3104"), (error.Severity, error.Code));
        Assert.Contains(reason, error.ToString(), StringComparison.Ordinal);
        await _drivers.Load(Device, _log.Add);
        Assert.Empty(_loaded);
    }

    [Fact]
    public void A_host_without_modprobe_is_told_to_install_it()
    {
        File.Delete($"{_root}/usr/sbin/modprobe");
        Assert.Contains("package kmod", Assert.Single(Check()).ToString(), StringComparison.Ordinal);
    }

    [Theory, InlineData(null), InlineData("/dev/watchdog1"), InlineData("/dev/wachdog")]
    public async Task Nothing_is_loaded_for_another_device_or_for_none(string? device)
    {
        await _drivers.Load(device, _log.Add);
        Assert.Empty(_loaded);
    }

    [Fact]
    public async Task The_next_driver_is_tried_if_one_fails_or_creates_no_device()
    {
        Write(Tco, Bmc);
        _onLoad = module => module switch { "iTCO_wdt" => "No such device\n", "ipmi_watchdog" => "", _ => CreateDevice() };
        await _drivers.Load(Device, _log.Add);
        Assert.Matches(
            @"^Cannot load .* iTCO_wdt \(No such device\).\n.* ipmi_watchdog has not created .*\nLoaded .* softdog, .* kernel hangs.$",
            string.Join('\n', _log));
    }

    [Fact]
    public async Task Softdog_does_not_take_the_device_of_a_slow_driver()
    {
        Write(Tco);
        (_onLoad, _onPause) = (_ => "", () => CreateDevice());
        await _drivers.Load(Device, _log.Add);
        Assert.Equal(["iTCO_wdt"], _loaded);
    }

    [Theory]
    [InlineData("QEMU", First + "identity=iTCO_wdt", Qemu)]
    [InlineData("only sends an event", First + "identity=iamt_wdt")]
    [InlineData("action=none", IpmiAction + "none")]
    [InlineData("when the daemon crashes", First + "identity=other", First + "options=0x8080")]
    public async Task Softdog_is_loaded_beside_a_device_that_may_not_reset(string reason, params string[] files)
    {
        Write([.. files, $"{Device}="]);
        Assert.Empty(Check());
        Assert.Matches($"{reason}.* It tries softdog.$", Describe());
        _onLoad = _ =>
        {
            Write($"{Device}1=", Second + "identity=Software Watchdog\n", Second + "options=0x8180\n");
            return "";
        };
        await _drivers.Load(Device, _log.Add);
        await _drivers.Load(Device, _log.Add);
        Assert.Equal(["softdog"], _loaded);
        Assert.Matches($@"{reason}.* relies on /dev/watchdog1 \(softdog\), which resets it within 20s", Describe());
    }

    [Theory]
    [InlineData(@"^This node relies on /dev/watchdog \(iTCO_wdt\).* 42s", First + "identity=iTCO_wdt")]
    [InlineData(@"^This node relies on /dev/watchdog \(ipmi_watchdog\).* 21s", IpmiAction + "reset")]
    [InlineData(@"^This node relies on /dev/watchdog \(an unknown driver\).* 40s")]
    [InlineData("^This node relies on", First + "options=0x8080", First + "nowayout=1")]
    [InlineData(@"/dev/watchdog1 \(i6300esb\)", First + "identity=iTCO_wdt", Esb, Device + "1=", Second + "identity=i6300ESB timer")]
    [InlineData("tries i6300esb, then softdog", First + "identity=iTCO_wdt", Esb)]
    [InlineData("has no watchdog fencing", First + "identity=iTCO_wdt", Qemu, NoSoftdog)]
    [InlineData("has no watchdog fencing", First + "identity=iTCO_wdt", Qemu, "/.dockerenv=")]
    [InlineData("soft_noboot.* no watchdog fencing", First + "identity=Software Watchdog", "/proc/cmdline=softdog.soft_noboot=1")]
    public void The_check_says_which_device_the_node_relies_on(string expected, params string[] files)
    {
        Write([.. files, $"{Device}="]);
        Assert.Matches(expected, Describe());
    }

    [Fact]
    public void A_substitute_is_never_another_programs_and_stays_the_same_over_a_restart()
    {
        Write(Qemu, $"{Device}=", $"{Device}1=", $"{Device}2=", First + "identity=iTCO_wdt", Second + "identity=i6300ESB timer");
        Write("/sys/class/watchdog/watchdog2/state=active", "/sys/class/watchdog/watchdog2/timeout=30");
        Assert.Equal($"{Device}2", _drivers.DevicesFor(Device).Relied.Path);
        Write("/proc/7/comm=sbd\n", "/proc/7/fd/0=");
        File.CreateSymbolicLink($"{_root}/proc/7/fd/9", $"{Device}2");
        Assert.Equal($"{Device}1", _drivers.DevicesFor(Device).Relied.Path);
    }

    [Fact]
    public void A_driver_is_recognized_through_a_link_and_without_its_identity()
    {
        Write($"{Device}1=", Second + "device/modalias=");
        File.CreateSymbolicLink($"{_root}/dev/reset", "watchdog1");
        File.CreateSymbolicLink($"{_root}{Second}device/driver", "../../bus/platform/drivers/iTCO_wdt");
        Assert.Equal(WatchdogDriver.Tco, _drivers.DevicesFor("/dev/reset").Relied.Driver);
    }

    [Fact]
    public async Task A_restart_loads_the_driver_for_a_new_setting()
    {
        Write($"/node.conf=watchdog = {Device}");
        await HostWatchdog.LoadDriver($"{_root}/node.conf", _drivers, _log.Add);
        Assert.Equal(["softdog"], _loaded);
    }

    [Theory, InlineData("systemd", "HA3105"), InlineData("ha", null)]
    public void A_device_that_another_program_has_open_is_an_error(string program, string? code)
    {
        Write($"{Device}=", $"/proc/7/comm={program}\n", "/proc/7/fd/0=");
        File.CreateSymbolicLink($"{_root}/proc/7/fd/9", "/dev/watchdog0");
        Assert.Equal(code, Check().SingleOrDefault()?.Code);
    }

    [Theory]
    [InlineData("loads softdog for /dev/watchdog at every start")]
    [InlineData("tries i6300esb, then softdog", Esb)]
    [InlineData("This host has /dev/watchdog", Device + "=")]
    [InlineData("ha cannot start", "/.dockerenv=")]
    public void Setup_says_what_the_daemon_will_load(string text, params string[] files)
    {
        Write(files);
        var said = WatchdogDriverRules.Describe(Device, _drivers.ChoiceFor(Device));
        Assert.Contains(text, said, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_of_node_conf_fails_if_the_daemon_cannot_start()
    {
        Write("/node.conf=watchdog = /nonexistent/watchdog");
        var (code, _, error) = await CommandLine.Run(null, "check", "--node", $"{_root}/node.conf");
        Assert.Equal(ExitCode.BadConfiguration, code);
        Assert.Contains("node.conf: 1 error,", error, StringComparison.Ordinal);
    }

    private IReadOnlyList<Diagnostic> Check() =>
        HostWatchdog.CheckDevice(new NodeSettings { Watchdog = Device }, "node.conf", _drivers);

    private string Describe() => HostWatchdog.Describe(new NodeSettings { Watchdog = Device }, _drivers);

    private Task<string> Modprobe(string program, string module)
    {
        _loaded.Add(module);
        return Task.FromResult(_onLoad(module));
    }

    private string CreateDevice()
    {
        Write($"{Device}=");
        return "";
    }

    // Each file is given as PATH=TEXT.
    private void Write(params string[] files)
    {
        foreach (var parts in files.Select(file => file.Split('=', 2)))
        {
            Directory.CreateDirectory(_root + Path.GetDirectoryName(parts[0]));
            File.WriteAllText(_root + parts[0], parts[1]);
        }
    }
}
