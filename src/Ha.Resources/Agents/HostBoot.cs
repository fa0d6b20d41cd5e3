using System.Globalization;

namespace Ha.Resources.Agents;

/// <summary>One boot of the host, or one start of the container that acts as the host. No process survives from an
/// earlier boot.</summary>
/// <param name="Name">An identifier that changes at each boot; empty if it cannot be determined.</param>
/// <param name="At">The boot time.</param>
internal sealed record HostBoot(string Name, DateTimeOffset At)
{
    private const int TicksPerSecond = 100;

    /// <summary>The name of the current boot; empty if it cannot be read.</summary>
    public static string CurrentName => Read(TimeProvider.System.GetUtcNow()).Name;

    public static HostBoot Read(DateTimeOffset now)
    {
        try
        {
            var first = OperationJournal.StartOf(1);
            var uptime = double.Parse(
                File.ReadAllText("/proc/uptime").Split(' ')[0], CultureInfo.InvariantCulture);
            var id = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
            return new HostBoot(
                string.Create(CultureInfo.InvariantCulture, $"{id}/{first}"),
                now - TimeSpan.FromSeconds(uptime - ((double)first / TicksPerSecond)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return new HostBoot("", DateTimeOffset.UnixEpoch);
        }
    }
}
