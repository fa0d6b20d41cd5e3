using System.Net;
using System.Text.Json.Nodes;
using Ha.Balancing;
using static Ha.Tests.Vrrp.Balancing.TestLan;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>A balancer's clients need a restriction of its own, because they bypass the input chain.</summary>
public sealed class ClientRestrictionTests : IDisposable
{
    private const string Usual = "ct state established,related accept; iif lo accept; ip saddr 10.9.0.0/16 tcp dport 22 accept; ";

    private readonly Lazy<TestLan> _lan = new();

    private TestLan Lan => _lan.Value;

    public void Dispose()
    {
        if (_lan.IsValueCreated)
        {
            Lan.Dispose();
        }
    }

    [Theory, Requires(Need.Nftables)]
    [InlineData("accept", "", "None")]
    [InlineData("drop", "", "None")]
    [InlineData("drop", "tcp dport { 80, 443 } accept; ip saddr 10.0.0.0/8 accept", "None")]
    [InlineData("drop", "ip saddr 10.0.0.0/8 udp dport 80 accept; ip6 saddr fd00::/8 tcp dport 80 accept", "None")]
    [InlineData("accept", "ip saddr 203.0.113.0/24 tcp dport 80 drop", "None")]
    [InlineData("accept", "ip saddr != 10.0.0.0/8 ip daddr 192.0.2.7 drop", "None")]
    [InlineData("drop", "ip saddr 10.0.0.0/8 accept; tcp dport 80 limit rate over 9/second drop; tcp dport 80 accept", "None")]
    [InlineData("drop", "ip saddr 10.0.0.0/8 accept", "OfHost")]
    [InlineData("drop", "iifname docker0 accept; ip saddr @inside tcp dport 70-90 ct state new counter accept", "OfService")]
    [InlineData("accept", "ip saddr != 10.0.0.0/8 ip daddr 10.66.0.0/24 reject", "OfService")]
    [InlineData("accept", "ip saddr 10.0.0.0/8 goto web; reject", "OfService")]
    [InlineData("accept", "iifname eth0 tcp dport 80 jump only", "OfService")]
    [InlineData("drop", "ip saddr 10.0.0.0/8 jump web; }; chain raw { type filter hook prerouting priority raw; ip saddr != @inside tcp dport 80 drop", "None")]
    public async Task An_input_chain_that_admits_only_some_clients_is_found(
        string policy, string rules, string expected)
    {
        using var host = new TestHost("firewall");
        var json = await host.Run($$"""
            nft 'table inet site {
              set inside { type ipv4_addr; flags interval; elements = { 10.0.0.0/8 }; }
              chain web { tcp dport 80 accept; }
              chain only { ip saddr @inside accept; drop; }
              chain input { type filter hook input priority 0; policy {{policy}}; {{Usual}}{{rules}}
              }
            }'
            nft --json --terse list ruleset
            """);
        var firewall = new InputFirewall(JsonNode.Parse(json)!["nftables"]!.AsArray());
        var balancer = new Balancer { Id = "web", Listen = new IPEndPoint(AddressOf(Vip), 80) };
        Restriction[] kinds = [Restriction.OfService, Restriction.OfHost];
        Assert.Equal(expected, $"{kinds.FirstOrDefault(kind => firewall.Problem(balancer, kind) is not null)}");
        Assert.Null(firewall.Problem(balancer with { Clients = [IPNetwork.Parse("0.0.0.0/0")] }, Restriction.OfHost));
    }

    [Theory, Requires(Need.Nftables)]
    [InlineData("direct", false)]
    [InlineData("full-nat", true)]
    public async Task A_restricted_balancer_starts_only_with_its_clients_and_drops_the_others(
        string forward, bool isIpv6)
    {
        await Lan.Create();
        var (director, server) = (await Lan.Director("d", 2, hasStaticAddress: true), await Lan.Server("a", 21));
        var (listen, admitted) = (new IPEndPoint(AddressOf(Vip, isIpv6), 80), AddressOf(1, isIpv6, NetworkOf(forward)));
        Lan.Serve(server, forward == "direct" ? listen : new IPEndPoint(AddressOf(21, isIpv6), 80), isUdp: true);
        await director.Run($$"""
            nft 'table inet site { chain input { type filter hook input priority 0; udp dport 80 {{(isIpv6 ? "ip6" : "ip")}} saddr != {{admitted}} drop; }; }'
            nft 'table inet seen { chain out { type filter hook postrouting priority 0; udp dport 80 counter; }; }'
            """);
        var config = $$"""
            balancers.web { listen = "{{listen}}/udp", forward = {{forward}}, servers.a.address = "{{AddressOf(21, isIpv6)}}" }

            """;
        await Lan.StartService(director, config).WaitForExitAsync().WaitAsync(Eventually.Limit);
        await director.Logged("HA2266");

        Lan.StartService(director, config + $"balancers.web.clients = [\"{admitted}\"]");
        await Lan.Shows(director, "web", "a=in");
        using var stranger = await Lan.Open(listen, forward, isUdp: true, client: 2);
        await stranger.Send();
        Assert.Equal(["a"], await Lan.Sample(1, listen, forward, isUdp: true));
        Assert.Contains("packets 1 ", await director.Run("nft list table inet seen"), StringComparison.Ordinal);
    }
}
