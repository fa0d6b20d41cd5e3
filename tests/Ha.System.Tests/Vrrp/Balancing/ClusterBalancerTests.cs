using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Ha.Tests.Node;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Real daemons in network namespaces, each a director and a server.</summary>
public sealed class ClusterBalancerTests
{
    // A stop kills the open connections too, so a request that is still on its way fails.
    private const string Agent = """
        #!/bin/sh
        running() { ss -Hltn 'sport = :80' | grep -q .; }
        case $1 in
          start) running && exit
                 setsid socat TCP-LISTEN:80,fork,reuseaddr,backlog=64 SYSTEM:"head -c1 >/dev/null; printf $OCF_RESKEY_CRM_meta_on_node" >/dev/null 2>&1 &
                 echo $! > /run/site.pid; until running; do sleep 0.05; done ;;
          stop) running && /bin/kill -KILL -- "-$(cat /run/site.pid)"; rm -f /run/site.pid; while running; do sleep 0.05; done ;;
          monitor) running || exit 7 ;;
          meta-data) echo '<resource-agent name="site"><parameters/><actions/></resource-agent>' ;;
        esac
        """;

    private const string Config = """
        cluster { name = t, properties.fencing-enabled = false }
        resources.vip { agent = "ha:vip", params { ip = 10.66.0.100, cidr_netmask = 24, nic = e0 } }
        resources.site { agent = "ocf:test:site", op.monitor { interval = 1h, timeout = 2m } }
        clones.sites.of = site
        constraints.location.first { rsc = vip, node = n1, score = 50 }
        balancers.web { listen = "10.66.0.100:80/tcp", forward = direct, servers-of = sites, check.timeout = 10s }
        """;

    private const string KillSite = "[ ! -e /run/site.pid ] || /bin/kill -KILL -- \"-$(cat /run/site.pid)\" || true; rm -f /run/site.pid";

