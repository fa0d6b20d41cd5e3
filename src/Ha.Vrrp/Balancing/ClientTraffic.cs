namespace Ha.Vrrp.Balancing;

/// <summary>Detects that the clients' traffic does not get from this host to the servers. Health checks cannot show
/// that, because they use neither the virtual IP nor the clients' path through the firewall.</summary>
/// <param name="Forwarded">The traffic for servers on other hosts.</param>
/// <param name="Local">The traffic for servers on this host.</param>
/// <param name="Untracked">The traffic that NAT cannot assign to any server.</param>
/// <param name="Handshakes">With direct routing and TCP, the handshakes with each server on another host.</param>
internal sealed record ClientTraffic(
    DroppedConnections Forwarded, DroppedConnections Local, DroppedConnections Untracked,
    Dictionary<Server, DroppedConnections> Handshakes)
{
    private const string UntrackedProblem =
        "this host's firewall exempts the clients' packets from connection tracking, but NAT works only on tracked packets; "
        + "exclude the balancer's address and port from the notrack rule";

    /// <summary>Returns the state after a reading of the table's counters. An incomplete reading changes
    /// nothing.</summary>
    public static ClientTraffic? After(
        ClientTraffic? before, List<ServerStatus> servers, Dictionary<string, long> counters, TimeSpan now) =>
        counters.TryGetValue(Ruleset.AssignedCounter, out var assigned)
        && counters.TryGetValue(Ruleset.PassedCounter, out var passed)
        && counters.TryGetValue(Ruleset.LocalAssignedCounter, out var localAssigned)
        && counters.TryGetValue(Ruleset.LocalPassedCounter, out var localPassed)
        && counters.TryGetValue(Ruleset.UntrackedCounter, out var untracked)
            ? new ClientTraffic(
                DroppedConnections.After(before?.Forwarded, assigned, passed, now),
                DroppedConnections.After(before?.Local, localAssigned, localPassed, now),
                DroppedConnections.After(before?.Untracked, untracked, assigned + localAssigned, now),
                HandshakesAfter(before, servers, counters, now))
            : before;

    /// <summary>Returns the problem, which is empty if there is none, and the servers' states to report. The rules keep
    /// the affected servers, so that the next connection can show a repair.</summary>
    public (string Problem, List<ServerStatus> Servers) Report(
        Balancer balancer, List<ServerStatus> servers, TimeSpan now)
    {
        var problems = new List<string>();
        void Add(DroppedConnections path, Func<ServerStatus, bool> uses, string reason, string problem)
        {
            if (path.IsConfirmed(now))
            {
                problems.Add(problem);
                servers = servers.ConvertAll(
                    one => one.State == ServerState.In && uses(one) ? one.Out(ServerState.Failing, reason) : one);
            }
        }

        Add(Untracked, _ => true, "the clients' traffic bypasses the load balancer", UntrackedProblem);
        Add(Forwarded, one => !one.IsLocal, "the load balancer's host does not forward its traffic", ForwardedProblem(balancer));
        Add(Local, one => one.IsLocal, "it does not accept the clients' traffic on the load balancer's host", LocalProblem(balancer));
        var unanswered = servers.Where(one => one.State == ServerState.In
            && Handshakes.GetValueOrDefault(one.Server)?.IsConfirmed(now) == true).ToList();
        if (unanswered.Count > 0)
        {
            Add(Handshakes[unanswered[0].Server], unanswered.Contains, "its clients do not complete their connections", HandshakeProblem(balancer));
        }

        return (string.Join(". In addition, ", problems), servers);
    }

    private static Dictionary<Server, DroppedConnections> HandshakesAfter(
        ClientTraffic? before, List<ServerStatus> servers, Dictionary<string, long> counters, TimeSpan now)
    {
        var handshakes = new Dictionary<Server, DroppedConnections>();
        foreach (var server in servers.Select(one => one.Server).Where(one => one.Target is not null))
        {
            var names = Ruleset.HandshakeCountersOf(server);
            if (counters.TryGetValue(names.Begun, out var begun)
                && counters.TryGetValue(names.Continued, out var continued))
            {
                handshakes[server] = DroppedConnections.After(
                    before?.Handshakes.GetValueOrDefault(server), begun, continued, now);
            }
        }

        return handshakes;
    }

    private static string HandshakeProblem(Balancer balancer) =>
        $"a backend server on another host did not accept the last new connections from clients; on that server, check that {balancer.Listen.Address} is on the loopback interface, "
        + $"that the service listens on {balancer.Listen}, and that the firewall accepts it. "
        + "Direct routing cannot reach a container or virtual machine to which the server routes the packets; use forward = full-nat for that";

    private static string ForwardedProblem(Balancer balancer) => balancer.Forward == Forwarding.Direct
        ? "this host did not forward the last packets to the backend servers; accept them in the output chain of its firewall, for example with 'ct state untracked accept'"
        : "this host did not forward the last new connections to the backend servers, or the servers' replies; accept both directions in the forward chain of its firewall, "
            + "for example with 'ct status dnat accept', enable IP forwarding on the interfaces involved, and check that the servers accept the connections"
            + (balancer.Forward == Forwarding.Nat ? "; also check that the servers route their replies through this host" : "");

    private static string LocalProblem(Balancer balancer) =>
        "the backend server on this host did not accept the last new connections from clients; "
        + (balancer.Forward == Forwarding.Direct
            ? $"check that it listens on {balancer.Listen}, and that this host's firewall accepts that address and port in its input chain"
            : "check that it listens on its port itself and not through another NAT rule, "
                + "and that this host's firewall accepts the server's own address and port in its input chain, for example with 'ct status dnat accept'");
}
