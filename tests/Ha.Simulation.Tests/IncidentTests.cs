using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests;

/// <summary>Chosen incidents on chosen installations: the pauses that a cluster rides out, and the known
/// issues.</summary>
public sealed class IncidentTests
{
    private const int GateSeeds = 10;

    private static readonly Incident[] s_pauses =
        [Incident.HostPauses, Incident.SwitchPauses, Incident.SwitchReboots, Incident.DiskHangs, Incident.AllDisksHang];

    // New clusters have a lost-after of 8 s, and older ones keep 1 s.
    [Theory]
    [InlineData(8)]
    [InlineData(1)]
    public void Pauses_and_hung_disks_affect_nothing_without_need(int lostAfter) =>
        AssertNone(PauseProblems(0, GateSeeds, lostAfter));

    [Theory, Trait("Tier", "full/sim")]
    [InlineData(8)]
    [InlineData(1)]
    public void Pauses_and_hung_disks_affect_nothing_without_need_in_many_seeds(int lostAfter) =>
        AssertNone(PauseProblems(GateSeeds, 100, lostAfter));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_watchdog_does_not_reset_a_host_before_its_slow_fence_device_does(bool isEmbedded) => Assert.Equal(
        "", ProblemOf(Incident.ManualFencing, nodes: 3, isEmbedded, hasWatchdogs: true, fencingSeconds: 40));

    [Theory]
    [InlineData(Incident.LinkFlaps, 3, false, GateSeeds), InlineData(Incident.LinkFlaps, 5, false, 3)]
    [InlineData(Incident.SmallMtu, 3, true, GateSeeds), InlineData(Incident.SmallMtu, 5, true, 3)]
    public void One_bad_link_does_not_let_the_watchdogs_of_healthy_hosts_expire(
        Incident incident, int nodes, bool isEmbedded, int seeds) => AssertNone(Enumerable.Range(1, seeds)
        .Select(seed => ProblemOf(incident, nodes, isEmbedded, hasWatchdogs: true, fencingSeconds: 1, seed))
        .Where(problem => problem.Length > 0));

    // These are expected failures, which docs/known-issues.md describes. Remove a row from both when it is fixed.
    [Theory]
    [InlineData(Incident.FirstSplit, 2, true, false, 40, "^S40: n. fences n. unnecessarily")]
    public void A_known_issue_still_fails(
        Incident incident, int nodes, bool isEmbedded, bool hasWatchdogs, int fencingSeconds, string problem) =>
        Assert.Matches(problem, Enumerable.Range(1, GateSeeds)
            .Select(seed => ProblemOf(incident, nodes, isEmbedded, hasWatchdogs, fencingSeconds, seed))
            .FirstOrDefault(found => found.Length > 0, ""));

    [Theory]
    [InlineData(Incident.LinkFlaps, 3, true, true, 1)]
    [InlineData(Incident.LinkFlaps, 3, false, false, 1)]
    [InlineData(Incident.SmallMtu, 5, true, false, 1)]
    [InlineData(Incident.FirstSplit, 2, true, false, 10)]
    public void A_known_issue_needs_its_settings(
        Incident incident, int nodes, bool isEmbedded, bool hasWatchdogs, int fencingSeconds) =>
        Assert.Equal("", ProblemOf(incident, nodes, isEmbedded, hasWatchdogs, fencingSeconds));

    private static string ProblemOf(
        Incident incident, int nodes, bool isEmbedded, bool hasWatchdogs, int fencingSeconds, int seed = 1)
    {
        // With a short token, the base time of the watchdogs alone outlasts this link's flapping.
        var detection = incident == Incident.LinkFlaps ? TimeSpan.FromSeconds(30) : Timings.DefaultDetection;
        var timings = new Timings(detection, TimeSpan.FromSeconds(fencingSeconds), Boot: TimeSpan.FromSeconds(10));
        using var run = new AvailabilityRun(
            seed, _ => new Installation(timings, nodes, "reboot", isEmbedded, ResetsConnections: false, hasWatchdogs));
        return run.Run([incident]).Problem;
    }

    // Assert.Empty would cut the timelines short.
    private static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }

    private static IEnumerable<string> PauseProblems(int first, int count, int lostAfter)
    {
        var detection = TimeSpan.FromSeconds(lostAfter);
        foreach (var seed in Enumerable.Range(first, count))
        {
            using var run = new AvailabilityRun(
                seed, drawn => drawn with { Timings = drawn.Timings with { Detection = detection } });
            if (run.Run(s_pauses).Problem.Length > 0)
            {
                yield return $"seed {seed}: {run.Explain()}";
            }
        }
    }
}
