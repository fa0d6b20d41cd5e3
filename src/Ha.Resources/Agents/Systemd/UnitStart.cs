using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Enables and starts ha.service.</summary>
public static class UnitStart
{
    private const string Program = "/usr/bin/systemctl";
    private const string Unit = "ha.service";

    /// <summary>The equivalent shell command, for an administrator to run.</summary>
    public const string ManualCommand = "systemctl enable ha && systemctl restart ha";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>Enables ha.service and restarts it, so that it reads the current configuration files.</summary>
    /// <returns>False if systemd is not running or systemctl fails, such as when the unit does not exist.</returns>
    public static async Task<bool> EnableAndRestart(CancellationToken cancel)
    {
        if (!Directory.Exists("/run/systemd/system") || !File.Exists(Program))
        {
            return false;
        }

        foreach (var order in (string[])["enable", "restart"])
        {
            var end = await ChildProcess.Run(
                Program, [Program, "--quiet", order, Unit],
                new Dictionary<string, string>(StringComparer.Ordinal), "", s_limit, cancel, 1024);
            if (end.ExitCode != 0)
            {
                return false;
            }
        }

        return true;
    }
}
