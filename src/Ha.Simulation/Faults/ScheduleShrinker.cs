using Ha.InformationBase.Model;

namespace Ha.Simulation.Faults;

/// <summary>Minimizes the fault schedule of a failed run by removing ever smaller chunks, as long as the run still
/// fails in the same way (delta debugging).</summary>
public static class ScheduleShrinker
{
    /// <summary>The maximum number of runs in one search; more runs rarely shorten the schedule further.</summary>
    public const int MaxRuns = 200;

    /// <summary>Returns the shortest failing schedule found.</summary>
    /// <param name="faults">The schedule of the failed run.</param>
    /// <param name="fails">Runs a shorter schedule and returns true if it fails in the same way.</param>
    public static ValueList<Fault> Shrink(ValueList<Fault> faults, Func<ValueList<Fault>, bool> fails)
    {
        var kept = faults;
        var size = Math.Max(1, kept.Count / 2);
        for (var runs = 0; runs < MaxRuns;)
        {
            var before = kept.Count;
            for (var start = 0; start < kept.Count && runs < MaxRuns;)
            {
                var fewer = kept.Where((_, index) => index < start || index >= start + size).ToValueList();
                runs++;
                if (fails(fewer))
                {
                    kept = fewer;
                }
                else
                {
                    start += size;
                }
            }

            if (size == 1 && kept.Count == before)
            {
                break;
            }

            size = Math.Max(1, size / 2);
        }

        return kept;
    }

    /// <summary>Returns a run of the same seed with a minimized schedule that violates the same invariant, or the
    /// original run if the failure does not reproduce.</summary>
    public static SeedRun Shrink(SeedRun failed)
    {
        // Compare only the invariant's number. The rest of the message contains times and names, which vary.
        var number = failed.Problem.Split(':')[0];
        bool Fails(ValueList<Fault> faults) =>
            ProblemOf(failed.Seed, faults).Split(':')[0] == number;
        var faults = failed.Faults.Take(failed.FaultCount).ToValueList();
        return Fails(faults) ? new SeedRun(failed.Seed, Shrink(faults, Fails)).Run() : failed;
    }

    private static string ProblemOf(int seed, ValueList<Fault> faults)
    {
        using var run = new SeedRun(seed, faults).Run();
        return run.Problem;
    }
}
