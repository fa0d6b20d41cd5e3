using System.Net;
using Ha.Actors.Reports;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Fencing;

/// <summary>What a node's observations show about its network.</summary>
public sealed class StandingTests
{
    // The states are those of an IPv4 and an IPv6 subnet.
    [Theory]
    [InlineData("no-route answers", "answers answers", "192.0.2.50", NetworkFault.NoRoute)]
    [InlineData("no-route answers", "answers answers", "2001:db8::50", NetworkFault.None)]
    [InlineData("no-route answers", "no-route answers", "192.0.2.50", NetworkFault.None)]
    [InlineData("answers silent", "answers answers", "192.0.2.50", NetworkFault.None)]
    [InlineData("answers silent", "answers answers", "2001:db8::50", NetworkFault.GatewaySilent)]
    [InlineData("answers silent", "answers never-answered", "2001:db8::50", NetworkFault.None)]
    [InlineData("no-address silent", "silent answers", "198.51.100.50", NetworkFault.NoAddress)]
    public void An_address_is_judged_by_its_own_subnet(string own, string peer, string address, NetworkFault fault) =>
        Assert.Equal(fault, Standings.FaultOf(Report(own), [Report(peer)], IPAddress.Parse(address)));

    [Fact]
    public void A_served_client_outweighs_the_gateway_and_a_neighbor_does_not()
    {
        var (silent, sound) = (Report("silent silent"), Report("answers answers"));
        int Rank(ThirdPartyReport report) => Standings.RankOf(Standings.FaultOf(report, [sound]));
        Assert.Equal(
            (0, 1, 2),
            (Rank(silent with { Answers = false, ServesNobody = false }), Rank(silent),
                Rank(silent with { Answers = false })));
    }

    [Theory]
    [InlineData("answers no-route", 1), InlineData("no-address never-answered", 1)]
    [InlineData("no-route no-route", 2), InlineData("silent no-route", 2)]
    public void A_node_that_still_works_in_one_subnet_outranks_one_that_works_in_none(string own, int rank) =>
        Assert.Equal(rank, Standings.RankOf(Standings.FaultOf(Report(own), [Report("answers answers")])));

    [Fact]
    public void A_report_of_the_previous_release_stands_for_both_families() => Assert.Equal(
        NetworkFault.NoRoute,
        Standings.FaultOf(Report("silent no-route"), [new([], [], true, [], Gateway: GatewayStates.Answers)]));

    [Theory]
    [InlineData("++++++++", false, Reach.Yes), InlineData("+++++---", false, Reach.Yes)]
    [InlineData("--------", false, Reach.No), InlineData("++-+++++++++++++++++++++++++++", true, Reach.Yes)]
    [InlineData("+++--+------------------------", true, Reach.Yes), InlineData("+-++--+-+++-++++", true, Reach.Partly)]
    public void Only_gaps_in_a_burst_show_packet_loss(string answers, bool needsMore, Reach reach)
    {
        var burst = answers.Select(one => one == '+').ToValueList();
        Assert.Equal((needsMore, reach), (PingBursts.NeedsMore(burst), PingBursts.ReachOf(burst)));
    }

    private static ThirdPartyReport Report(string states) => new(
        [], ["192.0.2.30"], Answers: true, [], ServesNobody: true,
        Subnets: [new("192.0.2.0", 24, states.Split(' ')[0]), new("2001:db8::", 64, states.Split(' ')[1])]);
}
