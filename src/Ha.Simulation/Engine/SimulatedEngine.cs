using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>The simulated corosync process on one host: its state and the events queued for the local daemon.</summary>
internal sealed class SimulatedEngine(SimulatedScheduler scheduler, uint node)
{
    private readonly Queue<(TimeSpan At, LinkEvent Event)> _inbox = new();
    private bool _isDelivering;

    public uint Node => node;

    /// <summary>The network partition that the host is in. Only engines in the same partition can
    /// communicate.</summary>
    public int Side { get; set; }

    public bool IsUp { get; set; }

    /// <summary>True while the process is suspended.</summary>
    public bool IsFrozen { get; set; }

    /// <summary>True if the host receives packets but its own are lost, which makes the ring flap.</summary>
    public bool IsMute { get; set; }

    /// <summary>The engine rejects outgoing messages until this time.</summary>
    public TimeSpan BusyUntil { get; set; }

    /// <summary>The local daemon's link; null if there is none.</summary>
    public SimulatedLink? Link { get; set; }

    /// <summary>The ring that this engine belongs to; null between rings.</summary>
    public SimulatedRing? Ring { get; set; }

    /// <summary>The number of upcoming messages to drop, by sender node ID.</summary>
    public Dictionary<uint, int> PendingDrops { get; } = [];

    /// <summary>True once the engine has been in a ring with all nodes since it started. Two-node quorum with
    /// wait_for_all requires this.</summary>
    public bool HasSeenAll { get; set; }

    /// <summary>True if the next log entry is to be delivered corrupted.</summary>
    public bool CorruptsNextEntry { get; set; }

    /// <summary>Clears <see cref="CorruptsNextEntry"/>. Always returns true, so that it can be used inside a
    /// condition.</summary>
    public bool ConsumeCorruption()
    {
        CorruptsNextEntry = false;
        return true;
    }

    /// <summary>Delivers an event to the daemon after the given lag, behind any events that are already
    /// queued.</summary>
    public void Deliver(LinkEvent happened, TimeSpan lag)
    {
        if (lag == TimeSpan.Zero && _inbox.Count == 0 && !IsFrozen)
        {
            Link?.Deliver(happened);
            return;
        }

        _inbox.Enqueue((scheduler.Now + lag, happened));
        Pump();
    }

    /// <summary>Resumes the engine and delivers the queued events in one burst.</summary>
    public void Thaw()
    {
        IsFrozen = false;
        Pump();
    }

    /// <summary>Discards the queued events, when the engine or its daemon exits.</summary>
    public void ClearInbox() => _inbox.Clear();

    private void Pump()
    {
        if (_isDelivering || IsFrozen || !_inbox.TryPeek(out var first))
        {
            return;
        }

        _isDelivering = true;
        scheduler.After(first.At - scheduler.Now, () =>
        {
            _isDelivering = false;
            while (!IsFrozen && _inbox.TryPeek(out var next) && next.At <= scheduler.Now)
            {
                _inbox.Dequeue();
                Link?.Deliver(next.Event);
            }

            Pump();
        });
    }
}

/// <summary>A simulated Totem ring: a set of corosync engines that deliver messages in one agreed order.</summary>
internal sealed class SimulatedRing(RingId id, ValueList<uint> nodes)
{
    public RingId Id => id;

    public ValueList<uint> Nodes => nodes;

    /// <summary>The members of the process group (CPG), as seen on this ring.</summary>
    public SortedSet<LinkMember> Group { get; } = [];

    /// <summary>Messages and group changes that are waiting to be ordered.</summary>
    public Queue<(LinkMember Sender, ReadOnlyMemory<byte> Bytes, Action? Change)> Queue { get; } = new();

    public bool IsBroken { get; set; }

    public bool IsPumping { get; set; }

    /// <summary>The ring rejects messages until this time, while corosync's services synchronize.</summary>
    public TimeSpan SyncUntil { get; set; }
}
