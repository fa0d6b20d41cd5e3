using System.Globalization;
using Ha.Resources.Agents;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>A process, as read from /proc/PID/stat.</summary>
/// <param name="Id">The PID.</param>
/// <param name="Parent">The parent's PID.</param>
/// <param name="Name">The command name, sanitized for printing.</param>
/// <param name="StartedAt">The start time in ticks since boot, which distinguishes processes that reuse a PID.</param>
/// <param name="Pages">The resident set size in pages, including shared pages.</param>
internal sealed record ProcessStat(int Id, int Parent, string Name, long StartedAt, long Pages)
{
    // PF_EXITING, the bit in the flags field of /proc/PID/stat that marks an exiting process.
    private const long Exiting = 4;

    /// <summary>True if the process is exiting: the kernel is tearing it down, which can block on disk I/O.</summary>
    public bool IsExiting { get; private init; }

    /// <summary>Returns the process with the given PID, or null if it does not exist or is a zombie.</summary>
    /// <remarks>Source: proc_pid_stat(5).</remarks>
    public static ProcessStat? Find(int id)
    {
        if (Cgroup.Lines($"/proc/{id}/stat") is not [var line, ..] || line.LastIndexOf(')') is not (> 0 and var end))
        {
            return null;
        }

        // The fields after the command name, starting with field 3 (state) and field 4 (parent PID).
        var fields = line[(end + 2)..].Split(' ');
        return fields is ["Z" or "X", ..] || fields.Length < 22
            ? null
            : new ProcessStat(
                id, (int)Number(1), SafeText.Of(line[(line.IndexOf('(', StringComparison.Ordinal) + 1)..end]),
                Number(19), Number(21))
            {
                IsExiting = (Number(6) & Exiting) != 0,
            };
        long Number(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
    }
}
