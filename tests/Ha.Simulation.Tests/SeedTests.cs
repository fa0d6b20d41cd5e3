using Ha.Simulation.Faults;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

[Collection("one world at a time")]
public sealed class SeedTests
{
    private const int GateLongSeeds = 60;
    private const int GateBriefSeeds = 1_000;
    private const int LongSeeds = 600;
    private const int BriefSeeds = 9_400;
    private const int FreshSeeds = 500;

    [Fact]
    public void A_quiet_cluster_runs_everything_once()
    {
        var run = new SeedRun(1, []).Run();
        Assert.True(run.Problem.Length == 0, run.Explain());
    }

    [Fact]
    public void Whatever_breaks_nothing_runs_twice_nothing_acknowledged_is_lost_and_all_is_well_in_the_end()
    {
        AssertNoProblem(0, GateLongSeeds);
        AssertNoProblem(FaultSchedule.FirstBriefSeed, GateBriefSeeds);
    }

    [Fact, Trait("Tier", "release/seeds")]
    public void The_rest_of_the_10000_seeds_break_no_invariant()
    {
        AssertNoProblem(GateLongSeeds, LongSeeds - GateLongSeeds);
        AssertNoProblem(FaultSchedule.FirstBriefSeed + GateBriefSeeds, BriefSeeds - GateBriefSeeds);
    }

    // ./test derives the first seed from the commit's hash: each commit tries new seeds, and a failure repeats.
    [Fact, Trait("Tier", "full/sim")]
    public void Seeds_chosen_by_the_commit_break_no_invariant() => AssertNoProblem(
        int.Parse(Environment.GetEnvironmentVariable("HA_TEST_FIRST_SEED") ?? "1000000", null), FreshSeeds);

    [Theory]
    [InlineData(3)]
    [InlineData(42)]
    [InlineData(77)]
    public void The_same_seed_gives_the_same_trace(int seed) =>
        Assert.Equal(new SeedRun(seed).Run().Cluster.TraceHash, new SeedRun(seed).Run().Cluster.TraceHash);

    // Actor systems are used again, by whichever run comes next in their thread: what was run before must not show.
    [Fact]
    public void A_hundred_seeds_give_the_same_traces_in_any_order_and_thread()
    {
        var seeds = Enumerable.Range(FaultSchedule.FirstBriefSeed, 100).ToList();
        var ascending = seeds.Select(TraceOf).ToList();
        var descending = seeds.AsEnumerable().Reverse().AsParallel().AsOrdered().WithDegreeOfParallelism(2)
            .WithExecutionMode(ParallelExecutionMode.ForceParallelism).Select(TraceOf).ToList();
        descending.Reverse();
        Assert.Equal(ascending, descending);
    }

    private static void AssertNoProblem(int first, int count)
    {
        var explained = "";
        var batch = SeedBatch.Run(first, count, onProblem: run => explained += ScheduleShrinker.Shrink(run).Explain());
        Console.WriteLine($"RAN: from seed {first}: {batch}");
        Assert.True(batch.Problems.IsEmpty, explained);
        Assert.Equal(count, batch.Seeds);
    }

    private static string TraceOf(int seed)
    {
        using var run = new SeedRun(seed).Run();
        return run.Cluster.TraceHash;
    }
}
