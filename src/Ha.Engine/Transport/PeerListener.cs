using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>Accepts inbound connections from peers. Clients without the cluster key or a join token fail the TLS
/// handshake. Handshakes from unknown addresses share a few separate slots, so they cannot delay cluster
/// nodes.</summary>
internal sealed class PeerListener(MeshSettings settings, ConnectedPeers connectedPeers, IMeshEvents events)
    : IDisposable
{
    private const int Backlog = 512;
    private const int MemberSlots = 64;
    private const int UnknownSlots = 8;
    private const int RequestSlots = 8;

    // The maximum number of addresses to warn about. Each is reported only once.
    private const int MaxReported = 32;

    private readonly Dictionary<IPEndPoint, Socket> _sockets = [];
    private readonly SemaphoreSlim _members = new(MemberSlots);
    private readonly SemaphoreSlim _unknown = new(UnknownSlots);
    private readonly SemaphoreSlim _requests = new(RequestSlots);
    private readonly HashSet<IPAddress> _reported = [];
    private volatile HashSet<IPAddress> _known = [];
    private volatile HashSet<uint> _nodes = [];

    /// <summary>The failure detection time, which limits the silence on new connections.</summary>
    public TimeSpan LostAfter { get; set; } = settings.LostAfter;

    /// <summary>Called with a node's ID when that node has connected and authenticated.</summary>
    public Action<uint> OnPeerConnected { get; set; } = static _ => { };

    /// <summary>Called with a node's ID when that node has been refused because of its cluster key.</summary>
    public Action<uint> OnOtherKey { get; set; } = static _ => { };

    /// <summary>The message for a daemon that has the cluster key but is not in the node list; null to send nothing. It
    /// carries the current node list.</summary>
    public byte[]? RemovalNotice { get; set; }

    /// <summary>Listens on the given endpoints, including addresses that are not assigned yet (IP_FREEBIND), and closes
    /// all other listeners.</summary>
    /// <exception cref="SocketException">The port is already in use.</exception>
    public void Open(ValueList<IPEndPoint> endpoints, CancellationToken cancel)
    {
        const int ip = 0;
        const int freeBind = 15;
        foreach (var (gone, socket) in _sockets.Where(open => !endpoints.Contains(open.Key)).ToList())
        {
            socket.Dispose();
            _sockets.Remove(gone);
        }

        foreach (var address in endpoints.Where(door => !_sockets.ContainsKey(door)))
        {
            var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            _sockets.Add(address, socket);
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            socket.SetRawSocketOption(ip, freeBind, BitConverter.GetBytes(1));
            socket.Bind(address);
            socket.Listen(Backlog);
            _ = Accept(socket, cancel);
        }
    }

    /// <summary>Sets the node IDs that may connect, and the addresses that get the handshake slots reserved for cluster
    /// nodes.</summary>
    public void SetPeers(ValueList<MeshPeer> peers)
    {
        _known = [.. peers.SelectMany(peer => peer.Addresses).Select(at => at.Address)];
        _nodes = [.. peers.Select(peer => peer.Node)];
    }

    /// <inheritdoc/>
    public void Dispose() => _sockets.Values.ToList().ForEach(socket => socket.Dispose());

    private async Task Accept(Socket listener, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            Socket socket;
            try
            {
                socket = await listener.AcceptAsync(cancel);
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.OperationAborted or SocketError.NotSocket)
            {
                return;
            }
            catch (SocketException)
            {
                continue; // The client has already disconnected.
            }

            var slots = socket.RemoteEndPoint is IPEndPoint { Address: var from } && _known.Contains(from)
                ? _members : _unknown;
            if (slots.Wait(0, CancellationToken.None))
            {
                new Thread(() => _ = Serve(socket, slots, cancel)) { IsBackground = true, Name = "peer" }.Start();
            }
            else
            {
                socket.Dispose();
            }
        }
    }

    private async Task Serve(Socket socket, SemaphoreSlim slots, CancellationToken cancel)
    {
        var isWaiting = true;
        try
        {
            using var owned = socket;
            Handshake.Prepare(socket, LostAfter);
            var from = ((IPEndPoint)socket.RemoteEndPoint!).Address;
            await using var stream = new SslStream(new OwnThreadStream(socket));
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(slots == _members ? Handshake.TimeoutAmong(_nodes.Count) : Handshake.Timeout);
            try
            {
                var identity = await Handshake.Secure(
                    stream, settings.Trust, AdmitWithoutClusterKey, settings.OnRequest is not null, limit.Token);
                if (identity is null)
                {
                    await JoinProtocol.Serve(stream, settings.Invitations, from, cancel);
                    return;
                }

                if (stream.NegotiatedApplicationProtocol == PeerRequests.Protocol)
                {
                    isWaiting = false;
                    slots.Release();
                    await ServeRequest(socket, stream, identity, cancel);
                    return;
                }

                var daemon = await Handshake.Accept(stream, settings.Self, limit.Token);
                if (!_nodes.Contains(daemon.NodeId) || !settings.Trust.Accepts(daemon.NodeId, identity))
                {
                    await RejectUnknownNode(stream, daemon, limit.Token);
                    return;
                }

                isWaiting = false;
                slots.Release();
                OnPeerConnected(daemon.NodeId);
                var mayStayOpen = settings.Trust.Watch(daemon.NodeId, identity, daemon.NodeId < settings.Self.NodeId);
                await Read(stream, daemon, mayStayOpen, cancel);
            }
            catch (Exception e) when (e is AuthenticationException or InvalidDataException)
            {
                ReportOnce(from, e);
            }
        }
        catch (Exception e) when (e is IOException or SocketException or OperationCanceledException
            or ObjectDisposedException)
        {
            // The connection ended. The peer reconnects by itself.
        }
        finally
        {
            if (isWaiting)
            {
                slots.Release();
            }
        }
    }

    private bool AdmitWithoutClusterKey(byte[] publicKey)
    {
        var text = NodeKey.TextOf(publicKey);
        if (settings.Trust.Nodes.Nodes.FirstOrDefault(node => node.Key.Length > 0 && node.Key == text) is { } listed)
        {
            OnOtherKey(listed.Id);
        }

        return settings.Invitations.IsInvited(publicKey);
    }

    private async Task ServeRequest(Socket socket, SslStream stream, PeerIdentity identity, CancellationToken cancel)
    {
        if (!await _requests.WaitAsync(Handshake.Timeout, cancel))
        {
            return;
        }

        try
        {
            Handshake.Prepare(socket, PeerRequests.StallTimeout);
            await PeerRequests.Serve(stream, settings, identity, cancel);
        }
        finally
        {
            _requests.Release();
        }
    }

    // Sends the node list to a daemon that is not in it, and closes the connection. Either the node was removed while
    // it was offline, or it was added on another node and will reconnect once the new list has arrived here.
    private async Task RejectUnknownNode(SslStream stream, LinkMember daemon, CancellationToken cancel)
    {
        if (RemovalNotice is { } notice)
        {
            await stream.WriteAsync(Frames.Of(1, notice), cancel);
        }

        await stream.ShutdownAsync();
        if (_nodes.Contains(daemon.NodeId) && settings.Trust.Nodes.Find(daemon.NodeId) is { } listed)
        {
            throw new InvalidDataException(LinkProblems.UnlistedKey(listed.Name).TrimEnd('.'));
        }

        throw new InvalidDataException($"the connecting host has the cluster key, but its node ID {daemon.NodeId} is not in this node's nodes.conf. "
            + "If that node was just added, it will connect once the new node list has arrived here; if it was removed, stop ha on it");
    }

    private async Task Read(SslStream stream, LinkMember daemon, Func<bool> mayStayOpen, CancellationToken cancel)
    {
        void Receive(long number, ReadOnlyMemory<byte> message) => connectedPeers.Receive(
            daemon, number, mayStayOpen() ? message : throw new IOException("the peer's key is no longer accepted"));

        var (isClosedByPeer, isOrderly) = (false, false);
        connectedPeers.Open(daemon);
        try
        {
            await Frames.Read(stream, Receive, cancel);
            (isClosedByPeer, isOrderly) = (true, true);
        }
        catch (Exception e) when (Handshake.IsClosedByPeer(e))
        {
            isClosedByPeer = true;
        }
        finally
        {
            connectedPeers.Close(daemon, isClosedByPeer, isOrderly);
        }
    }

    private void ReportOnce(IPAddress from, Exception fault)
    {
        lock (_reported)
        {
            if (_reported.Count < MaxReported && _reported.Add(from))
            {
                events.OnWarning(fault is InvalidDataException ? $"Refused a connection from {from}: {fault.Message}."
                    : $"Refused a connection from {from}, which does not have this node's cluster key. If that host is a cluster node, either it or this node has the wrong key. Run 'ha status' on both nodes.");
            }
        }
    }
}
