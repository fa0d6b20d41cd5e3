using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Checks;

namespace Ha.Resources.Network;

/// <summary>Observes the network of a real host.</summary>
/// <param name="clusterAddresses">Returns the addresses through which this node talks to its peers.</param>
public sealed class HostNetwork(Func<IReadOnlyCollection<IPAddress>> clusterAddresses) : IHostNetwork
{
    // Two such pings must fit well into the shortest delay of a fence race.
    private static readonly TimeSpan s_pingTimeout = TimeSpan.FromMilliseconds(350);

    // Covers one retransmission.
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(1.5);

    // Listing the interfaces is slow on a host with many containers, and reading the neighbors is not.
    private const long InterfaceListMs = 9000;

    private (ValueList<IPAddress> VirtualIps, long At, ClientNetwork Network, string[] Names)? _surveyed;

    /// <inheritdoc/>
    public Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps, bool isFresh) => Task.Run(() =>
    {
        var now = TimeProvider.System.GetTimestamp();
        if (isFresh || _surveyed is not { } known || known.VirtualIps != virtualIps
            || TimeProvider.System.GetElapsedTime(known.At, now).TotalMilliseconds > InterfaceListMs)
        {
            var (network, names) = ListInterfaces(virtualIps);
            _surveyed = known = (virtualIps, now, network, names);
        }

        return known.Network with { Neighbors = [.. Neighbors(File.ReadLines("/proc/net/arp"), known.Names)] };
    });

    private (ClientNetwork Network, string[] Names) ListInterfaces(ValueList<IPAddress> virtualIps)
    {
        var all = Interfaces().Select(nic => (
            Nic: nic, Addresses: AddressesOf(nic).Where(one => !virtualIps.Contains(one.Address)).ToList())).ToList();
        var cluster = clusterAddresses();
        var hasVirtualIp = all.Exists(nic => nic.Addresses.Exists(one => virtualIps.Any(SubnetOf(one).Contains)));
        bool Serves(UnicastIPAddressInformation own) =>
            hasVirtualIp ? virtualIps.Any(SubnetOf(own).Contains) : cluster.Contains(own.Address);
        var chosen = all.FindAll(nic => nic.Addresses.Exists(Serves));
        var subnets =
            from nic in chosen
            let hops = nic.Nic.GetIPProperties().GatewayAddresses.Select(one => one.Address)
                .Except([IPAddress.Any, IPAddress.IPv6Any]).ToList()
            from own in nic.Addresses.Where(Serves)
            select new ClientSubnet(
                SubnetOf(own), $"{own.Address}",
                [.. hops.Where(hop => hop.AddressFamily == own.Address.AddressFamily).Select(hop => $"{hop}")],
                HasDefaultRoute(own.Address));
        var network = new ClientNetwork(
            [.. chosen.SelectMany(nic => nic.Addresses).Select(one => $"{one.Address}")],
            [.. subnets.DistinctBy(one => one.Prefix)], [],
            [.. chosen.Select(nic => AddressClaims.TextOf(nic.Nic.GetPhysicalAddress())).Where(mac => mac.Length > 0)]);
        return (network, [.. chosen.Select(nic => nic.Nic.Name)]);
    }

    /// <inheritdoc/>
    /// <remarks>ARP would not do, because the kernel answers and accepts it even if a firewall drops all IP
    /// packets.</remarks>
    public Task<bool> Answers(string address, bool isNeighbor) => Task.Run(async () =>
        AddressText.ParseWithZone(address) is { } host
        && (!isNeighbor || host.IsIPv6LinkLocal || InterfaceOf(host) != null)
        && await NetworkProbe.AnswersPing(host, s_pingTimeout, CancellationToken.None));

    /// <inheritdoc/>
    public Task<bool> HasNextHop(string own) =>
        Task.Run(async () => AddressText.Parse(own) is { } address && await NextHop.Answers(address));

    /// <inheritdoc/>
    public Task<ValueList<bool>> Burst(string address, int pings) => Task.Run(async () =>
    {
        var answers = new List<Task<bool>>();
        while (answers.Count < pings && AddressText.ParseWithZone(address) is { } host)
        {
            answers.Add(NetworkProbe.AnswersOnePing(host, s_pingTimeout, CancellationToken.None));
            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System);
        }

        return (await Task.WhenAll(answers)).ToValueList();
    });

    /// <inheritdoc/>
    public async Task<bool> AnswersAfter(string address, TimeSpan pause)
    {
        await Task.Delay(pause, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return AddressText.Parse(address) is { } host
            && await NetworkProbe.AnswersOnePing(host, s_pingTimeout, CancellationToken.None);
    }

    /// <inheritdoc/>
    public Task<LinkRound> Probe(PeerLink link, bool acknowledges) => Task.Run(async () =>
    {
        try
        {
            if (AddressText.Parse(link.Own) is { } own && AddressText.Parse(link.Peer) is { } peer
                && AddressText.ParseWithZone(link.Router) is { } router
                && PacketSockets.EthernetOf(InterfaceOf(own), own) is var (device, mac))
            {
                return await new LinkProbes(own, peer, router, mac).Run(device, acknowledges);
            }
        }
        catch (Exception e) when (e is SocketException or NetworkInformationException)
        {
            // The interface has gone down, or the daemon may not capture packets.
        }

        await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        return new LinkRound(false, false, false);
    });

    /// <inheritdoc/>
    public Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes) =>
        Task.Run(() => ServiceCapture.Run(service, nodes, InterfaceOf(service.Address)));

    /// <inheritdoc/>
    public Task<ClientActivity> Glance(IPEndPoint service, ValueList<string> nodes, TimeSpan limit) =>
        Task.Run(() => ServiceCapture.Glance(service, nodes, limit));

    /// <inheritdoc/>
    public Task<ValueList<string>> Claimants(IPAddress address, bool isUrgent) =>
        Task.Run(() => AddressClaims.Of(address, InterfaceOf(address), isUrgent, defends: false));

    /// <inheritdoc/>
    public Task Announce(IPAddress address) => Task.Run(() => AddressClaims.Announce(address));

    /// <inheritdoc/>
    public async Task<bool> IsFiltered(string address, int port) => AddressText.ParseWithZone(address) is { } host
        && (await NetworkProbe.Run(new IPEndPoint(host, port), null, s_connectTimeout, default)).IsUnreachable;

    /// <summary>Returns the addresses on some interfaces that the lines of /proc/net/arp list as complete.</summary>
    internal static IEnumerable<string> Neighbors(IEnumerable<string> lines, IReadOnlyCollection<string> interfaces) =>
        from line in lines
        let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields is [_, _, "0x2" or "0x6", _, _, var name] && interfaces.Contains(name)
        select fields[0];

    // Connecting a datagram socket only looks up the route.
    private static bool HasDefaultRoute(IPAddress own)
    {
        try
        {
            using var socket = new Socket(own.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(own, 0));
            socket.Connect(NextHop.OutsideOf(own));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static NetworkInterface? InterfaceOf(IPAddress neighbor) => Interfaces()
        .FirstOrDefault(nic => AddressesOf(nic).Any(one => SubnetOf(one).Contains(neighbor)));

    private static IEnumerable<NetworkInterface> Interfaces() => NetworkInterface.GetAllNetworkInterfaces().Where(nic =>
        nic.NetworkInterfaceType != NetworkInterfaceType.Loopback
        && nic.OperationalStatus is not (OperationalStatus.Down or OperationalStatus.LowerLayerDown));

    // Link-local IPv4 addresses include the metadata service of a cloud.
    private static IEnumerable<UnicastIPAddressInformation> AddressesOf(NetworkInterface nic) =>
        nic.GetIPProperties().UnicastAddresses.Where(one => one.Address.AddressFamily == AddressFamily.InterNetwork
            ? one.Address.GetAddressBytes() is not [169, 254, ..] : !one.Address.IsIPv6LinkLocal);

    private static IPNetwork SubnetOf(UnicastIPAddressInformation own) =>
        VipChecks.NetworkOf(own.Address, own.PrefixLength);
}
