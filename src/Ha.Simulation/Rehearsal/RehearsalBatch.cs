using Ha.InformationBase.Model;

namespace Ha.Simulation.Rehearsal;

/// <summary>Runs many failure simulations of one configuration in parallel, with one thread per core.</summary>
public static class RehearsalBatch
{
    /// <summary>Runs the lowest seeds that have the given fault kinds and summarizes the results.</summary>
    /// <param name="subject">The configuration under test.</param>
    /// <param name="kinds">The kinds of faults to simulate.</param>
    /// <param name="count">The number of runs.</param>
    /// <param name="cancel">Stops early; completed runs are still reported.</param>
    public static RehearsalReport Run(
        RehearsalSubject subject, ValueList<RehearsalFault> kinds, int count, CancellationToken cancel = default)
    {
        var seeds = kinds.IsEmpty ? [] : RehearsalSchedule.Seeds(kinds, count).ToArray();
        var outcomes = new RehearsalOutcome?[seeds.Length];
        var width = new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount };
        Parallel.For(0, seeds.Length, width, (index, loop) =>
        {
            if (cancel.IsCancellationRequested)
            {
                loop.Stop();
            }
            else
            {
                outcomes[index] = new RehearsalRun(subject, seeds[index]).Run();
            }
        });
        return RehearsalReport.Of(subject, outcomes.OfType<RehearsalOutcome>().ToValueList());
    }
}
