using System.Collections.Immutable;
using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>Simulates the embedded engine. It runs each daemon's production <see cref="ViewMachine"/> over a network
/// that drops, delays and partitions messages. A host's kernel still answers when its daemon is dead or
/// suspended.</summary>
public sealed class EmbeddedNetwork : ISimulatedNetwork
{
    private const int HeartbeatsUntilLost = 5;

    // The embedded engine loses messages at EngineFaults.UnknownDropPercent divided by this number. Loss on an
    // established connection is much rarer than the corosync drops that the percentage describes.
    private const int LossDivisor = 50;

    private static readonly TimeSpan s_maxLatency = TimeSpan.FromMilliseconds(1);

    private readonly Func<TimeSpan> _now;
    private readonly Action<TimeSpan, Action> _after;
    private readonly Func<uint, bool> _isPowered;
    private readonly Random _random;
    private readonly ValueList<LinkNode> _nodes;
    private readonly EmbeddedHost[] _hosts;
    private readonly HashSet<(uint, uint)> _broken = [];
    private readonly SimulatedMembership _membership;
    private uint _process;

    /// <summary>Creates a network on which no daemon runs yet.</summary>
    /// <param name="now">Returns the virtual time.</param>
    /// <param name="after">Schedules a callback after a delay.</param>
    /// <param name="random">The source of all random choices.</param>
    /// <param name="names">The host names, in order of node ID starting at 1.</param>
    /// <param name="faults">How the engine misbehaves.</param>
    /// <param name="votes">The votes of each host; null for one vote each.</param>
    /// <param name="isPowered">Returns true if the host with a node ID has power.</param>
    public EmbeddedNetwork(
        Func<TimeSpan> now, Action<TimeSpan, Action> after, Random random, IReadOnlyList<string> names,
        EngineFaults faults, IReadOnlyList<int>? votes, Func<uint, bool> isPowered)
    {
        _now = now;
        _after = after;
        _random = random;
        _isPowered = isPowered;
        Faults = faults;
        _nodes = names.Select((name, index) => new LinkNode((uint)(index + 1), name, votes?[index] ?? 1)).ToValueList();
        _hosts = [.. _nodes.Select(node => new EmbeddedHost(node.NodeId))];
        _membership = new SimulatedMembership(
            random, after, (one, other) => CanReceive(one.NodeId, other.NodeId),
            (program, input) => StepAs(HostOf(program.NodeId), program, input))
        {
            IsFaulty = () => Faults.UnknownDropPercent > 0,
        };
    }

    /// <inheritdoc/>
    public EngineFaults Faults { get; set; }

    /// <summary>The node list of each host; null if all hosts are permanent members.</summary>
    public SimulatedNodeLists? Lists { get; set; }

    /// <summary>The witness that may only vote, or null. It must be set before the daemons start.</summary>
    public string? Restricted { get; set; }

    internal TimeSpan SuspectAfter => Config.SuspectAfter(_nodes.Count);

    private ViewConfig Config =>
        new(Faults.Heartbeat ?? Faults.DetectionTime / HeartbeatsUntilLost, Faults.DetectionTime);

    /// <inheritdoc/>
    public void StartEngine(uint node)
    {
        var nodes = Lists?.NodesOf(node)
            ?? [.. _nodes.Select(one => one with { IsRestricted = one.Name == Restricted })];
        if (HostOf(node) is { State: null, Link: { IsOpen: true } link } host && nodes.Any(one => one.NodeId == node))
        {
            var self = new LinkMember(node, ++_process);
            host.State = ViewMachine.Start(self, nodes, _now()) with { HasSeenAll = link.HasSeenAll };
            link.Deliver(new LinkEvent.Connected(self, link.Name, nodes, ViewMachine.IsTwoNode(nodes)));
            Step(host, new ViewInput.TimePassed());
            _membership.Start(self);
        }
    }

    /// <inheritdoc/>
    public void EndEngine(uint node, string reason)
    {
        if (HostOf(node) is { State: not null } host)
        {
            End(host);
            host.Link?.Deliver(new LinkEvent.Lost(reason));
        }
    }

    /// <inheritdoc/>
    public void Freeze(uint node) => HostOf(node).IsFrozen = true;

    /// <inheritdoc/>
    public void Thaw(uint node)
    {
        HostOf(node).IsFrozen = false;
        Resume(HostOf(node));
    }

    /// <inheritdoc/>
    public void PauseDaemon(uint node, bool isPaused)
    {
        HostOf(node).IsPaused = isPaused;
        Resume(HostOf(node));
    }

    /// <inheritdoc/>
    public void DropMessages(uint node, uint sender, int count) => HostOf(node).Skipped[sender] = count;

