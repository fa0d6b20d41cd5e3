using System.Net;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>Decides which hosts outside the cluster a node pings, and what it publishes about them. Pure
/// functions.</summary>
/// <remarks>Only an address that has answered counts later, because many hosts never answer a ping. A node also asks
/// the third parties of its peers, so that their results can be compared.</remarks>
internal static class ThirdPartyRules
{
    private const int MaxKnown = 3;

    private static readonly ResourceCache<ValueList<IPAddress>> s_virtualIps = new(configuration =>
    [
        .. configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .SelectMany(one => VirtualAddresses.Of(configuration.WithTemplate(one))).Distinct(),
    ]);

    public static ValueList<IPAddress> VirtualIps(Configuration configuration) => s_virtualIps.Of(configuration);

    /// <summary>True if the node runs resources, and is not the only one that does.</summary>
    public static bool AppliesTo(Configuration configuration, string self) =>
        Witnesses.OtherNodes(configuration) is { Count: > 1 } hosts && hosts.Any(node => node.Name == self);

    /// <summary>Returns the addresses to ping, in order of preference.</summary>
    public static ValueList<string> Candidates(Cib cib, string self, ClientNetwork network) => Candidates(
        cib, self, network, asksNeighbors: ThirdPartyReport.Of(cib.Status.Find(self)) is not { Answers: true });

    /// <summary>Returns the addresses to ping for <see cref="FaultNow"/>.</summary>
    public static IEnumerable<string> ForInquiry(Cib cib, string self, ClientNetwork network) =>
        ForRace(cib, self).Union(Candidates(cib, self, network, asksNeighbors: true));

    /// <summary>Returns the report after the candidates have been pinged.</summary>
    public static ThirdPartyReport Next(Cib cib, string self, ClientNetwork network, ValueList<string> answered)
    {
        var subnets = SubnetRules.Next(cib, self, network, answered);
        var report = new ThirdPartyReport(
            [.. network.Own], [], Answers: !answered.IsEmpty, [], Gateway: SubnetRules.WorstOf(subnets),
            Subnets: subnets, Macs: [.. network.Macs]);
        if (report.Answers)
        {
            var peers = cib.Status.Nodes.Where(node => node.IsMember == true && node.Name != self);
            return report with { Known = [.. answered.Take(MaxKnown)], Peers = [.. peers.Select(node => node.Name)] };
        }

        if (ThirdPartyReport.Of(cib.Status.Find(self)) is not { } last)
        {
            return report;
        }

        var mayBeOwnFault = ThirdPartyReport.HasLostPeer(cib, self)
            || ThirdPartyReport.ReachedBy(cib, last).Any(node => node != self);
        return report with { Known = [.. StillValid(cib, self)], Peers = mayBeOwnFault ? last.Peers : [] };
    }

    /// <summary>Returns the fault of a node that cannot publish a report, by comparing what it has just seen with the
    /// last reports of all nodes.</summary>
    /// <param name="cib">The last committed state.</param>
    /// <param name="self">The node.</param>
    /// <param name="network">Its network now.</param>
    /// <param name="answered">The addresses that have answered a ping.</param>
    /// <param name="burst">The result of a burst to its steady address.</param>
    /// <param name="isServing">True if it has served a client.</param>
    public static NetworkFault FaultNow(
        Cib cib, string self, ClientNetwork network, ValueList<string> answered, Reach burst, bool isServing)
    {
        // An address that answers one ping and none of a burst loses most of them.
        var report = Next(cib, self, network, answered) with
        {
            Known = [.. ForRace(cib, self)], ServesNobody = !isServing,
            LosesPings = burst == Reach.Partly || (burst == Reach.No && answered.Contains(SteadyOf(cib, self))),
        };
        return Standings.FaultOf(report, cib.Status.Nodes.Select(ThirdPartyReport.Of).OfType<ThirdPartyReport>());
    }

    /// <summary>Returns the virtual IPs that a node may have.</summary>
    public static ValueList<IPAddress> AddressesOn(Cib cib, string self) =>
    [
        .. from primitive in cib.Configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
           where cib.Status.Find(self)?.HistoryOf(primitive.Id) is { } history
               && ActivityChecks.Of(history) != Activity.Stopped
           from address in VirtualAddresses.Of(cib.Configuration.WithTemplate(primitive))
           select address,
    ];

