using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Balancing;

/// <summary>Delays the stops that would otherwise fail requests through a balancer.</summary>
/// <remarks>
/// <para>The directors take a server out when the intent to stop its resource is committed. The stop runs after they
/// have all reported that, and open requests have had time to finish.</para>
/// <para>With direct routing, two more stops wait. The virtual IP waits as long as a server on its node does, because
/// the next director would not know that server's open requests. The balancer waits until another node has the
/// address, and routers have had time to change their route, because clients send to this host until then.</para>
/// <para>Each wait is limited, and ends at once without quorum. It can therefore never prevent a stop.</para>
/// </remarks>
/// <param name="agents">Runs the operations.</param>
/// <param name="context">The access to the cluster.</param>
public sealed class BalancerStopDelay(IResourceAgents agents, AgentContext context) : IResourceAgents
{
    /// <summary>How long a stop waits for the directors' reports.</summary>
    internal static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        if (request.Action is not (OperationName.Stop or OperationName.Demote) || !context.Facts.IsActive)
        {
            return agents.Run(request, cancel);
        }

        var (cib, id) = (context.Committed(), InstanceId.ResourceOf(request.ResourceId));
        if (request.Agent == BalancerReport.Agent)
        {
            return HandsOver(id, request.Node) ? RunAfterHandover(request, id, cancel) : agents.Run(request, cancel);
        }

        var served = request.Action == OperationName.Stop ? ClusterServerRules.ServedBy(cib, request.Node, id) : [];
        return served.Union(ClusterServerRules.DrainingAt(cib, request.Node, id))
            .Where(balancer => Reports(balancer.Id).Any()).ToList() is [_, ..] balancers
            ? RunAfterDrain(request, balancers, cancel) : agents.Run(request, cancel);
    }

    private IEnumerable<BalancerReport> Reports(string balancer) =>
        BalancerReport.Published(context.Committed(), balancer);

    // A balancer that has failed forwards nothing, so it has no reason to wait.
    private bool HandsOver(string balancer, string node)
    {
        var reports = Reports(balancer).ToLookup(report => report.Node == node);
        return reports[true].Any(own => own is { Forward: "direct", Problem: "" }) && reports[false].Any();
    }

    private async Task<AgentResult> RunAfterHandover(AgentRequest request, string balancer, CancellationToken cancel)
    {
        bool IsAlone() => !HandsOver(balancer, request.Node);
        bool HasSuccessor() => Reports(balancer).Any(other => other.Node != request.Node && other.Active);
        await Wait(() => IsAlone() || HasSuccessor(), ReportTimeout, cancel);
        await Wait(IsAlone, ClusterServerRules.RouteChangeDelay(context.Committed().Configuration, balancer), cancel);
        return await agents.Run(request, cancel);
    }

    private async Task<AgentResult> RunAfterDrain(
        AgentRequest request, List<Balancer> balancers, CancellationToken cancel)
    {
        bool IsOut() => !balancers.SelectMany(balancer => Reports(balancer.Id)).SelectMany(report => report.Servers)
            .Any(server => server.Name == request.Node && server.State == BalancerServerReport.In);
        var names = string.Join(", ", balancers.Select(one => $"'{one.Id}'"));
        context.Log($"Waiting to {request.Action} {request.ResourceId}, so that the load {(balancers.Count == 1 ? "balancer" : "balancers")} {names} can first stop sending new connections to this node.");
        await Wait(IsOut, ReportTimeout, cancel);
        await Wait(static () => false, balancers.Max(balancer => balancer.StopDelay), cancel);
        return await agents.Run(request, cancel);
    }

    private async Task Wait(Func<bool> isDone, TimeSpan most, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(most, context.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        while (most > TimeSpan.Zero && !end.IsCancellationRequested && context.Facts.NextChange(end.Token) is var change
            && context.Facts.IsActive && !isDone())
        {
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancel.ThrowIfCancellationRequested();
    }
}
