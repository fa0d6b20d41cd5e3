using Ha.Daemon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Tests.Policy;

/// <summary>One change of the configuration passes an address to a resource with another agent.</summary>
public sealed class AddressHandoverTests
{
    private const string File = """
        cluster { name = t }
        nodes { n1.id = 1, n2.id = 2, n3.id = 3 }
        fencing { power { agent = fence_lab, targets = [n1, n2, n3] } }

        """;

    private const string Router = """
        resources.gw { agent = "ha:virtual-router", params { vrid = 9, interface = eth0, addresses = "10.0.0.99/24, 10.0.0.100/24" } }
        clones.routers { of = gw, meta.promotable = true }

        """;

    private const string Vip = "resources.vip { agent = \"ha:vip\", params.ip = 10.0.0.100 }\n";
    private const string SmallerRouter = Router + "resources.gw.params.addresses = \"10.0.0.99/24\"\n";

    private readonly PolicyWorld _world = new(0);

    [Theory]
    [InlineData(Router, Vip, "gw", "vip")]
    [InlineData(Router, Vip, "gw", "vip", 1)]
    [InlineData(Router, Vip + "resources.vip.agent = \"ocf:heartbeat:IPaddr2\"", "gw", "vip")]
    [InlineData(Router, SmallerRouter + Vip, "gw", "vip")]
    [InlineData(Router + Vip + "resources.vip.params.ip = 10.0.0.98", Vip, "gw", "vip")]
    [InlineData(Vip, Router, "vip", "gw")]
    [InlineData(SmallerRouter + Vip, Router, "vip", "gw")]
    [InlineData("resources.old { agent = \"ocf:heartbeat:IPv6addr\", params.ipv6addr = \"2001:DB8:0::1\" }", Vip + "resources.vip.params.ip = \"2001:db8::1\"", "old", "vip")]
    public void The_new_holder_is_probed_and_started_after_the_old_one_has_stopped(
        string before, string after, string giver, string taker, int uptime = 60)
    {
        var actions = PlanOf(before, after, uptime);
        bool WaitsFor(GraphAction action, GraphAction other) =>
            action.Inputs.Any(input => input == other.Id || WaitsFor(actions[input], other));
        var pairs = (
            from stop in actions
            where stop.Task == "stop" && stop.ResourceId == giver
            from next in actions
            where next.ResourceId == taker
                && (next.Task == "start" || (next is { Task: "monitor", Interval.Ticks: 0 } && next.Node == stop.Node))
            select (Stop: stop, Next: next)).ToList();
        Assert.NotEmpty(pairs);
        Assert.All(pairs, pair => Assert.True(WaitsFor(pair.Next, pair.Stop), $"{pair.Next.Key} on {pair.Next.Node}"));
        Assert.Contains($"start {taker}", _world.Do("settle", ""), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("resources.gw { agent = \"ha:vip\", params.ip = 10.0.0.100 }")]
    public void A_removed_router_stops_without_a_demotion_that_would_start_an_election(string after) => Assert.Equal(
        ["stop", "stop", "stop"],
        PlanOf(Router, after).Where(one => one is { ResourceId: "gw", Kind: ActionKind.Operation, Task: "stop" or "demote" })
            .Select(one => one.Task));

    private ValueList<GraphAction> PlanOf(string before, string after, int uptime = 60)
    {
        Configure(before);
        _world.Do("join n1 n2 n3", "");
        _world.Apply(new CibChange.SetAttribute("n1", "master-gw", "100", IsPermanent: false, ""));
        _world.Do("settle", "");
        _world.Do($"pass {uptime}", "");
        Configure(after);
        return PolicyEngine.Plan(_world.Cib, _world.Now).Graph.Actions;
    }

    private void Configure(string text)
    {
        var file = ClusterFileReader.ReadText(File + text, agents: BuiltInAgents.Catalog.Validation);
        Assert.True(file.Configuration is not null, string.Join('\n', file.Diagnostics));
        _world.Apply(new CibChange.SetConfiguration(file.Configuration, File + text, null, ""));
    }
}
