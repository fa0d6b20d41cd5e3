using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Guard;

namespace Ha.Vrrp.Network;

/// <summary>The operations that <see cref="AddressThread"/> performs on a router's virtual IPs.</summary>
internal enum AddressOrder
{
    /// <summary>Add all addresses of a router and keep renewing them.</summary>
    Install,

    /// <summary>Remove a router's addresses.</summary>
    Remove,

    /// <summary>Send one gratuitous ARP or neighbor advertisement for each address.
    /// <see cref="AddressThreadCommand.Number"/> is its position in the series that follows a takeover, starting at 1,
    /// or 0 if it is not part of that series.</summary>
    Announce,
}

/// <summary>One queued operation for the address thread.</summary>
internal readonly record struct AddressThreadCommand(AddressOrder Order, int Router, int Number);

/// <summary>The thread that adds, renews, removes and announces virtual IPs. It is separate so that advertisements
/// never wait for the kernel's RTNL lock, which other processes may hold for a long time. Addresses have a short
/// lifetime (lease), so they expire if this process dies or the advertisement thread stalls.</summary>
internal sealed class AddressThread : IDisposable
{
    /// <summary>The lifetime of an address that is not renewed. In measurements, the kernel removed expired addresses
    /// up to half a second late.</summary>
    public const uint LeaseSeconds = 2;

    // The interval at which addresses are renewed. It is short enough for several attempts within one lease.
    private const long RenewIntervalNs = 400 * LinkClock.Millisecond;

    // Addresses are not renewed if the advertisement thread has made no progress for this long.
    private const long SilenceLimitNs = LinkClock.Second;

    // From the third gratuitous ARP after a takeover, an ARP request is sent in addition to the ARP reply. By then the
    // previous holder of the address no longer answers the request.
    private const int ArpRequestFrom = 3;
    private const int QueueSize = 1024;

    // How long a macvlan stays up after its addresses are removed. Bringing a device down holds the kernel's RTNL lock
    // for tens of milliseconds, so it waits until the handover is over.
    private const long SwitchOffDelayNs = 300 * LinkClock.Millisecond;

    // The times after a takeover at which an extra gratuitous ARP is sent. The previous holder may briefly keep sending
    // from the same virtual MAC, which makes switches learn the wrong port until this host transmits again.
    private static readonly long[] s_reannounceAfterNs =
        [.. new[] { 2, 4, 7, 10, 14, 19, 25, 32, 40, 50, 62, 76 }.Select(ms => ms * LinkClock.Millisecond)];

    // How long the first removal of addresses that were kept across a restart or reload is delayed. The routers of a
    // sync group pass through the backup role while they wait for each other.
    private const long KeptGraceNs = 50 * LinkClock.Millisecond;

    private const int NoSuchAddress = 99;
    private const int NoSuchDevice = 19;

    private readonly HeldAddress[][] _addresses;
    private readonly HeldRoute[][] _routes;
    private readonly int[] _devices;
    private readonly bool[] _isHeld;
    private readonly long[] _switchOffAt;
    private readonly bool[] _isOwner;
    private readonly long[] _announcedAt;
    private readonly int[] _reannounceCounts;
    private readonly LinkSocket[] _announceSockets;
    private readonly int[] _announceDevices;
    private readonly SpscQueue<AddressThreadCommand> _orders = new(QueueSize);
    private readonly LinkSignal _eventSignal;
    private readonly LinkSignal _signal = new();
    private readonly LinkSignal _done = new();
    private readonly NetlinkSocket _netlink = new();
    private readonly Func<long> _heartbeat;
    private readonly GuardSharedMemory? _sharedMemory;
    private readonly byte[] _scratch = new byte[LinkMessageCodec.MaxBytes];
    private readonly bool[] _isKept;
    private long _keptUntil = long.MaxValue;
    private Thread? _thread;
    private long _asked;
    private long _carriedOut;
    private volatile bool _isEnding;

