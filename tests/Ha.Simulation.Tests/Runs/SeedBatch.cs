using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests.Runs;

/// <summary>The totals of a batch of simulation runs, one per seed. <see cref="Run"/> executes a batch in parallel on
/// all cores.</summary>
/// <param name="Seeds">The number of seeds that ran.</param>
/// <param name="Hours">Total simulated hours.</param>
/// <param name="Faults">The number of injected faults.</param>
/// <param name="Events">The total number of steps of the runs' event loops.</param>
/// <param name="LongestHealing">The longest time from the end of the faults until a cluster was healthy.</param>
/// <param name="LongestForming">The longest time from the end of the faults until all nodes were in one epoch.</param>
/// <param name="Problems">The seed and the invariant violation of each failed run.</param>
public sealed record SeedBatch(
    int Seeds, double Hours, long Faults, long Events, TimeSpan LongestHealing, TimeSpan LongestForming,
    ValueList<(int Seed, string Problem)> Problems)
{
    /// <summary>Every Nth seed runs twice, to check that runs are deterministic; this is N. The second run disables the
    /// cache that the simulated replicas share.</summary>
    private const int DeterminismCheckInterval = 100;

    /// <summary>The totals of an empty batch.</summary>
    public static SeedBatch None { get; } = new(0, 0, 0, 0, TimeSpan.Zero, TimeSpan.Zero, []);

    /// <summary>The number of seeds that ran twice so that their trace hashes could be compared.</summary>
    public int RepeatedSeeds { get; init; }

    /// <summary>Runs a range of consecutive seeds.</summary>
    /// <param name="first">The first seed.</param>
    /// <param name="count">The number of seeds.</param>
    /// <param name="maxProblems">No more seeds are started after this many failures.</param>
    /// <param name="onProblem">Called for each failed run.</param>
    /// <param name="duration">The simulated duration of a long run with widely spaced faults; zero for a short run with
    /// dense faults.</param>
    /// <param name="cancel">Stops further seeds from starting.</param>
    /// <param name="isWanted">Selects the seeds to run; null runs all.</param>
    public static SeedBatch Run(
        int first, int count, int maxProblems = 1, Action<SeedRun>? onProblem = null, TimeSpan duration = default,
        CancellationToken cancel = default, Func<int, bool>? isWanted = null)
    {
        var gate = new Lock();
        var batch = None;
        var width = new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount };
        Parallel.For(first, first + count, width, (seed, loop) =>
        {
            if (cancel.IsCancellationRequested)
            {
                loop.Stop();
                return;
            }

            if (isWanted?.Invoke(seed) is false)
            {
                return;
            }

            using var run = new SeedRun(seed, null, duration: duration).Run();
            using var again = seed % DeterminismCheckInterval == 0
                ? new SeedRun(seed, null, duration: duration) { IsSharing = false }.Run() : null;
            if (again is not null && again.Cluster.TraceHash != run.Cluster.TraceHash)
            {
                run.MarkNondeterministic();
            }

            lock (gate)
            {
                batch = batch.With(run, again is not null);
                if (run.Problem.Length > 0)
                {
                    onProblem?.Invoke(run);
                    if (batch.Problems.Count >= maxProblems)
                    {
                        loop.Stop();
                    }
                }
            }
        });
        return batch;
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Seeds} seeds, {Hours:0.0} simulated hours, {Faults} faults, {Events} events, healed after {LongestHealing.TotalSeconds:0} s at most, "
        + $"formed after {LongestForming.TotalSeconds:0} s at most, {RepeatedSeeds} run twice alike, {Problems.Count} problems";

    /// <summary>Returns the combined totals of this batch and another.</summary>
    public SeedBatch Combine(SeedBatch other) => new(
        Seeds + other.Seeds, Hours + other.Hours, Faults + other.Faults, Events + other.Events,
        LongestHealing > other.LongestHealing ? LongestHealing : other.LongestHealing,
        LongestForming > other.LongestForming ? LongestForming : other.LongestForming,
        Problems.AddRange(other.Problems))
        {
            RepeatedSeeds = RepeatedSeeds + other.RepeatedSeeds,
        };

    private SeedBatch With(SeedRun run, bool isDouble) => new(
        Seeds + 1, Hours + run.Cluster.Scheduler.Now.TotalHours, Faults + run.NonRepairFaultCount,
        Events + run.Cluster.Scheduler.Steps,
        run.HealedAfter > LongestHealing ? run.HealedAfter : LongestHealing,
        run.FormedAfter > LongestForming ? run.FormedAfter : LongestForming,
        run.Problem.Length == 0 ? Problems : Problems.Add((run.Seed, run.Problem)))
        {
            RepeatedSeeds = RepeatedSeeds + (isDouble ? 1 : 0),
        };
}
