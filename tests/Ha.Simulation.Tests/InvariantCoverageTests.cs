using Ha.Simulation.Faults;
using Ha.Simulation.Tests.Runs;
using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>An invariant that no run evaluates would pass whatever the product does.</summary>
public sealed class InvariantCoverageTests
{
    [Fact]
    public void Every_invariant_is_evaluated()
    {
        var missing = InvariantTable.Rows.Select(row => row.Number).ToHashSet();
        void Run(int first, int count, Func<int, SimulatedCluster> run, params string[] needed)
        {
            bool IsNeeded() => needed is [] ? missing.Count > 0 : missing.Overlaps(needed);
            for (var seed = first; seed < first + count && IsNeeded(); seed++)
            {
                using var cluster = run(seed);
                missing.ExceptWith(cluster.Evaluations.Keys);
            }
        }

        Run(0, 60, seed => new AvailabilityRun(seed).Run().Cluster, "S40", "R1", "R2", "L13");
        Run(0, 40, seed => new ClientRun(seed).Run().Cluster, "S60", "S61", "S62", "R3", "L20", "L21");
        Run(0, 2, seed => new PairRun(seed).Run().Cluster, "S70", "S71", "L22");
        Run(0, 1, seed => new StoreRun(seed).Run().Cluster, "S72", "L23");
        Run(0, 20, seed => new MembershipRun(seed).Run().Cluster, "M1", "M2", "M3");
        Run(0, 20, seed => new SeedRun(seed, null, Scenario.WithRouters).Run().Cluster, "S25");
        Run(FaultSchedule.FirstBriefSeed, 20, seed =>
            StorageSeedTests.RunOf(seed).Run().Cluster, "S30", "S31", "S32", "L14");
        Run(FaultSchedule.FirstBriefSeed, 300, seed => new SeedRun(seed).Run().Cluster);
        Assert.Equal("", string.Join(' ', missing));
    }
}
