using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Network;
using Ha.Simulation.Tests.Runs;

namespace Ha.Simulation.Tests.Services;

/// <summary>One host's view of the clients of a <see cref="SimulatedService"/>.</summary>
internal sealed class ServiceNetwork(SimulatedCluster cluster, SimulatedService simulated, SimulatedHost host)
    : SimulatedHostNetwork(cluster.Scheduler, host)
{
    public const string OtherMac = "52:54:00:00:00:99";

    private readonly string _self = host.Name;

    public override async Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes)
    {
        await cluster.Scheduler.Delay(TimeSpan.FromSeconds(simulated.HasClients ? 2 : 4), CancellationToken.None);
        if (simulated.HasDuplicateAddress || simulated.HasUnusedDuplicate)
        {
            return new ClientActivity { OtherMac = OtherMac };
        }

        var hasClients = simulated.HasClients && !simulated.Has(_self, ServiceFault.NoSession, ServiceFault.NoExport);
        var connects = hasClients && !simulated.Has(_self, ServiceFault.Firewall);
        return new ClientActivity
        {
            IsServed = connects && simulated.AnswersOn(_self),
            IsServedInFull = connects && simulated.ServesClients,
            IsRefused = hasClients && !connects,
        };
    }

    public override Task<ValueList<string>> Claimants(IPAddress address, bool isUrgent) =>
        Task.FromResult<ValueList<string>>(
            simulated.HasDuplicateAddress || simulated.HasUnusedDuplicate ? [OtherMac] : []);

    public override Task<bool> IsFiltered(string address, int port) => Task.FromResult(simulated.Has(
        cluster.Hosts.First(other => AddressOf(other) == address).Name, ServiceFault.Firewall,
        ServiceFault.AdmitsOnlyClients));
}
