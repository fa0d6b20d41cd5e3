using System.Net;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Simulation.Tests.Runs;

/// <summary>One host's view of a network that has a gateway, no clients and no ARP.</summary>
internal class SimulatedHostNetwork(SimulatedScheduler scheduler, SimulatedHost host) : IHostNetwork
{
    public const string Gateway = "10.0.0.254";

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(700);

    public static string AddressOf(SimulatedHost host) => $"10.0.0.{host.Number}";

    public Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps, bool isFresh)
    {
        var prefix = new IPNetwork(new IPAddress([10, 0, 0, 0]), 24);
        ClientSubnet subnet = new(prefix, AddressOf(host), host.HasDefaultRoute ? [Gateway] : [], host.HasDefaultRoute);
        return Task.FromResult(new ClientNetwork([AddressOf(host)], [subnet], [], []));
    }

    public async Task<bool> Answers(string address, bool isNeighbor)
    {
        var answers = address == Gateway && host.ReachesGateway;
        await scheduler.Delay(answers ? s_latency : s_timeout, CancellationToken.None);
        return answers;
    }

    public Task<bool> AnswersAfter(string address, TimeSpan pause) => Task.FromResult(false);

    public Task<bool> HasNextHop(string own) => Task.FromResult(false);

    public Task Announce(IPAddress address) => Task.CompletedTask;

    // The step of 37 spreads the losses over the burst.
    public async Task<ValueList<bool>> Burst(string address, int pings)
    {
        var answers = await Answers(address, isNeighbor: true);
        return [.. Enumerable.Range(0, pings).Select(index => answers && index * 37 % 100 >= host.LostPingPercent)];
    }

    public Task<LinkRound> Probe(PeerLink link, bool acknowledges) =>
        Task.FromResult(new LinkRound(false, false, false));

    public Task<ClientActivity> Glance(IPEndPoint service, ValueList<string> nodes, TimeSpan limit) =>
        Task.FromResult(new ClientActivity());

    public virtual Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes) =>
        Task.FromResult(new ClientActivity());

    public virtual Task<ValueList<string>> Claimants(IPAddress address, bool isUrgent) =>
        Task.FromResult<ValueList<string>>([]);

    public virtual Task<bool> IsFiltered(string address, int port) => Task.FromResult(!host.ReachesGateway);
}
