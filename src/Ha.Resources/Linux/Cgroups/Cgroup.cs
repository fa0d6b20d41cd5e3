using System.Globalization;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Operations on cgroups, each identified by its directory. A cgroup tracks its processes even if they call
/// setsid or are reparented. Source: the kernel's cgroup v2 documentation.</summary>
internal static class Cgroup
{
    /// <summary>A process that still exists this long after SIGKILL is considered stuck in the kernel.</summary>
    public static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(2);

    private const int KillBit = 8;

    // The mount point of the cgroup v2 hierarchy and the cgroup that is mounted there. Both are empty if there is no
    // such mount.
    private static readonly (string Folder, string Root) s_mount = FindMount();

    /// <summary>Returns the directory of a process's cgroup, or empty if it cannot be determined.</summary>
    /// <param name="process">A PID, or "self".</param>
    public static string DirectoryOf(string process)
    {
        const string prefix = "0::";
        var path = Lines($"/proc/{process}/cgroup")
            .FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
        // Return empty for a cgroup that is outside this cgroup namespace or has been deleted.
        return s_mount.Folder.Length == 0 || path is null || path.Contains("/..", StringComparison.Ordinal)
            || path.EndsWith(" (deleted)", StringComparison.Ordinal)
            || !path.StartsWith(s_mount.Root, StringComparison.Ordinal)
            ? ""
            : (s_mount.Folder + path[s_mount.Root.Length..]).TrimEnd('/');
    }

