using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Event;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Resources.Linux.Cgroups;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Ocf;

/// <summary>Runs standard OCF resource agents. Source: OCF resource agent API 1.1, and the variables that Pacemaker
/// adds.</summary>
/// <param name="root">OCF_ROOT, such as /usr/lib/ocf.</param>
/// <param name="toolDirectory">The directory of the helper commands such as crm_attribute. It comes first in the
/// agents' PATH.</param>
/// <param name="toolVariables">Environment variables that the helper commands need to find the daemon; empty if the
/// defaults apply.</param>
/// <param name="journal">Records running operations for the next daemon process; may be null.</param>
/// <param name="log">Receives the agents' standard error; may be null.</param>
/// <param name="groups">The resources' cgroups; null if cgroups are not used.</param>
public sealed partial class OcfAgents(
    string root, string toolDirectory, ValueMap<string> toolVariables = default, OperationJournal? journal = null,
    Action<LogLevel, string>? log = null, ResourceCgroups? groups = null)
    : IResourceAgents
{
    /// <summary>OCF_ROOT on most systems.</summary>
    public const string DefaultRoot = "/usr/lib/ocf";

    /// <summary>The variables that the site adds.</summary>
    public AgentEnvironment Site { get; init; } = AgentEnvironment.None;

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var (path, error, code) = AgentPaths.Find(root, request.Agent);
        if (error.Length > 0)
        {
            return AgentResult.NotRun(code, error);
        }

        if (BuildEnvironment(request, out var environment) is { Length: > 0 } bad)
        {
            return AgentResult.NotRun(2, bad);
        }

        if (journal is not null)
        {
            await journal.WaitForLeftovers(request.ResourceId, cancel);
        }

        var stderr = new AgentStderr(request, log);
        var end = await ChildProcess.Run(
            path, [path, request.Action], environment, "", request.Timeout, cancel, ChildProcess.KeptBytes, journal,
            request.ResourceId, stderr, groups?.Open(request));
        var result = ResultOf(request, path, end, stderr);
        return groups?.AfterOperation(request, result) ?? result;
    }

    /// <summary>Builds an agent's environment, which inherits nothing from the daemon's. Returns an error message if a
    /// parameter is invalid, otherwise empty.</summary>
    internal string BuildEnvironment(AgentRequest request, out Dictionary<string, string> environment)
    {
        var site = Site.Variables();
        environment = new Dictionary<string, string>(site, StringComparer.Ordinal)
        {
            ["PATH"] = $"{toolDirectory}:{site["PATH"]}",
            ["HA_SBIN_DIR"] = toolDirectory,
            ["HOME"] = site.GetValueOrDefault("HOME", "/root"),
            ["HA_RSCTMP"] = "/run/resource-agents",
            ["OCF_ROOT"] = root,
            ["OCF_RA_VERSION_MAJOR"] = "1",
            ["OCF_RA_VERSION_MINOR"] = "1",
            ["OCF_RESOURCE_INSTANCE"] = request.ResourceId,
            ["OCF_RESOURCE_TYPE"] = request.Agent.Type,
            ["OCF_RESOURCE_PROVIDER"] = request.Agent.Provider ?? "heartbeat",
            ["OCF_EXIT_REASON_PREFIX"] = AgentStderr.ReasonPrefix,
            ["OCF_RESKEY_crm_feature_set"] = EmulatedPacemaker.FeatureSet,
        };
        foreach (var (name, value) in toolVariables)
        {
            environment[name] = value;
        }

        foreach (var (name, value) in request.Meta)
        {
            environment[$"OCF_RESKEY_CRM_meta_{name.Replace('-', '_')}"] = value;
        }

        environment["OCF_RESKEY_CRM_meta_interval"] = Milliseconds(request.Interval);
        environment["OCF_RESKEY_CRM_meta_timeout"] = Milliseconds(request.Timeout);
        environment["OCF_RESKEY_CRM_meta_on_node"] = request.Node;
        foreach (var (name, value) in request.Parameters)
        {
            if (!ParameterName().IsMatch(name))
            {
                return $"'{SafeText.Of(name)}' is not a valid parameter name";
            }

            if (value.Contains('\0', StringComparison.Ordinal))
            {
                return $"parameter {name} contains a NUL character";
            }

            environment[name == "OCF_CHECK_LEVEL" ? name : $"OCF_RESKEY_{name}"] = value;
        }

        return "";
    }

    private static AgentResult ResultOf(AgentRequest request, string path, ChildResult end, AgentStderr stderr)
    {
        if (end.SpawnError != 0)
        {
            return AgentPaths.NotSpawned(path, end.SpawnError);
        }

        if (end.TimedOut)
        {
            return new AgentResult(
                OperationStatus.Timeout, 1, ResourceCgroups.TimeoutReason(request.Action, request.Timeout, end),
                end.Took);
        }

        return end.Signal != 0
            ? new AgentResult(OperationStatus.Error, 1, $"the agent was killed by signal {end.Signal}", end.Took)
            : new AgentResult(OperationStatus.Done, end.ExitCode, stderr.ReasonOf(end.ExitCode), end.Took);
    }

    private static string Milliseconds(TimeSpan span) =>
        ((long)span.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_-]*$")]
    private static partial Regex ParameterName();
}
