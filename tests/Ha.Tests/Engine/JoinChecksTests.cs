using Ha.Actors.Messaging;
using Ha.Engine.Membership;

namespace Ha.Tests.Engine;

/// <summary>A program is written as its node and, behind a colon, who began its cluster; "-" for none.</summary>
public sealed class JoinChecksTests
{
    [Theory]
    [InlineData("1:-", "", "Wait")]                          // alone: a view of one needs no cluster
    [InlineData("1:-", "2:- 3:-", "Found")]                  // the lowest begins
    [InlineData("2:-", "1:- 3:-", "Wait")]
    [InlineData("2:-", "1:1 3:-", "Join 1")]                 // whoever is in one
    [InlineData("1:-", "2:3 3:3 4:4", "Join 2")]             // the larger one
    [InlineData("1:-", "2:4 3:3", "Join 3")]                 // among equals the one of the lower founder
    [InlineData("1:1", "2:1 3:-", "Wait")]                   // the other one joins
    [InlineData("1:1", "2:2", "Wait")]                       // two that met: one of them ends
    [InlineData("2:2", "1:1", "BeginAnew")]
    [InlineData("1:1", "2:2 3:2", "BeginAnew")]
    [InlineData("3:5", "2:5 4:5", "Wait")]                   // its founder is gone, and nobody minds
    public void Programs_that_hear_each_other_end_in_one_cluster(string self, string others, string expected)
    {
        var (step, whom) = JoinChecks.Choose(
            Parse(self), [.. others.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse)]);
        Assert.Equal(expected, whom is null ? $"{step}" : $"{step} {whom.Name.Daemon.NodeId}");
    }

    [Theory]
    [InlineData(1, 1, false)]          // this program
    [InlineData(2, 7, false)]          // as it was heard
    [InlineData(2, 6, true)]           // the one before it on that node
    [InlineData(3, 1, false)]          // silent: it may come back
    [InlineData(4, 1, true)]           // no node of the cluster
    public void A_member_is_over_when_its_node_has_another_program(uint node, uint process, bool isOver) =>
        Assert.Equal(isOver, JoinChecks.IsStale(Name(node, process), Parse("1:1"), [new(Name(2, 7), null)], [1, 2, 3]));

    [Fact]
    public void Akka_has_a_program_by_its_name()
    {
        var name = new MemberName(new LinkMember(31, uint.MaxValue), 3);
        Assert.Equal(name, MemberName.Of(Akka.Actor.Address.Parse(name.AddressBy("akka.mesh").ToString())));
        Assert.Null(MemberName.Of(Akka.Actor.Address.Parse("akka.tcp://ha@10.0.0.1:2552")));
    }

    private static MemberName Name(uint node, uint process) => new(new LinkMember(node, process), 1);

    private static JoinStatus Parse(string text) => text.Split(':') is [var node, var founder]
        ? new JoinStatus(Name(uint.Parse(node), 1), founder == "-" ? null : Name(uint.Parse(founder), 1))
        : throw new FormatException(text);
}