    /// <summary>Returns where clients connect to a node. An address without a checked service has the port 0.</summary>
    public static IEnumerable<IPEndPoint> ServicesOn(Cib cib, string self)
    {
        var endpoints = ServiceEndpoint.AllOf(cib.Configuration).Values
            .Where(one => one is { IsRemote: true, IsImplied: false }).ToList();
        var withoutCheck =
            from set in ServiceSet.AllOf(cib.Configuration)
            where !set.IsClone
            from holder in set.Members
            where !endpoints.Exists(one => one.AddressResource == holder.Id)
                && ActivityChecks.HealthySince(cib.Status.Find(self)?.HistoryOf(holder.Id)) is not null
            from address in VirtualAddresses.Of(holder)
            select new IPEndPoint(address, 0);
        return endpoints.Where(one => RemoteChecks.RunOf(cib, one)?.Node == self)
            .Select(one => new IPEndPoint(one.Check.Address!, one.Check.Port!.Value)).Concat(withoutCheck);
    }

    /// <summary>Returns the addresses whose silence would show that the node is cut off.</summary>
    public static ValueList<string> ForRace(Cib cib, string self) =>
        ThirdPartyReport.ReachOf(cib, self) == Reach.Unknown ? [] : StillValid(cib, self);

    /// <summary>Returns the node's <see cref="ThirdPartyReport.Steady"/> address, if it may still be asked.</summary>
    public static string? SteadyOf(Cib cib, string self) =>
        ThirdPartyReport.Of(cib.Status.Find(self))?.Steady is { } one && !OfNodes(cib).Contains(one)
        && (ThirdPartiesOption.Of(cib.Configuration)?.Contains(one) ?? true) ? one : null;

    private static ValueList<string> Candidates(Cib cib, string self, ClientNetwork network, bool asksNeighbors)
    {
        if (ThirdPartiesOption.Of(cib.Configuration) is { } named)
        {
            return [.. named.Except(OfCluster(cib, network))];
        }

        var own = ThirdPartyReport.Of(cib.Status.Find(self));
        var known = cib.Status.Nodes.SelectMany(node => ThirdPartyReport.Of(node)?.Known ?? []);
        var onLink = known.Order(StringComparer.Ordinal).Concat(asksNeighbors ? network.Neighbors : []).Where(text =>
            AddressText.ParseWithZone(text) is { } address && network.Subnets.Any(one => one.Prefix.Contains(address)));

        // A peer that has not listed its addresses could be taken for a third party.
        var areNodesKnown = cib.Status.Nodes.All(node => node.Name == self || node.IsMember != true
            || ThirdPartyReport.Of(node) is not null || Witnesses.Contains(cib.Configuration, node.Name));
        return
        [
            .. network.Gateways.Concat(onLink.Where(one => areNodesKnown || own?.Known.Contains(one) is true))
                .Except(OfCluster(cib, network)).Take(ThirdPartiesOption.MaxAddresses),
        ];
    }

    // The option may have changed, or an address may have turned out to be a node's.
    private static ValueList<string> StillValid(Cib cib, string self)
    {
        var named = ThirdPartiesOption.Of(cib.Configuration);
        var known = ThirdPartyReport.Of(cib.Status.Find(self))?.Known ?? [];
        return [.. known.Where(one => named?.Contains(one) ?? true).Except(OfNodes(cib))];
    }

    /// <summary>Returns the addresses that the nodes have listed as their own.</summary>
    public static IEnumerable<string> OfNodes(Cib cib) =>
        cib.Status.Nodes.SelectMany(node => ThirdPartyReport.Of(node)?.Own ?? []);

    /// <summary>Returns the addresses that are no third parties.</summary>
    public static IEnumerable<string> OfCluster(Cib cib, ClientNetwork network) =>
        [.. OfNodes(cib), .. network.Own, .. VirtualIps(cib.Configuration).Select(one => one.ToString())];
}
