using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Ha.Tests.Node;
using Ha.Tests.Resources;

namespace Ha.Tests.Vrrp.Balancing;

/// <summary>Hosts on one bridge. Host N has the addresses 10.66.0.N and fd00:66::N, and the virtual IP is number
/// 100.</summary>
/// <remarks>The client has addresses in three networks. Servers reach network 67 directly, 68 through director 2, and
/// 69 not at all. Each forwarding method therefore works only if it handles replies as it should.</remarks>
internal sealed class TestLan : IDisposable
{
    public const int Vip = 100;
    public const int ClientAddresses = 8;

    private readonly TestHost _switch = new("switch");
    private readonly List<TestHost> _hosts = [];
    private readonly List<IDisposable> _owned = [];
    private int _port = 10_000;

    public AgentFolder Folder { get; } = new();

    public TestHost Client { get; private set; } = null!;

    public string Logs => string.Join('\n', _hosts.Select(host => $"--- {host.Name}\n{host.Log}"));

    public static IPAddress AddressOf(int host, bool isIpv6 = false, int network = 66) =>
        IPAddress.Parse(isIpv6 ? $"fd00:{network}::{host}" : $"10.{network}.0.{host}");

    public static int NetworkOf(string forward) => forward switch { "direct" => 67, "nat" => 68, _ => 69 };

    public async Task Create()
    {
        await _switch.Run("ip link add br0 up type bridge mcast_snooping 0");
        Client = await Add("client", 10, string.Concat(
            from network in Enumerable.Range(67, 3)
            from host in Enumerable.Range(1, ClientAddresses)
            select $"ip addr add 10.{network}.0.{host}/32 dev e0; ip addr add fd00:{network}::{host}/128 dev e0 nodad; "));
    }

    /// <summary>Adds a director. With a static address, it has the virtual IP without VRRP.</summary>
    public Task<TestHost> Director(string name, int number, bool hasStaticAddress = false) => Add(name, number, $"""
        ip route add 10.64.0.0/13 dev e0; ip route add fd00::/16 dev e0
        echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding
        {(hasStaticAddress ? "ip addr add 10.66.0.100/32 dev e0; ip addr add fd00:66::100/128 dev e0 nodad preferred_lft 0" : "")}
        """);

    /// <summary>Adds a server that is prepared for direct routing.</summary>
    public Task<TestHost> Server(string name, int number) => Add(name, number, """
        cd /proc/sys/net
        echo 1 > ipv4/conf/all/arp_ignore; echo 2 > ipv4/conf/all/arp_announce
        echo 0 | tee ipv4/conf/all/accept_redirects ipv4/conf/e0/accept_redirects ipv6/conf/e0/accept_redirects
        ip addr add 10.66.0.100/32 dev lo; ip addr add fd00:66::100/128 dev lo preferred_lft 0
        ip route add 10.67.0.0/24 dev e0; ip route add fd00:67::/64 dev e0
        ip route add 10.68.0.0/24 via 10.66.0.2; ip route add fd00:68::/64 via fd00:66::2
        """);

    public Task Unplug(TestHost host) => _switch.Run($"ip link set to-{host.Name} nomaster");

    /// <summary>Starts a service that answers each message with its host's name, the client's address and the message's
    /// length.</summary>
    public TestService Serve(TestHost host, IPEndPoint local, bool isUdp = false)
    {
        var service = new TestService(host.Name, host.Bind(local, isUdp));
        lock (_owned)
        {
            _owned.Add(service);
        }

        return service;
    }

    /// <summary>Opens a flow from a port that was not used before, so that each run hashes the same flows.</summary>
    public async Task<TestFlow> Open(IPEndPoint service, string forward, bool isUdp = false, int client = 1)
    {
        var address = AddressOf(client, service.AddressFamily == AddressFamily.InterNetworkV6, NetworkOf(forward));
        var flow = new TestFlow(Client.Bind(new IPEndPoint(address, Interlocked.Increment(ref _port)), isUdp));
        await flow.Connect(service);
        return flow;
    }

    /// <summary>Returns the server of each of several new flows.</summary>
    public async Task<List<string>> Sample(
        int count, IPEndPoint service, string forward, bool isUdp = false, int client = 1)
    {
        var servers = new List<string>();
        while (servers.Count < count)
        {
            using var flow = await Open(service, forward, isUdp, client);
            servers.Add(await flow.Server());
        }

        return servers;
    }

    public Process StartService(TestHost host, string config) =>
        host.Start("vrrp", "run", Write(host, config), "--name", host.Name, "--control", Folder.File($"{host.Name}.sock"));

