using System.Net;
using System.Text.RegularExpressions;
using static Ha.Tests.Vrrp.Balancing.TestLan;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>How long a director remembers a directly routed connection.</summary>
public sealed class ClosedFlowTests
{
    [Fact, Requires(Need.Nftables)]
    public async Task A_closed_connection_is_forgotten_after_a_minute_and_an_open_one_is_not()
    {
        using var lan = new TestLan();
        await lan.Create();
        var (director, server) = (await lan.Director("d", 2, hasStaticAddress: true), await lan.Server("a", 21));
        lan.Serve(server, new IPEndPoint(IPAddress.Any, 80));
        lan.StartService(director, """
            balancers.web { listen = "10.66.0.100:80", forward = direct, servers.a.address = 10.66.0.21 }
            """);
        await lan.Shows(director, "web", "a=in");
        var web = new IPEndPoint(AddressOf(Vip), 80);
        var (open, closed) = (await lan.Open(web, "direct", client: 1), await lan.Open(web, "direct", client: 2));
        Assert.Equal(("a", "a"), (await open.Server(), await closed.Server()));
        async Task<int> LongLived() => Regex.Count(await director.Run("nft list ruleset"), @"expires 1\dm\d");
        Assert.Equal(2, await LongLived());

        closed.Dispose();
        await Eventually.TrueAsync(async () => await LongLived() == 1);
        Assert.Equal(("a", 1), (await open.Server(), await LongLived()));
    }
}