    /// <inheritdoc/>
    public void Congest(uint node, TimeSpan length) => HostOf(node).BusyUntil = _now() + length;

    /// <inheritdoc/>
    public bool CanReceive(uint listener, uint sender) =>
        HostOf(listener).Side == HostOf(sender).Side && !HostOf(sender).IsMute && !_broken.Contains((listener, sender))
        && !_broken.Contains((sender, listener));

    /// <inheritdoc/>
    public bool IsFrozen(uint node) => HostOf(node).IsFrozen;

    /// <inheritdoc/>
    public void Split(IReadOnlyList<int> sides)
    {
        foreach (var host in _hosts)
        {
            host.Side = sides[(int)host.Node - 1];
        }
    }

    /// <inheritdoc/>
    /// <remarks>Half of the time, this implementation injects a different fault: it cuts the link between the node and
    /// one random host, in both directions.</remarks>
    public void Mute(uint node, bool isMute)
    {
        if (isMute && _random.Next(2) == 0)
        {
            _broken.Add((node, _nodes[_random.Next(_nodes.Count)].NodeId));
            return;
        }

        HostOf(node).IsMute = isMute;
        _broken.RemoveWhere(cable => !isMute && cable.Item1 == node);
    }

    /// <summary>Makes the paths to and from a host drop large packets, as a link with a small MTU does.</summary>
    public void DropLargeMessages(uint node, bool isDropping) => HostOf(node).DropsLargeMessages = isDropping;

    /// <inheritdoc/>
    public void CorruptNextEntry(uint node) => HostOf(node).CorruptsNextEntry = true;

    /// <inheritdoc/>
    public void Heal()
    {
        Faults = new EngineFaults();
        _broken.Clear();
        foreach (var host in _hosts)
        {
            host.Side = 0;
            host.IsMute = false;
            host.IsFrozen = false;
            host.BusyUntil = TimeSpan.Zero;
            host.CorruptsNextEntry = false;
            host.Skipped.Clear();
            Resume(host);
        }
    }

    /// <inheritdoc/>
    public SimulatedLink Connect(uint node, string name, uint process) =>
        new(this, new LinkMember(node, process), name);

    /// <inheritdoc/>
    public void Opened(SimulatedLink link)
    {
        var host = HostOf(link.Self.NodeId);
        End(host);
        host.Link = link;
        host.IsPaused = false;
        StartEngine(host.Node);
    }

    /// <inheritdoc/>
    public void Closed(SimulatedLink link)
    {
        var host = HostOf(link.Self.NodeId);
        if (ReferenceEquals(host.Link, link))
        {
            End(host);
            host.Link = null;
            host.IsPaused = false;
        }
    }

    /// <inheritdoc/>
    public SendOutcome Send(SimulatedLink link, ReadOnlyMemory<byte> message)
    {
        var host = HostOf(link.Self.NodeId);
        if (!ReferenceEquals(host.Link, link) || host.State is null)
        {
            return SendOutcome.Lost;
        }

        if (!host.State.CanSend || host.IsFrozen || host.BusyUntil > _now())
        {
            return SendOutcome.TryAgain;
        }

        Step(host, new ViewInput.Multicast(message));
        return SendOutcome.Sent;
    }

    /// <inheritdoc/>
    public void ReportPoweredOff(SimulatedLink link, string node, long silentAfter, string devices)
    {
        if (HostOf(link.Self.NodeId) is var host && ReferenceEquals(host.Link, link))
        {
            Step(host, new ViewInput.ReportedOff(node, silentAfter, devices));
        }
    }

    internal void OnNodesChanged(uint node)
    {
        if (Lists!.NodesOf(node) is var nodes && nodes.Any(one => one.NodeId == node))
        {
            Step(HostOf(node), new ViewInput.NodesChanged(nodes));
            return;
        }

        EndEngine(node, "this node was removed from the cluster");
    }

    private EmbeddedHost HostOf(uint node) => _hosts[(int)node - 1];

    // If the host still has power, its kernel closes the dead daemon's connections, so the peers notice immediately.
    private void End(EmbeddedHost host)
    {
        if (host.State is not { } state)
        {
            return;
        }

        host.State = null;
        host.WakesAt = TimeSpan.Zero;
        host.Held.Clear();
        _membership.End(state.Self);
        foreach (var other in _hosts.Where(other => other != host))
        {
            Transmit(host, other, () =>
            {
                if (_isPowered(host.Node) && !host.IsFrozen)
                {
                    Step(other, new ViewInput.DaemonExited(state.Self));
                }
            });
        }
    }

