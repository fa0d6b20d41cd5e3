using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.Resources.Watchdog;

namespace Ha.Actors.Fencing;

/// <summary>A node's watchdog, for its actors.</summary>
/// <param name="Keeper">Pats it.</param>
/// <param name="Record">What is left to the next program.</param>
/// <param name="RunsSomething">Whether something of the cluster's may run on this host.</param>
public sealed record NodeWatchdog(WatchdogKeeper Keeper, IWatchdogRecord Record, Func<Cib, bool> RunsSomething)
{
    /// <summary>Opens a watchdog, which begins its time; unless the last program's time may be running out while others
    /// count on it: then only when this node may live.</summary>
    /// <param name="open">Opens it, and says which time it has.</param>
    /// <param name="timeout">Its time, where that is not known before.</param>
    /// <param name="record">What the last program left.</param>
    /// <param name="runsSomething">Whether something of the cluster's may run on this host.</param>
    public static NodeWatchdog Open(
        Func<(IWatchdog Device, TimeSpan Timeout)> open, TimeSpan timeout, IWatchdogRecord record,
        Func<Cib, bool> runsSomething)
    {
        var (device, time) = record.Read() is { } legacy
            && !WatchdogChecks.IsInTime(legacy.Promise, legacy.SinceHeard, timeout)
                ? (new LateWatchdog(() => open().Device), timeout) : open();
        return new NodeWatchdog(
            new WatchdogKeeper(device, time > timeout ? time : timeout), record, runsSomething);
    }
}

