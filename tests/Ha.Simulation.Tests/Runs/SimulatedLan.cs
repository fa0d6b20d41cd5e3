using System.Net;
using Ha.Actors;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Simulation.Tests.Runs;

/// <summary>How the network of a pair is built. Each host is in a rack of its own, and the clients are behind the
/// racks' uplinks.</summary>
/// <param name="IsV6">True if the addresses are IPv6.</param>
/// <param name="HasClusterCable">True if the daemons talk through a cable of their own.</param>
/// <param name="HasRouterInRack">True if each rack has a router with the gateway's address.</param>
/// <param name="HasNeighbors">True if each rack has a server that answers pings.</param>
/// <param name="PingLimit">How many pings of a burst the gateway answers.</param>
/// <param name="Relays">True if the gateway forwards packets from one host to the other.</param>
/// <param name="HasProxyArp">True if the gateway claims every address.</param>
/// <param name="HasClients">True if clients send requests all the time.</param>
/// <param name="HasNextHop">True if a router beyond the gateway answers.</param>
internal sealed record LanLayout(
    bool IsV6 = false, bool HasClusterCable = false, bool HasRouterInRack = false, bool HasNeighbors = false,
    int PingLimit = int.MaxValue, bool Relays = true, bool HasProxyArp = false, bool HasClients = true,
    bool HasNextHop = true)
{
    public string Address(uint number) => IsV6 ? $"fd00::{number}" : $"10.0.0.{number}";
}

/// <summary>The faults of one host's place in the network.</summary>
internal sealed record LanPort
{
    public bool IsUnplugged { get; init; }

    public bool IsSilent { get; init; }

    public bool LacksUplink { get; init; }

    public bool LacksAddress { get; init; }

    public bool LacksRoute { get; init; }

    public bool DropsIp { get; init; }

    /// <summary>True if its frames reach the gateway, but not the other host.</summary>
    public bool MissesPeer { get; init; }

    public bool HasLink => !IsUnplugged && !IsSilent;
}

/// <summary>The network of a pair, from which both hosts' observations and the engine's partitions follow.</summary>
internal sealed class SimulatedLan(SimulatedCluster cluster, LanLayout layout)
{
    public const string Service = "vip";
    public const uint ServiceNumber = 100;

    private const uint GatewayNumber = 254, FirstNeighbor = 30;

    private readonly Dictionary<string, LanPort> _ports = [];
    private readonly Dictionary<string, (TimeSpan Until, bool Acknowledges)> _probing = [];
    private bool _isClusterCableCut, _isSplit;

    public bool IsGatewayDead { get; set; }

    /// <summary>The host that has last repeated its claim to the address in both racks.</summary>
    public string? LastAnnouncer { get; private set; }

    public LanLayout Layout { get; set; } = layout;

    public LanPort this[SimulatedHost host]
    {
        get => _ports.GetValueOrDefault(host.Name) ?? new LanPort();
        set
        {
            _ports[host.Name] = value;
            UpdateEngine();
        }
    }

    public void CutClusterCable(bool isCut = true)
    {
        _isClusterCableCut = isCut;
        UpdateEngine();
    }

    public NodePorts Connect(SimulatedHost host, NodePorts ports) =>
        ports with { Network = new HostView(this, cluster, host), HasCarrier = () => HasCarrier(host) };

    /// <summary>True if the clients would be served there. Those behind a dead gateway do not count.</summary>
    public bool CanServe(SimulatedHost host) =>
        IsAlive(host) && this[host] is { HasLink: true, LacksUplink: false, LacksRoute: false, DropsIp: false };

    private bool HasCarrier(SimulatedHost host) =>
        Layout.HasClusterCable ? !_isClusterCableCut : this[host] is { IsUnplugged: false, LacksAddress: false };

    private bool IsAlive(SimulatedHost host) => host.Truth.IsPowered && !cluster.Network.IsFrozen(host.Number);

    private bool Passes(SimulatedHost from, SimulatedHost to) => this[to] is { HasLink: true, LacksUplink: false }
        && this[from] is { HasLink: true, LacksUplink: false, MissesPeer: false };

    private bool HasRouter(SimulatedHost host) =>
        !IsGatewayDead && this[host].HasLink && (!this[host].LacksUplink || Layout.HasRouterInRack);

    private bool IsRelayed() =>
        Layout.Relays && cluster.Hosts.All(host => HasRouter(host) && !this[host].LacksUplink);

    private void UpdateEngine()
    {
        var (one, other) = (cluster.Hosts.First(), cluster.Hosts.Last());
        var isSplit = Layout.HasClusterCable ? _isClusterCableCut
            : !Passes(one, other) || !Passes(other, one)
                || _ports.Values.Any(port => port.DropsIp || port.LacksAddress);
        if (isSplit != _isSplit)
        {
            _isSplit = isSplit;
            (isSplit ? () => cluster.Network.Split([0, 1]) : (Action)cluster.Network.Heal)();
        }
    }

    private sealed class HostView(SimulatedLan lan, SimulatedCluster cluster, SimulatedHost host) : IHostNetwork
    {
        private static readonly TimeSpan s_third = TimeSpan.FromSeconds(1.0 / 3);

