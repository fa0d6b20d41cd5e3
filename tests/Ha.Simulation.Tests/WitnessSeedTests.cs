namespace Ha.Simulation.Tests;

/// <summary>Clusters whose last node is a witness, under every fault. Even seeds have a fence device, and odd seeds
/// only watchdogs.</summary>
[Collection("one world at a time")]
public sealed class WitnessSeedTests
{
    private const int First = 10_000;
    private const int GateSeeds = 80;
    private const int Seeds = 600;

    [Fact]
    public void A_witness_runs_nothing_and_all_invariants_hold() => Assert.Empty(Problems(First, GateSeeds));

    [Fact, Trait("Tier", "full/sim")]
    public void The_same_holds_for_the_remaining_seeds() =>
        Assert.Empty(Problems(First + GateSeeds, Seeds - GateSeeds));

    [Theory]
    [InlineData(12_398)]
    [InlineData(12_890)]
    public void A_cleanup_releases_a_resource_that_is_blocked_after_repeated_fencing(int seed) =>
        Assert.Empty(Problems(seed, 1));

    /// <summary>Prints the problems of any range of seeds.</summary>
    internal static int Print(int first, int count)
    {
        var problems = Problems(first, count);
        problems.ForEach(Console.WriteLine);
        Console.WriteLine($"{problems.Count} problems");
        return problems.Count == 0 ? 0 : 1;
    }

    // Stops at the fifth problem.
    private static List<string> Problems(int first, int count)
    {
        var problems = new List<string>();
        for (var seed = first; seed < first + count && problems.Count < 5; seed++)
        {
            var hasDevice = seed % 2 == 0;
            using var run = new SeedRun(seed, null, (random, nodes) => Scenario.WithWitness(random, nodes, hasDevice));
            if (!hasDevice)
            {
                run.Cluster.WatchdogTimeout = TimeSpan.FromSeconds(5);
            }

            if (run.NodeCount >= 3 && run.Run().Problem.Length > 0)
            {
                problems.Add(run.Explain());
            }
        }

        return problems;
    }
}
