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
    private const int ObservationsBetweenBursts = 30;
    private const int ObservationsWithoutClients = 2;
    private const int MaxWatched = 4;

    // Below the delay of a warning, so that the nodes agree before an alert is due.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    // A node without a third party looks for new neighbors this often. It pings the same ones only in each interval.
    private static readonly TimeSpan s_searchInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan s_lossInterval = TimeSpan.FromSeconds(3);

    /// <summary>Returns the source of this node's <see cref="ThirdPartyReport"/>.</summary>
    public static ReportSource Source(IHostNetwork network)
    {
        var search = new Search();
        return new ReportSource.Observed(AttributeKeys.ThirdParties.Name, view => Observe(network, view, search))
        {
            Interval = s_interval,
            PauseAfter = _ => search.IsOn ? s_searchInterval : search.HasLoss ? s_lossInterval : null,
            IsNeeded = view => view.IsActive && ThirdPartyRules.AppliesTo(view.Cib.Configuration, view.Self),
        };
    }

    /// <summary>Finds out for a fence race whether this node reaches the addresses, and whether it loses
    /// packets.</summary>
    public static async Task<Reach> Ask(IHostNetwork network, Cib cib, string self, ValueList<string> addresses)
    {
        var any = AnyAnswers(network, cib, addresses);
        var reach = ThirdPartyRules.SteadyOf(cib, self) is { } steady ? await Burst(network, steady) : Reach.No;
        return reach == Reach.No && await any ? Reach.Yes : reach;
    }

    // Returns as soon as one of the addresses answers.
    private static async Task<bool> AnyAnswers(IHostNetwork network, Cib cib, ValueList<string> addresses)
    {
        var pending = addresses.Select(address => Ask(network, cib, address)).ToList();
        while (pending.Count > 0)
        {
            var done = await Task.WhenAny(pending);
            if (await done)
            {
                return true;
            }

            pending.Remove(done);
        }

        return false;
    }

    private static async Task<string?> Observe(IHostNetwork network, ReplicaView view, Search search)
    {
        var found = await network.Survey(ThirdPartyRules.VirtualIps(view.Cib.Configuration));
        var candidates = ThirdPartyRules.Candidates(view.Cib, view.Self, found);
        var isRepeat = search.IsOn && candidates == search.Asked && ++search.Rounds * s_searchInterval < s_interval;
        var answers = isRepeat ? [] : await Task.WhenAll(candidates.Select(one => Ask(network, view.Cib, one)));
        var answered = candidates.Zip(answers).Where(one => one.Second).Select(one => one.First).ToValueList();
        var report = ThirdPartyRules.Next(view.Cib, view.Self, found, answered)
            with { Gateway = ThirdPartyRules.GatewayOf(view.Cib, view.Self, found, answered) };
        search.IsOn = report.Known is [] && ThirdPartiesOption.Of(view.Cib.Configuration) is null;
        (search.Asked, search.Rounds) = (candidates, isRepeat ? search.Rounds : 0);
        report = await WithClients(network, view, report, search);
        return AttributeKeys.ThirdParties.Format(await WithBurst(network, view, report, search));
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

        var nodes = ThirdPartyRules.OfNodes(view.Cib).ToValueList();
        var seen = await Task.WhenAll(
            ThirdPartyRules.ServicesOn(view.Cib, view.Self).Take(MaxWatched).Select(one => network.Watch(one, nodes)));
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
            return report with { Steady = steady, LosesPings = await Burst(network, steady) == Reach.Partly };
        }

        // Each address that answers gets one burst in turn, until one has answered it.
        if (report.Answers && !report.Known.Contains(steady) && search.UntilBurst-- <= 0)
        {
            var address = report.Known[search.Bursts++ % report.Known.Length];
            search.UntilBurst = search.Bursts < report.Known.Length ? 0 : ObservationsBetweenBursts;
            steady = await Burst(network, address) == Reach.Yes ? address : steady;
        }

        return report with { Steady = steady };
    }

    private static async Task<Reach> Burst(IHostNetwork network, string address) =>
        ThirdPartyRules.ReachOf(await network.CountAnswers(address, ThirdPartyRules.BurstPings));

    private static Task<bool> Ask(IHostNetwork network, Cib cib, string address) =>
        network.Answers(address, isNeighbor: ThirdPartiesOption.Of(cib.Configuration) is null);

    // Only one observation runs at a time.
    private sealed class Search
    {
        public bool IsOn { get; set; }

        public bool HasLoss { get; set; }

        public int WithoutClients { get; set; }

        public ValueList<string> Asked { get; set; }

        public int Rounds { get; set; }

        public int Bursts { get; set; }

        public int UntilBurst { get; set; }
    }
}
