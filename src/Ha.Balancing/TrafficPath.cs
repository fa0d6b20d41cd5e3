namespace Ha.Balancing;

/// <summary>A part of the way between a balancer's clients and servers, with an nftables counter at each end.</summary>
/// <param name="Entered">The name of the counter of the packets that enter the path.</param>
/// <param name="Passed">The name of the counter of the packets that show that it works.</param>
internal sealed record TrafficPath(string Entered, string Passed)
{
    /// <summary>The counter of UDP replies from any server. Some services, such as syslog, never send one.</summary>
    public const string AnyReplyCounter = "any_reply";

    /// <summary>From the director's interface to the balancer's rules.</summary>
    public static TrafficPath Arrival { get; } = new("arrived", "admitted");

    /// <summary>With direct routing, from the balancer's rules to the director's interface.</summary>
    public static TrafficPath Departure { get; } = new("assigned", "passed");

    /// <summary>True if the path shows a fault only for a service that sends replies.</summary>
    public bool NeedsReplies { get; init; }

    /// <summary>How long packets must keep entering without a result.</summary>
    public TimeSpan Tolerance { get; init; }

    /// <summary>Returns the path from the choice of a server to the last evidence of a new connection that the director
    /// sees. Only new connections count, so that open ones cannot hide a fault.</summary>
    /// <remarks>For TCP, the evidence is the SYN-ACK that leaves for the client. With direct routing, replies bypass
    /// the director, so it is the client's next packet. For UDP, it is the request that has passed the
    /// firewall.</remarks>
    public static TrafficPath ConnectionTo(Server server) =>
        new(Ruleset.NameOf("started", server), Ruleset.NameOf("connected", server));

    /// <summary>With TCP and NAT, returns the path from the choice of a server to the client's next packet that has
    /// passed the firewall. All servers on other hosts share that counter, which keeps the work for each packet
    /// constant.</summary>
    public static TrafficPath HandshakeWith(ServerStatus status) =>
        ConnectionTo(status.Server) with { Passed = status.IsLocal ? "continued_local" : "continued_remote" };

    /// <summary>With UDP and NAT, returns the path of all requests through the firewall. A client that keeps its port
    /// never starts a new flow.</summary>
    public static TrafficPath DeliveryTo(Server server) =>
        new(Ruleset.NameOf("requested", server), Ruleset.NameOf("delivered", server));

    /// <summary>With UDP and NAT, returns the path from a new flow's delivered request to the reply that leaves for the
    /// client.</summary>
    public static TrafficPath ReplyOf(Server server) =>
        new(ConnectionTo(server).Passed, Ruleset.NameOf("replied", server)) { NeedsReplies = true };

    /// <summary>Returns the same for all flows. The receiver of a stream may only send a keepalive, as WireGuard does
    /// every 10 s.</summary>
    public static TrafficPath LaterReplyOf(Server server) =>
        ReplyOf(server) with { Entered = DeliveryTo(server).Passed, Tolerance = TimeSpan.FromSeconds(15) };
}
