using Xunit.Abstractions;

namespace Ha.Simulation.Tests;

/// <summary>Virtual routers of a whole cluster under every fault: an address of class fenced is never on two hosts
/// (checked whenever one is set), and in the end each address is on one.</summary>
[Collection("one world at a time")]
public sealed class RouterSeedTests(ITestOutputHelper output)
{
    private const int GateSeeds = 15;
    private const int Seeds = 60;
    private static readonly TimeSpan s_healing = TimeSpan.FromSeconds(60);

    [Fact]
    public void A_fenced_address_is_never_on_two_hosts_and_every_address_is_up_in_the_end() => Check(0, GateSeeds);

    [Fact, Trait("Tier", "full/sim")]
    public void The_same_holds_for_the_remaining_seeds() => Check(GateSeeds, Seeds);

    private void Check(int first, int end)
    {
        var problems = new List<string>();
        for (var seed = first; seed < end && problems.Count < 3; seed++)
        {
            var run = new SeedRun(seed, null, Scenario.WithRouters).Run();
            if (run.Problem.Length > 0)
            {
                problems.Add(run.Explain());
                continue;
            }

            // The last of what broke may have been a moment ago.
            bool IsThere(string router) => run.Cluster.HoldersOf(router).Count == 1;
            run.Cluster.Scheduler.RunUntil(() => IsThere("gateway") && IsThere("data-address"), s_healing);
            problems.AddRange(new[] { "gateway", "data-address" }.Where(router => !IsThere(router)).Select(router =>
                $"seed {seed}: {router} is on [{string.Join(", ", run.Cluster.HoldersOf(router))}] in the end\n{run.Explain()}"));
        }

        output.WriteLine($"{end - first} seeds");
        Assert.True(problems.Count == 0, string.Join("\n", problems));
    }

    [Fact]
    public void A_release_that_is_only_said_is_found()
    {
        var found = Enumerable.Range(0, Seeds).Select(seed =>
        {
            var run = new SeedRun(seed, null, Scenario.WithRouters);
            run.Cluster.RoutersForgetRelease = true;
            return run.Run().Problem;
        }).FirstOrDefault(problem => problem.StartsWith("S25", StringComparison.Ordinal));
        Assert.NotNull(found);
    }
}
