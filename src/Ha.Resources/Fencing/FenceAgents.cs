using System.Runtime.InteropServices;
using System.Text;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Linux.Processes;
using Ha.Resources.Secrets;

namespace Ha.Resources.Fencing;

/// <summary>Runs standard fence agents. Parameters are passed on standard input so that passwords do not appear in the
/// process list. Source: the fence agent API (exit code 0: done and verified; 1: failed or unverified; 2: powered
/// off).</summary>
/// <param name="directory">The directory of the agents, such as /usr/sbin.</param>
/// <param name="secrets">Resolves secret references in parameters.</param>
public sealed class FenceAgents(string directory, SecretStore secrets) : IFenceAgents, IResourceAgents
{
    /// <summary>The directory of the fence agents on most systems.</summary>
    public const string DefaultDirectory = "/usr/sbin";

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly HashSet<string> _watched = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Capabilities> _known = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();

    /// <summary>The variables that the site adds.</summary>
    public AgentEnvironment Site { get; init; } = AgentEnvironment.None;

    /// <inheritdoc/>
    public async Task<FenceResult> Run(FenceRequest request, CancellationToken cancel)
    {
        var result = await Try(request, cancel);
        for (var tries = 1; tries < request.Tries && result is { Succeeded: false, IsUnsupported: false }; tries++)
        {
            // A try that cannot finish in the remaining time would leave a session open on the device.
            var (spent, last) = (result.Took + s_retryPause, result.Took / tries);
            if (spent + last >= request.Timeout)
            {
                break;
            }

            await Task.Delay(s_retryPause, TimeProvider.System, cancel);
            var again = await Try(request with { Timeout = request.Timeout - spent }, cancel);
            result = again with { Took = spent + again.Took };
        }

        return result;
    }

    private async Task<FenceResult> Try(FenceRequest request, CancellationToken cancel)
    {
        if (FencingDevices.IsWatchdog(request.Agent))
        {
            // The watchdog device represents each node's own watchdog, so there is no agent to run.
            return request.Action is "off" or "reboot" or "on"
                ? new FenceResult(false, "a watchdog cannot be triggered from another node. "
                    + $"Watchdog fencing works only by waiting for {request.Target} to reset itself, which requires the cluster option fencing-watchdog-timeout", "", TimeSpan.Zero)
                : new FenceResult(true, "", "", TimeSpan.Zero);
        }

        if (request.NeedsPowerSwitch
            && await LoadCapabilities(request.Agent, request.Timeout, cancel) is not { IsPowerSwitch: true })
        {
            return new FenceResult(false, $"{request.Agent.Type} does not offer the actions status, on, off and reboot", "", TimeSpan.Zero)
            {
                IsUnsupported = true,
            };
        }

        // The regular status queries have usually fetched the metadata.
        request = request.IsForReboot && CachedCapabilities(request.Agent) is not { IsPowerSwitch: true }
            ? request with { Action = "reboot" } : request;

        // Try the action before fetching the agent's metadata, which would delay fencing by about a second. The
        // metadata is fetched only if the attempt fails.
        var known = CachedCapabilities(request.Agent);
        var result = await Call(AdaptAction(request, known), known, cancel);
        var left = request.Timeout - result.Took;
        if (result.Succeeded || known is not null || request.Target.Length == 0 || left <= TimeSpan.Zero
            || cancel.IsCancellationRequested || await LoadCapabilities(request.Agent, left, cancel) is not { } learned)
        {
            return result;
        }

        var suited = AdaptAction(request with { Timeout = left }, learned);
        return InputOf(suited, learned) == InputOf(request, null)
            ? result
            : await Call(suited, learned, cancel);
    }

    // Storage and network fence agents have no reboot action, so "off" is used instead and the node stays cut off.
    private static FenceRequest AdaptAction(FenceRequest request, Capabilities? known) =>
        request.Action == "reboot" && known is { CanReboot: false } && !request.Parameters.ContainsKey("pcmk_reboot_action")
            ? request with { Action = "off" }
            : request;

