using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Protocol;

namespace Ha.Tests.Vrrp;

/// <summary>One host of a simulated LAN: a process that carries out what the machine says, and a kernel that keeps
/// addresses for the length of their lease when the process stops.</summary>
internal sealed class SimulatedRouterHost
{
    private readonly SimulatedLan _lan;
    private readonly VirtualRouterSettings[] _routers;
    private readonly VirtualRouterState[] _states;
    private readonly VirtualRouterEffect[] _buffer;
    private readonly bool[] _isHeld;
    private readonly bool[] _isGuarded;
    private readonly bool[] _resumes;
    private readonly long[] _advertAt;
    private readonly VrrpPolicy _policy;
    private readonly Queue<(int Lan, byte[] Packet, IpHeaderFields Carrier, long At, ulong Released)> _waiting = new();
    private long _leaseEndsAt = long.MaxValue;
    private long _wakeToken;
    private int _deaths;

    public SimulatedRouterHost(
        SimulatedLan lan, int index, VirtualRouterSettings[] routers, VrrpAddress own, VrrpPolicy policy)
    {
        (_lan, Index, _routers, Own, _policy) = (lan, index, routers, own, policy);
        _states = [.. routers.Select(_ => VirtualRouterState.Initial)];
        _buffer = new VirtualRouterEffect[SyncGroupMachine.MaxEffects(routers.Length)];
        _isHeld = new bool[routers.Length];
        _isGuarded = new bool[routers.Length];
        _resumes = new bool[routers.Length];
        _advertAt = new long[routers.Length];
    }

    public int Index { get; }

    public VrrpAddress Own { get; }

    public bool IsRunning { get; private set; }

    public bool IsPaused { get; private set; }

    /// <summary>Reachable for a coordinator over another way than the LAN.</summary>
    public bool IsReachable => IsRunning && !IsPaused;

    public IReadOnlyList<VirtualRouterSettings> Routers => _routers;

    public VirtualRouterState StateOf(int router) => _states[router];

    public VirtualRouterRole RoleOf(int router = 0) => _states[router].Role;

    /// <summary>True while clients get an answer from it.</summary>
    public bool Holds(int router) => _isGuarded[router] || (_isHeld[router] && _lan.Now < _leaseEndsAt);

    public void Start()
    {
        for (var router = 0; router < _routers.Length; router++)
        {
            _states[router] = VirtualRouterState.Initial;
            _isHeld[router] = false;
        }

        bool[] kept = [.. _isGuarded];
        Array.Clear(_isGuarded);
        (IsRunning, IsPaused, _leaseEndsAt) = (true, false, long.MaxValue);
        _waiting.Clear();
        for (var router = 0; router < _routers.Length; router++)
        {
            _isHeld[router] = kept[router];
            _resumes[router] = kept[router];
            Do(VirtualRouterEvent.Start(Own, isLinkUp: true, kept[router]), router);
        }
    }

    public void Stop()
    {
        for (var router = 0; router < _routers.Length && IsReachable; router++)
        {
            Do(VirtualRouterEvent.Stop(resigns: true), router);
        }

        IsRunning = false;
    }

    /// <summary>The process is gone at once; its addresses end with their lease.</summary>
    public void Kill() => (IsRunning, _leaseEndsAt) = (false, Math.Min(_leaseEndsAt, _lan.Now + SimulatedLan.LeaseNs));

    /// <summary>The process is gone, and its guard stays: it does what <see cref="GuardChecks"/> says.</summary>
    public void KillProcess(bool restarts)
    {
        var leaseEndsAt = Math.Min(_leaseEndsAt, _lan.Now + SimulatedLan.LeaseNs);
        IsRunning = false;
        for (var index = 0; index < _routers.Length; index++)
        {
            var router = index;
            var held = new HeldRouter(
                AddressHolder.Process, (int)(_routers[router].IntervalNs / VirtualRouterTimes.CentisecondNs),
                _advertAt[router], Own, false);
            var plan = GuardChecks.ScheduleOf(_routers[router], held, _lan.Now, restarts);
            _isGuarded[router] = _isHeld[router] && _lan.Now < leaseEndsAt && plan.DropAt > _lan.Now;
            if (_isGuarded[router])
            {
                var died = ++_deaths;
                _lan.At(plan.ResignAt, () => WhileDead(router, died, () => ResignFor(router)));
                _lan.At(plan.DropAt, () => WhileDead(router, died, () => _isGuarded[router] = false));
            }

            _isHeld[router] = false;
        }
    }

    private void WhileDead(int router, int death, Action act)
    {
        if (_isGuarded[router] && _deaths == death)
        {
            act();
        }
    }

    private void ResignFor(int router) => Send(new VirtualRouterEffect
    {
        Kind = VirtualRouterEffectKind.SendAdvert,
        Router = router,
        Copies = VirtualRouterMachine.ResignCopies,
        IntervalCs = (int)(_routers[router].IntervalNs / VirtualRouterTimes.CentisecondNs),
    });

    public void Pause()
    {
        if (IsReachable)
        {
            (IsPaused, _leaseEndsAt) = (true, _lan.Now + SimulatedLan.LeaseNs);
        }
    }

