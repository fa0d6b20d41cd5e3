using System.Globalization;

namespace Ha.Resources.Linux.Cgroups;

/// <summary>The host resources that a cluster resource's processes use.</summary>
/// <param name="Processes">The number of processes.</param>
/// <param name="MemoryBytes">Their memory usage.</param>
/// <param name="Processor">Their total CPU time, including that of processes that have exited.</param>
/// <param name="Age">The running time of the oldest process.</param>
public sealed record ResourceUsage(int Processes, long MemoryBytes, TimeSpan Processor, TimeSpan Age)
{
    // USER_HZ, the unit of process times in /proc. It is 100 on every supported platform.
    private const int TicksPerSecond = 100;

    /// <summary>Reads the usage of a cgroup. Returns null if it has no processes.</summary>
    internal static ResourceUsage? Of(string group)
    {
        var all = Cgroup.Processes(group);
        if (all.Count == 0)
        {
            return null;
        }

        // Without the memory controller, sum the processes' resident pages. This counts shared pages more than once.
        var memory = Number(string.Concat(Cgroup.Lines(Path.Combine(group, "memory.current"))))
            ?? all.Sum(process => process.Pages) * Environment.SystemPageSize;
        var used = Cgroup.Lines(Path.Combine(group, "cpu.stat"))
            .FirstOrDefault(line => line.StartsWith("usage_usec ", StringComparison.Ordinal))?["usage_usec ".Length..];
        var uptime = double.Parse(
            Cgroup.Lines("/proc/uptime")[0].Split(' ')[0], CultureInfo.InvariantCulture);
        return new ResourceUsage(
            all.Count, memory, TimeSpan.FromMicroseconds(Number(used) ?? 0),
            TimeSpan.FromSeconds(
                Math.Max(0, uptime - ((double)all.Min(process => process.StartedAt) / TicksPerSecond))));
    }

    private static long? Number(string? text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
}
