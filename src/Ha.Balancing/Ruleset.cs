using System.Security.Cryptography;
using System.Text;

namespace Ha.Balancing;

/// <summary>The nftables table of one balancer.</summary>
/// <param name="IsIpv6">True for the family ip6, false for ip.</param>
/// <param name="Name">The table's name, in letters, digits and underscores.</param>
internal sealed record TableName(bool IsIpv6, string Name)
{
    /// <summary>The family, which is also the name of the network header in a rule.</summary>
    public string Family => IsIpv6 ? "ip6" : "ip";

    /// <summary>Returns the name of a balancer's table. The hash keeps apart IDs that differ only in characters that
    /// a name cannot have.</summary>
    public static string Of(string prefix, string balancer) =>
        $"{prefix}{Identifier(balancer[..Math.Min(32, balancer.Length)])}_{Hash(balancer)}";

    public static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);

    public static string Identifier(string text) =>
        string.Concat(text.Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));

    public override string ToString() => $"{Family} {Name}";
}

/// <summary>Builds the nftables script for a balancer, as a pure function of its settings and its servers' states.
/// Only parsed addresses and numbers reach the script.</summary>
/// <remarks>
/// <para>The script replaces all rules in one transaction, but keeps the sets that the kernel fills with flows and
/// clients. So existing connections are not affected by a change or by a restart of this program.</para>
/// <para>The rules are installed on every possible director, and apply only while the host has the address. If they
/// were installed after a failover, the kernel would reset the connections whose packets arrive first.</para>
/// <para>Direct routing marks forwarded packets with a low TTL, and never balances such a packet. Otherwise two
/// directors that are also servers, and so both have the address, could pass a packet back and forth. It uses
/// <c>dup</c> and <c>drop</c> instead of <c>fwd</c>, so that the kernel resolves the server's MAC address.</para>
/// </remarks>
internal sealed class Ruleset
{
    /// <summary>The maximum number of flows, and of persistent clients, that are remembered for one server. Further
    /// ones are still balanced.</summary>
    public const int SetSize = 131_072;

    /// <summary>The counter of the packets of UDP flows that NAT does not translate, because they started while this
    /// host lacked the address.</summary>
    public const string UntranslatedCounter = "untranslated";

    // Enough for a server to route the packet on to a container, also inside a virtual machine.
    private const int ForwardedTtl = 4;

    // The priority of the chains that count packets before (negated) and after the chains of a firewall.
    private const int OuterPriority = 1_000_000;

    private const string SynAck = "tcp flags & (syn | ack) == syn | ack";

    // The connections whose handshake has started. Linux retransmits a SYN for about two minutes.
    private const string Handshakes = "handshakes";
    private const int HandshakeSeconds = 150;

    // How many of them NAT records in a second. The limit bounds the cost, and keeps the set from filling.
    private const int SampledHandshakes = 800;

    private const int TcpFlowSeconds = 900;
    private const int UdpFlowSeconds = 120;

    // After the client's FIN or reset. Otherwise 146 connections a second would fill a server's set.
    private const int ClosedFlowSeconds = 60;

    // Part of the same format as ServerSlots.Hashed.
    private const string HashSeed = "0x68614c42";

    private readonly TableName _table;
    private readonly Balancer _balancer;
    private readonly List<ServerStatus> _servers;
    private readonly List<string> _declarations = [];
    private readonly List<string> _rules = [];
    private readonly HashSet<string> _chains = new(StringComparer.Ordinal);
    private readonly HashSet<string> _sets = new(StringComparer.Ordinal);
    private readonly HashSet<string> _counters = new(StringComparer.Ordinal);

