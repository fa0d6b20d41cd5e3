using Ha.Api.Procedures;
using Ha.Health;
using Ha.Policy;

namespace Ha.Simulation.Fakes;

/// <summary>Runs a <see cref="ProcedureActor"/> in each daemon, and simulates its host.</summary>
internal sealed class SimulatedProcedures(SimulatedCluster cluster)
{
    private readonly HashSet<(string Host, int Incarnation)> _stopping = [];

    /// <summary>The IDs of the client processes that exist.</summary>
    public HashSet<string> Clients { get; } = [];

    public static string BootOf(SimulatedHost host) => $"boot-{host.Truth.Boots}";

    public void Connect(SimulatedHost host, string incarnation) => host.Daemon!.System.ActorOf(
        ProcedureActor.PropsOf(host.Node!, new ProcedurePorts(
            new OwnHost(incarnation, BootOf(host), Clients.Contains),
            (view, now) => Task.FromResult(new HealthInput(view, PolicyEngine.Plan(view.Cib, now), now, host.Local)),
            Stop)),
        "procedures");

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
