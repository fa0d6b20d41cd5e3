using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Vrrp.Protocol;

namespace Ha.Simulation.Fakes;

/// <summary>Implements the ha:virtual-router agent for one simulated daemon, and passes all other requests to the
/// wrapped agents.</summary>
internal sealed class SimulatedRouterAgents(
    SimulatedRouters routers, SimulatedHost host, SimulatedScheduler scheduler, IResourceAgents others,
    IAgentChecker checker) : IResourceAgents
{
    private static readonly TimeSpan s_took = TimeSpan.FromMilliseconds(2);

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        if (request.Agent is not { Class: "ha", Type: "virtual-router" })
        {
            return await others.Run(request, cancel);
        }

        checker.AgentBegins(host.Name, request);
        var boot = host.Truth.Boots;
        await scheduler.Delay(s_took, CancellationToken.None);
        var isThere = !cancel.IsCancellationRequested && host.Truth.IsPowered && host.Truth.Boots == boot;
        var code = isThere ? Act(request) : 1;
        var result = new AgentResult(
            isThere ? OperationStatus.Done : OperationStatus.Cancelled, code, code == 1 ? "simulated failure" : "", s_took);
        checker.AgentEnds(host.Name, request, result);
        return result;
    }

    private int Act(AgentRequest request)
    {
        var id = InstanceId.ResourceOf(request.ResourceId);
        var router = routers.Find(host, id);
        var isFenced = request.Parameters.GetValueOrDefault("class") == "fenced";
        switch (request.Action)
        {
            case OperationName.Start:
                if (router is null)
                {
                    routers.Start(host, id, request.Parameters);
                    host.Truth.Start(request.ResourceId);
                }

                return 0;
            case OperationName.Stop:
                if (!routers.ForgetsRelease || !isFenced)
                {
                    router?.End();
                }

                host.Truth.Stop(request.ResourceId);
                return 0;
            case OperationName.Promote when router is not null:
                if (isFenced)
                {
                    router.Grant((ulong)request.IntendedAt);
                }
                else
                {
                    router.Order(VirtualRouterEventKind.TakeOver);
                }

                return router.IsActive ? 0 : 1;
            case OperationName.Demote when router is not null:
                if (!routers.ForgetsRelease || !isFenced)
                {
                    router.Order(isFenced ? VirtualRouterEventKind.GrantCalledBack : VirtualRouterEventKind.Yield);
                }

                return 0;
            case OperationName.Monitor when router is null:
                return 7;
            case OperationName.Monitor when request.Interval > TimeSpan.Zero && !isFenced:
                return request.Expected;
            case OperationName.Monitor:
                return router!.IsActive ? 8 : 0;
            default:
                return router is null ? 7 : 0;
        }
    }
}
