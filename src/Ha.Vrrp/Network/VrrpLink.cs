using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Network;

/// <summary>The network layer of a VRRP process: its sockets, macvlans, sysctls and two real-time threads. Disposing it
/// undoes its changes to the host.</summary>
public sealed class VrrpLink : IDisposable
{
    private readonly ResolvedVrrpConfig _config;
    private readonly KernelSettings _kernel;
    private readonly NetlinkSocket _netlink;
    private readonly KernelWatch _watch = new();
    private readonly LinkSignal _eventSignal = new();
    private readonly List<LinkPort> _ports = [];
    private readonly Dictionary<int, LinkSocket> _sockets = [];
    private readonly List<string> _virtualDevices = [];
    private readonly VirtualDeviceRecord _devices;
    private readonly AcceptFilter _accept;
    private readonly GuardSharedMemory? _sharedMemory;
    private readonly LinkRouter[] _routers;
    private readonly VrrpAddress[] _sources;
    private readonly AddressThread _addressThread;
    private readonly RouterLoop _loop;
    private ResolvedVrrpConfig? _next;

    /// <summary>Opens the sockets and creates the devices that the routers need, without sending anything
    /// yet.</summary>
    /// <param name="config">The VRRP configuration to run.</param>
    /// <param name="stateFile">The file that saves the original sysctl values; null for none.</param>
    /// <param name="sharedMemory">The memory shared with the guard, whose held addresses are taken over; null if there
    /// is no guard.</param>
    /// <exception cref="LinkException">An interface is missing or the kernel refused an operation.</exception>
    public VrrpLink(ResolvedVrrpConfig config, string? stateFile, GuardSharedMemory? sharedMemory = null)
    {
        _config = config;
        _sharedMemory = sharedMemory;
        _devices = new VirtualDeviceRecord(stateFile is null ? null : $"{stateFile}-devices");
        _accept = new AcceptFilter(config);
        _kernel = new KernelSettings(stateFile);
        _kernel.LoadOriginals();
        _netlink = new NetlinkSocket();
        _routers = new LinkRouter[config.Routers.Count];
        _sources = new VrrpAddress[_routers.Length];
        var devices = new int[_routers.Length];
        var addresses = new HeldAddress[_routers.Length][];
        if (config.Routers.Any(router => router.Settings.UsesVirtualMac))
        {
            _kernel.LiftReversePathFilter();
        }

        OpenPorts();
        for (var index = 0; index < _routers.Length; index++)
        {
            var settings = config.Routers[index].Settings;
            var port = _ports.First(port => port.Device.Name == settings.Interface);
            var parent = port.Device;
            var own = parent;
            if (settings.UsesVirtualMac && !settings.IsOwner)
            {
                own = VirtualDevice.Create(_netlink, settings, parent, _kernel, IsKept(index));
                devices[index] = own.Index;
                _virtualDevices.Add(own.Name);
            }

            addresses[index] = HeldAddress.AllOf(
                settings, parent, own, _kernel.IsForwarding(settings.IsIpv6), DeviceOf);
            _sources[index] = InterfaceAddresses.SourceOf(settings, InterfaceAddresses.Of(settings.Interface) ?? []);
            _routers[index] = new LinkRouter(
                settings, SenderOf(settings, parent), addresses[index], port, Array.IndexOf(port.Routers, index),
                config.Routers[index].Members);
        }

        _addressThread = new AddressThread(
            addresses, [.. _routers.Select(router => router.Routes)], devices,
            [.. config.Routers.Select(router => router.Settings.IsOwner)], _sockets, _eventSignal,
            () => _loop!.Heartbeat,
            sharedMemory);
        _loop = new RouterLoop(
            _routers, [.. _ports], [.. config.Groups], _addressThread, _watch, _eventSignal, sharedMemory);
        _devices.RemoveStale(_netlink, _virtualDevices);
        _devices.Save(_virtualDevices);
        _accept.Set();
    }

    /// <summary>The number of IP protocol 112 packets that matched no router, such as CARP packets.</summary>
    public long UnmatchedPackets => _ports.Sum(port => port.UnmatchedPackets);

    /// <summary>True if the guard is holding addresses for this process, so startup must be fast.</summary>
    public bool IsGuardHolding => Enumerable.Range(0, _routers.Length).Any(IsKept);

    /// <summary>A message for each sysctl that could not be set.</summary>
    public IReadOnlyList<string> Problems { get; private set; } = [];

    /// <summary>How late the advertisement thread wakes up for its deadlines.</summary>
    public LatenessMeter Lateness => _loop.Lateness;

    /// <summary>Why the advertisement thread has no real-time priority; empty if it has.</summary>
    public string PriorityProblem => _loop.PriorityProblem;

    /// <summary>The clock of the real-time path, in nanoseconds since boot.</summary>
    public static long Now => LinkClock.Now;

