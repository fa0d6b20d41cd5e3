using Ha.Engine.Views;

namespace Ha.Engine.Transport;

/// <summary>A full mesh of mutual TLS 1.3 connections between the daemons of a cluster. Each node connects to every
/// other node on each shared network.</summary>
internal sealed class TlsMesh : IAsyncDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly Dictionary<uint, Outbound> _outbound = [];
    private readonly HashSet<uint> _probing = [];
    private readonly ConnectedPeers _connectedPeers;
    private readonly PeerListener _listener;
    private readonly List<Task> _running = [];
    private readonly IMeshEvents _events;
    private MeshSettings _settings;

    public TlsMesh(MeshSettings settings, IMeshEvents events)
    {
        _settings = settings;
        _events = events;
        _connectedPeers = new ConnectedPeers(events);
        _listener = new PeerListener(settings, _connectedPeers, events)
        {
            OnPeerConnected = node => ConnectionOf(node)?.Wake(),
            OnOtherKey = node => ConnectionOf(node)?.NoteOtherKey(),
        };
    }

    /// <summary>Starts listening and connecting.</summary>
    /// <exception cref="System.Net.Sockets.SocketException">The port is already in use.</exception>
    public void Start()
    {
        Change(_settings);
    }

    /// <summary>The message for a daemon that has the cluster key but is not in the node list; null to send
    /// nothing.</summary>
    public byte[]? RemovalNotice
    {
        set => _listener.RemovalNotice = value;
    }

    /// <summary>Applies a new node list: connects to new or readdressed nodes and disconnects from removed
    /// ones.</summary>
    public void Change(MeshSettings settings)
    {
        // Outbound connections are bound to this node's addresses, so all are replaced if those change.
        var isReaddressed = settings.Listen != _settings.Listen;
        _settings = settings;
        _listener.SetPeers(settings.Peers);
        _listener.LostAfter = settings.LostAfter;
        _listener.Open(settings.Listen, _ended.Token);
        lock (_outbound)
        {
            // Keep the message sequence numbers of a node whose address changed. That node would drop messages with
            // lower numbers as duplicates.
            var numbers = _outbound.ToDictionary(lane => lane.Key, lane => lane.Value.Connection.Number);
            foreach (var (node, called) in _outbound
                .Where(lane => isReaddressed || !settings.Peers.Contains(lane.Value.Peer)).ToList())
            {
                // Keep the old connections open briefly, so that a removed node still receives the new node list.
                called.End.CancelAfter(Handshake.Timeout);
                _outbound.Remove(node);
            }

            foreach (var kept in _outbound.Values)
            {
                kept.Connection.LostAfter = settings.LostAfter;
            }

            foreach (var peer in settings.Peers.Where(peer => !_outbound.ContainsKey(peer.Node)))
            {
                var called = new Outbound(
                    peer,
                    new PeerConnection(settings, peer, _connectedPeers, _events, numbers.GetValueOrDefault(peer.Node)),
                    CancellationTokenSource.CreateLinkedTokenSource(_ended.Token));
                _outbound.Add(peer.Node, called);
                _running.Add(called.Connection.Run(called.End.Token));
            }
        }
    }

    /// <summary>Sends a message to a node. The caller supplies the bytes, so that a broadcast is encoded only
    /// once.</summary>
    /// <param name="isHeld">True to delay the message until the next one that is not held, or until
    /// <see cref="Flush"/>.</param>
    /// <returns>False if there is no connection.</returns>
    public bool Send(uint node, EngineMessage message, byte[] bytes, bool isHeld = false)
    {
        var retainAs = message switch
        {
            EngineMessage.JoinAnnouncement => RetainedKind.Belongs,
            EngineMessage.Heartbeat => RetainedKind.Hello,
            EngineMessage.Nodes => RetainedKind.Nodes,
            _ => RetainedKind.None,
        };
        return ConnectionOf(node)?.Send(bytes, retainAs, isHeld) is true;
    }

    /// <summary>Sends the held messages for these nodes, and returns the number of writes.</summary>
    public int Flush(IEnumerable<EngineNode> nodes) => nodes.Count(node => ConnectionOf(node.Id)?.Flush() is true);

    /// <summary>Returns the state of the connections with a node, or null if it is not a peer.</summary>
    public PeerLinks? LinksOf(uint node, TimeSpan now) => ConnectionOf(node)?.Links(now);

    /// <summary>Returns false if a peer's port accepts a new connection on no network.</summary>
    public Task<bool> Accepts(uint node) => ConnectionOf(node)?.Accepts() ?? Task.FromResult(true);

    /// <summary>Probes whether the kernel of a node's host responds, unless a probe is already running.</summary>
    public void ProbeHost(uint node)
    {
        if (ConnectionOf(node) is not { } connection)
        {
            return;
        }

        lock (_probing)
        {
            if (!_probing.Add(node))
            {
                return;
            }
        }

        _ = ProbeHost(node, connection);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        _listener.Dispose();
        await Task.WhenAll(_running);
        _ended.Dispose();
    }

    private PeerConnection? ConnectionOf(uint node)
    {
        lock (_outbound)
        {
            return _outbound.GetValueOrDefault(node)?.Connection;
        }
    }

    private async Task ProbeHost(uint node, PeerConnection connection)
    {
        await connection.ProbeHost(_ended.Token);
        lock (_probing)
        {
            _probing.Remove(node);
        }
    }

    private sealed record Outbound(MeshPeer Peer, PeerConnection Connection, CancellationTokenSource End);
}
