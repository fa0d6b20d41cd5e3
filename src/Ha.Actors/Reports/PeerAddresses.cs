using System.Net;
using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>Looks for the virtual IPs that the peer answers for, while both nodes of a pair without fencing run alone.
/// That happens when the clients' network returns before the cluster's link does.</summary>
internal static class PeerAddresses
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3);

    /// <summary>Returns the source of <see cref="AttributeKeys.HeldByPeer"/>.</summary>
    public static ReportSource Source(IHostNetwork network)
    {
        // The epoch without the peer lacks its report.
        string[] macs = [];
        async Task<string?> Observe(ReplicaView view)
        {
            macs = ThirdPartyReport.OfRunning(view.Cib).Where(one => one.Node != view.Self)
                .Select(one => one.Report.Macs).FirstOrDefault() ?? macs;
            var probed = view.AssumedOff is null || macs is [] ? [] : Addresses(view.Cib.Configuration);
            var claims = await Task.WhenAll(probed.Select(one => network.Claimants(one.Address, isUrgent: true)));

            // The peer may yield before this node has noticed it, and clients remember its MAC address.
            await Task.WhenAll(probed.Where(one => !Yields(view, one.Address))
                .Select(one => network.Announce(one.Address)));
            return LinkReport.ValueOf(probed.Where((one, index) =>
                claims[index].Intersect(macs).Any() && Yields(view, one.Address)).Select(one => one.Resource));
        }

        return new ReportSource.Observed(AttributeKeys.HeldByPeer.Name, Observe)
        {
            Interval = s_interval,
            IsNeeded = view => view.IsActive
                && (UnfencedPair.IsOn(view.Cib.Configuration) || ReportRules.Has(view, AttributeKeys.HeldByPeer)),
            Describe = held => held is null ? "This node no longer leaves any virtual IP to its peer."
                : $"The unreachable peer answers for {held}. This node leaves that to it, so that clients stay with one host. Repair the link between the nodes.",
        };
    }

    // If both have the address, the first by name keeps it. Their states have diverged, so no other order is common.
    private static bool Yields(ReplicaView view, IPAddress address) =>
        string.CompareOrdinal(view.Self, view.AssumedOff!.Node) > 0
        || !ThirdPartyRules.AddressesOn(view.Cib, view.Self).Contains(address);

    // The instances of a clone are meant to run on both nodes.
    private static List<(string Resource, IPAddress Address)> Addresses(Configuration configuration) =>
    [
        .. configuration.Resources.Where(top => top is not Clone).SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .SelectMany(one => VirtualAddresses.Of(configuration.WithTemplate(one)).Take(1), (one, ip) => (one.Id, ip))
            .Take(NetworkInquiry.MaxProbed),
    ];
}
