using System.Globalization;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;

namespace Ha.Simulation.Fakes;

/// <summary>Simulates one virtual router on one host. It stands in for both the VRRP process, whose production state
/// machine it runs, and the daemon's reconcile loop for that process. The process keeps running when the daemon is
/// down. If the host freezes, the kernel keeps the address until its lease expires.</summary>
internal sealed class SimulatedRouter
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(2.5);
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_reconcileInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan s_forming = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private readonly SimulatedRouters _all;
    private readonly ClusterRouter _router;
    private readonly VirtualRouterSettings _settings;
    private readonly VirtualRouterEffect[] _buffer = new VirtualRouterEffect[VirtualRouterMachine.MaxEffects];
    private readonly int _boot;
    private VirtualRouterState _state = VirtualRouterState.Initial;
    private TimeSpan _movedAt;
    private TimeSpan _renewedAt;
    private TimeSpan _activeAt;
    private bool _isInstalled;
    private bool _isUnderWay;
    private bool _isReported = true;
    private long _token;
    private ulong _grantNumber;
    private int _incarnation;

    public SimulatedRouter(
        SimulatedRouters all, SimulatedHost host, ClusterRouter router, VirtualRouterSettings settings)
    {
        (_all, Host, _router, _settings) = (all, host, router, settings);
        _boot = host.Truth.Boots;
        _incarnation = host.Incarnation;
        _movedAt = _activeAt = all.Now;
        Step(VirtualRouterEvent.Start(all.AddressOf(host), isLinkUp: true));
        Step(VirtualRouterEvent.Of(VirtualRouterEventKind.BoundChanged));
        RenewLease();
        ReconcileLoop();
    }

    public SimulatedHost Host { get; }

    public string Id => _settings.Id;

    public bool IsFenced => _settings.Class == VipClass.Fenced;

    public bool IsActive => _state.Role == VirtualRouterRole.Active;

    /// <summary>True if the process is running: it has not been stopped, and the host has not lost power since it
    /// started.</summary>
    public bool IsAlive => !IsEnded && Host.Truth.IsPowered && Host.Truth.Boots == _boot;

    public bool IsEnded { get; private set; }

    /// <summary>True if the virtual IP is installed and its lease has not expired, so clients reach this
    /// host.</summary>
    public bool HoldsAddress => IsAlive && _isInstalled && _all.Now - _movedAt < s_lease;

    /// <summary>Stops the process. An active router first sends an advertisement with priority 0.</summary>
    public void End()
    {
        Step(VirtualRouterEvent.Stop(resigns: true));
        IsEnded = true;
    }

    /// <summary>Gives a fenced router its grant, the permission to become active. The parameter is the grant's
    /// number.</summary>
    public void Grant(ulong grantNumber)
    {
        (_grantNumber, _renewedAt, _isReported) = (grantNumber, _all.Now, true);
        Step(VirtualRouterEvent.Granted(grantNumber, Nanoseconds(_all.Now + _router.GrantLength)));
    }

    /// <summary>Applies a promote or demote from the scheduler and discards any grant.</summary>
    public void Order(VirtualRouterEventKind kind)
    {
        _grantNumber = 0;
        Step(VirtualRouterEvent.Of(kind));
        _isReported = true;
    }

    /// <summary>Handles an advertisement from another host.</summary>
    public void OnAdvert(in VrrpAdvert advert, VrrpAddress from)
    {
        if (IsAlive && !_all.IsFrozen(Host))
        {
            Step(VirtualRouterEvent.AdvertReceived(advert, from, Nanoseconds(_all.Now), isFromMember: true));
        }
    }

    private void Step(VirtualRouterEvent happened)
    {
        if (!IsAlive)
        {
            return;
        }

        var effects = new EffectBuffer(_buffer);
        _state = VirtualRouterMachine.Step(_settings, _state, happened, Nanoseconds(_all.Now), ref effects);
        foreach (var effect in effects.Effects.ToArray())
        {
            CarryOut(effect);
        }

        WakeLater();
    }

    private void CarryOut(in VirtualRouterEffect effect)
    {
        switch (effect.Kind)
        {
            case VirtualRouterEffectKind.InstallAddresses:
                _isInstalled = true;
                _all.Installed(this);
                break;
            case VirtualRouterEffectKind.RemoveAddresses:
                _isInstalled = false;
                break;
            case VirtualRouterEffectKind.SendAdvert:
                _all.Multicast(this, new VrrpAdvert
                {
                    Version = _settings.Version,
                    Vrid = _settings.Vrid,
                    Priority = effect.Priority,
                    IntervalCs = effect.IntervalCs,
                });
                break;
            case VirtualRouterEffectKind.Became:
                _isReported = false;
                _all.Record(Host.Name, $"{Id} is {effect.To}: {effect.Cause}");
                break;
        }
    }

    private void WakeLater()
    {
        var token = ++_token;
        if (_state.NextDeadline != VirtualRouterTimes.Never)
        {
            var at = TimeSpan.FromTicks((_state.NextDeadline / 100) + 1);
            _all.After(at > _all.Now ? at - _all.Now : TimeSpan.Zero, () => Expire(token));
        }
    }

    // Timers do not fire on a frozen host, so check again later.
    private void Expire(long token)
    {
        if (token != _token || !IsAlive)
        {
            return;
        }

        if (_all.IsFrozen(Host))
        {
            _all.After(s_heartbeat, () => Expire(token));
            return;
        }

        Step(VirtualRouterEvent.TimerExpired);
    }

    // Renews the address lease in the kernel for as long as the process is running.
    private void RenewLease()
    {
        if (!IsAlive)
        {
            return;
        }

        if (!_all.IsFrozen(Host) && (_all.Now - _movedAt < s_lease || !_isInstalled))
        {
            _movedAt = _all.Now;
        }
        else if (!_all.IsFrozen(Host))
        {
            // The host was frozen for longer than the lease. Let the state machine handle its expired timers before
            // renewing.
            Step(VirtualRouterEvent.TimerExpired);
            _movedAt = _all.Now;
        }

        _all.After(s_heartbeat, RenewLease);
    }

    private void ReconcileLoop()
    {
        if (!IsAlive)
        {
            return;
        }

        if (Host is { View: { } view, Daemon.IsPaused: false } && !_all.IsFrozen(Host))
        {
            Reconcile(view);
        }

        _all.After(s_reconcileInterval, ReconcileLoop);
    }

    private void Reconcile(ReplicaView view)
    {
        if (_incarnation != Host.Incarnation)
        {
            // A restarted daemon adopts the running process, including its grant.
            (_incarnation, _isUnderWay, _activeAt) = (Host.Incarnation, false, _all.Now);
            _grantNumber = IsFenced && IsActive ? _state.GrantNumber : 0;
            _isReported = IsActive;
        }

        _activeAt = view.IsActive ? _all.Now : _activeAt;
        var target = RouterTarget.Of(new RouterInputs
        {
            Router = _router,
            HasQuorum = view.IsActive
                || (view.Epoch is EpochState.Inactive { IsQuorate: true } && _all.Now - _activeAt < s_forming),
            Role = _state.Role,
            Rank = (int)Host.Number,
            Candidates = (int)Host.Number,
            HasGrant = _grantNumber > 0,
        });
        if (_state.HasQuorum != target.HasQuorum)
        {
            _grantNumber = target.HasQuorum ? _grantNumber : 0;
            Step(VirtualRouterEvent.Of(VirtualRouterEventKind.QuorumChanged, target.HasQuorum));
        }

        if (target.RenewsGrant && _grantNumber > 0 && _all.Now - _renewedAt >= _router.GrantLength / 3)
        {
            _renewedAt = _all.Now;
            Step(VirtualRouterEvent.Granted(_grantNumber, Nanoseconds(_all.Now + _router.GrantLength)));
        }

        if (view.IsActive && !_isUnderWay)
        {
            Report(view, target);
        }
    }

    private void Report(ReplicaView view, RouterTarget target)
    {
        var known = view.Cib.Status.Find(Host.Name)?.Attributes.SelectMany(set => set.Values)
            .FirstOrDefault(pair => pair.Name == RouterTarget.ScoreName(Id)).Value;
        var score = target.Score?.ToString(CultureInfo.InvariantCulture);
        if (known != score)
        {
            Propose(new CibChange.SetAttribute(Host.Name, RouterTarget.ScoreName(Id), score, IsPermanent: false, ""), null);
        }
        else if (IsActive && !_isReported && !IsFenced)
        {
            if (HostView.IsPromoted(view.Cib, Host.Name, Id))
            {
                _isReported = true;
                return;
            }

            Propose(
                new CibChange.TakeRole(
                    Host.Name, Id, $"{Host.Name}-{_all.NextNumber()}", "the active VRRP router stopped advertising",
                    Host.Seconds),
                () => _isReported = true);
        }
    }

    private void Propose(CibChange change, Action? done)
    {
        _isUnderWay = true;
        var program = _incarnation;
        _all.Propose(Host, change, s_deadline, isOk =>
        {
            if (program == _incarnation)
            {
                _isUnderWay = false;
                if (isOk)
                {
                    done?.Invoke();
                }
            }
        });
    }

    private static long Nanoseconds(TimeSpan at) => at.Ticks * 100;
}
