using System.Net;
using System.Net.Sockets;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>A BGP session of the host's routing daemon.</summary>
/// <param name="Name">The neighbor's address in FRR, or the protocol's name in BIRD.</param>
/// <param name="Families">The address families that the session carries now; none unless it is established.</param>
/// <param name="HasGracefulRestart">True if the host asks the peer to keep its routes when the session fails.</param>
internal sealed record BgpSession(
    string Name, IReadOnlyList<AddressFamily> Families, bool HasBfd, bool HasGracefulRestart);

/// <summary>What the host's routing daemon reports.</summary>
/// <param name="Daemon">FRR or BIRD; empty if neither answers.</param>
internal sealed record BgpState(string Daemon, IReadOnlyList<BgpSession> Sessions)
{
    public static readonly BgpState None = new("", []);

    /// <summary>Returns why no address of the family can be advertised; empty if a session is established.</summary>
    public string Problem(AddressFamily family) =>
        Daemon.Length == 0 ? "neither FRR's bgpd nor BIRD answers on this host; start the routing daemon"
        : Sessions.Any(session => session.Families.Contains(family)) ? ""
        : $"{Daemon} has no established BGP session for {(family == AddressFamily.InterNetwork ? "IPv4" : "IPv6")}; "
            + $"check it with {(Daemon == "FRR" ? "vtysh -c 'show bgp summary'" : "birdc show protocols")}";
}

/// <summary>Read-only access to the host's FRR or BIRD. A daemon that does not answer counts as not running.</summary>
/// <remarks>ha speaks no BGP itself. A router accepts only one session from a host, and a speaker inside the ha daemon
/// would withdraw its routes at every upgrade.</remarks>
internal interface IRoutingDaemon
{
    /// <summary>True if FRR or BIRD is installed, whether or not it runs.</summary>
    bool IsInstalled { get; }

    Task<BgpState> State(CancellationToken cancel);

    /// <summary>True if the daemon advertises this host's own route for the address to at least one peer.</summary>
    Task<bool> IsAdvertised(BgpState state, IPAddress address, CancellationToken cancel);
}
