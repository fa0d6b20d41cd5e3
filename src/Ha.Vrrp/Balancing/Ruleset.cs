using System.Security.Cryptography;
using System.Text;

namespace Ha.Vrrp.Balancing;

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
/// <para>Direct routing forwards packets with a TTL of 1, and never balances such a packet. Otherwise two directors
/// that are also servers, and so both have the address, could pass a packet back and forth. It uses <c>dup</c> and
/// <c>drop</c> instead of <c>fwd</c>, so that the kernel resolves the server's MAC address.</para>
/// </remarks>
internal sealed class Ruleset
{
    /// <summary>The maximum number of flows, and of persistent clients, that are remembered for one server. Further
    /// ones are still balanced.</summary>
    public const int SetSize = 131_072;

    /// <summary>The counters of the packets that were assigned to a server on another host, and of those that then
    /// passed this host's firewall. With NAT, only the start of a connection counts, so that open connections
    /// cannot hide that new ones fail. For TCP, that is the SYN and the server's SYN-ACK.</summary>
    public const string AssignedCounter = "assigned", PassedCounter = "passed";

    /// <summary>The same for the servers on this host. They always count only the start of a connection.</summary>
    public const string LocalAssignedCounter = "assigned_local", LocalPassedCounter = "passed_local";

    /// <summary>The counter of the connection attempts that bypassed NAT because they are not tracked.</summary>
    public const string UntrackedCounter = "untracked_requests";

    // Before and after the chains of a firewall.
    private const string First = "priority -1000000", Last = "priority 1000000";

    private const string SynAck = "tcp flags & (syn | ack) == syn | ack";

    // The connections whose handshake has begun. Linux retransmits a SYN for about two minutes.
    private const string Handshakes = "handshakes";
    private const int HandshakeSeconds = 150;

    private const int TcpFlowSeconds = 900;
    private const int UdpFlowSeconds = 120;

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
        Counters(AssignedCounter, PassedCounter, LocalAssignedCounter, LocalPassedCounter, UntrackedCounter);
        if (balancer.Forward == Forwarding.Direct)
        {
            AddDirectRouting();
        }
        else
        {
            AddNat();
        }

        AddChoice();
        if (_servers.Exists(status => status.IsLocal))
        {
            CountLocalTraffic();
        }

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

    private string OriginallyOurs =>
        $"ct original {Ip} daddr {_balancer.Listen.Address} ct original proto-dst {_balancer.Listen.Port}";

    /// <summary>Returns the name of the empty chain that exists while a server is in. The next process reads the
    /// servers' health from these names.</summary>
    public static string MarkerOf(Server server) => NameOf("in", server);

    /// <summary>Returns the names of the counters of the TCP handshakes that direct routing has begun with a server on
    /// another host, and of those that the client then continued. The server's replies bypass the director.</summary>
    public static (string Begun, string Continued) HandshakeCountersOf(Server server) =>
        (NameOf("begun", server), NameOf("continued", server));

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

    private static string NameOf(string kind, Server server) =>
        $"{kind}_{TableName.Identifier(server.Target!.Address.ToString())}_{server.Target.Port}";

