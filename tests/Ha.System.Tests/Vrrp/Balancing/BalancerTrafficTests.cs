using System.Net;
using Ha.Api;
using Ha.Vrrp.Keepalived;
using static Ha.Tests.Vrrp.Balancing.TestLan;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Sends real traffic through the balancers of <c>ha vrrp run</c>, between network namespaces.</summary>
public sealed class BalancerTrafficTests : IDisposable
{
    private static readonly IPEndPoint s_web = new(AddressOf(Vip), 80);

    private readonly Lazy<TestLan> _lan = new();

    private TestLan Lan => _lan.Value;

    public void Dispose()
    {
        if (_lan.IsValueCreated)
        {
            Lan.Dispose();
        }
    }

    [Fact, Requires(Need.Nftables)]
    public async Task Each_method_protocol_and_family_has_weights_drains_and_a_fallback()
    {
        var (director, servers) = await CreateHosts();
        var cases = (
            from forward in (string[])["direct", "nat", "full-nat"]
            from isUdp in (bool[])[false, true]
            from isIpv6 in (bool[])[false, true]
            select (forward, isUdp, isIpv6))
                .Select((one, index) => new Case(one.forward, one.isUdp, one.isIpv6, 100 + index)).ToList();
        var health = cases.ConvertAll(one => one.Serve(Lan, servers));
        Lan.StartService(director, string.Concat(cases.Select(one => one.Config)));
        await Task.WhenAll(cases.Zip(health, (one, checks) => Exercise(director, one, checks)));
    }