    private async Task<FenceResult> Call(FenceRequest request, Capabilities? known, CancellationToken cancel)
    {
        var (path, error, _) = AgentPaths.Find(directory, request.Agent);
        if (error.Length > 0)
        {
            return new FenceResult(false, error, "", TimeSpan.Zero);
        }

        var (missing, parameters) = await secrets.Resolve(request.Parameters, request.Timeout, cancel);
        if (missing.Length > 0)
        {
            return new FenceResult(false, missing, "", TimeSpan.Zero);
        }

        var environment = Site.Variables();
        var hidden = parameters.Where(pair => pair.Value.Length > 0
                && (SecretChecks.IsSecret(pair.Key) || request.Parameters.GetValueOrDefault(pair.Key) != pair.Value))
            .Select(pair => pair.Value).Concat(AgentEnvironment.SecretsIn(environment))
            .OrderByDescending(value => value.Length).ToList();
        request = request with { Parameters = parameters };

        // With this, the packaged agents turn off their own short timeouts, so that only the cluster's applies.
        environment["PCMK_service"] = "pacemaker-fenced";
        var end = await ChildProcess.Run(path, [path], environment, InputOf(request, known), request.Timeout, cancel);

        // An agent that cannot run a helper program prints that program's command line, including passwords.
        string Hide(string text) => hidden.Aggregate(text, (rest, value) => rest.Replace(value, "***", StringComparison.Ordinal));
        end = end with { Errors = Hide(end.Errors), Output = end.ExitCode == 0 ? end.Output : Hide(end.Output) };

        // On success, prefer standard output, because standard error may contain only warnings from the agent's
        // interpreter.
        var message = SafeText.Of(
            end.ExitCode == 0 && LastLine(end.Output) is { Length: > 0 } done ? done
            : ErrorOf(end.Errors) is { Length: > 0 } line ? line : LastLine(end.Output));
        return end switch
        {
            { SpawnError: not 0 } => new FenceResult(false, $"cannot execute {path}: {Marshal.GetPInvokeErrorMessage(end.SpawnError)}", "", end.Took),
            { TimedOut: true } => new FenceResult(
                false, $"timed out after {request.Timeout.TotalSeconds:0.###} s", end.Output, end.Took),
            { Signal: not 0 } => new FenceResult(false, $"the fence agent was killed by signal {end.Signal}", end.Output, end.Took),
            { ExitCode: 0 } => new FenceResult(true, message, end.Output, end.Took),
            { ExitCode: 2 } when request.Action is "status" or "monitor" => new FenceResult(true, FenceResult.Off, end.Output, end.Took),
            _ => new FenceResult(
                false, message.Length > 0 ? message : $"the fence agent exited with status {end.ExitCode}", end.Output, end.Took),
        };
    }

