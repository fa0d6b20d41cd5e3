using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Tests.Database;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Resources;

/// <summary>What a node remembers about a start that was not advertised.</summary>
public sealed class SessionWatchTests : IRoutingDaemon
{
    private const string File = """
        cluster.name = t
        resources.vip { agent = "ha:vip", params { ip = 192.0.2.1, announce = bgp } }
        """;

    private AddressFamily[] _families = [];

    public bool IsInstalled => true;

    Task<BgpState> IRoutingDaemon.State(CancellationToken cancel) =>
        Task.FromResult(new BgpState("FRR", [new BgpSession("10.1.0.1", _families, false, false)]));

    Task<Advertisement> IRoutingDaemon.AdvertisementOf(BgpState state, IPAddress address, CancellationToken cancel) =>
        Task.FromResult(Advertisement.None);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_is_a_failed_export_if_there_is_a_session_of_any_age(bool hasSession)
    {
        _families = hasSession ? [AddressFamily.InterNetwork] : [];
        var cluster = new MemoryCluster("n1");
        var cib = Cib.Empty with { Configuration = ClusterFileReader.ReadText(File).Configuration! };
        using var watch = new SessionWatch(cluster.Of("n1"), () => cib, new FakeTimeProvider(), this);
        watch.Start();
        await Eventually.TrueAsync(
            () => Task.FromResult(cluster.Attribute("n1", RoutedAddressRules.OutageAttribute) is not null));
        watch.RecordStart("vip", AddressFamily.InterNetwork, isAdvertised: false);
        Assert.Equal(hasSession, watch.WasUnexported("vip"));
    }
}
