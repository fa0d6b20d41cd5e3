using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Takeover;

/// <summary>How SBD and the watchdog are set up on one host. Source: sbd(8).</summary>
/// <param name="IsSbdEnabled">True if corosync and Pacemaker start sbd.service.</param>
/// <param name="Sbd">The variables of sbd's settings file.</param>
/// <param name="Node">The settings of node.conf.</param>
internal sealed record HostFencing(bool IsSbdEnabled, ValueMap<string> Sbd, NodeSettings Node)
{
    private const string DefaultWatchdog = "/dev/watchdog";

    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>True if the driver of the watchdog in use cannot disarm it.</summary>
    public bool IsNoWayOut { get; init; }

    public string[] Disks => !IsSbdEnabled ? []
        : Value("SBD_DEVICE").Split([';', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    public bool IsDiskless => IsSbdEnabled && Disks.Length == 0;

    /// <summary>The device that sbd opens; null if it uses none.</summary>
    public string? SbdWatchdog => !IsSbdEnabled ? null : Value("SBD_WATCHDOG_DEV") switch
    {
        "" => DefaultWatchdog,
        "/dev/null" => null,
        var device => device,
    };

    /// <summary>The watchdog timeout of diskless SBD.</summary>
    public TimeSpan SbdTimeout =>
        HoconUnits.TryDuration(Value("SBD_WATCHDOG_TIMEOUT"), "s", out var time).Length == 0 ? time : s_defaultTimeout;

    public static HostFencing Read(IHostReader host, NodeSettings node)
    {
        var variables = DistributionTable.All.Select(row => row.SbdSettings).Distinct()
            .SelectMany(path => AgentEnvironment.Parse(path, host.Read(path), new DiagnosticList()))
            .Aggregate(default(ValueMap<string>), (all, one) => all.SetItem(one.Name, one.Value));
        var isEnabled = host.List("/etc/systemd/system/corosync.service.requires").Contains(SbdService.Unit);
        var found = new HostFencing(isEnabled, variables, node);
        if ((found.SbdWatchdog ?? node.Watchdog) is not { } device)
        {
            return found;
        }

        var name = device == DefaultWatchdog ? "watchdog0" : Path.GetFileName(host.Resolve(device));
        return found with { IsNoWayOut = host.Read($"/sys/class/watchdog/{name}/nowayout").Trim() == "1" };
    }

    public string Value(string name) => Sbd.GetValueOrDefault(name) ?? "";
}