    /// <summary>Creates a cgroup if it does not exist.</summary>
    /// <returns>False if the daemon cannot create it.</returns>
    public static bool TryCreate(string directory)
    {
        try
        {
            return Directory.Exists(directory) || Directory.CreateDirectory(directory).Exists;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Removes a cgroup and its descendants. A cgroup that still has processes is left in place.</summary>
    public static void Remove(string directory)
    {
        try
        {
            foreach (var inner in Children(directory))
            {
                Remove(inner);
            }

            if (Directory.Exists(directory))
            {
                // The interface files in a cgroup directory do not prevent rmdir.
                Directory.Delete(directory);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The cgroup has already been removed, or still contains a process.
        }
    }

    /// <summary>Moves a process, and the descendants that it has already forked, into a cgroup.</summary>
    /// <returns>False if the cgroup or the process no longer exists.</returns>
    public static bool TryAttach(string directory, int process)
    {
        if (!KernelFile.TryWrite(Path.Combine(directory, "cgroup.procs"), process.ToString(CultureInfo.InvariantCulture)))
        {
            return false;
        }

        // Children forked after the move inherit the cgroup, but those forked before it must be moved separately.
        foreach (var child in Lines($"/proc/{process}/task/{process}/children").SelectMany(line => line.Split(' ')))
        {
            if (int.TryParse(child, CultureInfo.InvariantCulture, out var number) && DirectoryOf(child) != directory)
            {
                TryAttach(directory, number);
            }
        }

        return true;
    }

    /// <summary>Moves the processes of a cgroup to its parent. Those in its descendants stay.</summary>
    public static void MoveUp(string directory)
    {
        foreach (var line in Lines(Path.Combine(directory, "cgroup.procs")))
        {
            _ = KernelFile.TryWrite(Path.Combine(Path.GetDirectoryName(directory)!, "cgroup.procs"), line);
        }
    }

    /// <summary>True if the cgroup or one of its descendants contains a process. Zombies do not count.</summary>
    public static bool IsPopulated(string directory) =>
        Lines(Path.Combine(directory, "cgroup.events")).Contains("populated 1", StringComparer.Ordinal);

    /// <summary>True if the cgroup exists, and neither it nor one of its descendants contains a process.</summary>
    public static bool IsEmpty(string directory) =>
        Lines(Path.Combine(directory, "cgroup.events")).Contains("populated 0", StringComparer.Ordinal);

    /// <summary>Returns the processes in the cgroup and its descendants.</summary>
    public static IReadOnlyList<ProcessStat> Processes(string directory)
    {
        var all = new List<ProcessStat>();
        Collect(directory, all);
        return all;
    }

    /// <summary>Kills all processes in the cgroup at once, including any that are being forked.</summary>
    public static void Kill(string directory)
    {
        if (KernelFile.TryWrite(Path.Combine(directory, "cgroup.kill"), "1"))
        {
            return;
        }

        // Kernels before 5.14 have no cgroup.kill, so signal the processes one by one.
        foreach (var process in Processes(directory))
        {
            _ = Libc.kill(process.Id, NativeProcess.Kill);
        }
    }

    /// <summary>Returns the processes that were killed but are stuck in the kernel, still holding their resources.
    /// Waits up to <see cref="KillLimit"/> for dying processes to exit.</summary>
    public static IReadOnlyList<ProcessStat> Unkillable(string directory)
    {
        var start = TimeProvider.System.GetTimestamp();
        for (var cleanScans = 0; ;)
        {
            var all = Processes(directory);
            var killed = all.Where(process =>
                process.IsExiting || Lines($"/proc/{process.Id}/status").Any(IsKillPending)).ToList();
            // Require two clean scans in a row, because a killed process briefly has neither SIGKILL pending nor the
            // exiting flag.
            cleanScans = killed.Count > 0 ? 0 : cleanScans + 1;
            if (all.Count == 0 || cleanScans == 2 || TimeProvider.System.GetElapsedTime(start) >= KillLimit)
            {
                return killed;
            }

            // Poll, because the kernel sends no notification when a process that is not the daemon's child has fully
            // exited.
            Sleep(1);
        }
    }

    /// <summary>Writes a limit to a cgroup interface file. Does nothing if the limit is null.</summary>
    /// <returns>False if the required controller is not available.</returns>
    public static bool TryLimit(string directory, string file, long? limit) =>
        limit is not { } number
        || KernelFile.TryWrite(Path.Combine(directory, file), number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the directories of the child cgroups.</summary>
    public static IEnumerable<string> Children(string directory) =>
        Directory.Exists(directory) ? Directory.EnumerateDirectories(directory) : [];

    /// <summary>Returns the lines of a kernel file, or none if the file does not exist.</summary>
    public static IReadOnlyList<string> Lines(string path) =>
        KernelFile.Read(path).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    // SigPnd and ShdPnd in /proc/PID/status are the masks of pending signals for the thread and for the process.
    private static bool IsKillPending(string line) =>
        line.Split(":\t", 2) is ["SigPnd" or "ShdPnd", var bits]
        && ulong.TryParse(bits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var signals)
        && (signals >> KillBit & 1) == 1;

    /// <summary>Blocks the calling thread for the given time.</summary>
    public static unsafe void Sleep(int lengthMs) => _ = Libc.poll(null, 0, lengthMs);

    private static void Collect(string directory, List<ProcessStat> all)
    {
        foreach (var line in Lines(Path.Combine(directory, "cgroup.procs")))
        {
            if (int.TryParse(line, CultureInfo.InvariantCulture, out var id) && ProcessStat.Find(id) is { } process)
            {
                all.Add(process);
            }
        }

        foreach (var inner in Children(directory))
        {
            Collect(inner, all);
        }
    }

    // The fields of a mountinfo line are: ID, parent ID, device, root, mount point, options..., "-", file system type,
    // ... Source: proc_pid_mountinfo(5).
    private static (string Folder, string Root) FindMount()
    {
        // Use the last cgroup2 mount, because it hides earlier ones that a container may have inherited from its host.
        foreach (var line in Lines("/proc/self/mountinfo").Reverse())
        {
            if (line.Contains(" - cgroup2 ", StringComparison.Ordinal)
                && line.Split(' ') is [_, _, _, var root, var folder, ..]
                && !root.StartsWith("/..", StringComparison.Ordinal) && File.Exists(Path.Combine(folder, "cgroup.procs")))
            {
                return (folder, root == "/" ? "" : root);
            }
        }

        return ("", "");
    }
}
