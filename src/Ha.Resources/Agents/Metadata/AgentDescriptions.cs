using System.Runtime.InteropServices;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Fetches the metadata of the agents installed on this host.</summary>
/// <param name="ocfRoot">The OCF root directory, such as /usr/lib/ocf.</param>
/// <param name="fenceDirectory">The directory of the fence agents.</param>
/// <param name="initDirectory">The directory of the init scripts.</param>
/// <param name="runDirectory">The runtime directory that contains systemd's sockets, normally /run.</param>
public sealed class AgentDescriptions(string ocfRoot, string fenceDirectory, string initDirectory, string runDirectory)
{
    /// <summary>The default timeout for fetching an agent's metadata.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    private static readonly Dictionary<string, string> s_environment = new(StringComparer.Ordinal)
    {
        ["PATH"] = AgentPaths.SearchPath,
        ["LC_ALL"] = "C",
    };

    /// <summary>Returns the metadata of a built-in agent (class <c>ha</c>), or null if there is no such
    /// agent.</summary>
    public Func<AgentName, AgentMetadata?> BuiltIn { get; init; } = _ => null;

    /// <summary>Fetches one agent's metadata. Errors are reported in the result; only cancellation throws.</summary>
    /// <param name="timeout">The time after which the agent is killed.</param>
    public async Task<AgentDescription> Describe(AgentName agent, TimeSpan timeout, CancellationToken cancel) =>
        agent.Class switch
        {
            "ocf" => await OfOcf(agent, timeout, cancel),
            "stonith" => await OfFencing(agent, timeout, cancel),
            "ha" when BuiltIn(agent) is { } known => new AgentDescription.Known(known),
            "lsb" => OfScript(agent),
            "service" when OfScript(agent) is AgentDescription.Known script => script,
            "systemd" or "service" => await OfUnit(agent, timeout, cancel),
            _ => new AgentDescription.Absent($"unknown agent {SafeText.Of(agent.ToString())}"),
        };

    private async Task<AgentDescription> OfOcf(AgentName agent, TimeSpan timeout, CancellationToken cancel)
    {
        var (path, error, code) = AgentPaths.Find(ocfRoot, agent);
        if (error.Length > 0)
        {
            return Missing(error, code);
        }

        var environment = new Dictionary<string, string>(s_environment, StringComparer.Ordinal)
        {
            ["OCF_ROOT"] = ocfRoot,
            ["OCF_RA_VERSION_MAJOR"] = "1",
            ["OCF_RA_VERSION_MINOR"] = "1",
            ["OCF_RESOURCE_TYPE"] = agent.Type,
            ["OCF_RESOURCE_PROVIDER"] = agent.Provider ?? "heartbeat",
            ["OCF_RESOURCE_INSTANCE"] = agent.Type,
        };
        var description = await RunMetadataAction(agent, path, [path, "meta-data"], environment, "", timeout, cancel);
        return description is AgentDescription.Known known
            ? known with { Warnings = known.Warnings.AddRange(ToolPaths.Missing(path, File.Exists)) } : description;
    }

    private async Task<AgentDescription> OfFencing(AgentName agent, TimeSpan timeout, CancellationToken cancel)
    {
        var (path, error, code) = AgentPaths.Find(fenceDirectory, agent);
        return error.Length > 0
            ? Missing(error, code)
            : await RunMetadataAction(agent, path, [path, "-o", "metadata"], s_environment, "action=metadata\n", timeout, cancel);
    }

    private AgentDescription OfScript(AgentName agent)
    {
        var (_, error, code) = AgentPaths.Find(initDirectory, agent);
        return error.Length > 0
            ? Missing(error, code)
            : new AgentDescription.Known(new AgentMetadata { Agent = agent });
    }

    private async Task<AgentDescription> OfUnit(AgentName agent, TimeSpan timeout, CancellationToken cancel)
    {
        using var units = new SystemdAgent(runDirectory);
        var result = await units.Run(
            new AgentRequest { Agent = agent, ResourceId = agent.Type, Action = "validate-all", Timeout = timeout, Node = "" },
            cancel);
        return result switch
        {
            { Status: OperationStatus.Done, ExitCode: 0 } =>
                new AgentDescription.Known(
                    new AgentMetadata { Agent = agent }, await units.Advice(agent.Type, timeout, cancel))
                {
                    UnitTimeouts = await units.TimeoutsOf(agent.Type, timeout, cancel),
                },
            { Status: OperationStatus.NotInstalled } => new AgentDescription.Absent(result.ExitReason),
            _ => new AgentDescription.Unreadable(result.ExitReason),
        };
    }

    private static async Task<AgentDescription> RunMetadataAction(
        AgentName agent, string path, string[] arguments, Dictionary<string, string> environment, string input,
        TimeSpan timeout, CancellationToken cancel)
    {
        var end = await ChildProcess.Run(
            path, arguments, environment, input, timeout, cancel, AgentMetadataXml.MaxCharacters);
        return end switch
        {
            { SpawnError: not 0 } => new AgentDescription.Unreadable($"cannot execute {path}: {Marshal.GetPInvokeErrorMessage(end.SpawnError)}"),
            { TimedOut: true } => new AgentDescription.Unreadable(
                $"{path} did not return its metadata within {timeout.TotalSeconds:0.###} s and was killed"),
            { ExitCode: not 0 } => new AgentDescription.Unreadable(
                $"the metadata action of {path} exited with status {end.ExitCode}"),
            { IsTruncated: true } => new AgentDescription.Unreadable(
                $"the metadata of {path} is larger than {AgentMetadataXml.MaxCharacters} bytes"),
            _ => AgentMetadataXml.TryRead(agent, end.Output, out var metadata, out var error)
                ? new AgentDescription.Known(metadata!)
                : new AgentDescription.Unreadable($"the metadata of {path} is invalid: {error}"),
        };
    }

    private static AgentDescription Missing(string error, int exitCode) => exitCode == 5
        ? new AgentDescription.Absent(error)
        : new AgentDescription.Unreadable(error);
}

/// <summary>The result of fetching an agent's metadata.</summary>
public closed record AgentDescription
{
    /// <summary>The metadata was read successfully.</summary>
    /// <param name="Warnings">Problems with the agent on this host, one sentence each.</param>
    public sealed record Known(AgentMetadata Metadata, ValueList<string> Warnings = default) : AgentDescription
    {
        /// <summary>The timeouts of a systemd unit; none for any other agent.</summary>
        public UnitTimeouts UnitTimeouts { get; init; } = UnitTimeouts.None;
    }

    /// <summary>The agent is not installed on this host.</summary>
    public sealed record Absent(string Reason) : AgentDescription;

    /// <summary>The agent is installed, but its metadata could not be obtained or parsed.</summary>
    public sealed record Unreadable(string Reason) : AgentDescription;
}
