using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Nodes are added, removed and replaced while hosts fail.</summary>
[Collection("one world at a time")]
public sealed class MembershipSeedTests
{
    [Fact]
    public void Membership_changes_keep_the_cluster_safe_and_available() => Run(0, 6);

    [Fact, Trait("Tier", "full/sim")]
    public void Membership_changes_keep_the_cluster_safe_and_available_for_many_seeds() => Run(6, 100);

    [Fact]
    public void A_founder_that_never_joined_is_not_fenced_by_the_first_configuration()
    {
        foreach (var seed in Enumerable.Range(0, 6))
        {
            using var run = new MembershipRun(seed).RunWithAbsentFounder();
            Assert.True(run.Problem.Length == 0, run.Problem.Length == 0 ? "" : $"seed {seed}: {run.Explain()}");
        }
    }

    private static void Run(int first, int count)
    {
        foreach (var seed in Enumerable.Range(first, count))
        {
            using var run = new MembershipRun(seed).Run();
            Assert.True(run.Problem.Length == 0, run.Problem.Length == 0 ? "" : $"seed {seed}: {run.Explain()}");
        }
    }
}
