using Ha.Resources.Agents.Vip;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Guard;

/// <summary>Briefly keeps the virtual IPs of a dead VRRP process installed, and resigns on its behalf by sending a
/// priority 0 advertisement. The addresses are removed when another router advertises or a time limit passes. If the
/// process restarts before then, it takes the addresses back.</summary>
internal sealed class AddressGuard : IDisposable
{
    private const long RenewIntervalNs = 400 * LinkClock.Millisecond;
    private const long CopyGapNs = LinkClock.Millisecond;
    private const int MaxFrames = 256;

    private readonly ResolvedVrrpConfig _config;
    private readonly GuardSharedMemory _sharedMemory;
    private readonly Action<string> _log;
    private readonly NetlinkSocket _netlink = new();
    private readonly LinkSignal _pause = new();
    private readonly List<Held> _held = [];
    private long _renewAt;

    /// <summary>Creates a guard that holds no addresses yet.</summary>
    /// <param name="config">The VRRP configuration of the supervised process.</param>
    /// <param name="sharedMemory">The memory that is shared with that process.</param>
    /// <param name="log">Writes a log message.</param>
    public AddressGuard(ResolvedVrrpConfig config, GuardSharedMemory sharedMemory, Action<string> log) =>
        (_config, _sharedMemory, _log) = (config, sharedMemory, log);

    /// <summary>True if the guard holds no addresses.</summary>
    public bool IsIdle => _held.Count == 0;

    /// <summary>The sockets to poll for advertisements while addresses are held.</summary>
    public IEnumerable<int> Descriptors => _held.Select(held => held.Router.Port.Socket.Descriptor);

    /// <summary>The time, on <see cref="LinkClock"/>, at which <see cref="Poll"/> must be called next.</summary>
    public long NextDeadline => _held.Aggregate(
        IsIdle ? VirtualRouterTimes.Never : _renewAt,
        (next, held) => Math.Min(
            next, held.IsResigned ? held.Schedule.DropAt : Math.Min(held.Schedule.ResignAt, held.Schedule.DropAt)));

    /// <summary>Takes over the addresses that the dead process held.</summary>
    /// <param name="diedAt">When the process died.</param>
    /// <param name="restarts">True if a new process will be started.</param>
    public void Begin(long diedAt, bool restarts)
    {
        for (var index = 0; index < _config.Routers.Count; index++)
        {
            var settings = _config.Routers[index].Settings;
            if (settings.IsOwner || !_sharedMemory.TryTransfer(index, AddressHolder.Process, AddressHolder.Guard))
            {
                continue;
            }

            try
            {
                var held = new Held(
                    index, RouterOf(_config.Routers[index], _sharedMemory.ReadSlot(index).Own),
                    GuardChecks.ScheduleOf(settings, _sharedMemory.ReadSlot(index), diedAt, restarts));
                _held.Add(held);
                if (held.Schedule.DropAt > diedAt)
                {
                    Renew(held);
                }
            }
            catch (LinkException e)
            {
                // Either the interface is gone along with the addresses, or their leases will expire.
                _ = _sharedMemory.TryTransfer(index, AddressHolder.Guard, AddressHolder.Nobody);
                _log($"The VRRP process has exited, and the ha process that supervises it cannot keep the virtual IPs of router '{settings.Id}' on this host in its place. "
                    + $"They may be unreachable until the VRRP process restarts or a backup host takes over. Cause: {e.Message}");
            }
        }

        _renewAt = LinkClock.Now + RenewIntervalNs;
        Poll(LinkClock.Now);
    }

    /// <summary>Immediately sends the priority 0 advertisement for every router whose addresses the guard holds. Called
    /// when no new VRRP process will start.</summary>
    public void GiveUp()
    {
        foreach (var held in _held)
        {
            held.Schedule = held.Schedule with { ResignAt = Math.Min(held.Schedule.ResignAt, LinkClock.Now) };
        }

        Poll(LinkClock.Now);
    }

    /// <summary>Reads pending advertisements and performs the resignations, removals and lease renewals that are
    /// due.</summary>
    public void Poll(long now)
    {
        for (var at = _held.Count - 1; at >= 0; at--)
        {
            var held = _held[at];
            if (_sharedMemory.ReadSlot(held.Index).Holder != AddressHolder.Guard)
            {
                Forget(held);
            }
            else if (IsPeerActive(held) || now >= held.Schedule.DropAt)
            {
                Drop(held);
            }
            else if (now >= held.Schedule.ResignAt && !held.IsResigned)
            {
                Resign(held);
            }
        }

        if (now >= _renewAt)
        {
            _renewAt = now + RenewIntervalNs;
            _held.ForEach(Renew);
        }
    }

