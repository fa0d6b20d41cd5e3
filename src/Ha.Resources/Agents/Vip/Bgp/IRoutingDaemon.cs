using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Bgp;

/// <summary>A BGP session of the host's routing daemon.</summary>
/// <param name="Name">The neighbor's address in FRR, or the protocol's name in BIRD.</param>
/// <param name="Families">The address families that the session carries now; none unless it is established.</param>
/// <param name="HasGracefulRestart">True if the host asks the peer to keep its routes when the session fails.</param>
internal sealed record BgpSession(
    string Name, IReadOnlyList<AddressFamily> Families, bool HasBfd, bool HasGracefulRestart)
{
    /// <summary>The neighbor's address, if <see cref="Name"/> is something else.</summary>
    public string Address { get; init; } = "";

    /// <summary>The families that the session is configured for, even if it is shut down.</summary>
    public IReadOnlyList<AddressFamily> Configured { get; init; } = [];

    /// <summary>The families for which BIRD has no next hop. It lists their routes as exported, but sends only those
    /// for which a filter sets one.</summary>
    public IReadOnlyList<AddressFamily> WithoutNextHop { get; init; } = [];

    /// <summary>True if FRR queues its updates for an advertisement interval.</summary>
    public bool DelaysUpdates { get; init; }

    /// <summary>True if the session is established, but the peer does not acknowledge what is sent.</summary>
    public bool IsStalled { get; init; }

    /// <summary>True if the text is the session's name or its neighbor's address.</summary>
    public bool Is(string peer) => peer == Name || (AddressText.ParseStored(peer) is { } wanted
        && wanted.Equals(AddressText.ParseStored(Address.Length > 0 ? Address : Name)));
}

/// <summary>What the host's routing daemon reports.</summary>
/// <param name="Daemon">FRR or BIRD; empty if neither answers.</param>
internal sealed record BgpState(string Daemon, IReadOnlyList<BgpSession> Sessions)
{
    public const string WhyUnknown = "the routing daemon does not answer in time, or its reply is unreadable, so the state of BGP is unknown";

    public static readonly BgpState None = new("", []);
    public static readonly BgpState Unknown = new("", []) { IsUnknown = true };

    /// <summary>True if a daemon runs, but gave no usable reply.</summary>
    public bool IsUnknown { get; private init; }

    /// <summary>The peers that the sessions were limited to; empty for all.</summary>
    public IReadOnlyList<string> Peers { get; private init; } = [];

    private string Advice =>
        $"check it with {(Daemon == "FRR" ? "vtysh -c 'show bgp summary'" : "birdc show protocols")}";

    private string Stalls =>
        Sessions.Where(one => one.IsStalled).Select(one => SafeText.Of(one.Name)).ToList() is [_, ..] names
            ? $"{Daemon}'s BGP messages to {string.Join(", ", names)} are not acknowledged, so routes are neither added nor withdrawn there; check the firewalls for TCP port 179, and the path MTU"
            : "";

    /// <summary>Returns the state in which the sessions with these peers carry nothing.</summary>
    public BgpState WithStalled(IReadOnlyList<IPAddress> peers) => this with
    {
        Sessions =
        [
            .. Sessions.Select(one => one.Families.Count > 0 && peers.Any(peer => one.Is(peer.ToString()))
                ? one with { Families = [], IsStalled = true } : one),
        ],
    };

    /// <summary>Keeps the sessions that carry client traffic. Those are the ones with the listed peers. Without a list,
    /// they are the ones with hosts outside the cluster, if there are any.</summary>
    public BgpState ToRouters(IReadOnlyList<string> peers, Configuration configuration)
    {
        if (peers.Count > 0)
        {
            return this with { Sessions = [.. Sessions.Where(session => peers.Any(session.Is))], Peers = peers };
        }

        var nodes = configuration.Nodes.SelectMany(node => node.Addresses)
            .Concat(MemberList.Of(configuration)?.Members.SelectMany(member => member.Addresses) ?? [])
            .Where(text => AddressText.ParseStored(text) is not null).ToList();
        return Sessions.Where(session => !nodes.Exists(session.Is)).ToList() is [_, ..] routers
            ? this with { Sessions = routers } : this;
    }

    /// <summary>Describes the sessions that should carry the family but do not; empty if there are none. Clients may
    /// depend on such a session, whatever others are established.</summary>
    public string LostSessions(AddressFamily family) =>
        Sessions.Any(one => one.IsStalled && one.Configured.Contains(family)) ? Stalls
        : Sessions.Where(one => one.Configured.Contains(family) && !one.Families.Contains(family))
            .Select(one => SafeText.Of(one.Name)).ToList() is [_, ..] lost
            ? $"{Daemon} has no established BGP session for {VersionOf(family)} with {string.Join(", ", lost)}, so some clients may not reach the virtual IP on this node; "
                + Advice + (Peers.Count == 0 ? ", and list the routers that carry client traffic in the parameter peers" : "")
            : "";

    /// <summary>Returns why no address of the family can be advertised; empty if a session is established.</summary>
    public string Problem(AddressFamily family) =>
        IsUnknown ? WhyUnknown
        : Daemon.Length == 0 ? "neither FRR's bgpd nor BIRD answers on this host; start the routing daemon"
        : Peers.Count > 0 && Sessions.Count == 0 ? $"{Daemon} on this host has none of the peers that the parameter peers lists ({SafeText.Of(string.Join(", ", Peers))}); correct the list, or configure the peer"
        : Sessions.Any(session => session.Families.Contains(family)) ? ""
        : Sessions.Any(one => one.IsStalled && one.Configured.Contains(family)) ? Stalls
        : $"{Daemon} has no established BGP session for {VersionOf(family)}"
            + $"{(Peers.Count == 0 ? "" : $" with any of the listed peers ({SafeText.Of(string.Join(", ", Peers))})")}; {Advice}";

    private static string VersionOf(AddressFamily family) => family == AddressFamily.InterNetwork ? "IPv4" : "IPv6";
}

/// <summary>How far the routing daemon has advertised a route.</summary>
internal enum Advertisement
{
    None,

    /// <summary>The routing daemon did not answer in time.</summary>
    Unknown,

    /// <summary>The route will be sent when the advertisement interval ends.</summary>
    Queued,

    /// <summary>FRR sends only an aggregate that covers the route.</summary>
    Aggregated,
    Sent,
}

/// <summary>Read-only access to the host's FRR or BIRD.</summary>
/// <remarks>ha speaks no BGP itself. A router accepts only one session from a host, and a speaker inside the ha daemon
/// would withdraw its routes at every upgrade.</remarks>
internal interface IRoutingDaemon
{
    /// <summary>True if FRR or BIRD is installed, whether or not it runs.</summary>
    bool IsInstalled { get; }

    Task<BgpState> State(CancellationToken cancel);

    /// <summary>Returns the daemon's connections that have unacknowledged data now.</summary>
    IReadOnlyList<BgpBacklog> Backlogs() => [];

    /// <summary>Returns whether the daemon advertises this host's own route for the address over one of the state's
    /// sessions.</summary>
    Task<Advertisement> AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel);
}
