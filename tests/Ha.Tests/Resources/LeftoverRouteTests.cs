using System.Net;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Tests.Database;
using Ha.Tests.Policy;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Resources;

/// <summary>A routing daemon that does not withdraw a stopped address.</summary>
public sealed class LeftoverRouteTests : IRoutingDaemon
{
    private const string File = """
        cluster { name = t, properties.fencing-enabled = false }
        nodes.n1.id = 1
        resources.vip { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp } }
        """;

    private static readonly BgpState s_state = new("FRR", []);

    private bool _isAdvertised = true;

    public bool IsInstalled => true;

    Task<BgpState> IRoutingDaemon.State(CancellationToken cancel) => Task.FromResult(s_state);

    Task<Advertisement> IRoutingDaemon.AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel) =>
        Task.FromResult(_isAdvertised ? Advertisement.Sent : Advertisement.None);

    [Fact]
    public async Task A_route_is_reported_from_the_second_query_after_its_stop_until_it_is_withdrawn()
    {
        var (world, time) = (new PolicyWorld(0), new FakeTimeProvider());
        var leftovers = new LeftoverRoutes(new MemoryCluster("n1").Of("n1"), this, time);
        Task<Dictionary<string, string>> After(int seconds)
        {
            world.Do("settle", "");
            time.Advance(TimeSpan.FromSeconds(seconds));
            return leftovers.Find(world.Cib, s_state, CancellationToken.None);
        }

        world.Apply(new CibChange.SetConfiguration(ClusterFileReader.ReadText(File).Configuration!, File, null, ""));
        world.Do("join n1", "");
        Assert.Empty(await After(3));
        Assert.Empty(await After(3));
        world.Do("attribute n1 standby on", "");
        Assert.Empty(await After(3));
        Assert.Empty(await After(1));
        Assert.StartsWith("FRR advertises 192.0.2.1 although", (await After(2))["vip"], StringComparison.Ordinal);
        _isAdvertised = false;
        Assert.Empty(await After(3));
    }
}
