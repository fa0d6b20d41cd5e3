using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Threading.Channels;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Engine.Transport;

/// <summary>The outbound connections to one peer, one per network, which reconnect automatically. Every message is sent
/// on all of them, so the failure of one network causes no loss or delay.</summary>
internal sealed class PeerConnection(
    MeshSettings settings, MeshPeer peer, ConnectedPeers connectedPeers, IMeshEvents events, long firstNumber)
{
    // The maximum send backlog of a connection. If a peer stops reading, the connection is closed, and the lost
    // messages lead to a new view.
    private const int MaxBacklogBytes = 16 * 1024 * 1024;
    private const int LargestWrite = 64 * 1024;

    private static readonly TimeSpan s_shortestRetry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestRetry = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly List<SendQueue> _open = [];

    // The frames that wait for Flush, or for the next message that is not held.
    private readonly List<byte[]> _held = [];
    private readonly SemaphoreSlim _wake = new(0, 1);
    private readonly SortedDictionary<RetainedKind, byte[]> _retained = [];
    private readonly HashSet<IPEndPoint> _otherKeyAt = [];
    private long _number = firstNumber;
    private string _lastWarning = "";
    private bool _hasUnlistedKey;
    private bool _isRefused;
    private PacketLoss _loss = PacketLoss.None;

    /// <summary>The sequence number of the last message sent.</summary>
    public long Number
    {
        get
        {
            lock (_gate)
            {
                return _number;
            }
        }
    }

    /// <summary>The failure detection time, from which the timeouts of new connections are derived.</summary>
    public TimeSpan LostAfter { get; set; } = settings.LostAfter;

    /// <summary>Returns the state of the connections with this peer. Call it about once a second.</summary>
    public PeerLinks Links(TimeSpan now)
    {
        var (all, heardAgo) = (connectedPeers.CountOf(peer.Node), connectedPeers.HeardAgo(peer.Node));
        lock (_gate)
        {
            _loss = _loss.After(_open.Select(path => path.NewTraffic()), now);
            return new PeerLinks(
                _open.Count, Math.Max(0, all - _open.Count),
                peer.Addresses.Where(address => !_open.Exists(path => path.Address.Equals(address))).ToValueList())
            {
                HasOtherKey = _otherKeyAt.Count > 0,
                HasUnlistedKey = _hasUnlistedKey,
                LosesPackets = _loss.IsSevere,
                KeepsLosingPackets = _loss.IsLasting,
                HeardAgo = heardAgo,
            };
        }
    }

    /// <summary>Maintains the connections until it is canceled.</summary>
    public Task Run(CancellationToken cancel) =>
        Task.WhenAll(peer.Addresses.Select((address, network) =>
            Task.Run(() => MaintainConnection(address, network, cancel), CancellationToken.None)));

    /// <summary>Queues a message on all open connections. If none is open, the message is dropped, unless it is
    /// retained for the next connection.</summary>
    /// <param name="message">The encoded message.</param>
    /// <param name="retainAs">The kind under which the message is retained and sent again on each new connection;
    /// <see cref="RetainedKind.None"/> if it is not retained.</param>
    /// <returns>False if no connection is open.</returns>
    public bool Send(byte[] message, RetainedKind retainAs, bool isHeld = false)
    {
        lock (_gate)
        {
            if (retainAs != RetainedKind.None)
            {
                _retained[retainAs] = message;
            }

            if (_open.Count == 0)
            {
                return false;
            }

            _held.Add(Frames.Of(++_number, message));
            if (!isHeld)
            {
                Flush();
            }

            return true;
        }
    }

    /// <summary>Sends the held messages in one write. Returns false if there were none.</summary>
    public bool Flush()
    {
        lock (_gate)
        {
            if (_held.Count == 0)
            {
                return false;
            }

            var frames = _held is [var only] ? only : Frames.Join(_held);
            _held.Clear();
            _open.ForEach(path => path.Add(frames));
            return true;
        }
    }

    /// <summary>Ends the reconnect backoff, because the peer has just connected to this node and is
    /// reachable.</summary>
    public void Wake()
    {
        lock (_gate)
        {
            if (_open.Count == 0 && _wake.CurrentCount == 0)
            {
                _wake.Release();
            }
        }
    }

    /// <summary>Records that the peer has connected with its own node key, but with another cluster key.</summary>
    public void NoteOtherKey()
    {
        lock (_gate)
        {
            _otherKeyAt.UnionWith(peer.Addresses.Except(_open.Select(path => path.Address)));
        }
    }

    /// <summary>Probes on each network whether the kernel of the peer's host responds to a TCP connect.</summary>
    public Task ProbeHost(CancellationToken cancel) =>
        Task.WhenAll(peer.Addresses.Select((address, network) => ProbeHost(address, network, cancel)));

    // Creates a socket bound to this node's address on the network, because peers recognize cluster nodes by their
    // source address.
    /// <summary>Returns whether the peer's port accepts a new connection on any network.</summary>
    public async Task<bool> Accepts() => (await Task.WhenAll(peer.Addresses.Select(
        (address, network) => TryConnect(address, network, CancellationToken.None)))).Contains(null);

    private Socket NewSocket(IPEndPoint to, int network)
    {
        var socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (network < settings.Listen.Count && settings.Listen[network].AddressFamily == to.AddressFamily)
        {
            try
            {
                socket.Bind(new IPEndPoint(settings.Listen[network].Address, 0));
            }
            catch (SocketException)
            {
                socket.Dispose();
                throw;
            }
        }

        return socket;
    }

    private async Task ProbeHost(IPEndPoint address, int network, CancellationToken cancel)
    {
        var error = await TryConnect(address, network, cancel);
        if (error is null || Handshake.IsClosedByPeer(error))
        {
            events.OnHostAnswered(peer.Node, isEmpty: error is not null);
        }
    }

    // Returns the error, or null if the peer has accepted the connection.
    private async Task<Exception?> TryConnect(IPEndPoint address, int network, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(LostAfter / 2);
        try
        {
            using var socket = NewSocket(address, network);
            await socket.ConnectAsync(address, limit.Token);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e;
        }
    }

    /// <summary>Keeps one network's connection open, reconnecting with exponential backoff. The backoff begins only
    /// when the peer counts as failed, so that a pause that ends in time is not prolonged by it.</summary>
    private async Task MaintainConnection(IPEndPoint address, int network, CancellationToken cancel)
    {
        var retry = s_shortestRetry;
        long? closedAt = null;
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                if (await RunConnection(address, network, cancel))
                {
                    retry = s_shortestRetry;
                    closedAt = TimeProvider.System.GetTimestamp();
                }
            }
            catch (KeyRetiredException e) when (settings.Trust.Accepts(peer.Node, e.Peer))
            {
                SetOtherKey(address, hasOtherKey: true);
                events.OnKeyRetired(peer.Node);
            }
            catch (Exception e) when (e is SocketException or IOException or AuthenticationException
                or InvalidDataException or OperationCanceledException or ObjectDisposedException)
            {
                _hasUnlistedKey = false;
                Explain(address, e);
                if (Handshake.IsClosedByPeer(e))
                {
                    // A daemon that has learned that its key is retired stops listening, and still has that key.
                    events.OnHostAnswered(peer.Node, isEmpty: true);
                }
                else
                {
                    SetOtherKey(address, e is AuthenticationException);
                }
            }

            try
            {
                await _wake.WaitAsync(retry, cancel);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            if (closedAt is not { } at || TimeProvider.System.GetElapsedTime(at) >= LostAfter)
            {
                retry = retry * 2 < s_longestRetry ? retry * 2 : s_longestRetry;
            }
        }
    }

    // Opens one connection and sends on it until it ends. Returns false if either side refused the other.
    private async Task<bool> RunConnection(IPEndPoint address, int network, CancellationToken cancel)
    {
        using var socket = NewSocket(address, network);
        Handshake.Prepare(socket, EngineTiming.StallLimit(LostAfter));
        Handshake.LimitSegmentSize(socket);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Handshake.ConnectTimeoutAmong(settings.Peers.Count, EngineTiming.StallLimit(LostAfter)));
        await socket.ConnectAsync(address, limit.Token);
        limit.CancelAfter(Handshake.TimeoutAmong(settings.Peers.Count));
        await using var stream = new SslStream(new NetworkStream(socket));
        var (daemon, identity) = await Handshake.Connect(stream, settings.Trust, settings.Self, peer.Node, limit.Token);
        var isListed = settings.Trust.Accepts(peer.Node, identity);
        (_lastWarning, _hasUnlistedKey, _isRefused) = ("", !isListed, false);
        SetOtherKey(address, false);
        if (!isListed)
        {
            return false;
        }

        connectedPeers.Open(daemon);
        var (isClosedByPeer, isOrderly) = (false, false);
        var mayStayOpen = settings.Trust.Watch(peer.Node, identity, settings.Self.NodeId < peer.Node);
        using var path =
            new SendQueue(socket, address, mayStayOpen, CancellationTokenSource.CreateLinkedTokenSource(cancel));
        try
        {
            lock (_gate)
            {
                Flush();
                _open.Add(path);
                foreach (var message in _retained.Values)
                {
                    path.Add(Frames.Of(++_number, message));
                }
            }

            var listening = Listen(stream, daemon, mayStayOpen, path.Cancel);
            var first = await Task.WhenAny(path.Write(stream), listening);

            // A write can fail inside Send, which holds the lock, so the cleanup must run on another thread.
            await Task.Yield();
            isClosedByPeer = first is { IsFaulted: true, Exception.InnerException: { } fault }
                ? Handshake.IsClosedByPeer(fault) : first.IsCompletedSuccessfully;
            isOrderly = first == listening && first.IsCompletedSuccessfully;
        }
        finally
        {
            lock (_gate)
            {
                _open.Remove(path);
            }

            path.End();
            connectedPeers.Close(daemon, isClosedByPeer && !cancel.IsCancellationRequested, isOrderly);
        }

        return !_isRefused;
    }

    // Reads from an outbound connection to detect when it closes. A peer sends only one message on such a connection:
    // its node list, if this node is not in that list.
    private Task Listen(SslStream stream, LinkMember daemon, Func<bool> mayStayOpen, CancellationToken cancel)
    {
        void OnRefusal(long _, ReadOnlyMemory<byte> message)
        {
            _isRefused = true;
            if (mayStayOpen())
            {
                events.OnMessage(daemon, message);
            }
        }

        return Frames.Read(stream, OnRefusal, cancel);
    }

    private void SetOtherKey(IPEndPoint address, bool hasOtherKey)
    {
        lock (_gate)
        {
            _ = hasOtherKey ? _otherKeyAt.Add(address) : _otherKeyAt.Remove(address);
        }
    }

    private void Explain(IPEndPoint address, Exception fault)
    {
        var why = fault switch
        {
            AuthenticationException => $"The node at {address} has a different cluster key. {LinkProblems.KeyAdvice}",
            InvalidDataException => $"Cannot connect to {address}: {fault.Message}.",
            _ => "",
        };
        if (why.Length > 0 && why != _lastWarning)
        {
            _lastWarning = why;
            events.OnWarning(why);
        }
    }

    private sealed class SendQueue(
        Socket socket, IPEndPoint address, Func<bool> mayStayOpen, CancellationTokenSource ended) : IDisposable
    {
        // The sender writes to the non-blocking socket itself. Waking another thread would cost more than the write.
        private readonly Channel<byte[]> _frames = Channel.CreateUnbounded<byte[]>(
            new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

        private long _waiting;
        private TcpCounters _counters;

        public IPEndPoint Address => address;

        public CancellationToken Cancel => ended.Token;

        public TcpCounters NewTraffic()
        {
            var before = _counters;
            _counters = TcpCounters.Of(socket);
            return _counters.Since(before);
        }

        public void Add(byte[] frame)
        {
            if (Interlocked.Add(ref _waiting, frame.Length) > MaxBacklogBytes || !mayStayOpen())
            {
                End();
                return;
            }

            _frames.Writer.TryWrite(frame);
        }

        public void End()
        {
            _frames.Writer.TryComplete();
            ended.Cancel();
        }

        // Writes the queued frames, batching those that are waiting into one write.
        public async Task Write(SslStream stream)
        {
            var buffer = new MemoryStream();
            while (await _frames.Reader.WaitToReadAsync(ended.Token))
            {
                while (buffer.Length < LargestWrite && _frames.Reader.TryRead(out var frame))
                {
                    buffer.Write(frame);
                }

                await stream.WriteAsync(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), ended.Token);
                Interlocked.Add(ref _waiting, -buffer.Length);
                buffer.SetLength(0);
                if (buffer.Capacity > LargestWrite)
                {
                    buffer.Capacity = 0;
                }
            }
        }

        public void Dispose() => ended.Dispose();
    }
}

/// <summary>The kinds of message that are retained for new connections. The latest message of each kind is sent first
/// on every new connection.</summary>
internal enum RetainedKind
{
    /// <summary>The message is not retained.</summary>
    None,

    /// <summary>The node list.</summary>
    Nodes,

    /// <summary>A heartbeat.</summary>
    Hello,

    /// <summary>The Akka.Cluster join status.</summary>
    Belongs,
}