    private static readonly IPEndPoint s_web = new(TestLan.AddressOf(TestLan.Vip), 80);

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables, Need.Socat)]
    public async Task Draining_a_server_or_its_node_fails_no_request()
    {
        using var cluster = new Cluster();
        await cluster.Create(3);
        await cluster.Shows("n1=in n2=in n3=in");
        Assert.Equal(["n1", "n2", "n3"], (await cluster.Lan.Sample(60, s_web, "direct")).Distinct().Order());

        using var end = new CancellationTokenSource();
        var load = Load(cluster.Lan, end.Token);
        await cluster.Ha("node drain n3 --wait 2m");
        await cluster.Shows("n1=in n2=in n3=stopped");
        Assert.Contains("Backend server n3 is out of service: the load balancer's backend resource site is not running on n3.", await cluster.Ha("why web"), StringComparison.Ordinal);
        Assert.Equal("", await cluster.Hosts[2].Run("nft list ruleset"));
        await cluster.Ha("node undrain n3 --wait 2m");
        await cluster.Shows("n1=in n2=in n3=in");
        await cluster.Ha("node drain n1 --wait 2m");
        Assert.Equal("", await cluster.Hosts[0].Run("nft list ruleset"));
        await cluster.Ha("node undrain n1 --wait 2m");
        await cluster.Shows("n1=in n2=in n3=in");
        await cluster.Ha("balancer drain web n2");
        await cluster.Shows("n1=in n2=drained n3=in");
        Assert.DoesNotContain("n2", await cluster.Lan.Sample(30, s_web, "direct"));
        await end.CancelAsync();
        Assert.Equal(["n1", "n2", "n3"], (await load).Order());

        // The check finds a killed server long before its monitor does.
        await cluster.Hosts[2].Run(KillSite);
        await cluster.Shows("n1=in n2=drained n3=failing");
        Assert.Contains("DEGRADED", await cluster.Ha("status"), StringComparison.Ordinal);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables, Need.Socat)]
    public async Task A_balancer_is_reloaded_and_adopted_without_a_stop()
    {
        using var cluster = new Cluster();
        await cluster.Create(1);
        var host = cluster.Hosts[0];
        await cluster.Shows("n1=in");
        Assert.Equal(["n1"], await cluster.Lan.Sample(1, s_web, "direct"));

        Assert.Contains("Server n1 of balancer web is drained.", await cluster.Ha("balancer drain web n1"), StringComparison.Ordinal);
        await cluster.Apply(Config + "\nbalancers.web.persistence = 1m");
        await cluster.Shows("n1=drained");
        Assert.Contains("clients_", await host.Run("nft list ruleset"), StringComparison.Ordinal);
        Assert.Equal(["ConnectionRefused"], await cluster.Lan.Sample(1, s_web, "direct"));
        Assert.Contains("DOWN", await cluster.Ha("status"), StringComparison.Ordinal);

        await cluster.RestartDaemon(0);
        await cluster.Ha("balancer undrain web n1");
        await cluster.Shows("n1=in");
        await host.Run("nft flush ruleset");
        await Eventually.TrueAsync(async () => await host.Run("nft list tables") != "");
        Assert.DoesNotContain("stop of web", host.Log, StringComparison.Ordinal);

        await host.Run("nft add table ip ha_lb_old_01234567");
        await Eventually.TrueAsync(async () => await cluster.Ha("status") is var status
            && status.Contains("DEGRADED", StringComparison.Ordinal) && status.Contains("ha_lb_old_01234567", StringComparison.Ordinal));
        await host.Run("nft delete table ip ha_lb_old_01234567");
        await Eventually.TrueAsync(async () => !(await cluster.Ha("status")).Contains("ha_lb_old", StringComparison.Ordinal));

        await cluster.Ha("stop sites --wait 2m");
        await cluster.Shows("n1=stopped");
        Assert.Contains("Waiting to stop site", host.Log, StringComparison.Ordinal);
        await cluster.Ha("stop web --wait 2m");
        Assert.Equal("", await host.Run("nft list ruleset"));
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables, Need.Socat)]
    public async Task The_address_leaves_a_director_that_reaches_no_server_and_returns_after_the_repair()
    {
        using var cluster = new Cluster();
        await cluster.Create(2);
        await cluster.Shows("n1=in n2=in");
        // The address may have started on n2, if that node reached a server first.
        var beforeFault = cluster.Hosts[1].Log.Length;
        await cluster.Hosts[0].Run("nft 'add table ip fw; add chain ip fw out { type filter hook output priority 0; }; add rule ip fw out tcp dport 80 reject with tcp reset'");
        await cluster.Shows("n1=in n2=in", director: "n2");
        await cluster.Ha("node drain n1 --wait 2m");
        await cluster.Ha("node undrain n1 --wait 2m");
        await cluster.Shows("n1=in n2=in", director: "n2");
        Assert.DoesNotMatch("(?i)stop of vip", cluster.Hosts[1].Log[beforeFault..]);
        Assert.Equal(["n1", "n2"], (await cluster.Lan.Sample(60, s_web, "direct")).Distinct().Order());
        await cluster.Hosts[0].Run("nft delete table ip fw");
        await cluster.Shows("n1=in n2=in");
        Assert.Matches("(?i)stop of vip", cluster.Hosts[1].Log[beforeFault..]);
    }

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables, Need.Socat)]
    public async Task Missing_UDP_replies_are_still_reported_after_a_restart_and_a_move()
    {
        using var cluster = new Cluster();
        await cluster.Create(2, """
            cluster { name = t, properties.fencing-enabled = false }
            resources.vip { agent = "ha:vip", params { ip = 10.66.0.100, cidr_netmask = 24, nic = e0 } }
            constraints.location.first { rsc = vip, node = n1, score = INFINITY }
            balancers.web { listen = "10.66.0.100:80/udp", servers.a.address = 10.66.0.30 }
            """);
        var service = cluster.Lan.Serve(await cluster.Lan.Server("a", 30), new IPEndPoint(TestLan.AddressOf(30), 80), isUdp: true);
        await Task.WhenAll(cluster.Hosts.Select(host => host.Run("echo 1 > /proc/sys/net/ipv4/ip_forward")));
        await cluster.Shows("a=in");
        using var flow = await cluster.Lan.Open(s_web, "direct", isUdp: true);
        Assert.Equal("a", await flow.Server());
        service.Dispose();
        Task IsReportedBy(string node) => Eventually.TrueAsync(async () =>
        {
            await cluster.Lan.Client.Run("bash -c 'echo > /dev/udp/10.66.0.100/80'");
            return (await cluster.Ha("status")).Contains($"web on {node}: the last UDP requests", StringComparison.Ordinal);
        });
        await IsReportedBy("n1");
        await cluster.Ha("restart web --wait 2m");
        await cluster.Ha("node drain n1 --wait 2m");
        await IsReportedBy("n2");
    }

    // Each host has the address on lo, which the router must not take for its own.
    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables, Need.Socat)]
    public async Task A_virtual_router_stops_cleanly_on_a_server_of_direct_routing()
    {
        using var cluster = new Cluster();
        await cluster.Create(1, """
            cluster { name = t, properties.fencing-enabled = false }
            resources.gw { agent = "ha:virtual-router", params { vrid = 7, interface = e0, addresses = "10.66.0.100/24" } }
            clones.gws { of = gw, meta.promotable = true }
            """);
        Task<string> Devices() => cluster.Hosts[0].Run("ip -o address show to 10.66.0.100 | cut -d ' ' -f 2 | xargs");
        await Eventually.EqualAsync("lo e0\n", Devices, () => cluster.Lan.Logs);
        await cluster.Ha("stop gws --wait 2m");
        Assert.Equal("lo\n", await Devices());
        Assert.DoesNotContain("failed", await cluster.Ha("status"), StringComparison.Ordinal);
    }

    private static async Task<HashSet<string>> Load(TestLan lan, CancellationToken end)
    {
        var answers = new HashSet<string>();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        while (!end.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            answers.UnionWith(await lan.Sample(1, s_web, "direct"));
        }

        return answers;
    }

    private sealed class Cluster : IDisposable
    {
        private readonly Dictionary<int, Process> _daemons = [];

        public TestLan Lan { get; } = new();

        public List<TestHost> Hosts { get; } = [];

        private string Root => Lan.Folder.Path;

        public async Task Create(int nodes, string config = Config)
        {
            await Lan.Create();
            Lan.Folder.Ocf("site", Agent);
            foreach (var number in Enumerable.Range(1, nodes))
            {
                var node = $"{Root}/n{number}";
                Hosts.Add(await Lan.Server($"n{number}", 20 + number));
                Lan.Folder.Write($"n{number}/node.conf", $"""
                    state-folder = "{node}/state", socket = "{node}/api.sock", history-events = 0, tool-folder = "{node}/tools"
                    nodes-file = "{node}/nodes.conf", key-file = "{node}/cluster.key", ocf-root = "{Root}"
                    """);
            }

            var members = string.Join(' ', Enumerable.Range(1, nodes).Select(number => $"n{number}=10.66.0.{20 + number}"));
            var made = JsonNode.Parse(await Hosts[0].Run(Command("n1", $"cluster make {members} --json")))!;
            await File.AppendAllTextAsync($"{Root}/n1/nodes.conf", "lost-after = 1m\n");
            await Start(0);
            foreach (var (index, invited) in made["invited"]!.AsArray().Index())
            {
                await Hosts[index + 1].Run($"for try in $(seq 60); do {Command($"n{index + 2}", $"cluster join {invited!["token"]}")} && exit; sleep 1; done; false");
                await Start(index + 1);
            }

            await Eventually.TrueAsync(
                async () => (int?)JsonNode.Parse(await Ha("status --json"))!["nodesOnline"] == nodes
                    && !(await File.ReadAllTextAsync($"{Root}/n1/nodes.conf")).Contains("votes", StringComparison.Ordinal),
                details: () => Lan.Logs);
            await Apply(config);
        }

        public Task<string> Apply(string config) =>
            Ha($"apply {Lan.Folder.Write("cluster.conf", config)} --no-agents --wait 2m");

        public async Task RestartDaemon(int index)
        {
            _daemons[index].Kill();
            await _daemons[index].WaitForExitAsync();
            await Start(index);
            await Eventually.TrueAsync(async () => (long)JsonNode.Parse(await Ha("status --json"))!["epoch"]! > 0);
        }

        public async Task<string> Ha(string line)
        {
            var (code, output, error) = await CommandLine.Run(null, [.. line.Split(' '), "--socket", $"{Root}/n1/api.sock"]);
            Assert.True(code == 0, $"ha {line}: {output}{error}\n{Lan.Logs}");
            return output + error;
        }

        /// <summary>Waits until a node is the director, and its servers have the given states.</summary>
        public Task Shows(string expected, string director = "n1") => Eventually.EqualAsync(
            $"{director} true {expected}",
            async () => JsonNode.Parse(await Ha("status --json")) is var status && status?["balancers"]?[0] is { } web
                ? $"{web["node"]} {web["active"]} {TestLan.StatesIn(status, "web")}" : "",
            () => Lan.Logs);

        public void Dispose()
        {
            foreach (var host in Hosts)
            {
                host.Run(KillSite).GetAwaiter().GetResult();
            }

            Lan.Dispose();
        }

        private string Command(string node, string line) =>
            $"{Path.Combine(AppContext.BaseDirectory, "ha")} {line} --config {Root}/{node}/node.conf --socket {Root}/{node}/api.sock";

        private Task Start(int index)
        {
            var node = $"{Root}/n{index + 1}";
            _daemons[index] = Hosts[index].Start("run", "--config", $"{node}/node.conf");
            return Eventually.TrueAsync(
                async () => (await CommandLine.Run(null, "status", "--socket", $"{node}/api.sock")).Code == 0, details: () => Lan.Logs);
        }
    }
}
