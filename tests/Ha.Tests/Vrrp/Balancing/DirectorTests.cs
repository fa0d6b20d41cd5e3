using System.Net;
using System.Text;
using Ha.Api.Views;
using Ha.Balancing;
using Ha.Daemon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Tests.Policy;
using Ha.Vrrp.Balancers;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Whether a host can be a director, and where the real scheduler then places the address.</summary>
public sealed class DirectorTests
{
    private const string File = """
        cluster { name = t }
        nodes { n1.id = 1, n2.id = 2, n3.id = 3 }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }
        resources.vip { agent = "ha:vip", params.ip = 10.0.0.100 }
        resources.gateway { agent = "ha:vip", params.ip = 10.1.0.1 }
        resources.site.agent = "ocf:lab:site"
        constraints.location.there { rsc = vip, node = n1, score = 500 }
        balancers.web { listen = "10.0.0.100:80", servers.a.address = 10.1.0.21 }

        """;

    private const string Follows = "constraints.colocation.a { rsc = vip, with-rsc = ";

    private static readonly ServerStatus s_server =
        new(new Server("a", IPEndPoint.Parse("10.1.0.21:80"), 1, new() { Interval = TimeSpan.FromSeconds(5) }));

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData("", "no-servers changing ready", "n3")]
    [InlineData("", "changing ready ready", "n1")]
    [InlineData("", "no-servers changing changing", "n1")]
    [InlineData("", "no-servers no-servers no-servers", "n1")]
    [InlineData("constraints.location.there.score = INFINITY", "no-servers ready no-servers", "n2")]
    [InlineData("constraints.location.no { rsc = vip, node = n3, score = -INFINITY }", "no-servers no-servers ready", "n1")]
    [InlineData("groups.both.members = [gateway, vip]", "no-servers no-servers ready", "n3")]
    [InlineData("clones.sites.of = site\n" + Follows + "sites, score = INFINITY }", "no-servers no-servers ready", "n3")]
    [InlineData("groups.both.members = [site, vip]", "no-servers ready no-servers", "n2")]
    [InlineData(Follows + "gateway, score = INFINITY }\nconstraints.colocation.b { rsc = site, with-rsc = gateway, score = INFINITY }", "no-servers ready no-servers", "n2")]
    public void The_address_fails_over_with_its_whole_set_if_that_helps(string more, string states, string holder)
    {
        Start(File + more);
        Assert.Equal("n1", HoldersAfter("ready ready ready"));
        Assert.Equal(holder, HoldersAfter(states));
    }

    [Fact]
    public void The_address_fails_back_only_to_a_node_that_is_ready()
    {
        Start(File);
        Assert.Equal("n2", HoldersAfter("no-servers ready no-servers"));
        Assert.Equal("n2", HoldersAfter("no-servers no-servers no-servers"));
        Assert.Equal("n2", HoldersAfter("changing ready ready"));
        Assert.Equal("n1", HoldersAfter("ready ready ready"));
    }

    [Fact]
    public void Anycast_stops_on_a_node_without_servers_while_another_has_some_and_advertises()
    {
        Start(File.Replace("rsc = vip", "rsc = site", StringComparison.Ordinal) + "resources.vip.params.announce = bgp\nclones.all.of = vip");
        Assert.Equal("n1 n2 n3", HoldersAfter("no-servers no-servers changing"));
        Assert.Equal("n2 n3", HoldersAfter("no-servers changing ready"));
        Assert.Equal("n3", HoldersAfter("no-servers no-servers ready"));
        Assert.Empty(PreviewView.StoppedByDrain(_world.Cib, new CibChange.SetAttribute("n3", "standby", "on", true, ""), _world.Now));
        Assert.Equal("n1 n2 n3", HoldersAfter("ready ready ready"));
        Assert.Equal("n1 n2 n3", HoldersAfter("ready ready no-servers", "vip"));
        Assert.Equal("n1 n2 n3", HoldersAfter("no-servers no-servers ready"));
    }

    [Theory]
    [InlineData("no-servers")]
    [InlineData("changing")]
    public void A_balancer_that_is_ready_on_no_node_does_not_hold_the_address_of_another(string state)
    {
        Start(File + """balancers.dead { listen = "10.0.0.100:81", servers.a.address = 10.1.0.21 }""");
        Assert.Equal("n1", HoldersAfter($"{state} {state} {state}", "dead"));
        Assert.Equal("n2", HoldersAfter("no-servers ready changing"));
        Assert.Equal("n2", HoldersAfter("ready ready ready"));
    }

    [Theory]
    [InlineData(true, true, true, "remove it from lo")]
    [InlineData(true, true, false, "^$")]
    [InlineData(false, true, true, "^$")]
    [InlineData(false, false, true, "ip route add local 10.0.0.100")]
    [InlineData(false, false, false, "add 10.0.0.100 to this host's loopback")]
    public void A_server_of_direct_routing_needs_the_address_in_a_form_that_FRR_ignores(
        bool isOnLoopback, bool isLocal, bool isRouted, string problem)
    {
        var web = new Balancer { Id = "web", Listen = IPEndPoint.Parse("10.0.0.100:80"), Forward = Forwarding.Direct };
        var address = new DirectorAddress(IsActive: false, isOnLoopback, isLocal, HasFrr: true);
        Assert.Matches(problem, address.Problem(web, [s_server with { IsLocal = true }], isRouted));
    }

    [Theory]
    [InlineData(0, "web")]
    [InlineData(-50, null)]
    public void A_router_that_fails_over_by_preemption_is_held_back_only_for_a_minute(int weight, string? later)
    {
        var (section, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes($$"""
            vrrp.checks.proxy { command = [/bin/true], weight = {{weight}} }
            vrrp.routers.r { vrid = 7, interface = e0, addresses = ["10.0.0.100/24"], members.a.priority = 200, track.checks = [proxy] }
            balancers.web { listen = "10.0.0.100:80", servers.a.address = 10.1.0.21 }
            balancers.other { listen = "10.0.0.101:80", servers.a.address = 10.1.0.21 }
            """));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        var holds = new PreemptionHolds(VrrpConfigResolver.Of(section, "a", null).Plan!);
        Assert.Null(holds.Of(0, VirtualRouterRole.Fault, ["other"], TimeSpan.FromSeconds(100)));
        Assert.Equal("web", holds.Of(0, VirtualRouterRole.Backup, ["web"], TimeSpan.FromSeconds(160)));
        Assert.Equal(later, holds.Of(0, VirtualRouterRole.Backup, ["web"], TimeSpan.FromSeconds(161)));
    }

    private void Start(string text)
    {
        var file = ClusterFileReader.ReadText(text, agents: BuiltInAgents.Catalog.Validation);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        _world.Apply(new CibChange.SetConfiguration(file.Configuration, text, null, ""));
        _world.Do("join n1 n2 n3", "");
        _world.Do("settle", "");
    }

    private string HoldersAfter(string states, string balancer = "web")
    {
        foreach (var (at, state) in states.Split(' ').Index())
        {
            var entries = ResourceReadiness.Report.Of(_world.Cib.Status.Find($"n{at + 1}")) ?? default;
            var entry = state == "ready" ? ResourceReadiness.Ready
                : ResourceReadiness.NotReady(state) with { MustLeave = true, IsChanging = state == "changing" };
            _world.Apply(ResourceReadiness.Report.Store($"n{at + 1}", entries.SetItem(balancer, entry)));
        }

        _world.Do("settle", "");
        return string.Join(' ', _world.Cib.Status.Nodes
            .Where(node => ActivityChecks.Of(node.HistoryOf("vip")!) == Activity.Started).Select(node => node.Name).Order());
    }
}
