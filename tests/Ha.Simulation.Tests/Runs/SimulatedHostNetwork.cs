using System.Net;
using Ha.InformationBase.Model;
using Ha.Resources.Network;

namespace Ha.Simulation.Tests.Runs;

/// <summary>One host's view of a network that has a gateway and no clients.</summary>
internal class SimulatedHostNetwork(SimulatedScheduler scheduler, SimulatedHost host) : IHostNetwork
{
    public const string Gateway = "10.0.0.254";

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(700);

    public static string AddressOf(SimulatedHost host) => $"10.0.0.{host.Number}";

    public Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps) => Task.FromResult(new ClientNetwork(
        [AddressOf(host)], [new IPNetwork(new IPAddress([10, 0, 0, 0]), 24)],
        host.HasDefaultRoute ? [Gateway] : [], []));

    public async Task<bool> Answers(string address, bool isNeighbor)
    {
        var answers = address == Gateway && host.ReachesGateway;
        await scheduler.Delay(answers ? s_latency : s_timeout, CancellationToken.None);
        return answers;
    }

    public async Task<int> CountAnswers(string address, int pings) =>
        await Answers(address, isNeighbor: true) ? pings * (100 - host.LostPingPercent) / 100 : 0;

    public virtual Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes) =>
        Task.FromResult(new ClientActivity());

    public virtual Task<bool> IsClaimed(IPAddress address) => Task.FromResult(false);

    public virtual Task<bool> IsFiltered(string address, int port) => Task.FromResult(!host.ReachesGateway);
}
