using System.Net;
using Ha.Resources.Agents.Vip;

namespace Ha.Daemon.Hosting;

/// <summary>Shares the TCP connections on this node's virtual IPs with the other nodes. After a failover, the new owner
/// of an address sends tickle ACKs, so that the failed host's clients reconnect immediately.</summary>
internal sealed class ConnectionTracker : IDisposable
{
    /// <summary>The maximum number of connections in a message. Other clients get no tickle ACK and detect the failover
    /// on their own.</summary>
    public const int MaxConnections = 1000;

    // The bandwidth limit across all peers, because these messages share the network with the replicated log.
    private const int BytesPerSecond = 16 * 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    // When tickle ACKs are sent, in milliseconds after this host acquires the address. They are repeated because some
    // clients learn the new host's MAC address late.
    private static readonly int[] s_tickleTimesMs = [0, 50, 600, 1500];

    private readonly Func<IReadOnlyCollection<IPAddress>, IEnumerable<ClientConnection>> _listConnections;
    private readonly Func<IReadOnlyList<string>> _peers;
    private readonly Action<string, byte[]> _post;
    private readonly Action<ClientConnection> _sendTickle;
    private readonly TimeProvider _time;
    private readonly Action<string> _log;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, IReadOnlyList<ClientConnection>> _remoteConnections = [];
    private readonly ITimer _timer;
    private HashSet<ClientConnection> _seen = [];
    private HashSet<ClientConnection> _lastSent = [];
    private IReadOnlyCollection<IPAddress> _held = [];
    private long _quietUntil;

    /// <summary>Starts polling the local connections.</summary>
    /// <param name="listConnections">Lists the TCP connections on the given local addresses.</param>
    /// <param name="peers">Returns the other online nodes.</param>
    /// <param name="post">Sends a best-effort direct message to a node.</param>
    /// <param name="sendTickle">Sends a tickle ACK for a connection.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">Logs informational messages.</param>
    public ConnectionTracker(
        Func<IReadOnlyCollection<IPAddress>, IEnumerable<ClientConnection>> listConnections,
        Func<IReadOnlyList<string>> peers,
        Action<string, byte[]> post, Action<ClientConnection> sendTickle, TimeProvider time, Action<string> log)
    {
        (_listConnections, _peers, _post, _sendTickle, _time, _log) =
            (listConnections, peers, post, sendTickle, time, log);
        _timer = time.CreateTimer(_ => PollAndReschedule(), null, s_interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sets the virtual IPs that are currently active on this host.</summary>
    public void SetLocalAddresses(IReadOnlyCollection<IPAddress> addresses) => Volatile.Write(ref _held, addresses);

    /// <summary>Called when a virtual IP has moved to this host. Sends tickle ACKs to the clients that were connected
    /// to it on the previous host.</summary>
    public void OnAddressAcquired(IPAddress address)
    {
        IReadOnlyList<ClientConnection>? clients;
        lock (_gate)
        {
            _remoteConnections.Remove(address, out clients);
        }

        if (clients is { Count: > 0 })
        {
            _log($"Sending TCP tickle ACKs to {clients.Count} clients of {address}, so that they reconnect.");
            _ = SendTickles(clients);
        }
    }

    /// <summary>Stores a peer's connection list.</summary>
    /// <returns>False if the message is of another type.</returns>
    public bool TryHandleMessage(ReadOnlyMemory<byte> message)
    {
        if (ConnectionListCodec.Decode(message.Span) is not { } found)
        {
            return false;
        }

        lock (_gate)
        {
            foreach (var (address, clients) in found)
            {
                _remoteConnections[address] = clients;
            }
        }

        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _timer.Dispose();
        _end.Cancel();
        _end.Dispose();
    }

    // Polls less often if a poll is slow, as with very many connections, to use at most about 1% of a CPU.
    private void PollAndReschedule()
    {
        var began = _time.GetTimestamp();
        Poll();
        var rest = _time.GetElapsedTime(began) * 100;
        _timer.Change(rest > s_interval ? rest : s_interval, Timeout.InfiniteTimeSpan);
    }

    // Sends this host's connection list to the peers if it has changed. Only connections seen in two consecutive polls
    // are included, because clients with short-lived connections reconnect anyway.
    private void Poll()
    {
        var held = Volatile.Read(ref _held);
        if (held.Count == 0 || _time.GetTimestamp() < Volatile.Read(ref _quietUntil))
        {
            return;
        }

        var now = _listConnections(held).Take(MaxConnections).ToHashSet();
        var lasting = now.Where(_seen.Contains).ToHashSet();
        _seen = now;
        var peers = _peers();
        if (peers.Count == 0 || lasting.SetEquals(_lastSent))
        {
            return;
        }

        var message = ConnectionListCodec.Encode(held, lasting);
        foreach (var peer in peers)
        {
            _post(peer, message);
        }

        _lastSent = lasting;
        Volatile.Write(
            ref _quietUntil,
            _time.GetTimestamp() + (_time.TimestampFrequency * message.Length * peers.Count / BytesPerSecond));
    }

    private async Task SendTickles(IReadOnlyList<ClientConnection> clients)
    {
        try
        {
            var before = 0;
            foreach (var after in s_tickleTimesMs)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(after - before), _time, _end.Token);
                before = after;
                foreach (var client in clients)
                {
                    _sendTickle(client);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The daemon is shutting down.
        }
    }
}
