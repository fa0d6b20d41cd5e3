using System.Net;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>What a node knows about its way out of a subnet. The values are a stored format.</summary>
public static class GatewayStates
{
    /// <summary>The node has a route through a gateway, which answers pings, or never has.</summary>
    public const string Answers = "answers", NeverAnswered = "never-answered";

    /// <summary>The gateway no longer answers, or the route through it is gone.</summary>
    public const string Silent = "silent", NoRoute = "no-route";

    /// <summary>The node no longer has an address of its own in the subnet.</summary>
    public const string NoAddress = "no-address";
}

/// <summary>One subnet in which a node serves clients. It is a stored format.</summary>
/// <param name="Address">The network address.</param>
/// <param name="Length">The prefix length.</param>
/// <param name="Gateway">One of the <see cref="GatewayStates"/>; null if the node has never had one there.</param>
/// <param name="HadDefaultRoute">True if the node has had a default route for this subnet since it joined.</param>
public sealed record SubnetReport(string Address, int Length, string? Gateway = null, bool HadDefaultRoute = false)
{
    /// <summary>True for an IPv6 subnet.</summary>
    public bool IsV6() => Address.Contains(':', StringComparison.Ordinal);

    /// <summary>True if both are about the same subnet.</summary>
    public bool IsSame(SubnetReport other) => (Address, Length) == (other.Address, other.Length);

    /// <summary>True if an address is in the subnet.</summary>
    public bool Contains(IPAddress address) => AddressText.Parse(Address) is { } first
        && first.AddressFamily == address.AddressFamily && Length >= 0 && Length <= (IsV6() ? 128 : 32)
        && new IPNetwork(first, Length).Contains(address);
}

/// <summary>Three addresses on one Ethernet segment, each of which has answered ARP or neighbor discovery. It is a
/// stored format.</summary>
/// <param name="Own">The node's address.</param>
/// <param name="Peer">The address of the other host of its pair.</param>
/// <param name="Router">The node's gateway.</param>
/// <param name="HasNextHop">True if a router beyond the gateway answers too.</param>
public sealed record PeerLink(string Own, string Peer, string Router, bool HasNextHop = false);
