using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Tests.Database;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Readiness;

/// <summary>What the routing daemon's answers mean for a monitor, and for the node's readiness.</summary>
public sealed class RouteReadinessTests : IRoutingDaemon
{
    private BgpState _state = BgpState.None;
    private Advertisement _advertisement;

    public bool IsInstalled => true;

    Task<BgpState> IRoutingDaemon.State(CancellationToken cancel) => Task.FromResult(_state);

    Task<Advertisement> IRoutingDaemon.AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel) =>
        Task.FromResult(_advertisement);

    [Theory]
    [InlineData("up", "Sent", "0 ready, then ready, then ready")]
    [InlineData("up", "Aggregated", "0 ready, then ready, then ready")]
    [InlineData("up", "Queued", "190 ready, then ready, then ready")]
    [InlineData("up", "None", "190 leave, then not-ready, then ready")]
    [InlineData("up", "Unknown", "0 unknown, then ready, then ready")]
    [InlineData("down", "None", "190 leave, then not-ready, then not-ready")]
    [InlineData("busy", "None", "0 unknown, then unknown, then unknown")]
    public async Task After_a_monitor_a_stop_and_a_cleanup(string session, string advertisement, string expected)
    {
        _advertisement = Enum.Parse<Advertisement>(advertisement);
        _state = session == "busy" ? BgpState.Unknown
            : new("FRR",
                [new BgpSession("10.1.0.1", session == "up" ? [AddressFamily.InterNetwork] : [], false, false)]);
        var file = ClusterFileReader.ReadText("""resources.vip { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp } }""");
        var (cluster, cib) = (new MemoryCluster("n1"), Cib.Empty with { Configuration = file.Configuration! });
        var vip = VipParameters.RoutedOf(cib.Configuration).Single().Parameters;
        using var routed = new RoutedAddresses(cluster.Of("n1"), () => cib, new FakeTimeProvider(), this);
        string State() =>
            routed.Observe("vip", vip, _ => { }).Readiness is var one && one.MustLeave ? "leave" : one.State;
        routed.WatchSessions();
        await Eventually.TrueAsync(
            () => Task.FromResult(cluster.Attribute("n1", RoutedAddressRules.OutageAttribute) is not null));
        var request = new AgentRequest
        {
            Agent = VipAgent.Metadata.Agent, ResourceId = "vip", Action = "monitor", Timeout = default, Node = "n1",
        };
        var running = $"{(await routed.Verify(request, vip, default)).Code} {State()}";
        await routed.Verify(request with { Action = "stop" }, vip, default);
        var stopped = State();
        await routed.PrepareProbe(request, default);
        Assert.Equal(expected, $"{running}, then {stopped}, then {State()}");
    }

    [Theory]
    [InlineData("{}", true), InlineData("""{"r":{"bgpState":"Idle"}}""", true)]
    [InlineData("% Unknown command", false), InlineData("""{"default":{"r":{"state":"Idle"}}}""", false)]
    public void A_reply_in_another_form_does_not_mean_that_there_is_no_session(string reply, bool isKnown) =>
        Assert.Equal(isKnown, FrrReplies.IsKnown(reply));
}
