using Ha.Simulation.Tests.Services;

namespace Ha.Simulation.Tests;

/// <summary>What follows when only another node's check of a service fails. The service starts on the last
/// node.</summary>
public sealed class FailedCheckTests : IDisposable
{
    private const string Recipe = ServiceScene.Application + "rsc-defaults.resource-stickiness = 100\n";

    private ServiceScene _scene = null!;

    private SimulatedService Service => _scene.Service;

    private string Problems => string.Join(' ', _scene.Status.Conditions!.Select(one => one.Key));

    public void Dispose()
    {
        _scene.Dispose();
        Assert.Equal("", _scene.Cluster.World.Violation);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_standby_with_a_bad_port_is_reported_and_never_gets_the_service(bool hasClients)
    {
        Start(3, hasClients).Break(ServiceFault.SmallMtu, "n1");
        _scene.Wait(30);
        Assert.Equal("remote-check-failing/app/n1 node-not-ready/vip/n1", Problems);
        Assert.Equal(["n2"], _scene.Status.Resources[0].CanFailOverTo);
        _scene.Cluster.Leave("n2", keepsResources: false, TimeSpan.FromHours(1));
        NeverDown(120);
        Assert.Equal(0, _scene.Moves);
        Service.Faults.Clear();
        _scene.Wait(10);
        Assert.Equal("node-down/n2", Problems);
    }

    [Fact]
    public void A_service_stays_if_its_clients_get_what_the_only_checker_does_not()
    {
        Start(2, hasClients: true).Break(ServiceFault.SmallMtu, "n1");
        NeverDown(120);
        Assert.Equal((0, "remote-check-failing/app/n1"), (_scene.Moves, Problems));
    }

    [Fact]
    public void A_move_onto_the_faulty_checker_is_taken_back()
    {
        Start(2, hasClients: false).Break(ServiceFault.SmallMtu, "n1");
        _scene.Wait(600);
        Assert.Equal((2, "n2", true), (_scene.Moves, Service.Holder, Service.ServesClients));
        Service.HasClients = true;
        _scene.Wait(15);
        Assert.Equal("DEGRADED", _scene.Status.State);
    }

    [Theory]
    [InlineData(ServiceFault.SmallMtu, true)]
    [InlineData(ServiceFault.Firewall, true), InlineData(ServiceFault.Firewall, false)]
    public void A_service_leaves_a_node_that_fails_its_clients(ServiceFault fault, bool hasClients)
    {
        Start(2, hasClients).Break(fault, "n2");
        _scene.Expect("L20: the service does not move", 30, () => Service.ServesClients);
        _scene.Wait(300);
        Assert.Equal((1, "n1"), (_scene.Moves, Service.Holder));
    }

    [Theory]
    [InlineData("route", "n2", true, 1), InlineData("route", "n1 n2", true, 0), InlineData("route", "n1", true, 0)]
    [InlineData("pings", "n2", false, 1), InlineData("pings", "n2", true, 0), InlineData("pings", "n1 n2", false, 0)]
    public void A_service_leaves_a_node_that_alone_has_lost_its_gateway_unless_clients_are_served(
        string lost, string hosts, bool hasClients, int moves)
    {
        Start(2, hasClients);
        _scene.Wait(20);
        foreach (var host in hosts.Split(' ').Select(name => _scene.Cluster[name]))
        {
            (host.HasDefaultRoute, host.ReachesGateway) = (lost != "route", lost != "pings");
        }

        _scene.Wait(45);
        Assert.Equal(
            (moves, (lost, hosts) == ("pings", "n1 n2") ? "HEALTHY" : "DEGRADED"), (_scene.Moves, _scene.Status.State));
        _scene.Cluster.Hosts.ToList().ForEach(host => (host.HasDefaultRoute, host.ReachesGateway) = (true, true));
        _scene.Wait(45);
        Assert.Equal("", Problems);
    }

    [Theory, InlineData(true, "n2"), InlineData(false, "n1")]
    public void A_primary_without_a_check_also_leaves_a_node_that_has_lost_its_gateway(bool hasClients, string holder)
    {
        _scene = new(1, 2, """
            resources.app.agent = "ocf:lab:database"
            clones.apps { of = app, meta.promotable = true }
            constraints.colocation.primary { rsc = vip, with-rsc = apps, with-rsc-role = Promoted, score = INFINITY }
            constraints.location.first { rsc = apps, role = Promoted, node = n2, score = 1000 }
            constraints.location.second { rsc = apps, role = Promoted, node = n1, score = 500 }
            """);
        Service.HasClients = hasClients;
        _scene.Wait(30);
        _scene.Cluster["n2"].ReachesGateway = false;
        _scene.Wait(60);
        Assert.Equal((holder, true), (Service.Holder, _scene.Cluster[holder].Truth.Promoted.Contains("app")));
    }

    [Fact]
    public void A_service_goes_on_to_a_node_that_it_has_not_tried()
    {
        Start(3, hasClients: true).Break(ServiceFault.Firewall, "n3", "n1");
        _scene.Wait(300);
        Assert.Equal(("n2", true), (Service.Holder, Service.ServesClients));
    }

    [Theory, InlineData(true, "n2"), InlineData(true, "n1 n2"), InlineData(false, "n1 n2")]
    public void A_firewall_that_admits_only_clients_is_a_warning(bool hasClients, string hosts)
    {
        Start(2, hasClients).Break(ServiceFault.AdmitsOnlyClients, hosts.Split(' '));
        NeverDown(120);
        Assert.Equal((0, "remote-check-failing/app/n1"), (_scene.Moves, Problems));
        Service.Faults.Clear();
        _scene.Wait(10);
        Assert.Equal("", Problems);
    }

    [Fact]
    public void An_outage_outlasts_its_last_checker_and_ends_when_a_client_is_served()
    {
        Start(2, hasClients: true).Break(ServiceFault.Firewall, "n1", "n2");
        _scene.Wait(120);
        _scene.Cluster.Leave(Service.Holder == "n1" ? "n2" : "n1", keepsResources: false, TimeSpan.FromHours(1));
        _scene.Wait(60);
        Assert.Equal("DOWN", _scene.Status.State);
        Service.Faults.Clear();
        _scene.Wait(15);
        Assert.Equal("DEGRADED", _scene.Status.State);
    }

    [Fact]
    public void Clients_that_begin_to_fail_end_the_doubt()
    {
        Start(2, hasClients: true).Break(ServiceFault.AdmitsOnlyClients, "n2");
        NeverDown(30);
        _scene.Break(ServiceFault.Firewall, "n2");
        _scene.Expect("L20: the service does not move", 40, () => Service.ServesClients);
    }

    [Fact]
    public void Another_machine_with_the_address_is_named_and_causes_no_move()
    {
        Start(2, hasClients: true).Service.HasDuplicateAddress = true;
        _scene.Wait(120);
        Assert.Equal((0, "DOWN"), (_scene.Moves, _scene.Status.State));
        Assert.Contains(ServiceNetwork.OtherMac, _scene.Status.Attention[0].Text, StringComparison.Ordinal);
        Service.HasDuplicateAddress = false;
        _scene.Wait(20);
        Assert.Equal((0, ""), (_scene.Moves, Problems));
    }

    [Fact]
    public void Another_machine_with_the_address_is_named_although_the_check_passes()
    {
        Start(2, hasClients: true).Service.HasUnusedDuplicate = true;
        _scene.Wait(30);
        Assert.Equal((0, "address-conflict/vip"), (_scene.Moves, Problems));
        Service.HasUnusedDuplicate = false;
        _scene.Wait(30);
        Assert.Equal((0, ""), (_scene.Moves, Problems));
    }

    private void NeverDown(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _scene.Wait(1);
            Assert.True(_scene.Status.State != "DOWN" && Service.ServesClients, Problems);
        }
    }

    private ServiceScene Start(int nodes, bool hasClients)
    {
        _scene = new(1, nodes, $"{Recipe}constraints.location.home {{ rsc = vip, node = n{nodes}, score = 10 }}");
        _scene.Apply(Recipe);
        Service.HasClients = hasClients;
        _scene.Wait(12);
        return _scene;
    }
}
