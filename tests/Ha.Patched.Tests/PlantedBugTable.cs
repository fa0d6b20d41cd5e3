using Ha.InformationBase.Model;
using Ha.Simulation;
using Ha.Simulation.Faults;
using Ha.Simulation.Tests.Runs;

namespace Ha.Patched.Tests;

/// <summary>For each planted bug how many seeds it takes to find it: the table of bugs.md.</summary>
internal static class PlantedBugTable
{
    private const int Chunk = 16;

    /// <summary>How many seeds it took to find a planted bug, and how it showed; null when none of so many
    /// does.</summary>
    public static (int Seeds, string Problem)? Find(PlantedBug bug, int most)
    {
        for (var first = 0; first < most; first += Chunk)
        {
            var problems = Problems(bug, first, Math.Min(Chunk, most - first));
            foreach (var (seed, problem) in problems.OrderBy(problem => problem.Seed))
            {
                // A seed that fails without the bug has not found it.
                if (new SeedRun(seed).Run().Problem.Length == 0)
                {
                    return (seed + 1, problem);
                }
            }
        }

        return null;
    }

    /// <summary>The same among those seeds alone whose faults are all of these kinds: much faster where one knows which
    /// faults a bug needs. The first of all seeds that finds it may be an earlier one.</summary>
    public static (int Seeds, string Problem)? Hunt(PlantedBug bug, int most, IReadOnlyCollection<FaultKind> kinds)
    {
        for (var seed = 0; seed < most; seed++)
        {
            if (!new SeedRun(seed).Faults.All(fault => kinds.Contains(fault.Kind)))
            {
                continue;
            }

            var problems = Problems(bug, seed, 1);
            if (!problems.IsEmpty && new SeedRun(seed).Run().Problem.Length == 0)
            {
                return (seed + 1, problems[0].Problem);
            }
        }

        return null;
    }

    private static ValueList<(int Seed, string Problem)> Problems(PlantedBug bug, int first, int count)
    {
        PlantedBugs.Active = bug;
        try
        {
            return SeedBatch.Run(first, count, maxProblems: count).Problems;
        }
        finally
        {
            PlantedBugs.Active = PlantedBug.None;
        }
    }

    public static int Print(int most, IReadOnlyCollection<string> names)
    {
        var missed = 0;
        Console.WriteLine("| planted bug | seeds until found | as |\n| --- | --- | --- |");
        foreach (var bug in Enum.GetValues<PlantedBug>().Where(bug => bug != PlantedBug.None
            && (names.Count == 0 || names.Contains(bug.ToString()))))
        {
            var found = Find(bug, most);
            missed += found is null ? 1 : 0;
            Print(bug, found, "");
        }

        return missed;
    }

    /// <summary>Hunts one bug: see <see cref="Hunt"/>.</summary>
    public static int PrintHunt(PlantedBug bug, int most, string kinds)
    {
        var found = Hunt(bug, most, [.. kinds.Split(',').Select(Enum.Parse<FaultKind>)]);
        Print(bug, found, "at most ");
        return found is null ? 1 : 0;
    }

    private static void Print(PlantedBug bug, (int Seeds, string Problem)? found, string about)
    {
        var problem = found?.Problem.ReplaceLineEndings(" ") ?? "";
        var seeds = found is null ? "none" : $"{about}{found.Value.Seeds}";
        Console.WriteLine($"| {bug} | {seeds} | {(problem.Length > 110 ? problem[..110] : problem)} |");
    }
}
