using Ha.Resources.Linux.Processes;

namespace Ha.Daemon.Hosts;

/// <summary>Controls ha.service with systemctl.</summary>
internal static class OwnService
{
    private const string Program = "/usr/bin/systemctl";
    private const string Unit = "ha.service";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_reloadLimit = TimeSpan.FromSeconds(90);

    /// <summary>True if this process is the daemon of ha.service. systemd would restart it after an exit.</summary>
    public static bool IsThisProcess =>
        HasSystemd && File.ReadAllText("/proc/self/cgroup").Contains($"/{Unit}", StringComparison.Ordinal);

    private static bool HasSystemd => Directory.Exists("/run/systemd/system") && File.Exists(Program);

    /// <summary>Queues a stop of the unit. Returns false if that fails.</summary>
    public static Task<bool> Stop(CancellationToken cancel) => Run(["--no-block", "stop", Unit], s_limit, cancel);

    /// <summary>Keeps the unit from starting at boot. Returns false if that fails.</summary>
    public static Task<bool> Disable(CancellationToken cancel) => Run(["--no-block", "disable", Unit], s_limit, cancel);

    /// <summary>Makes systemd run its generators and read all units again. Returns false if that fails.</summary>
    public static async Task<bool> ReloadUnits() =>
        !HasSystemd || await Run(["daemon-reload"], s_reloadLimit, CancellationToken.None);

    private static async Task<bool> Run(string[] arguments, TimeSpan limit, CancellationToken cancel) => HasSystemd
        && await ChildProcess.Run(
            Program, [Program, "--quiet", .. arguments], new Dictionary<string, string>(StringComparer.Ordinal), "",
            limit, cancel)
            is { ExitCode: 0, SpawnError: 0, TimedOut: false };
}
