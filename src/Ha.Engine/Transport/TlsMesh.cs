using Ha.Engine.Views;

namespace Ha.Engine.Transport;

/// <summary>Connections between all programs of a cluster, over mutual TLS 1.3: each node calls each other one, on each
/// network that both are on.</summary>
internal sealed class TlsMesh : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly Dictionary<uint, Called> _lanes = [];
    private readonly HashSet<uint> _asked = [];
    private readonly ProgramRegister _programs;
    private readonly Doorway _doorway;
    private readonly List<Task> _running = [];
    private readonly IMeshEvents _events;
    private MeshSettings _settings;

    public TlsMesh(MeshSettings settings, IMeshEvents events)
    {
        _settings = settings;
        _events = events;
        _programs = new ProgramRegister(events);
        _doorway = new Doorway(settings, _programs, events)
        {
            Called = node => LaneOf(node)?.Wake(),
        };
    }

    /// <summary>Begins to listen and to call.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">Somebody else has the port.</exception>
    public void Start()
    {
        Change(_settings);
    }

    /// <summary>What a program hears that has the key and is no node any more; null for nothing.</summary>
    public byte[]? Farewell
    {
        set => _doorway.Farewell = value;
    }

    /// <summary>The nodes are others now: calls who is new, and forgets who is gone.</summary>
    public void Change(MeshSettings settings)
    {
        _settings = settings;
        _doorway.Know(settings.Peers);
        _doorway.Open(settings.Listen, _ended.Token);
        lock (_lanes)
        {
            // A node that is called elsewhere now hears later numbers than before: it takes none twice.
            var numbers = _lanes.ToDictionary(lane => lane.Key, lane => lane.Value.Lane.Number);
            foreach (var (node, called) in _lanes.Where(lane => !settings.Peers.Contains(lane.Value.Peer)).ToList())
            {
                // It shall still hear that it is gone.
                called.End.CancelAfter(Handshake.Timeout);
                _lanes.Remove(node);
            }

            foreach (var peer in settings.Peers.Where(peer => !_lanes.ContainsKey(peer.Node)))
            {
                var called = new Called(
                    peer, new Lane(settings, peer, _programs, _events, numbers.GetValueOrDefault(peer.Node)),
                    CancellationTokenSource.CreateLinkedTokenSource(_ended.Token));
                _lanes.Add(peer.Node, called);
                _running.Add(called.Lane.Run(called.End.Token));
            }
        }
    }

    /// <summary>Says something to a node, if there is a way to it, with bytes that were made once for all nodes.
    /// </summary>
    /// <returns>False without a way.</returns>
    public bool Send(uint node, EngineMessage message, byte[] bytes) => LaneOf(node)?.Send(bytes, message switch
    {
        EngineMessage.Belongs => Standing.Belongs,
        EngineMessage.Hello => Standing.Hello,
        EngineMessage.Nodes => Standing.Nodes,
        _ => Standing.None,
    }) is true;

    /// <summary>Finds out whether the kernel of a node's host answers.</summary>
    public void Ask(uint node)
    {
        if (LaneOf(node) is not { } lane)
        {
            return;
        }

        lock (_asked)
        {
            if (!_asked.Add(node))
            {
                return;
            }
        }

        _ = Ask(node, lane);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync().ConfigureAwait(false);
        _doorway.Dispose();
        await Task.WhenAll(_running).ConfigureAwait(false);
        _ended.Dispose();
    }

    private Lane? LaneOf(uint node)
    {
        lock (_lanes)
        {
            return _lanes.GetValueOrDefault(node)?.Lane;
        }
    }

    private async Task Ask(uint node, Lane lane)
    {
        await lane.Ask(_ended.Token).ConfigureAwait(false);
        lock (_asked)
        {
            _asked.Remove(node);
        }
    }

    private sealed record Called(MeshPeer Peer, Lane Lane, CancellationTokenSource End);
}
