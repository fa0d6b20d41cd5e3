using System.Net;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Resources.Network;

/// <summary>What a host knows about the network of its clients.</summary>
/// <param name="Own">Its addresses there.</param>
/// <param name="Subnets">The subnets that have a virtual IP, or else an address that the cluster uses.</param>
/// <param name="Neighbors">The hosts there that it has exchanged packets with.</param>
/// <param name="Macs">The MAC addresses of its interfaces there.</param>
public sealed record ClientNetwork(
    ValueList<string> Own, ValueList<ClientSubnet> Subnets, ValueList<string> Neighbors, ValueList<string> Macs)
{
    /// <summary>The routers of all subnets.</summary>
    public IEnumerable<string> Gateways => Subnets.SelectMany(one => one.Gateways).Distinct(StringComparer.Ordinal);
}

/// <summary>One subnet of a host.</summary>
/// <param name="Prefix">The subnet.</param>
/// <param name="Own">The host's first address in it that is no virtual IP.</param>
/// <param name="Gateways">The routers on its interface, of its address family.</param>
/// <param name="HasDefaultRoute">True if the kernel has a route from that address to an unknown network.</param>
public sealed record ClientSubnet(IPNetwork Prefix, string Own, ValueList<string> Gateways, bool HasDefaultRoute);

/// <summary>What a host has seen on a <see cref="PeerLink"/> within a second.</summary>
/// <param name="HasRouter">True if the router has answered.</param>
/// <param name="IsHeard">True if any packet of the peer has arrived.</param>
/// <param name="IsTwoWay">True if the peer has answered, or has acknowledged this host's packets.</param>
/// <param name="HasLostNextHop">True if the router beyond the gateway has answered before, and not now.</param>
public sealed record LinkRound(bool HasRouter, bool IsHeard, bool IsTwoWay, bool HasLostNextHop = false);

/// <summary>What the clients of a service have done within a few seconds, as seen by its host.</summary>
public sealed record ClientActivity
{
    /// <summary>True if a client has sent a request and has received an answer.</summary>
    public bool IsServed { get; init; }

    /// <summary>True if such an answer had a full-sized packet.</summary>
    public bool IsServedInFull { get; init; }

    /// <summary>True if a client has tried to connect, and has failed.</summary>
    public bool IsRefused { get; init; }

    /// <summary>The MAC address of another machine that claims the service's IP address; empty if none does.</summary>
    public string OtherMac { get; init; } = "";
}

/// <summary>Observes the network between this host and its clients. The simulator has its own
/// implementation.</summary>
public interface IHostNetwork
{
    /// <summary>Describes the interfaces whose subnets contain a virtual IP, or else those that the cluster uses. It
    /// sends no packet.</summary>
    /// <param name="virtualIps">The cluster's addresses.</param>
    /// <param name="isFresh">False if the result may be a few seconds old.</param>
    Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps, bool isFresh);

    /// <summary>Returns whether a host answers a ping, within a second.</summary>
    /// <param name="address">The host.</param>
    /// <param name="isNeighbor">True if the answer must not come through a router.</param>
    Task<bool> Answers(string address, bool isNeighbor);

    /// <summary>Waits, sends one ping to a host, and returns within a second whether it has answered.</summary>
    Task<bool> AnswersAfter(string address, TimeSpan pause);

    /// <summary>Returns within a second whether the second router of the default route answers.</summary>
    /// <param name="own">The address from which to ask.</param>
    Task<bool> HasNextHop(string own);

    /// <summary>Sends a burst of pings to a host, and returns within a second which it has answered.</summary>
    Task<ValueList<bool>> Burst(string address, int pings);

    /// <summary>Asks a peer and the router for their MAC addresses, pings the peer through the router, and listens for
    /// a second.</summary>
    /// <param name="link">The addresses.</param>
    /// <param name="acknowledges">True to tell the peer that its packets have arrived before.</param>
    Task<LinkRound> Probe(PeerLink link, bool acknowledges);

    /// <summary>Watches the traffic of a service on this host for a few seconds.</summary>
    /// <param name="service">Its virtual IP and its port. The port 0 stands for all ports of TCP and UDP.</param>
    /// <param name="nodes">The addresses that are no clients.</param>
    Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes);

    /// <summary>Like <see cref="Watch"/>, but ends at the first served client or after the given time.</summary>
    Task<ClientActivity> Glance(IPEndPoint service, ValueList<string> nodes, TimeSpan limit);

    /// <summary>Returns the MAC addresses of the other machines that claim a virtual IP, other than proxies.</summary>
    /// <param name="address">The virtual IP.</param>
    /// <param name="isUrgent">True to wait for half a second, not two. The result then includes proxies.</param>
    Task<ValueList<string>> Claimants(IPAddress address, bool isUrgent);

    /// <summary>Points the neighbors to this host for a virtual IP, if it has that address.</summary>
    Task Announce(IPAddress address);

    /// <summary>Returns true if a host neither accepts nor resets a connection to a port, as with a firewall.</summary>
    Task<bool> IsFiltered(string address, int port);
}
