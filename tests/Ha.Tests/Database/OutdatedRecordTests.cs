using Ha.Daemon.Hosting;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Tests.Database;

/// <summary>Which records are outdated when the node a starts alone. <see cref="StoreWorldTests"/> covers what
/// follows.</summary>
public sealed class OutdatedRecordTests
{
    [Theory]
    [InlineData("a b", "a", "fenced", false)]
    [InlineData("a b", "a", "shut down", false)]
    [InlineData("a b", "a", "running", true)]
    [InlineData("a b", "a", "lost", true)]
    [InlineData("a b", "a", "fenced and back", true)]
    [InlineData("a b", "b", "fenced", true)]
    [InlineData("a b", "b", "shut down", true)]
    [InlineData("a b c", "a", "fenced", true)]
    public void Only_a_last_primary_that_saw_at_most_half_of_the_votes_go_down_keeps_its_record(
        string names, string primary, string past, bool isOutdated)
    {
        string[] all = names.Split(' '), others = all[1..];
        var text = $"cluster.name = x, nodes {{ {string.Join(", ", all.Select((name, at) => $"{name}.id = {at + 1}"))} }}\n"
            + "resources.db { agent = \"ha:postgresql\", params.pgdata = /d }\nclones.db-clone { of = db, meta.promotable = true }";
        CibChange[] joining = [Epoch(all, []), .. all.Select(name => new CibChange.ReportNode(name, "x", [], 0, 1))];
        CibChange[] setup =
        [
            new CibChange.SetConfiguration(ClusterFileReader.ReadText(text).Configuration!, "", null, ""),
            .. joining, new CibChange.SetProperty("postgresql-record-db", $"7 9 {primary} 0 1:0/100 -", ""),
        ];
        CibChange[] last = past switch
        {
            "fenced" => [Epoch(["a"], others)],
            "fenced and back" => [Epoch(["a"], others), .. joining],
            "shut down" => [new CibChange.LeaveNode("b", 1)],
            "lost" => [Epoch(["a"], [])],
            _ => [],
        };
        var cib = setup.Aggregate(Cib.Empty, (state, change) => CibChanges.Apply(state, change).Cib);

        // A node learns only in the new epoch that the end of its log is committed.
        var before = OutdatedRecordRules.BeforeEpoch(cib, [.. last, Epoch(["a"], others)]);

        Assert.Equal(
            isOutdated ? "postgresql-outdated-db=7" : "",
            string.Concat(OutdatedRecordRules.Marks(before, cib, ["a"]).Select(mark => $"{mark.Name}={mark.Value}")));
        Assert.Single(OutdatedRecordRules.Marks(null, cib, ["a"]));
    }

    private static CibChange.StartEpoch Epoch(string[] members, string[] off) =>
        new(1, [.. members.Select(name => new EpochMember(name, "x"))], [.. members], "a", [.. off], 1);
}
