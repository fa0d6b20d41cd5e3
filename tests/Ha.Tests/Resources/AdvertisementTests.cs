using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip.Bgp;

namespace Ha.Tests.Resources;

/// <summary>When a routed address counts as advertised, and which nodes could take it over.</summary>
public sealed class AdvertisementTests
{
    private const string Own = """{"advertisedTo":{"r":{}},"paths":[{"sourced":true,"bestpath":{"overall":true}}]}""";
    private const string Suppressed = """{"paths":[{"sourced":true,"bestpath":{"overall":true}}]}""";
    private const string Aggregate = """{"advertisedTo":{"r":{}},"paths":[{"aggregated":true,"bestpath":{"overall":true}}]}""";

    [Theory]
    [InlineData("192.0.2.1/32", Own, "192.0.2.1/32", Own, "Sent")]
    [InlineData("192.0.2.1/32", Own, "192.0.2.2/32", Own, "Queued")]
    [InlineData("192.0.2.1/32", Suppressed, "192.0.2.0/24", Aggregate, "Aggregated")]
    [InlineData("2001:db8::1/128", Suppressed, "2001:db8::/48", Aggregate, "Aggregated")]
    [InlineData("192.0.2.1/32", Suppressed, "192.0.2.0/24", Own, "None")]
    [InlineData("192.0.2.1/32", Suppressed, "192.0.3.0/24", Aggregate, "None")]
    [InlineData("192.0.2.1/32", "{}", "192.0.2.0/24", Aggregate, "None")]
    public async Task FRR_advertises_the_route_itself_or_an_aggregate_of_it(
        string prefix, string route, string sent, string sentRoute, string expected)
    {
        var replies = new Dictionary<string, string>
        {
            [sent] = sentRoute,
            [prefix] = route,
            ["neighbors"] = $$"""{ "advertisedRoutes": { "{{sent}}": {} } }""",
        };
        var session = new BgpSession("r", [AddressFamily.InterNetwork, AddressFamily.InterNetworkV6], false, false);
        var found = await AdvertisementQueries.OfFrr(
            [session with { DelaysUpdates = true }], IPNetwork.Parse(prefix).BaseAddress,
            command => Task.FromResult(replies.GetValueOrDefault(command.Split(' ')[4])));
        Assert.Equal(expected, found.ToString());
    }

    [Theory]
    [InlineData("10.9.0.1", "^$", "^$")]
    [InlineData("fe80::1", "^$", "to eth1 are not acknowledged")]
    [InlineData("10.1.0.1 fe80::1", "to 10.1.0.1, eth1 are not acknowledged", "not acknowledged")]
    public void A_stalled_session_counts_as_lost(string stalled, string problem, string lost)
    {
        var state = new BgpState("FRR", FrrReplies.Sessions("""
            {"10.1.0.1":{"bgpState":"Established","addressFamilyInfo":{"ipv4Unicast":{"updateGroupId":1}}},
             "eth1":{"bgpState":"Established","hostForeign":"fe80::1","addressFamilyInfo":{"ipv4Unicast":{"updateGroupId":1}}}}
            """)).WithStalled([.. stalled.Split(' ').Select(IPAddress.Parse)]);
        Assert.Matches(problem, state.Problem(AddressFamily.InterNetwork));
        Assert.Matches(lost, state.LostSessions(AddressFamily.InterNetwork));
    }

    [Theory]
    [InlineData("1111", true)]
    [InlineData("12345", false)]
    [InlineData("11112", false)]
    public void A_connection_is_stalled_only_without_progress(string acknowledged, bool isStalled)
    {
        var last = acknowledged.Aggregate(
            RoutedAddressRules.Stalls([], []),
            (before, bytes) => RoutedAddressRules.Stalls(before.Rounds, [new BgpBacklog(IPAddress.Loopback, bytes)]));
        Assert.Equal(isStalled, last.Stalled.Contains(IPAddress.Loopback));
    }
}
