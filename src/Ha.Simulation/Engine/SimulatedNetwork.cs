using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>Simulates corosync: totally ordered messages within each partition, membership and quorum. It loses
/// messages as corosync does: when a ring breaks, a message may have reached only some members, or only its
/// sender.</summary>
public sealed class SimulatedNetwork : ISimulatedNetwork
{
    private static readonly TimeSpan s_longestOrder = TimeSpan.FromMilliseconds(2);
    private const int LargestBatch = 8;

    private readonly SimulatedScheduler _scheduler;
    private readonly Random _random;
    private readonly SimulatedEngine[] _engines;
    private readonly ValueList<LinkNode> _nodes;
    private readonly List<(LinkMember Member, int UntilRing)> _ghosts = [];
    private int _ringCount;
    private int _version;

    /// <summary>Creates a network in which all engines are stopped.</summary>
    public SimulatedNetwork(SimulatedScheduler scheduler, Random random, IReadOnlyList<string> names,
        EngineFaults faults, IReadOnlyList<int>? votes = null)
    {
        _scheduler = scheduler;
        _random = random;
        Faults = faults;
        _nodes = names.Select((name, index) => new LinkNode((uint)(index + 1), name, votes?[index] ?? 1)).ToValueList();
        _engines = [.. names.Select((_, index) => new SimulatedEngine(scheduler, (uint)(index + 1)))];
    }

    /// <inheritdoc/>
    public EngineFaults Faults { get; set; }

    /// <inheritdoc/>
    public void StartEngine(uint node)
    {
        var engine = EngineOf(node);
        if (engine.IsUp)
        {
            return;
        }

        engine.IsUp = true;
        engine.IsFrozen = false;
        engine.HasSeenAll = false;
        engine.BusyUntil = TimeSpan.Zero;
        if (engine.Link is { IsOpen: true } link)
        {
            link.Deliver(ConnectedOf(link));
        }

        Reform(_scheduler.Now, TimeSpan.FromMilliseconds(200 + _random.Next(300)));
    }

    /// <inheritdoc/>
    public void EndEngine(uint node, string reason)
    {
        var engine = EngineOf(node);
        if (!engine.IsUp)
        {
            return;
        }

        engine.IsUp = false;
        engine.ClearInbox();
        var ring = engine.Ring;
        engine.Ring = null;
        engine.Link?.Deliver(new LinkEvent.Lost(reason));
        if (ring is not null)
        {
            Reform(_scheduler.Now, Faults.DetectionTime);
        }
    }

    /// <inheritdoc/>
    public void Freeze(uint node)
    {
        EngineOf(node).IsFrozen = true;
        Reform(_scheduler.Now, Faults.DetectionTime);
    }

    /// <inheritdoc/>
    public void Thaw(uint node)
    {
        if (EngineOf(node).IsFrozen)
        {
            EngineOf(node).Thaw();
            Reform(_scheduler.Now, TimeSpan.FromMilliseconds(100 + _random.Next(1000)));
        }
    }

    /// <inheritdoc/>
    public void DropMessages(uint node, uint sender, int count) => EngineOf(node).PendingDrops[sender] = count;

    /// <inheritdoc/>
    public void PauseDaemon(uint node, bool isPaused)
    {
        // Corosync is a separate process, so suspending the daemon does not affect it.
    }

    /// <inheritdoc/>
    public void Congest(uint node, TimeSpan length) => EngineOf(node).BusyUntil = _scheduler.Now + length;

    /// <inheritdoc/>
    public bool CanReceive(uint listener, uint sender) =>
        EngineOf(listener).Side == EngineOf(sender).Side && !EngineOf(sender).IsMute;

    /// <inheritdoc/>
    public bool IsFrozen(uint node) => EngineOf(node).IsFrozen;

    /// <inheritdoc/>
    public void Split(IReadOnlyList<int> sides)
    {
        foreach (var engine in _engines)
        {
            engine.Side = sides[(int)engine.Node - 1];
        }

        Break();
        Reform(_scheduler.Now, Faults.DetectionTime);
    }

    /// <inheritdoc/>
    public void Mute(uint node, bool isMute)
    {
        if (EngineOf(node).IsMute != isMute)
        {
            EngineOf(node).IsMute = isMute;
            Flap(node);
        }
    }

