using System.Net;
using Ha.Balancing;
using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>The pure parts of a balancer: health, the distribution of slots, and the nftables script.</summary>
public sealed class RulesetTests
{
    [Theory]
    [InlineData("+", "In")]
    [InlineData("-", "Failing")]
    [InlineData("+-", "In")]
    [InlineData("+-+-", "In")]
    [InlineData("+--", "Failing")]
    [InlineData("+--+", "Failing")]
    [InlineData("+--++", "In")]
    [InlineData("+-?", "Failing")]
    [InlineData("+??", "Failing")]
    [InlineData("+????????", "Unreachable")]
    [InlineData("", "Checking")]
    public void Rise_and_fall_count_consecutive_results(string results, string expected)
    {
        var balancer = BalancerFileTests.Read("fallback = 192.0.2.30");
        var health = results.Aggregate((ServerHealth?)null, (before, result) => ServerRules.Update(
            balancer.Check!, before, result == '+' ? ProbeResult.Passed : new ProbeResult("no", result == '?')));
        var servers = ServerRules.Decide(balancer, [new(balancer.Servers[0])], _ => health, _ => ServerRoute.OnLink);
        Assert.Equal([expected, expected == "In" ? "Standby" : "In"], servers.Select(one => $"{one.State}"));
    }

    [Fact]
    public void Hash_buckets_follow_the_weights_and_only_those_of_a_leaving_server_change()
    {
        var servers = Servers(1, 2, 3, 4);
        var all = ServerSlots.Hashed(servers);
        Assert.All(servers, server => Assert.InRange(
            100.0 * all.Count(one => one == server) / all.Count, (server.Weight * 10) - 4, (server.Weight * 10) + 4));
        Assert.Equal(all, ServerSlots.Hashed([.. Enumerable.Reverse(servers)]));
        Assert.All(all.Zip(ServerSlots.Hashed(servers[1..])),
            pair => Assert.True(pair.First == servers[0] || pair.First == pair.Second));
    }

    // Directors of two releases must select the same servers, so these values must never change.
    [Fact]
    public void The_hash_table_and_the_table_name_are_formats()
    {
        Assert.Equal("628f65c3", TableName.Hash(string.Concat(ServerSlots.Hashed(Servers(1, 2, 3)).Select(one => one.Name))));
        Assert.Equal("ha_lb_web_4b5e57f6", TableName.Of("ha_lb_", "web"));
        Assert.Contains(
            "jhash ip saddr . tcp sport mod 1024 seed 0x68614c42 vmap", Script("forward = direct"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new[] { 100, 100 }, "ab")]
    [InlineData(new[] { 30, 20, 10 }, "abacba")]
    public void Round_robin_spreads_each_server_s_turns(int[] weights, string expected) =>
        Assert.Equal(expected, string.Concat(ServerSlots.Cycle(Servers(weights)).Select(one => one.Name)));

    [Fact]
    public void A_cycle_is_short_and_has_every_server()
    {
        var cycle = ServerSlots.Cycle(Servers(65535, 65534, 1));
        Assert.Equal(3, cycle.Distinct().Count());
        Assert.InRange(cycle.Count, 1000, 1100);
    }

    [Theory]
    [InlineData("source-hash = true")]
    [InlineData("forward = direct, persistence = 1s")]
    public void A_client_s_address_alone_can_select_the_server(string more) =>
        Assert.Contains("jhash ip saddr mod", Script(more), StringComparison.Ordinal);

    [Fact]
    public void No_name_or_check_text_reaches_the_script()
    {
        var script = Script("servers.\"x{y} #\".address = 192.0.2.29, check.http = \"/{y}\", persistence = 1s");
        Assert.Contains("192.0.2.29", script, StringComparison.Ordinal);
        Assert.DoesNotContain("{y}", script, StringComparison.Ordinal);
        Assert.Matches("^p_[A-Za-z0-9_]{41}$", TableName.Of("p_", "é} #" + new string('x', 200)));
        Assert.NotEqual(TableName.Of("p_", "a.b"), TableName.Of("p_", "a-b"));
    }

    [Theory]
    [InlineData("", 0, "In")]
    [InlineData("", 1, "Failing")]
    [InlineData("expect-replies = true", 0, "Failing")]
    [InlineData("expect-replies = false", 1, "In")]
    public void Missing_UDP_replies_are_a_fault_only_if_replies_are_expected(string more, int replies, string expected)
    {
        var balancer = BalancerFileTests.Read($"listen = \"192.0.2.100:514/udp\"\n{more}");
        List<ServerStatus> servers = [new(balancer.Servers[0])];
        var path = TrafficPath.ReplyOf(balancer.Servers[0]);
        var traffic = Enumerable.Range(0, 10).Aggregate(ClientTraffic.None, (before, second) => before.After(
            balancer, servers,
            new() { [path.Entered] = second, [path.Passed] = 0, [TrafficPath.AnyReplyCounter] = replies },
            TimeSpan.FromSeconds(second)));
        Assert.Equal(expected, $"{traffic.Report(balancer, servers, TimeSpan.FromSeconds(10)).Servers[0].State}");
    }

    private static List<Server> Servers(params int[] weights) =>
    [
        .. weights.Select((weight, index) =>
            new Server($"{(char)('a' + index)}", IPEndPoint.Parse($"192.0.2.{21 + index}:80"), weight, null)),
    ];

    private static string Script(string more)
    {
        var balancer = BalancerFileTests.Read($"servers.b.address = 192.0.2.22, {more}");
        return new Ruleset(new TableName(false, "t"), balancer, balancer.Servers.Select(one => new ServerStatus(one))).Script;
    }
}
