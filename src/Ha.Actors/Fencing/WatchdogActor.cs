using Akka.Actor;
using Akka.Event;
using Ha.Actors.Execution;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Watchdog;

namespace Ha.Actors.Fencing;

/// <summary>A node's watchdog and the services that <see cref="WatchdogActor"/> needs to operate it.</summary>
/// <param name="Feeder">Feeds the watchdog.</param>
/// <param name="Record">Stores the watchdog promise, the time within which this host resets after losing quorum
/// contact, for the next incarnation of the daemon.</param>
/// <param name="MayRunResources">Returns true if any cluster resource may be running on this host.</param>
public sealed record NodeWatchdog(WatchdogFeeder Feeder, IWatchdogRecord Record, Func<Cib, bool> MayRunResources)
{
    /// <summary>Why the device may not reset the host, as a clause. The node then makes no promise.</summary>
    public string Doubt { get; init; } = "";

    /// <summary>Opens the watchdog device, which restarts its countdown. If that would delay the reset beyond the time
    /// that the previous incarnation promised its peers, the device is opened only when it is first fed.</summary>
    /// <param name="open">Opens the device.</param>
    /// <param name="found">What is known about the device before that.</param>
    /// <param name="timeout">The configured timeout.</param>
    /// <param name="record">The watchdog promise that the previous incarnation stored; see
    /// <see cref="WatchdogActor"/>.</param>
    /// <param name="mayRunResources">Returns true if any cluster resource may be running on this host.</param>
    public static NodeWatchdog Open(
        Func<IWatchdog> open, FoundWatchdog found, TimeSpan timeout, IWatchdogRecord record,
        Func<Cib, bool> mayRunResources)
    {
        var device = WatchdogChecks.MayOpen(record.Read(), found, timeout) ? open() : new LazyWatchdog(open, timeout);
        return new(new WatchdogFeeder(device, found.Driver, timeout), record, mayRunResources) { Doubt = found.Doubt };
    }
}

/// <summary>Feeds the watchdog while this host may keep running. With fencing-watchdog-timeout, it also publishes and
/// keeps a promise: within that time after its last quorum contact, this host has reset or runs no resources. This is
/// similar to diskless SBD.</summary>
/// <remarks>
/// <para>While a promise is in force and resources may be running, the watchdog is fed only if the reset would still
/// occur within the promised time after the last acknowledged heartbeat. Otherwise the other nodes would count an
/// isolated or hung node as fenced while its resources kept running.</para>
/// <para>The pace of feeding follows the earliest time at which the driver can reset, and the promise follows its
/// worst case (<see cref="WatchdogDriver"/>). Otherwise an early reset would hit a healthy host, or a late one would
/// come after the resources have started elsewhere. A device that may not reset gets no promise.</para>
/// <para>A promise binds this node from the moment it is proposed, and the shortest known promise applies. The other
/// nodes may commit a promise without this node learning of it.</para>
/// <para>The promise and the last contact time are stored before the promise is proposed. Otherwise a restarted daemon
/// would feed the watchdog and break its predecessor's promise.</para>
/// <para>With a promise, an active node counts as running resources even if it runs none yet, because the executor may
/// be about to start one.</para>
/// <para>With a promise, a node that is the target of a pending fencing request stops feeding the watchdog, once the
/// fence devices have had their time. Otherwise a slow device would reset it a second time.</para>
/// <para>A promise is made only while heartbeats are acknowledged in time, and is withdrawn otherwise. Peers that run
/// an older release do not acknowledge heartbeats, and the node would reset although it is healthy.</para>
/// <para>With corosync, the promise is longer for a while after the loss of another host, whose link may be flapping.
/// Only the recovery from a second failure waits for that.</para>
/// <para>A daemon that has announced its restart makes a longer promise. Once that is committed, it extends the
/// device's timeout, and the executor lets it exit. Otherwise a slow start would reset a healthy host.</para>
/// <para>The promise is withdrawn in maintenance mode, while it can still be committed. Otherwise stopping the daemons
/// of a paused cluster would reset the hosts.</para>
/// </remarks>
public sealed class WatchdogActor(IActorRef replica, NodePorts ports, NodeWatchdog watchdog) : UntypedActor, IWithTimers
{
    // The share of the earliest time to reset that may pass unfed before the resources are stopped.
    private const double ShareBeforeStops = 0.3;

    private static readonly TimeSpan s_longestInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = ports.Config.Self;

