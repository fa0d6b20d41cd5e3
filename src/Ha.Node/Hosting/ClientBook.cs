using System.Net;
using Ha.Resources.Agents.Vip;

namespace Ha.Node.Hosting;

/// <summary>Who has connections with an address that moves: each node tells the others, so that the next one that has
/// the address can make clients of a lost host come back at once.</summary>
internal sealed class ClientBook : IDisposable
{
    /// <summary>More are in no letter: those that nobody nudges find out by themselves.</summary>
    public const int MostConnections = 1000;

    // All letters together: they share the wire with what the cluster decides.
    private const int BytesPerSecond = 16 * 1024;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    // Some clients hear of the new host a moment later.
    private static readonly int[] s_nudgesMs = [0, 50, 600, 1500];

    private readonly Func<IReadOnlyCollection<IPAddress>, IEnumerable<ClientConnection>> _look;
    private readonly Func<IReadOnlyList<string>> _peers;
    private readonly Action<string, byte[]> _post;
    private readonly Action<ClientConnection> _nudge;
    private readonly TimeProvider _time;
    private readonly Action<string> _log;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<IPAddress, IReadOnlyList<ClientConnection>> _elsewhere = [];
    private readonly ITimer _timer;
    private HashSet<ClientConnection> _seen = [];
    private HashSet<ClientConnection> _told = [];
    private IReadOnlyCollection<IPAddress> _held = [];
    private long _quietUntil;

    /// <summary>Begins.</summary>
    /// <param name="look">Gives the connections with some addresses of this host.</param>
    /// <param name="peers">The other nodes that are there.</param>
    /// <param name="post">Sends a letter to a node, which may get lost.</param>
    /// <param name="nudge">Makes a client find out.</param>
    /// <param name="time">The clock.</param>
    /// <param name="log">What people may want to know.</param>
    public ClientBook(
        Func<IReadOnlyCollection<IPAddress>, IEnumerable<ClientConnection>> look, Func<IReadOnlyList<string>> peers,
        Action<string, byte[]> post, Action<ClientConnection> nudge, TimeProvider time, Action<string> log)
    {
        (_look, _peers, _post, _nudge, _time, _log) = (look, peers, post, nudge, time, log);
        _timer = time.CreateTimer(_ => LookAndRest(), null, s_interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The connections of this host, as its kernel has them.</summary>
    public static IEnumerable<ClientConnection> OfHost(IReadOnlyCollection<IPAddress> addresses)
    {
        try
        {
            return [.. ((string[])["/proc/net/tcp", "/proc/net/tcp6"]).Where(File.Exists)
                .SelectMany(table => ClientConnection.In(File.ReadLines(table), addresses))];
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>The addresses that resources of this host have now.</summary>
    public void Holds(IReadOnlyCollection<IPAddress> addresses) => Volatile.Write(ref _held, addresses);

    /// <summary>An address has come to this host: whoever talked to it elsewhere is told.</summary>
    public void Came(IPAddress address)
    {
        IReadOnlyList<ClientConnection>? clients;
        lock (_gate)
        {
            _elsewhere.Remove(address, out clients);
        }

        if (clients is { Count: > 0 })
        {
            _log($"{clients.Count} clients of {address} are told that their connection is gone");
            _ = Nudge(clients);
        }
    }

    /// <summary>A letter came.</summary>
    /// <returns>False when it is about something else.</returns>
    public bool Heard(ReadOnlyMemory<byte> letter)
    {
        if (ClientLetter.Decode(letter.Span) is not { } found)
        {
            return false;
        }

        lock (_gate)
        {
            foreach (var (address, clients) in found)
            {
                _elsewhere[address] = clients;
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

    // A host with very many connections is looked at less often: a hundredth of a core is enough.
    private void LookAndRest()
    {
        var began = _time.GetTimestamp();
        Look();
        var rest = _time.GetElapsedTime(began) * 100;
        _timer.Change(rest > s_interval ? rest : s_interval, Timeout.InfiniteTimeSpan);
    }

    // Only what is there for a while is worth a word: who asks once for each page comes again by himself.
    private void Look()
    {
        var held = Volatile.Read(ref _held);
        if (held.Count == 0 || _time.GetTimestamp() < Volatile.Read(ref _quietUntil))
        {
            return;
        }

        var now = _look(held).Take(MostConnections).ToHashSet();
        var lasting = now.Where(_seen.Contains).ToHashSet();
        _seen = now;
        var peers = _peers();
        if (peers.Count == 0 || lasting.SetEquals(_told))
        {
            return;
        }

        var letter = ClientLetter.Encode(held, lasting);
        foreach (var peer in peers)
        {
            _post(peer, letter);
        }

        _told = lasting;
        Volatile.Write(
            ref _quietUntil,
            _time.GetTimestamp() + (_time.TimestampFrequency * letter.Length * peers.Count / BytesPerSecond));
    }

    private async Task Nudge(IReadOnlyList<ClientConnection> clients)
    {
        try
        {
            var before = 0;
            foreach (var after in s_nudgesMs)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(after - before), _time, _end.Token).ConfigureAwait(false);
                before = after;
                foreach (var client in clients)
                {
                    _nudge(client);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The program ends.
        }
    }
}
