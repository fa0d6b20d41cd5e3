namespace Ha.Tests.Database;

/// <summary>The database machine under seeded faults: no acknowledged write is lost, there are never two writable
/// primaries, no only copy is replaced, and the suggested commands always lead back to a healthy database.</summary>
public sealed class StoreWorldTests
{
    [Fact, Trait("Tier", "gate")]
    public void The_first_seeds_keep_every_invariant() => Check(1_000);

    [Fact, Trait("Tier", "full/sim")]
    public void Ten_thousand_seeds_keep_every_invariant() => Check(10_000);

    [Fact, Trait("Tier", "gate")]
    public void With_slow_replay_and_an_archive_the_first_seeds_end_with_a_primary() => Check(500, isSlow: true);

    [Fact, Trait("Tier", "full/sim")]
    public void With_slow_replay_and_an_archive_ten_thousand_seeds_end_with_a_primary() => Check(10_000, isSlow: true);

    [Fact, Trait("Tier", "gate")]
    public void With_a_defective_node_the_first_seeds_end_with_a_primary_that_accepts_writes() => CheckDefects(500);

    [Fact, Trait("Tier", "full/sim")]
    public void With_a_defective_node_ten_thousand_seeds_end_with_a_primary_that_accepts_writes() =>
        CheckDefects(10_000);

    [Fact, Trait("Tier", "gate")]
    public void In_the_first_seeds_of_a_pair_the_last_primary_serves_after_its_reboot_and_no_write_is_destroyed() =>
        CheckPairs(600);

    [Fact, Trait("Tier", "full/sim")]
    public void In_ten_thousand_seeds_of_a_pair_the_last_primary_serves_after_its_reboot_and_no_write_is_destroyed() =>
        CheckPairs(10_000);

    [Fact, Trait("Tier", "gate")]
    public void Without_branches_a_pair_destroys_acknowledged_writes() => Assert.Contains(
        PairSeeds(600),
        seed => new StoreWorld(seed) { IgnoresBranches = true }.RunAsPair().StartsWith("S3", StringComparison.Ordinal));

    // Of every twelve seeds, the first three have two nodes.
    private static IEnumerable<int> PairSeeds(int count) =>
        Enumerable.Range(0, count).Select(number => (number / 3 * 12) + (number % 3));

    private static void CheckPairs(int seeds)
    {
        var resumptions = 0;
        foreach (var seed in PairSeeds(seeds))
        {
            var world = new StoreWorld(seed);
            if (world.RunAsPair() is [_, ..] problem)
            {
                var trace = new List<string>();
                new StoreWorld(seed, trace).RunAsPair();
                Assert.Fail($"seed {seed}: {problem}\n{string.Join('\n', trace.DistinctBy(line => line.Split(' ', 2)[1]).TakeLast(60))}");
            }

            resumptions += world.Resumptions;
        }

        Assert.InRange(resumptions, seeds, int.MaxValue);
    }

    private static void CheckDefects(int seeds)
    {
        var (handovers, restored, fallBacks) = (0, 0, 0);
        for (var seed = 0; seed < seeds; seed++)
        {
            var world = new StoreWorld(seed);
            if (world.RunWithDefect() is [_, ..] problem)
            {
                var trace = new List<string>();
                new StoreWorld(seed, trace).RunWithDefect();
                Assert.Fail($"seed {seed}: {problem}\n{string.Join('\n', trace.DistinctBy(line => line.Split(' ', 2)[1]).TakeLast(40))}");
            }

            (handovers, restored, fallBacks) =
                (handovers + world.Handovers, restored + world.RestoredRecords, fallBacks + world.FallBacks);
        }

        Assert.All([handovers, restored, fallBacks], count => Assert.InRange(count, seeds / 100, int.MaxValue));
    }

    private static void Check(int seeds, bool isSlow = false)
    {
        var (promotions, clones) = (0, 0);
        var failed = new List<(int Seed, string Problem)>();
        for (var seed = 0; seed < seeds; seed++)
        {
            var world = new StoreWorld(seed, isSlow: isSlow);
            if (world.Run() is { Length: > 0 } problem)
            {
                failed.Add((seed, problem));
            }

            (promotions, clones) = (promotions + world.Promotions, clones + world.Clones);
        }

        Assert.True(failed.Count == 0, $"{failed.Count} seeds failed\n" + string.Join(
            '\n', failed.DistinctBy(one => one.Problem[..2]).Select(one => $"seed {one.Seed}: {one.Problem}\n{Story(one.Seed, isSlow)}")));
        var least = (isSlow ? 1 : 3) * seeds;
        Assert.True(promotions > least && clones > least, $"only {promotions} promotions and {clones} clones");
    }

    private static string Story(int seed, bool isSlow)
    {
        var trace = new List<string>();
        new StoreWorld(seed, trace, isSlow).Run();
        return string.Join('\n', trace.TakeLast(40));
    }
}