    // The watchdog promises (maximum times to reset) that were proposed and may still be committed. Invariant: a value
    // is added here before it is proposed.
    private readonly List<TimeSpan> _proposed = [];
    private ReplicaView? _view;
    /// <summary>The watchdog promise (maximum time to reset) of the previous incarnation, or null. It stays in force
    /// until this incarnation has joined.</summary>
    private TimeSpan? _inherited;
    /// <summary>The send time of the latest heartbeat that a quorum acknowledged. Invariant: it never
    /// decreases.</summary>
    private TimeSpan? _lastContactAt;
    private TimeSpan _activeAt;
    private bool _wasActive;
    private ExecutorIdle? _lastIdle;
    private bool _isProposing;
    /// <summary>True once this daemon has announced its restart. Invariant: it stays true, because the device may
    /// have a longer timeout than the usual promise allows.</summary>
    private bool _isRestarting;
    private bool _isReadyForRestart;
    /// <summary>The time since which the watchdog has not been fed; null while it is.</summary>
    private TimeSpan? _starvingSince;
    /// <summary>The time since which this node's fencing has been pending; null while it is not.</summary>
    private TimeSpan? _fencingSeenAt;
    /// <summary>The last time at which corosync lost a host while this node stayed in the majority.</summary>
    private TimeSpan? _hostLostAt;
    private string _whyNot = "";
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Interval =>
        watchdog.Feeder.Interval < s_longestInterval ? watchdog.Feeder.Interval : s_longestInterval;

    // True if the CIB shows this incarnation as joined. The incarnation there is this daemon's ID with a counter
    // appended.
    private bool HasJoined => _view is { IsActive: true } view
        && view.Cib.Status.Find(_self) is { IsProcessUp: true, Join: "member" } state && IsOwn(state);

    // The executor's report that it has no more work in the current outage, or null.
    private ExecutorIdle? Idle =>
        _view is { IsActive: false } && _lastIdle?.CommitIndex == _view.CommitIndex ? _lastIdle : null;

    private TimeSpan? Promised => WatchdogPromise.Of(_view?.Cib.Status.Find(_self));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        if (watchdog.Record.Read() is { } saved)
        {
            _inherited = saved.Promise;
            _lastContactAt = Context.Now - saved.SinceContact;
        }

        replica.Tell(new ReplicaMessage.Subscribe());
        Tick();
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                OnCommitted(changed.View);
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            case ExecutorIdle idle:
                _lastIdle = idle;
                break;
            case QuorumContact contact:
                _lastContactAt = _lastContactAt is { } before && before > contact.At ? before : contact.At;
                SavePromise();
                break;
            case ChangeAnswer answer:
                _isProposing = false;
                if (answer is
                {
                    Outcome: ChangeOutcome.Fail, Request.Change: CibChange.SetAttribute { Value: { } value }
                })
                {
                    _proposed.RemoveAll(promise => WatchdogPromise.Text(promise) == value);
                }

                break;
            case TickDue:
                Tick();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnCommitted(ReplicaView view)
    {
        _activeAt = view.IsActive || _view is { IsActive: true } ? Context.Now : _activeAt;
        if (view.IsActive && _view is not { IsActive: true } && PromiseInForce() is not null)
        {
            replica.Tell(new ReplicaMessage.SendHeartbeat());
        }

        var before = Promised;
        _view = view;
        _wasActive |= view.IsActive;
        if (ports.Link.IsCorosync && view is { IsActive: true, HostLostAt.Ticks: > 0 }
            && view.Hosts.Count < view.EngineNodes.Count)
        {
            _hostLostAt = view.HostLostAt;
        }

        _proposed.RemoveAll(promise => promise == Promised);
        if (before is not null && Promised != before && (Promised is null || _isRestarting))
        {
            SavePromise();
        }

        if (_inherited is not null && HasJoined)
        {
            // Joining as a new incarnation has removed the previous incarnation's watchdog promise from the CIB.
            _inherited = null;
            SavePromise();
        }

        // The administrator may take the network down right after entering maintenance mode or removing a node.
        if (Promised is not null && DesiredPromise(view.Cib) is null)
        {
            UpdatePromise(null);
        }

        _isRestarting |= HasJoined && DaemonGraceReport.IsRestarting(view.Cib.Status.Find(_self));
        if (_isRestarting && !_isReadyForRestart)
        {
            Tick();
        }
    }