    /// <inheritdoc/>
    public void Heal()
    {
        Faults = new EngineFaults { IsSameProcessId = Faults.IsSameProcessId };
        // Form a new ring only if the network was really broken. An unneeded membership change would hide bugs from
        // which the cluster recovers only on a new ring.
        var isWhole = _ghosts.Count == 0 && Array.TrueForAll(_engines, engine => engine is
            { Side: 0, IsMute: false, IsFrozen: false, IsUp: true, Ring.IsBroken: false });
        _ghosts.Clear();
        foreach (var engine in _engines)
        {
            engine.Side = 0;
            engine.IsMute = false;
            engine.BusyUntil = TimeSpan.Zero;
            engine.CorruptsNextEntry = false;
            engine.PendingDrops.Clear();
            engine.Thaw();
        }

        if (!isWhole)
        {
            Break();
            Reform(_scheduler.Now, TimeSpan.FromMilliseconds(500));
        }
    }

    /// <inheritdoc/>
    public SimulatedLink Connect(uint node, string name, uint process) =>
        new(this, new LinkMember(node, process), name);

    /// <inheritdoc/>
    public void Opened(SimulatedLink link)
    {
        var engine = EngineOf(link.Self.NodeId);
        engine.ClearInbox();
        engine.Link = link;
        if (!engine.IsUp)
        {
            return;
        }

        link.Deliver(ConnectedOf(link));
        if (engine.Ring is { } ring)
        {
            Change(ring, () => Join(ring, link));
        }
    }

    /// <inheritdoc/>
    public void Closed(SimulatedLink link)
    {
        var engine = EngineOf(link.Self.NodeId);
        if (!ReferenceEquals(engine.Link, link))
        {
            return;
        }

        engine.Link = null;
        engine.ClearInbox();
        if (engine.Ring is not { } ring)
        {
            return;
        }

        if (_random.Next(100) < Faults.GhostPercent)
        {
            _ghosts.Add((link.Self, _ringCount + 2));
            return;
        }

        var delay = _random.Next(100) < Faults.LingerPercent ? TimeSpan.FromSeconds(_random.Next(8)) : TimeSpan.Zero;
        _scheduler.After(delay, () => Change(ring, () => Leave(ring, link.Self)));
    }

    /// <inheritdoc/>
    public SendOutcome Send(SimulatedLink link, ReadOnlyMemory<byte> message)
    {
        var engine = EngineOf(link.Self.NodeId);
        if (!ReferenceEquals(engine.Link, link) || !engine.IsUp)
        {
            return SendOutcome.Lost;
        }

        if (engine.Ring is not { IsBroken: false } ring || engine.IsFrozen || ring.SyncUntil > _scheduler.Now
            || engine.BusyUntil > _scheduler.Now || !ring.Group.Contains(link.Self))
        {
            return SendOutcome.TryAgain;
        }

        ring.Queue.Enqueue((link.Self, message, null));
        Pump(ring);
        return SendOutcome.Sent;
    }

    private SimulatedEngine EngineOf(uint node) => _engines[(int)node - 1];

    private LinkEvent.Connected ConnectedOf(SimulatedLink link) => new(link.Self, link.Name, _nodes, _nodes.Count == 2);

    private void Change(SimulatedRing ring, Action change)
    {
        if (!ring.IsBroken)
        {
            ring.Queue.Enqueue((default, default, change));
            Pump(ring);
        }
    }

    private void Join(SimulatedRing ring, SimulatedLink link)
    {
        if (link.IsOpen)
        {
            ring.Group.Add(link.Self); // May replace a member that had the same process id.
            AnnounceGroup(ring);
            var engine = EngineOf(link.Self.NodeId);
            engine.Deliver(new LinkEvent.RingChanged(ring.Id, ring.Nodes), TimeSpan.Zero);
            engine.Deliver(QuorumOf(engine, ring), TimeSpan.Zero);
        }
    }

    private void Leave(SimulatedRing ring, LinkMember member)
    {
        if (!(EngineOf(member.NodeId).Link is { IsOpen: true } link && link.Self == member) && ring.Group.Remove(
            member))
        {
            AnnounceGroup(ring);
        }
    }

