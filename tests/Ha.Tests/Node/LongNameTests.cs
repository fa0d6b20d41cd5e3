using System.Text.RegularExpressions;
using Ha.Cli.Text;
using Ha.Tests.Health;

namespace Ha.Tests.Node;

/// <summary>Long names widen their column, instead of shifting or joining the others.</summary>
public sealed class LongNameTests
{
    private const string Long = "PRD-Shop-Application-01.example.com";

    [Fact]
    public void The_columns_of_the_status_stay_under_their_headings()
    {
        var world = new HealthWorld($$"""
            nodes."{{Long}}" { id = 4, addresses = [10.0.0.4] }
            fencing.power.targets += "{{Long}}"
            resources.the-shop-of-the-northern-region.agent = "systemd:shop-application@northern-region"
            clones.everywhere.of = the-shop-of-the-northern-region
            """);
        world.Do($"join {Long}; settle");
        var text = StatusText.Of(world.Status);
        Assert.Single(Columns(text, "NODES", "state|online").Distinct());
        Assert.Single(Columns(text, "RESOURCES", "state|started").Distinct());
    }

    [Fact]
    public void A_long_list_continues_in_its_column()
    {
        var table = new TextTable(new(4), new(2), new(3, IsNumber: true));
        table.Add("name", "on", "age", "note");
        table.Add("db", TextTable.List(["n1", "n2", Long]), "7", "");
        table.AddLine("  a line that is longer than any column, and widens none");
        Assert.Equal(
            """
            name  on                                   age  note
            db    n1,n2,                                 7
                  PRD-Shop-Application-01.example.com
              a line that is longer than any column, and widens none

            """,
            table.ToString());
    }

    // Returns the position of the first match in each row of a table.
    private static List<int> Columns(string text, string heading, string pattern) =>
    [
        .. text.Split('\n').SkipWhile(line => !line.StartsWith(heading, StringComparison.Ordinal))
            .TakeWhile(line => line.Length > 0).Select(line => Regex.Match(line, pattern))
            .Where(match => match.Success).Select(match => match.Index),
    ];
}
