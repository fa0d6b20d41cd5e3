namespace Ha.Vrrp.Balancing;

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

    /// <summary>Returns the path from the choice of a server to the last evidence of a new connection that the director
    /// sees. Only new connections count, so that open ones cannot hide a fault.</summary>
    /// <remarks>For TCP, the evidence is the SYN-ACK that leaves for the client. With direct routing, replies bypass
    /// the director, so it is the client's next packet. For UDP, it is the request that has passed the
    /// firewall.</remarks>
    public static TrafficPath ConnectionTo(Server server) =>
        new(Ruleset.NameOf("started", server), Ruleset.NameOf("connected", server));

    /// <summary>With UDP and NAT, returns the path from a delivered request to the reply that leaves for the
    /// client.</summary>
    public static TrafficPath ReplyOf(Server server) =>
        new(ConnectionTo(server).Passed, Ruleset.NameOf("replied", server));
}