    /// <summary>Prepares the thread; <see cref="Start"/> runs it.</summary>
    /// <param name="addresses">The addresses of each router.</param>
    /// <param name="routes">The routes and rules that are installed with each router's addresses.</param>
    /// <param name="devices">The index of each router's macvlan device; 0 for none.</param>
    /// <param name="isOwner">For each router, true if this host owns the addresses. They are then announced, but never
    /// added or removed.</param>
    /// <param name="announceSockets">The sockets for announcements, by interface index.</param>
    /// <param name="eventSignal">Raised when an event is queued.</param>
    /// <param name="heartbeat">Returns when the advertisement thread last ran.</param>
    /// <param name="sharedMemory">The memory shared with the guard; null if there is no guard.</param>
    public AddressThread(
        HeldAddress[][] addresses, HeldRoute[][] routes, int[] devices, bool[] isOwner,
        IReadOnlyDictionary<int, LinkSocket> announceSockets, LinkSignal eventSignal, Func<long> heartbeat,
        GuardSharedMemory? sharedMemory)
    {
        _addresses = addresses;
        _routes = routes;
        _devices = devices;
        _isOwner = isOwner;
        _isHeld = new bool[addresses.Length];
        _isKept = new bool[addresses.Length];
        _switchOffAt = new long[addresses.Length];
        Array.Fill(_switchOffAt, long.MaxValue);
        _announcedAt = new long[addresses.Length];
        _reannounceCounts = new int[addresses.Length];
        Array.Fill(_reannounceCounts, s_reannounceAfterNs.Length);
        _announceDevices = [.. announceSockets.Keys];
        _announceSockets = [.. announceSockets.Values];
        _eventSignal = eventSignal;
        _heartbeat = heartbeat;
        _sharedMemory = sharedMemory;
    }

    /// <summary>The queue of events that this thread reports to the non-real-time part of the process.</summary>
    public SpscQueue<VrrpLinkEvent> Events { get; } = new(QueueSize);

