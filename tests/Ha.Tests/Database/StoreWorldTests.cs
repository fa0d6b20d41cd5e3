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
