using System.Net;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>What a node that has lost its peers has found out about its own network.</summary>
/// <param name="Fault">What keeps it from serving its clients.</param>
internal sealed record NetworkAnswer(NetworkFault Fault)
{
    public static NetworkAnswer Sound { get; } = new(NetworkFault.None);

    /// <summary>True if a third party has answered, or if the node has a link and knows none.</summary>
    public bool ReachesAny { get; init; }

    /// <summary>True if a client's packets have arrived, and it could not connect.</summary>
    public bool RefusesClients { get; init; }

    /// <summary>The virtual IPs for which a peer answers. Only a pair without fencing looks for them.</summary>
    public ValueList<IPAddress> HeldByPeer { get; init; }

    /// <summary>True if that peer does not answer for its own address either.</summary>
    public bool IsPeerAbsent { get; init; }
}

/// <summary>Collects the evidence for a node's standing at the moment at which it decides something. A node whose
/// gateways answer has its result within milliseconds.</summary>
internal static class NetworkInquiry
{
    // Each one needs a packet socket, and switches limit the rate of ARP.
    public const int MaxWatched = 4, MaxProbed = 3;

    /// <summary>Returns the node's standing.</summary>
    /// <param name="network">The host's network.</param>
    /// <param name="cib">The last committed state.</param>
    /// <param name="self">This node.</param>
    /// <param name="watchTime">How long to look for a served client if pings are missing.</param>
    public static async Task<NetworkAnswer> Run(IHostNetwork network, Cib cib, string self, TimeSpan watchTime)
    {
        var addresses = ThirdPartyRules.VirtualIps(cib.Configuration);
        var found = await network.Survey(addresses, isFresh: true);
        var ofPeer = UnfencedPair.IsOn(cib.Configuration) ? LookForPeer(network, cib, self, addresses) : null;
        var answer = ThirdPartyRules.FaultNow(cib, self, found, [], Reach.No, isServing: false) == NetworkFault.None
            ? NetworkAnswer.Sound : await Ask(network, cib, self, found, watchTime);
        return ofPeer is not null && await ofPeer is var (held, isAbsent)
            ? answer with { HeldByPeer = held, IsPeerAbsent = isAbsent } : answer;
    }

    /// <summary>Watches the clients of the node's services.</summary>
    public static Task<ClientActivity[]> Watch(
        Cib cib, string self, Func<IPEndPoint, ValueList<string>, Task<ClientActivity>> watch) => Task.WhenAll(
            ThirdPartyRules.ServicesOn(cib, self).Take(MaxWatched)
                .Select(service => watch(service, [.. ThirdPartyRules.OfNodes(cib)])));

    /// <summary>Returns whether a third party answers a ping.</summary>
    public static Task<bool> Ping(IHostNetwork network, Cib cib, string address) =>
        network.Answers(address, isNeighbor: ThirdPartiesOption.Of(cib.Configuration) is null);

    /// <summary>Runs one round of probes on the link of a pair.</summary>
    public static async Task<LinkRound> Probe(IHostNetwork network, PeerLink link, bool acknowledges)
    {
        var nextHop = link.HasNextHop ? network.HasNextHop(link.Own) : Task.FromResult(true);
        return await network.Probe(link, acknowledges) with { HasLostNextHop = !await nextHop };
    }

    /// <summary>Tests the path to an address for packet loss. Only a gap in the first pings causes more.</summary>
    public static async Task<ValueList<bool>> Burst(IHostNetwork network, string address)
    {
        var first = await network.Burst(address, PingBursts.FirstPings);
        return PingBursts.NeedsMore(first) ? first.AddRange(await network.Burst(address, PingBursts.MorePings)) : first;
    }

    private static async Task<NetworkAnswer> Ask(
        IHostNetwork network, Cib cib, string self, ClientNetwork found, TimeSpan watchTime)
    {
        var clients = Watch(cib, self, (service, nodes) => network.Glance(service, nodes, watchTime));
        var pending = ThirdPartyRules.ForInquiry(cib, self, found)
            .Select(async address => await Ping(network, cib, address) ? address : null).ToList();
        var steady = ThirdPartyRules.SteadyOf(cib, self);
        var burst = steady is null ? Reach.No : PingBursts.ReachOf(await Burst(network, steady));
        ValueList<string> answered = burst == Reach.No ? [] : [steady!];
        NetworkFault Fault(bool isServing) => ThirdPartyRules.FaultNow(cib, self, found, answered, burst, isServing);
        while (pending.Count > 0 && Fault(isServing: false) > NetworkFault.SomeSubnets)
        {
            var done = await Task.WhenAny(pending);
            pending.Remove(done);
            answered = await done is { } address ? answered.Add(address) : answered;
        }

        var seen = Fault(isServing: false) == Fault(isServing: true) ? [] : await clients;
        return new NetworkAnswer(Fault(seen.Any(one => one.IsServed)))
        {
            ReachesAny = !answered.IsEmpty || (ThirdPartyRules.ForRace(cib, self).IsEmpty && !found.Subnets.IsEmpty),
            RefusesClients = seen.Any(one => one.IsRefused),
        };
    }

    private static async Task<(ValueList<IPAddress> Held, bool IsAbsent)> LookForPeer(
        IHostNetwork network, Cib cib, string self, ValueList<IPAddress> addresses)
    {
        var peer = cib.Status.Nodes.Where(node => node.Name != self).Select(ThirdPartyReport.Of).FirstOrDefault();
        if (peer is not { Macs: [_, ..] macs, Own: [var text, ..] } || AddressText.Parse(text) is not { } own)
        {
            return ([], false);
        }

        ValueList<IPAddress> probed = [.. addresses.Take(MaxProbed), own];
        var claims = await Task.WhenAll(probed.Select(address => network.Claimants(address, isUrgent: true)));
        var held = probed.Where((_, index) => claims[index].Intersect(macs).Any()).ToList();
        return ([.. held.Except([own])], held is []);
    }
}
