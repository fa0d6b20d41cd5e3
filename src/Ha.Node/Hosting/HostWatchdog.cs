using Ha.Actors.Fencing;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Node.Settings;
using Ha.Resources.Watchdog;

namespace Ha.Node.Hosting;

/// <summary>The watchdog of a real host.</summary>
internal static class HostWatchdog
{
    /// <summary>Why the cluster could not count on this host's watchdog, though its file asks for it.</summary>
    /// <param name="configuration">The cluster file.</param>
    /// <param name="defaults">Settings of a host without a node.conf.</param>
    public static IReadOnlyList<Diagnostic> Missing(Configuration configuration, NodeSettings defaults)
    {
        var diagnostics = new DiagnosticList();
        var settings = RegularFile.Read(NodeFile.DefaultPath, HoconDocument.MaxBytes, out var file).Length == 0
            ? NodeFile.Read(NodeFile.DefaultPath, file!.Bytes, defaults).Settings : defaults;
        if (settings is null || !WatchdogPromise.Counts(configuration)
            || !configuration.Nodes.Any(node => node.Name == settings.Name))
        {
            return diagnostics.Items;
        }

        var option = configuration.Properties.SelectMany(set => set.Values).First(pair =>
            pair.Name == WatchdogPromise.Option);
        var at = new Position(option.Origin.File ?? "", option.Origin.Line, option.Origin.Column);
        if (settings.Watchdog is null)
        {
            diagnostics.Warning(
                "HA2147", at, $"{settings.Name} has no watchdog in {NodeFile.DefaultPath}: when it is lost, {option.Name} frees nothing of it",
                "write watchdog = /dev/watchdog there, or take a fencing device that reaches it");
        }
        else if (WatchdogPromise.Wanted(
            Cib.Empty with { Configuration = configuration }, settings.WatchdogTimeout, out var why) is null)
        {
            diagnostics.Warning(
                "HA2148", at, $"{settings.Name} cannot promise to be off in time: {why}",
                $"raise {option.Name}, or lower watchdog-timeout in {NodeFile.DefaultPath}");
        }

        return diagnostics.Items;
    }

    /// <summary>The one that node.conf names; null for none.</summary>
    /// <param name="settings">Of the node.</param>
    /// <param name="boot">Names this boot.</param>
    /// <param name="runsSomething">Whether something of the cluster's may run here.</param>
    /// <exception cref="IOException">There is none, or somebody else has it.</exception>
    /// <exception cref="UnauthorizedAccessException">The program may not.</exception>
    public static NodeWatchdog? Of(NodeSettings settings, string boot, Func<Cib, bool> runsSomething)
    {
        if (settings.Watchdog is not { } device)
        {
            return null;
        }

        return NodeWatchdog.Open(
            () => WatchdogDevice.Open(device, settings.WatchdogTimeout) is var open ? (open, open.Timeout) : default,
            settings.WatchdogTimeout, new WatchdogRecordFile(settings.WatchdogRecord, boot), runsSomething);
    }
}
