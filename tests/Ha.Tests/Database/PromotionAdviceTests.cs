using Ha.InformationBase.Model;
using Ha.Postgres;
using Ha.Resources.Database;

namespace Ha.Tests.Database;

/// <summary>The advice of a refused promotion must be something that the administrator can still do.</summary>
public sealed class PromotionAdviceTests
{
    [Theory]
    [InlineData(false, "Start n1. ")]
    [InlineData(true, "Make sure that the server on n1 runs and still has its data. ")]
    public void The_advice_is_to_start_the_last_primary_only_if_its_node_is_offline(bool isOnline, string advice)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 1:0/100 n2,n3", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2", "n3"], ["n1", "n2", "n3"])
        {
            Members = isOnline ? ["n1", "n2", "n3"] : ["n2", "n3"],
        };
        var own = DataReport.Parse("n2", "0 1:0/100 partial-9")!;

        var answer = PromotionChecks.Decide(new PromotionView(cluster, own, new DatabasePolicy()));

        var refusal = Assert.IsType<PromotionAnswer.No>(answer);
        Assert.StartsWith(advice, refusal.Advice, StringComparison.Ordinal);
        Assert.Contains("ha db accept-loss db", refusal.Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1:0/50", "may exist only on n1")]
    [InlineData("2:0/900", "may have a different history")]
    public void After_a_failed_promotion_of_adopted_data_no_other_node_is_promoted(string position, string reason)
    {
        var (adopted, nodes) = (new WalPosition(1, 0x100), (ValueList<string>)["n1", "n2", "n3"]);
        var before = new SyncRecord(7, 9, "n2", [], 1, new WalPosition(1, 0x10));
        var record = SyncListMachine.PromotionRecord("n1", before, new SyncList(["n2", "n3"], 1), adopted);
        var cluster = new ClusterView("db", "n2", record, nodes, nodes) { UncheckedAfter = adopted };
        Assert.True(WalPosition.TryParse(position, out var at));
        DataReport Report(string node) =>
            DatabaseMachine.Qualify(new DataReport(node, 9, at, IsAtRest: true), cluster with { Self = node });

        var answer = PromotionChecks.Decide(
            new PromotionView(cluster with { Reports = [Report("n3")] }, Report("n2"), new DatabasePolicy()));

        Assert.Contains(reason, Assert.IsType<PromotionAnswer.No>(answer).Reason, StringComparison.Ordinal);
    }
}
