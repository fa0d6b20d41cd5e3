using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Runs <see cref="PairRun"/> over many seeds.</summary>
public sealed class PairSeedTests
{
    private const int GateSeeds = 60;

    [Fact]
    public void The_node_that_can_serve_does_and_no_change_is_lost() => Assert.Empty(Problems(0, GateSeeds, 40));

    [Theory]
    [InlineData(4499)]
    [InlineData(4881)]
    public void A_node_continues_if_its_link_fails_while_it_takes_the_state_of_its_peer(int seed) =>
        Assert.Empty(Problems(seed, 1, 40));

    [Fact, Trait("Tier", "full/sim")]
    public void Pairs_are_sound_in_many_seeds() => Assert.Empty(Problems(GateSeeds, 1000, 0));

    internal static int Print(int first, int count, int lines) =>
        SeedProblems.Print(Problems(first, count, lines), count);

    private static IEnumerable<string> Problems(int first, int count, int lines) =>
        SeedProblems.Of(first, count, seed =>
        {
            using var run = new PairRun(seed).Run();
            var cluster = run.Cluster;
            return cluster.World.Violation.Length == 0 ? null
                : $"{(cluster.Knobs.IsEmbedded ? "embedded" : "corosync")}: {cluster.World.Violation}"
                    + (lines > 0 ? $"\n{cluster.Timeline.Render(["n1", "n2"], lines)}" : "");
        });
}
