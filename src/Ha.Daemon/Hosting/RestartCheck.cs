using Ha.Api;
using Ha.Daemon.Settings;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Checks before a restart that the next daemon can start. A daemon that left its resources running and had no
/// successor would get its host fenced.</summary>
internal static class RestartCheck
{
    /// <summary>Returns why a new daemon could not join the cluster, or null if no reason is found.</summary>
    /// <param name="nodeFile">The path of node.conf, which need not exist.</param>
    /// <param name="running">The settings of the running daemon; null if it has never had quorum.</param>
    /// <param name="givenName">The node name from the command line, if there is one.</param>
    public static string? Obstacle(string nodeFile, NodeSettings? running, string? givenName = null)
    {
        var (bytes, unreadable) = ClusterFileInput.ReadBytes(nodeFile);
        var (settings, diagnostics) = bytes is null
            ? (NodeName.Resolve(new NodeSettings()), [])
            : NodeFile.Read(Path.GetFileName(nodeFile), bytes, new NodeSettings());
        return bytes is null && File.Exists(nodeFile) ? unreadable
            : settings is null ? $"{nodeFile} has an error ({diagnostics.First(one => one.Severity == Hocon.Severity.Error)})"
            : settings.Watchdog is { } device && !File.Exists(device) ? $"the watchdog device {device} does not exist"
            : running is { Watchdog: null } && settings.Watchdog is { } added && IsInUse(added)
                ? $"another program is using the watchdog device {added}"
            : running is not null && (givenName ?? settings.Name) != running.Name
                ? $"the node name would change from {running.Name} to {settings.Name} (to keep it, set 'name = {running.Name}' in {nodeFile})"
            : settings.IsEmbedded && (running is { IsEmbedded: true } || File.Exists(settings.NodesFile))
                ? ObstacleOfEngine(settings)
            : null;
    }

    /// <summary>Returns true if the next daemon would not feed the watchdog that this one has opened.</summary>
    public static bool DropsWatchdog(string nodeFile, NodeSettings running) => running.Watchdog is not null
        && (ClusterFileInput.ReadBytes(nodeFile) is not ({ } bytes, _)
            || NodeFile.Read(Path.GetFileName(nodeFile), bytes, new NodeSettings()).Settings?.Watchdog
                != running.Watchdog);

    private static string? ObstacleOfEngine(NodeSettings settings)
    {
        var files = EngineFiles.Of(settings);
        using var key = files.ReadKey(out var keyError);
        return files.ReadNodes(out var error) is null ? error : key is null ? keyError : null;
    }

    // Opening the device would arm it.
    private static bool IsInUse(string device)
    {
        var name = Path.GetFileName(device) is var own and not "watchdog" ? own : "watchdog0";
        return KernelFile.Read($"/sys/class/watchdog/{name}/state").Trim() == "active";
    }
}
