using System.Net;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>What keeps a node from serving its clients, from the least to the most serious.</summary>
public enum NetworkFault
{
    /// <summary>It serves clients, or has lost nothing that it or a peer had.</summary>
    None,

    /// <summary>It loses packets to a third party.</summary>
    PacketLoss,

    /// <summary>It has lost its route or its own address in some subnets, and works in another.</summary>
    SomeSubnets,

    /// <summary>A gateway has stopped answering it, and a neighbor has not.</summary>
    GatewaySilent,

    /// <summary>No third party answers it any more.</summary>
    Isolated,

    /// <summary>It has lost its route to other networks.</summary>
    NoRoute,

    /// <summary>It has lost its own address in the subnet of a virtual IP.</summary>
    NoAddress,
}

/// <summary>Ranks nodes by their ability to serve clients. The fence race, the readiness of an address and a pair
/// without fencing all use this order. Pure functions.</summary>
/// <remarks>Each node judges only its own network, and two nodes that have lost each other cannot compare their
/// results. They do share the committed state, from which <see cref="Yields"/> gives both the same order.</remarks>
public static class Standings
{
    /// <summary>Returns the most serious fault that a report shows.</summary>
    /// <param name="report">The node's report.</param>
    /// <param name="baselines">The reports to compare it with. What none of them has counts as no loss.</param>
    /// <param name="address">The virtual IP whose subnet is judged; null for all subnets.</param>
    public static NetworkFault FaultOf(
        ThirdPartyReport report, IEnumerable<ThirdPartyReport> baselines, IPAddress? address = null)
    {
        var subnets = report.AllSubnets();
        var own = address is null ? [] : Array.FindAll(subnets, one => one.Contains(address));
        var lost = (own is [] ? subnets : own).Where(one => baselines.Any(other => other.StillHas(one)))
            .Select(one => one.Gateway).ToList();
        var worksInAnother = address is null && report.Answers
            && subnets.Any(one => one.Gateway is GatewayStates.Answers or GatewayStates.NeverAnswered);
        return worksInAnother && lost.Exists(state => state != GatewayStates.Silent) ? NetworkFault.SomeSubnets
            : lost.Contains(GatewayStates.NoAddress) ? NetworkFault.NoAddress
            : lost.Contains(GatewayStates.NoRoute) ? NetworkFault.NoRoute
            : report is { ServesNobody: true, Answers: false, Known: [_, ..] } ? NetworkFault.Isolated
            : report.ServesNobody && lost.Count > 0 ? NetworkFault.GatewaySilent
            : report.LosesPings ? NetworkFault.PacketLoss : NetworkFault.None;
    }

    /// <summary>Returns 0 for a node that can serve all clients, 1 for one that can serve some, and 2 for the
    /// last.</summary>
    public static int RankOf(NetworkFault fault) => fault switch
    {
        NetworkFault.None => 0,
        NetworkFault.PacketLoss or NetworkFault.SomeSubnets or NetworkFault.GatewaySilent => 1,
        _ => 2,
    };

    /// <summary>Returns true if a node gives way to another of equal rank. The one with more promoted instances goes
    /// first, then the one with more virtual IPs, the one with more resources, and the first by name.</summary>
    public static bool Yields(Cib cib, string self, string other)
    {
        var order = IsShared(cib) ? WeightOf(cib, self).CompareTo(WeightOf(cib, other))
            : CountOfRelease11(cib, self).CompareTo(CountOfRelease11(cib, other));
        return order != 0 ? order < 0 : string.CompareOrdinal(self, other) > 0;
    }

    /// <summary>True unless a node may run 1.1, which knows only two ranks and counts resources. Remove this in
    /// 1.3.</summary>
    public static bool IsShared(Cib cib) => NodeVersions.AreEqual(cib.Status)
        && !cib.Status.Nodes.Any(node => node.IsProcessUp == true && ThirdPartyReport.Of(node) is { Subnets: null });

    private static (int Promoted, int Addresses, int Resources) WeightOf(Cib cib, string node)
    {
        var configuration = cib.Configuration;
        var addresses = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Where(one => VirtualAddresses.Of(configuration.WithTemplate(one)).Any()).Select(one => one.Id)
            .ToHashSet(StringComparer.Ordinal);
        var active = ActiveOn(cib, node).Where(history => !history.Agent.IsFencing).ToList();
        return (active.Count(ActivityChecks.WasPromoted),
            active.Count(history => addresses.Contains(InstanceId.ResourceOf(history.ResourceId))), active.Count);
    }

    // Pending operations do not count, because one node may know of them and the other not.
    private static IEnumerable<ResourceHistory> ActiveOn(Cib cib, string node) =>
        (cib.Status.Find(node)?.History ?? []).Where(ActivityChecks.WasActive);

    private static int CountOfRelease11(Cib cib, string node) => cib.Status.Find(node)?.History.Count(history =>
        history.Entries.Where(entry => entry.Interval == TimeSpan.Zero && entry.Status != OperationStatus.Pending)
            .OrderBy(entry => entry.CallId)
            .LastOrDefault() is { ExitCode: OcfExit.Ok, Operation: not OperationName.Stop }) ?? 0;
}
