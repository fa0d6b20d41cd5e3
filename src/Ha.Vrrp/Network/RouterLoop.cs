using System.Runtime.CompilerServices;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>The advertisement thread: a real-time event loop that waits for packets and deadlines, runs the VRRP state
/// machines and performs their effects. In steady state it neither allocates nor takes locks.</summary>
internal sealed unsafe class RouterLoop : IDisposable
{
    // Wake at least this often to update the heartbeat, without which the address thread stops renewing leases.
    private const long LongestWaitNs = 200 * LinkClock.Millisecond;

    // The maximum time that a priority 0 advertisement (a resignation) waits for the addresses to be removed.
    private const long ReleaseLimitNs = 50 * LinkClock.Millisecond;

    // During a handover, the maximum time that the new active router's first advertisement waits for the addresses to
    // be added. It is shorter than the delay after which the next backup would take over.
    private const long InstallLimitNs = 8 * LinkClock.Millisecond;

    // The time between the repeated copies of a priority 0 advertisement.
    private const long CopyGapNs = LinkClock.Millisecond;

    // The minimum time between two responses to an address conflict.
    private const long ConflictGapNs = 500 * LinkClock.Millisecond;

    // The maximum number of frames read from one interface per pass, so that a flood cannot starve the timers.
    private const int MaxFrames = 256;
    private const int QueueSize = 1024;
    private const int FloorEvery = 512;

    private readonly LinkRouter[] _routers;
    private readonly LinkPort[] _ports;
    private readonly VirtualRouterSettings[] _settings;
    private readonly VirtualRouterState[] _states;
    private readonly RouterGroup[] _groups;
    private readonly RouterGroup[] _groupOf;
    private readonly AddressThread _addressThread;
    private readonly LinkSignal _eventSignal;
    private readonly KernelWatch _watch;
    private readonly GuardSharedMemory? _sharedMemory;
    private readonly SpscQueue<LinkCommand> _commands = new(QueueSize);
    private readonly LinkSignal _signal = new();
    private readonly LinkSignal _pause = new();
    private readonly LinkNative.PollEntry[] _polled;
    private readonly VirtualRouterEffect[] _effects;
    private readonly Lock _enqueueLock = new();
    private Thread? _thread;
    private long _heartbeat = LinkClock.Now;
    private int _measured;
    private int _version;
    private volatile bool _isEnding;

    /// <summary>Prepares the thread; <see cref="Start"/> runs it.</summary>
    /// <param name="routers">The virtual routers.</param>
    /// <param name="ports">Their interfaces.</param>
    /// <param name="groups">The sync groups.</param>
    /// <param name="addressThread">The address thread.</param>
    /// <param name="watch">The kernel's link and address notifications.</param>
    /// <param name="eventSignal">Raised when an event is queued.</param>
    /// <param name="sharedMemory">The memory shared with the guard; null if there is no guard.</param>
    public RouterLoop(
        LinkRouter[] routers, LinkPort[] ports, RouterGroup[] groups, AddressThread addressThread, KernelWatch watch,
        LinkSignal eventSignal, GuardSharedMemory? sharedMemory)
    {
        _sharedMemory = sharedMemory;
        _routers = routers;
        _ports = ports;
        _groups = groups;
        _groupOf = [.. groups.SelectMany(group => Enumerable.Repeat(group, group.Count))];
        _settings = [.. routers.Select(router => router.Settings)];
        _states = new VirtualRouterState[routers.Length];
        Array.Fill(_states, VirtualRouterState.Initial);
        _addressThread = addressThread;
        _watch = watch;
        _eventSignal = eventSignal;
        _effects = GC.AllocateArray<VirtualRouterEffect>(SyncGroupMachine.MaxEffects(routers.Length), pinned: true);
        _polled = GC.AllocateArray<LinkNative.PollEntry>(ports.Length + 2, pinned: true);
        _polled[0] = new LinkNative.PollEntry { Descriptor = _signal.Descriptor, Events = LinkNative.PollIn };
        _polled[1] = new LinkNative.PollEntry { Descriptor = watch.Descriptor, Events = LinkNative.PollIn };
        for (var port = 0; port < ports.Length; port++)
        {
            _polled[port + 2] = new LinkNative.PollEntry
            {
                Descriptor = ports[port].Socket.Descriptor,
                Events = LinkNative.PollIn,
            };
        }
    }

