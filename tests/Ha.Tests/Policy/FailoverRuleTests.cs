using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy.Live;

namespace Ha.Tests.Policy;

/// <summary>Whether the failure of an address on n1 would lead to a complete failover.</summary>
public sealed class FailoverRuleTests
{
    private const string Group = "groups.g.members = [vip, web]\n";
    private const string Ban = "constraints.location.ban { rsc = web, node = n2, score = -INFINITY }\n";
    private const string Primary = """
        clones.db { of = web, meta.promotable = true }
        constraints.colocation.c { rsc = vip, with-rsc = db, with-rsc-role = Promoted, score = INFINITY }
        """;

    private const string Balancer = """
        resources.lb.agent = "ha:balancer"
        clones.lbs.of = lb
        constraints.order.o { first = lbs, then = vip, kind = Optional }

        """;

    [Theory]
    [InlineData(Balancer, "pass 0", "^$")]
    [InlineData(Balancer + Ban + "constraints.location.ban.rsc = lbs", "pass 0", "^the balancer lb")]
    [InlineData(Balancer + Ban + Group + "constraints { location.ban.rsc = lbs, order.o.then = web }", "pass 0", "^the balancer lb")]
    [InlineData(Group, "pass 0", "^$")]
    [InlineData(Ban, "pass 0", "^$")]
    [InlineData("groups.g.members = [web, vip]\nrsc-defaults.resource-stickiness = INFINITY", "pass 0", "^$")]
    [InlineData(Group + Ban, "pass 0", "^web could not move")]
    [InlineData(Group + Ban, "meta web critical false", "^$")]
    [InlineData(Group + Ban, "meta web target-role Stopped", "^$")]
    [InlineData(Ban + "constraints.colocation.c { rsc = web, with-rsc = vip, score = INFINITY }", "pass 0", "^web could not move")]
    [InlineData(Ban + "constraints.colocation.c { rsc = vip, with-rsc = web, score = INFINITY }", "pass 0", "exclude the other")]
    [InlineData(Group, "transient n2 fail-count-web#start_0 INFINITY", "^web could not move")]
    [InlineData(Group, "transient n2 #vip-unexported-vip true", "exclude the other")]
    [InlineData(Primary, "prefer web on n2 5", "^$")]
    [InlineData(Primary, "pass 0", "exclude the other")]
    public void An_obstacle_is_named(string more, string command, string expected)
    {
        var file = """
            cluster { name = t, properties.fencing-enabled = false }
            nodes { n1.id = 1, n2.id = 2 }
            resources.vip { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp }, meta.failure-timeout = 1m }
            resources.web.agent = "ocf:lab:web"
            constraints.location.first { rsc = vip, node = n1, score = 10 }

            """ + more;
        var world = new PolicyWorld(0);
        world.Apply(new CibChange.SetConfiguration(ClusterFileReader.ReadText(file).Configuration!, file, null, ""));
        Array.ForEach(
            ["join n1 n2", "transient n1 vip-bgp ipv4", "transient n2 vip-bgp ipv4", "prefer web on n1 10", "settle", command],
            line => world.Do(line, ""));
        Assert.Contains("vip on n1", world.Do("state", ""), StringComparison.Ordinal);
        Assert.Matches(expected, FailoverRules.Obstacle(world.Cib, "vip", "n1", world.Now) ?? "");
    }
}