    private void AddDirectRouting()
    {
        // After defragmentation (-400), and before connection tracking (-200).
        Chain("direct", "type filter hook prerouting priority -290");
        Rule("direct", $"{Ip} daddr {_balancer.Listen.Address} iif != lo {Ttl} != 1 fib daddr type local goto incoming");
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
        Chain("passed", $"type filter hook postrouting {Last}");
        Rule("passed", $"{Ip} daddr {_balancer.Listen.Address} {Ttl} 1 {ToPort} counter name {PassedCounter}");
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
        var send = $"{Ttl} set 2 dup to {status.Server.Target!.Address}";
        var keeps = ServerRules.KeepsFlows(_balancer, status.State);
        Set(flows, $"{AddressType} . inet_service", keeps);
        Rule(chain, $"update @{flows} {{ {Flow} timeout {(_balancer.IsUdp ? UdpFlowSeconds : TcpFlowSeconds)}s }}");
        if (status.IsLocal && !_balancer.IsUdp)
        {
            Rule(chain, $"{Attempt} counter name {LocalAssignedCounter}");
        }
        else if (!_balancer.IsUdp)
        {
            var (begun, continued) = HandshakeCountersOf(status.Server);
            Counters(begun, continued);
            Set(Handshakes, $"{AddressType} . inet_service", keepsElements: true);
            Rule(chain, $"{Attempt} {Flow} != @{Handshakes} add @{Handshakes} {{ {Flow} timeout {HandshakeSeconds}s }} counter name {begun}");
            Rule(chain, $"tcp flags & syn == 0 {Flow} @{Handshakes} delete @{Handshakes} {{ {Flow} }} counter name {continued}");
        }

        Rule(chain, status.IsLocal ? "accept" : $"counter name {AssignedCounter} {send} drop");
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

    private void AddNat()
    {
        foreach (var hook in (string[])["prerouting", "output"])
        {
            // Before the NAT rules of other programs, which use the priorities -100 and 100.
            Chain($"nat_{hook}", $"type nat hook {hook} priority -110");
            Rule($"nat_{hook}", $"{Ip} daddr {_balancer.Listen.Address} {ToPort} fib daddr type local goto choose");
        }

        // Without a chain on the way back, older kernels do not translate the replies.
        Chain("nat_postrouting", "type nat hook postrouting priority 90");
        var ours = $"meta l4proto {_balancer.Protocol} ct status dnat {OriginallyOurs}";
        Rule("nat_postrouting", $"{ours} {(_balancer.Forward == Forwarding.FullNat ? "masquerade" : "accept")}");
        Chain("passed_nat", $"type filter hook forward {Last}");
        Rule("passed_nat", $"{(_balancer.IsUdp ? "ct state new" : SynAck)} {ours} counter name {PassedCounter}");

        // The kernel skips NAT chains for untracked packets, and delivers them to this host.
        Chain("bypassed", $"type filter hook input {First}");
        Rule("bypassed", $"{Ip} daddr {_balancer.Listen.Address} {ToPort} {Attempt} iif != lo ct state untracked counter name {UntrackedCounter}");
        if (_balancer is { Forward: Forwarding.FullNat, IsUdp: false })
        {
            // A connection without a tracking entry cannot continue. Another server may never reset it: its firewall
            // drops the packet, or it has a socket in TIME_WAIT with the same ports.
            Rule("choose", "tcp flags & (syn | ack) != syn reject with tcp reset");
        }

        foreach (var status in _servers)
        {
            // This host's own connections take another path through its firewall.
            var counter = status.IsLocal ? LocalAssignedCounter : AssignedCounter;
            Rule(NameOf("to", status.Server), $"fib saddr type != local {Attempt} counter name {counter}");
            Rule(NameOf("to", status.Server), $"meta l4proto {_balancer.Protocol} dnat to {status.Server.Target}");
        }
    }

    // A chain cannot change its hook, so each protocol has its own.
    private void CountLocalTraffic()
    {
        var (isDirect, listen) = (_balancer.Forward == Forwarding.Direct, _balancer.Listen);
        if (_balancer.IsUdp)
        {
            var request = isDirect ? $"{Ip} daddr {listen.Address} {ToPort}" : $"meta l4proto udp {OriginallyOurs}";
            var first = $"{request} iif != lo ct state new,untracked";
            Chain("local_requests", $"type filter hook input {Last}");
            Rule("local_requests", $"{first} counter name {LocalPassedCounter}");
            if (isDirect)
            {
                // Direct routing assigns a packet before connection tracking has determined its state.
                Chain("local_arrivals", $"type filter hook input {First}");
                Rule("local_arrivals", $"{first} counter name {LocalAssignedCounter}");
            }
        }
        else
        {
            var reply = isDirect ? $"{Ip} saddr {listen.Address} tcp sport {listen.Port}" : OriginallyOurs;
            Chain("local_replies", $"type filter hook output {Last}");
            Rule("local_replies", $"{SynAck} {reply} oif != lo counter name {LocalPassedCounter}");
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

    private void Counters(params string[] names) =>
        _declarations.AddRange(names.Where(_counters.Add).Select(name => $"add counter {_table} {name}"));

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