        private SimulatedHost Peer => cluster.Hosts.First(other => other != host);

        private string Gateway => lan.Layout.Address(GatewayNumber);

        private string Neighbor => lan.Layout.Address(FirstNeighbor + host.Number);

        private bool ReachesPeer => lan.IsAlive(Peer) && lan.Passes(host, Peer) && lan.Passes(Peer, host);

        public Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps, bool isFresh)
        {
            var (port, own) = (lan[host], lan.Layout.Address(host.Number));
            var prefix = new IPNetwork(IPAddress.Parse(lan.Layout.Address(0)), lan.Layout.IsV6 ? 64 : 24);
            var subnet = new ClientSubnet(prefix, own, port.LacksRoute ? [] : [Gateway], !port.LacksRoute);
            return Task.FromResult(port.IsUnplugged || port.LacksAddress ? new ClientNetwork([], [], [], [])
                : new ClientNetwork([own], [subnet], lan.Layout.HasNeighbors ? [Neighbor] : [], [host.Name]));
        }

        public async Task<bool> Answers(string address, bool isNeighbor)
        {
            var answers = lan[host] is { HasLink: true, DropsIp: false } && (address == Gateway
                ? lan.HasRouter(host) && lan.Layout.PingLimit > 0
                : address == Neighbor
                    || (!lan[host].LacksUplink && lan[Peer] is { LacksUplink: false, IsSilent: false }));
            await Delay(TimeSpan.FromMilliseconds(answers ? 1 : 700));
            return answers;
        }

        public async Task<bool> AnswersAfter(string address, TimeSpan pause)
        {
            await Delay(pause);
            var answers = ReachesPeer && lan._ports.Values.All(port => port is { DropsIp: false, LacksAddress: false });
            await Delay(TimeSpan.FromMilliseconds(answers ? 1 : 350));
            return answers;
        }

        public async Task<bool> HasNextHop(string own)
        {
            var answers = lan.Layout.HasNextHop && !lan.IsGatewayDead && lan.CanServe(host);
            await Delay(TimeSpan.FromMilliseconds(answers ? 5 : 700));
            return answers;
        }

        public async Task<ValueList<bool>> Burst(string address, int pings)
        {
            var answered = !await Answers(address, isNeighbor: true) ? 0
                : address == Gateway ? lan.Layout.PingLimit : pings;
            return [.. Enumerable.Range(0, pings).Select(index => index < answered)];
        }

        public async Task<LinkRound> Probe(PeerLink link, bool acknowledges)
        {
            var (hasRouter, isHeard, isTwoWay) = (lan.HasRouter(host), false, false);
            for (var tried = 0; tried < 3; tried++)
            {
                lan._probing[host.Name] = (cluster.Scheduler.Now + s_third, acknowledges || isHeard);
                var (until, isAcknowledged) = lan._probing.GetValueOrDefault(Peer.Name);
                var isSending = lan.IsAlive(Peer) && !lan[Peer].LacksAddress && cluster.Scheduler.Now <= until;
                isTwoWay |= (ReachesPeer && !lan[Peer].LacksAddress)
                    || (isSending && isAcknowledged && lan.IsRelayed());
                isHeard |= isTwoWay || (isSending && (lan.Passes(Peer, host) || lan.IsRelayed()));
                await Delay(s_third);
            }

            return lan[host].LacksAddress ? new(false, false, false) : new LinkRound(hasRouter, isHeard, isTwoWay);
        }

        public Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes) =>
            Glance(service, nodes, TimeSpan.FromSeconds(2));

        public async Task<ClientActivity> Glance(IPEndPoint service, ValueList<string> nodes, TimeSpan limit)
        {
            var arrives = lan.Layout.HasClients && lan[host] is { HasLink: true, LacksUplink: false };
            var isServed = arrives && !lan[host].DropsIp && host.Truth.Running.Contains(Service);
            await Delay(isServed ? limit / 4 : limit);
            return new ClientActivity { IsServed = isServed, IsRefused = arrives && !isServed };
        }

        public async Task<ValueList<string>> Claimants(IPAddress address, bool isUrgent)
        {
            var isHeld = $"{address}" == lan.Layout.Address(ServiceNumber)
                ? Peer.Truth.Running.Contains(Service) : !lan[Peer].LacksAddress;
            ValueList<string> claims = isHeld && ReachesPeer ? [Peer.Name] : [];
            await Delay(TimeSpan.FromSeconds(isUrgent ? 0.5 : 2));
            return isUrgent && lan.Layout.HasProxyArp && lan.HasRouter(host) ? claims.Add("gateway") : claims;
        }

        public Task Announce(IPAddress address)
        {
            lan.LastAnnouncer = ReachesPeer && host.Truth.Running.Contains(Service) ? host.Name : lan.LastAnnouncer;
            return Task.CompletedTask;
        }

        public Task<bool> IsFiltered(string address, int port) => Task.FromResult(false);

        private Task Delay(TimeSpan time) => cluster.Scheduler.Delay(time, CancellationToken.None);
    }
}
