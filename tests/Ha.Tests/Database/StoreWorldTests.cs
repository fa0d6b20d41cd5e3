namespace Ha.Tests.Database;

/// <summary>The database machine under seeded faults: no acknowledged write is lost, there are never two writable
/// primaries, no only copy is replaced, and the suggested commands always lead back to a healthy database.</summary>
public sealed class StoreWorldTests
{
    [Fact, Trait("Tier", "gate")]
    public void The_first_seeds_keep_every_invariant() => Check(1_000);

    [Fact, Trait("Tier", "full/sim")]
    public void Ten_thousand_seeds_keep_every_invariant() => Check(10_000);

    private static void Check(int seeds)
    {
        var (promotions, clones) = (0, 0);
        var failed = new List<(int Seed, string Problem)>();
        for (var seed = 0; seed < seeds; seed++)
        {
            var world = new StoreWorld(seed);
            if (world.Run() is { Length: > 0 } problem)
            {
                failed.Add((seed, problem));
            }

            (promotions, clones) = (promotions + world.Promotions, clones + world.Clones);
        }

        Assert.True(failed.Count == 0, $"{failed.Count} seeds failed\n" + string.Join(
            '\n', failed.DistinctBy(one => one.Problem[..2]).Select(one => $"seed {one.Seed}: {one.Problem}\n{Story(one.Seed)}")));
        Assert.True(promotions > 3 * seeds && clones > 3 * seeds, $"only {promotions} promotions and {clones} clones");
    }

    private static string Story(int seed)
    {
        var trace = new List<string>();
        new StoreWorld(seed, trace).Run();
        return string.Join('\n', trace.TakeLast(40));
    }
}