    public Ruleset(TableName table, Balancer balancer, IEnumerable<ServerStatus> servers)
    {
        (_table, _balancer) = (table, balancer);
        _servers = [.. servers.Where(status => status.Server.Target is not null)];
        AddClientFilter();
        if (balancer.Forward == Forwarding.Direct)
        {
            AddDirectRouting();
        }
        else
        {
            AddNat();
            CountNatTraffic();
        }

        AddChoice();
        Chain(MarkerOf(balancer.Forward));
        Script = $"add table {table}\nflush table {table}\n{string.Join('\n', _declarations.Concat(_rules))}\n";
    }

    /// <summary>The input for <c>nft -f</c>.</summary>
    public string Script { get; }

    private string Ip => _table.Family;

    private string Ttl => _balancer.IsIpv6 ? "ip6 hoplimit" : "ip ttl";

    private string AddressType => _balancer.IsIpv6 ? "ipv6_addr" : "ipv4_addr";

    private string Flow => $"{Ip} saddr . {_balancer.Protocol} sport";

    private string ToPort => $"{_balancer.Protocol} dport {_balancer.Listen.Port}";

    private string Attempt => _balancer.IsUdp ? "meta l4proto udp" : "tcp flags & (syn | ack) == syn";

    private string ToService => $"{Ip} daddr {_balancer.Listen.Address} {ToPort}";

    private string OriginallyOurs =>
        $"meta l4proto {_balancer.Protocol} ct original {Ip} daddr {_balancer.Listen.Address} ct original proto-dst {_balancer.Listen.Port}";

    /// <summary>Returns the name of the empty chain that exists while a server is in. The next process reads the
    /// servers' health from these names.</summary>
    public static string MarkerOf(Server server) => NameOf("in", server);

    /// <summary>Returns the name of the empty chain from which the next process reads the forwarding method.</summary>
    public static string MarkerOf(Forwarding forward) => $"method_{forward.ToString().ToLowerInvariant()}";

    /// <summary>Returns the name of a server's chain, set or counter.</summary>
    public static string NameOf(string kind, Server server) =>
        $"{kind}_{TableName.Identifier(server.Target!.Address.ToString())}_{server.Target.Port}";

    /// <summary>Returns the match for the ICMP errors of path MTU discovery.</summary>
    public static string TooBig(Balancer balancer) =>
        balancer.IsIpv6 ? "icmpv6 type packet-too-big" : "icmp type destination-unreachable icmp code 4";

    /// <summary>Returns a script that deletes the given chains, sets and counters, except those that this ruleset
    /// uses.</summary>
    public string Cleanup(IEnumerable<string> chains, IEnumerable<string> sets, IEnumerable<string> counters)
    {
        static bool IsOurs(string name) => name is [>= 'a' and <= 'z', ..] && TableName.Identifier(name) == name;
        return string.Concat(chains.Except(_chains).Where(IsOurs).Select(name => $"delete chain {_table} {name}\n")
            .Concat(sets.Except(_sets).Where(IsOurs).Select(name => $"delete set {_table} {name}\n"))
            .Concat(counters.Except(_counters).Where(IsOurs).Select(name => $"delete counter {_table} {name}\n")));
    }

    // It comes before the counters, so that a refused client is not taken for lost traffic.
    private void AddClientFilter()
    {
        if (!_balancer.Clients.IsEmpty)
        {
            Rule(First("prerouting"), $"{ToService} iif != lo jump admit");
            foreach (var network in _balancer.Clients)
            {
                Rule("admit", $"{Ip} saddr {network} return");
            }

            Rule("admit", "drop");
        }
    }

