using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Vrrp.Balancing;

/// <summary>Delays the stop of a resource that a balancer's <c>servers-of</c> names. The directors take the server out
/// when the stop's intent is committed. The stop runs after they have all reported that, and open requests have had
/// time to finish.</summary>
/// <remarks>The wait is limited, and ends at once without quorum. It can therefore never prevent a stop.</remarks>
/// <param name="agents">Runs the operations.</param>
/// <param name="context">The access to the cluster.</param>
public sealed class BalancerStopDelay(IResourceAgents agents, AgentContext context) : IResourceAgents
{
    /// <summary>How long a stop waits for the directors' reports.</summary>
    internal static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public Task<AgentResult> Run(AgentRequest request, CancellationToken cancel) =>
        request.Action == OperationName.Stop && context.Facts.IsActive
        && ClusterServerRules.ServedBy(context.Committed(), request.Node, InstanceId.ResourceOf(request.ResourceId))
            .FindAll(balancer => Reports(balancer).Any()) is [_, ..] balancers
            ? RunLater(request, balancers, cancel) : agents.Run(request, cancel);

    private IEnumerable<BalancerReport> Reports(Balancer balancer) =>
        BalancerReport.Published(context.Committed(), balancer.Id);

    private async Task<AgentResult> RunLater(AgentRequest request, List<Balancer> balancers, CancellationToken cancel)
    {
        bool IsOut() => !balancers.SelectMany(Reports).SelectMany(report => report.Servers)
            .Any(server => server.Name == request.Node && server.State == BalancerServerReport.In);
        var names = string.Join(", ", balancers.Select(one => $"'{one.Id}'"));
        context.Log($"Waiting to stop {request.ResourceId}, so that the load {(balancers.Count == 1 ? "balancer" : "balancers")} {names} can first stop sending new connections to this node.");
        await Wait(IsOut, ReportTimeout, cancel);
        await Wait(static () => false, balancers.Max(balancer => balancer.StopDelay), cancel);
        return await agents.Run(request, cancel);
    }

    private async Task Wait(Func<bool> isDone, TimeSpan most, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(most, context.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        while (!end.IsCancellationRequested && context.Facts.NextChange(end.Token) is var change
            && context.Facts.IsActive && !isDone())
        {
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancel.ThrowIfCancellationRequested();
    }
}
