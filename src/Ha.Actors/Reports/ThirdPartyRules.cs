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
    /// <summary>The size of a burst. It misses a loss of 30 % once in a hundred times, and takes one of 1 % for a fault
    /// once in several thousand.</summary>
    public const int BurstPings = 30;

    private const int MinLostPings = 4;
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
    public static ValueList<string> Candidates(Cib cib, string self, ClientNetwork network)
    {
        if (ThirdPartiesOption.Of(cib.Configuration) is { } named)
        {
            return [.. named.Except(OfCluster(cib, network))];
        }

        var own = ThirdPartyReport.Of(cib.Status.Find(self));
        var known = cib.Status.Nodes.SelectMany(node => ThirdPartyReport.Of(node)?.Known ?? []);
        var neighbors = known.Order(StringComparer.Ordinal).Concat(own is { Answers: true } ? [] : network.Neighbors);
        var onLink = neighbors.Where(text =>
            AddressText.ParseWithZone(text) is { } address && network.Subnets.Any(subnet => subnet.Contains(address)));

        // A peer that has not listed its addresses could be taken for a third party.
        var areNodesKnown = cib.Status.Nodes.All(node => node.Name == self || node.IsMember != true
            || ThirdPartyReport.Of(node) is not null || Witnesses.Contains(cib.Configuration, node.Name));
        return
        [
            .. network.Gateways.Concat(onLink.Where(one => areNodesKnown || own?.Known.Contains(one) is true))
                .Except(OfCluster(cib, network)).Take(ThirdPartiesOption.MaxAddresses),
        ];
    }

    /// <summary>Returns the report after the candidates have been pinged.</summary>
    public static ThirdPartyReport Next(Cib cib, string self, ClientNetwork network, ValueList<string> answered)
    {
        string[] own = [.. network.Own];
        if (!answered.IsEmpty)
        {
            var peers = cib.Status.Nodes.Where(node => node.IsMember == true && node.Name != self);
            return new(own, [.. answered.Take(MaxKnown)], Answers: true, [.. peers.Select(node => node.Name)]);
        }

        if (ThirdPartyReport.Of(cib.Status.Find(self)) is not { } last)
        {
            return new(own, [], Answers: false, []);
        }

        var known = StillValid(cib, self);
        var mayBeOwnFault = ThirdPartyReport.HasLostPeer(cib, self)
            || ThirdPartyReport.ReachedBy(cib, last).Any(node => node != self);
        return new(own, [.. known], Answers: false, mayBeOwnFault ? last.Peers : []);
    }

    /// <summary>Returns the <see cref="ThirdPartyReport.Gateway"/> after the candidates have been pinged.</summary>
    public static string? GatewayOf(Cib cib, string self, ClientNetwork network, ValueList<string> answered)
    {
        var last = ThirdPartyReport.Of(cib.Status.Find(self))?.Gateway;
        if (network.Gateways.IsEmpty)
        {
            return last is null || ManagesRoutes(cib.Configuration) ? null : GatewayStates.NoRoute;
        }

        // The addresses that an administrator has named stand for the gateway.
        var named = ThirdPartiesOption.Of(cib.Configuration);
        return answered.Intersect(named ?? network.Gateways).Any() ? GatewayStates.Answers
            : last is GatewayStates.Answers or GatewayStates.Silent && named is not [] ? GatewayStates.Silent
            : GatewayStates.NeverAnswered;
    }

    /// <summary>Returns where clients connect to a node. An address without a checked service has the port 0.</summary>
    public static IEnumerable<IPEndPoint> ServicesOn(Cib cib, string self)
    {
        var endpoints = ServiceEndpoint.AllOf(cib.Configuration).Values.Where(one => one.IsRemote).ToList();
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

    /// <summary>Returns what the answers to a burst show.</summary>
    public static Reach ReachOf(int answers) =>
        answers == 0 ? Reach.No : BurstPings - answers >= MinLostPings ? Reach.Partly : Reach.Yes;

    private static bool ManagesRoutes(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Any(one => configuration.WithTemplate(one).Agent?.Type is "Route");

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

    private static IEnumerable<string> OfCluster(Cib cib, ClientNetwork network) =>
        [.. OfNodes(cib), .. network.Own, .. VirtualIps(cib.Configuration).Select(one => one.ToString())];
}