    [Fact, Requires(Need.Nftables)]
    public async Task With_direct_routing_connections_survive_the_loss_of_a_director_that_is_also_a_server()
    {
        await Lan.Create();
        TestHost[] hosts = [await Lan.Server("a", 21), await Lan.Server("b", 22), await Lan.Server("c", 23)];
        Array.ForEach(hosts, host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        const string Config = """
            vrrp.routers.front {
              vrid = 7, interface = e0, addresses = ["10.66.0.100/24"]
              advertise-interval = 500ms, members { a.priority = 200, b.priority = 100 }
            }
            balancers.web {
              listen = "10.66.0.100:80/tcp", forward = direct, check { timeout = 10s }
              servers { a.address = 10.66.0.21, b.address = 10.66.0.22, c.address = 10.66.0.23 }
            }
            """;
        foreach (var host in hosts[..2])
        {
            Lan.StartService(host, Config);
            await Lan.Shows(host, "web", "a=in b=in c=in");
        }

        await Holds(hosts[0], true);
        await Holds(hosts[1], false);

        // The backup's rules now disagree with the director's, and must not pass its packets on.
        Assert.Equal(0, (await Lan.Vrrp(hosts[1], "drain web b")).Code);
        var flows = await OpenFlows(30, "direct");
        Assert.Equal(["a", "b", "c"], flows.Select(one => one.Server).Distinct().Order());
        Assert.Equal(0, (await Lan.Vrrp(hosts[1], "undrain web b")).Code);
        await Lan.Shows(hosts[1], "web", "a=in b=in c=in");

        // The requests are retransmitted until the backup has the address, so they arrive in its first moments.
        await Lan.Unplug(hosts[0]);
        await AssertContinue(flows.FindAll(one => one.Server != "a"));
        await Holds(hosts[1], true);
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("direct")]
    [InlineData("full-nat")]
    public async Task Connections_and_persistence_outlive_a_returning_server_a_reload_and_a_killed_service(
        string forward)
    {
        var (director, servers) = await CreateHosts();
        var services = servers.ConvertAll(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        string Config(string more) => $$"""
            balancers.web {
              listen = "10.66.0.100:80", forward = {{forward}}, persistence = 1h, check { http = "/", timeout = 10s }
              servers { a.address = 10.66.0.21, b.address = 10.66.0.22 {{more}} }
            }
            """;
        var service = Lan.StartService(director, Config(""));
        await Lan.Shows(director, "web", "a=in b=in");
        var spread = await ServerOfEachClient(forward);
        Assert.Equal(["a", "b"], spread.Distinct().Order());

        // Persistence keeps no client on a failing server, and none returns to it.
        services[1].Status = 503;
        await Lan.Shows(director, "web", "a=in b=failing");
        var flows = await OpenFlows(ClientAddresses, forward);
        Assert.All(await ServerOfEachClient(forward), server => Assert.Equal("a", server));
        services[1].Status = 200;
        Lan.Write(director, Config(", c.address = 10.66.0.23"));
        await director.Run($"kill -HUP {service.Id}");
        await Lan.Shows(director, "web", "a=in b=in c=in");
        Assert.Equal(0, (await Lan.Vrrp(director, "drain web c")).Code);

        service.Kill();
        await service.WaitForExitAsync();
        await AssertContinue(flows);
        service = Lan.StartService(director, Config(", c.address = 10.66.0.23"));
        await Lan.Shows(director, "web", "a=in b=in c=drained");
        await AssertContinue(flows);
        Assert.All(await ServerOfEachClient(forward), server => Assert.Equal("a", server));

        // A reload leaves nothing of a removed server, and a stop leaves no table.
        Lan.Write(director, Config(""));
        await director.Run($"kill -HUP {service.Id}");
        await Lan.Shows(director, "web", "a=in b=in");
        Assert.DoesNotContain("10_66_0_23", await director.Run("nft list ruleset"), StringComparison.Ordinal);
        await director.Run($"kill -TERM {service.Id}");
        await service.WaitForExitAsync().WaitAsync(Eventually.Limit);
        Assert.Equal((0, ""), (service.ExitCode, await director.Run("nft list ruleset")));
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("direct")]
    [InlineData("nat")]
    public async Task Rules_return_after_a_flush_and_clients_of_lost_servers_get_errors_instead_of_timeouts(
        string forward)
    {
        var (director, servers) = await CreateHosts();
        var services = servers.ConvertAll(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        Lan.StartService(director, $$"""
            balancers.web { listen = "10.66.0.100:80", forward = {{forward}}, servers { a.address = 10.66.0.21, b.address = 10.66.0.22 } }
            """);
        await Lan.Shows(director, "web", "a=in b=in");
        await director.Run("nft flush ruleset");
        await Eventually.TrueAsync(async () => await Lan.Sample(1, s_web, forward) is ["a" or "b"]);
        await director.Logged("Restored the nftables table");

        var flows = await OpenFlows(20, forward);
        await Lan.Unplug(servers[1]);
        await Lan.Shows(director, "web", "a=in b=unreachable");
        Assert.Equal("ConnectionReset", await flows.Find(one => one.Server == "b").Flow.Server());

        // A server that only stops listening is finishing its requests.
        services[0].Dispose();
        await Lan.Shows(director, "web", "a=failing b=unreachable");
        await AssertContinue(flows.FindAll(one => one.Server == "a"));
        Lan.Serve(director, new IPEndPoint(IPAddress.Any, 80));
        Assert.Equal(["ConnectionRefused"], await Lan.Sample(1, s_web, forward));
        Assert.Contains("cannot connect to 10.66.0.21:80 (Connection refused)", (await Lan.Vrrp(director, "balancers")).Out, StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task With_full_NAT_the_director_itself_resets_the_connections_of_a_lost_server()
    {
        var (director, servers) = await CreateHosts();
        servers.ForEach(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        await servers[0].Run("nft 'add table ip f; add chain ip f o { type filter hook output priority 0; }; add rule ip f o tcp flags rst drop'");
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", servers { a.address = 10.66.0.21, b.address = 10.66.0.22 } }
            """);
        await Lan.Shows(director, "web", "a=in b=in");
        var flows = await OpenFlows(20, "full-nat");
        await Lan.Unplug(servers[1]);
        await Lan.Shows(director, "web", "a=in b=unreachable");
        Assert.Equal("ConnectionReset", await flows.Find(one => one.Server == "b").Flow.Server());
        await AssertContinue(flows.FindAll(one => one.Server == "a"));
    }

    [Theory, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    [InlineData("full-nat", "nft 'add table inet f; add chain inet f c { type filter hook forward priority 0; policy drop; }'", "nft delete table inet f")]
    [InlineData("full-nat", "echo 0 > /proc/sys/net/ipv4/conf/e0/forwarding", "echo 1 > /proc/sys/net/ipv4/conf/e0/forwarding")]
    [InlineData("full-nat", "nft 'add table inet f; add chain inet f c { type filter hook forward priority 0; policy drop; }; add rule inet f c tcp dport 80 accept'", "nft add rule inet f c ct status dnat accept")]
    [InlineData("direct", "nft 'add table inet f; add chain inet f c { type filter hook output priority 0; }; add rule inet f c ct state untracked drop'", "nft insert rule inet f c ct state untracked accept")]
    public async Task A_director_that_drops_forwarded_connections_reports_it(
        string forward, string fault, string repair)
    {
        var (director, servers) = await CreateHosts();
        Lan.Serve(servers[0], new IPEndPoint(IPAddress.Any, 80));
        await servers[1].Run("ip addr del 10.66.0.100/32 dev lo");
        Lan.StartService(director, $$"""balancers.web { listen = "10.66.0.100:80", forward = {{forward}}, servers.a.address = 10.66.0.21 }""");
        await Lan.Shows(director, "web", "a=in");
        async Task<bool> IsReported() =>
            (await Lan.Vrrp(director, "balancers")).Out.Contains("did not forward", StringComparison.Ordinal);
        Assert.Equal(["a"], (await Lan.Sample(10, s_web, forward)).Distinct());
        Assert.False(await IsReported());

        await director.Run(fault);
        await Eventually.TrueAsync(async () =>
        {
            await servers[1].Run("timeout 0.2 bash -c ': < /dev/tcp/10.66.0.100/80' || true");
            return await IsReported();
        });
        await Lan.Shows(director, "web", "a=failing");
        await director.Run(repair);
        Assert.Equal(["a"], await Lan.Sample(1, s_web, forward));
        await Eventually.TrueAsync(async () => !await IsReported());
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task Scripts_get_their_server_and_names_stay_text_and_host_problems_are_shown()
    {
        var (director, servers) = await CreateHosts();
        servers.ForEach(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        var script = Lan.Folder.Write("check", "#!/bin/sh\n[ \"$1|$HA_BALANCER|$HA_SERVER|$HA_SERVER_ADDRESS|$HA_SERVER_PORT\" = '$(x); y|w}#*|{a}|10.66.0.21|80' ]\n");
        await director.Run("echo 0 > /proc/sys/net/ipv4/ip_forward; ip route add 10.9.0.0/24 via 10.66.0.21");
        var config = $$"""
            balancers."w}#*" {
              listen = "10.66.0.100:80", check { command = ["{{script}}", "$(x); y"], user = root, timeout = 1m }
              servers { "{a}".address = 10.66.0.21, b.address = 10.66.0.22 }
            }
            balancers.far { listen = "10.66.0.100:81", forward = direct, servers { a.address = 10.9.0.1, b.address = 10.8.0.1 } }
            """;
        Lan.StartService(director, config);
        await Lan.Shows(director, "w}#*", "{a}=failing b=failing");
        var shown = (await Lan.Vrrp(director, "balancers")).Out;
        Assert.All(
            (string[])["IP forwarding is off", "the script exited with status 1", "is behind a router", "no route to this backend server"],
            text => Assert.Contains(text, shown, StringComparison.Ordinal));
        await director.Run("echo 1 > /proc/sys/net/ipv4/ip_forward");
        await Lan.Shows(director, "w}#*", "{a}=in b=failing");
        Assert.Equal(["a"], await Lan.Sample(1, s_web, "full-nat"));
        Assert.Equal(ExitCode.Refused, (await Lan.Vrrp(director, "drain far nobody")).Code);

        // A second service fails before it changes the first one's rules.
        var second = Lan.StartService(director, config);
        await second.WaitForExitAsync().WaitAsync(Eventually.Limit);
        Assert.Equal(ExitCode.Failed, second.ExitCode);
        Assert.Equal(["a"], await Lan.Sample(1, s_web, "full-nat"));
        Assert.DoesNotContain("Restored", director.Log, StringComparison.Ordinal);

        File.Delete(script);
        await Eventually.TrueAsync(async () =>
            (await Lan.Vrrp(director, "balancers")).Out.Contains("can run again", StringComparison.Ordinal));
        Assert.Equal(["a"], await Lan.Sample(1, s_web, "full-nat"));
        Assert.Contains("now has no server", $"{await Lan.Vrrp(director, "drain w}#* {a}")}", StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_server_that_ignores_new_connections_keeps_its_open_ones_while_its_host_answers_pings()
    {
        var (director, servers) = await CreateHosts();
        servers.ForEach(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", servers { a.address = 10.66.0.21, b.address = 10.66.0.22 } }
            """);
        await Lan.Shows(director, "web", "a=in b=in");
        var flows = await OpenFlows(4, "full-nat");

        // A goes silent first, so its host has been tested by the time that b is unreachable.
        await servers[0].Run("nft 'add table ip f; add chain ip f i { type filter hook input priority 0; }; add rule ip f i tcp flags == syn drop'");
        await Lan.Shows(director, "web", "a=failing b=in");
        await Lan.Unplug(servers[1]);
        await Lan.Shows(director, "web", "a=failing b=unreachable");
        await AssertContinue(flows.FindAll(one => one.Server == "a"));
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task After_a_restart_one_failed_check_takes_out_only_the_servers_that_were_not_in()
    {
        var (director, servers) = await CreateHosts();
        var services = servers.ConvertAll(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        const string Config = """
            balancers.web {
              listen = "10.66.0.100:80", check { http = "/", interval = 1h, timeout = 1m, fall = 2 }
              servers { a.address = 10.66.0.21, b.address = 10.66.0.22, c.address = 10.66.0.23 }
            }
            """;
        services[1].Status = services[2].Status = 503;
        var first = Lan.StartService(director, Config);
        await Lan.Shows(director, "web", "a=in b=failing c=failing");
        first.Kill(entireProcessTree: true);
        await first.WaitForExitAsync();

        (services[0].Status, services[2].Status) = (503, 200);
        Lan.StartService(director, Config);
        await Lan.Shows(director, "web", "a=in b=failing c=in");
        Assert.Equal(["a", "c"], (await Lan.Sample(2, s_web, "full-nat")).Order());
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_start_with_an_invalid_file_removes_the_rules_that_no_process_maintains()
    {
        var (director, servers) = await CreateHosts();
        Lan.Serve(servers[0], new IPEndPoint(IPAddress.Any, 80));
        const string Config = "balancers.web { listen = \"10.66.0.100:80\", servers.a.address = 10.66.0.21 }";
        var first = Lan.StartService(director, Config);
        await Lan.Shows(director, "web", "a=in");
        async Task<string> TablesAfterInvalidStart()
        {
            await Lan.StartService(director, Config + "\nbalancers.web.forward = dr").WaitForExitAsync().WaitAsync(Eventually.Limit);
            return await director.Run("nft list tables");
        }

        Assert.Contains("ha_vrrp_lb_", await TablesAfterInvalidStart(), StringComparison.Ordinal);
        first.Kill(entireProcessTree: true);
        await first.WaitForExitAsync();
        Assert.DoesNotContain("ha_vrrp_lb_", await TablesAfterInvalidStart(), StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task An_imported_virtual_server_serves_and_its_router_can_track_a_URL()
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2), await Lan.Server("a", 21));
        var service = Lan.Serve(server, new IPEndPoint(IPAddress.Any, 80));
        var imported = KeepalivedImport.Of("""
            vrrp_instance front {
              interface e0
              virtual_router_id 7
              use_vmac
              virtual_ipaddress {
                10.66.0.100/24
              }
            }
            virtual_server 10.66.0.100 80 {
              lb_kind DR
              protocol TCP
              real_server 10.66.0.21 80 {
                TCP_CHECK {
                }
              }
            }
            """, "d");
        Assert.Empty(imported.Problems);
        Lan.StartService(director, imported.Text + """
            vrrp.checks.site { http = "http://10.66.0.21/", interval = 100ms, timeout = 10s }
            vrrp.checks.port { tcp = "10.66.0.21:80", timeout = 10s }
            vrrp.routers.front.track.checks = [site, port]
            """);
        await Holds(director, true);
        Assert.Equal(["a"], await Lan.Sample(1, s_web, "direct"));
        service.Status = 500;
        await Holds(director, false);
        await director.Logged("Check 'site' is failing: GET / returned status 500");
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_renamed_balancer_keeps_its_servers_while_their_first_checks_run()
    {
        var (director, servers) = await CreateHosts();
        Lan.Serve(servers[0], new IPEndPoint(IPAddress.Any, 80));
        static string Config(string name, int seconds) => $$"""
            balancers.{{name}} {
              listen = "10.66.0.100:80", servers.a.address = 10.66.0.21
              check { command = [/bin/sleep, "{{seconds}}"], user = root, timeout = 1m }
            }
            """;
        var service = Lan.StartService(director, Config("old", 0));
        await Lan.Shows(director, "old", "a=in");
        Lan.Write(director, Config("new", 100));
        await director.Run($"kill -HUP {service.Id}");
        await Lan.Shows(director, "new", "a=in");
        Assert.Equal(["a"], await Lan.Sample(1, s_web, "full-nat"));
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task With_NAT_an_unanswered_attempt_leaves_a_failed_server_and_an_open_connection_stays()
    {
        var (director, servers) = await CreateHosts();
        servers.ForEach(host => Lan.Serve(host, new IPEndPoint(IPAddress.Any, 80)));
        var health = Lan.Serve(servers[0], new IPEndPoint(IPAddress.Any, 81));
        Lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", servers.a.address = 10.66.0.21, check.port = 81, fallback = 10.66.0.22 }
            """);
        await Lan.Shows(director, "web", "a=in fallback=standby");
        var open = await OpenFlows(2, "full-nat");
        await servers[0].Run("nft 'add table ip f; add chain ip f i { type filter hook input priority 0; }; add rule ip f i tcp dport 80 tcp flags syn counter drop'");
        var attempt = Lan.Sample(1, s_web, "full-nat");
        await Eventually.TrueAsync(async () => !(await servers[0].Run("nft list ruleset")).Contains("packets 0", StringComparison.Ordinal));
        health.Dispose();
        Assert.Equal(["b"], await attempt);
        await AssertContinue(open);
    }

    private static async Task AssertContinue(List<(TestFlow Flow, string Server)> flows)
    {
        Assert.NotEmpty(flows);
        Assert.Equal(flows.Select(one => one.Server), await Task.WhenAll(flows.Select(one => one.Flow.Server())));
    }

    private Task Holds(TestHost host, bool expected) => Eventually.TrueAsync(
        async () => (await host.Run("ip addr")).Contains("10.66.0.100/24", StringComparison.Ordinal) == expected,
        details: () => Lan.Logs);

    private async Task<(TestHost Director, List<TestHost> Servers)> CreateHosts()
    {
        await Lan.Create();
        return (
            await Lan.Director("d", 2, hasStaticAddress: true),
            [await Lan.Server("a", 21), await Lan.Server("b", 22), await Lan.Server("c", 23)]);
    }

    private async Task<List<(TestFlow Flow, string Server)>> OpenFlows(int count, string forward)
    {
        var flows = new List<(TestFlow, string)>();
        while (flows.Count < count)
        {
            var flow = await Lan.Open(s_web, forward, client: 1 + (flows.Count % ClientAddresses));
            flows.Add((flow, await flow.Server()));
        }

        return flows;
    }

    private async Task<List<string>> ServerOfEachClient(string forward)
    {
        var servers = new List<string>();
        for (var client = 1; client <= ClientAddresses; client++)
        {
            servers.Add(Assert.Single((await Lan.Sample(5, s_web, forward, client: client)).Distinct()));
        }

        return servers;
    }

    private async Task Exercise(TestHost director, Case one, List<TestService> health)
    {
        Task<List<string>> Sample(int count) => Lan.Sample(count, one.Listen, one.Forward, one.IsUdp);
        await Lan.Shows(director, one.Id, "a=in b=in fallback=standby");

        // Round robin is exact. The limits for the hash are six standard deviations wide.
        var (servers, slack) = one.Forward == "direct" ? (await Sample(400), 55) : (await Sample(40), 0);
        Assert.Equal(["a", "b"], servers.Distinct().Order());
        Assert.InRange(servers.Count(server => server == "b"), (servers.Count / 4) - slack, (servers.Count / 4) + slack);

        // The UDP message needs three fragments.
        using var flow = await Lan.Open(one.Listen, one.Forward, one.IsUdp);
        var bytes = one.IsUdp ? 4000 : 1;
        var source = one.Forward == "full-nat" ? AddressOf(2, one.IsIpv6) : AddressOf(1, one.IsIpv6, NetworkOf(one.Forward));
        var answer = await flow.Ask(bytes);
        var (first, other) = answer[0] == 'a' ? ("a", "b") : ("b", "a");
        Assert.Equal($"{first} {source} {bytes}", answer);

        // A drained server keeps its TCP connections, but not its UDP flows.
        Assert.Equal(0, (await Lan.Vrrp(director, $"drain {one.Id} {first}")).Code);
        Assert.All(await Sample(10), server => Assert.Equal(other, server));
        Assert.Equal(one.IsUdp ? other : first, await flow.Server());

        health.ForEach(check => check.Status = 503);
        await Lan.Shows(director, one.Id, first == "a" ? "a=drained b=failing fallback=in" : "a=failing b=drained fallback=in");
        Assert.Equal(["c"], await Sample(1));
        health.ForEach(check => check.Status = 200);
        Assert.Equal(0, (await Lan.Vrrp(director, $"undrain {one.Id} {first}")).Code);
        await Lan.Shows(director, one.Id, "a=in b=in fallback=standby");
        Assert.DoesNotContain("c", await Sample(10));
    }

    private sealed record Case(string Forward, bool IsUdp, bool IsIpv6, int Port)
    {
        public string Id => $"{Forward}-{Port}";

        public IPEndPoint Listen => new(AddressOf(Vip, IsIpv6), Port);

        public string Config => $$"""
            balancers.{{Id}} {
              listen = "{{Listen}}/{{(IsUdp ? "udp" : "tcp")}}", forward = {{Forward}}, port = {{ServerPort}}
              servers.a { address = "{{AddressOf(21, IsIpv6)}}", weight = 3 }
              servers.b { address = "{{AddressOf(22, IsIpv6)}}" }
              fallback = "{{AddressOf(23, IsIpv6)}}"
              check { http = "/healthz", port = {{Port + 2000}}, timeout = 1m }
            }

            """;

        private int ServerPort => Forward == "direct" ? Port : Port + 1000;

        // Starts the service on each server, and returns the services that the health checks use.
        public List<TestService> Serve(TestLan lan, List<TestHost> servers) =>
        [
            .. servers.Select((host, index) =>
            {
                var own = AddressOf(21 + index, IsIpv6);
                lan.Serve(host, Forward == "direct" ? Listen : new IPEndPoint(own, ServerPort), IsUdp);
                return lan.Serve(host, new IPEndPoint(own, Port + 2000));
            }),
        ];
    }
}