    /// <summary>When the loop last woke up.</summary>
    public long Heartbeat => Volatile.Read(ref _heartbeat);

    /// <summary>How late the thread wakes up for its deadlines.</summary>
    public LatenessMeter Lateness { get; } = new();

    /// <summary>The queue of events that this thread reports to the non-real-time part of the process.</summary>
    public SpscQueue<VrrpLinkEvent> Events { get; } = new(QueueSize);

    /// <summary>Why the thread has no real-time priority; empty if it has.</summary>
    public string PriorityProblem { get; private set; } = "";

    /// <summary>Starts the thread.</summary>
    public void Start()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "adverts" };
        _thread.Start();
    }

    /// <summary>Queues an event for a router's state machine. Safe to call from any thread.</summary>
    /// <returns>False if the queue is full.</returns>
    public bool Enqueue(int router, in VirtualRouterEvent what)
    {
        lock (_enqueueLock)
        {
            if (!_commands.TryPut(new LinkCommand(router, what)))
            {
                return false;
            }
        }

        _signal.Raise();
        return true;
    }

    /// <summary>Returns a consistent copy of a router's state to another thread. It uses a seqlock: the version is odd
    /// during an update.</summary>
    public VirtualRouterState Snapshot(int router)
    {
        while (true)
        {
            var before = Volatile.Read(ref _version);
            var copy = _states[router];
            Thread.MemoryBarrier();
            if ((before & 1) == 0 && Volatile.Read(ref _version) == before)
            {
                return copy;
            }
        }
    }

    /// <summary>Stops the thread and waits for it. Each active router removes its addresses and then resigns.</summary>
    public void End()
    {
        _isEnding = true;
        _signal.Raise();
        _thread?.Join();
    }

    public void Dispose()
    {
        _signal.Dispose();
        _pause.Dispose();
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void Run()
    {
        PriorityProblem = RealTime.Enter(RealTime.LoopPriority);
        while (!_isEnding)
        {
            var due = NextDeadline();
            Wait(due);
            Volatile.Write(ref _heartbeat, LinkClock.Now);

            // Packets precede timers, or a late wake-up would expire the down timer despite a timely advertisement.
            // Commands precede kernel events, because the start command has the link state from before those events.
            TakeFrames();
            TakeCommands();
            TakeKernelEvents();
            RunTimers(due);
        }

        for (var router = 0; router < _routers.Length; router++)
        {
            Step(router, VirtualRouterEvent.Stop(resigns: true), LinkClock.Now);
        }

        RealTime.Leave();
    }

    private long NextDeadline() => SyncGroupMachine.NextDeadline(_states);

    private void Wait(long due)
    {
        var rest = Math.Clamp(due - LinkClock.Now, 0, LongestWaitNs);
        var time = new LinkNative.Time { Seconds = rest / LinkClock.Second, Nanoseconds = rest % LinkClock.Second };
        fixed (LinkNative.PollEntry* entries = _polled)
        {
            _ = Libc.ppoll(entries, (ulong)_polled.Length, &time, null);
        }
    }

    private void RunTimers(long due)
    {
        var now = LinkClock.Now;
        if (due <= now)
        {
            var late = now - due;
            Lateness.Add(late);
            if (++_measured % FloorEvery == 0)
            {
                UpdateFloor(now);
            }
        }

        for (var router = 0; router < _routers.Length; router++)
        {
            if (_states[router].NextDeadline <= now)
            {
                Step(router, VirtualRouterEvent.TimerExpired, now);
            }
        }
    }

    private void UpdateFloor(long now)
    {
        var floor = Lateness.MinIntervalNs;
        for (var router = 0; router < _routers.Length; router++)
        {
            Step(
                router, new VirtualRouterEvent { Kind = VirtualRouterEventKind.FloorChanged, At = floor }, now);
        }
    }

    private void TakeCommands()
    {
        if ((_polled[0].Happened & LinkNative.PollIn) == 0)
        {
            return;
        }

        _signal.Clear();
        while (_commands.TryTake(out var command))
        {
            Step(command.Router, command.Event, LinkClock.Now);
        }
    }

    private void TakeFrames()
    {
        for (var port = 0; port < _ports.Length; port++)
        {
            var socket = _ports[port].Socket;
            for (var count = 0; count < MaxFrames && socket.TryReceive(); count++)
            {
                if (LinkFrame.TryRead(socket.Frame, out var frame))
                {
                    Take(_ports[port], frame);
                }
            }
        }
    }

    private void Take(LinkPort port, in LinkFrame frame)
    {
        var bytes = port.Socket.Frame;
        var sender = VrrpAddress.Read(bytes.Slice(frame.Sender, frame.AddressBytes));
        if (frame.Kind is LinkFrameKind.Claim4 or LinkFrameKind.Claim6)
        {
            TakeClaim(sender, bytes.Slice(frame.Hardware, 6), port.Socket.ArrivedAt);
            return;
        }

        var ipHeader = new IpHeaderFields(
            sender, VrrpAddress.Read(bytes.Slice(frame.Target, frame.AddressBytes)), frame.TimeToLive);
        var payload = bytes.Slice(frame.Payload, frame.Length);
        var verdict = AdvertChecks.Validate(
            port.Settings, port.Own, payload, ipHeader, VrrpPolicy.Dual, out var advert);
        if (verdict.Router < 0)
        {
            port.UnmatchedPackets++;
            return;
        }

        // Clamp the arrival time, so that a router's packet timestamps never go backward.
        var index = port.Routers[verdict.Router];
        var router = _routers[index];
        var at = Math.Clamp(port.Socket.ArrivedAt, router.SeenAt, LinkClock.Now);
        router.SeenAt = at;
        var discard = verdict.Discard == VrrpDiscard.None
            ? router.ValidateTrailer(payload, advert, sender) : verdict.Discard;
        var report = new VrrpLinkEvent { Kind = VrrpLinkEventKind.Discarded, Router = index, Address = sender };
        if (discard != VrrpDiscard.None)
        {
            router.Counters.Discard((int)discard);
            PostEvent(report with { Number = (int)discard });
            return;
        }

        if ((verdict.Remarks & VrrpRemarks.Addresses) != 0)
        {
            PostEvent(report with { Kind = VrrpLinkEventKind.ListDiffers });
        }

        router.Counters.Received++;
        router.Counters.ResignsReceived += advert.Priority == VirtualRouterTimes.ResignPriority ? 1 : 0;
        Step(index, VirtualRouterEvent.AdvertReceived(advert, sender, at, router.IsMember(sender)), at);
    }

    private void TakeClaim(VrrpAddress address, ReadOnlySpan<byte> hardware, long at)
    {
        for (var index = 0; index < _routers.Length; index++)
        {
            var router = _routers[index];
            if (_states[index].Role != VirtualRouterRole.Active || router.Addresses.Length == 0)
            {
                continue;
            }

            foreach (var own in router.Addresses)
            {
                if (own.Address == address && !hardware.SequenceEqual(own.Hardware)
                    && at - router.ConflictAt > ConflictGapNs)
                {
                    router.ConflictAt = at;
                    router.Counters.Conflicts++;
                    PostEvent(
                        new VrrpLinkEvent { Kind = VrrpLinkEventKind.Conflict, Router = index, Address = address });
                    Step(index, VirtualRouterEvent.Of(VirtualRouterEventKind.ConflictSeen), LinkClock.Now);
                }
            }
        }
    }

    private void TakeKernelEvents()
    {
        if ((_polled[1].Happened & LinkNative.PollIn) == 0)
        {
            return;
        }

        for (var count = 0; count < MaxFrames && _watch.TryTake(out var notice); count++)
        {
            switch (notice.Kind)
            {
                case KernelNoticeKind.Link:
                    TakeLink(notice.Link);
                    break;
                case KernelNoticeKind.Address:
                    TakeAddress(notice.Address);
                    break;
                default:
                    PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.Addresses });
                    break;
            }
        }
    }

    private void TakeLink(in LinkState link)
    {
        var isUp = link.IsUp && link.HasCarrier && !link.IsGone;
        foreach (var port in _ports)
        {
            if (port.Device.Index != link.Device || port.IsUp == isUp)
            {
                continue;
            }

            port.IsUp = isUp;
            PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.Link, Router = link.Device, Number = isUp ? 1 : 0 });
            foreach (var router in port.Routers)
            {
                Step(router, VirtualRouterEvent.LinkChanged(isUp), LinkClock.Now);
            }
        }
    }

    // Restores a virtual IP that another program removed. Any other address change is reported, because it may affect
    // the source address.
    private void TakeAddress(in AddressNotice notice)
    {
        var isOurs = false;
        for (var index = 0; index < _routers.Length; index++)
        {
            foreach (var own in _routers[index].Addresses)
            {
                if (own.Address != notice.Address || own.Device != notice.Device)
                {
                    continue;
                }

                isOurs = true;
                if (!notice.IsNew && _states[index].Role == VirtualRouterRole.Active && !_settings[index].IsOwner)
                {
                    _addressThread.Enqueue(AddressOrder.Install, index);
                    _addressThread.Enqueue(AddressOrder.Announce, index);
                    PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.Restored, Router = index,
                        Address = notice.Address });
                }
            }
        }

        if (!isOurs)
        {
            PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.Addresses, Router = notice.Device });
        }
    }

    private void Step(int index, in VirtualRouterEvent what, long now)
    {
        if (what.Kind is VirtualRouterEventKind.Start or VirtualRouterEventKind.OwnAddressChanged)
        {
            _routers[index].Port.Own[_routers[index].IndexOnPort] = what.Address;
        }

        var group = _groupOf[index];
        var buffer = new EffectBuffer(_effects);
        Volatile.Write(ref _version, _version + 1);
        SyncGroupMachine.Step(
            _settings.AsSpan(group.First, group.Count), _states.AsSpan(group.First, group.Count), index - group.First,
                what,
            now, ref buffer);
        Volatile.Write(ref _version, _version + 1);
        foreach (ref readonly var effect in buffer.Effects)
        {
            ApplyEffect(effect, group.First + effect.Router, now);
        }
    }

    private void ApplyEffect(in VirtualRouterEffect effect, int index, long now)
    {
        var router = _routers[index];
        switch (effect.Kind)
        {
            case VirtualRouterEffectKind.SendAdvert:
                Send(effect, index);
                break;
            case VirtualRouterEffectKind.Announce:
                router.Counters.Announced++;
                _addressThread.Enqueue(AddressOrder.Announce, index, _states[index].Announced);
                break;
            case VirtualRouterEffectKind.InstallAddresses:
                _addressThread.Enqueue(AddressOrder.Install, index);
                break;
            case VirtualRouterEffectKind.RemoveAddresses:
                _addressThread.Enqueue(AddressOrder.Remove, index);
                break;
            case VirtualRouterEffectKind.Became:
                router.Counters.BecameActive += effect.To == VirtualRouterRole.Active ? 1 : 0;
                router.Counters.LeftActive += effect.From == VirtualRouterRole.Active ? 1 : 0;
                router.Counters.ChangedAt = now;
                PostEvent(new VrrpLinkEvent
                {
                    Kind = VrrpLinkEventKind.Became,
                    Router = index,
                    From = effect.From,
                    To = effect.To,
                    Cause = effect.Cause,
                    Address = _states[index].ActivePeer,
                    Number = _states[index].ActivePriority,
                });
                break;
            default:
                PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.Note, Router = index, Note = effect.Note });
                break;
        }
    }

    private void Send(in VirtualRouterEffect effect, int index)
    {
        var router = _routers[index];
        var isResign = effect.Priority == VirtualRouterTimes.ResignPriority;
        if (effect.WaitsForAddresses)
        {
            // When resigning, remove the addresses before the successor takes over. When taking over, add them before
            // the previous router releases its own.
            _addressThread.WaitUntilDone(isResign ? ReleaseLimitNs : InstallLimitNs);
        }

        for (var copy = 0; copy < Math.Max(1, effect.Copies); copy++)
        {
            if (copy > 0)
            {
                _ = _pause.Wait(CopyGapNs);
            }

            var error = router.Sender.Send(effect, _states[index].SourceAddress);
            router.Counters.Sent++;
            router.Counters.ResignsSent += isResign ? 1 : 0;
            _sharedMemory?.RecordAdvert(
                index, effect.IntervalCs, effect.WithPseudoHeader, _states[index].SourceAddress, LinkClock.Now);
            if (error != 0)
            {
                router.Counters.SendErrors++;
                PostEvent(new VrrpLinkEvent { Kind = VrrpLinkEventKind.SendFailed, Router = index, Number = error });
            }
        }
    }

    private void PostEvent(in VrrpLinkEvent what)
    {
        _ = Events.TryPut(what with { At = LinkClock.Now });
        _eventSignal.Raise();
    }
}