/// <summary>Has the watchdog patted while this host may live. Where the cluster counts on watchdogs
/// (fencing-watchdog-timeout), it promises the others when this host is off, after they have last heard it, and keeps
/// that.</summary>
public sealed class WatchdogActor(IActorRef replica, NodeHands hands, NodeWatchdog watchdog) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly string _self = hands.Config.Self;

    // Promises that were sent and may yet be committed: the strictest of all counts.
    private readonly List<TimeSpan> _open = [];
    private ReplicaView? _view;
    private TimeSpan? _left;
    private TimeSpan? _heardAt;
    private TimeSpan _activeAt;
    private bool _isAsking;
    private bool _isLost;
    private string _whyNot = "";
    private long _requests;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Interval =>
        watchdog.Keeper.Interval < s_longestInterval ? watchdog.Keeper.Interval : s_longestInterval;

    // The program is known by this name, with a number of its own for each time that it has joined.
    private bool HasJoined => _view is { IsActive: true } view
        && view.Cib.Status.Find(_self) is { IsProcessUp: true, Join: "member" } state && IsOwn(state);

    private TimeSpan? Promised => WatchdogPromise.Of(_view?.Cib.Status.Find(_self));

    /// <inheritdoc/>
    protected override void PreStart()
    {
        if (watchdog.Record.Read() is { } legacy)
        {
            _left = legacy.Promise;
            _heardAt = Context.Now - legacy.SinceHeard;
        }

        replica.Tell(new ReplicaMessage.Subscribe());
        Look();
    }

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.Moved moved:
                Follow(moved.View);
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            case LastHeard heard:
                _heardAt = _heardAt is { } before && before > heard.At ? before : heard.At;
                Keep();
                break;
            case ChangeAnswer answer:
                _isAsking = false;
                if (answer is
                {
                    Outcome: ChangeOutcome.Fail, Asked.Change: CibChange.SetAttribute { Value: { } value }
                })
                {
                    _open.RemoveAll(promise => WatchdogPromise.Text(promise) == value);
                }

                break;
            case Round:
                Look();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Follow(ReplicaView view)
    {
        _activeAt = view.IsActive || _view is { IsActive: true } ? Context.Now : _activeAt;
        if (view.IsActive && _view is not { IsActive: true } && InForce() is not null)
        {
            replica.Tell(new ReplicaMessage.Call());
        }

        _view = view;
        _open.RemoveAll(promise => promise == Promised);
        if (_left is not null && HasJoined)
        {
            // With the new program's account the old one's word is gone from the log.
            _left = null;
            Keep();
        }
    }

    private void Look()
    {
        var promise = InForce();
        var sinceActive = _view is { IsActive: true } ? TimeSpan.Zero : Context.Now - _activeAt;
        var isForming = _view?.Epoch is EpochState.Inactive { IsQuorate: true }
            && sinceActive < watchdog.Keeper.Timeout;
        var view = new WatchdogView(
            _view is { IsActive: true } || isForming, MayRun(promise),
            _view?.Cib.Configuration.Property("no-quorum-policy"), sinceActive)
        {
            Promise = promise,
            SinceHeard = _heardAt is { } at ? Context.Now - at : TimeSpan.MaxValue / 2,
            IsBeingFenced = _view?.Cib.Status.Fencing.Any(record =>
                record.Target == _self && record is { State: FencingState.Pending, Action: not "on" }) ?? false,
        };
        Pat(view);
        var wanted = _view is null ? null : Wanted(_view.Cib);
        if (wanted is not null || promise is not null)
        {
            replica.Tell(new ReplicaMessage.Call());
        }

        Promise(wanted);
        Timers.After("round", new Round(), Interval);
    }

    // Where others count on it, what may begin in a moment runs already: the actor that begins it may be behind.
    private bool MayRun(TimeSpan? promise) => _view is not { } view
        ? promise is not null
        : (watchdog.RunsSomething(view.Cib)
        || (promise is not null && (view.IsActive || (view.Cib.Status.Find(_self) is { } state && IsOwn(state)
            && state.History.Any(history => history.Entries.Any(entry => entry.Status == OperationStatus.Pending))))));

    private bool IsOwn(NodeState state) =>
        state.Incarnation.StartsWith(hands.Config.Incarnation, StringComparison.Ordinal);

    private TimeSpan? Wanted(Cib cib)
    {
        var wanted = WatchdogPromise.Wanted(cib, watchdog.Keeper.Timeout, out var whyNot);
        if (whyNot.Length > 0 && whyNot != _whyNot)
        {
            _log.Warning($"the others cannot count on this host's watchdog: {whyNot}");
        }

        _whyNot = whyNot;
        return wanted;
    }

    private void Pat(WatchdogView view)
    {
        try
        {
            var isLost = !watchdog.Keeper.Round(view);
            if (isLost && !_isLost)
            {
                _log.Warning($"this host restarts in {watchdog.Keeper.Timeout.TotalSeconds:0} s at the latest: " + (
                    view is { Promise: not null, IsBeingFenced: true } ? "it is being fenced"
                    : "it has lost the others, and something still runs here"));
            }
            else if (_isLost && !isLost)
            {
                _log.Info("the others are there again: this host does not restart");
            }

            _isLost = isLost;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            _log.Error($"the watchdog cannot be patted, and will restart this host: {e.Message}");
        }
    }

    // What the others may know, and count on: the shortest time of all.
    private TimeSpan? InForce()
    {
        var known = ((TimeSpan?[])[_left, Promised]).OfType<TimeSpan>().Concat(_open).ToList();
        return known.Count == 0 ? null : known.Min();
    }

    // Said only while the others answer. Where they do not, though changes are taken, the word is taken back: they may
    // run a release that knows nothing of this.
    private void Promise(TimeSpan? wanted)
    {
        if (!HasJoined || _isAsking)
        {
            return;
        }

        var isHeard = _heardAt is { } at && WatchdogChecks.IsInTime(
            wanted ?? TimeSpan.MaxValue, Context.Now - at, watchdog.Keeper.Timeout);
        var next = isHeard ? wanted : null;
        if (next == Promised)
        {
            return;
        }

        if (next is { } promise)
        {
            _open.Add(promise);
            if (!Keep())
            {
                _open.Remove(promise);
                return;
            }
        }

        _isAsking = true;
        replica.Tell(new ReplicaMessage.Propose(
            $"{hands.Config.Incarnation}-w{_requests++}", _self,
            new CibChange.SetAttribute(
                _self, WatchdogPromise.Attribute, next is { } time ? WatchdogPromise.Text(time) : null, IsPermanent: false, ""),
            s_changeDeadline));
    }

    // Before anybody can know of it.
    private bool Keep() => watchdog.Record.Write(InForce() is { } promise && _heardAt is { } at
        ? new WatchdogLegacy(promise, Context.Now - at) : null);

    private sealed record Round;
}
