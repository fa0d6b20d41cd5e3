using System.Globalization;
using Ha.Api;
using Ha.Cli.Commands.Clusters;
using Ha.Resources.Linux.Processes;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Runs the programs and file operations of a handover. A failure is an <see cref="IOException"/>.</summary>
/// <param name="Limit">The longest time for one program or one wait.</param>
internal sealed record HostPrograms(TimeSpan Limit, CancellationToken Cancel)
{
    private const string Systemctl = "/bin/systemctl";
    private const int MaxOutputBytes = 96 * 1024 * 1024;

    private static readonly Dictionary<string, string> s_environment =
        new(StringComparer.Ordinal) { ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin", ["LC_ALL"] = "C" };

    public static long Now => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    public Task<ChildResult> Try(string path, IReadOnlyList<string> arguments, string input = "") =>
        ChildProcess.Run(path, [path, .. arguments], s_environment, input, Limit, Cancel, MaxOutputBytes);

    public async Task<string> Run(string path, IReadOnlyList<string> arguments, string input = "")
    {
        var end = await Try(path, arguments, input);
        Cancel.ThrowIfCancellationRequested();
        var command = $"'{Path.GetFileName(path)} {string.Join(' ', arguments)}'";
        return end switch
        {
            { SpawnError: not 0 } => throw new IOException($"Cannot run {path}. Check that it is installed."),
            { TimedOut: true } => throw new IOException($"{command} did not end within {Limit.TotalSeconds:0} s. --timeout allows more."),
            { ExitCode: 0, Signal: 0 } => end.Output,
            _ => throw new IOException($"{command} failed with status {end.ExitCode}: {end.Errors.Trim()}"),
        };
    }

    public Task Systemd(params string[] arguments) => Run(Systemctl, arguments);

    public async Task<string> Property(string unit, string name) =>
        (await Run(Systemctl, ["show", "--value", "--property", name, unit])).Trim();

    public async Task<bool> IsRunning(string unit) =>
        await Property(unit, "ActiveState") is not ("inactive" or "failed") || await Property(unit, "Job") != "";

    public async Task WaitFor(string state, Func<Task<bool>> isReached)
    {
        if (!await SetupSteps.WaitUntil(isReached, Limit, Cancel))
        {
            throw new IOException($"Timed out after {Limit.TotalSeconds:0} s while waiting until {state}. --timeout allows more.");
        }
    }

    /// <summary>Stops and masks a manager's unit, unless that would stop its resources.</summary>
    /// <param name="stop">Stops the unit, if that takes more than <c>systemctl stop</c>.</param>
    public async Task StopAndMask(IClusterManager manager, string unit, Func<Task>? stop = null)
    {
        // A masked unit has no KillMode=process, so stopping it would kill the services in its cgroup.
        if (await Property(unit, "LoadState") != "masked")
        {
            await WaitFor($"{unit} is in maintenance mode", async () => await manager.State() < ManagerState.Paused);
            Cancel.ThrowIfCancellationRequested();
            await (stop?.Invoke() ?? Systemd("stop", unit));
            await Systemd("disable", "--no-reload", unit);
            await Systemd("mask", unit);
        }

        if (await IsRunning(unit))
        {
            throw new IOException($"{unit} is masked, but still running. Run 'systemctl unmask {unit}'.");
        }
    }

    /// <summary>Returns the runtime drop-ins with a name, which a manager writes for the units that it runs.</summary>
    public static List<string> DropIns(string name) => [.. Directory.EnumerateDirectories("/run/systemd/system", "*.d")
        .Select(directory => Path.Combine(directory, name)).Where(File.Exists)];

    /// <summary>Moves files and directories into a new directory beside them.</summary>
    public static void MoveAside(IEnumerable<string> paths)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"before-takeover-{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss-fff}");
        foreach (var path in paths.Where(Path.Exists).ToList())
        {
            var directory = Directory.CreateDirectory(Path.Combine(Path.GetDirectoryName(path)!, name));
            Directory.Move(path, Path.Combine(directory.FullName, Path.GetFileName(path)));
        }
    }

    public static void Write(string path, string text) => Require(path, PrivateFile.Write(path, text));

    public static void Require(string path, string writeError)
    {
        if (writeError.Length > 0)
        {
            throw new IOException($"Cannot write {path}: {writeError}");
        }
    }
}