    private void AnnounceGroup(SimulatedRing ring)
    {
        var members = ring.Group.ToValueList();
        foreach (var node in ring.Nodes)
        {
            if (EngineOf(node) is { Link: { } link } engine && ring.Group.Contains(link.Self))
            {
                engine.Deliver(new LinkEvent.MembersChanged(members, [], []), Lag());
            }
        }
    }

    private void Pump(SimulatedRing ring)
    {
        if (ring.IsPumping || ring.IsBroken || ring.Queue.Count == 0)
        {
            return;
        }

        ring.IsPumping = true;
        _scheduler.After(s_longestOrder * _random.NextDouble(), () =>
        {
            ring.IsPumping = false;
            for (var count = _random.Next(LargestBatch); count >= 0 && !ring.IsBroken; count--)
            {
                if (!ring.Queue.TryDequeue(out var item))
                {
                    break;
                }

                if (item.Change is { } change)
                {
                    change();
                }
                else
                {
                    Deliver(ring, item.Sender, item.Bytes);
                }
            }

            Pump(ring);
        });
    }

    private void Deliver(SimulatedRing ring, LinkMember sender, ReadOnlyMemory<byte> bytes)
    {
        var delivered = new LinkEvent.Delivered(sender, bytes);
        foreach (var node in ring.Nodes)
        {
            var engine = EngineOf(node);
            if (engine.Link is not { } link || !ring.Group.Contains(link.Self) || !ReferenceEquals(engine.Ring, ring))
            {
                continue;
            }

            if (engine.PendingDrops.TryGetValue(sender.NodeId, out var dropped) && dropped > 0)
            {
                engine.PendingDrops[sender.NodeId] = dropped - 1;
                continue;
            }

            engine.Deliver(
                engine.CorruptsNextEntry && AlteredEntry.Of(bytes) is { } altered && engine.ConsumeCorruption()
                ? new LinkEvent.Delivered(sender, altered) : delivered, Lag());
        }
    }

    /// <inheritdoc/>
    public void CorruptNextEntry(uint node) => EngineOf(node).CorruptsNextEntry = true;

    private TimeSpan Lag() =>
        Faults.LongestLag == TimeSpan.Zero ? TimeSpan.Zero : Faults.LongestLag * _random.NextDouble();

    // Schedules the formation of new rings. Each call cancels the earlier ones, so rings form only after the delay has
    // passed with no further change.
    private void Reform(TimeSpan at, TimeSpan after)
    {
        var version = ++_version;
        _scheduler.After(at + after - _scheduler.Now, () =>
        {
            if (version == _version)
            {
                Form();
            }
        });
    }

    // A node that can receive but not send alternately joins the ring and is expelled from it.
    private void Flap(uint node)
    {
        if (!EngineOf(node).IsMute)
        {
            EngineOf(node).Side = 0;
            Reform(_scheduler.Now, Faults.DetectionTime);
            return;
        }

        EngineOf(node).Side = EngineOf(node).Side == 0 ? 100 + (int)node : 0;
        Break();
        Reform(_scheduler.Now, TimeSpan.FromMilliseconds(300 + _random.Next(700)));
        _scheduler.After(TimeSpan.FromMilliseconds(800 + _random.Next(2500)), () =>
        {
            if (EngineOf(node).IsMute)
            {
                Flap(node);
            }
        });
    }

    // Breaks all rings. Each partition delivers a random prefix of the messages in flight, possibly with gaps, and
    // loses the rest. A sender may be the only node that receives its own message.
    private void Break()
    {
        foreach (var ring in _engines.Select(engine => engine.Ring).OfType<SimulatedRing>().Distinct().ToList())
        {
            if (ring.IsBroken)
            {
                continue;
            }

            ring.IsBroken = true;
            var sides = ring.Nodes.Select(EngineOf).Where(engine => engine.IsUp && ReferenceEquals(engine.Ring, ring))
                .GroupBy(engine => engine.Side).ToList();
            var left = ring.Queue.Where(item => item.Change is null).ToList();
            ring.Queue.Clear();
            foreach (var side in sides)
            {
                var reached = _random.Next(left.Count + 1);
                var hasHoles = _random.Next(4) == 0;
                var selfish = _random.Next(3);
                for (var index = 0; index < left.Count; index++)
                {
                    var (sender, bytes, _) = left[index];
                    var skipped = index >= reached || (hasHoles && _random.Next(3) == 0);
                    foreach (var engine in side)
                    {
                        var isOwn = engine.Node == sender.NodeId && (selfish == 0 || (selfish == 1
                            && _random.Next(3) == 0));
                        if ((!skipped || isOwn) && engine.Link is { } link && ring.Group.Contains(link.Self))
                        {
                            engine.Deliver(new LinkEvent.Delivered(sender, bytes), TimeSpan.Zero);
                        }
                    }
                }
            }
        }
    }

