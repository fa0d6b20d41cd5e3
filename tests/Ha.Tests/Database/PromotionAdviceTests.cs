using Ha.Resources.Database;

namespace Ha.Tests.Database;

/// <summary>The advice of a refused promotion must be something that the administrator can still do.</summary>
public sealed class PromotionAdviceTests
{
    [Theory]
    [InlineData(null, "Start n1. ")]
    [InlineData("0 0:0/0 partial-0", "Restore the missing data of n1")]
    [InlineData("8 1:0/100 rest", "Restore the missing data of n1")]
    public void A_last_primary_that_runs_without_its_data_needs_its_disk_and_not_a_start(string? report, string advice)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 1:0/100 n2,n3", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2", "n3"], ["n1", "n2", "n3"])
        {
            Reports = report is null ? [] : [DataReport.Parse("n1", report)!],
        };
        var own = DataReport.Parse("n2", "0 1:0/100 partial-9")!;

        var answer = PromotionChecks.Decide(new PromotionView(cluster, own, new DatabasePolicy()));

        var refusal = Assert.IsType<PromotionAnswer.No>(answer);
        Assert.StartsWith(advice, refusal.Advice, StringComparison.Ordinal);
        Assert.Contains("ha db accept-loss db", refusal.Advice, StringComparison.Ordinal);
    }
}
