using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Resources.Fencing;

/// <summary>Refuses to start or promote resources on a node that <c>fence_sbd</c> could not reset. The scheduler
/// normally avoids such a node (<see cref="SbdReport"/>). This class covers the time before the report is committed,
/// and a coordinator that runs an older release.</summary>
/// <param name="agents">The agents that run all permitted operations.</param>
/// <param name="host">This host.</param>
/// <param name="configuration">Returns the committed configuration.</param>
internal sealed class SbdGuard(IResourceAgents agents, IHostReader host, Func<Configuration> configuration)
    : IResourceAgents
{
    private volatile Verified? _verified;

    /// <inheritdoc/>
    public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel) =>
        request.Action is OperationName.Start or OperationName.Promote or OperationName.MigrateFrom
        && !request.Agent.IsFencing
        && Problem(FencingDevices.SbdDevicesFor(configuration(), request.Node)) is { Length: > 0 } problem
            ? Task.FromResult(AgentResult.NotRun(1, $"this node is not allowed to start or promote resources: fence_sbd would be unable to reset the node, because {problem}"))
            : agents.Run(request, cancel);

    /// <summary>Returns why one of the devices could not reset this host, or an empty string if all could.</summary>
    public string Problem(ValueList<Primitive> devices)
    {
        // A watcher exits when its disk fails, and sbd then resets the host by itself. That must not be reported,
        // because the other nodes would refuse to take over. A daemon is therefore verified only once.
        if (devices.IsEmpty || (_verified is { } known && known.Devices == devices && known.Daemon.IsRunning(host)))
        {
            return "";
        }

        var daemon = SbdDaemon.Find(host);
        var problem = devices.Select(device => SbdDaemon.ProblemOf(daemon, device, host))
            .FirstOrDefault(text => text.Length > 0);
        _verified = problem is null ? new Verified(daemon!, devices) : null;
        return problem ?? "";
    }

    private sealed record Verified(SbdDaemon Daemon, ValueList<Primitive> Devices);
}
