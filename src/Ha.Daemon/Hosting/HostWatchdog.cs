using Ha.Actors.Fencing;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Resources.Watchdog;

namespace Ha.Daemon.Hosting;

/// <summary>Opens and validates the watchdog device of a real (not simulated) host.</summary>
internal static class HostWatchdog
{
    /// <summary>Returns warnings if the configuration relies on watchdog fencing, but this host has no watchdog or
    /// cannot reset itself within fencing-watchdog-timeout.</summary>
    /// <param name="configuration">The cluster configuration.</param>
    /// <param name="defaults">The settings to use if there is no node.conf.</param>
    public static IReadOnlyList<Diagnostic> Check(Configuration configuration, NodeSettings defaults)
    {
        var diagnostics = new DiagnosticList();
        var settings = RegularFile.Read(NodeFile.DefaultPath, HoconDocument.MaxBytes, out var file).Length == 0
            ? NodeFile.Read(NodeFile.DefaultPath, file!.Bytes, defaults).Settings : defaults;
        if (settings is null || !WatchdogPromise.IsUsable(configuration)
            || !Witnesses.OtherNodes(configuration).Any(node => node.Name == settings.Name))
        {
            return diagnostics.Items;
        }

        var option = OptionKeys.FencingWatchdogTimeout.Find(configuration)!.Value;
        var at = new Position(option.Origin.File ?? "", option.Origin.Line, option.Origin.Column);
        if (settings.Watchdog is null)
        {
            diagnostics.Warning(
                "HA2147", at, $"{settings.Name} has no watchdog set in {NodeFile.DefaultPath}, so {option.Name} has no effect for this node",
                "set 'watchdog = /dev/watchdog' in node.conf, or configure a fence device for this node");
        }
        else if (WatchdogDrivers.OfHost.ChoiceFor(settings.Watchdog) is { Doubt: [_, ..] doubt, Modules: [] })
        {
            diagnostics.Warning(
                "HA2148", at, $"the watchdog of {settings.Name} cannot be used for fencing. {settings.Watchdog} may not reset this host, because {doubt}",
                "add another watchdog or let ha load softdog, and run 'systemctl restart ha'");
        }
        else if (WatchdogPromise.Desired(
            Cib.Empty with { Configuration = configuration }, settings.WatchdogTimeout, out var why) is null)
        {
            diagnostics.Warning(
                "HA2148", at, $"the watchdog of {settings.Name} cannot be used for fencing: {why}",
                $"raise {option.Name}, or lower watchdog-timeout in {NodeFile.DefaultPath}");
        }

        return diagnostics.Items;
    }

    /// <summary>Returns an error if the configured watchdog device keeps the daemon from starting. The device is not
    /// opened, because that would arm it.</summary>
    public static IReadOnlyList<Diagnostic> CheckDevice(NodeSettings? settings, string file, WatchdogDrivers drivers)
    {
        Diagnostic Error(string code, string text, string advice) =>
            new(Severity.Error, code, new Position(Path.GetFileName(file), 1, 1), $"{text}, so ha cannot start", advice);
        return settings?.Watchdog switch
        {
            { } device when drivers.ChoiceFor(device) is { Obstacle: [_, ..] why } =>
                [Error("HA3104", $"the watchdog device {device} does not exist and {why}", "provide the device at every boot, or correct the 'watchdog' setting in node.conf")],
            { } device when drivers.OtherUserOf(device) is { } user =>
                [Error("HA3105", $"the watchdog device {device} is in use by {user}", "free the device, or set 'watchdog' in node.conf to another one")],
            _ => [],
        };
    }

    /// <summary>Says which device the daemon relies on or loads. It is empty if the daemon has none, or cannot
    /// start.</summary>
    public static string Describe(NodeSettings? settings, WatchdogDrivers drivers) =>
        settings?.Watchdog is not { } device ? "" : drivers.ChoiceFor(device) switch
        {
            { Obstacle: [_, ..] } => "",
            { Modules: [_, ..] } choice => WatchdogDriverRules.Describe(device, choice),
            _ => drivers.DevicesFor(device).Describe(settings.WatchdogTimeout),
        };

    /// <summary>Loads a driver if the device in node.conf is missing, so that a restart can keep the resources
    /// running.</summary>
    public static Task LoadDriver(string nodeFile, WatchdogDrivers drivers, Action<string> log) =>
        RegularFile.Read(nodeFile, HoconDocument.MaxBytes, out var file).Length == 0
            ? drivers.Load(NodeFile.Read(nodeFile, file!.Bytes, new NodeSettings()).Settings?.Watchdog, log)
            : Task.CompletedTask;

    /// <summary>Opens the watchdog configured in node.conf. Returns null if none is configured.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="boot">The ID of the current boot.</param>
    /// <param name="runsSomething">Returns true if any cluster resource may be active on this node.</param>
    /// <param name="log">Receives a line that says which device resets the host, and when.</param>
    /// <exception cref="IOException">The device does not exist or is in use by another process.</exception>
    /// <exception cref="UnauthorizedAccessException">The daemon lacks permission to open the device.</exception>
    public static NodeWatchdog? Of(
        NodeSettings settings, string boot, Func<Cib, bool> runsSomething, Action<string> log)
    {
        if (settings.Watchdog is not { } device)
        {
            return null;
        }

        var (choice, timeout) = (WatchdogDrivers.OfHost.DevicesFor(device), settings.WatchdogTimeout);
        var record = new WatchdogRecordFile(
            settings.WatchdogRecord, boot, choice.Relied.Driver.WorstCase(timeout) - timeout);
        var watchdog = NodeWatchdog.Open(OpenAll, choice.Relied, timeout, record, runsSomething);
        log(choice.Describe(watchdog.Feeder.Timeout));
        return watchdog;

        IWatchdog OpenAll()
        {
            var mayDisarm = record.Read() is null;
            return choice.Substitute is not { Path: var second } ? Open(device, timeout, mayDisarm) : WatchdogPair.Open(
                () => Open(second, timeout, mayDisarm), () => Open(device, timeout, mayDisarm), mayDisarm);
        }
    }

    private static WatchdogDevice Open(string device, TimeSpan timeout, bool mayDisarm)
    {
        try
        {
            return WatchdogDevice.Open(device, timeout, mayDisarm);
        }
        catch (IOException e)
        {
            const int deviceBusy = 16; // EBUSY; .NET reports the errno as the HResult.
            throw new IOException(
                e is FileNotFoundException or DirectoryNotFoundException
                    ? $"The watchdog device {device} does not exist. Run 'ha check --node' for the reason. Provide the device at every boot, or correct the 'watchdog' setting in node.conf."
                    : e.HResult == deviceBusy
                        ? $"The watchdog device {device} is in use by another process, such as sbd, watchdog or systemd (RuntimeWatchdogSec). Free the device, or set 'watchdog' in node.conf to another one."
                    : $"{e.Message.TrimEnd('.')}. Correct the 'watchdog' or 'watchdog-timeout' setting in node.conf.",
                e);
        }
    }
}
