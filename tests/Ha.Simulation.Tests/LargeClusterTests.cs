using Ha.InformationBase.Model;
using Ha.Simulation.Faults;

namespace Ha.Simulation.Tests;

/// <summary>The invariants hold with many nodes, and with more resources than a node probes at once.</summary>
[Collection("one world at a time")]
public sealed class LargeClusterTests
{
    [Theory, Trait("Tier", "full/sim")]
    [InlineData(16, 10)]
    [InlineData(32, 3)]
    public void Seeds_with_many_nodes_break_no_invariant(int nodes, int seeds) => AssertNoProblem(nodes, seeds, null);

    [Fact]
    public void Seeds_with_many_resources_break_no_invariant() => AssertNoProblem(3, 6, (random, nodes) =>
    {
        var all = Scenario.Configuration(random, nodes);
        var model = all.Resources.OfType<Primitive>().First(one => one.Id == "queue");
        var more = Enumerable.Range(0, 50).Select(number => model with { Id = $"a{number}", Operations = [] });
        return all with { Resources = [.. more, .. all.Resources] };
    });

    private static void AssertNoProblem(int nodes, int seeds, Func<Random, int, Configuration>? configuration)
    {
        foreach (var seed in Enumerable.Range(FaultSchedule.FirstBriefSeed, seeds))
        {
            using var run = new SeedRun(seed, null, configuration, nodes: nodes).Run();
            Assert.True(run.Problem.Length == 0, run.Problem.Length == 0 ? "" : run.Explain());
        }
    }
}
