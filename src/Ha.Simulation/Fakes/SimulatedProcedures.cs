using Ha.Api.Procedures;
using Ha.Api.Procedures.ClusterTests;
using Ha.Health;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Simulation.Fakes;

/// <summary>Runs a <see cref="ProcedureActor"/> in each daemon, and simulates its host.</summary>
internal sealed class SimulatedProcedures(SimulatedCluster cluster)
{
    private static readonly TimeSpan s_faultTime = TimeSpan.FromSeconds(60);

    private readonly HashSet<(string Step, string Kind)> _tested = [];
    private readonly HashSet<(string Host, int Incarnation)> _stopping = [];

    /// <summary>The IDs of the client processes that exist.</summary>
    public HashSet<string> Clients { get; } = [];

    public static string BootOf(SimulatedHost host) => $"boot-{host.Truth.Boots}";

    public void Connect(SimulatedHost host, string incarnation) => host.Daemon!.System.ActorOf(
        ProcedureActor.PropsOf(host.Node!, new ProcedurePorts(
            new OwnHost(incarnation, BootOf(host), Clients.Contains),
            (view, now) => Task.FromResult(new HealthInput(view, PolicyEngine.Plan(view.Cib, now), now, host.Local)),
            Stop, action => Task.FromResult<TestOutcome?>(Test(host, action)))),
        "procedures");

    private TestOutcome Test(SimulatedHost host, TestAction action)
    {
        if (_tested.Add((action.StepId, action.Kind)) && FaultOf(host, action) is { } fault)
        {
            cluster.Scheduler.After(TimeSpan.FromSeconds(2), fault);
        }

        return new(Outages: [], Host: new TestedHost(host.Name, "", "", "", []));
    }

    private Action? FaultOf(SimulatedHost host, TestAction action) => action.Kind switch
    {
        TestStep.Kill => () => action.Services.ToList().ForEach(id => host.Truth.Stop(id)),
        TestStep.RestartDaemon => () => cluster.Leave(host.Name, keepsResources: true, TimeSpan.FromSeconds(2)),
        TestStep.HangDaemon => () => cluster.Pause(host.Name, s_faultTime, withEngine: false),
        TestStep.CutLink => () => CutLink(host),
        TestStep.Isolate => () => Isolate(host),
        _ => null,
    };

    private void Isolate(SimulatedHost host)
    {
        CutLink(host);
        cluster.KillDaemon(host.Name);
        host.Truth.MarkedEpoch = null;
        cluster.Scheduler.After(TimeSpan.FromSeconds(1), () => cluster.StartDaemon(host.Name));
    }

    private void CutLink(SimulatedHost host)
    {
        cluster.Network.Split([.. cluster.Hosts.Select(one => one == host ? 1 : 0)]);
        cluster.Scheduler.After(s_faultTime, () => cluster.Network.Split([.. cluster.Hosts.Select(_ => 0)]));
    }

    private Task<string> Stop(DaemonStop stop)
    {
        foreach (var name in stop.Nodes.Where(name => _stopping.Add((name, cluster[name].Incarnation))))
        {
            // A real daemon stays until the others have recorded their shutdown.
            cluster[name].ExitTime = TimeSpan.FromSeconds(2);
            cluster.Leave(name, keepsResources: false, away: TimeSpan.FromDays(1));
        }

        return Task.FromResult("");
    }
}
