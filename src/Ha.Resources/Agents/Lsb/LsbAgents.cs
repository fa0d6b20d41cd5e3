using Akka.Event;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Lsb;

/// <summary>Runs LSB init scripts as resources. They have no parameters or metadata, and their status action uses its
/// own exit codes. Source: Linux Standard Base 5.0, Core, "Init Script Actions".</summary>
/// <param name="directory">The directory of the scripts, such as /etc/init.d.</param>
/// <param name="journal">Records running operations for the next daemon process; may be null.</param>
/// <param name="log">Receives the scripts' standard error; may be null.</param>
/// <param name="groups">The resources' cgroups; null if cgroups are not used.</param>
public sealed class LsbAgents(
    string directory, OperationJournal? journal = null, Action<LogLevel, string>? log = null,
    ResourceCgroups? groups = null) : IResourceAgents
{
    /// <summary>The directory of the init scripts on most systems.</summary>
    public const string DefaultDirectory = "/etc/init.d";

    /// <summary>The variables that the site adds.</summary>
    public AgentEnvironment Site { get; init; } = AgentEnvironment.None;

    /// <summary>Where the <see cref="UnitGuard"/> has its permits; null for nowhere. A script needs one while it runs
    /// here, because it may start its unit, and a package upgrade restarts that.</summary>
    public string? PermitDirectory { get; init; }

    /// <summary>Returns the unit through which systemd starts an init script at boot.</summary>
    public static string UnitOf(string type) =>
        $"{(type.EndsWith(".sh", StringComparison.Ordinal) ? type[..^3] : type)}.service";

    /// <summary>True if a usable init script with this name exists.</summary>
    public bool Has(string type) => AgentPaths.Find(directory, new AgentName("lsb", null, type)).Error.Length == 0;

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var (path, error, code) = AgentPaths.Find(directory, request.Agent);
        if (error.Length > 0)
        {
            return AgentResult.NotRun(code, error);
        }

        var action = request.Action switch
        {
            OperationName.Monitor => "status",
            OperationName.Start or OperationName.Stop or "status" or "restart" or "reload" or "force-reload" => request.Action,
            _ => "",
        };
        if (action.Length == 0)
        {
            return new AgentResult(
                OperationStatus.Done, 3, $"init scripts do not support the action {SafeText.Of(request.Action)}", TimeSpan.Zero);
        }

        var environment = Site.Variables();
        environment.TryAdd("HOME", "/root");

        // Without this variable, some scripts delegate to systemctl instead of managing the service themselves.
        environment["SYSTEMCTL_SKIP_REDIRECT"] = "1";
        if (journal is not null)
        {
            await journal.WaitForLeftovers(request.ResourceId, cancel);
        }

        var isStart = action == OperationName.Start;
        if ((isStart || action == OperationName.Stop) && PermitDirectory is { } permits
            && UnitGuard.SetPermit(permits, UnitOf(request.Agent.Type), isStart) is [_, ..] warning)
        {
            log?.Invoke(LogLevel.WarningLevel, warning);
        }

        var stderr = new AgentStderr(request, log);
        var end = await ChildProcess.Run(
            path, [path, action], environment, "", request.Timeout, cancel, ChildProcess.KeptBytes, journal,
            request.ResourceId, stderr, groups?.Open(request));
        var result = end switch
        {
            { SpawnError: not 0 } => AgentPaths.NotSpawned(path, end.SpawnError),
            { TimedOut: true } => new AgentResult(
                OperationStatus.Timeout, 1, ResourceCgroups.TimeoutReason(action, request.Timeout, end), end.Took),
            { Signal: not 0 } => new AgentResult(
                OperationStatus.Error, 1, $"the init script was killed by signal {end.Signal}", end.Took),
            _ => new AgentResult(
                OperationStatus.Done, CodeOf(action, end.ExitCode), stderr.ReasonOf(CodeOf(action, end.ExitCode)),
                end.Took),
        };
        return groups?.AfterOperation(request, result) ?? result;
    }

    /// <summary>Converts an init script's exit code to an OCF exit code. For all actions except status, codes 0 to 7
    /// have the same meaning in both.</summary>
    internal static int CodeOf(string action, int exitCode) => action == "status"
        ? exitCode switch
        {
            0 => 0,
            // LSB status codes: 1 is dead with a PID file, 2 is dead with a lock file, and 3 is not running.
            1 or 2 or 3 => 7,
            _ => 1,
        }
        : exitCode is >= 0 and <= 7 ? exitCode : 1;
}
