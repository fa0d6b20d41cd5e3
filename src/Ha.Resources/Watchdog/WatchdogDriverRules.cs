using System.IO.Enumeration;

namespace Ha.Resources.Watchdog;

/// <summary>What decides which watchdog driver a host can load, and trust. Module names have underscores.</summary>
internal sealed record WatchdogHost
{
    /// <summary>Why no module can be loaded at all, as a clause; empty if modules can be loaded.</summary>
    public string Obstacle { get; init; } = "";

    /// <summary>The drivers that the running kernel has as modules, and has not loaded.</summary>
    public IReadOnlyList<string> Unloaded { get; init; } = [];

    /// <summary>The lines of modules.alias that name a driver.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>The modalias of each device.</summary>
    public IReadOnlyList<string> Devices { get; init; } = [];

    /// <summary>True if the kernel has found a BMC.</summary>
    public bool HasBmc { get; init; }

    /// <summary>What the BMC does when its watchdog expires; empty unless that driver is loaded.</summary>
    public string IpmiAction { get; init; } = "";

    /// <summary>The lines of modprobe's configuration.</summary>
    public IReadOnlyList<string> ModprobeLines { get; init; } = [];

    /// <summary>The kernel's command line.</summary>
    public string CommandLine { get; init; } = "";
}

/// <summary>How a watchdog device can be provided. Both parts are empty if none is needed.</summary>
/// <param name="Modules">The modules to try, in order.</param>
/// <param name="Obstacle">Why there is none, as a clause.</param>
internal sealed record DriverChoice(IReadOnlyList<string> Modules, string Obstacle = "")
{
    /// <summary>Why the device that exists may not reset the host, as a clause. The modules then provide a
    /// substitute.</summary>
    public string Doubt { get; init; } = "";
}

/// <summary>Chooses the kernel module for a watchdog device that is missing, or may not reset the host. Pure
/// functions.</summary>
/// <remarks>Ubuntu and other distributions blacklist watchdog drivers, so neither udev nor modules-load.d loads them. A
/// blacklist does not apply to modprobe with a module's own name, so the daemon runs that at each start.</remarks>
internal static class WatchdogDriverRules
{
    /// <summary>The device that the first driver creates.</summary>
    public const string FirstDevice = "/dev/watchdog";

    // WDIOF_MAGICCLOSE
    private const int MagicClose = 0x100;

    // The PCI subsystem of QEMU's chipsets. Unlike the vendor in DMI, providers leave it alone.
    private const string QemuSubsystem = "sv00001AF4sd00001100";

    /// <summary>Returns the modules that may create a missing device. Those that may not reset come last.</summary>
    public static DriverChoice Choose(string device, WatchdogHost host)
    {
        if (device is not (FirstDevice or FirstDevice + "0"))
        {
            return new([], $"ha loads a driver only for {FirstDevice} or {FirstDevice}0");
        }

        var drivers = Available(host).Where(one => one != WatchdogDriver.Ipmi || device == FirstDevice)
            .OrderBy(one => DoubtAbout(one, host).Length > 0).ToList();
        return host.Obstacle.Length > 0 ? new([], host.Obstacle)
            : drivers.Count > 0 ? new(drivers.ConvertAll(one => one.Name))
            : new([], host.Unloaded.Contains(WatchdogDriver.Softdog.Name)
                ? "softdog is forbidden in modprobe.d or on the kernel's command line"
                : "the running kernel has no further watchdog driver to load, not even softdog");
    }

    /// <summary>Returns the modules that may create a second device that resets the host.</summary>
    public static IReadOnlyList<string> Substitutes(WatchdogHost host) => host.Obstacle.Length > 0 ? [] :
    [
        .. Available(host).Where(one => one != WatchdogDriver.Ipmi && DoubtAbout(one, host).Length == 0)
            .Select(one => one.Name),
    ];

