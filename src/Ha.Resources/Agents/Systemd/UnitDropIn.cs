namespace Ha.Resources.Agents.Systemd;

/// <summary>The systemd drop-in that the cluster adds to a unit while running it. The drop-in disables systemd's
/// automatic restarts. It also makes systemd stop the unit after the daemon at host shutdown, so that the daemon can
/// move or stop the unit first. The file is under /run, so a reboot removes it.</summary>
internal static class UnitDropIn
{
    /// <summary>The name of the daemon's own unit.</summary>
    public const string OwnUnit = "ha.service";

    /// <summary>The target through which the cluster's units are ordered before <see cref="OwnUnit"/>.</summary>
    public const string ResourcesTarget = "ha-resources.target";

    public const string FileName = "50-ha-cluster.conf";

    /// <summary>Returns the path of a unit's drop-in file.</summary>
    public static string PathOf(string runDirectory, string unit) =>
        Path.Combine(runDirectory, "systemd/system", unit + ".d", FileName);

    /// <summary>True if the path is that of such a drop-in.</summary>
    public static bool IsOwn(string path) => Path.GetFileName(path) == FileName;

    /// <summary>Returns the contents of a unit's drop-in file.</summary>
    public static string TextOf(string unit) =>
        $"# ha writes this file while the cluster runs this unit, and removes it afterward.\n[Unit]\nBefore={ResourcesTarget}\n"
        + (unit.EndsWith(".service", StringComparison.Ordinal) ? "[Service]\nRestart=no\n" : "");

    /// <summary>Writes the drop-in unless it already exists with the right contents.</summary>
    /// <returns>A warning if it could not be written, otherwise empty.</returns>
    public static string Write(string runDirectory, string unit)
    {
        var path = PathOf(runDirectory, unit);
        try
        {
            if (!File.Exists(path) || File.ReadAllText(path) != TextOf(unit))
            {
                Directory.CreateDirectory(Path.GetDirectoryName(path)!);
                File.WriteAllText(path, TextOf(unit));
            }

            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"the start succeeded, but systemd may restart or stop {unit} outside the cluster's control, because ha cannot write the drop-in {path}: {SafeText.Of(e.Message)}";
        }
    }

    /// <summary>Deletes the drop-ins of all units.</summary>
    public static void RemoveAll(string runDirectory) =>
        Array.ForEach(
            Directory.GetDirectories(Path.Combine(runDirectory, "systemd/system"), "*.d"),
            directory => Remove(runDirectory, Path.GetFileNameWithoutExtension(directory)));

    /// <summary>Deletes the drop-in. Its settings stay in effect until systemd reloads the unit.</summary>
    public static void Remove(string runDirectory, string unit)
    {
        var path = PathOf(runDirectory, unit);
        try
        {
            File.Delete(path);
            var directory = Path.GetDirectoryName(path)!;
            if (Directory.Exists(directory) && !Directory.EnumerateFileSystemEntries(directory).Any())
            {
                Directory.Delete(directory);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A leftover drop-in is harmless for a stopped unit, and the next start needs the same file anyway.
        }
    }
}
