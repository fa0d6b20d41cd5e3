using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Postgres.Replication;

namespace Ha.Tests.Database;

/// <summary>The advice of a refused promotion must be something that the administrator can still do.</summary>
public sealed class PromotionAdviceTests
{
    [Theory]
    [InlineData(false, "Bring node n1, the last primary, back online. ")]
    [InlineData(true, "Make sure that the database server on n1, the last primary, runs and still has its data. ")]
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
    [InlineData("n2", "^Bring node n3 or n1 back online")]
    [InlineData("n1 n2", "^The cluster needs the replication position of n1\\..*undrain.*start ha on n3\\.")]
    public void Only_a_node_that_is_offline_is_to_be_started(string members, string advice)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 1:0/100 n2,n3", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2", "n3"], [.. members.Split(' ')]);
        var own = DataReport.Parse("n2", "9 1:0/100 rest")!;
        var answer = PromotionChecks.Decide(new PromotionView(cluster, own, new DatabasePolicy()));
        Assert.Matches(advice, Assert.IsType<PromotionAnswer.No>(answer).Advice);
    }

    [Theory]
    [InlineData("0 3:0/900 partial-9", false, 0, "n2 has newer data")]
    [InlineData("0 3:0/900 partial-9", true, 40, "n2 has newer data")]
    [InlineData("9 4:0/900 own-@n2", true, 0, "ha db adopt db NODE")]
    [InlineData("0 3:0/900 partial-9", true, 0, null)]
    public void An_accepted_loss_promotes_older_data_only_if_the_newer_cannot_be_promoted(
        string report, bool isPollOver, int score, string? refusal)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 3:0/10 n2", out var record));
        var cluster = new ClusterView("db", "n1", record, ["n1", "n2"], ["n1", "n2"])
        {
            Accepted = new AcceptedLoss(7, null),
            Reports = [DataReport.Parse("n2", report)!],
            Scores = [("n2", score)],
        };
        var own = DataReport.Parse("n1", "0 3:0/100 partial-9")!;

        var answer = PromotionChecks.Decide(
            new PromotionView(cluster, own, new DatabasePolicy { IsVolatile = true }) { IsPollOver = isPollOver });

        Assert.Equal(refusal is null, answer is PromotionAnswer.Yes);
        Assert.Contains(refusal ?? "", (answer as PromotionAnswer.No)?.Text ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n1", true, false, false)]
    [InlineData("n2", true, false, false)]
    [InlineData("n1", false, false, true)]
    [InlineData("n1", true, true, true)]
    public void An_outdated_record_promotes_no_server_if_the_absent_node_may_have_written_alone(
        string primary, bool mayWriteAlone, bool isAccepted, bool isPromoted)
    {
        Assert.True(SyncRecord.TryParse($"7 9 {primary} 1 1:0/100 {(primary == "n1" ? "n2" : "n1")}", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2"], ["n2"])
        {
            MayBeOutdated = true,
            Accepted = isAccepted ? new AcceptedLoss(7, null) : null,
        };
        var own = new DataReport("n2", 9, new WalPosition(1, 0x100), IsAtRest: true);

        var answer = PromotionChecks.Decide(
            new PromotionView(cluster, own, new DatabasePolicy { MayWriteAlone = mayWriteAlone })
            { IsPollOver = true });

        Assert.Equal(isPromoted, answer is PromotionAnswer.Yes);
        Assert.Equal(isAccepted, answer is PromotionAnswer.Yes { Unchecked: ["n1"] });
    }

    [Theory]
    [InlineData("n2", "Bring node n1 back online. ")]
    [InlineData("n1 n2", "The cluster needs the replication position of n1. ")]
    public void The_advice_for_an_outdated_record_does_not_call_a_member_offline(string members, string advice)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 1:0/100 n2", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2"], [.. members.Split(' ')])
        {
            MayBeOutdated = true,
        };
        var own = new DataReport("n2", 9, new WalPosition(1, 0x100), IsAtRest: true);

        var answer = PromotionChecks.Decide(
            new PromotionView(cluster, own, new DatabasePolicy { MayWriteAlone = true }));

        Assert.StartsWith(advice, Assert.IsType<PromotionAnswer.No>(answer).Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("n1 n3", "The data there may be incomplete")]
    [InlineData("n1", "The cluster needs the replication position of n3. ")]
    public void The_advice_does_not_ask_for_the_position_of_a_node_that_has_reported(string reported, string advice)
    {
        Assert.True(SyncRecord.TryParse("7 9 n1 1 1:0/100 n2,n3", out var record));
        var cluster = new ClusterView("db", "n2", record, ["n1", "n2", "n3"], ["n1", "n2", "n3"])
        {
            Members = ["n1", "n2", "n3"],
            Reports = [.. reported.Split(' ').Select(node => DataReport.Parse(node, "0 1:0/100 partial-9")!)],
        };
        var own = new DataReport("n2", 9, new WalPosition(1, 0x200), IsAtRest: true);

        var answer = PromotionChecks.Decide(new PromotionView(cluster, own, new DatabasePolicy { IsVolatile = true }));

        Assert.StartsWith(advice, Assert.IsType<PromotionAnswer.No>(answer).Advice, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1:0/50", "may exist only on n1")]
    [InlineData("2:0/900", "may have diverged from the data")]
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
