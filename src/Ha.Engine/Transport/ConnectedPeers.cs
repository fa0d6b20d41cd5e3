using Ha.Actors.Messaging;

namespace Ha.Engine.Transport;

/// <summary>Counts the inbound and outbound connections of each peer daemon, and drops duplicate messages. If a peer's
/// host closes the last connection, the peer's daemon has exited. A running daemon would close only one connection at a
/// time, and reconnect.</summary>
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
        }
    }

    /// <summary>Unregisters a connection.</summary>
    /// <param name="daemon">The daemon at the other end.</param>
    /// <param name="isClosedByPeer">True if the peer's host closed or reset the connection, and false after a timeout
    /// or local close.</param>
    public void Close(LinkMember daemon, bool isClosedByPeer)
    {
        bool isLast;
        lock (_gate)
        {
            isLast = --_entries[daemon].Connections == 0;
            if (isLast)
            {
                _entries.Remove(daemon);
            }
        }

        if (isClosedByPeer)
        {
            events.OnHostAnswered(daemon.NodeId, isLast);
            if (isLast)
            {
                events.OnPeerExited(daemon);
            }
        }
    }

    /// <summary>Passes a message on unless it is a duplicate. The same message can arrive on each network.</summary>
    public void Receive(LinkMember daemon, long number, ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue(daemon, out var entry) && number > entry.LastNumber)
            {
                entry.LastNumber = number;
                events.OnMessage(daemon, message);
            }
        }
    }

    private sealed class Entry
    {
        public int Connections { get; set; }

        public long LastNumber { get; set; }
    }
}
