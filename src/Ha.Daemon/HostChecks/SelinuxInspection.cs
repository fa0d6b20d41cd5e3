using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>Reports this host's SELinux mode, and what SELinux has recently denied to the cluster.</summary>
internal static partial class SelinuxInspection
{
    private const string AuditLog = "/var/log/audit/audit.log";
    private const string Module = "/usr/share/ha/selinux/module";
    private const string LoadedModule = "/usr/libexec/ha/loaded.cil";
    private const int MaxLogBytes = 8 << 20, MaxReported = 5;

    private static readonly TimeSpan s_recent = TimeSpan.FromDays(1);

    // The domains of the daemon under Fedora's and Debian's policies, and of what its agents start.
    private static readonly string[] s_typePrefixes =
    [
        "cluster_", "initrc_t", "unconfined_service_t", "postgresql_", "mysqld_", "redis_", "fenced_", "sbd_", "drbd_",
        "corosync_",
    ];

    /// <summary>Returns a line about the mode; null if SELinux is disabled.</summary>
    public static string? Mode(IHostReader host) => host.Read("/sys/fs/selinux/enforce").Trim() switch
    {
        "1" => "SELinux is enforcing on this host.",
        "0" => "SELinux is permissive on this host, so it only logs what it would deny.",
        _ => null,
    };

    /// <summary>Returns the warnings for this host. Only root can read the denials.</summary>
    public static async Task<IReadOnlyList<Diagnostic>> OfHost(IEnumerable<string> units, CancellationToken cancel)
    {
        var host = new HostReader();
        if (Mode(host) is null || !Environment.IsPrivilegedProcess)
        {
            return [];
        }

        var log = File.Exists(AuditLog) ? EndOf(AuditLog) : await host.Query(
            "journalctl", ["--quiet", "--output=short-unix", "--since=-24h", "--lines=2000", "_TRANSPORT=audit", "_TRANSPORT=kernel"], cancel);
        return [.. OfModule(host), .. OfDenials(log ?? "", units, TimeProvider.System.GetUtcNow())];
    }

    /// <summary>Returns a warning if the package's module is not loaded, as when SELinux was enabled later.</summary>
    public static IEnumerable<Diagnostic> OfModule(IHostReader host) =>
        host.Read(Module).Length == 0 || host.Read(LoadedModule).Length > 0 ? [] :
        [
            new Diagnostic(
                Severity.Warning, "HA3106", new Position("/etc/selinux/config", 1, 1),
                "SELinux is enabled, but the module ha is not loaded, so agents may run in other domains than under Pacemaker",
                $"run '{Module} load', and then 'systemctl restart ha'"),
        ];

    /// <summary>Returns a warning for each kind of recent denial, the latest first.</summary>
    /// <param name="log">Lines of auditd's log, or of the journal with Unix times.</param>
    /// <param name="units">The systemd units that the cluster runs. Their domains are usually named after them.</param>
    /// <param name="now">The current time.</param>
    public static IEnumerable<Diagnostic> OfDenials(string log, IEnumerable<string> units, DateTimeOffset now)
    {
        string[] prefixes = [.. s_typePrefixes, .. units.Select(unit => $"{unit.Split('.', '@', '-')[0]}_t")];
        bool IsOurs(string type) => prefixes.Any(prefix => type.StartsWith(prefix, StringComparison.Ordinal));
        return log.Split('\n').Reverse().Select(Parse).OfType<Denial>()
            .Where(one => one.AtSeconds > (now - s_recent).ToUnixTimeSeconds())
            .Where(one => IsOurs(one.Source) || IsOurs(one.Target))
            .GroupBy(one => one with { AtSeconds = 0, Program = "", Name = "" }).Take(MaxReported)
            .Select(same => Describe(same.First(), same.Count(), now));
    }

    private static Diagnostic Describe(Denial denial, int count, DateTimeOffset now)
    {
        var minutes = Math.Max(0, now.ToUnixTimeSeconds() - denial.AtSeconds) / 60;
        var what = $"{denial.Class} {denial.Name}".TrimEnd();
        return new Diagnostic(
            Severity.Warning, "HA3107", new Position("/etc/selinux/config", 1, 1),
            SafeText.Of($"SELinux {(denial.IsEnforced ? "denied" : "would have denied")} '{denial.Permissions}' on the {what} ({denial.Target}) to {denial.Program} ({denial.Source}) "
                + $"{minutes} min ago{(count > 1 ? $", and {count - 1} more like it" : "")}"),
            "if the file has a wrong label, run 'restorecon -R' on its directory. Otherwise run 'ausearch -m avc -ts today | audit2why'");
    }

    private static Denial? Parse(string line)
    {
        if (!line.Contains("avc:", StringComparison.Ordinal) || Denied().Match(line) is not { Success: true } denied
            || !long.TryParse(Time().Match(line).Groups[1].Value, CultureInfo.InvariantCulture, out var seconds))
        {
            return null;
        }

        var fields = Field().Matches(line).DistinctBy(one => one.Groups[1].Value)
            .ToDictionary(one => one.Groups[1].Value, one => one.Groups[2].Value.Trim('"'), StringComparer.Ordinal);
        string Value(string name) => fields.GetValueOrDefault(name, "");
        string TypeOf(string context) => Value(context).Split(':') is [_, _, var type, ..] ? type : "";
        return new Denial(
            seconds, denied.Groups[1].Value, Value("comm"), fields.GetValueOrDefault("path") ?? Value("name"),
            TypeOf("scontext"), TypeOf("tcontext"), Value("tclass"), IsEnforced: Value("permissive") != "1");
    }

    private static string EndOf(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var bytes = new byte[Math.Min(file.Length, MaxLogBytes)];
            var count = RandomAccess.Read(file.SafeFileHandle, bytes, file.Length - bytes.Length);
            return Encoding.UTF8.GetString(bytes, 0, count);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    [GeneratedRegex(@"avc: +denied +\{ ([\w ]+) \}")]
    private static partial Regex Denied();

    [GeneratedRegex(@"(?:^|audit\()(\d+)\.\d+")]
    private static partial Regex Time();

    [GeneratedRegex(@" (\w+)=(""[^""]*""|\S+)")]
    private static partial Regex Field();

    private sealed record Denial(
        long AtSeconds, string Permissions, string Program, string Name, string Source, string Target, string Class,
        bool IsEnforced);
}
