using Ha.Databases;
using Ha.Tests.Database;

namespace Ha.Patched.Tests;

/// <summary>The simulation of the database machine notices if one of the machine's six rules is removed.</summary>
public sealed class PlantedDatabaseBugTests
{
    [Theory]
    [InlineData("1 room")]
    [InlineData("1 pins")]
    [InlineData("2 identity")]
    [InlineData("2 rollback")]
    [InlineData("2 unchecked")]
    [InlineData("3 settings")]
    [InlineData("4 health")]
    [InlineData("5 repeats")]
    [InlineData("5 command")]
    [InlineData("6 busy")]
    public void A_removed_rule_is_found(string rule)
    {
        PlantedDatabaseBugs.Removed = rule;
        var seed = Enumerable.Range(0, 10_000).FirstOrDefault(seed => new StoreWorld(seed).Run().Length > 0, -1);
        PlantedDatabaseBugs.Removed = null;
        Assert.True(seed >= 0, $"no seed finds that the rule '{rule}' is missing");
        Assert.Equal("", new StoreWorld(seed).Run());
    }
}
