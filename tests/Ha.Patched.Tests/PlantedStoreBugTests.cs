using Ha.Actors;
using Ha.Simulation.Tests.Runs;
using Xunit.Abstractions;

namespace Ha.Patched.Tests;

/// <summary>The simulator finds each wrong variant of store.pml.</summary>
[Collection("one bug at a time")]
public sealed class PlantedStoreBugTests(ITestOutputHelper output) : IDisposable
{
    private const int Seeds = 300;

    [Theory]
    [InlineData("NOHOLDER"), InlineData("NOEPOCH"), InlineData("EARLY"), InlineData("MEREREAD"), InlineData("FENCING")]
    [InlineData("NORECORD"), InlineData("SAMEID"), InlineData("NOCONDITION"), InlineData("RESTORE")]
    public void A_wrong_variant_is_found(string variant)
    {
        PlantedStoreBugs.Variant = variant;
        var defect = variant switch
        {
            "NOCONDITION" => StoreDefect.IgnoresConditions,
            "RESTORE" => StoreDefect.IsRestored,
            _ => StoreDefect.None,
        };
        var seed = Enumerable.Range(0, Seeds).FirstOrDefault(seed => IsUnsafe(ViolationOf(seed, defect)), -1);
        Assert.True(seed >= 0, $"{Seeds} seeds do not find {variant}");
        output.WriteLine($"{variant} is found by seed {seed}: {ViolationOf(seed, defect)}");

        PlantedStoreBugs.Variant = null;
        Assert.Equal("", ViolationOf(seed, StoreDefect.None));
    }

    public void Dispose() => PlantedStoreBugs.Variant = null;

    // A variant that only delays a failover would prove nothing about the rule.
    private static bool IsUnsafe(string violation) => violation.Length > 0 && !violation.Contains("L23", StringComparison.Ordinal);

    private static string ViolationOf(int seed, StoreDefect defect)
    {
        using var run = new StoreRun(seed, defect).Run();
        return run.Cluster.World.Violation;
    }
}
