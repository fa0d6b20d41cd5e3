namespace Ha.Simulation.Tests;

/// <summary>Clusters of three to five nodes that are fenced by fence_scsi and watchdogs, under every fault. In half
/// of the seeds, the last node is a witness.</summary>
[Collection("one world at a time")]
public sealed class StorageSeedTests
{
    private const int First = 10_000;
    private const int GateSeeds = 40;
    private const int Seeds = 1_000;
    private const int MaxProblems = 10;

    [Fact]
    public void All_invariants_hold_with_storage_fencing() => Assert.Empty(Problems(First, GateSeeds));

    [Fact, Trait("Tier", "full/sim")]
    public void The_same_holds_for_the_remaining_seeds() =>
        Assert.Empty(Problems(First + GateSeeds, Seeds - GateSeeds));

    [Theory]
    [InlineData(11350)] // A node shut down before its probes, and was not fenced.
    [InlineData(12810)] // A daemon that exited before its probes disarmed the watchdog.
    [InlineData(16778)]
    [InlineData(11170)] // A start relied on a resource that the target of a failed fencing had stopped.
    [InlineData(17565)]
    [InlineData(13566)] // A node canceled its own fencing at a change of membership.
    [InlineData(14723)]
    [InlineData(14944)]
    [InlineData(19535)] // A committed result was repeated after a cleanup.
    public void A_seed_that_once_found_a_bug_passes(int seed) => Assert.Empty(Problems(seed, 1));

    /// <summary>Prints the problems of any range of seeds, each with the last lines of its trace.</summary>
    internal static int Print(int first, int count, int lines)
    {
        var problems = Problems(first, count, lines);
        problems.ForEach(Console.WriteLine);
        Console.WriteLine($"{problems.Count} problems{(problems.Count < MaxProblems ? $" in {count} seeds" : "")}");
        return problems.Count == 0 ? 0 : 1;
    }

    internal static SeedRun RunOf(int seed)
    {
        var (hasWitness, hasStore) = (seed / 2 % 2 == 1, seed % 12 < 2);
        var run = new SeedRun(
            seed, null, (random, nodes) => Scenario.WithStorageFencing(random, nodes, hasWitness, hasStore),
            nodes: seed % 7 < 5 ? 3 : (seed % 7) - 1);
        run.Cluster.WatchdogTimeout = TimeSpan.FromSeconds(5);
        if (seed % 5 == 0)
        {
            DisconnectOneHost(run.Cluster, run.NodeCount);
        }

        return run;
    }

    private static List<string> Problems(int first, int count, int lines = 80)
    {
        var problems = new List<string>();
        for (var seed = first; seed < first + count && problems.Count < MaxProblems; seed++)
        {
            using var run = RunOf(seed);
            if (run.Run().Problem.Length > 0)
            {
                problems.Add(lines > 0 ? run.Explain(lines) : $"seed {seed}: {run.Problem}");
            }
        }

        return problems;
    }

    private static void DisconnectOneHost(SimulatedCluster cluster, int nodes)
    {
        var random = cluster.Streams.Of("storage");
        var (host, from) = ($"n{1 + random.Next(nodes)}", TimeSpan.FromSeconds(random.Next(25)));
        cluster.Scheduler.After(from, () => cluster.Reservations.Disconnected.Add(host));
        cluster.Scheduler.After(
            from + TimeSpan.FromSeconds(1 + random.Next(20)), () => cluster.Reservations.Disconnected.Remove(host));
    }
}
