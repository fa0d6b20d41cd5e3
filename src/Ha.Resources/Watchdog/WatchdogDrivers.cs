using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Watchdog;

/// <summary>Finds and loads a host's watchdog driver, as <see cref="WatchdogDriverRules"/> decides. It never opens a
/// device, because that would arm it.</summary>
/// <param name="root">The prefix of all paths; empty except in tests.</param>
/// <param name="modprobe">Runs the program (first argument) for a module, and returns its error; empty for
/// none.</param>
/// <param name="pause">Waits for a time.</param>
internal sealed class WatchdogDrivers(
    string root, Func<string, string, Task<string>> modprobe, Func<TimeSpan, Task> pause)
{
    // A driver can probe its hardware after modprobe has returned, and softdog must not take its device meanwhile.
    private const int MaxPolls = 20;

    // A program opens its watchdog early.
    private const int MaxDescriptors = 128;

    private const string Class = "/sys/class/watchdog";

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);
    private static readonly string[] s_programs = ["/usr/sbin/modprobe", "/sbin/modprobe"];
    private static readonly string[] s_settings = ["/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"];
    private static readonly string[] s_buses = ["pci", "platform", "acpi"];

    /// <summary>The drivers of the host that this process runs on.</summary>
    public static WatchdogDrivers OfHost { get; } = new("", RunModprobe, time => Task.Delay(time, TimeProvider.System));

    private string? Program => s_programs.FirstOrDefault(Exists);

    /// <summary>Returns the devices that the daemon would feed now.</summary>
    public WatchdogChoice DevicesFor(string device)
    {
        var host = ReadHost();
        var configured = Inspect(device, host);

        // An armed device comes first, because the previous daemon has left it so.
        return new(configured, configured.Doubt.Length == 0 ? null : Names(Class).Order(StringComparer.Ordinal)
            .Select(name => Inspect($"/dev/{name}", host)).OrderBy(one => one.ArmedTimeout is null)
            .FirstOrDefault(one => one.Doubt.Length == 0 && Exists(one.Path) && OtherUserOf(one.Path) is null));
    }

    /// <summary>Returns how a device that resets the host can be provided. It changes nothing.</summary>
    public DriverChoice ChoiceFor(string device) =>
        !Exists(device) ? WatchdogDriverRules.Choose(device, WithModules(ReadHost()))
        : DevicesFor(device).Relied.Doubt is [_, ..] doubt
            ? new(WatchdogDriverRules.Substitutes(WithModules(ReadHost()))) { Doubt = doubt } : new([]);

    /// <summary>Loads drivers until the device exists, and it or another one resets the host. The caller finds out
    /// whether that has succeeded.</summary>
    /// <param name="device">The configured device; null for none.</param>
    /// <param name="log">Receives one line for each module that was tried.</param>
    public async Task Load(string? device, Action<string> log)
    {
        if (device is null)
        {
            return;
        }

        bool IsProvided() => Exists(device) && DevicesFor(device).Relied.Doubt.Length == 0;
        var choice = ChoiceFor(device);
        foreach (var module in choice.Modules)
        {
            var error = await modprobe(Program!, module);
            for (var poll = 0; poll < MaxPolls && error.Length == 0 && !IsProvided(); poll++)
            {
                await pause(s_poll);
            }

            if (IsProvided())
            {
                log($"Loaded the watchdog driver {module}, because {device} {(choice.Doubt.Length > 0 ? "may not reset this host" : "did not exist")}."
                    + (module == WatchdogDriver.Softdog.Name ? " It cannot reset a host whose kernel hangs." : ""));
                return;
            }

            log(error.Length > 0 ? $"Cannot load the watchdog driver {module} ({SafeText.Of(error.Trim())})."
                : Exists(device) ? $"The watchdog driver {module} has created no device that is sure to reset this host."
                : $"The watchdog driver {module} has not created {device}. The firmware may have disabled its hardware.");
        }
    }

    /// <summary>Returns the process other than the ha daemon that has a device open, or null if none is seen. Only root
    /// sees all processes.</summary>
    public string? OtherUserOf(string device)
    {
        const string first = WatchdogDriverRules.FirstDevice;
        string[] names = device is first or first + "0" ? [first, first + "0"] : [device];

        // Listing the descriptors would stat their files, and that hangs on a dead NFS server. Only one process can
        // have the device open.
        var user = (Exists(device) ? Names("/proc") : []).Find(process => process.All(char.IsAsciiDigit)
            && Enumerable.Range(0, MaxDescriptors).Any(one => names.Contains(LinkTarget($"/proc/{process}/fd/{one}"))));
        return user is not null && Read($"/proc/{user}/comm") is not ("ha" or "dotnet" or "") and var name
            ? $"{SafeText.Of(name)} (PID {user})" : null;
    }

    private static async Task<string> RunModprobe(string program, string module)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = "/usr/sbin:/sbin:/usr/bin:/bin",
            ["LC_ALL"] = "C",
        };
        var end = await ChildProcess.Run(program, [program, module], environment, "", s_timeout, CancellationToken.None);
        return end.ExitCode == 0 ? "" : end.Errors.Length > 0 ? end.Errors : "modprobe has failed or timed out";
    }

    private static T OrElse<T>(Func<T> read, T otherwise)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return otherwise;
        }
    }

    // The first driver of the kernel's watchdog core also gets /dev/watchdog, unless the IPMI driver has taken that.
    // The core then leaves out number 0.
    private FoundWatchdog Inspect(string device, WatchdogHost host)
    {
        var file = OrElse(() => File.ResolveLinkTarget(root + device, true)?.FullName[root.Length..], null) ?? device;
        var isFirst = file == WatchdogDriverRules.FirstDevice;
        var entry = $"{Class}/{(isFirst ? "watchdog0" : Path.GetFileName(file))}";
        var driver = isFirst && host.IpmiAction.Length > 0 && !Directory.Exists(root + entry) ? WatchdogDriver.Ipmi
            : WatchdogDriver.Of(Read($"{entry}/identity"), Path.GetFileName(LinkTarget($"{entry}/device/driver")) ?? "");
        var invariant = CultureInfo.InvariantCulture;
        return new(device, driver)
        {
            Doubt = WatchdogDriverRules.DoubtAbout(driver, host) is [_, ..] doubt ? doubt
                : Read($"{entry}/options") is ['0', 'x', .. var hex] && int.TryParse(hex, NumberStyles.HexNumber, invariant, out var options)
                    ? WatchdogDriverRules.DoubtAbout(options, Read($"{entry}/nowayout") == "1") : "",
            ArmedTimeout = Read($"{entry}/state") == "active" && int.TryParse(Read($"{entry}/timeout"), invariant, out var seconds)
                ? TimeSpan.FromSeconds(seconds) : null,
        };
    }

    // These lists are long, and most starts need no module.
    private WatchdogHost WithModules(WatchdogHost host)
    {
        var known = WatchdogDriver.Loadable.Select(driver => driver.Name).ToList();
        var modules = $"/lib/modules/{Read("/proc/sys/kernel/osrelease")}";

        // A line of modules.dep starts with a path such as "kernel/drivers/watchdog/softdog.ko.xz:".
        var installed = Lines($"{modules}/modules.dep")
            .Select(line => Path.GetFileName(line.Split(':')[0]).Split('.')[0].Replace('-', '_'));
        return host with
        {
            Unloaded = [.. known.Intersect(installed).Where(name => !Directory.Exists($"{root}/sys/module/{name}"))],
            Aliases = [.. Lines($"{modules}/modules.alias").Where(line => known.Contains(line.Split(' ')[^1]))],
        };
    }

    private WatchdogHost ReadHost()
    {
        // A file hides those with the same name in later directories.
        var settings = s_settings.SelectMany(top => Names($"{top}/modprobe.d"), (top, name) => (Top: top, Name: name))
            .Where(one => one.Name.EndsWith(".conf", StringComparison.Ordinal)).DistinctBy(one => one.Name);
        return new WatchdogHost
        {
            Obstacle = Exists("/run/systemd/container") || Exists("/.dockerenv") || Exists("/run/.containerenv")
                    ? "a container must not load a driver into its host's kernel"
                : Read("/proc/sys/kernel/modules_disabled") == "1" ? "kernel.modules_disabled forbids loading a driver"
                : Program is null ? "modprobe, from the package kmod, is not installed" : "",
            Devices = [.. s_buses.SelectMany(
                bus => Names($"/sys/bus/{bus}/devices"), (bus, name) => Read($"/sys/bus/{bus}/devices/{name}/modalias"))],
            HasBmc = Names("/sys/class/ipmi").Count > 0,
            IpmiAction = Read("/sys/module/ipmi_watchdog/parameters/action"),
            ModprobeLines = [.. settings.SelectMany(one => Lines($"{one.Top}/modprobe.d/{one.Name}"))],
            CommandLine = Read("/proc/cmdline"),
        };
    }

    private bool Exists(string path) => File.Exists(root + path);

    private string Read(string path) => KernelFile.Read(root + path).Trim();

    private string[] Lines(string path) => Read(path).Split('\n');

    private string? LinkTarget(string path) => OrElse(() => new FileInfo(root + path).LinkTarget, null);

    private List<string> Names(string directory) => OrElse<List<string>>(
        () => [.. Directory.EnumerateFileSystemEntries(root + directory).Select(entry => Path.GetFileName(entry))], []);
}
