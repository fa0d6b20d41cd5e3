using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Simulation.Invariants;

namespace Ha.Simulation.Tests;

/// <summary>All invariants hold under random faults for resources that migrate and reload.</summary>
[Collection("one world at a time")]
public sealed class MigrationSeedTests
{
    [Fact, Trait("Tier", "full/sim")]
    public void A_migrating_resource_never_runs_twice_and_always_recovers()
    {
        var (problems, actions) = (new List<string>(), new HashSet<string>(StringComparer.Ordinal));
        for (var seed = 10_000; seed < 10_200 && problems.Count < 3; seed++)
        {
            using var run = new SeedRun(seed, null, LiveScenario.Configuration);
            run.Cluster.AddChecker(new ActionRecorder(run.Cluster, actions));
            if (run.Run().Problem.Length > 0)
            {
                problems.Add(run.Explain());
            }
        }

        Assert.True(problems.Count == 0, string.Join('\n', problems));
        Assert.Contains(OperationName.MigrateFrom, actions);
        Assert.Contains(OperationName.ReloadAgent, actions);
    }

    private sealed class ActionRecorder(SimulatedCluster cluster, HashSet<string> actions) : Checker(cluster)
    {
        public override void AgentBegins(SimulatedHost host, AgentRequest request) => actions.Add(request.Action);
    }
}