    private void Resume(EmbeddedHost host)
    {
        if (host.IsFrozen || host.IsPaused)
        {
            return;
        }

        // After a pause, it is random whether expired timers or queued messages are handled first.
        var held = host.Held.ToList();
        host.Held.Clear();
        if (_random.Next(2) == 0)
        {
            Step(host, new ViewInput.TimePassed());
        }

        held.ForEach(action => action());
        Step(host, new ViewInput.TimePassed());
    }

    private void Step(EmbeddedHost host, ViewInput input)
    {
        if (host.State is null)
        {
            return;
        }

        if (host.IsFrozen || host.IsPaused)
        {
            // Queue the input until the daemon resumes. Timer ticks are dropped, because resuming checks the timers
            // anyway.
            if (input is not ViewInput.TimePassed)
            {
                var self = host.State.Self;
                host.Held.Add(() => StepAs(host, self, input));
            }

            return;
        }

        (host.State, var effects) = ViewMachine.Step(Config, host.State, input, _now());
        ScheduleTimer(host);
        ApplyEffects(host, effects);
    }

    private void StepAs(EmbeddedHost host, LinkMember self, ViewInput input)
    {
        if (host.State?.Self == self)
        {
            Step(host, input);
        }
    }

    private void ApplyEffects(EmbeddedHost host, ImmutableArray<ViewEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ViewEffect.Send send:
                    Send(host, HostOf(send.To), send.Message);
                    break;
                case ViewEffect.ProbeHost probe when Faults.ResetsConnections && !CanReceive(probe.Node, host.Node):
                    _after(s_maxLatency, () => Step(host, new ViewInput.HostAnswered(probe.Node, IsDaemonGone: true)));
                    break;
                case ViewEffect.ProbeHost ask:
                    ProbeHost(host, HostOf(ask.Node));
                    break;
                case ViewEffect.Publish { Event: LinkEvent.Delivered delivered } when host.CorruptsNextEntry
                    && AlteredEntry.Of(delivered.Message) is { } altered:
                    host.CorruptsNextEntry = false;
                    host.Link?.Deliver(delivered with { Message = altered });
                    break;
                case ViewEffect.Publish tell:
                    host.Link?.Deliver(tell.Event);
                    break;
            }
        }
    }

    private void Send(EmbeddedHost from, EmbeddedHost to, EngineMessage message)
    {
        if (to.State?.Self is not { } program || to.IsBlocked(from, message, _now(), Faults.DetectionTime))
        {
            return;
        }

        Transmit(from, to, () =>
        {
            Lists?.Exchange(from.Node, to.Node);
            if (to.Skipped.TryGetValue(from.Node, out var skipped) && skipped > 0)
            {
                to.Skipped[from.Node] = skipped - 1;
            }
            else if (Faults.UnknownDropPercent == 0 || _random.Next(100 * LossDivisor) >= Faults.UnknownDropPercent)
            {
                StepAs(to, program, new ViewInput.Received(from.Node, message));
            }
        });
    }

    // Simulates a probe that asks the peer's kernel whether a daemon is listening. The reply arrives only if the
    // network works in both directions.
    private void ProbeHost(EmbeddedHost from, EmbeddedHost to) => Transmit(from, to, () =>
    {
        if (_isPowered(to.Node) && !to.IsFrozen)
        {
            var isEmpty = to.State is null;
            Transmit(to, from, () => Step(from, new ViewInput.HostAnswered(to.Node, isEmpty)));
        }
    });

    // Messages between two hosts arrive in order. A message that is in flight when the link is cut is lost.
    private void Transmit(EmbeddedHost from, EmbeddedHost to, Action arrive)
    {
        if (!CanReceive(to.Node, from.Node))
        {
            return;
        }

        var at = _now() + ((s_maxLatency + Faults.LongestLag) * _random.NextDouble());
        var last = to.LastFrom.GetValueOrDefault(from.Node);
        to.LastFrom[from.Node] = at = at > last ? at : last;
        _after(at - _now(), () =>
        {
            if (CanReceive(to.Node, from.Node))
            {
                arrive();
            }
        });
    }

    private void ScheduleTimer(EmbeddedHost host)
    {
        var state = host.State!;
        var due = ViewMachine.DueAt(Config, state);
        if (due >= host.WakesAt && host.WakesAt > _now())
        {
            return;
        }

        host.WakesAt = due;
        _after(due > _now() ? due - _now() : TimeSpan.Zero, () =>
        {
            if (host.WakesAt != due || host.State?.Self != state.Self)
            {
                return;
            }

            host.WakesAt = TimeSpan.Zero;
            if (_now() >= ViewMachine.DueAt(Config, host.State))
            {
                Step(host, new ViewInput.TimePassed());
            }
            else
            {
                ScheduleTimer(host);
            }
        });
    }
}
