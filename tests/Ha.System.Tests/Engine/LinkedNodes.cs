using System.Net;
using System.Net.Sockets;
using Ha.Actors.Messaging;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Tests.Engine;

/// <summary>Real engines on loopback addresses, each with two networks, and what they tell.</summary>
internal sealed class LinkedNodes : IDisposable
{
    private readonly object _gate = new();
    private readonly Dictionary<uint, EmbeddedLink> _links = [];
    private readonly Dictionary<uint, List<LinkEvent>> _told = [];
    private readonly ValueList<EngineNode> _nodes;
    private readonly NodeList _list;

    public LinkedNodes(int count)
    {
        Port = TestPorts.Next();
        _nodes = Enumerable.Range(1, count).Select(number => new EngineNode(
            (uint)number, $"n{number}", 1,
            [IPAddress.Parse($"127.7.1.{number}"), IPAddress.Parse($"127.7.2.{number}")])).ToValueList();

        // Two cores may have other work: what is tested here is no time.
        _list = new NodeList { Port = Port, LostAfter = TimeSpan.FromSeconds(4), LastId = (uint)count, Nodes = _nodes };
    }

    public byte[] Secret { get; } = ClusterKey.Generate();

    public int Port { get; }

    public List<string> Troubles { get; } = [];

    public Dictionary<uint, MemoryFiles> Files { get; } = [];

    public IPEndPoint DoorOf(int node) => new(_nodes[node - 1].Addresses[0], Port);

    public void Start(uint node, byte[]? secret = null, string? invited = null)
    {
        Files[node] = new MemoryFiles(Files.GetValueOrDefault(node)?.List ?? _list, secret ?? Secret);
        if (invited is not null)
        {
            Files[node].Invited.Add(invited);
        }

        var link = new EmbeddedLink($"n{node}", Files[node])
        {
            OnWarning = text => Change(() => Troubles.Add(text)),
        };
        _links[node] = link;
        Change(() => _told[node] = []);
        link.Start(happened => Change(() => _told[node].Add(happened)));
    }

    public void Stop(uint node)
    {
        _links[node].Dispose();
        _links.Remove(node);
    }

    public EmbeddedLink LinkOf(uint node) => _links[node];

    public void Say(uint node, byte[] message)
    {
        Wait(() => _links[node].Multicast(message) == SendOutcome.Sent, $"{node} can say something");
    }

    public bool AreTogether(params uint[] nodes)
    {
        var views = nodes.Select(node => _told[node].OfType<LinkEvent.RingChanged>().LastOrDefault()?.Ring).ToList();
        return views[0] is not null && views.All(ring => ring == views[0]) && nodes.All(node =>
            MembersOf(node).SequenceEqual(nodes));
    }

    public IEnumerable<uint> MembersOf(uint node) =>
        _told[node].OfType<LinkEvent.MembersChanged>().Last().Members.Select(member => member.NodeId);

    public ValueList<uint> HostsOf(uint node) => _told[node].OfType<LinkEvent.QuorumChanged>().Last().Nodes;

    public IEnumerable<string> KeyMismatchesOf(uint node) =>
        (_told[node].OfType<LinkEvent.ProblemsChanged>().LastOrDefault()?.Problems ?? [])
            .Where(problem => problem.Kind == PeerProblemKind.KeyMismatch).Select(problem => problem.Node);

    public int ViewsOf(uint node) => Read(() => _told[node].OfType<LinkEvent.RingChanged>().Count());

    public List<byte[]> Delivered(uint node) =>
        [.. _told[node].OfType<LinkEvent.Delivered>().Select(message => message.Message.ToArray())];

    /// <summary>Waits for what the engines tell, not for time.</summary>
    public void Wait(Func<bool> isReached, string what) => Eventually.True(
        () => Read(isReached), what,
        () => Read(() => $"{string.Join("; ", _told.Select(told => $"{told.Key}: {told.Value.LastOrDefault()}"))}; {string.Join("; ", Troubles)}"));

    public T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    public void Dispose() => _links.Values.ToList().ForEach(link => link.Dispose());

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            Monitor.PulseAll(_gate);
        }
    }
}

/// <summary>The files of an engine, in memory.</summary>
internal sealed class MemoryFiles(NodeList list, byte[] secret) : IEngineFiles
{
    private long _stamp;

    public NodeList List { get; private set; } = list;

    public long Stamp => Volatile.Read(ref _stamp);

    public NodeList? ReadNodes(out string error)
    {
        error = "";
        return List;
    }

    public ClusterKey? ReadKey(out string error)
    {
        error = "";
        return ClusterKey.Of(secret);
    }

    public string WriteNodes(NodeList list)
    {
        List = list;
        Interlocked.Increment(ref _stamp);
        return "";
    }

    public HashSet<string> Invited { get; } = [];

    public bool IsInvited(byte[] publicKey)
    {
        lock (Invited)
        {
            return Invited.Contains(Convert.ToBase64String(publicKey));
        }
    }

    public JoinData? ReadJoinData() => new(List, ClusterKey.Write(secret));

    public string CreateNodeKey() => "";

    public Task<bool> RecordKey(uint node, string key, CancellationToken cancel) => Task.FromResult(false);

    public uint? TryUse(byte[] publicKey, System.Net.IPAddress from)
    {
        lock (Invited)
        {
            return Invited.Remove(Convert.ToBase64String(publicKey)) ? 2 : null;
        }
    }
}
