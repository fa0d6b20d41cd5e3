using System.Collections.Concurrent;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Determines from an OCF agent's metadata which parameter changes need a restart, and which action applies
/// changes that need none.</summary>
/// <remarks>The metadata is fetched once for each version of the agent's file, beside the first operation. That is
/// normally a probe, so a failover does not wait for it.</remarks>
/// <param name="ocfRoot">The OCF root directory, such as /usr/lib/ocf.</param>
public sealed class ReloadSupport(string ocfRoot)
{
    // How long a result waits for the metadata. Without it, every later parameter change restarts the resource.
    private static readonly TimeSpan s_waitLimit = TimeSpan.FromSeconds(2);
    private static readonly Version s_reloadAgentSince = new(1, 1);

    private readonly AgentDescriptions _descriptions = new(ocfRoot, "", "", "");
    private readonly ConcurrentDictionary<AgentName, (DateTime Version, Task<AgentMetadata?> Metadata)> _known = new();

    /// <summary>Returns the parameters that need a restart; null if the agent cannot reload.</summary>
    public static ValueList<string>? RestartParametersOf(AgentMetadata metadata)
    {
        if (UsesLegacyReload(metadata))
        {
            return metadata.Parameters.Where(one => one.IsUnique).Select(one => one.Name).ToValueList();
        }

        if (!Advertises(metadata, OperationName.ReloadAgent))
        {
            return null;
        }

        return metadata.Parameters.Where(one => !one.IsReloadable).Select(one => one.Name).ToValueList();
    }

    /// <summary>True if the operation is not recurring, and leaves the resource running with its parameters.</summary>
    public static bool LeavesRunning(AgentRequest request, int exitCode) =>
        request.Interval == TimeSpan.Zero
        && request.Action is not (OperationName.Stop or OperationName.Notify or OperationName.MigrateTo)
        && exitCode is OcfExit.Ok or OcfExit.RunningPromoted or OcfExit.Degraded or OcfExit.DegradedPromoted;

    /// <summary>Runs an operation, and adds <see cref="AgentResult.RestartParameters"/> to its result.</summary>
    /// <remarks>Plans and the history call every reload reload-agent, so nodes of earlier releases understand them.
    /// Only the call of an OCF 1.0 agent uses the other name.</remarks>
    public async Task<AgentResult> Run(IResourceAgents ocf, AgentRequest request, CancellationToken cancel)
    {
        if (request.Agent.Class != "ocf" || !LeavesRunning(request, OcfExit.Ok))
        {
            return await ocf.Run(request, cancel);
        }

        // Most probes find nothing, and then need no metadata.
        var isLaterProbe = request.Action == OperationName.Monitor && _known.ContainsKey(request.Agent);
        var fetch = isLaterProbe ? null : MetadataOf(request.Agent);
        var isLegacy = request.Action == OperationName.ReloadAgent && await fetch! is { } known
            && UsesLegacyReload(known);
        var result = await ocf.Run(isLegacy ? request with { Action = OperationName.Reload } : request, cancel);
        if (result.Status != OperationStatus.Done || !LeavesRunning(request, result.ExitCode))
        {
            return result;
        }

        try
        {
            fetch ??= MetadataOf(request.Agent);
            return await fetch.WaitAsync(s_waitLimit, TimeProvider.System, CancellationToken.None) is { } metadata
                ? result with { RestartParameters = RestartParametersOf(metadata) } : result;
        }
        catch (TimeoutException)
        {
            return result;
        }
    }

    // Since OCF 1.1, reload rereads the service's own configuration, and does not apply parameters.
    private static bool UsesLegacyReload(AgentMetadata metadata) =>
        (metadata.OcfVersion is null || metadata.OcfVersion < s_reloadAgentSince)
        && Advertises(metadata, OperationName.Reload) && !Advertises(metadata, OperationName.ReloadAgent);

    private static bool Advertises(AgentMetadata metadata, string action) =>
        metadata.Actions.Any(one => one.Name == action);

    private Task<AgentMetadata?> MetadataOf(AgentName agent)
    {
        var (path, error, _) = AgentPaths.Find(ocfRoot, agent);
        if (error.Length > 0)
        {
            return Task.FromResult<AgentMetadata?>(null);
        }

        var version = File.GetLastWriteTimeUtc(path);
        if (!_known.TryGetValue(agent, out var known) || known.Version != version)
        {
            _known[agent] = known = (version, Fetch(agent));
        }

        return known.Metadata;
    }

    private async Task<AgentMetadata?> Fetch(AgentName agent) =>
        await _descriptions.Describe(agent, AgentDescriptions.DefaultTimeout, CancellationToken.None)
            is AgentDescription.Known known ? known.Metadata : null;
}