    public string Write(TestHost host, string config) => Folder.Write($"{host.Name}.conf", config);

    /// <summary>Runs an <c>ha vrrp</c> command against a host's service.</summary>
    public Task<(int Code, string Out, string Error)> Vrrp(TestHost host, string line) =>
        CommandLine.Run(null, ["vrrp", .. line.Split(' '), "--control", Folder.File($"{host.Name}.sock")]);

    /// <summary>Waits until a balancer's servers have the given states, as in "a=in b=failing".</summary>
    public Task Shows(TestHost host, string balancer, string expected) =>
        Eventually.EqualAsync(expected, () => States(host, balancer), () => Logs);

    public async Task<string> States(TestHost host, string balancer) =>
        StatesIn(JsonNode.Parse((await Vrrp(host, "balancers --json")).Out), balancer);

    public static string StatesIn(JsonNode? reply, string balancer) => string.Join(
        ' ', reply?["balancers"]?.AsArray().Where(one => (string?)one!["id"] == balancer)
            .SelectMany(one => one!["servers"]!.AsArray()).Select(server => $"{server!["name"]}={server["state"]}") ?? []);

    public void Dispose()
    {
        foreach (var owned in _owned.Concat(_hosts).Append(_switch).Append(Folder))
        {
            owned.Dispose();
        }
    }

    private async Task<TestHost> Add(string name, int number, string setup)
    {
        var host = new TestHost(name);
        _hosts.Add(host);
        await _switch.Run($"ip link add to-{name} up master br0 type veth peer name e0 netns {host.Pid}");
        await host.Run($"ip link set e0 up; ip addr add 10.66.0.{number}/24 dev e0; ip addr add fd00:66::{number}/64 dev e0 nodad\n{setup}");
        return host;
    }
}

/// <summary>A client's TCP connection or UDP flow.</summary>
internal sealed class TestFlow(Socket socket) : IDisposable
{
    private string? _failure;

    public async Task Connect(IPEndPoint service)
    {
        try
        {
            await socket.ConnectAsync(service).WaitAsync(Eventually.Limit);
        }
        catch (SocketException e)
        {
            _failure = $"{e.SocketErrorCode}";
        }
    }

    /// <summary>Sends one message, and returns the answer or the name of the socket error.</summary>
    public async Task<string> Ask(int bytes = 1)
    {
        var buffer = new byte[256];
        try
        {
            if (_failure is null)
            {
                await socket.SendAsync(new byte[bytes]);
                return Encoding.ASCII.GetString(
                    buffer, 0, await socket.ReceiveAsync(buffer).WaitAsync(Eventually.Limit));
            }
        }
        catch (SocketException e)
        {
            _failure = $"{e.SocketErrorCode}";
        }

        return _failure;
    }

    public Task Send() => socket.SendAsync(new byte[1]);

    public async Task<string> Server() => (await Ask()).Split(' ')[0];

    public void Dispose() => socket.Dispose();
}

/// <summary>A service on a server. It also answers HTTP requests, with <see cref="Status"/>.</summary>
internal sealed class TestService : IDisposable
{
    private readonly string _name;
    private readonly Socket _socket;

    public TestService(string name, Socket socket)
    {
        (_name, _socket) = (name, socket);
        _ = socket.SocketType == SocketType.Dgram ? AnswerDatagrams() : Accept();
    }

    public int Status { get; set; } = 200;

    /// <summary>Stops listening. Open connections continue.</summary>
    public void Dispose() => _socket.Dispose();

    private byte[] AnswerTo(EndPoint? client, int length) =>
        Encoding.ASCII.GetBytes($"{_name} {((IPEndPoint)client!).Address} {length}");

    private async Task AnswerDatagrams()
    {
        var buffer = new byte[65_536];
        while (true)
        {
            var received = await _socket.ReceiveFromAsync(buffer, _socket.LocalEndPoint!);
            await _socket.SendToAsync(
                AnswerTo(received.RemoteEndPoint, received.ReceivedBytes), received.RemoteEndPoint);
        }
    }

    private async Task Accept()
    {
        _socket.Listen(128);
        while (true)
        {
            _ = Answer(await _socket.AcceptAsync());
        }
    }

    private async Task Answer(Socket accepted)
    {
        using var connection = accepted;
        var buffer = new byte[2048];
        while (await connection.ReceiveAsync(buffer) is > 0 and var length)
        {
            if (buffer[0] == 'G')
            {
                await connection.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {Status} X\r\n\r\n"));
                return;
            }

            await connection.SendAsync(AnswerTo(connection.RemoteEndPoint, length));
        }
    }
}
