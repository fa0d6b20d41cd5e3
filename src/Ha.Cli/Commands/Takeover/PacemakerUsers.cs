using System.Text.RegularExpressions;
using Ha.Resources.Agents;
using Ha.Resources.Linux;
using static Ha.Cli.Commands.Takeover.TakeoverFinding;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Finds the files of a host that depend on Pacemaker.</summary>
internal static partial class PacemakerUsers
{
    private const int MaxFiles = 5000;

    private static readonly string[] s_callers =
    [
        "/etc/sudoers", "/etc/sudoers.d", "/etc/crontab", "/etc/cron.d", "/etc/cron.hourly", "/etc/cron.daily",
        "/var/spool/cron", "/etc/nagios", "/etc/nrpe.d", "/etc/zabbix", "/usr/local/bin", "/usr/local/sbin",
    ];

    private static readonly string[] s_programs =
        ["/usr/sbin/pcs", "/usr/sbin/crm", "/usr/bin/ha_cluster_exporter", "/usr/bin/prometheus-hacluster-exporter"];

    public static IEnumerable<TakeoverFinding> Of(IHostReader host, bool hasToolsPackage)
    {
        var callers = s_programs.Where(path => host.List(Path.GetDirectoryName(path)!).Contains(Path.GetFileName(path)))
            .Concat(s_callers.SelectMany(path => Files(host, path, depth: 2)).Take(MaxFiles)
            .Where(path => ToolCall().IsMatch(host.Read(path))));
        if (!hasToolsPackage && string.Join(", ", callers) is { Length: > 0 } names)
        {
            yield return Difference($"These use Pacemaker's tools, which will stop working: {names}", "install the package ha-pacemaker-tools to keep them working");
        }

        foreach (var path in Files(host, "/etc/systemd/system", depth: 2).Take(MaxFiles).Where(path => host.Resolve(path) == path
            && (path.Contains("/pacemaker.service.d/", StringComparison.Ordinal) || UnitReference().IsMatch(host.Read(path)))))
        {
            yield return Difference($"{path} refers to pacemaker.service, which will be masked", $"add the same for ha.service if it still applies, and put variables for agents into {AgentEnvironment.DefaultPath}");
        }
    }

    private static IEnumerable<string> Files(IHostReader host, string path, int depth) =>
        depth > 0 && host.List(path) is [_, ..] names
            ? names.SelectMany(name => Files(host, $"{path}/{name}", depth - 1)) : [path];

    [GeneratedRegex(@"^[^#\n\0]*\b(crm_[a-z]+|cibadmin|crmadmin|stonith_admin|attrd_updater|check_crm|pcs|crm)\b", RegexOptions.Multiline)]
    private static partial Regex ToolCall();

    [GeneratedRegex(@"^[^#\n]*\bpacemaker\.service", RegexOptions.Multiline)]
    private static partial Regex UnitReference();
}
