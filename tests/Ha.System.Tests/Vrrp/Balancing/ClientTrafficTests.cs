using System.Net;
using System.Text.RegularExpressions;
using static Ha.Tests.Vrrp.Balancing.TestLan;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Faults that affect a balancer's clients, but not its health checks.</summary>
public sealed class ClientTrafficTests : IDisposable
{
    private const string LocalProblem = "on this host did not accept", UntrackedProblem = "notrack rule";
    private const string ArrivalProblem = "prerouting chain", ReplyProblem = "got no reply";

    private readonly Lazy<TestLan> _lan = new();

    private TestLan Lan => _lan.Value;

    public void Dispose()
    {
        if (_lan.IsValueCreated)
        {
            Lan.Dispose();
        }
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("full-nat", "tcp", false, "input", "tcp dport 8080 drop", "d=failing a=in", LocalProblem)]
    [InlineData("full-nat", "tcp", true, "input", "tcp dport 8080 reject with tcp reset", "d=failing a=in", LocalProblem)]
    [InlineData("full-nat", "udp", false, "input", "udp dport 8080 drop", "d=failing a=in", LocalProblem)]
    [InlineData("direct", "tcp", false, "output", "tcp sport 80 drop", "d=failing a=in", LocalProblem)]
    [InlineData("direct", "udp", true, "input", "udp dport 80 drop", "d=failing a=in", LocalProblem)]
    [InlineData("full-nat", "tcp", false, "prerouting", "tcp dport 80 notrack", "d=failing a=failing", UntrackedProblem)]
    [InlineData("full-nat", "udp", true, "prerouting", "udp dport 80 notrack", "d=failing a=failing", UntrackedProblem)]
    [InlineData("full-nat", "tcp", true, "prerouting", "tcp dport 80 drop", "d=failing a=failing", ArrivalProblem)]
    [InlineData("direct", "tcp", false, "prerouting", "tcp dport 80 drop", "d=failing a=failing", ArrivalProblem)]
    [InlineData("direct", "udp", true, "prerouting", "udp dport 80 drop", "d=failing a=failing", ArrivalProblem)]
    [InlineData("full-nat", "tcp", false, "postrouting", "tcp sport 8080 drop", "d=failing a=failing", "did not forward")]
    [InlineData("full-nat", "tcp", false, "forward", "tcp dport 8080 ct state established drop", "d=in a=failing", "did not forward")]
    [InlineData("full-nat", "tcp", true, "input", "tcp dport 8080 ct state established drop", "d=failing a=in", LocalProblem)]
    [InlineData("full-nat", "udp", false, "postrouting", "udp dport 8080 drop", "d=in a=failing", "did not forward")]
    [InlineData("full-nat", "udp", true, "forward", "udp sport 8080 drop", "d=in a=failing", ReplyProblem)]
    public async Task A_rule_that_keeps_clients_from_a_server_is_reported_until_it_is_removed(
        string forward, string protocol, bool isIpv6, string hook, string rule, string states, string problem)
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21));
        var (listen, port) = (new IPEndPoint(AddressOf(Vip, isIpv6), 80), forward == "direct" ? 80 : 8080);
        var isUdp = protocol == "udp";
        foreach (var (host, number) in ((TestHost, int)[])[(director, 2), (server, 21)])
        {
            Lan.Serve(host, forward == "direct" ? listen : new IPEndPoint(AddressOf(number, isIpv6), port), isUdp);
        }

        Lan.StartService(director, $$"""
            balancers.web {
              listen = "{{listen}}/{{protocol}}", forward = {{forward}}, port = {{port}}, check.enabled = false
              servers { d.address = "{{AddressOf(2, isIpv6)}}", a.address = "{{AddressOf(21, isIpv6)}}" }
            }
            """);
        await Lan.Shows(director, "web", "d=in a=in");
        async Task AssertBothServe() =>
            Assert.Equal(["a", "d"], (await Lan.Sample(30, listen, forward, isUdp)).Distinct().Order());
        await AssertBothServe();

        await director.Run($"nft 'add table inet f; add chain inet f c {{ type filter hook {hook} priority -300; }}; add rule inet f c {rule}'");
        await AttemptUntilReported(director, listen, protocol, problem, states: states);
        await director.Run("nft delete table inet f");
        await AssertBothServe();
        await Lan.Shows(director, "web", "d=in a=in");
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("full-nat", "tcp", "forward")]
    [InlineData("full-nat", "udp", "forward")]
    [InlineData("full-nat", "udp", "input")]
    [InlineData("direct", "tcp", "input")]
    [InlineData("direct", "udp", "input")]
    public async Task An_open_connection_does_not_hide_that_new_ones_are_dropped(
        string forward, string protocol, string hook)
    {
        await Lan.Create();
        var director = await Lan.Director("d", 2, hasStaticAddress: true);
        var (server, number) = hook == "input" ? (director, 2) : (await Lan.Server("a", 21), 21);
        var listen = new IPEndPoint(AddressOf(Vip), 80);
        Lan.Serve(server, forward == "direct" ? listen : new IPEndPoint(AddressOf(number), 80), protocol == "udp");
        await director.Run($"nft 'add table inet f; add chain inet f c {{ type filter hook {hook} priority 0; }}; add rule inet f c ct state established accept'");
        Lan.StartService(director, $$"""
            balancers.web {
              listen = "{{listen}}/{{protocol}}", forward = {{forward}}, check.enabled = false
              servers.s.address = {{AddressOf(number)}}
            }
            """);
        await Lan.Shows(director, "web", "s=in");
        using var flow = await Lan.Open(listen, forward, protocol == "udp");
        Assert.Equal(server.Name, await flow.Server());

        await director.Run("nft add rule inet f c th dport 80 drop");
        await AttemptUntilReported(
            director, listen, protocol, "the last new connections", async () => Assert.Equal(server.Name, await flow.Server()));
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData(false, "echo 1 > /proc/sys/net/ipv4/ip_forward; ip addr del 10.66.0.100/32 dev lo", "ip addr add 10.66.0.100/32 dev lo")]
    [InlineData(false, "ip addr del 10.66.0.100/32 dev lo", "ip addr add 10.66.0.100/32 dev lo")]
    [InlineData(true, "nft 'add table inet f; add chain inet f c { type filter hook input priority 0; }; add rule inet f c tcp dport 80 reject with tcp reset'", "nft delete table inet f")]
    public async Task With_direct_routing_the_server_that_accepts_no_client_is_reported(
        bool isIpv6, string fault, string repair)
    {
        await Lan.Create();
        var (director, listen) = (await Lan.Director("d", 2, hasStaticAddress: true), new IPEndPoint(AddressOf(Vip, isIpv6), 80));
        TestHost[] servers = [await Lan.Server("a", 21), await Lan.Server("b", 22)];
        Array.ForEach(servers, host => Lan.Serve(host, listen));
        Lan.StartService(director, $$"""
            balancers.web {
              listen = "{{listen}}", forward = direct, check.enabled = false
              servers { a.address = "{{AddressOf(21, isIpv6)}}", b.address = "{{AddressOf(22, isIpv6)}}" }
            }
            """);
        await Lan.Shows(director, "web", "a=in b=in");
        await servers[1].Run(fault);
        await AttemptUntilReported(director, listen, "tcp", "on that server, check");
        await Lan.Shows(director, "web", "a=in b=failing");
        await servers[1].Run(repair);
        Assert.Equal(["a", "b"], (await Lan.Sample(30, listen, "direct")).Distinct().Order());
        await Lan.Shows(director, "web", "a=in b=in");
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("tcp")]
    [InlineData("udp")]
    public async Task With_NAT_one_server_whose_replies_bypass_the_director_is_reported_through_changes_of_the_others(
        string protocol)
    {
        await Lan.Create();
        var (director, listen) = (await Lan.Director("d", 2, hasStaticAddress: true), new IPEndPoint(AddressOf(Vip), 80));
        TestHost[] servers = [await Lan.Server("a", 21), await Lan.Server("b", 22)];
        Array.ForEach(servers, host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80), protocol == "udp"));
        await servers[0].Run("ip route add 10.66.0.10 via 10.66.0.2");
        Lan.StartService(director, $$"""
            balancers.web {
              listen = "{{listen}}/{{protocol}}", forward = nat, check.enabled = false
              servers { a.address = 10.66.0.21, b.address = 10.66.0.22 }
            }
            """);
        await Lan.Shows(director, "web", "a=in b=in");
        await AttemptUntilReported(director, listen, protocol, "routes its replies through this host");
        await Lan.Shows(director, "web", "a=in b=failing");
        Assert.Equal(0, (await Lan.Vrrp(director, "drain web a")).Code);
        await Lan.Shows(director, "web", "a=drained b=failing");
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Direct_routing_reaches_the_published_port_of_a_container(bool isIpv6)
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21));
        using TestHost first = new("on-d"), second = new("on-a");
        var (gateway, inside) = (AddressOf(1, isIpv6, 80), AddressOf(2, isIpv6, 80));
        var (family, prefix) = isIpv6 ? ("ip6", "/64 nodad") : ("ip", "/24");
        foreach (var (host, container) in ((TestHost, TestHost)[])[(director, first), (server, second)])
        {
            await host.Run($$"""
                ip link add c0 up type veth peer name e0 netns {{container.Pid}}
                ip addr add {{gateway}}{{prefix}} dev c0
                echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
                nft 'add table {{family}} c; add chain {{family}} c p { type nat hook prerouting priority -100; }'
                nft 'add rule {{family}} c p fib daddr type local tcp dport 80 dnat to {{inside}}'
                """);
            await container.Run($"ip link set e0 up; ip addr add {inside}{prefix} dev e0; ip route add default via {gateway}");
            Lan.Serve(container, new IPEndPoint(inside, 80));
        }

        var listen = new IPEndPoint(AddressOf(Vip, isIpv6), 80);
        Lan.StartService(director, $$"""
            balancers.web {
              listen = "{{listen}}", forward = direct, check.enabled = false
              servers { d.address = "{{AddressOf(2, isIpv6)}}", a.address = "{{AddressOf(21, isIpv6)}}" }
            }
            """);
        await Lan.Shows(director, "web", "d=in a=in");
        Assert.Equal(["on-a", "on-d"], (await Lan.Sample(30, listen, "direct")).Distinct().Order());
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("add $(nft list tables) { flags dormant; }")]
    [InlineData("add chain $(nft list tables | cut -d' ' -f2-) first_prerouting { policy drop; }")]
    public async Task A_table_that_was_disabled_without_a_change_of_its_rules_is_restored(string change)
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21));
        Lan.Serve(server, new IPEndPoint(IPAddress.Any, 80));
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", check.enabled = false, servers.a.address = 10.66.0.21 }
            """);
        await Lan.Shows(director, "web", "a=in");
        await director.Run($"nft \"{change}\"");
        await Eventually.TrueAsync(
            async () => await Lan.Sample(1, new IPEndPoint(AddressOf(Vip), 80), "full-nat") is ["a"], details: () => Lan.Logs);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_local_server_that_passes_its_check_but_does_not_listen_on_the_virtual_IP_is_reported()
    {
        await Lan.Create();
        var (director, listen) = (await Lan.Director("d", 2, hasStaticAddress: true), new IPEndPoint(AddressOf(Vip), 80));
        Lan.Serve(director, new IPEndPoint(AddressOf(2), 80));
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", forward = direct, check.timeout = 1m, servers.d.address = 10.66.0.2 }
            """);
        await Lan.Shows(director, "web", "d=in");
        await AttemptUntilReported(director, listen, "tcp", "check that it listens on 10.66.0.100:80");
        Lan.Serve(director, listen);
        Assert.Equal(["d"], await Lan.Sample(1, listen, "direct"));
        await Lan.Shows(director, "web", "d=in");
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task Routers_that_accept_no_packets_still_accept_those_of_a_balancer_with_direct_routing()
    {
        await Lan.Create();
        TestHost[] hosts = [await Lan.Server("a", 21), await Lan.Server("b", 22)];
        const string Router = """
            vrrp.routers.front {
              vrid = 7, interface = e0, addresses = ["10.66.0.100/24"], accept = false
              advertise-interval = 500ms, members { a.priority = 200, b.priority = 100 }
            }

            """;
        const string Balancer = """
            balancers.web {
              listen = "10.66.0.100:80", forward = direct, check.timeout = 1m
              servers { a.address = 10.66.0.21, b.address = 10.66.0.22 }
            }
            """;
        Task HasRules(TestHost host, bool hasException) => Eventually.TrueAsync(
            async () => await host.Run("nft list ruleset") is var rules
                && rules.Contains("ip daddr 10.66.0.100 drop", StringComparison.Ordinal)
                && rules.Contains("tcp dport 80 accept", StringComparison.Ordinal) == hasException,
            details: () => Lan.Logs);
        Array.ForEach(hosts, host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        var services = Array.ConvertAll(hosts, host => Lan.StartService(host, Router + Balancer));
        foreach (var host in hosts)
        {
            await Lan.Shows(host, "web", "a=in b=in");
            await HasRules(host, hasException: true);
        }

        await Eventually.TrueAsync(
            async () => (await hosts[0].Run("ip addr")).Contains("10.66.0.100/24", StringComparison.Ordinal));
        Assert.Equal(["a", "b"], (await Lan.Sample(30, new IPEndPoint(AddressOf(Vip), 80), "direct")).Distinct().Order());

        Lan.Write(hosts[0], Router);
        await hosts[0].Run($"kill -HUP {services[0].Id}");
        await HasRules(hosts[0], hasException: false);
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("udp dport 80 drop", "did not forward")]
    [InlineData("udp sport 80 drop", ReplyProblem)]
    public async Task The_loss_of_an_established_UDP_flow_is_reported(string rule, string problem)
    {
        var director = await CreateUdpHosts();
        Lan.StartService(director, UdpBalancer("full-nat"));
        await Lan.Shows(director, "web", "a=in");
        using var flow = await Lan.Open(new IPEndPoint(AddressOf(Vip), 80), "full-nat", isUdp: true);
        Assert.Equal("a", await flow.Server());
        await director.Run($"nft 'add table inet f; add chain inet f c {{ type filter hook forward priority 0; }}; add rule inet f c {rule}'");
        await Eventually.TrueAsync(async () =>
        {
            await flow.Send();
            return (await Lan.Vrrp(director, "balancers")).Out.Contains(problem, StringComparison.Ordinal);
        });
        await director.Run("nft delete table inet f");
        Assert.Equal("a", await flow.Server());
        await Lan.Shows(director, "web", "a=in");
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_UDP_flow_follows_a_new_forwarding_method_and_the_removal_of_its_balancer()
    {
        // This keeps NAT active in the kernel.
        const string Other = "\nbalancers.other { listen = \"10.66.0.100:81/udp\", servers.a.address = 10.66.0.21 }";
        var (director, listen) = (await CreateUdpHosts(), new IPEndPoint(AddressOf(Vip), 80));
        Lan.Serve(director, listen, isUdp: true);
        var service = Lan.StartService(director, UdpBalancer("nat") + Other);
        await Lan.Shows(director, "web", "a=in");
        using var flow = await Lan.Open(listen, "nat", isUdp: true);
        Assert.Equal("a 10.68.0.1 1", await flow.Ask());

        // A request that is under way at the change can be lost, so each step first waits for the report.
        async Task AssertAnswer(string report, string expected)
        {
            await Eventually.TrueAsync(
                async () => Regex.IsMatch((await Lan.Vrrp(director, "balancers")).Out, report), report, () => Lan.Logs);
            Assert.Equal(expected, await flow.Ask());
        }

        Lan.Write(director, UdpBalancer("full-nat") + Other);
        await director.Run($"kill -HUP {service.Id}");
        await AssertAnswer("web .* full-nat;", "a 10.66.0.2 1");

        service.Kill(entireProcessTree: true);
        await service.WaitForExitAsync();
        service = Lan.StartService(director, UdpBalancer("nat") + Other);
        await AssertAnswer("web .* nat;", "a 10.68.0.1 1");

        Lan.Write(director, Other);
        await director.Run($"kill -HUP {service.Id}");
        await AssertAnswer("other .*\n  a .*\n$", "d 10.68.0.1 1");
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_local_route_can_replace_the_address_on_lo()
    {
        await Lan.Create();
        TestHost[] hosts = [await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21)];
        Lan.Serve(hosts[1], new IPEndPoint(IPAddress.Any, 80));
        await hosts[1].Run("ip addr del 10.66.0.100/32 dev lo");
        foreach (var host in hosts)
        {
            Lan.StartService(host, """
                balancers.web { listen = "10.66.0.100:80", forward = direct, check.enabled = false, servers.a.address = 10.66.0.21 }
                """);
            await Lan.Shows(host, "web", "a=in");
        }

        async Task<bool> IsReported() =>
            (await Lan.Vrrp(hosts[1], "balancers")).Out.Contains("needs the virtual IP", StringComparison.Ordinal);
        Assert.True(await IsReported());
        await hosts[1].Run("ip route add local 10.66.0.100 dev lo metric 1");
        await Eventually.TrueAsync(async () => !await IsReported());
        Assert.Equal(["a"], await Lan.Sample(1, new IPEndPoint(AddressOf(Vip), 80), "direct"));
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_UDP_flow_that_started_without_the_address_is_balanced_after_its_return()
    {
        var (director, listen) = (await CreateUdpHosts(), new IPEndPoint(AddressOf(Vip), 80));
        Lan.Serve(director, listen, isUdp: true);
        Lan.StartService(director, UdpBalancer("full-nat"));
        await Lan.Shows(director, "web", "a=in");

        // The director routes the first request on to another host, whose firewall drops it.
        var other = await Lan.Server("b", 22);
        await other.Run("nft 'add table ip f; add chain ip f c { type filter hook input priority 0; }; add rule ip f c udp dport 80 counter drop'");
        await Lan.Client.Run("echo 0 | tee /proc/sys/net/ipv4/conf/*/accept_redirects; ip route add 10.66.0.100 via 10.66.0.2");
        await director.Run("ip addr del 10.66.0.100/32 dev e0; ip route add 10.66.0.100 via 10.66.0.22");
        using var flow = await Lan.Open(listen, "direct", isUdp: true);
        await flow.Send();
        await Eventually.TrueAsync(
            async () => (await other.Run("nft list ruleset")).Contains("packets 1 ", StringComparison.Ordinal));

        await director.Run("ip addr add 10.66.0.100/32 dev e0");
        Assert.Equal("d", await flow.Server());
        await Eventually.EqualAsync("a", flow.Server, () => Lan.Logs);
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData(false, 21)]
    [InlineData(true, 21)]
    [InlineData(false, 2)]
    public async Task An_open_connection_does_not_hide_lost_replies_to_new_ones(bool isIpv6, int server)
    {
        await Lan.Create();
        var (director, listen) = (await Lan.Director("d", 2, hasStaticAddress: true), new IPEndPoint(AddressOf(Vip, isIpv6), 80));
        var host = server == 2 ? director : await Lan.Server("a", server);
        Lan.Serve(host, new IPEndPoint(AddressOf(server, isIpv6), 80));
        Lan.StartService(director, $$"""
            balancers.web { listen = "{{listen}}", check.timeout = 1m, servers.a.address = "{{AddressOf(server, isIpv6)}}" }
            """);
        await Lan.Shows(director, "web", "a=in");
        using var flow = await Lan.Open(listen, "full-nat");
        await Lan.Client.Run("nft 'add table inet f; add chain inet f c { type filter hook input priority 0; }; add rule inet f c tcp flags syn drop'");
        await AttemptUntilReported(director, listen, "tcp", "cannot connect", async () => Assert.Equal(host.Name, await flow.Server()));
        await Lan.Client.Run("nft delete table inet f");
        Assert.Equal([host.Name], await Lan.Sample(1, listen, "full-nat"));
        await Lan.Shows(director, "web", "a=in");
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_silent_check_address_resets_no_connection_of_a_server_that_answers()
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21));
        var other = await Lan.Server("b", 22);
        Array.ForEach([server, other], host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        await server.Run("ip addr add 10.66.0.77/24 dev e0; echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all");
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", servers.a { address = 10.66.0.21, check.address = 10.66.0.77 } }
            balancers.other { listen = "10.66.0.100:81", servers.b.address = "10.66.0.22:80" }
            """);
        await Lan.Shows(director, "web", "a=in");
        await Lan.Shows(director, "other", "b=in");
        using var flow = await Lan.Open(new IPEndPoint(AddressOf(Vip), 80), "full-nat");

        // The check of a fails first, so its host has been tested by the time that b is unreachable.
        await server.Run("ip addr del 10.66.0.77/24 dev e0");
        await Lan.Shows(director, "web", "a=failing");
        await Lan.Unplug(other);
        await Lan.Shows(director, "other", "b=unreachable");
        Assert.Equal(("a=failing", "a"), (await Lan.States(director, "web"), await flow.Server()));
    }

    private static string UdpBalancer(string forward) =>
        $$"""balancers.web { listen = "10.66.0.100:80/udp", forward = {{forward}}, servers.a.address = 10.66.0.21 }""";

    private async Task<TestHost> CreateUdpHosts()
    {
        await Lan.Create();
        Lan.Serve(await Lan.Server("a", 21), new IPEndPoint(AddressOf(21), 80), isUdp: true);
        return await Lan.Director("d", 2, hasStaticAddress: true);
    }

    private Task AttemptUntilReported(
        TestHost director, IPEndPoint listen, string protocol, string problem, Func<Task>? beforeEach = null,
        string? states = null) =>
        Eventually.TrueAsync(
            async () =>
            {
                await (beforeEach?.Invoke() ?? Task.CompletedTask);
                await Lan.Client.Run($"timeout 0.2 bash -c 'echo > /dev/{protocol}/{listen.Address}/{listen.Port}' || true");
                return (await Lan.Vrrp(director, "balancers")).Out.Contains(problem, StringComparison.Ordinal)
                    && (states is null || states == await Lan.States(director, "web"));
            },
            problem, () => Lan.Logs);
}