    private void Form()
    {
        Break();
        _ringCount++;
        _ghosts.RemoveAll(ghost => ghost.UntilRing < _ringCount);
        foreach (var engine in _engines.Where(engine => !engine.IsUp))
        {
            engine.Ring = null;
        }

        var isAborted = _random.Next(100) < Faults.AbortPercent;
        foreach (var side in _engines.Where(engine => engine is { IsUp: true, IsFrozen: false })
            .GroupBy(engine => engine.Side).ToList())
        {
            Form([.. side], isAborted);
        }

        if (isAborted)
        {
            Reform(_scheduler.Now, TimeSpan.FromMilliseconds(_random.Next(40)));
        }
    }

    private void Form(List<SimulatedEngine> side, bool isAborted)
    {
        var nodes = side.Select(engine => engine.Node).ToValueList();
        var ring = new SimulatedRing(new RingId(nodes[0], 4 * (ulong)_ringCount), nodes)
        {
            SyncUntil = _scheduler.Now + (Faults.LongestSync * _random.NextDouble()),
        };
        ring.Group.UnionWith(side.Select(engine => engine.Link).OfType<SimulatedLink>().Where(link => link.IsOpen)
            .Select(link => link.Self));
        ring.Group.UnionWith(_ghosts.Select(ghost => ghost.Member).Where(member => nodes.Contains(member.NodeId)));
        var members = ring.Group.ToValueList();
        foreach (var engine in side)
        {
            engine.Ring = ring;
            engine.HasSeenAll |= nodes.Count == _nodes.Count;
            engine.PendingDrops.Clear();
            if (isAborted && _random.Next(2) == 0)
            {
                continue; // The ring breaks before this member reports it to its daemon.
            }

            if (_random.Next(100) < Faults.UnknownDropPercent)
            {
                engine.PendingDrops[nodes[_random.Next(nodes.Count)]] = 1 + _random.Next(3);
            }

            Announce(engine, ring, members);
        }
    }

    // Corosync reports group membership and quorum through separate services, so either may arrive first.
    private void Announce(SimulatedEngine engine, SimulatedRing ring, ValueList<LinkMember> members)
    {
        var quorum = QuorumOf(engine, ring);
        var isFirst = _random.Next(2) == 0;
        if (isFirst)
        {
            engine.Deliver(quorum, TimeSpan.Zero);
        }

        engine.Deliver(new LinkEvent.MembersChanged(members, [], []), TimeSpan.Zero);
        engine.Deliver(new LinkEvent.RingChanged(ring.Id, ring.Nodes), TimeSpan.Zero);
        if (!isFirst)
        {
            _scheduler.After(Faults.LatestQuorum * _random.NextDouble(), () =>
            {
                if (ReferenceEquals(engine.Ring, ring))
                {
                    engine.Deliver(quorum, TimeSpan.Zero);
                }
            });
        }
    }

    private LinkEvent.QuorumChanged QuorumOf(SimulatedEngine engine, SimulatedRing ring)
    {
        var isTwoNode = _nodes.Count == 2 && (Faults.IsQuorateAlone || engine.HasSeenAll);
        return new LinkEvent.QuorumChanged(ring.Id, VotesOf(ring.Nodes) > _nodes.Sum(node => node.Votes) / 2
            || isTwoNode, ring.Nodes);
    }

    private int VotesOf(ValueList<uint> nodes) => nodes.Sum(number => _nodes[(int)number - 1].Votes);
}