    /// <summary>True if an interface, such as a VLAN or bond, was deleted and recreated and has its addresses again.
    /// The sockets still refer to the old interface, so the process must restart.</summary>
    public bool IsOutdated => _ports.Any(port =>
        Netlink.IndexOf(port.Device.Name) is var index && index != 0 && index != port.Device.Index)
        && _ports.All(port => LinkDevice.Find(port.Device.Name) is not null)
        && VrrpConfigResolver.Fits(_config, InterfaceAddresses.Of);

    /// <summary>Starts both threads and all routers, taking over any addresses that the guard holds.</summary>
    public void Start()
    {
        var isKept = new bool[_routers.Length];
        for (var index = 0; index < _routers.Length; index++)
        {
            isKept[index] = _sharedMemory?.TryTransfer(index, AddressHolder.Guard, AddressHolder.Process) == true;
        }

        _addressThread.RemoveStale(isKept);
        _addressThread.Start();
        for (var index = 0; index < _routers.Length; index++)
        {
            var rank = VirtualRouterEvent.Of(VirtualRouterEventKind.RankChanged);
            _ = _loop.Enqueue(index, rank with { Number = _config.Routers[index].Rank });
            _ = _loop.Enqueue(
                index, VirtualRouterEvent.Start(
                    _sources[index], DeviceOf(_routers[index].Settings.Interface).IsUp, isKept[index]));
        }

        _loop.Start();
    }

    /// <summary>Queues an event for a router's state machine. Returns false if the queue is full.</summary>
    public bool Enqueue(int router, in VirtualRouterEvent what) => _loop.Enqueue(router, what);

    /// <summary>Waits until an event is available.</summary>
    /// <param name="limit">The timeout.</param>
    public void Wait(TimeSpan limit) => _ = _eventSignal.Wait(limit.Ticks * 100);

    /// <summary>Wakes the thread that is blocked in <see cref="Wait"/>.</summary>
    public void Wake() => _eventSignal.Raise();

    /// <summary>Dequeues an event. Only one thread may call this.</summary>
    public bool TryTake(out VrrpLinkEvent what) =>
        _loop.Events.TryTake(out what) || _addressThread.Events.TryTake(out what);

    /// <summary>Returns a snapshot of a router's state.</summary>
    public VirtualRouterState StateOf(int router) => _loop.Snapshot(router);

    /// <summary>Returns true while a router's addresses are installed.</summary>
    public bool Holds(int router) => _addressThread.Holds(router);

    /// <summary>Returns a router's statistics.</summary>
    public RouterCounters CountersOf(int router) => _routers[router].Counters;

    /// <summary>Rereads each router's source address and notifies the router if it has changed.</summary>
    public void RefreshSourceAddresses()
    {
        for (var index = 0; index < _routers.Length; index++)
        {
            var settings = _routers[index].Settings;
            var source = InterfaceAddresses.SourceOf(settings, InterfaceAddresses.Of(settings.Interface) ?? []);
            if (source != _sources[index])
            {
                _sources[index] = source;
                _ = _loop.Enqueue(
                    index, VirtualRouterEvent.Of(VirtualRouterEventKind.OwnAddressChanged) with { Address = source });
            }
        }
    }

    /// <summary>Reapplies sysctls that another program has changed.</summary>
    /// <returns>A message for each such setting.</returns>
    public IReadOnlyList<string> Verify(bool isComplete) => _kernel.Verify(isComplete);

    /// <summary>Before shutdown, starts a planned handover of every active "free" router and waits until it completes
    /// or times out.</summary>
    /// <param name="next">The configuration after a reload, whose routers are not handed over; null for none.</param>
    public void HandOver(ResolvedVrrpConfig? next = null)
    {
        _next = next;
        var limit = LinkClock.Now;
        for (var index = 0; index < _routers.Length; index++)
        {
            var settings = _routers[index].Settings;
            if (settings is { Class: VipClass.Free, IsOwner: false } && SuccessorOf(index) is null
                && _loop.Snapshot(index).Role == VirtualRouterRole.Active
                && _loop.Enqueue(index, VirtualRouterEvent.Of(VirtualRouterEventKind.Yield)))
            {
                // The router's own timeout starts later, and must expire first so that it becomes a backup.
                var timeout = VirtualRouterTimes.HandoverTimeoutNs(settings, 0) + LinkClock.Second;
                limit = Math.Max(limit, LinkClock.Now + timeout);
            }
        }

        using var pause = new LinkSignal();
        while (LinkClock.Now < limit && IsAnyFreeRouterActive())
        {
            _ = pause.Wait(LinkClock.Millisecond);
        }
    }

    /// <summary>Before a reload, stops the routers that continue in the next configuration. They do not resign, and
    /// keep the addresses and routes that they still have there. Call <see cref="HandOver"/> first.</summary>
    /// <returns>The last role of each router.</returns>
    public VirtualRouterRole[] Suspend()
    {
        var roles = _routers.Select((_, index) => _loop.Snapshot(index).Role).ToArray();
        var continuing = Enumerable.Range(0, _routers.Length).Where(index => SuccessorOf(index) is not null).ToList();
        continuing.ForEach(
            index => _loop.Enqueue(index, VirtualRouterEvent.Stop(resigns: false, keepsAddresses: true)));
        using var pause = new LinkSignal();
        var limit = LinkClock.Now + LinkClock.Second;
        while (LinkClock.Now < limit && continuing.Exists(index => StateOf(index).Role != VirtualRouterRole.Initialize))
        {
            _ = pause.Wait(LinkClock.Millisecond);
        }

        _loop.End();
        _addressThread.WaitUntilDone(LinkClock.Second);
        foreach (var index in continuing)
        {
            // The role may have changed since it was read, and the addresses show what counts.
            roles[index] = Holds(index) ? VirtualRouterRole.Active
                : roles[index] == VirtualRouterRole.Active ? VirtualRouterRole.Initialize : roles[index];
        }

        return roles;
    }

