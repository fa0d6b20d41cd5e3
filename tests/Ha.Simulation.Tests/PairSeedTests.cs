using Ha.InformationBase.Model;

namespace Ha.Simulation.Tests;

/// <summary>Runs <see cref="PairRun"/> over many seeds.</summary>
public sealed class PairSeedTests
{
    private const int GateSeeds = 60;

    [Fact]
    public void The_node_that_can_serve_does_and_no_change_is_lost() => Assert.Empty(Problems(0, GateSeeds, 40));

    [Fact, Trait("Tier", "full/sim")]
    public void Pairs_are_sound_in_many_seeds() => Assert.Empty(Problems(GateSeeds, 1000, 0));

    internal static int Print(int first, int count, int lines)
    {
        var problems = 0;
        foreach (var problem in Problems(first, count, lines))
        {
            problems++;
            Console.WriteLine(problem);
        }

        Console.WriteLine($"{count} seeds, {problems} problems");
        return Math.Min(problems, 1);
    }

    private static IEnumerable<string> Problems(int first, int count, int lines) => Enumerable.Range(first, count)
        .Select(seed =>
        {
            using var shared = SharedWork.Begin();
            using var run = new PairRun(seed).Run();
            var cluster = run.Cluster;
            return cluster.World.Violation.Length == 0 ? null
                : $"seed {seed}, {(cluster.Knobs.IsEmbedded ? "embedded" : "corosync")}: {cluster.World.Violation}"
                    + (lines > 0 ? $"\n{cluster.Timeline.Render(["n1", "n2"], lines)}" : "");
        }).OfType<string>();
}
