using Ha.Actors.Readiness;
using Ha.Balancing;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Checks;
using Ha.Resources.Readiness;
using static Ha.Simulation.Tests.Services.SimulatedService;

namespace Ha.Simulation.Tests.Services;

/// <summary>One daemon's view of a <see cref="SimulatedService"/>. The rules of the routed address and of the balancer
/// are the real ones, and only their input is simulated.</summary>
internal sealed class ServicePorts(
    SimulatedCluster cluster, SimulatedService service, SimulatedHost host, IResourceAgents agents)
    : IResourceAgents, IServiceProbes
{
    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(2);

    private RouteState? _route;
    private int _requests;

    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var (result, id) = (await agents.Run(request, cancel), request.ResourceId);
        if (request.Action == OperationName.Start && result.ExitCode == OcfExit.Ok)
        {
            service.Starts.Add((id, host.Name, cluster.Scheduler.Now));
            service.Faults.Remove((host.Name, ServiceFault.Hang));

            // systemd reports a simple service as started before it has executed the program.
            if (id == Application && Has(ServiceFault.MissingProgram))
            {
                host.Truth.Stop(id);
            }
        }

        result = request.Parameters.ContainsKey("announce") ? WithRoute(request, result) : result;
        if (request is { Agent.Class: "ha", Interval.Ticks: 0 })
        {
            host.Node?.Tell(new ObserveNow(id), null);
            await cluster.Scheduler.Delay(s_latency, CancellationToken.None);
        }

        return result;
    }

    public async Task<ProbeResult> Check(string resource, ServiceCheck check, bool isRemote)
    {
        var holder = service.Holder ?? "";
        var isBlocked = isRemote && service.Has(holder, ServiceFault.Firewall, ServiceFault.AdmitsOnlyClients);
        var isStalled = service.Has(holder, ServiceFault.Hang)
            || (isRemote && (Has(ServiceFault.SmallMtu) || service.Has(holder, ServiceFault.SmallMtu)));
        var passes = isRemote ? service.ServesClients && !isBlocked && !isStalled : service.AnswersOn(host.Name);
        var isSilent = !passes && (isBlocked || isStalled);
        await cluster.Scheduler.Delay(isSilent ? check.Timeout : s_latency, CancellationToken.None);
        var isRejected = service.RejectsCheck || (isRemote && service.RejectsOtherNodes)
            || check.Http?.Path == MistypedPath;
        return Has(ServiceFault.BrokenCheck) ? new("no script") { IsNotRun = true }
            : passes && isRejected ? new("status 401") { IsDoubtful = true }
            : new(passes ? "" : "no answer")
            {
                Stage = !isSilent ? null : isBlocked ? RemoteChecks.Connect : RemoteChecks.Response,
            };
    }

    public Task<Observation> Observe(Primitive primitive, Configuration configuration) =>
        Task.FromResult(primitive.Id switch
    {
        BalancerId => OfBalancer(),
        Address when primitive.Parameters.FindFirst("announce") is not null => OfRoute(),
        Address => new Observation(ResourceReadiness.Ready),
        _ => new Observation(
            Has(ServiceFault.MissingProgram) ? ResourceReadiness.NotReady("no program") : ResourceReadiness.Ready with
            {
                LocalState = host.Truth.Running.Contains(primitive.Id) ? service.LocalState : null,
                Digests = service.Program,
            })
        {
            IsRunning = primitive.Agent is { Class: "systemd" } && host.Truth.Running.Contains(primitive.Id),
        },
    });

    private bool Has(ServiceFault fault) => service.Has(host.Name, fault);

    private AgentResult WithRoute(AgentRequest request, AgentResult result)
    {
        if (!host.Truth.Running.Contains(Address))
        {
            _route = request.Action == OperationName.Stop && _route is not null
                ? _route with { IsRunning = false } : null;
            return result;
        }

        var isSent = !Has(ServiceFault.NoSession) && !Has(ServiceFault.NoExport);
        _route = new(isSent ? Advertisement.Sent : Advertisement.None, "no route", !Has(ServiceFault.NoSession));
        return isSent || request.Interval == TimeSpan.Zero
            ? result : result with { ExitCode = OcfExit.Degraded, ExitReason = _route.Reason };
    }

    private Observation OfRoute()
    {
        var sessions = Has(ServiceFault.NoSession) ? ResourceReadiness.NotReady("no session") : ResourceReadiness.Ready;
        Publish(RoutedAddressRules.SessionAttribute, sessions.IsNotReady ? "none" : "ipv4");
        return new(RoutedAddressRules.ReadinessOf(_route, sessions)) { Interval = Observation.ShortInterval };
    }

    private Observation OfBalancer()
    {
        if (!host.Truth.Running.Contains(BalancerId))
        {
            return ServerRules.NotRunning;
        }

        var state = Has(ServiceFault.NoServers) ? ServerState.Failing : ServerState.In;
        var report = new BalancerReport(
            BalancerId, host.Name, "10.0.0.100:80/tcp", "full-nat", host.Truth.Running.Contains(Address), "",
            [new("a", "", 1, state.ToString().ToLowerInvariant(), "")]);
        Publish(BalancerReport.AttributeOf(BalancerId), report.ToText());
        return ServerRules.ReadinessOf([new(new Server("a", null, 1, new ServiceCheck()), state)]);
    }

    private void Publish(string name, string value)
    {
        if (host.View is { IsActive: true } view
            && view.Cib.Status.Find(host.Name)?.Attributes.FindFirst(name)?.Value != value)
        {
            var id = $"agent-{host.Name}-{host.Incarnation}-{_requests++}";
            cluster.Scheduler.After(
                TimeSpan.Zero, () =>
                    cluster.Propose(host.Name, id, new CibChange.SetAttribute(host.Name, name, value, false, "")));
        }
    }
}
