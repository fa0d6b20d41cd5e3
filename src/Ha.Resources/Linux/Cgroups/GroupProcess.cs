using System.Globalization;
using Ha.Resources.Agents;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>A process as the kernel tells of it.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Parent">Number of its parent.</param>
/// <param name="Name">What it calls itself, safe to print.</param>
/// <param name="StartedAt">Ticks since boot: its number may be another's later.</param>
/// <param name="Pages">Pages of memory that it has in use, with those that it shares.</param>
internal sealed record GroupProcess(int Id, int Parent, string Name, long StartedAt, long Pages)
{
    // PF_EXITING.
    private const long Exiting = 4;

    /// <summary>It has ended for itself, and the kernel takes it apart, or waits for a disk to do so.</summary>
    public bool IsExiting { get; private init; }

    /// <summary>The process of this number; null for one that is gone or dead.</summary>
    /// <remarks>Source: proc_pid_stat(5).</remarks>
    public static GroupProcess? Find(int id)
    {
        if (ControlGroup.Lines($"/proc/{id}/stat") is not [var line, ..] || line.LastIndexOf(')') is not (> 0 and var end))
        {
            return null;
        }

        // From the third field on: state, parent, ...
        var fields = line[(end + 2)..].Split(' ');
        return fields is ["Z" or "X", ..] || fields.Length < 22
            ? null
            : new GroupProcess(
                id, (int)Number(1), SafeText.Of(line[(line.IndexOf('(', StringComparison.Ordinal) + 1)..end]),
                Number(19), Number(21))
            {
                IsExiting = (Number(6) & Exiting) != 0,
            };
        long Number(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
    }
}
