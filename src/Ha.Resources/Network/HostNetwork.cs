using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Ha.InformationBase.Model;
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
    public Task<ClientNetwork> Survey(ValueList<IPAddress> virtualIps) => Task.Run(() =>
    {
        var now = TimeProvider.System.GetTimestamp();
        if (_surveyed is not { } known || known.VirtualIps != virtualIps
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
            nic.Name, Properties: nic.GetIPProperties(),
            Addresses: AddressesOf(nic).Where(one => !virtualIps.Contains(one.Address)).ToList())).ToList();
        var serving = all.FindAll(nic => nic.Addresses.Exists(one => virtualIps.Any(SubnetOf(one).Contains)));
        var cluster = clusterAddresses();
        var chosen = serving.Count > 0
            ? serving : all.FindAll(nic => nic.Addresses.Exists(one => cluster.Contains(one.Address)));
        var own = chosen.SelectMany(nic => nic.Addresses).ToList();
        var network = new ClientNetwork(
            [.. own.Select(one => one.Address.ToString())], [.. own.Select(SubnetOf)],
            [.. chosen.SelectMany(nic => nic.Properties.GatewayAddresses).Select(one => one.Address)
                .Where(one => !one.Equals(IPAddress.Any) && !one.Equals(IPAddress.IPv6Any)).Select(one => $"{one}")],
            []);
        return (network, [.. chosen.Select(nic => nic.Name)]);
    }

    /// <inheritdoc/>
    /// <remarks>ARP would not do, because the kernel answers and accepts it even if a firewall drops all IP
    /// packets.</remarks>
    public Task<bool> Answers(string address, bool isNeighbor) => Task.Run(async () =>
        AddressText.ParseWithZone(address) is { } host
        && (!isNeighbor || host.IsIPv6LinkLocal || InterfaceOf(host) != null)
        && await NetworkProbe.AnswersPing(host, s_pingTimeout, CancellationToken.None));

    /// <inheritdoc/>
    public Task<int> CountAnswers(string address, int pings) => Task.Run(async () =>
    {
        var answers = new List<Task<bool>>();
        while (answers.Count < pings && AddressText.ParseWithZone(address) is { } host)
        {
            answers.Add(NetworkProbe.AnswersOnePing(host, s_pingTimeout, CancellationToken.None));
            await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System);
        }

        return (await Task.WhenAll(answers)).Count(isAnswered => isAnswered);
    });

    /// <inheritdoc/>
    public Task<ClientActivity> Watch(IPEndPoint service, ValueList<string> nodes) =>
        Task.Run(() => ServiceCapture.Run(service, nodes, InterfaceOf(service.Address)));

    /// <inheritdoc/>
    public Task<bool> IsClaimed(IPAddress address) =>
        Task.Run(() => ServiceCapture.IsClaimed(address, InterfaceOf(address)));

    /// <inheritdoc/>
    public async Task<bool> IsFiltered(string address, int port) => AddressText.ParseWithZone(address) is { } host
        && (await NetworkProbe.Run(new IPEndPoint(host, port), null, s_connectTimeout, default)).IsUnreachable;

    /// <summary>Returns the addresses on some interfaces that the lines of /proc/net/arp list as complete.</summary>
    internal static IEnumerable<string> Neighbors(IEnumerable<string> lines, IReadOnlyCollection<string> interfaces) =>
        from line in lines
        let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields is [_, _, "0x2" or "0x6", _, _, var name] && interfaces.Contains(name)
        select fields[0];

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
