namespace Ha.Balancing;

/// <summary>Detects that the clients' traffic does not get from this host to the servers and back. Health checks cannot
/// show that, because they use neither the virtual IP nor the clients' path through the firewall.</summary>
/// <param name="Paths">The state of each path that has counters and leads to a server that is in.</param>
internal sealed record ClientTraffic(Dictionary<TrafficPath, DroppedConnections> Paths)
{
    private const string StillUsed = ". The balancer keeps sending new connections to such a server, unless you drain it";

    public static ClientTraffic None => new([]);

    /// <summary>True once a UDP server has replied through any director. It outlasts the table's counters.</summary>
    public bool HasReplied { get; init; }

    /// <summary>Returns the state after a reading of the table's counters. A failed reading changes nothing.</summary>
    public ClientTraffic After(
        Balancer balancer, List<ServerStatus> servers, Dictionary<string, long> counters, TimeSpan now)
    {
        var hasReplied = HasReplied || counters.GetValueOrDefault(TrafficPath.AnyReplyCounter) > 0;
        var expectsReplies = balancer.ExpectsReplies ?? hasReplied;
        return counters.Count == 0 ? this : new ClientTraffic(servers
            .SelectMany(PathsOf).Where(path => expectsReplies || !path.NeedsReplies)
            .Distinct().Where(path => counters.ContainsKey(path.Entered) && counters.ContainsKey(path.Passed))
            .ToDictionary(path => path, path => DroppedConnections.After(
                Paths.GetValueOrDefault(path), counters[path.Entered], counters[path.Passed], now)))
        {
            HasReplied = hasReplied,
        };
    }

    /// <summary>Returns the problem, which is empty if there is none, and the servers' states to report. The rules keep
    /// the affected servers, so that the next connection can show a repair.</summary>
    public (string Problem, List<ServerStatus> Servers) Report(
        Balancer balancer, List<ServerStatus> servers, TimeSpan now)
    {
        var (problems, reported) = (new List<string>(), new List<ServerStatus>());
        foreach (var status in servers)
        {
            if (PathsOf(status).Find(path => Paths.GetValueOrDefault(path)?.IsConfirmed(path, now) == true)
                is { } broken)
            {
                var (reason, problem) = Explain(balancer, status, broken);
                problems.Add(problem);
                reported.Add(status.Out(ServerState.Failing, reason));
            }
            else
            {
                reported.Add(status);
            }
        }

        var canDrain = problems.Count > 0 && reported.Exists(one => one.State is ServerState.In or ServerState.Standby);
        return (string.Join(". In addition, ", problems.Distinct()) + (canDrain ? StillUsed : ""), reported);
    }

    // In the order in which a packet takes them, so that the first broken one is the cause.
    private static List<TrafficPath> PathsOf(ServerStatus status) => status.State != ServerState.In ? [] :
    [
        TrafficPath.Arrival, .. status.IsLocal ? (TrafficPath[])[] : [TrafficPath.Departure],
        TrafficPath.ConnectionTo(status.Server), TrafficPath.HandshakeWith(status),
        TrafficPath.DeliveryTo(status.Server),
        TrafficPath.ReplyOf(status.Server), TrafficPath.LaterReplyOf(status.Server),
    ];

    private static (string Reason, string Problem) Explain(Balancer balancer, ServerStatus status, TrafficPath path) =>
        path == TrafficPath.Arrival ? ("the clients' traffic does not reach the load balancer's rules", ArrivalProblem(balancer))
        : path == TrafficPath.Departure ? (
            "the load balancer's host does not forward its traffic",
            "this host did not forward the last packets to the backend servers; accept them in the output chain of its firewall, for example with 'ct state untracked accept'")
        : path.NeedsReplies ? (
            "its clients get no replies",
            "the last UDP requests to a backend server got no reply; check that the service runs there, and that this host's firewall accepts the replies" + ReturnRouteHint(balancer))
        : (
            "its clients cannot connect through the load balancer",
            (status.Server.Check is null ? "a backend server without a health check may not be running; if it is, " : "")
                + (status.IsLocal ? LocalProblem(balancer) : RemoteProblem(balancer)));

    private static string ArrivalProblem(Balancer balancer) =>
        "the last new connections from clients arrived on this host, but did not reach the balancer's rules; check that its firewall does not drop them in a prerouting chain, for example with a reverse path filter"
        + (balancer.Forward == Forwarding.Direct ? ""
            : ". NAT needs connection tracking, so also check that no notrack rule matches them, and that the connection tracking table is not full");

    private static string RemoteProblem(Balancer balancer) => balancer.Forward == Forwarding.Direct
        ? $"a backend server on another host did not accept the last new connections from clients; on that server, check that {balancer.Listen.Address} is on the loopback interface, "
            + $"that the service listens on {balancer.Listen}, that the firewall accepts it, and that there is a route to the clients"
            + (balancer.IsIpv6 ? "" : ". If that route leads through this host, set the sysctl net.ipv4.conf.all.accept_local=1 here")
        : "this host did not forward the last new connections to a backend server, or that server's replies; accept both directions in the forward chain of its firewall, "
            + "for example with 'ct status dnat accept', enable IP forwarding on the interfaces involved, "
            + "and check that the server accepts the connections and that this host has a route to the clients" + ReturnRouteHint(balancer);

    private static string ReturnRouteHint(Balancer balancer) =>
        balancer.Forward == Forwarding.Nat ? "; also check that the server routes its replies through this host" : "";

    private static string LocalProblem(Balancer balancer) =>
        "the backend server on this host did not accept the last new connections from clients; "
        + (balancer.Forward == Forwarding.Direct
            ? $"check that it listens on {balancer.Listen}, and that this host's firewall accepts that address and port in its input chain"
            : "check that it listens on its port itself and not through another NAT rule, "
                + "and that this host's firewall accepts the server's own address and port in its input chain, for example with 'ct status dnat accept'");
}
