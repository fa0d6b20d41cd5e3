using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>Runs <see cref="ClientRun"/> over many seeds.</summary>
public sealed class ClientSeedTests
{
    private const int GateSeeds = 100;

    [Fact]
    public void Clients_are_served_whenever_a_node_can_serve_them() => Assert.Empty(Problems(0, GateSeeds, 30));

    [Fact, Trait("Tier", "full/sim")]
    public void Clients_are_served_in_many_seeds() => Assert.Empty(Problems(GateSeeds, 2000, 0));

    internal static int Print(int first, int count, int lines) =>
        SeedProblems.Print(Problems(first, count, lines), count);

    private static IEnumerable<string> Problems(int first, int count, int lines) =>
        SeedProblems.Of(first, count, seed =>
        {
            using var run = new ClientRun(seed).Run();
            return run.Cluster.World.Violation.Length == 0 ? null : run.Explain(lines);
        });
}