    /// <summary>Runs a resource operation on a fence device. Starting a device only means that it is monitored from
    /// this node; it can be used for fencing without being started.</summary>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        switch (request.Action)
        {
            case OperationName.Stop:
                lock (_gate)
                {
                    _watched.Remove(request.ResourceId);
                }

                return new AgentResult(OperationStatus.Done, 0, "", TimeSpan.Zero);
            case OperationName.Monitor when request.Interval == TimeSpan.Zero:
                lock (_gate)
                {
                    return new AgentResult(
                        OperationStatus.Done, _watched.Contains(request.ResourceId) ? 0 : 7, "", TimeSpan.Zero);
                }

            case OperationName.Start or OperationName.Monitor:
                var result = await Run(
                    new FenceRequest
                    {
                        DeviceId = request.ResourceId,
                        Agent = request.Agent,
                        Action = OperationName.Monitor,
                        Parameters = request.Parameters,
                        Timeout = request.Timeout,
                        Tries = FencingDevices.RetriesOf(OperationName.Monitor, request.Parameters),
                    },
                    cancel);
                if (result.Succeeded)
                {
                    lock (_gate)
                    {
                        _watched.Add(request.ResourceId);
                    }

                    if (request.Action == OperationName.Start)
                    {
                        await LoadCapabilities(request.Agent, request.Timeout, cancel);
                    }
                }

                return new AgentResult(
                    OperationStatus.Done, result.Succeeded ? 0 : 1, result.Succeeded ? "" : result.Text, result.Took);
            default:
                return new AgentResult(
                    OperationStatus.NotSupported, 3, $"fence devices do not support the action {SafeText.Of(request.Action)}", TimeSpan.Zero);
        }
    }

    // Fetches and caches the agent's capabilities from its metadata. Returns null if no usable metadata is available,
    // in which case the agent is assumed to support reboot.
    private async Task<Capabilities?> LoadCapabilities(AgentName agent, TimeSpan timeout, CancellationToken cancel)
    {
        if (CachedCapabilities(agent) is { } known)
        {
            return known;
        }

        var limit = timeout < AgentDescriptions.DefaultTimeout ? timeout : AgentDescriptions.DefaultTimeout;
        var description = await new AgentDescriptions("", directory, "", "").Describe(agent, limit, cancel);
        if (description is not AgentDescription.Known { Metadata: { Actions.IsEmpty: false } metadata })
        {
            return null;
        }

        var names = metadata.Parameters.Select(parameter => parameter.Name).ToList();
        var learned = new Capabilities(
            metadata.Actions.Any(action => action.Name == "reboot"),
            names.Contains("plug") ? "plug" : names.Contains("port") ? "port" : names.Count > 0 ? "" : null)
        {
            // Agents for switch ports and disks have no reboot action.
            IsPowerSwitch = ((string[])["status", "on", "off", "reboot"]).All(
                name => metadata.Actions.Any(action => action.Name == name)),
        };
        lock (_gate)
        {
            _known[agent.Type] = learned;
        }

        return learned;
    }

    private Capabilities? CachedCapabilities(AgentName agent)
    {
        lock (_gate)
        {
            return _known.GetValueOrDefault(agent.Type);
        }
    }

    /// <summary>Builds the agent's standard input, with one name=value pair per line. The cluster's own <c>pcmk_*</c>
    /// parameters are left out.</summary>
    private static string InputOf(FenceRequest request, Capabilities? known)
    {
        var text = new StringBuilder();
        foreach (var (name, value) in request.Parameters)
        {
            if (!name.StartsWith("pcmk_", StringComparison.Ordinal)
                && !FencingDevices.IsPlaceholder(name, value, request.Parameters)
                && !name.Contains('\n', StringComparison.Ordinal)
                && !value.Contains('\n', StringComparison.Ordinal))
            {
                text.Append(name).Append('=').Append(value).Append('\n');
            }
        }

        text.Append("action=").Append(FencingDevices.AgentAction(request.Action, request.Parameters)).Append('\n');
        if (request.Target.Length > 0)
        {
            text.Append("nodename=").Append(request.Target).Append('\n');
            if (FencingDevices.PlugArgument(request.Parameters, known?.Plug) is { } argument)
            {
                text.Append(argument).Append('=')
                    .Append(FencingDevices.PlugOf(request.Target, request.Parameters)).Append('\n');
            }
        }

        return text.ToString();
    }

    // Returns the agent's last error message, skipping the usage hint that all packaged fence agents print last.
    internal static string ErrorOf(string text) =>
        text.Split('\n').LastOrDefault(line => line.Contains("ERROR: ", StringComparison.Ordinal)
            && !line.Contains("Please use '-h' for usage", StringComparison.Ordinal)) is { } line
            ? line[(line.IndexOf("ERROR: ", StringComparison.Ordinal) + "ERROR: ".Length)..].Trim()
            : LastLine(text);

    private static string LastLine(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault() ?? "";

    /// <summary>The capabilities that a fence agent declares in its metadata.</summary>
    /// <param name="CanReboot">True if it has a reboot action.</param>
    /// <param name="Plug">The parameter that selects the target ("plug" or "port"); empty if it has neither, and null
    /// if it lists no parameters.</param>
    private sealed record Capabilities(bool CanReboot, string? Plug)
    {
        public bool IsPowerSwitch { get; init; }
    }
}