    /// <summary>Starts the thread.</summary>
    public void Start()
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "addresses" };
        _thread.Start();
    }

    /// <summary>Queues an operation. Only the advertisement thread may call this.</summary>
    public void Enqueue(AddressOrder order, int router, int number = 0)
    {
        if (_orders.TryPut(new AddressThreadCommand(order, router, number)))
        {
            _asked++;
            _signal.Raise();
        }
    }

    /// <summary>Waits until all queued operations have completed.</summary>
    /// <param name="limitNs">The timeout in nanoseconds.</param>
    public void WaitUntilDone(long limitNs)
    {
        var end = LinkClock.Now + limitNs;
        while (Volatile.Read(ref _carriedOut) < _asked && LinkClock.Now < end)
        {
            _ = _done.Wait(end - LinkClock.Now);
        }
    }

    /// <summary>Returns true while a router's addresses are installed.</summary>
    public bool Holds(int router) => Volatile.Read(ref _isHeld[router]);

    /// <summary>Stops the thread and closes its descriptors.</summary>
    public void Dispose()
    {
        _isEnding = true;
        _signal.Raise();
        _thread?.Join();
        _netlink.Dispose();
        _signal.Dispose();
        _done.Dispose();
    }

    /// <summary>Removes addresses and routes left by an earlier run or another program. Call before
    /// <see cref="Start"/>. Addresses are matched with any prefix length, because the kernel treats each prefix length
    /// as a separate address.</summary>
    /// <param name="isKept">For each router, true if its addresses are in use and must stay.</param>
    public void RemoveStale(bool[] isKept)
    {
        isKept.CopyTo(_isKept, 0);
        var all = Netlink.List(out _);
        for (var router = 0; router < _addresses.Length; router++)
        {
            if (isKept[router])
            {
                continue;
            }

            RemoveRoutes(router);
            if (!_isOwner[router])
            {
                foreach (var one in all.Where(one => _addresses[router].Any(address =>
                    (one.Device == address.Device || one.Device == address.AnnounceDevice)
                    && address.Address == VrrpAddress.Of(one.Address))))
                {
                    _ = Netlink.Delete(one.Device, one.Address, one.Prefix);
                }

                Remove(router);
            }
        }
    }

    private void Run()
    {
        _ = RealTime.Enter(RealTime.AddressThreadPriority);
        var renewAt = LinkClock.Now + RenewIntervalNs;
        while (!_isEnding)
        {
            var due = Math.Min(Math.Min(renewAt, _keptUntil), Math.Min(NextSwitchOff(), NextReannounce()));
            _ = _signal.Wait(due - LinkClock.Now);
            while (_orders.TryTake(out var command))
            {
                CarryOut(command);
                Volatile.Write(ref _carriedOut, _carriedOut + 1);
                _done.Raise();
            }

            var now = LinkClock.Now;
            RemoveKept(now);
            Reannounce(now);
            SwitchOff(now);
            if (now >= renewAt)
            {
                renewAt = now + RenewIntervalNs;
                Renew(now);
            }
        }

        RealTime.Leave();
    }

    private void CarryOut(AddressThreadCommand command)
    {
        switch (command.Order)
        {
            case AddressOrder.Remove when _isKept[command.Router]:
                _keptUntil = LinkClock.Now + KeptGraceNs;
                break;
            case AddressOrder.Install:
                _isKept[command.Router] = false;
                Volatile.Write(ref _isHeld[command.Router], true);
                _sharedMemory?.SetHeld(command.Router, true);
                Install(command.Router);
                SetRoutes(command.Router, reportsErrors: true);
                break;
            case AddressOrder.Remove:
                Volatile.Write(ref _isHeld[command.Router], false);
                _reannounceCounts[command.Router] = s_reannounceAfterNs.Length;
                RemoveRoutes(command.Router);
                if (!_isOwner[command.Router])
                {
                    Remove(command.Router);
                }

                _sharedMemory?.SetHeld(command.Router, false);

                break;
            default:
                if (_isHeld[command.Router])
                {
                    Announce(command.Router, command.Number);
                    if (command.Number == 1)
                    {
                        _announcedAt[command.Router] = LinkClock.Now;
                        _reannounceCounts[command.Router] = 0;
                    }
                }

                break;
        }
    }

    private void RemoveKept(long now)
    {
        for (var router = 0; router < _isKept.Length && now >= _keptUntil; router++)
        {
            if (_isKept[router])
            {
                _isKept[router] = false;
                CarryOut(new AddressThreadCommand(AddressOrder.Remove, router, 0));
            }
        }

        _keptUntil = now >= _keptUntil ? long.MaxValue : _keptUntil;
    }

    private void Install(int router)
    {
        if (_isOwner[router])
        {
            return;
        }

        _switchOffAt[router] = long.MaxValue;
        Switch(router, isUp: true);
        foreach (var address in _addresses[router])
        {
            var error = _netlink.Request(address.Add);
            if (error is not 0 and not Netlink.Exists)
            {
                PostEvent(VrrpLinkEventKind.Refused, router, address.Address, error);
            }
        }
    }

    private void Remove(int router)
    {
        foreach (var address in _addresses[router])
        {
            var error = _netlink.Request(address.Remove);
            if (error is not 0 and not NoSuchAddress and not NoSuchDevice)
            {
                PostEvent(VrrpLinkEventKind.Refused, router, address.Address, error);
            }
        }

        _switchOffAt[router] = _devices[router] == 0 ? long.MaxValue : LinkClock.Now + SwitchOffDelayNs;
    }

    private void SetRoutes(int router, bool reportsErrors)
    {
        for (var index = 0; index < _routes[router].Length; index++)
        {
            if (_routes[router][index].Set(_netlink) is not 0 and var error && reportsErrors)
            {
                PostRouteError(router, index, error);
            }
        }
    }

    // Remove in reverse order, rules first, so that no rule points to a route that is already gone.
    private void RemoveRoutes(int router)
    {
        for (var index = _routes[router].Length - 1; index >= 0; index--)
        {
            if (_routes[router][index].Remove(_netlink) is not 0 and var error)
            {
                PostRouteError(router, index, error);
            }
        }
    }

    private long NextSwitchOff()
    {
        var next = long.MaxValue;
        foreach (var at in _switchOffAt)
        {
            next = Math.Min(next, at);
        }

        return next;
    }

    // Bring down only one device per pass, because newly queued operations are more urgent.
    private void SwitchOff(long now)
    {
        for (var router = 0; router < _switchOffAt.Length; router++)
        {
            if (_switchOffAt[router] <= now)
            {
                _switchOffAt[router] = long.MaxValue;
                Switch(router, isUp: false);
                return;
            }
        }
    }

    private void Switch(int router, bool isUp)
    {
        if (_devices[router] is not 0 and var device)
        {
            var length = LinkMessageCodec.EncodeSetUp(device, isUp, _scratch);
            _ = _netlink.Request(_scratch.AsSpan(0, length));
        }
    }

    private void Renew(long now)
    {
        var isSilent = now - _heartbeat() > SilenceLimitNs;
        for (var router = 0; router < _addresses.Length; router++)
        {
            if (!_isHeld[router])
            {
                continue;
            }

            // Routes have no lifetime, so remove them explicitly when the addresses are left to expire.
            if (isSilent)
            {
                RemoveRoutes(router);
                continue;
            }

            if (!_isOwner[router])
            {
                // Another program may have set the virtual MAC device down.
                Switch(router, isUp: true);
                foreach (var address in _addresses[router])
                {
                    _ = _netlink.Request(address.Add);
                }
            }

            SetRoutes(router, reportsErrors: false);
        }
    }

    private void Announce(int router, int number)
    {
        foreach (var address in _addresses[router])
        {
            if (SocketOf(address.AnnounceDevice) is not { } socket)
            {
                continue;
            }

            _ = socket.Send(address.Announcement);
            if (number >= ArpRequestFrom && address.ArpRequest.Length > 0)
            {
                _ = socket.Send(address.ArpRequest);
            }
        }
    }

    private long NextReannounce()
    {
        var next = long.MaxValue;
        for (var router = 0; router < _reannounceCounts.Length; router++)
        {
            if (_reannounceCounts[router] < s_reannounceAfterNs.Length)
            {
                next = Math.Min(next, _announcedAt[router] + s_reannounceAfterNs[_reannounceCounts[router]]);
            }
        }

        return next;
    }

    // One frame per router is enough for switches to relearn the MAC address.
    private void Reannounce(long now)
    {
        for (var router = 0; router < _reannounceCounts.Length; router++)
        {
            if (_reannounceCounts[router] == s_reannounceAfterNs.Length
                || now < _announcedAt[router] + s_reannounceAfterNs[_reannounceCounts[router]])
            {
                continue;
            }

            _reannounceCounts[router]++;
            if (_addresses[router] is [var first, ..] && SocketOf(first.AnnounceDevice) is { } socket)
            {
                _ = socket.Send(first.Announcement);
            }
        }
    }

    private LinkSocket? SocketOf(int device)
    {
        for (var index = 0; index < _announceDevices.Length; index++)
        {
            if (_announceDevices[index] == device)
            {
                return _announceSockets[index];
            }
        }

        return null;
    }

    private void PostRouteError(int router, int index, int error)
    {
        _ = Events.TryPut(new VrrpLinkEvent
        {
            Kind = VrrpLinkEventKind.RouteRefused,
            At = LinkClock.Now,
            Router = router,
            Number = error,
            Length = index,
        });
        _eventSignal.Raise();
    }

    private void PostEvent(VrrpLinkEventKind kind, int router, VrrpAddress address, int number)
    {
        _ = Events.TryPut(new VrrpLinkEvent
        {
            Kind = kind,
            At = LinkClock.Now,
            Router = router,
            Address = address,
            Number = number,
        });
        _eventSignal.Raise();
    }
}
