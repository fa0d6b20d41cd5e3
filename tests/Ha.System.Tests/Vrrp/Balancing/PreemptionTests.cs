using System.Net;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Two directors without a cluster, of which the preferred one cannot reach the server.</summary>
public sealed class PreemptionTests
{
    private const string TookOver = "'front' changed from backup to active";

    [Fact, Trait("Tier", "full/balancers"), Requires(Need.Nftables)]
    public async Task A_returning_director_preempts_only_once_it_has_a_server_whatever_the_check_interval()
    {
        using var lan = new TestLan();
        await lan.Create();
        var (first, second) = (await lan.Director("p", 2), await lan.Director("q", 3));
        lan.Serve(await lan.Server("a", 21), new IPEndPoint(IPAddress.Any, 80));
        const string Config = """
            _router { interface = e0, advertise-interval = 500ms, members { p.priority = 200, q.priority = 100 } }
            vrrp.routers.front = ${_router} { vrid = 7, addresses = ["10.66.0.100/24"] }
            vrrp.routers.later = ${_router} { vrid = 8, addresses = ["10.66.0.101/24"], preempt-delay = 2s }
            balancers.web { listen = "10.66.0.100:80", servers.a.address = 10.66.0.21, check.interval = 1h }
            """;
        lan.StartService(second, Config);
        await second.Logged(TookOver);
        await first.Run("ip route add unreachable 10.66.0.21");
        var service = lan.StartService(first, Config);
        await first.Logged("'later' changed from backup to active");
        Assert.DoesNotContain(TookOver, first.Log, StringComparison.Ordinal);
        Assert.Equal(["a"], await lan.Sample(1, new IPEndPoint(TestLan.AddressOf(TestLan.Vip), 80), "full-nat"));
        await first.Run("ip route del unreachable 10.66.0.21");
        await first.Logged(TookOver);

        lan.Write(first, Config + "\nbalancers.web.check.command = [/nowhere/check]");
        await first.Run($"kill -HUP {service.Id}");
        await first.Logged("was not reloaded");
        await lan.Shows(first, "web", "a=in");
    }
}
