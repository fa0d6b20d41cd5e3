using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Tests.Engine;

/// <summary>Engines, the wires between them and the kernels under them, in virtual time: hello every 200 ms, lost after
/// a second, a way of one millisecond.</summary>
internal sealed class ViewWorld
{
    public static readonly ViewConfig Config = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1));

    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> _due = new();
    private readonly Dictionary<uint, TestHost> _hosts = [];
    private readonly HashSet<(uint From, uint To)> _cut = [];
    private readonly ValueList<LinkNode> _nodes;
    private readonly Random _random = new(1);
    private long _count;
    private uint _process;

    public ViewWorld(int nodes)
    {
        _nodes = Enumerable.Range(1, nodes).Select(node => new LinkNode((uint)node, $"n{node}", 1)).ToValueList();
        foreach (var node in _nodes)
        {
            _hosts.Add(node.NodeId, new TestHost());
        }
    }

    public TimeSpan Now { get; private set; }

    /// <summary>One message in so many is lost; zero for none.</summary>
    public int LostOneIn { get; set; }

    public IEnumerable<uint> Nodes => _hosts.Keys;

    public TestHost this[uint node] => _hosts[node];

    /// <summary>A world in which all programs run, and are together.</summary>
    public static ViewWorld Together(int nodes)
    {
        var world = new ViewWorld(nodes);
        world.StartAll();
        Assert.True(world.RunUntil(world.IsTogether, TimeSpan.FromSeconds(2)), world.ToString());
        return world;
    }

    public void StartAll() => _nodes.ToList().ForEach(node => Start(node.NodeId));

    public void Start(uint node)
    {
        _hosts[node].IsOn = true;
        _hosts[node].State = ViewMachine.Start(new LinkMember(node, ++_process), _nodes, Now);
        Step(node, new ViewInput.TimePassed());
        var members = new ViewInput.MembersKnown(
            _hosts.Values.Select(host => host.State?.Self).OfType<LinkMember>().ToValueList());
        Nodes.ToList().ForEach(other => Step(other, members));
    }

    /// <summary>From now on a program believes that these are the members.</summary>
    public void Know(uint node, params uint[] members) => Step(
        node, new ViewInput.MembersKnown(members.Select(member => _hosts[member].State!.Self).ToValueList()));

    /// <summary>Ends the program; the kernel closes its connections.</summary>
    public void Kill(uint node)
    {
        var self = _hosts[node].State!.Self;
        _hosts[node].State = null;
        foreach (var other in Nodes.Where(other => other != node).ToList())
        {
            Travel(node, other, () => Step(other, new ViewInput.DaemonExited(self)));
        }
    }

    public void PowerOff(uint node)
    {
        _hosts[node].IsOn = false;
        _hosts[node].State = null;
    }

    public void Pause(uint node, bool isPaused)
    {
        var host = _hosts[node];
        host.IsPaused = isPaused;
        if (!isPaused)
        {
            Step(node, new ViewInput.TimePassed());
            host.Held.ForEach(input => Step(node, input));
            host.Held.Clear();
        }
    }

    public void Cut(uint one, uint other, bool isCut = true)
    {
        foreach (var wire in ((uint, uint)[])[(one, other), (other, one)])
        {
            _ = isCut ? _cut.Add(wire) : _cut.Remove(wire);
        }
    }

    public void CutOff(uint node, bool isCut = true) =>
        Nodes.Where(other => other != node).ToList().ForEach(other => Cut(node, other, isCut));

    /// <summary>False when the engine takes nothing now.</summary>
    public bool Say(uint node, string text)
    {
        if (_hosts[node] is not { IsPaused: false, State.CanSend: true })
        {
            return false;
        }

        Step(node, new ViewInput.Multicast(System.Text.Encoding.UTF8.GetBytes(text)));
        return true;
    }

    public bool IsTogether() => AreTogether([.. Nodes]);

    public bool AreTogether(uint[] nodes) => nodes.All(node =>
        _hosts[node].State?.View is { } view && view.Ring == _hosts[nodes[0]].State?.View?.Ring
        && view.Members.Select(member => member.NodeId).SequenceEqual(nodes));

    public void Run(TimeSpan length) => RunUntil(() => false, length);

    public bool RunUntil(Func<bool> isReached, TimeSpan bound)
    {
        var end = Now + bound;
        while (!isReached())
        {
            if (!_due.TryPeek(out _, out var next) || next.At > end)
            {
                Now = end;
                return false;
            }

            Now = next.At;
            _due.Dequeue()();
        }

        return true;
    }

    public override string ToString() => $"{Now.TotalSeconds:0.000} s: " + string.Join("; ", _hosts.Select(host =>
        $"{host.Key}: {host.Value.State?.View} led by {host.Value.State?.Leader}"));

    private void After(TimeSpan delay, Action action) => _due.Enqueue(action, (Now + delay, ++_count));

    private void Travel(uint from, uint to, Action arrive) => After(TimeSpan.FromMilliseconds(1), () =>
    {
        if (!_cut.Contains((from, to)) && _hosts[from].IsOn && _hosts[to].IsOn)
        {
            arrive();
        }
    });

    private void Step(uint node, ViewInput input)
    {
        var host = _hosts[node];
        if (host.State is null || host.IsPaused)
        {
            host.Held.AddRange(host.State is null || input is ViewInput.TimePassed ? [] : [input]);
            return;
        }

        (host.State, var effects) = ViewMachine.Step(Config, host.State, input, Now);
        var (self, due) = (host.State.Self, ViewMachine.DueAt(Config, host.State));
        After(due > Now ? due - Now : TimeSpan.Zero, () =>
        {
            if (host.State?.Self == self && Now >= ViewMachine.DueAt(Config, host.State))
            {
                Step(node, new ViewInput.TimePassed());
            }
        });
        foreach (var effect in effects)
        {
            Carry(node, host, effect);
        }
    }

    private void Carry(uint node, TestHost host, ViewEffect effect)
    {
        switch (effect)
        {
            case ViewEffect.Publish tell:
                host.Events.Add((Now, tell.Event));
                break;
            case ViewEffect.ProbeHost ask:
                Travel(node, ask.Node, () =>
                {
                    var isEmpty = _hosts[ask.Node].State is null;
                    Travel(ask.Node, node, () => Step(node, new ViewInput.HostAnswered(ask.Node, isEmpty)));
                });
                break;
            case ViewEffect.Send send when LostOneIn == 0 || _random.Next(LostOneIn) > 0:
                var program = _hosts[send.To].State?.Self;
                Travel(node, send.To, () =>
                {
                    if (program is not null && _hosts[send.To].State?.Self == program)
                    {
                        Step(send.To, new ViewInput.Received(node, send.Message));
                    }
                });
                break;
        }
    }
}

/// <summary>A host of the world, and what its engine told its program.</summary>
internal sealed class TestHost
{
    public ViewState? State { get; set; }

    public bool IsOn { get; set; }

    public bool IsPaused { get; set; }

    public List<ViewInput> Held { get; } = [];

    public List<(TimeSpan At, LinkEvent Event)> Events { get; } = [];

    public List<LinkEvent.QuorumChanged> Views =>
        [.. Events.Select(told => told.Event).OfType<LinkEvent.QuorumChanged>()];

    /// <summary>What was delivered in each view, in its order.</summary>
    public Dictionary<RingId, List<string>> Delivered()
    {
        var delivered = new Dictionary<RingId, List<string>>();
        var ring = default(RingId);
        foreach (var (_, happened) in Events)
        {
            if (happened is LinkEvent.RingChanged changed)
            {
                Assert.True(delivered.TryAdd(changed.Ring, []), $"{changed.Ring} comes twice");
                ring = changed.Ring;
            }
            else if (happened is LinkEvent.Delivered message)
            {
                delivered[ring].Add(System.Text.Encoding.UTF8.GetString(message.Message.Span));
            }
        }

        return delivered;
    }
}