    private void AddDirectRouting()
    {
        // After defragmentation (-400), and before connection tracking (-200).
        Chain("direct", "type filter hook prerouting priority -290");
        var fromClient = $"iif != lo {Ttl} > {ForwardedTtl} fib daddr type local";
        Rule(First("prerouting"), $"{ToService} {Attempt} {fromClient} {Count(TrafficPath.Arrival.Entered)}");
        Rule("direct", $"{Ip} daddr {_balancer.Listen.Address} {fromClient} goto incoming");

        // A server that lacks the address routes the packets back. A TTL of 1 is left to traceroute.
        Rule("direct", $"{ToService} {Ttl} 2-{ForwardedTtl - 1} fib daddr type local drop");
        Rule(_balancer.IsUdp ? "established" : "opening", Count(TrafficPath.Arrival.Passed));
        Rule("incoming", $"{ToPort} goto established");
        if (_balancer.IsUdp)
        {
            // Later fragments have no port. Any use of ct makes the kernel reassemble packets first.
            Rule("incoming", "ct state untracked accept");
        }
        else
        {
            Rule("established", "tcp flags & (syn | ack) == syn goto opening");
        }

        Rule("incoming", $"{TooBig(_balancer)} limit rate 1000/second goto path_mtu");
        Chain("path_mtu");
        Rule(Last("postrouting"), $"{ToService} {Ttl} {ForwardedTtl} {Count(TrafficPath.Departure.Passed)}");
        foreach (var status in _servers)
        {
            AddDirectServer(status);
        }

        Rule("established", "goto choose");
        if (!_balancer.IsUdp)
        {
            Rule("opening", "goto choose");
        }
    }

    private void AddDirectServer(ServerStatus status)
    {
        var (flows, chain) = (NameOf("flows", status.Server), NameOf("to", status.Server));
        var send = $"{Ttl} set {ForwardedTtl + 1} dup to {status.Server.Target!.Address}";
        var keeps = ServerRules.KeepsFlows(_balancer, status.State);
        Set(flows, $"{AddressType} . inet_service", keeps);
        RememberFlow(status.Server, chain, flows);
        CountDirectConnections(status, chain);
        Rule(chain, status.IsLocal ? "accept" : $"{Count(TrafficPath.Departure.Entered)} {send} drop");
        if (!keeps)
        {
            return;
        }

        Rule("established", $"{Flow} @{flows} goto {chain}");
        if (!_balancer.IsUdp)
        {
            // A new connection may reuse the port of an earlier one that went to another server.
            Rule("opening", $"delete @{flows} {{ {Flow} }}");
        }

        if (!status.IsLocal)
        {
            // The rules cannot see which connection an ICMP error is about. Servers ignore errors of unknown ones.
            Rule("path_mtu", send);
        }
    }

    private void RememberFlow(Server server, string chain, string flows)
    {
        string Update(string set, int seconds) => $"update @{set} {{ {Flow} timeout {seconds}s }}";
        if (_balancer.IsUdp)
        {
            Rule(chain, Update(flows, UdpFlowSeconds));
            return;
        }

        // Acknowledgments follow the client's FIN, and must not renew the long timeout.
        var closed = NameOf("closed", server);
        Set(closed, $"{AddressType} . inet_service", keepsElements: true);
        Rule(chain, $"{Attempt} delete @{closed} {{ {Flow} }}");
        Rule(chain, $"tcp flags & (fin | rst) != 0 {Update(closed, ClosedFlowSeconds)}");
        Rule(chain, Update(flows, TcpFlowSeconds));
        Rule(chain, $"{Flow} @{closed} {Update(closed, ClosedFlowSeconds)} {Update(flows, ClosedFlowSeconds)}");
    }

    private void CountDirectConnections(ServerStatus status, string chain)
    {
        var path = TrafficPath.ConnectionTo(status.Server);
        if (!_balancer.IsUdp)
        {
            Set(Handshakes, $"{AddressType} . inet_service", keepsElements: true);
            Rule(chain, $"{Attempt} {Flow} != @{Handshakes} add @{Handshakes} {{ {Flow} timeout {HandshakeSeconds}s }} {Count(path.Entered)}");
            Rule(chain, $"tcp flags & syn == 0 {Flow} @{Handshakes} delete @{Handshakes} {{ {Flow} }} {Count(path.Passed)}");
        }
        else if (status.IsLocal)
        {
            // The server is chosen before connection tracking has determined the packet's state.
            var request = $"{ToService} iif != lo ct state new,untracked";
            Rule(First("input"), $"{request} {Count(path.Entered)}");
            Rule(Last("input"), $"{request} {Count(path.Passed)}");
        }
    }

