using Ha.Cli;
using Ha.Node.Settings;

namespace Ha.Node.Hosting;

/// <summary>Checks before a restart that the next daemon can start. A daemon that left its resources running and had no
/// successor would get its host fenced.</summary>
internal static class RestartCheck
{
    /// <summary>Returns why a new daemon could not join the cluster, or null if no reason is found.</summary>
    /// <param name="nodeFile">The path of node.conf, which need not exist.</param>
    public static string? Obstacle(string nodeFile)
    {
        var (bytes, unreadable) = ClusterFileInput.ReadBytes(nodeFile);
        var (settings, diagnostics) = bytes is null
            ? (new NodeSettings(), []) : NodeFile.Read(Path.GetFileName(nodeFile), bytes, new NodeSettings());
        return bytes is null && File.Exists(nodeFile) ? unreadable
            : settings is null ? $"{nodeFile} has an error ({diagnostics.First(one => one.Severity == Hocon.Severity.Error)})"
            : settings.Watchdog is { } device && !File.Exists(device) ? $"the watchdog device {device} does not exist"
            : settings.IsEmbedded && File.Exists(settings.NodesFile) ? ObstacleOfEngine(settings)
            : null;
    }

    private static string? ObstacleOfEngine(NodeSettings settings)
    {
        var files = EngineFiles.Of(settings);
        using var key = files.ReadKey(out var keyError);
        return files.ReadNodes(out var error) is null ? error : key is null ? keyError : null;
    }
}
