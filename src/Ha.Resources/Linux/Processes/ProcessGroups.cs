using System.Globalization;

namespace Ha.Resources.Linux.Processes;

/// <summary>Finds the process groups of a program that has no cgroup. timeout(1) and shells with job control create
/// new groups, which must be signaled separately.</summary>
internal static class ProcessGroups
{
    private const int MaxProcesses = 4096;

    /// <summary>Returns the group that a process leads, and those that its descendants lead. A daemon, which has left
    /// the session, is omitted.</summary>
    public static List<int> Under(int leader)
    {
        var (found, session) = (new List<int> { leader }, Libc.getsid(leader));
        for (var next = 0; next < found.Count && found.Count < MaxProcesses; next++)
        {
            found.AddRange(KernelFile.Read($"/proc/{found[next]}/task/{found[next]}/children")
                .Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .Select(child => int.Parse(child, CultureInfo.InvariantCulture))
                .Where(child => Libc.getsid(child) == session));
        }

        return found.FindAll(pid => pid == leader || Libc.getpgid(pid) == pid);
    }
}