    private void AddNat()
    {
        foreach (var hook in (string[])["prerouting", "output"])
        {
            // Before the NAT rules of other programs, which use the priorities -100 and 100.
            Chain($"nat_{hook}", $"type nat hook {hook} priority -110");
            Rule($"nat_{hook}", $"{ToService} fib daddr type local goto choose");
        }

        // Without a chain on the way back, older kernels do not translate the replies.
        Chain("nat_postrouting", "type nat hook postrouting priority 90");
        Rule("nat_postrouting", $"{OriginallyOurs} ct status dnat {(_balancer.Forward == Forwarding.FullNat ? "masquerade" : "accept")}");
        if (_balancer is { Forward: Forwarding.FullNat, IsUdp: false })
        {
            // A connection without a tracking entry cannot continue. Another server may never reset it: its firewall
            // drops the packet, or it has a socket in TIME_WAIT with the same ports.
            Rule("choose", "tcp flags & (syn | ack) != syn reject with tcp reset");
        }

        foreach (var status in _servers)
        {
            // This host's own connections take another path through its firewall.
            var count = Count(TrafficPath.ConnectionTo(status.Server).Entered);
            Rule(NameOf("to", status.Server), $"fib saddr type != local {Attempt} {count}");
            Rule(NameOf("to", status.Server), $"meta l4proto {_balancer.Protocol} dnat to {status.Server.Target}");
        }
    }

    private void CountNatTraffic()
    {
        // An untracked packet skips the NAT chains, and fails the second match.
        Rule(First("prerouting"), $"{ToService} {Attempt} iif != lo fib daddr type local {Count(TrafficPath.Arrival.Entered)}");
        Rule(Last("prerouting"), $"{Attempt} {OriginallyOurs} ct direction original iif != lo {Count(TrafficPath.Arrival.Passed)}");
        CountByServer("connected", server => TrafficPath.ConnectionTo(server).Passed);
        if (!_balancer.IsUdp)
        {
            Rule(Last("postrouting"), $"{SynAck} {OriginallyOurs} oif != lo goto connected");
            CountNatHandshakes();
            return;
        }

        // A packet from this host has no input interface.
        var request = $"{OriginallyOurs} ct direction original iif != lo iif != 0";
        CountByServer("requested", server => TrafficPath.DeliveryTo(server).Entered);
        Rule("delivered", "ct state new jump connected");
        CountByServer("delivered", server => TrafficPath.DeliveryTo(server).Passed);
        Rule(First("input"), $"{ToService} ct state new,established {Count(UntranslatedCounter)}");
        Rule(Last("prerouting"), $"{request} goto requested");
        Rule(Last("postrouting"), $"{request} goto delivered");
        Rule(Last("input"), $"{request} goto delivered");
        var reply = $"{OriginallyOurs} ct direction reply";
        CountByServer("replied", server => TrafficPath.ReplyOf(server).Passed);
        Rule(Last("prerouting"), $"{reply} {Count(TrafficPath.AnyReplyCounter)}");
        Rule(Last("postrouting"), $"{reply} oif != lo {Count(TrafficPath.AnyReplyCounter)} goto replied");
    }

    // Only the first packet after a SYN counts, so that open connections cannot hide the failure of new ones.
    private void CountNatHandshakes()
    {
        var client = $"ct original {Ip} saddr . ct original proto-src";
        Set(Handshakes, $"{AddressType} . inet_service", keepsElements: true);
        Rule("choose", $"{Attempt} limit rate {SampledHandshakes}/second burst {SampledHandshakes} packets update @{Handshakes} {{ {Flow} timeout {HandshakeSeconds}s }}");
        foreach (var status in _servers.DistinctBy(status => status.IsLocal))
        {
            Rule(
                Last(status.IsLocal ? "input" : "postrouting"),
                $"ct direction original tcp flags & syn == 0 {OriginallyOurs} {client} @{Handshakes} iif != lo iif != 0 "
                + $"delete @{Handshakes} {{ {client} }} {Count(TrafficPath.HandshakeWith(status).Passed)}");
        }
    }

