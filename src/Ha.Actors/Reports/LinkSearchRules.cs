using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>What a host of a pair knows about its <see cref="PeerLink"/>.</summary>
internal sealed record LinkSearch
{
    public PeerLink? Link { get; init; }

    /// <summary>True once the peer and the router have answered there.</summary>
    public bool IsProven { get; init; }

    /// <summary>True if this observation must probe the link.</summary>
    public bool IsTestDue { get; init; }

    /// <summary>The observations since the link has changed.</summary>
    public int Age { get; init; }

    /// <summary>The observations without a peer.</summary>
    public int WaitsForPeer { get; init; }

    /// <summary>True while the peer's first report is expected at any moment.</summary>
    public bool AwaitsPeer { get; init; }

    /// <summary>How many more probes the router beyond the gateway may leave unanswered.</summary>
    public int NextHopCredit { get; init; }

    /// <summary>The link to publish.</summary>
    public PeerLink? Published => IsProven ? Link! with { HasNextHop = NextHopCredit > 0 } : null;
}

/// <summary>Decides when a host of a pair tests its link to the other. Pure functions.</summary>
internal static class LinkSearchRules
{
    // The first attempts may fall into the peer's boot.
    private const int QuickTests = 3;
    private const int ObservationsBetweenTests = 30;
    private const int NextHopMisses = 2;

    /// <summary>Returns the state at the start of an observation.</summary>
    public static LinkSearch Next(LinkSearch last, Cib cib, string self, ClientNetwork network)
    {
        // The link stays while the peer reboots, so that it is ready as soon as the peer has tested it too.
        if (Witnesses.OtherNodes(cib.Configuration).Count == 2
            && !ThirdPartyReport.OfRunning(cib).Any(one => one.Node != self))
        {
            var waits = last.WaitsForPeer + (network.Gateways.Any() ? 1 : 0);
            return last with { IsTestDue = false, WaitsForPeer = waits, AwaitsPeer = waits is > 0 and <= QuickTests };
        }

        var link = SubnetRules.LinkOf(cib, self, network);
        var next = link == last.Link ? last : new LinkSearch { Link = link, WaitsForPeer = last.WaitsForPeer };
        return next with
        {
            IsTestDue = link is not null && !next.IsProven && next.Age % ObservationsBetweenTests < QuickTests,
            Age = next.Age + 1,
            AwaitsPeer = false,
        };
    }

    public static LinkSearch AfterTest(LinkSearch search, LinkRound round) =>
        search with { IsProven = round is { HasRouter: true, IsTwoWay: true } };

    /// <summary>The addresses that an administrator has named replace the router beyond the gateway.</summary>
    public static bool AsksNextHop(LinkSearch search, Configuration configuration) =>
        search.IsProven && ThirdPartiesOption.Of(configuration) is null;

    public static LinkSearch AfterNextHop(LinkSearch search, bool hasAnswered) =>
        search with { NextHopCredit = hasAnswered ? NextHopMisses : Math.Max(0, search.NextHopCredit - 1) };
}
