using System.Text.RegularExpressions;
using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Mariadb.Settings;

namespace Ha.Tests.Mariadb;

/// <summary>The pure parts of ha:mariadb for MySQL. A, B and C stand for the names of servers.</summary>
public sealed class MysqlDecisionTests
{
    [Theory]
    [InlineData("", "", 0UL)]
    [InlineData("B:7,\nA:1-3:4:9", "A:1-4:9,B:7", 6UL)]
    [InlineData("A:4#10:3#9", "A:3-4", 2UL)]
    [InlineData("A:1-2:load:1-5", "A:1-2,A:load:1-5", 7UL)]
    [InlineData("A", null, 0UL)]
    [InlineData("A:0", null, 0UL)]
    [InlineData("A:5-3", null, 0UL)]
    [InlineData("A:1'; drop", null, 0UL)]
    public void Sets_are_read_or_refused(string text, string? written, ulong count) => Assert.Equal(
        (written is null ? null : Long(written), count),
        (GtidSet.Parse(Long(text))?.Text, GtidText.NumberOf(Long(text))));

    [Fact]
    public void Sets_are_joined_and_parted_as_their_members_are()
    {
        var random = new Random(1);
        string[] Some() => [.. Enumerable.Range(0, random.Next(25)).Select(_ => $"{"AB"[random.Next(2)]}:{random.Next(1, 12)}")];
        for (var round = 0; round < 500; round++)
        {
            var (one, other) = (Some(), Some());
            Assert.Equal((ulong)one.Union(other).Count(), Set(one).With(Set(other)).Count);
            Assert.Equal(Set([.. one.Except(other)]), Set(one).Without(Set(other)));
        }
    }

    [Theory]
    // B was promoted with A:1-10. What C has logged and received; what keeps it from turning to B; what is errant.
    [InlineData("A:1-8", "A:9-10", "", "")]
    [InlineData("A:1-10,B:1-500", "", "", "")]
    [InlineData("A:1-10", "A:9-12", "A:11-12", "")]
    [InlineData("A:1-5,C:1", "", "C:1", "C:1")]
    [InlineData("A:1-10,B:load:1", "B:load:1", "B:load:1", "")]
    public void What_no_primary_had_is_found(string logged, string received, string foreign, string errant)
    {
        var lineage = LineageChecks.LineageOf(new GtidStatus(Guid.Parse(Long("B")), Set("A:1-10"), GtidSet.Empty));
        var own = new GtidStatus(Guid.Parse(Long("C")), Set(logged), Set(received));
        Assert.Equal(Set(foreign), LineageChecks.Foreign(own, lineage));
        Assert.Equal(Set(errant), LineageChecks.Errant(own, lineage));
    }

    [Theory]
    [InlineData("A:1-10", "A:1-9", 3, 0, "Yes")]
    [InlineData("A:1-9", "A:1-10", 3, 0, "AfterCatchUp")]
    [InlineData("A:1-9,C:1-5", "A:1-10", 3, 0, "No")]
    [InlineData("A:1-9,C:1-5", "A:1-10", 3, 7, "Yes")]
    // What the last primary was promoted without was never acknowledged.
    [InlineData("A:1-9,B:1", "A:1-12", 2, 0, "Yes")]
    public void To_have_more_is_not_to_have_all(string own, string other, int era, long accepted, string expected)
    {
        var cluster = new ClusterView("db", "n2", new SyncRecord(7, 9, "n1", ["n2", "n3"], 1, new(3, 0)), ["n1", "n2", "n3"], ["n2", "n3"])
        {
            Reports = [new DataReport("n3", 9, new(era, Set(other).Count), true)],
            Accepted = accepted == 7 ? new AcceptedLoss(7, null) : null,
        };
        var view = new PromotionView(cluster, new DataReport("n2", 9, new(3, Set(own).Count), true), new DatabasePolicy());
        var answer = PromotionChecks.Decide(view);
        answer = answer is PromotionAnswer.Yes yes ? LineageChecks.Confirm(
            view, yes, Set(own), _ => Set(other)) : answer;
        Assert.Equal(expected, answer.GetType().Name);
    }

    [Theory]
    [InlineData("1", 6UL)]
    [InlineData("0", 5UL)]
    public void A_commit_that_waits_counts_and_half_a_transaction_on_a_replica_does_not(string waiting, ulong number) =>
        Assert.Equal(number, ServerDialect.Mysql.ParseStatus(
            Long($"owned=A:6#9 executed=A:1-5 waiting={waiting} closed=0 sealed=0 acknowledging=0 pid= uuid=A").Split(' ')
                .ToDictionary(pair => pair.Split('=')[0], pair => pair.Split('=')[1])).Number);

    [Theory]
    [InlineData("8.0.26", 32, "")]
    [InlineData("8.4.2", 33, "MySQL limits replication passwords to 32 bytes")]
    [InlineData("8.0.25", 1, "MySQL 8.0.25 cannot be used")]
    [InlineData("10.0.1", 1, "MySQL 10.0.1 cannot be used")]
    public void What_cannot_work_is_refused(string version, int password, string expected) => Assert.Equal(
        expected,
        ServerDialect.Mysql.CheckVersion(
            MariadbVersions.Parse($"/srv/1.2.3/mysqld  Ver {version} for Linux")!,
            MariadbSettings.Read(ValueMap<string>.Of([new("replication_password", new string('x', password))])).Settings!).Split(';')[0]);

    private static string Long(string text) =>
        Regex.Replace(text, "[ABC]", name => $"00000000-0000-0000-0000-00000000000{name.Value.ToLowerInvariant()}");

    private static GtidSet Set(params string[] parts) => GtidSet.Parse(Long(string.Join(',', parts)))!;
}
