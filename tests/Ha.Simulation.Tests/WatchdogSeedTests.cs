using Ha.InformationBase.Model;
using Ha.Resources.Watchdog;
using Xunit.Abstractions;

namespace Ha.Simulation.Tests;

/// <summary>Clusters whose only fencing are the hosts' own watchdogs, under every fault: nothing is started elsewhere
/// while it may still run, and in the end all is well.</summary>
[Collection("one world at a time")]
public sealed class WatchdogSeedTests(ITestOutputHelper output)
{
    private const int First = 10_000;
    private const int GateSeeds = 80;
    private const int Seeds = 300;
    private static readonly TimeSpan s_time = TimeSpan.FromSeconds(5);

    [Fact]
    public void A_lost_host_counts_as_fenced_only_after_its_watchdog_has_reset_it() => Check(First, First + GateSeeds);

    [Fact, Trait("Tier", "full/sim")]
    public void The_same_holds_for_the_remaining_seeds() => Check(First + GateSeeds, First + Seeds);

    private void Check(int first, int end)
    {
        var problems = new List<string>();
        var (runs, counted) = (0, 0);
        for (var seed = first; seed < end && problems.Count < 3; seed++)
        {
            using var run = RunOf(seed);
            if (run.NodeCount < 3)
            {
                continue;
            }

            runs++;
            if (run.Run().Problem.Length > 0)
            {
                problems.Add(run.Explain());
            }

            counted += CountedDead(run);
        }

        output.WriteLine($"{runs} clusters, {counted} hosts counted as dead by their watchdogs");
        Assert.True(problems.Count == 0, string.Join("\n", problems));
        Assert.InRange(counted, runs / 8, int.MaxValue);
    }

    /// <summary>Any number of them, by hand.</summary>
    internal static int Print(int first, int count)
    {
        var (runs, counted, problems) = (0, 0, 0);
        for (var seed = first; seed < first + count; seed++)
        {
            using var run = RunOf(seed);
            if (run.NodeCount < 3)
            {
                continue;
            }

            runs++;
            if (run.Run().Problem.Length > 0)
            {
                problems++;
                Console.WriteLine(run.Explain());
            }

            counted += CountedDead(run);
        }

        Console.WriteLine($"{runs} clusters, {counted} hosts counted as dead by their watchdogs, {problems} problems");
        return problems == 0 ? 0 : 1;
    }

    internal static SeedRun RunOf(int seed)
    {
        var run = new SeedRun(seed, null, Scenario.WithWatchdogs);
        run.Cluster.WatchdogTimeout = s_time;

        // Every other cluster has a chipset's timer, which resets as early or as late as it can.
        run.Cluster.WatchdogDriver = seed % 2 == 0 ? WatchdogDriver.Softdog : WatchdogDriver.Tco;
        run.Cluster.WatchdogDelay = seed % 4 == 1 ? WatchdogDriver.Tco.Earliest : null;
        return run;
    }

    private static int CountedDead(SeedRun run) =>
        run.Cluster.Hosts.FirstOrDefault(host => host.View is not null)?.View!.Cib.Status.Fencing
            .Count(record => record is { State: FencingState.Succeeded, Device: "watchdog" }) ?? 0;
}
