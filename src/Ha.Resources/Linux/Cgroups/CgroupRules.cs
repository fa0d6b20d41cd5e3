using System.Globalization;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>Pure helper functions for resource cgroups: which processes to watch, how to interpret agent results, and
/// how to name scopes.</summary>
internal static class CgroupRules
{
    /// <summary>The maximum number of processes watched per resource. More are unnecessary, because the cgroup itself
    /// reports when its last process exits.</summary>
    private const int MaxWatched = 32;

    // systemd's maximum length of a unit name, including its suffix.
    private const int MaxNameLength = 255;

    /// <summary>Returns a service's main processes, oldest first: those whose parent is not in the given set. The
    /// others are workers that may exit at any time.</summary>
    public static IReadOnlyList<ProcessStat> MainProcessesOf(IReadOnlyCollection<ProcessStat> all)
    {
        var known = all.Select(process => process.Id).ToHashSet();
        return
        [
            .. all.Where(process => !known.Contains(process.Parent))
                .OrderBy(process => process.StartedAt).ThenBy(process => process.Id).Take(MaxWatched),
        ];
    }

    /// <summary>True if the action may leave a process running, so that the agent must be in its cgroup before it
    /// starts.</summary>
    public static bool MayLeaveProcesses(string action) =>
        action is not (OperationName.Monitor or "status" or OperationName.Stop or OperationName.Demote or OperationName.Notify or "validate-all" or "meta-data");

    /// <summary>True if an agent's exit code for this action means that the resource is running on this node.</summary>
    public static bool MeansRunning(string action, int exitCode) =>
        exitCode is 0 or 8 or 9 or 190 or 191 && action is not (OperationName.Stop or OperationName.Notify or "validate-all" or "meta-data");

    /// <summary>True if a recurring monitor found the resource not running. The cluster then stops the resource first,
    /// and leftover processes are checked after that stop.</summary>
    public static bool IsFollowedByStop(string action, TimeSpan interval, int exitCode) =>
        (action, exitCode) is ("monitor", 7) && interval > TimeSpan.Zero;

    /// <summary>Returns the name of a resource's scope unit, ha-NAME.scope. Characters that systemd does not allow are
    /// escaped as by systemd-escape.</summary>
    public static string ScopeOf(string resource)
    {
        var name = new StringBuilder("ha-");
        foreach (var letter in Encoding.UTF8.GetBytes(resource))
        {
            if (char.IsAsciiLetterOrDigit((char)letter) || (char)letter is ':' or '_' or '.' or '-')
            {
                name.Append((char)letter);
            }
            else
            {
                name.Append(CultureInfo.InvariantCulture, $"\\x{letter:x2}");
            }
        }

        const string ending = ".scope";
        name.Length = Math.Min(name.Length, MaxNameLength - ending.Length);
        return name.Append(ending).ToString();
    }

    /// <summary>Formats processes as a list of PIDs and names for an error message.</summary>
    public static string Show(IEnumerable<ProcessStat> processes) =>
        string.Join(", ", processes.Select(process => $"{process.Id} ({process.Name})"));
}
