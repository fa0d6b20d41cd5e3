using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>Decides what a node reports about each subnet in which it serves clients. Pure functions.</summary>
internal static class SubnetRules
{
    private static readonly string[] s_worstFirst =
    [
        GatewayStates.NoAddress, GatewayStates.NoRoute, GatewayStates.Silent, GatewayStates.Answers,
        GatewayStates.NeverAnswered,
    ];

    /// <summary>Returns the subnets after the gateways have been pinged.</summary>
    public static SubnetReport[] Next(Cib cib, string self, ClientNetwork network, ValueList<string> answered)
    {
        var last = ThirdPartyReport.Of(cib.Status.Find(self))?.Subnets ?? [];
        var present = network.Subnets.Select(subnet => Next(cib.Configuration, subnet, last, answered)).ToList();

        // A subnet without a virtual IP is the cluster's own, which an administrator may have replaced.
        var addresses = ThirdPartyRules.VirtualIps(cib.Configuration);
        var gone = last.Where(one => !present.Exists(one.IsSame) && (present is [] || addresses.Any(one.Contains)));
        return [.. present, .. gone.Select(one => one with { Gateway = GatewayStates.NoAddress })];
    }

    /// <summary>Returns the <see cref="ThirdPartyReport.Gateway"/>.</summary>
    public static string? WorstOf(SubnetReport[] subnets)
    {
        var worst = Array.Find(s_worstFirst, state => subnets.Any(one => one.Gateway == state));
        return worst == GatewayStates.NoAddress ? GatewayStates.NoRoute : worst;
    }

    /// <summary>Returns the link on which a host of a pair could look for the other, or null.</summary>
    public static PeerLink? LinkOf(Cib cib, string self, ClientNetwork network) => (
        from node in Witnesses.OtherNodes(cib.Configuration) is { Count: 2 } hosts ? hosts : []
        where node.Name != self
        from subnet in network.Subnets.OrderBy(one => $"{one.Prefix}", StringComparer.Ordinal)
        from peer in ThirdPartyReport.Of(cib.Status.Find(node.Name))?.Own ?? []
        where AddressText.Parse(peer) is { } address && subnet.Prefix.Contains(address)
        from router in subnet.Gateways.Except(ThirdPartyRules.OfCluster(cib, network))
        select new PeerLink(subnet.Own, peer, router)).FirstOrDefault();

    private static SubnetReport Next(
        Configuration configuration, ClientSubnet subnet, SubnetReport[] known, ValueList<string> answered)
    {
        var report = new SubnetReport($"{subnet.Prefix.BaseAddress}", subnet.Prefix.PrefixLength);
        var last = Array.Find(known, report.IsSame) ?? report;
        var hasLostRoute = (last.HadDefaultRoute && !subnet.HasDefaultRoute)
            || (subnet.Gateways.IsEmpty && last.Gateway is not (null or GatewayStates.NoAddress));
        if (hasLostRoute && !ManagesRoutes(configuration))
        {
            return last with { Gateway = GatewayStates.NoRoute };
        }

        // The addresses that an administrator has named stand for the gateway.
        var named = ThirdPartiesOption.Of(configuration);
        var state = subnet.Gateways.IsEmpty ? null
            : answered.Intersect(named ?? subnet.Gateways).Any() ? GatewayStates.Answers
            : last.Gateway is GatewayStates.Answers or GatewayStates.Silent && named is not [] ? GatewayStates.Silent
            : GatewayStates.NeverAnswered;
        return report with { Gateway = state, HadDefaultRoute = subnet.HasDefaultRoute };
    }

    private static bool ManagesRoutes(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Any(one => configuration.WithTemplate(one).Agent?.Type is "Route");
}
