using System.Net;
using System.Net.Sockets;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosts;

/// <summary>One node's steps of <c>ha cluster set port</c>. A request names the step and the port.</summary>
internal sealed class PortChange(NodeSettings settings)
{
    /// <summary>Listens on the port for a trial. The kernel completes the connections, and nothing is read.</summary>
    public const string Listen = "listen";

    /// <summary>Connects to the port at each address of each other node.</summary>
    public const string Reach = "reach";

    /// <summary>Ends the trial.</summary>
    public const string Release = "release";

    /// <summary>Writes the port to nodes.conf, which the engine then reloads.</summary>
    public const string Switch = "switch";

    private static readonly TimeSpan s_reachTimeout = TimeSpan.FromSeconds(3);

    // Ends the trial of a command that was interrupted.
    private static readonly TimeSpan s_trialTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private List<Socket> _listeners = [];

    public async Task<HostAnswer> Step(HostRequest request, CancellationToken cancel)
    {
        if (request.Words is not [var word] || AddressText.ParsePort(word) is not { } port
            || new PeerClient(settings).ReadNodes() is not { } list
            || list.Nodes.FirstOrDefault(node => node.Name == settings.Name) is not { } own)
        {
            return new HostAnswer(settings.Name, HostAnswer.Unsupported);
        }

        var error = request.Name switch
        {
            Listen => Open(own, port),
            Reach => await ReachAll(list, own, port, cancel),
            Release => Close(),
            Switch => list.Port == port ? ""
                : EngineFiles.Of(settings).WriteNodes(list with { Port = port, Revision = list.Revision + 1 }),
            _ => "This step of a port change is unknown.",
        };
        return new HostAnswer(settings.Name, error.Length == 0 ? HostAnswer.Ok : HostAnswer.Failed, error);
    }

    private string Open(EngineNode own, int port)
    {
        lock (_gate)
        {
            Close();
            _ = CloseLater(_listeners);
            foreach (var endpoint in own.Addresses.Select(address => new IPEndPoint(address, port)))
            {
                try
                {
                    _listeners.Add(new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
                    _listeners[^1].Bind(endpoint);
                    _listeners[^1].Listen();
                }
                catch (SocketException e)
                {
                    return $"Cannot listen on {endpoint} ({e.Message}).";
                }
            }

            return "";
        }
    }

    private string Close()
    {
        lock (_gate)
        {
            _listeners.ForEach(socket => socket.Dispose());
            _listeners = [];
            return "";
        }
    }

    private static async Task CloseLater(List<Socket> listeners)
    {
        await Task.Delay(s_trialTimeout, TimeProvider.System, CancellationToken.None);
        listeners.ForEach(socket => socket.Dispose());
    }

    private static async Task<string> ReachAll(NodeList list, EngineNode own, int port, CancellationToken cancel)
    {
        var errors = await Task.WhenAll(list.Nodes.Where(node => node.Id != own.Id).SelectMany(node =>
            node.Addresses.Select((address, network) => Connect(
                own.Addresses.ElementAtOrDefault(network), new IPEndPoint(address, port), node.Name, cancel))));
        return Array.Find(errors, error => error.Length > 0) ?? "";
    }

    // Uses the source address that the engine would use, because a firewall may depend on it.
    private static async Task<string> Connect(IPAddress? source, IPEndPoint to, string node, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(s_reachTimeout);
        try
        {
            using var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            if (source is not null && source.AddressFamily == to.AddressFamily)
            {
                socket.Bind(new IPEndPoint(source, 0));
            }

            await socket.ConnectAsync(to, limit.Token);
            return "";
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return $"Cannot connect to {node} at {to} ({(e is SocketException ? e.Message : "timed out")}). Check the firewall.";
        }
    }
}
