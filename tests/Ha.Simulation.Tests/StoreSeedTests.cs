using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Runs <see cref="StoreRun"/> over many seeds.</summary>
public sealed class StoreSeedTests
{
    private const int GateSeeds = 40;

    [Fact]
    public void One_node_continues_and_never_both() => Assert.Empty(Problems(0, GateSeeds, 40));

    [Fact, Trait("Tier", "full/sim")]
    public void A_witness_store_is_sound_in_many_seeds() => Assert.Empty(Problems(GateSeeds, 600, 0));

    internal static int Print(int first, int count, int lines) =>
        SeedProblems.Print(Problems(first, count, lines), count);

    private static IEnumerable<string> Problems(int first, int count, int lines) =>
        SeedProblems.Of(first, count, seed =>
        {
            using var run = new StoreRun(seed).Run();
            var cluster = run.Cluster;
            return cluster.World.Violation.Length == 0 ? null
                : $"{(cluster.Knobs.IsEmbedded ? "embedded" : "corosync")}: {cluster.World.Violation}"
                    + (lines > 0 ? $"\n{cluster.Timeline.Render(["n1", "n2"], lines)}" : "");
        });
}
