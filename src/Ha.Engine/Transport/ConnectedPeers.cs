using Ha.Actors.Messaging;

namespace Ha.Engine.Transport;

/// <summary>Counts the inbound and outbound connections of each peer daemon, and drops duplicate messages. If a peer's
/// host closes all connections, at least one of them with a FIN, the peer's daemon has exited. A running daemon would
/// close only one connection at a time, and reconnect. Resets alone prove nothing, because firewalls send them too. The
/// kernel of a killed daemon always sends a FIN on its outbound connections, which have no unread data.</summary>
internal sealed class ConnectedPeers(IMeshEvents events)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LinkMember, Entry> _entries = [];

    /// <summary>Registers a new connection with a daemon.</summary>
    public void Open(LinkMember daemon)
    {
        lock (_gate)
        {
            if (!_entries.TryGetValue(daemon, out var entry))
            {
                _entries.Add(daemon, entry = new Entry());
            }

            entry.Connections++;
            entry.HasSeenFin = false;
        }
    }

    /// <summary>Unregisters a connection.</summary>
    /// <param name="daemon">The daemon at the other end.</param>
    /// <param name="isClosedByPeer">True if the peer's host closed or reset the connection, and false after a timeout
    /// or local close.</param>
    /// <param name="isOrderly">True if the connection ended with a FIN.</param>
    public void Close(LinkMember daemon, bool isClosedByPeer, bool isOrderly)
    {
        bool hasExited;
        lock (_gate)
        {
            var entry = _entries[daemon];
            entry.HasSeenFin |= isOrderly;
            if (--entry.Connections > 0)
            {
                return;
            }

            _entries.Remove(daemon);
            events.OnPeerDisconnected(daemon);
            hasExited = isClosedByPeer && entry.HasSeenFin;
        }

        if (hasExited)
        {
            events.OnPeerExited(daemon);
            events.OnHostAnswered(daemon.NodeId, isEmpty: true);
        }
    }

    /// <summary>Returns the number of inbound and outbound connections with a node.</summary>
    public int CountOf(uint node)
    {
        lock (_gate)
        {
            return _entries.Where(entry => entry.Key.NodeId == node).Sum(entry => entry.Value.Connections);
        }
    }

    /// <summary>Returns the time since the node's last message on a connection that is still open.</summary>
    public TimeSpan HeardAgo(uint node)
    {
        lock (_gate)
        {
            return TimeProvider.System.GetElapsedTime(_entries.Where(entry => entry.Key.NodeId == node)
                .Select(entry => entry.Value.HeardAt).DefaultIfEmpty().Max());
        }
    }

    /// <summary>Passes a message on unless it is a duplicate. The same message can arrive on each network.</summary>
    public void Receive(LinkMember daemon, long number, ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(daemon, out var entry) && number > entry.LastNumber)
            {
                (entry.LastNumber, entry.HeardAt) = (number, TimeProvider.System.GetTimestamp());
                events.OnMessage(daemon, message);
            }
        }
    }

    private sealed class Entry
    {
        public int Connections { get; set; }

        public bool HasSeenFin { get; set; }

        public long LastNumber { get; set; }

        public long HeardAt { get; set; }
    }
}
