namespace Ha.Simulation.Tests;

/// <summary>Seeds that found something once.</summary>
[Collection("one world at a time")]
public sealed class PinnedSeedTests
{
    [Theory, Trait("Tier", "unit")]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(17)]
    [InlineData(29)]
    [InlineData(30)]
    [InlineData(37)]
    [InlineData(54)]
    [InlineData(82)]
    [InlineData(101)]
    [InlineData(128)]
    [InlineData(203)]
    [InlineData(211)]
    [InlineData(300)]
    [InlineData(372)]
    [InlineData(377)]
    [InlineData(455)]
    [InlineData(465)]
    [InlineData(476)]
    [InlineData(508)]
    [InlineData(804)]
    [InlineData(1080)]
    [InlineData(1118)]
    [InlineData(1215)]
    [InlineData(2067)]
    [InlineData(3066)]
    [InlineData(3135)]
    [InlineData(3884)]
    [InlineData(4016)]
    [InlineData(5615)]
    [InlineData(7532)]
    [InlineData(7971)]
    [InlineData(12087)]
    [InlineData(12305)]
    [InlineData(17744)]
    [InlineData(10761947)]
    [InlineData(16645)]
    [InlineData(17124)]
    [InlineData(15061)]
    [InlineData(1000021)]
    [InlineData(70557628)]
    [InlineData(81010347)]
    [InlineData(81010866)]
    [InlineData(10769)]
    [InlineData(11705)]
    [InlineData(39798)]
    [InlineData(83208)]
    public void What_was_found_once_is_gone(int seed)
    {
        foreach (var isEmbedded in (bool[])[false, true])
        {
            var run = new SeedRun(seed, null, isEmbedded: isEmbedded).Run();
            Assert.True(run.Problem.Length == 0, run.Explain());
        }
    }

    [Theory, Trait("Tier", "full/sim")]
    [InlineData(1085, 12)]
    [InlineData(1316, 54)]
    [InlineData(1105, 77)]
    [InlineData(1194, 100)]
    public void What_was_found_in_a_long_life_is_gone(int seed, int hours)
    {
        var run = new SeedRun(seed, null, duration: TimeSpan.FromHours(hours)).Run();
        Assert.True(run.Problem.Length == 0, run.Explain());
    }
}
