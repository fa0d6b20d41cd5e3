using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Distributions;

namespace Ha.Redis;

/// <summary>Detects that a systemd unit still supervises an adopted server. Such units have <c>Restart=always</c>,
/// which the guard overrides only for those of the packages.</summary>
internal static partial class RedisUnit
{
    /// <summary>Returns a warning if systemd would restart the server with this process ID, otherwise empty.</summary>
    public static string Warning(RedisSettings settings, int process, RedisStatus status) =>
        (NameIn(File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/cgroup")))
            ?? (status.IsSupervised ? $"{Distribution.Host.Redis.First(one => one.Kind == settings.Kind).Unit}.service" : null))
            is { } unit && !IsMasked(unit) && !UnitGuard.IsInstalled(unit)
            ? $"systemd supervises the server as {unit}, and can restart it after the cluster has stopped it. Run 'systemctl mask {unit}', which does not stop the server"
            : "";

    /// <summary>Returns the Redis or Valkey unit in the text of /proc/PID/cgroup, or null if there is none.</summary>
    public static string? NameIn(string cgroups) =>
        UnitName().Match(cgroups) is { Success: true } found ? found.Value : null;

    private static bool IsMasked(string unit) => ((string[])["/etc", "/run"]).Any(
        root => new FileInfo($"{root}/systemd/system/{unit}").LinkTarget == "/dev/null");

    [GeneratedRegex(@"(?<=/)(redis|valkey)[\w@.-]*\.service$", RegexOptions.Multiline)]
    private static partial Regex UnitName();
}
