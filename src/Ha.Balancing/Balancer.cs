using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;

namespace Ha.Balancing;

/// <summary>How a balancer passes packets to its servers.</summary>
public enum Forwarding
{
    /// <summary>Direct routing: the packet keeps its addresses, and the server replies to the client itself.</summary>
    Direct,

    /// <summary>The destination is rewritten, and the server's replies must be routed through the director.</summary>
    Nat,

    /// <summary>Both addresses are rewritten, so the server sees the director as its client.</summary>
    FullNat,
}

/// <summary>A load balancer for one address, port and protocol. The host that has the address is the
/// director.</summary>
public sealed record Balancer
{
    /// <summary>The maximum number of balancers in a file.</summary>
    public const int MaxBalancers = 64;

    /// <summary>The maximum number of servers of one balancer.</summary>
    public const int MaxServers = 64;

    /// <summary>The maximum number of servers in a file. It limits the health checks that a host runs.</summary>
    public const int MaxServersInAll = 512;

    /// <summary>The maximum number of client networks of one balancer.</summary>
    public const int MaxClients = 256;

    /// <summary>The name under which the fallback server is shown.</summary>
    public const string FallbackName = "fallback";

    /// <summary>The balancer's name.</summary>
    public required string Id { get; init; }

    /// <summary>The address and port that clients connect to.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>True for UDP, false for TCP.</summary>
    public bool IsUdp { get; init; }

    /// <summary>The networks that may connect; empty for all.</summary>
    public ValueList<IPNetwork> Clients { get; init; }

    /// <summary>How packets reach the servers.</summary>
    public Forwarding Forward { get; init; }

    /// <summary>The servers; empty if <see cref="ServersOf"/> is set.</summary>
    public ValueList<Server> Servers { get; init; }

    /// <summary>The cluster resource whose nodes are the servers; empty for none.</summary>
    public string ServersOf { get; init; } = "";

    /// <summary>The port of servers that have none of their own.</summary>
    public int Port { get; init; }

    /// <summary>The health check of servers that have none of their own; null for no check.</summary>
    public ServiceCheck? Check { get; init; }

    /// <summary>How long after a client's last new connection it still gets the same server; zero for no
    /// persistence.</summary>
    public TimeSpan Persistence { get; init; }

    /// <summary>True if the client's address alone selects the server.</summary>
    public bool IsSourceHashed { get; init; }

    /// <summary>Whether a UDP service answers its clients; null to conclude that from its first reply.</summary>
    public bool? ExpectsReplies { get; init; }

    /// <summary>The server that is used while no other is in; null for none.</summary>
    public IPEndPoint? Fallback { get; init; }

    /// <summary>With <see cref="ServersOf"/>: how long a stop waits for open requests after its server is
    /// out.</summary>
    public TimeSpan StopDelay { get; init; }

    /// <summary>The position of the definition in the configuration file.</summary>
    public Origin Origin { get; init; }

    /// <summary>True if the addresses are IPv6.</summary>
    public bool IsIpv6 => Listen.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>Either "tcp" or "udp".</summary>
    public string Protocol => IsUdp ? "udp" : "tcp";

    /// <summary>The service as it is written in a file.</summary>
    public string ListenText => $"{Listen}/{Protocol}";

    /// <summary>The forwarding method as it is written in a file.</summary>
    public string ForwardText => Forward switch
    {
        Forwarding.Direct => "direct",
        Forwarding.Nat => "nat",
        _ => "full-nat",
    };
}

/// <summary>A server of a balancer (keepalived's real server).</summary>
/// <param name="Name">The name in the file, or the node's name.</param>
/// <param name="Target">The address and port; null for a node without a suitable address.</param>
/// <param name="Weight">The server's share of new connections.</param>
/// <param name="Check">The health check; null if the server is assumed to be healthy.</param>
public sealed record Server(string Name, IPEndPoint? Target, int Weight, ServiceCheck? Check);