    /// <summary>Stops all routers. Each active router removes its addresses and then resigns.</summary>
    public void End() => _loop.End();

    /// <summary>Stops all routers, removes their addresses, devices and nftables rules, and restores the
    /// sysctls. Before a reload, it leaves in place what the next configuration takes over.</summary>
    public void Dispose()
    {
        _loop.End();
        _addressThread.Dispose();
        _accept.Clear(_next);
        if (_next is null)
        {
            _virtualDevices.ForEach(name => VirtualDevice.Remove(_netlink, name));
            _devices.Delete();
            _kernel.Restore();
        }
        else
        {
            RemoveDropped();
        }

        foreach (var socket in _sockets.Values)
        {
            socket.Dispose();
        }

        foreach (var router in _routers)
        {
            router.Sender.Dispose();
        }

        _loop.Dispose();
        _watch.Dispose();
        _netlink.Dispose();
        _eventSignal.Dispose();
    }

    private VirtualRouterSettings? SuccessorOf(int router) =>
        _next?.IndexOf(_routers[router].Settings) is >= 0 and var index ? _next.Routers[index].Settings : null;

    // Removes the addresses and routes that an active router no longer has after a reload.
    private void RemoveDropped()
    {
        for (var index = 0; index < _routers.Length; index++)
        {
            if (!Holds(index) || SuccessorOf(index) is not { } next)
            {
                continue;
            }

            var (router, settings) = (_routers[index], _routers[index].Settings);
            object[] before = [.. settings.Routes, .. settings.Rules];
            object[] kept = [.. next.Routes, .. next.Rules];
            foreach (var (held, route) in router.Routes.Zip(before).Reverse())
            {
                _ = kept.Contains(route) ? 0 : held.Remove(_netlink);
            }

            foreach (var (held, address) in settings.IsOwner ? [] : router.Addresses.Zip(settings.Addresses))
            {
                _ = next.Addresses.Any(one => one with { IsAdvertised = address.IsAdvertised } == address)
                    ? 0 : _netlink.Request(held.Remove);
            }
        }
    }

    // Opens a socket on every interface that carries advertisements or a virtual IP.
    private void OpenPorts()
    {
        var problems = new List<string>();
        foreach (var name in _config.InterfaceNames)
        {
            var routers = _config.Routers.Index().Where(item => item.Item.Settings.Interface == name)
                .Select(item => item.Index).ToArray();
            if (routers.Length == 0 && Netlink.IndexOf(name) == 0)
            {
                continue;
            }

            var device = LinkDevice.Find(name)
                ?? throw new LinkException($"Interface {name} does not exist on this host, or has no MAC address.");
            var watched = _config.Routers.SelectMany(router => router.Settings.Addresses)
                .Where(address => !address.Address.IsIpv6)
                .Select(address => (uint)address.Address.Bits)
                .Distinct().ToList();
            var socket = new LinkSocket(device.Index, watched);
            _sockets[device.Index] = socket;
            _ports.Add(new LinkPort(
                device, socket, routers, [.. routers.Select(index => _config.Routers[index].Settings)]));
            var hasVirtualMac = routers.Any(index => _config.Routers[index].Settings.UsesVirtualMac);
            problems.AddRange(_kernel.Apply(RequiredSysctls.ForInterface(name, hasVirtualMac)));
        }

        Problems = problems;
    }

    private bool IsKept(int router) => _sharedMemory?.ReadSlot(router).Holder == AddressHolder.Guard;

    private bool IsAnyFreeRouterActive()
    {
        for (var index = 0; index < _routers.Length; index++)
        {
            if (_routers[index].Settings is { Class: VipClass.Free, IsOwner: false } && SuccessorOf(index) is null
                && _loop.Snapshot(index).Role == VirtualRouterRole.Active)
            {
                return true;
            }
        }

        return false;
    }

    private LinkDevice DeviceOf(string name) =>
        _ports.Find(port => port.Device.Name == name)?.Device ?? LinkDevice.Absent(name);

    private AdvertSender SenderOf(VirtualRouterSettings settings, LinkDevice parent)
    {
        var socket = _sockets[parent.Index];
        var peers = settings.Transport == VrrpTransport.Unicast
            ? new PeerSocket(
                settings.Source.ToIPAddress(), [.. settings.Peers.Select(peer => peer.Address.ToIPAddress())],
                    parent.Index)
            : null;
        return new AdvertSender(settings, parent, socket, peers);
    }
}
