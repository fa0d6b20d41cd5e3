using System.Globalization;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>A control group of the kernel: a folder that knows its processes, whatever they called (setsid) and whoever
/// their parent is now. Source: the kernel's documentation of control groups, version 2.</summary>
internal static class ControlGroup
{
    /// <summary>What was killed ends in this time, or hangs in the kernel.</summary>
    public static readonly TimeSpan KillLimit = TimeSpan.FromSeconds(2);

    private const int KillBit = 8;

    // Where the groups are, and which of them that folder is; empty where there are none.
    private static readonly (string Folder, string Root) s_mount = FindMount();

    /// <summary>The folder of the group that a process is in; empty where that is not known.</summary>
    /// <param name="process">Its number, or self.</param>
    public static string Of(string process)
    {
        const string prefix = "0::";
        var path = Lines($"/proc/{process}/cgroup")
            .FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
        // Outside of what this host sees, or gone.
        return s_mount.Folder.Length == 0 || path is null || path.Contains("/..", StringComparison.Ordinal)
            || path.EndsWith(" (deleted)", StringComparison.Ordinal)
            || !path.StartsWith(s_mount.Root, StringComparison.Ordinal)
            ? ""
            : (s_mount.Folder + path[s_mount.Root.Length..]).TrimEnd('/');
    }

    /// <summary>Makes a group where there is none.</summary>
    /// <returns>False where this program may not.</returns>
    public static bool TryMake(string folder)
    {
        try
        {
            return Directory.Exists(folder) || Directory.CreateDirectory(folder).Exists;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Takes a group away, and those in it. One with processes stays.</summary>
    public static void Remove(string folder)
    {
        try
        {
            foreach (var inner in Inner(folder))
            {
                Remove(inner);
            }

            if (Directory.Exists(folder))
            {
                // Its files are the kernel's, and no reason to keep it.
                Directory.Delete(folder);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It went by itself, or somebody came.
        }
    }

    /// <summary>Puts a process into it, and what that has started by now.</summary>
    /// <returns>False where the group is gone, or the process.</returns>
    public static bool TryEnter(string folder, int process)
    {
        if (!KernelFile.TryWrite(Path.Combine(folder, "cgroup.procs"), process.ToString(CultureInfo.InvariantCulture)))
        {
            return false;
        }

        // Whoever is in it now starts others in it; what was started before the move is still outside.
        foreach (var child in Lines($"/proc/{process}/task/{process}/children").SelectMany(line => line.Split(' ')))
        {
            if (int.TryParse(child, CultureInfo.InvariantCulture, out var number) && Of(child) != folder)
            {
                TryEnter(folder, number);
            }
        }

        return true;
    }

    /// <summary>True while a process is in it or in a group in it. A dead one that nobody has collected is none.
    /// </summary>
    public static bool IsPopulated(string folder) =>
        Lines(Path.Combine(folder, "cgroup.events")).Contains("populated 1", StringComparer.Ordinal);

    /// <summary>Its processes, and those of the groups in it.</summary>
    public static IReadOnlyList<GroupProcess> Processes(string folder)
    {
        var all = new List<GroupProcess>();
        Collect(folder, all);
        return all;
    }

    /// <summary>Ends everything in it at once, also what starts others meanwhile.</summary>
    public static void Kill(string folder)
    {
        if (KernelFile.TryWrite(Path.Combine(folder, "cgroup.kill"), "1"))
        {
            return;
        }

        // A kernel before 5.14 ends them one by one.
        foreach (var process in Processes(folder))
        {
            _ = NativeProcess.SendSignal(process.Id, NativeProcess.Kill);
        }
    }

    /// <summary>Those that were killed and do not end: they hang in the kernel, and hold what they hold. Waits for
    /// those that are about to end, up to <see cref="KillLimit"/>.</summary>
    public static IReadOnlyList<GroupProcess> Unending(string folder)
    {
        var start = TimeProvider.System.GetTimestamp();
        for (var calmLooks = 0; ;)
        {
            var all = Processes(folder);
            var killed = all.Where(process =>
                process.IsExiting || Lines($"/proc/{process.Id}/status").Any(IsKillPending)).ToList();
            // Between the two a process is neither, for a moment.
            calmLooks = killed.Count > 0 ? 0 : calmLooks + 1;
            if (all.Count == 0 || calmLooks == 2 || TimeProvider.System.GetElapsedTime(start) >= KillLimit)
            {
                return killed;
            }

            // The kernel does not tell when a process that is not our child is gone for good.
            Rest(1);
        }
    }

    /// <summary>Sets a limit; null for none.</summary>
    /// <returns>False where there is no controller that could hold it.</returns>
    public static bool TryLimit(string folder, string file, long? limit) =>
        limit is not { } number
        || KernelFile.TryWrite(Path.Combine(folder, file), number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The groups in it.</summary>
    public static IEnumerable<string> Inner(string folder) =>
        Directory.Exists(folder) ? Directory.EnumerateDirectories(folder) : [];

    /// <summary>The lines of a file of the kernel; none where it is gone.</summary>
    public static IReadOnlyList<string> Lines(string path) =>
        KernelFile.Read(path).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    // SigPnd and ShdPnd are the signals that were sent and have not come yet.
    private static bool IsKillPending(string line) =>
        line.Split(":\t", 2) is ["SigPnd" or "ShdPnd", var bits]
        && ulong.TryParse(bits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var signals)
        && (signals >> KillBit & 1) == 1;

    /// <summary>Has this thread wait.</summary>
    public static unsafe void Rest(int lengthMs) => _ = NativeProcess.Poll(null, 0, lengthMs);

    private static void Collect(string folder, List<GroupProcess> all)
    {
        foreach (var line in Lines(Path.Combine(folder, "cgroup.procs")))
        {
            if (int.TryParse(line, CultureInfo.InvariantCulture, out var id) && GroupProcess.Find(id) is { } process)
            {
                all.Add(process);
            }
        }

        foreach (var inner in Inner(folder))
        {
            Collect(inner, all);
        }
    }

    // Fields of a line: number, parent, device, root, folder, options..., -, kind, ... Source: proc_pid_mountinfo(5).
    private static (string Folder, string Root) FindMount()
    {
        // The last one lies over those before it, which a container may still have from its host.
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
