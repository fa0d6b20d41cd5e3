using Ha.InformationBase.Model;
using Ha.Simulation;
using Ha.Simulation.Faults;
using Ha.Simulation.Tests.Runs;
using Xunit.Abstractions;

namespace Ha.Patched.Tests;

/// <summary>A simulation that finds nothing proves nothing, unless it finds what was planted.</summary>
[Collection("one bug at a time")]
public sealed class PlantedBugTests(ITestOutputHelper output) : IDisposable
{
    private const int Seeds = 2000;

    private static readonly PlantedBug[] s_availabilityBugs =
    [
        PlantedBug.FixedTimeouts, PlantedBug.StopsWhileFencing, PlantedBug.FencesInMaintenance,
        PlantedBug.FencingActionIgnored, PlantedBug.ResetProvesHost, PlantedBug.WatchdogStaysArmed,
        PlantedBug.FlappingPeerStays,
    ];

    public static TheoryData<PlantedBug> AvailabilityBugs => [.. s_availabilityBugs];

    /// <summary>All but those that need a special scenario, and have their own tests below.</summary>
    public static TheoryData<PlantedBug> BugsOfOrdinarySeeds =>
    [
        .. Enum.GetValues<PlantedBug>()
            .Except([PlantedBug.NoDefaultMonitor, PlantedBug.NoAlertWithoutQuorum])
            .Except(s_availabilityBugs)
            .Except([PlantedBug.None, PlantedBug.LeavesAfterFailedStop, PlantedBug.WatchdogNotAwaited])
            .Except([PlantedBug.VoteBeforeJoin, PlantedBug.MemberListForks, PlantedBug.LearnerEndsTwoNode]),
    ];

    [Theory]
    [InlineData(PlantedBug.AcknowledgeOnSelfDelivery)]
    [InlineData(PlantedBug.StartBeforeFencing)]
    [InlineData(PlantedBug.StopSkippedOnMove)]
    [InlineData(PlantedBug.PersistedBeforeSync)]
    [InlineData(PlantedBug.PromiseNotPersisted)]
    [InlineData(PlantedBug.NoQuorumGate)]
    [InlineData(PlantedBug.HalfWithoutFencing)]
    [InlineData(PlantedBug.FencedVotesCount)]
    [InlineData(PlantedBug.CommitOnOne)]
    public void A_planted_bug_is_found(PlantedBug bug)
    {
        PlantedBugs.Active = bug;
        var batch = SeedBatch.Run(0, Seeds);
        output.WriteLine($"{bug} is found by seed {string.Join(", ", batch.Problems)} after {batch.Seeds} seeds");
        Assert.False(batch.Problems.IsEmpty, $"{Seeds} seeds do not find {bug}");
    }

    [Fact]
    public void A_healthy_status_for_an_unmonitored_dead_service_is_found()
    {
        PlantedBugs.Active = PlantedBug.NoDefaultMonitor;
        Assert.StartsWith("R1: ", Simulation.Tests.OutageScenes.ServiceWithoutMonitorDies(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_outage_without_an_alert_is_found()
    {
        PlantedBugs.Active = PlantedBug.NoAlertWithoutQuorum;
        Assert.StartsWith("R2: ", Simulation.Tests.OutageScenes.MajorityIsDestroyed(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(AvailabilityBugs))]
    public void A_planted_availability_bug_is_found(PlantedBug bug)
    {
        PlantedBugs.Active = bug;
        Assert.Contains(Enumerable.Range(0, Seeds), seed =>
        {
            using var run = new AvailabilityRun(seed).Run();
            output.WriteLine($"seed {seed}: {run.Problem}");
            return run.Problem.Length > 0;
        });
    }

    [Fact]
    public void A_node_that_says_that_it_left_though_a_stop_failed_is_found()
    {
        PlantedBugs.Active = PlantedBug.LeavesAfterFailedStop;
        var batch = SeedBatch.Run(FaultSchedule.FirstBriefSeed, Seeds, isWanted: FaultSchedule.IsShutdownSeed);
        Assert.False(batch.Problems.IsEmpty, $"{batch.Seeds} seeds do not find it");
    }

    [Fact]
    public void A_host_that_counts_as_dead_before_its_watchdog_has_had_its_time_is_found()
    {
        PlantedBugs.Active = PlantedBug.WatchdogNotAwaited;
        Assert.Contains(Enumerable.Range(FaultSchedule.FirstBriefSeed, Seeds), seed =>
        {
            using var run = new SeedRun(seed, null, Scenario.WithWatchdogs);
            run.Cluster.WatchdogTimeout = TimeSpan.FromSeconds(5);
            return run.NodeCount >= 3 && run.Run().Problem is ['S', '1' or '5', ':', ..];
        });
    }

    [Theory]
    [InlineData(PlantedBug.VoteBeforeJoin)]
    [InlineData(PlantedBug.MemberListForks)]
    [InlineData(PlantedBug.LearnerEndsTwoNode)]
    public void A_planted_membership_bug_is_found(PlantedBug bug)
    {
        PlantedBugs.Active = bug;
        Assert.Contains(Enumerable.Range(0, 100), seed =>
        {
            using var run = new MembershipRun(seed).Run();
            output.WriteLine($"seed {seed}: {run.Problem}");
            return run.Problem.Length > 0;
        });
    }

    [Theory]
    [MemberData(nameof(BugsOfOrdinarySeeds))]
    public void Every_planted_bug_is_found(PlantedBug bug) => Assert.NotNull(PlantedBugTable.Find(bug, Seeds));

    public void Dispose() => PlantedBugs.Active = PlantedBug.None;
}
