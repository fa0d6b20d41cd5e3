using System.Net;
using Ha.Actors.Messaging;
using Ha.Engine.Transport;

namespace Ha.Tests.Cluster;

public sealed class LinkProblemTests
{
    [Theory]
    [InlineData(1, 1, PeerProblemKind.LinkDown, "10.1.0.2")]
    [InlineData(0, 2, PeerProblemKind.PortClosed, "port 5490 in the firewall of n2")]
    [InlineData(1, 0, PeerProblemKind.PortClosed, "port 5490 in this host's firewall")]
    public void A_problem_is_reported_while_it_lasts(int outbound, int inbound, PeerProblemKind kind, string text)
    {
        var problems = new LinkProblems();
        var links = new PeerLinks(outbound, inbound, [IPEndPoint.Parse("10.1.0.2:5490")]);
        Assert.False(problems.Update([("n2", links)], 5490, TimeSpan.Zero));
        Assert.True(problems.Update([("n2", links)], 5490, TimeSpan.FromSeconds(4)));
        Assert.Equal(kind, Assert.Single(problems.Current).Kind);
        Assert.Contains(text, problems.Current[0].Text, StringComparison.Ordinal);
        Assert.True(problems.Update([("n2", links with { Outbound = 0, Inbound = 0 })], 5490, TimeSpan.FromSeconds(5)));
        Assert.Empty(problems.Current);
    }

    [Theory]
    [InlineData(7L, "")]
    [InlineData(null, "power")]
    public void A_silent_or_powered_off_peer_is_not_reported_as_a_closed_port(long? silentAfter, string offBy)
    {
        var problems = new LinkProblems();
        var links = new PeerLinks(0, 1, []) { Silence = new("n2") { SilentAfter = silentAfter, ReportedOffBy = offBy } };
        problems.Update([("n2", links)], 5490, TimeSpan.Zero);
        problems.Update([("n2", links)], 5490, TimeSpan.FromMinutes(1));
        Assert.Empty(problems.Current);
    }

    [Fact]
    public void A_key_mismatch_is_reported_with_advice_that_is_right_on_both_sides()
    {
        var problems = new LinkProblems();
        var links = new PeerLinks(0, 0, []) { HasOtherKey = true };
        problems.Update([("n2", links)], 5490, TimeSpan.Zero);
        problems.Update([("n2", links)], 5490, TimeSpan.FromSeconds(4));
        Assert.Equal(PeerProblemKind.KeyMismatch, Assert.Single(problems.Current).Kind);
        Assert.Contains("from a node that has quorum", problems.Current[0].Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_is_reached_only_through_a_third_node_is_reported()
    {
        var problems = new LinkProblems();
        var links = new PeerLinks(0, 0, []) { IsRelayed = true };
        problems.Update([("n2", links)], 5490, TimeSpan.Zero);
        problems.Update([("n2", links)], 5490, TimeSpan.FromSeconds(4));
        Assert.Contains("cannot reach n2 directly", Assert.Single(problems.Current).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_stale_connection_of_a_booting_host_is_not_reported_as_a_closed_port()
    {
        var problems = new LinkProblems();
        var links = new PeerLinks(0, 1, []) { IsUnheard = true };
        problems.Update([("n2", links)], 5490, TimeSpan.Zero);
        problems.Update([("n2", links)], 5490, TimeSpan.FromMinutes(1));
        Assert.Empty(problems.Current);
    }

    [Theory]
    [InlineData(0, 1, true)]
    [InlineData(1, 0, true)]
    [InlineData(0, 0, true)]
    [InlineData(1, 1, false)]
    public void Packet_loss_explains_a_missing_connection(int outbound, int inbound, bool isReported)
    {
        var problems = new LinkProblems();
        problems.Update([("n2", new PeerLinks(outbound, inbound, []) { LosesPackets = true })], 5490, TimeSpan.Zero);
        Assert.Equal(isReported ? [PeerProblemKind.PacketLoss] : [], problems.Current.Select(one => one.Kind));
    }

    [Fact]
    public void Packet_loss_is_one_problem_although_the_connections_return()
    {
        var (problems, whole) = (new LinkProblems(), new PeerLinks(1, 1, []));
        problems.Update([("n2", whole with { Outbound = 0, LosesPackets = true })], 5490, TimeSpan.Zero);
        Assert.False(problems.Update([("n2", whole with { LosesPackets = true })], 5490, TimeSpan.FromSeconds(5)));
        problems.Update([("n2", whole)], 5490, TimeSpan.FromSeconds(40));
        Assert.Empty(problems.Current);
    }

    [Theory, InlineData(7, 2u, false), InlineData(8, 2u, true), InlineData(25, 1u, false)]
    public void Heavy_loss_is_reported_although_no_connection_breaks(int seconds, uint ofSix, bool isReported)
    {
        var loss = Enumerable.Range(0, seconds).Aggregate(
            PacketLoss.None,
            (all, second) => all.After([new TcpCounters(6, ofSix, 100)], TimeSpan.FromSeconds(second)));
        var (problems, whole) = (new LinkProblems(), new PeerLinks(1, 1, []));
        problems.Update([("n2", whole with { LosesPackets = loss.IsSevere, KeepsLosingPackets = loss.IsLasting })], 5490, default);
        Assert.Equal(isReported, !problems.Current.IsEmpty);
    }

    // Each letter is a second: all is delivered (.), some is retransmitted (r), or nothing is acknowledged (x).
    [Theory]
    [InlineData("..........rr.xr", true)]
    [InlineData("rrxrxxxxxxxxxx", true)]
    [InlineData("....rxxxxxxxxx", false)]
    [InlineData("....rxxxxxxr..", false)]
    [InlineData("r..........r..........r", false)]
    [InlineData("rrrrxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", false)]
    public void Packet_loss_differs_from_a_dead_or_paused_host(string seconds, bool isSevere) => Assert.Equal(
        isSevere,
        seconds.Index().Aggregate(PacketLoss.None, (loss, second) => loss.After(
            [new TcpCounters(6, second.Item == '.' ? 0u : 2, second.Item == 'x' ? 0u : 100)],
            TimeSpan.FromSeconds(second.Index))).IsSevere);
}
