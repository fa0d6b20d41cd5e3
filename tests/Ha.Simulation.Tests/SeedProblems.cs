using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Runs a range of seeds of any kind of run.</summary>
internal static class SeedProblems
{
    /// <summary>Returns the problems that <paramref name="run"/> reports, one seed at a time.</summary>
    public static IEnumerable<string> Of(int first, int count, Func<int, string?> run) => Enumerable.Range(first, count)
        .Select(seed =>
        {
            using var shared = SharedWork.Begin();
            return run(seed) is { } problem ? $"seed {seed}, {problem}" : null;
        }).OfType<string>();

    /// <summary>Prints each problem as it is found, and returns the exit code.</summary>
    public static int Print(IEnumerable<string> problems, int seeds)
    {
        var count = 0;
        foreach (var problem in problems)
        {
            count++;
            Console.WriteLine(problem);
        }

        Console.WriteLine($"{seeds} seeds, {count} problems");
        return Math.Min(count, 1);
    }
}
