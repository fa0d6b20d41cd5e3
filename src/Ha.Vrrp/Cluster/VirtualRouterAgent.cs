using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Vrrp.Config;
using Ha.Vrrp.Daemon;

namespace Ha.Vrrp.Cluster;

/// <summary>The ha:virtual-router agent, which runs a VRRP router as a promotable clone. The scheduler decides which
/// nodes may be active and in which order; a separate real-time process speaks VRRP and manages the
/// addresses.</summary>
/// <param name="facts">The agent's access to the cluster state.</param>
/// <param name="processes">Returns the process handle for a resource ID.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Writes a log message.</param>
public sealed class VirtualRouterAgent(
    IRouterFacts facts, Func<string, IRouterProcess> processes, TimeProvider time, Action<string> log)
    : IResourceAgents, IDisposable
{
    /// <summary>The entry that registers this agent as a built-in agent.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = VirtualRouterParameters.Metadata,
        Create = around => new VirtualRouterAgent(
            around.Routers,
            id => new RouterChild(Path.Combine(around.RunDirectory, "vrrp"), id, around.Facts.Self, around.Time),
            around.Time, around.Log),
        Parser = new("HA2151", static (id, values) => VirtualRouterParameters.Read(id, values).Mistakes),
        CheckFile = VirtualRouterChecks.Check,
        Section = VrrpReader.InClusterFile,
    };

    private readonly Lock _gate = new();
    private readonly Dictionary<string, RouterInstance> _instances = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var began = time.GetTimestamp();
        var id = InstanceId.ResourceOf(request.ResourceId);
        var (router, errors) = VirtualRouterParameters.Read(id, request.Parameters);

        // A stop or a probe finds the process by the resource's ID, whatever the parameters are.
        if (router is null && request.Action != OperationName.Stop && !request.IsProbe)
        {
            return AgentResult.Rejected(errors);
        }

        var (code, reason) = await Act(request, id, router, cancel);
        return new AgentResult(
            code == 5 ? OperationStatus.NotInstalled : OperationStatus.Done, code, SafeText.Of(reason),
            time.GetElapsedTime(began));
    }

    /// <summary>Stops watching the VRRP processes. They keep running, and the next daemon adopts them.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var instance in _instances.Values)
            {
                instance.Dispose();
            }

            _instances.Clear();
        }
    }

    private async Task<(int Code, string Reason)> Act(
        AgentRequest request, string id, ClusterRouter? router, CancellationToken cancel)
    {
        if (request.Action == OperationName.Notify)
        {
            return (0, "");
        }

        var instance = InstanceOf(id, router, request.Parameters);
        try
        {
            return request.Action switch
            {
                OperationName.Start => await instance.Start(request.Timeout, cancel),
                OperationName.Stop => await instance.Stop(request.Timeout, cancel),
                OperationName.Promote => await instance.Promote((ulong)request.IntendedAt, request.Timeout, cancel),
                OperationName.Demote => await instance.Demote(request.Timeout, cancel),
                OperationName.Monitor when router is null => instance.IsAlive
                    ? (OcfExit.Failed, "the VRRP process runs with earlier parameters") : (OcfExit.NotRunning, ""),
                OperationName.Monitor when request.IsProbe => await instance.Probe(cancel),
                OperationName.Monitor => instance.Monitor(request.Expected),
                "validate-all" => instance.Validate(),
                _ => (3, $"ha:virtual-router does not support the action {SafeText.Of(request.Action)}"),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (1, e.Message);
        }
    }

    private RouterInstance InstanceOf(string id, ClusterRouter? router, ValueMap<string> parameters)
    {
        lock (_gate)
        {
            if (!_instances.TryGetValue(id, out var instance))
            {
                instance = new RouterInstance(facts, processes(id), time, text => log($"{id}: {text}"));
                _instances.Add(id, instance);
            }

            if (router is not null)
            {
                instance.Set(router, parameters);
            }

            return instance;
        }
    }
}
