using System.Collections.Concurrent;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Determines from an OCF agent's metadata which parameter changes need a restart.</summary>
/// <remarks>The metadata is fetched once for each version of the agent's file, beside the first operation. That is
/// normally a probe, so a failover does not wait for it.</remarks>
/// <param name="ocfRoot">The OCF root directory, such as /usr/lib/ocf.</param>
public sealed class ReloadSupport(string ocfRoot)
{
    // How long a result waits for the metadata. Without it, every later parameter change restarts the resource.
    private static readonly TimeSpan s_waitLimit = TimeSpan.FromSeconds(2);

    private readonly AgentDescriptions _descriptions = new(ocfRoot, "", "", "");
    private readonly ConcurrentDictionary<AgentName, (DateTime Version, Task<ValueList<string>?> Names)> _known = new();

    /// <summary>Returns the parameters that need a restart; null if the agent has no reload-agent action.</summary>
    public static ValueList<string>? RestartParametersOf(AgentMetadata metadata)
    {
        if (!metadata.Actions.Any(action => action.Name == OperationName.ReloadAgent))
        {
            return null;
        }

        return metadata.Parameters.Where(one => !one.IsReloadable).Select(one => one.Name).ToValueList();
    }

    /// <summary>True if the operation is not recurring, and leaves the resource running with its parameters.</summary>
    public static bool LeavesRunning(AgentRequest request, int exitCode) =>
        request.Interval == TimeSpan.Zero
        && request.Action is not (OperationName.Stop or OperationName.Notify or OperationName.MigrateTo)
        && exitCode is OcfExit.Ok or OcfExit.RunningPromoted;

    /// <summary>Waits for an operation, and adds <see cref="AgentResult.RestartParameters"/> to its result.</summary>
    public async Task<AgentResult> AddTo(AgentRequest request, Task<AgentResult> operation)
    {
        if (request.Agent.Class != "ocf" || !LeavesRunning(request, OcfExit.Ok))
        {
            return await operation;
        }

        var names = NamesOf(request.Agent);
        var result = await operation;
        if (result.Status != OperationStatus.Done || !LeavesRunning(request, result.ExitCode))
        {
            return result;
        }

        try
        {
            return result with { RestartParameters = await names.WaitAsync(s_waitLimit, TimeProvider.System) };
        }
        catch (TimeoutException)
        {
            return result;
        }
    }

    private Task<ValueList<string>?> NamesOf(AgentName agent)
    {
        var (path, error, _) = AgentPaths.Find(Path.Combine(ocfRoot, "resource.d"), agent.Provider ?? "heartbeat", agent.Type);
        if (error.Length > 0)
        {
            return Task.FromResult<ValueList<string>?>(null);
        }

        var version = File.GetLastWriteTimeUtc(path);
        if (!_known.TryGetValue(agent, out var known) || known.Version != version)
        {
            _known[agent] = known = (version, Fetch(agent));
        }

        return known.Names;
    }

    private async Task<ValueList<string>?> Fetch(AgentName agent) =>
        await _descriptions.Describe(agent, AgentDescriptions.DefaultTimeout, CancellationToken.None)
            is AgentDescription.Known known ? RestartParametersOf(known.Metadata) : null;
}
