using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>Pings the hosts that <see cref="ThirdPartyRules"/> choose.</summary>
internal static class ThirdParties
{
    private const int ObservationsBetweenTests = 30;
    private const int ObservationsWithoutClients = 2;

    // Below the delay of a warning, so that the nodes agree before an alert is due.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    // A node without a third party looks for new neighbors this often. It pings the same ones only in each interval.
    private static readonly TimeSpan s_searchInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_lossInterval = TimeSpan.FromSeconds(3);

    /// <summary>Returns the source of this node's <see cref="ThirdPartyReport"/>.</summary>
    /// <param name="network">The host's network.</param>
    /// <param name="noticesSilence">False with corosync, which reports a lost peer too late to look for it.</param>
    public static ReportSource Source(IHostNetwork network, bool noticesSilence)
    {
        var search = new Search(noticesSilence);
        return new ReportSource.Observed(AttributeKeys.ThirdParties.Name, view => Observe(network, view, search))
        {
            Interval = s_interval,
            PauseAfter = _ => search.IsOn || search.Link.AwaitsPeer ? s_searchInterval
                : search.HasLoss ? s_lossInterval : null,
            IsNeeded = view => view.IsActive && ThirdPartyRules.AppliesTo(view.Cib.Configuration, view.Self),
        };
    }

    private static async Task<string?> Observe(IHostNetwork network, ReplicaView view, Search search)
    {
        var found = await network.Survey(ThirdPartyRules.VirtualIps(view.Cib.Configuration), isFresh: false);
        var candidates = ThirdPartyRules.Candidates(view.Cib, view.Self, found);
        var isRepeat = search.IsOn && candidates == search.Asked && ++search.Rounds * s_searchInterval < s_interval;
        var answers = isRepeat ? []
            : await Task.WhenAll(candidates.Select(one => NetworkInquiry.Ping(network, view.Cib, one)));
        var answered = candidates.Zip(answers).Where(one => one.Second).Select(one => one.First).ToValueList();
        var report = ThirdPartyRules.Next(view.Cib, view.Self, found, answered);
        search.IsOn = report.Known is [] && ThirdPartiesOption.Of(view.Cib.Configuration) is null;
        (search.Asked, search.Rounds) = (candidates, isRepeat ? search.Rounds : 0);
        report = await WithClients(network, view, report, search);
        report = await WithBurst(network, view, report, search);
        return AttributeKeys.ThirdParties.Format(report with { Link = await Link(network, view, found, search) });
    }

    // A firewall may drop only the pings. If the gateway is silent for all nodes, their reports agree by the second
    // observation.
    private static async Task<ThirdPartyReport> WithClients(
        IHostNetwork network, ReplicaView view, ThirdPartyReport report, Search search)
    {
        if (report.Gateway != GatewayStates.Silent || !ThirdPartyReport.StillWithGateway(view.Cib, report).Any())
        {
            search.WithoutClients = 0;
            return report;
        }

        var seen = await NetworkInquiry.Watch(view.Cib, view.Self, network.Watch);
        search.WithoutClients = seen.Any(one => one.IsServed) ? 0 : search.WithoutClients + (seen is [] ? 0 : 1);
        return report with { ServesNobody = search.WithoutClients >= ObservationsWithoutClients };
    }

    private static async Task<ThirdPartyReport> WithBurst(
        IHostNetwork network, ReplicaView view, ThirdPartyReport report, Search search)
    {
        var steady = ThirdPartyRules.SteadyOf(view.Cib, view.Self);
        search.HasLoss = view.PeerProblems.Any(one => one.Kind == PeerProblemKind.PacketLoss)
            || PacketLossReport.ReportedBy(view.Cib, view.Self).Any();
        if (steady is not null && search.HasLoss)
        {
            // One short burst can miss the loss, so a finding lasts until the second one without it.
            var losesPings = PingBursts.ReachOf(await NetworkInquiry.Burst(network, steady)) == Reach.Partly;
            (losesPings, search.LostPings) = (losesPings || search.LostPings, losesPings);
            return report with { Steady = steady, LosesPings = losesPings };
        }

        // Each address that answers gets one burst in turn, until one has answered it.
        search.LostPings = false;
        if (report.Answers && !report.Known.Contains(steady) && search.UntilBurst-- <= 0)
        {
            var address = report.Known[search.Bursts++ % report.Known.Length];
            search.UntilBurst = search.Bursts < report.Known.Length ? 0 : ObservationsBetweenTests;
            steady = PingBursts.IsWhole(await network.Burst(address, PingBursts.FirstPings)) ? address : steady;
        }

        return report with { Steady = steady };
    }

    private static async Task<PeerLink?> Link(
        IHostNetwork network, ReplicaView view, ClientNetwork found, Search search)
    {
        var next = search.NoticesSilence ? LinkSearchRules.Next(search.Link, view.Cib, view.Self, found) : search.Link;
        next = !next.IsTestDue ? next
            : LinkSearchRules.AfterTest(next, await network.Probe(next.Link!, acknowledges: false));
        var hasNextHop = LinkSearchRules.AsksNextHop(next, view.Cib.Configuration)
            && await network.HasNextHop(next.Link!.Own);
        search.Link = LinkSearchRules.AfterNextHop(next, hasNextHop);
        return search.Link.Published;
    }

    // Only one observation runs at a time.
    private sealed class Search(bool noticesSilence)
    {
        public bool NoticesSilence => noticesSilence;

        public bool IsOn { get; set; }

        public bool HasLoss { get; set; }

        public bool LostPings { get; set; }

        public int WithoutClients { get; set; }

        public ValueList<string> Asked { get; set; }

        public int Rounds { get; set; }

        public int Bursts { get; set; }

        public int UntilBurst { get; set; }

        public LinkSearch Link { get; set; } = new();
    }
}
