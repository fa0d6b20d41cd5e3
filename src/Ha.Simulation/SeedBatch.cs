using Ha.InformationBase.Model;

namespace Ha.Simulation;

/// <summary>Many seeds, on all cores, and what they add up to.</summary>
/// <param name="Seeds">How many ran.</param>
/// <param name="Hours">Simulated hours.</param>
/// <param name="Faults">Injected faults.</param>
/// <param name="Events">Steps of all schedulers.</param>
/// <param name="LongestHealing">The longest that all was not well after the faults.</param>
/// <param name="LongestForming">The longest without an epoch of all after the faults.</param>
/// <param name="Problems">Seed and problem of those that failed, by seed.</param>
public sealed record SeedBatch(
    int Seeds, double Hours, long Faults, long Events, TimeSpan LongestHealing, TimeSpan LongestForming,
    ValueList<(int Seed, string Problem)> Problems)
{
    /// <summary>Every so many seeds one runs twice, the second time with each replica working for itself: the same seed
    /// gives the same run.</summary>
    private const int SeedsBetweenDoubles = 100;

    /// <summary>Nothing has run yet.</summary>
    public static SeedBatch None { get; } = new(0, 0, 0, 0, TimeSpan.Zero, TimeSpan.Zero, []);

    /// <summary>How many seeds ran twice, and gave the same trace.</summary>
    public int Doubles { get; init; }

    /// <summary>Runs seeds in the order of their numbers.</summary>
    /// <param name="first">The first.</param>
    /// <param name="count">How many.</param>
    /// <param name="mostProblems">No new seed begins after so many problems.</param>
    /// <param name="onProblem">Told of each run that failed.</param>
    /// <param name="life">How long each cluster lives with faults far apart; zero for a short life of many.</param>
    /// <param name="cancel">No new seed begins afterwards.</param>
    /// <param name="isWanted">Leaves out the others; null for all.</param>
    public static SeedBatch Run(
        int first, int count, int mostProblems = 1, Action<SeedRun>? onProblem = null, TimeSpan life = default,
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

            using var run = new SeedRun(seed, null, life: life).Run();
            using var again = seed % SeedsBetweenDoubles == 0
                ? new SeedRun(seed, null, life: life) { IsSharing = false }.Run() : null;
            if (again is not null && again.Cluster.TraceHash != run.Cluster.TraceHash)
            {
                run.Deviate();
            }

            lock (gate)
            {
                batch = batch.With(run, again is not null);
                if (run.Problem.Length > 0)
                {
                    onProblem?.Invoke(run);
                    if (batch.Problems.Count >= mostProblems)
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
        + $"formed after {LongestForming.TotalSeconds:0} s at most, {Doubles} run twice alike, {Problems.Count} problems";

    /// <summary>Both together.</summary>
    public SeedBatch And(SeedBatch other) => new(
        Seeds + other.Seeds, Hours + other.Hours, Faults + other.Faults, Events + other.Events,
        LongestHealing > other.LongestHealing ? LongestHealing : other.LongestHealing,
        LongestForming > other.LongestForming ? LongestForming : other.LongestForming,
        Problems.AddRange(other.Problems))
        {
            Doubles = Doubles + other.Doubles,
        };

    private SeedBatch With(SeedRun run, bool isDouble) => new(
        Seeds + 1, Hours + run.Cluster.Scheduler.Now.TotalHours, Faults + run.BreakCount,
        Events + run.Cluster.Scheduler.Steps,
        run.HealedAfter > LongestHealing ? run.HealedAfter : LongestHealing,
        run.FormedAfter > LongestForming ? run.FormedAfter : LongestForming,
        run.Problem.Length == 0 ? Problems : Problems.Add((run.Seed, run.Problem)))
        {
            Doubles = Doubles + (isDouble ? 1 : 0),
        };
}