    private void CountByServer(string chain, Func<Server, string> counterOf)
    {
        Chain(chain);
        foreach (var server in _servers.Select(status => status.Server))
        {
            var match = $"meta l4proto {_balancer.Protocol} ct reply {Ip} saddr {server.Target!.Address} ct reply proto-src {server.Target.Port}";
            Rule(chain, $"{match} {Count(counterOf(server))} return");
        }
    }

    // Adds the chain that selects the server of a new connection.
    private void AddChoice()
    {
        var isPersistent = _balancer.Persistence > TimeSpan.Zero;
        foreach (var status in isPersistent ? _servers : [])
        {
            var (clients, chain) = (NameOf("clients", status.Server), NameOf("keep", status.Server));
            Set(clients, AddressType, ServerRules.KeepsClients(status.State));
            Rule(chain, $"update @{clients} {{ {Ip} saddr timeout {(long)Math.Ceiling(_balancer.Persistence.TotalSeconds)}s }}");
            Rule(chain, $"goto {NameOf("to", status.Server)}");
            if (status.State == ServerState.In)
            {
                Rule("choose", $"{Ip} saddr @{clients} goto {chain}");
            }
        }

        string Goto(Server server) => $"goto {NameOf(isPersistent ? "keep" : "to", server)}";
        var servers = _servers.Where(status => status.State == ServerState.In).Select(status => status.Server).ToList();
        servers.ForEach(server => Chain(MarkerOf(server)));
        if (servers.Count < 2)
        {
            Rule("choose", servers is [var only] ? Goto(only) : _balancer.IsUdp ? "reject" : "reject with tcp reset");
            return;
        }

        var isHashed = _balancer.Forward == Forwarding.Direct || _balancer.IsSourceHashed;
        var slots = isHashed ? ServerSlots.Hashed(servers) : ServerSlots.Cycle(servers);
        var slot = !isHashed ? $"numgen inc mod {slots.Count}"
            : $"jhash {(isPersistent || _balancer.IsSourceHashed ? $"{Ip} saddr" : Flow)} mod {slots.Count} seed {HashSeed}";
        Rule("choose", $"{slot} vmap {{ {string.Join(", ", slots.Select((server, index) => $"{index} : {Goto(server)}"))} }}");
    }

    private void Chain(string name, string hook = "")
    {
        if (_chains.Add(name))
        {
            _declarations.Add($"add chain {_table} {name}{(hook.Length > 0 ? $" {{ {hook}; policy accept; }}" : "")}");
        }
    }

    private void Rule(string chain, string rule)
    {
        Chain(chain);
        _rules.Add($"add rule {_table} {chain} {rule}");
    }

    // These return the chain that sees a hook's packets before, or after, those of a firewall.
    private string First(string hook) => FilterChain($"first_{hook}", hook, -OuterPriority);

    private string Last(string hook) => FilterChain($"last_{hook}", hook, OuterPriority);

    private string FilterChain(string name, string hook, int priority)
    {
        Chain(name, $"type filter hook {hook} priority {priority}");
        return name;
    }

    // Declares a counter, and returns the statement that increments it.
    private string Count(string name)
    {
        if (_counters.Add(name))
        {
            _declarations.Add($"add counter {_table} {name}");
        }

        return $"counter name {name}";
    }

    private void Set(string name, string type, bool keepsElements)
    {
        if (!_sets.Add(name))
        {
            return;
        }

        _declarations.Add($"add set {_table} {name} {{ type {type}; flags dynamic,timeout; size {SetSize}; }}");
        if (!keepsElements)
        {
            _declarations.Add($"flush set {_table} {name}");
        }
    }
}