    /// <summary>Deletes the macvlan devices that carry the virtual MAC addresses.</summary>
    public void RemoveDevices()
    {
        foreach (var settings in _config.Routers.Select(router => router.Settings).Where(one => one.UsesVirtualMac))
        {
            if (LinkDevice.Find(settings.Interface) is { } parent)
            {
                VirtualDevice.Remove(_netlink, VirtualDevice.NameOf(settings, parent.Index));
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        while (_held.Count > 0)
        {
            Drop(_held[^1]);
        }

        _netlink.Dispose();
        _pause.Dispose();
    }

    private static LinkRouter RouterOf(ResolvedRouter router, VrrpAddress own)
    {
        var settings = router.Settings;
        var parent = DeviceOf(settings.Interface);
        var device = settings.UsesVirtualMac ? DeviceOf(VirtualDevice.NameOf(settings, parent.Index)) : parent;
        var isRouter = new KernelSettings(null).IsForwarding(settings.IsIpv6);
        var port = new LinkPort(parent, new LinkSocket(parent.Index, []), [0], [settings]);
        port.Own[0] = own;
        var peers = settings.Transport == VrrpTransport.Unicast
            ? new PeerSocket(
                settings.Source.ToIPAddress(), [.. settings.Peers.Select(peer => peer.Address.ToIPAddress())],
                parent.Index)
            : null;
        return new LinkRouter(
            settings, new AdvertSender(settings, parent, port.Socket, peers),
            HeldAddress.AllOf(
                settings, parent, device, isRouter, name => LinkDevice.Find(name) ?? LinkDevice.Absent(name)),
            port, 0, router.Members);
    }

    private static LinkDevice DeviceOf(string name) =>
        LinkDevice.Find(name) ?? throw new LinkException($"Interface {name} does not exist.");

    private static bool IsPeerActive(Held held)
    {
        var (router, port) = (held.Router, held.Router.Port);
        for (var count = 0; count < MaxFrames && port.Socket.TryReceive(); count++)
        {
            var bytes = port.Socket.Frame;
            if (!LinkFrame.TryRead(bytes, out var frame) || frame.Kind is LinkFrameKind.Claim4 or LinkFrameKind.Claim6)
            {
                continue;
            }

            var sender = VrrpAddress.Read(bytes.Slice(frame.Sender, frame.AddressBytes));
            var payload = bytes.Slice(frame.Payload, frame.Length);
            var ipHeader = new IpHeaderFields(
                sender, VrrpAddress.Read(bytes.Slice(frame.Target, frame.AddressBytes)), frame.TimeToLive);
            var verdict = AdvertChecks.Validate(
                port.Settings, port.Own, payload, ipHeader, VrrpPolicy.Dual, out var advert);
            if (verdict.Router == 0 && verdict.Discard == VrrpDiscard.None
                && advert.Priority != VirtualRouterTimes.ResignPriority
                && router.ValidateTrailer(payload, advert, sender) == VrrpDiscard.None)
            {
                return true;
            }
        }

        return false;
    }

    private void Resign(Held held)
    {
        held.IsResigned = true;
        var last = _sharedMemory.ReadSlot(held.Index);
        var resignation = new VirtualRouterEffect
        {
            Kind = VirtualRouterEffectKind.SendAdvert,
            Priority = VirtualRouterTimes.ResignPriority,
            IntervalCs = Math.Max(1, last.IntervalCs),
            WithPseudoHeader = last.WithPseudoHeader,
        };
        for (var copy = 0; copy < VirtualRouterMachine.ResignCopies && !last.Own.IsNone; copy++)
        {
            if (copy > 0)
            {
                _ = _pause.Wait(CopyGapNs);
            }

            _ = held.Router.Sender.Send(resignation, last.Own);
        }

        _log($"Router '{held.Router.Settings.Id}' gave up the active role, because the VRRP process is not running. "
            + "The ha process that supervises it has told the backup hosts to take over, and removes the virtual IPs from this host as soon as one does, or after 3 s at the latest.");
    }

    private void Renew(Held held)
    {
        foreach (var address in held.Router.Addresses)
        {
            _ = _netlink.Request(address.Add);
        }

        foreach (var route in held.Router.Routes)
        {
            _ = route.Set(_netlink);
        }
    }

    private void Drop(Held held)
    {
        if (_sharedMemory.TryTransfer(held.Index, AddressHolder.Guard, AddressHolder.Nobody))
        {
            foreach (var route in held.Router.Routes.Reverse())
            {
                _ = route.Remove(_netlink);
            }

            foreach (var address in held.Router.Addresses)
            {
                _ = _netlink.Request(address.Remove);
            }

            _log($"Removed the virtual IPs of router '{held.Router.Settings.Id}' from this host, because the VRRP process is not running.");
        }

        Forget(held);
    }

    private void Forget(Held held)
    {
        held.Router.Sender.Dispose();
        held.Router.Port.Socket.Dispose();
        _ = _held.Remove(held);
    }

    private sealed class Held(int index, LinkRouter router, GuardSchedule schedule)
    {
        public int Index { get; } = index;

        public LinkRouter Router { get; } = router;

        public GuardSchedule Schedule { get; set; } = schedule;

        public bool IsResigned { get; set; }
    }
}
