using System.Globalization;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>What the processes of a resource take from their host.</summary>
/// <param name="Processes">How many there are.</param>
/// <param name="MemoryBytes">Memory that they use.</param>
/// <param name="Processor">Processor time that they, and those of them that have ended, have used.</param>
/// <param name="Age">How long the oldest has been running.</param>
public sealed record ResourceUsage(int Processes, long MemoryBytes, TimeSpan Processor, TimeSpan Age)
{
    // USER_HZ: what the kernel counts in, on every platform that we run on.
    private const int TicksPerSecond = 100;

    /// <summary>Reads it; null for a group without processes.</summary>
    internal static ResourceUsage? Of(string group)
    {
        var all = ControlGroup.Processes(group);
        if (all.Count == 0)
        {
            return null;
        }

        // Without the memory controller the pages of all are added up, those that they share as often as they do.
        var memory = Number(string.Concat(ControlGroup.Lines(Path.Combine(group, "memory.current"))))
            ?? all.Sum(process => process.Pages) * Environment.SystemPageSize;
        var used = ControlGroup.Lines(Path.Combine(group, "cpu.stat"))
            .FirstOrDefault(line => line.StartsWith("usage_usec ", StringComparison.Ordinal))?["usage_usec ".Length..];
        var uptime = double.Parse(
            ControlGroup.Lines("/proc/uptime")[0].Split(' ')[0], CultureInfo.InvariantCulture);
        return new ResourceUsage(
            all.Count, memory, TimeSpan.FromMicroseconds(Number(used) ?? 0),
            TimeSpan.FromSeconds(
                Math.Max(0, uptime - ((double)all.Min(process => process.StartedAt) / TicksPerSecond))));
    }

    private static long? Number(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
