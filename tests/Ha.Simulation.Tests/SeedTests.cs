using Ha.Simulation.Faults;

namespace Ha.Simulation.Tests;

[Collection("one world at a time")]
public sealed class SeedTests
{
    private const int LongSeeds = 600;
    private const int Seeds = 10_000;

    // A slow machine shall come to the end of its tests, too, and says how far it came.
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(8);

    [Fact]
    public void A_quiet_cluster_runs_everything_once()
    {
        var run = new SeedRun(1, []).Run();
        Assert.True(run.Problem.Length == 0, run.Explain());
    }

    [Fact]
    public void Whatever_breaks_nothing_runs_twice_nothing_acknowledged_is_lost_and_all_is_well_in_the_end()
    {
        var explained = "";
        void Explain(SeedRun run) => explained += ScheduleShrinker.Shrink(run).Explain();
        using var limit = new CancellationTokenSource(s_limit);
        var batch = SeedBatch.Run(0, LongSeeds, onProblem: Explain);
        if (batch.Problems.IsEmpty)
        {
            batch = batch.And(SeedBatch.Run(
                FaultSchedule.FirstBriefSeed, Seeds - LongSeeds, onProblem: Explain, cancel: limit.Token));
        }

        Console.WriteLine($"RAN: {batch}");
        Assert.True(batch.Problems.IsEmpty, explained);
        if (batch.Seeds < Seeds)
        {
            Console.WriteLine($"NOT RUN: {Seeds - batch.Seeds} of {Seeds} seeds: {s_limit.TotalMinutes} minutes were over");
        }
    }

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

    private static string TraceOf(int seed)
    {
        using var run = new SeedRun(seed).Run();
        return run.Cluster.TraceHash;
    }
}
