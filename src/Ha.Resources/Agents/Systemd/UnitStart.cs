using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Our program as a service of this host: begun, and begun again at each boot.</summary>
public static class UnitStart
{
    private const string Program = "/usr/bin/systemctl";
    private const string Unit = "ha.service";

    /// <summary>The same by hand.</summary>
    public const string ByHand = "systemctl enable ha && systemctl restart ha";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>Begins it, or begins it anew with the files that are there now.</summary>
    /// <returns>False where systemd does not run, or has no such unit.</returns>
    public static async Task<bool> Begin(CancellationToken cancel)
    {
        if (!Directory.Exists("/run/systemd/system") || !File.Exists(Program))
        {
            return false;
        }

        foreach (var order in (string[])["enable", "restart"])
        {
            var end = await ChildProcess.Run(
                Program, [Program, "--quiet", order, Unit],
                new Dictionary<string, string>(StringComparer.Ordinal), "", s_limit, cancel, 1024).ConfigureAwait(false);
            if (end.ExitCode != 0)
            {
                return false;
            }
        }

        return true;
    }
}
