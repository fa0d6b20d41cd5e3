using Ha.Resources.Linux.Processes;

namespace Ha.Daemon.Hosts;

/// <summary>Controls ha.service with systemctl.</summary>
internal static class OwnService
{
    private const string Program = "/usr/bin/systemctl";
    private const string Unit = "ha.service";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    /// <summary>True if this process is the daemon of ha.service. systemd would restart it after an exit.</summary>
    public static bool IsThisProcess =>
        HasSystemd && File.ReadAllText("/proc/self/cgroup").Contains($"/{Unit}", StringComparison.Ordinal);

    private static bool HasSystemd => Directory.Exists("/run/systemd/system") && File.Exists(Program);

    /// <summary>Queues a stop of the unit. Returns false if that fails.</summary>
    public static Task<bool> Stop(CancellationToken cancel) => Run("stop", cancel);

    /// <summary>Keeps the unit from starting at boot. Returns false if that fails.</summary>
    public static Task<bool> Disable(CancellationToken cancel) => Run("disable", cancel);

    private static async Task<bool> Run(string verb, CancellationToken cancel) => HasSystemd
        && await ChildProcess.Run(
            Program, [Program, "--quiet", "--no-block", verb, Unit],
            new Dictionary<string, string>(StringComparer.Ordinal), "", s_limit, cancel)
            is { ExitCode: 0, SpawnError: 0, TimedOut: false };
}
