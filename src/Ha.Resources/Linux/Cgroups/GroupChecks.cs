using System.Globalization;
using System.Text;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>What follows from the processes of a resource: pure.</summary>
internal static class GroupChecks
{
    /// <summary>More of them say nothing new: a resource whose last process ends is noticed by its group.</summary>
    private const int MostWatched = 32;

    // What systemd takes for the name of a unit, with its ending.
    private const int MostNameLength = 255;

    /// <summary>Those whose parent is not among them: a service lives in them, and the others come and go. The oldest
    /// first.</summary>
    public static IReadOnlyList<GroupProcess> Main(IReadOnlyCollection<GroupProcess> all)
    {
        var known = all.Select(process => process.Id).ToHashSet();
        return
        [
            .. all.Where(process => !known.Contains(process.Parent))
                .OrderBy(process => process.StartedAt).ThenBy(process => process.Id).Take(MostWatched),
        ];
    }

    /// <summary>True for what may leave something running, which must not begin outside of its group.</summary>
    public static bool MayLeaveSomething(string action) =>
        action is not ("monitor" or "status" or "stop" or "demote" or "notify" or "validate-all" or "meta-data");

    /// <summary>True when an agent's answer means that its resource runs here.</summary>
    public static bool Runs(string action, int exitCode) =>
        exitCode is 0 or 8 or 9 or 190 or 191 && action is not ("stop" or "notify" or "validate-all" or "meta-data");

    /// <summary>True where a monitor has found a service dead that was to run: the cluster has it stopped before
    /// anything else, and looks then at what is left of it.</summary>
    public static bool IsStoppedNext(string action, TimeSpan interval, int exitCode) =>
        (action, exitCode) is ("monitor", 7) && interval > TimeSpan.Zero;

    /// <summary>The unit that a resource's processes are in: ha-NAME.scope, where other characters than systemd takes
    /// are written as systemd-escape writes them.</summary>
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
        name.Length = Math.Min(name.Length, MostNameLength - ending.Length);
        return name.Append(ending).ToString();
    }

    /// <summary>What hangs in the kernel, in words.</summary>
    public static string Show(IEnumerable<GroupProcess> processes) =>
        string.Join(", ", processes.Select(process => $"{process.Id} ({process.Name})"));
}