    /// <summary>Returns why a driver's device may not reset this host, as a clause; empty if it should.</summary>
    /// <remarks>QEMU's machine types up to q35-7.2 strap the chipset so that its timer never resets
    /// (ICH9-LPC.noreboot). A guest sees neither that nor its machine type.</remarks>
    public static string DoubtAbout(WatchdogDriver driver, WatchdogHost host) =>
        driver == WatchdogDriver.Tco && host.Devices.Any(one => one.Contains(QemuSubsystem, StringComparison.Ordinal))
            ? "it is the chipset's timer (iTCO_wdt), which has no effect in many QEMU guests"
        : driver == WatchdogDriver.Amt ? "its driver, mei_wdt, only sends an event"
        : driver == WatchdogDriver.Ipmi && (host.IpmiAction.Length > 0 ? host.IpmiAction : OptionOf(driver, "action", host)) == "none"
            ? "ipmi_watchdog has the option action=none"
        : driver == WatchdogDriver.Softdog && OptionOf(driver, "soft_noboot", host) is not (null or "0")
            ? "softdog has the option soft_noboot" : "";

    /// <summary>Returns why a device with these options in sysfs may not reset the host; empty if it should.</summary>
    public static string DoubtAbout(int options, bool isNoWayOut) =>
        (options & MagicClose) == 0 && !isNoWayOut ? "its driver disarms it when the daemon crashes" : "";

    /// <summary>Says what the daemon does about a device when it starts on this host.</summary>
    public static string Describe(string device, DriverChoice choice) => choice switch
    {
        { Doubt: [_, ..] doubt, Modules: var all } => $"{device} may not reset this host, because {doubt}. " + (all.Count > 0
            ? $"At every start, ha loads another driver and relies on that. It tries {string.Join(", then ", all)}."
            : "No other driver can be loaded, so this node has no watchdog fencing."),
        { Modules: ["softdog"] } =>
            $"This host has no hardware watchdog that ha can use, so ha loads softdog for {device} at every start. softdog cannot reset a host whose kernel hangs.",
        { Modules: [_, ..] all } => $"On this host, ha loads a driver for {device} at every start. It tries {string.Join(", then ", all)}.",
        { Obstacle: "" } => $"This host has {device}. If that is missing after a boot, ha loads the host's driver, or else softdog.",
        _ => $"On this host, {device} does not exist and {choice.Obstacle}. Provide the device first, or ha cannot start.",
    };

    // The IPMI driver has no alias.
    private static IEnumerable<WatchdogDriver> Available(WatchdogHost host) => WatchdogDriver.Loadable.Where(driver =>
        host.Unloaded.Contains(driver.Name) && !IsForbidden(driver.Name, host)
        && (driver == WatchdogDriver.Softdog || (driver == WatchdogDriver.Ipmi ? host.HasBmc : Fits(driver, host))));

    private static bool Fits(WatchdogDriver driver, WatchdogHost host) => host.Aliases.Any(line =>
        line.Split(' ') is ["alias", var pattern, var name] && name == driver.Name
        && host.Devices.Any(one => FileSystemName.MatchesSimpleExpression(pattern, one, ignoreCase: false)));

    // modprobe passes the options of the kernel's command line last, so they win.
    private static string? OptionOf(WatchdogDriver driver, string option, WatchdogHost host) => host.ModprobeLines
        .SelectMany(line => WordsOf(line) is ["options", var name, .. var words]
            ? words.Select(word => $"{name}.{word}") : [])
        .Concat(WordsOf(host.CommandLine)).Select(word => word.Split('=', 2))
        .LastOrDefault(pair => pair.Length == 2 && pair[0].Replace('-', '_') == $"{driver.Name}.{option}")?[1];

    // Unlike a blacklist line, these also keep modprobe from loading a module by its name. Source: modprobe.d(5).
    private static bool IsForbidden(string module, WatchdogHost host) =>
        host.ModprobeLines.Any(line => WordsOf(line) is ["install", var name, var command]
            && name.Replace('-', '_') == module && Path.GetFileName(command) is "true" or "false")
        || WordsOf(host.CommandLine).Any(word => word.Split('=', 2) is ["module_blacklist", var names]
            && names.Split(',').Contains(module));

    private static string[] WordsOf(string line) => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
}