    /// <summary>Feeds the watchdog if that is allowed, sends a heartbeat and updates the watchdog promise in the CIB.
    /// Runs at least once per second.</summary>
    private void Tick()
    {
        var promise = PromiseInForce();

        // The time for stopping the resources starts only when the executor has to stop them. A paused
        // resource, for example, does not have to stop.
        _activeAt = MayKeepRunning() || Idle is { HasNoFailedStop: true } ? Context.Now : _activeAt;
        var sinceActive = _view is { IsActive: true } ? TimeSpan.Zero : Context.Now - _activeAt;
        var isForming = _view?.Epoch is EpochState.Inactive { IsQuorate: true }
            && sinceActive < watchdog.Feeder.Timeout;
        var view = new WatchdogView(
            _view is { IsActive: true } || isForming || MayKeepRunning(), MayRunResources(promise),
            _view?.Cib.Configuration.NoQuorumPolicy, sinceActive)
        {
            Promise = promise,
            SinceContact = _lastContactAt is { } at ? Context.Now - at : TimeSpan.MaxValue / 2,
            IsBeingFenced = IsBeingFenced(),
        };
        Feed(view);
        if (_isRestarting && !_isReadyForRestart && _starvingSince is null
            && WatchdogChecks.MayExtend(view, watchdog.Feeder.Driver, watchdog.Feeder.Timeout))
        {
            watchdog.Feeder.ExtendForRestart();
            _isReadyForRestart = true;
            Context.Parent.Tell(new ExecutorMessage.WatchdogExtended());
        }

        // The executor may be waiting for a new epoch. Most of the remaining time is needed for the stops.
        if (promise is not null && Context.Now - _starvingSince >= watchdog.Feeder.Earliest * ShareBeforeStops)
        {
            Context.Parent.Tell(new ExecutorMessage.WatchdogExpiring());
        }

        var wanted = _view is null ? null : DesiredPromise(_view.Cib);
        if (wanted is not null || promise is not null)
        {
            replica.Tell(new ReplicaMessage.SendHeartbeat());
        }

        UpdatePromise(wanted);
        Timers.After("round", new TickDue(), Interval);
    }

    // A request from before the host booted does not count. The host runs nothing, and would otherwise reset after
    // every boot until it had rejoined.
    private FencingRecord? PendingFencing() => _view?.Cib.Status is { } status
        && (_inherited is not null || (status.Find(_self) is { } state && IsOwn(state)))
            ? status.Fencing.FirstOrDefault(
                record => record.Target == _self && record is { State: FencingState.Pending, Action: not "on" })
            : null;

    // Waiting is safe, because the others count the promised time only from when this node has left their epoch.
    private bool IsBeingFenced()
    {
        var request = PendingFencing();
        _fencingSeenAt = request is null ? null : _fencingSeenAt ?? Context.Now;
        return request is not null && Context.Now - _fencingSeenAt >= WatchdogWait.DeviceTime(_view!.Cib, request);
    }

    // Returns true if the executor keeps the resources running without an epoch on purpose: in maintenance mode, or
    // while a new epoch may still form. A reset would then only cause an outage.
    private bool MayKeepRunning() => _view is { } view
        && (MaintenanceRules.IsNodeInMaintenance(view.Cib, _self)
            || LocalStopRules.MayKeepRunning(view, _wasActive, ports.InheritsResources, Context.Now));

    // Returns true if resources may be running on this host. While a watchdog promise is in force, that includes
    // resources that could start at any moment, because the executor may still be processing an intent.
    private bool MayRunResources(TimeSpan? promise) => _view is not { } view
        ? promise is not null
        : Idle is not { HasOnlyRouters: true } && (watchdog.MayRunResources(view.Cib)
        || (promise is not null && (view.IsActive || (Idle is null
            && view.Cib.Status.Find(_self) is { } state && IsOwn(state)
            && state.History.Any(history => history.Entries.Any(entry => entry.Status == OperationStatus.Pending))))));

    private bool IsOwn(NodeState state) =>
        state.Incarnation.StartsWith(ports.Config.Incarnation, StringComparison.Ordinal);