    /// <summary>It wakes up: what came meanwhile is read first, then the timers.</summary>
    public void Resume()
    {
        if (!IsRunning || !IsPaused)
        {
            return;
        }

        IsPaused = false;
        while (_waiting.TryDequeue(out var one))
        {
            Receive(one.Lan, one.Packet, one.Carrier, one.At, one.Released);
        }

        Expire();
        _leaseEndsAt = long.MaxValue;
    }

    public void Receive(int lan, byte[] packet, IpHeaderFields carrier, long at, ulong released)
    {
        if (!IsRunning)
        {
            var heard = AdvertChecks.Validate(_routers.AsSpan(lan, 1), [Own], packet, carrier, _policy, out var other);
            _isGuarded[lan] &= !heard.IsAccepted || other.Priority == VirtualRouterTimes.ResignPriority;
            return;
        }

        if (IsPaused)
        {
            _waiting.Enqueue((lan, packet, carrier, at, released));
            return;
        }

        var verdict = AdvertChecks.Validate(_routers.AsSpan(lan, 1), [Own], packet, carrier, _policy, out var advert);
        if (verdict.IsAccepted)
        {
            var isMember = _lan.Hosts.Any(host => host.Own == carrier.Source && host._policy == VrrpPolicy.Dual);
            Do(VirtualRouterEvent.AdvertReceived(advert, carrier.Source, at, isMember), lan);
            if (released > 0)
            {
                Do(VirtualRouterEvent.Released(released), lan);
            }
        }
    }

    public void Do(VirtualRouterEvent happened, int router = 0)
    {
        if (!IsReachable)
        {
            return;
        }

        var effects = new EffectBuffer(_buffer);
        SyncGroupMachine.Step(_routers, _states, router, happened, _lan.Now, ref effects);
        foreach (var effect in effects.Effects.ToArray())
        {
            CarryOut(effect);
        }

        CheckSelf();
        WakeLater();
    }

    private void CarryOut(in VirtualRouterEffect effect)
    {
        switch (effect.Kind)
        {
            case VirtualRouterEffectKind.InstallAddresses:
                Hold(!_isHeld[effect.Router] || _resumes[effect.Router], "installs addresses that it has");
                _isHeld[effect.Router] = true;
                _resumes[effect.Router] = false;
                break;
            case VirtualRouterEffectKind.RemoveAddresses:
                Hold(_isHeld[effect.Router], "removes addresses that it does not have");
                _isHeld[effect.Router] = false;
                break;
            case VirtualRouterEffectKind.SendAdvert:
                Send(effect);
                break;
            case VirtualRouterEffectKind.Became:
                Hold(effect.From != effect.To, "becomes what it is");
                _lan.Changes.Add((_lan.Now, this, effect));
                break;
            default:
                break;
        }
    }

    private void Send(in VirtualRouterEffect effect)
    {
        var (lan, router) = (effect.Router, _routers[effect.Router]);
        var carrier = new IpHeaderFields(Own, VrrpAddress.Ipv4Group, 255);
        var packet = new byte[64];
        var length = VrrpCodec.Encode(
            packet,
            new VrrpAdvert
            {
                Version = router.Version,
                Vrid = router.Vrid,
                Priority = effect.Priority,
                IntervalCs = effect.IntervalCs,
                Checksum = effect.WithPseudoHeader ? VrrpChecksumForms.PseudoHeader : VrrpChecksumForms.MessageOnly,
            },
            router.Advertised, carrier);
        var released = effect.ReleasedGrant;
        var mayOverlap = router is { Class: VipClass.Free, SyncGroup.Length: 0 };
        Hold(effect.Priority != 0 || mayOverlap || !_isHeld[lan], "resigns with its addresses");
        _advertAt[lan] = _lan.Now;
        for (var copy = 0; copy < effect.Copies; copy++)
        {
            _lan.At(_lan.Now + (copy * 1_000_000L), () => _lan.Carry(this, lan, packet[..length], carrier, released));
        }

        if (released > 0)
        {
            _lan.Released?.Invoke(this, released);
        }
    }

    private void Expire()
    {
        for (var router = 0; router < _routers.Length; router++)
        {
            if (IsReachable && _states[router].NextDeadline <= _lan.Now)
            {
                Do(VirtualRouterEvent.TimerExpired, router);
            }
        }
    }

    private void WakeLater()
    {
        var token = ++_wakeToken;
        var at = SyncGroupMachine.NextDeadline(_states);
        if (at != VirtualRouterTimes.Never)
        {
            _lan.At(at, () =>
            {
                if (token == _wakeToken && IsReachable)
                {
                    Expire();
                }
            });
        }
    }

    private void CheckSelf()
    {
        for (var router = 0; router < _routers.Length; router++)
        {
            ref readonly var state = ref _states[router];
            Hold(_isHeld[router] == (state.Role == VirtualRouterRole.Active), "has addresses and is not active, or not");
            Hold(state.Role != VirtualRouterRole.Active || VirtualRouterMachine.MayBeActive(_routers[router], state, _lan.Now), "is active and may not be so");
            Hold(state.Role == _states[0].Role || state.Role == VirtualRouterRole.Initialize
                || _states[0].Role == VirtualRouterRole.Initialize, "is a group of two minds");
        }
    }

    private void Hold(bool condition, string what)
    {
        if (!condition)
        {
            _lan.Broken.Add($"{_lan.Now / 1e6} ms: host {Index} {what}");
        }
    }
}