    private TimeSpan? DesiredPromise(Cib cib)
    {
        // Without its store, the survivor of a pair has no quorum contact, and must not reset for that.
        var needsStore = StoreWitness.IsOn(cib.Configuration);
        if (Witnesses.Contains(cib.Configuration, _self) || (needsStore && StoreInUse.Of(cib.Configuration) is null))
        {
            return null;
        }

        var wanted = WatchdogPromise.Desired(cib, watchdog.Feeder.Timeout, out var whyNot);
        if (wanted is not null && watchdog.Doubt.Length > 0)
        {
            (wanted, whyNot) = (null, $"its watchdog may not reset it, because {watchdog.Doubt}");
        }

        if (whyNot.Length > 0 && whyNot != _whyNot)
        {
            _log.Warning($"Watchdog fencing is not available for this node: {whyNot}");
        }

        _whyNot = whyNot;
        var shortest = EngineTiming.ShortestWatchdogPromise(
            watchdog.Feeder.WorstCase, _view!.DetectionTime, Context.Now - _hostLostAt < EngineTiming.FlapMemory);
        shortest += needsStore ? EngineTiming.ExtraForClaim(_view.DetectionTime) : TimeSpan.Zero;
        var allowance = _isRestarting
            ? WatchdogChecks.RestartAllowance(watchdog.Feeder.Driver, watchdog.Feeder.Timeout) : TimeSpan.Zero;
        return MaintenanceRules.IsNodeInMaintenance(cib, _self) ? null
            : (wanted < shortest ? shortest : wanted) + allowance;
    }

    private void Feed(WatchdogView view)
    {
        try
        {
            var isLost = !watchdog.Feeder.TryFeed(view);
            if (isLost && _starvingSince is null)
            {
                _log.Warning($"The watchdog will reset this host within {Math.Ceiling(watchdog.Feeder.Driver.Latest(watchdog.Feeder.Timeout).TotalSeconds):0} s because " + (
                    view is { Promise: not null, IsBeingFenced: true } ? "the node is being fenced."
                    : "the node has lost contact with the cluster and may still be running resources."));
            }
            else if (_starvingSince is not null && !isLost)
            {
                _log.Info("Feeding the watchdog again. This host will not be reset.");
            }

            _starvingSince = isLost ? _starvingSince ?? Context.Now : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log.Error($"Cannot feed the watchdog, so it will reset this host: {e.Message}");
        }
    }

    // Returns the shortest time to reset that this host has promised and that other nodes may rely on, or null if there
    // is none.
    private TimeSpan? PromiseInForce()
    {
        // The log may not show the previous daemon's last change as committed yet. That is the longer promise in its
        // record, or a withdrawal in maintenance mode, which deletes the record.
        var isOutdated = _view is { } view && view.Cib.Status.Find(_self) is { } state && !IsOwn(state)
            && (_inherited is not null || MaintenanceRules.IsNodeInMaintenance(view.Cib, _self));
        var known = ((TimeSpan?[])[_inherited, isOutdated ? null : Promised]).OfType<TimeSpan>().Concat(
            _proposed).ToList();
        return known.Count == 0 ? null : known.Min();
    }

    // Proposes the watchdog promise while heartbeats are acknowledged in time, and withdraws it otherwise. Committed
    // changes do not count as contact, because peers on an older release commit without acknowledging heartbeats.
    private void UpdatePromise(TimeSpan? wanted)
    {
        if (!HasJoined || _isProposing)
        {
            return;
        }

        var hasRecentContact = _lastContactAt is { } at && WatchdogChecks.IsInTime(
            wanted ?? TimeSpan.MaxValue, Context.Now - at, watchdog.Feeder.WorstCase);
        var next = hasRecentContact ? wanted : null;
        if (next == Promised)
        {
            return;
        }

        if (next is { } promise)
        {
            _proposed.Add(promise);
            if (!SavePromise())
            {
                _proposed.Remove(promise);
                return;
            }
        }

        Must.Hold(next is null || _proposed.Contains(next.Value));
        _isProposing = true;
        replica.Tell(new ReplicaMessage.Propose(
            $"{ports.Config.Incarnation}-w{_requests++}", _self,
            new CibChange.SetAttribute(
                _self, WatchdogPromise.Attribute, next is { } time ? WatchdogPromise.Text(time) : null, IsPermanent: false, ""),
            s_changeDeadline));
    }

    // Stores the watchdog promise and the last quorum contact time for the next incarnation. This must succeed before a
    // watchdog promise is proposed.
    private bool SavePromise() => watchdog.Record.Write(PromiseInForce() is { } promise && _lastContactAt is { } at
        ? new SavedWatchdogState(promise, Context.Now - at) : null);

    private sealed record TickDue;
}
