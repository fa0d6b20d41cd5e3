using System.Globalization;
using System.Runtime;
using System.Runtime.InteropServices;
using Akka.Event;
using Ha.Balancing;
using Ha.Resources.Linux;
using Ha.Vrrp.Balancers;
using Ha.Vrrp.Config;
using Ha.Vrrp.Guard;
using Ha.Vrrp.Network;
using Ha.Vrrp.Notify;
using Ha.Vrrp.Protocol;
using Ha.Vrrp.Track;

namespace Ha.Vrrp.Daemon;

/// <summary>The process that runs virtual routers, for <c>ha vrrp run</c> and <c>ha vrrp member</c>. Two real-time
/// threads handle the network. This class handles everything that may block: track checks, notify scripts, logging and
/// the control socket.</summary>
internal sealed class VrrpProcess : IAsyncDisposable
{
    // Every 60th check of the sysctls covers all of them.
    private const int VerifyRounds = 60;

    private static readonly TimeSpan s_verifyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_eventWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_discardLogInterval = TimeSpan.FromSeconds(10);

    private readonly string _host;
    private readonly ResolvedVrrpConfig _config;
    private readonly ConsoleLog _log;
    private readonly VrrpLink _link;
    private readonly TrackWatch _tracks;
    private readonly PreemptionWatch _preemption;
    private readonly RoleNotifier _notifier;
    private readonly VrrpControl _control;
    private readonly Dictionary<(int Router, int Reason), long> _discardLoggedAt = [];
    private readonly Dictionary<int, ((int Faults, int Weight) Own, (int Faults, int Weight) Cluster)> _tracked = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly GuardSharedMemory? _sharedMemory;
    private readonly TaskCompletionSource _reloadRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The roles from before a reload, by router. Returning to such a role is not a role change.
    private readonly Dictionary<int, VirtualRouterRole> _formerRoles = [];
    private ResolvedVrrpConfig? _next;
    private Task _formerNotifications = Task.CompletedTask;
    private bool _isDisposed;
    private Thread? _events;
    private volatile bool _isEnding;
    private volatile bool _isHandingOver;

    /// <summary>Opens the sockets that the routers need.</summary>
    /// <param name="host">This host's name.</param>
    /// <param name="config">The VRRP configuration to run.</param>
    /// <param name="socket">The path of the control socket.</param>
    /// <param name="log">The log.</param>
    /// <param name="sharedMemory">The memory shared with the guard process; null if there is no guard.</param>
    /// <exception cref="LinkException">A socket or interface cannot be set up.</exception>
    public VrrpProcess(
        string host, ResolvedVrrpConfig config, string socket, ConsoleLog log, GuardSharedMemory? sharedMemory = null)
    {
        (_host, _config, _log, _sharedMemory) = (host, config, log, sharedMemory);

        // Bind the control socket first. It acts as a lock, so a second process fails before it changes anything.
        _control = new VrrpControl(socket, this);
        try
        {
            _link = new VrrpLink(config, SavedSettingsPath(socket), sharedMemory);
        }
        catch
        {
            _control.Dispose();
            throw;
        }

        _tracks = new TrackWatch(
            config, (router, faults, weight) => UpdateTracking(router, (faults, weight), null),
            text => _log.Write(LogLevel.WarningLevel, "vrrp", text));
        _preemption = new PreemptionWatch(
            config, new UnreadyFile(socket), _link, text => _log.Write(LogLevel.InfoLevel, "vrrp", text));
        _notifier = new RoleNotifier(config, host, text => _log.Write(LogLevel.WarningLevel, "vrrp", text));
    }

    /// <summary>Returns the path of the file that saves the original kernel settings.</summary>
    public static string SavedSettingsPath(string socket) => $"{socket}.before";

    /// <summary>True if the process is exiting in order to be restarted, because a network interface was
    /// recreated.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>The routers and checks that this process runs.</summary>
    public ResolvedVrrpConfig Config => _config;

    /// <summary>Queues an event for a router. Returns false if the real-time thread's queue is full.</summary>
    public bool Post(int router, in VirtualRouterEvent what) => _link.Enqueue(router, what);

    /// <summary>Sets the state of the cluster resources that the routers track, which is added to the results of their
    /// own checks.</summary>
    /// <param name="faults">The number of tracked resources that are down.</param>
    /// <param name="weight">The adjustment to the routers' priorities.</param>
    public void SetClusterTracking(int faults, int weight)
    {
        for (var router = 0; router < _config.Routers.Count; router++)
        {
            UpdateTracking(router, null, (faults, weight));
        }
    }

    /// <summary>Returns the current state of all routers.</summary>
    public VrrpReply GetStatus() => VrrpView.Of(_host, _config, _link, _tracks.States, VrrpLink.Now);

    /// <summary>Completes when <see cref="Leave"/> is called.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Completes when the guard offers another configuration.</summary>
    public Task ReloadRequested => _reloadRequested.Task;

    /// <summary>Starts the routers.</summary>
    public async Task Start()
    {
        foreach (var problem in _link.Problems)
        {
            _log.Write(LogLevel.WarningLevel, "vrrp", problem);
        }

        if (RealTime.LockMemory() is { Length: > 0 } unlocked)
        {
            _log.Write(LogLevel.WarningLevel, "vrrp", unlocked);
        }

        // The result is ignored; the router loop reports if real-time priority is denied.
        _ = RealTime.ReniceAllThreads();
        GCSettings.LatencyMode = GCLatencyMode.SustainedLowLatency;
        if (!_link.IsGuardHolding)
        {
            RealTime.Prepare();
            _ = GetStatus();
        }

        await StartRouters(null);
        RealTime.Prepare();
    }

    /// <summary>Replaces this object with one for another configuration. An active router that continues there stays
    /// active and keeps its addresses, and its advertisements pause only while the sockets are reopened.</summary>
    /// <param name="config">The new configuration.</param>
    /// <param name="socket">The path of the control socket.</param>
    /// <param name="sharedMemory">The guard's memory for the new configuration.</param>
    /// <exception cref="LinkException">A socket or interface cannot be set up. All routers have then
    /// stopped.</exception>
    public async Task<VrrpProcess> Reload(ResolvedVrrpConfig config, string socket, GuardSharedMemory sharedMemory)
    {
        var states = await _tracks.StatesFor(config);
        await _tracks.DisposeAsync();
        _control.Dispose();
        HandOver(config);
        var roles = _link.Suspend();
        var notifications = Close();
        var former = config.Routers.Select(router => _config.IndexOf(router.Settings)).ToList();
        for (var index = 0; index < former.Count; index++)
        {
            var isKept = former[index] >= 0 && roles[former[index]] == VirtualRouterRole.Active;
            sharedMemory.SetHeld(index, isKept);
            _ = sharedMemory.TryTransfer(index, AddressHolder.Process, AddressHolder.Guard);
        }

        var next = new VrrpProcess(_host, config, socket, _log, sharedMemory) { _formerNotifications = notifications };
        foreach (var (index, old) in former.Index().Where(pair => pair.Item >= 0))
        {
            next._formerRoles[index] = roles[old];
        }

        await next.StartRouters(states);
        sharedMemory.IsAdopted = true;
        return next;
    }

    /// <summary>Requests a clean shutdown, in which active routers resign so that a backup takes over.</summary>
    public void Leave() => _ended.TrySetResult();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_isDisposed)
        {
            _control.Dispose();
            await _tracks.DisposeAsync();
            HandOver(null);
            await Close();
        }
    }

    private async Task StartRouters(IReadOnlyList<TrackState?>? states)
    {
        await _tracks.RunInitialChecks(states);
        _preemption.Update();
        _events = new Thread(ProcessEvents) { IsBackground = true, Name = "events" };
        _events.Start();
        _link.Start();
        _tracks.Start();
        _control.Start();
        _log.Write(
            LogLevel.InfoLevel, "vrrp", string.Create(CultureInfo.InvariantCulture, $"Virtual routers started: {_config.Routers.Count} in total"));
    }

    // An active router that does not continue in the next configuration becomes a backup here, before it stops.
    private void HandOver(ResolvedVrrpConfig? next)
    {
        _next = next;
        _isHandingOver = true;
        _link.HandOver(next);
    }

    // Stops the routers at once, and returns a task that ends when their notify scripts have run.
    private Task Close()
    {
        _isDisposed = true;
        _link.End();
        _isEnding = true;
        _link.Wake();
        _events?.Join();
        _link.Dispose();
        return Task.WhenAll(_formerNotifications, _notifier.DisposeAsync().AsTask());
    }

    private void UpdateTracking(int router, (int Faults, int Weight)? checks, (int Faults, int Weight)? outside)
    {
        lock (_tracked)
        {
            var (own, cluster) = _tracked.GetValueOrDefault(router);
            (own, cluster) = (checks ?? own, outside ?? cluster);
            _tracked[router] = (own, cluster);
            _ = _link.Enqueue(
                router, VirtualRouterEvent.TrackerChanged(own.Faults + cluster.Faults, own.Weight + cluster.Weight));
        }
    }

    private void ProcessEvents()
    {
        var (verifyAt, round) = (VrrpLink.Now + (s_verifyInterval.Ticks * 100), 0L);
        var isPriorityLogged = false;
        while (true)
        {
            var isLast = _isEnding;
            while (_link.TryTake(out var what))
            {
                HandleEvent(what);
            }

            if (isLast)
            {
                return;
            }

            if (!isPriorityLogged && _link.PriorityProblem.Length > 0)
            {
                isPriorityLogged = true;
                _log.Write(LogLevel.WarningLevel, "vrrp", _link.PriorityProblem);
            }

            if (VrrpLink.Now > verifyAt)
            {
                verifyAt = VrrpLink.Now + (s_verifyInterval.Ticks * 100);
                foreach (var changed in _link.Verify(isComplete: ++round % VerifyRounds == 0))
                {
                    _log.Write(LogLevel.WarningLevel, "vrrp", changed);
                }
            }

            // If there is a guard, it reloads the routers instead.
            if (!IsOutdated && !_ended.Task.IsCompleted && _sharedMemory is null && _link.IsOutdated)
            {
                IsOutdated = true;
                _log.Write(LogLevel.WarningLevel, "vrrp", "A network interface that a virtual router uses was deleted and created again. Restarting the virtual routers.");
                Leave();
            }

            if (_sharedMemory?.Successor is not null)
            {
                _reloadRequested.TrySetResult();
            }

            _preemption.Update();
            _link.Wait(s_eventWait);
        }
    }

    private void HandleEvent(in VrrpLinkEvent what)
    {
        var id = what.Kind is VrrpLinkEventKind.Link or VrrpLinkEventKind.Addresses ? "" : _config.Routers[what.Router].Settings.Id;
        switch (what.Kind)
        {
            case VrrpLinkEventKind.Became:
                HandleRoleChange(what);
                break;
            case VrrpLinkEventKind.Note:
                _log.Write(
                    LevelOf(what.Note), id,
                    JournalText(what.Note) + AdviceFor(what.Note, _config.Routers[what.Router].Settings.Class));
                _control.Broadcast(what, id);
                break;
            case VrrpLinkEventKind.Discarded when ShouldLog(what):
                _log.Write(
                    LogLevel.WarningLevel, id,
                    $"Discarded an advertisement from {what.Address}, because {DiscardText.Of((VrrpDiscard)what.Number)}. {DiscardText.AdviceFor((VrrpDiscard)what.Number)}");
                break;
            case VrrpLinkEventKind.ListDiffers when ShouldLog(what):
                _log.Write(
                    LogLevel.WarningLevel, id,
                    $"{what.Address} advertises other virtual addresses than this router, and only those of the active router are served. Give all members the same addresses, or give that router another VRID.");
                break;
            case VrrpLinkEventKind.Conflict:
                _log.Write(
                    LogLevel.WarningLevel, id,
                    $"Another host claims {what.Address}. Sent a gratuitous ARP or neighbor advertisement to reclaim it. If this message repeats, remove the address from the other host.");
                break;
            case VrrpLinkEventKind.Restored:
                _log.Write(LogLevel.WarningLevel, id, $"{what.Address} was removed from the interface by another process, and has been restored.");
                break;
            case VrrpLinkEventKind.Refused:
                _log.Write(
                    LogLevel.ErrorLevel, id, string.Create(
                        CultureInfo.InvariantCulture, $"Cannot add or remove the address {what.Address}: {Marshal.GetPInvokeErrorMessage(what.Number)}."));
                break;
            case VrrpLinkEventKind.RouteRefused:
                _log.Write(
                    LogLevel.ErrorLevel, id, string.Create(
                        CultureInfo.InvariantCulture,
                        $"Cannot add or remove the route or rule '{_config.Routers[what.Router].Settings.RouteTexts[(int)what.Length]}': {Marshal.GetPInvokeErrorMessage(what.Number)}."));
                break;
            case VrrpLinkEventKind.Link:
                _log.Write(
                    LogLevel.WarningLevel, "vrrp", string.Create(
                        CultureInfo.InvariantCulture, $"The network interface with index {what.Router} (see 'ip link') is {(what.Number == 1 ? "up" : "down, so its virtual routers cannot be active on this host")}."));
                break;
            case VrrpLinkEventKind.Addresses:
                _link.RefreshSourceAddresses();
                break;
            case VrrpLinkEventKind.SendFailed when ShouldLog(what):
                _log.Write(
                    LogLevel.WarningLevel, id, string.Create(
                        CultureInfo.InvariantCulture, $"Cannot send an advertisement: {Marshal.GetPInvokeErrorMessage(what.Number)}. If this continues, a backup may also take the virtual IPs."));
                break;
        }
    }

    private void HandleRoleChange(in VrrpLinkEvent what)
    {
        var state = _link.StateOf(what.Router);
        var settings = _config.Routers[what.Router].Settings;
        if (IsPartOfReload(what))
        {
            return;
        }

#pragma warning disable RS0030 // People's time is the time of day.
        var change = new RoleChange(
            settings.Id, what.From, what.To, what.Cause, VirtualRouterTimes.Priority(settings, state.Weight),
            DateTimeOffset.UtcNow)
        {
            IsStopping = _isHandingOver && (_next is null || _next.IndexOf(settings) < 0),
        };
#pragma warning restore RS0030
        _log.Write(LogLevel.InfoLevel, "vrrp", change.Describe());
        _notifier.Enqueue(what.Router, change);
        _control.Broadcast(what, settings.Id);
    }

    private bool IsPartOfReload(in VrrpLinkEvent what)
    {
        if (what.To == VirtualRouterRole.Initialize)
        {
            return _next?.IndexOf(_config.Routers[what.Router].Settings) >= 0;
        }

        if (!_formerRoles.TryGetValue(what.Router, out var former))
        {
            return false;
        }

        // The routers of a sync group pass through the backup role while they wait for each other.
        var isPassing = what is { From: VirtualRouterRole.Initialize, To: VirtualRouterRole.Backup }
            && former == VirtualRouterRole.Active && _config.Groups.Any(IsResumingGroupOf(what.Router));
        return isPassing || (_formerRoles.Remove(what.Router) && what.To == former);
    }

    private Func<RouterGroup, bool> IsResumingGroupOf(int router) => group =>
        router >= group.First && router < group.First + group.Count && Enumerable.Range(group.First, group.Count)
            .All(member => _formerRoles.GetValueOrDefault(member) == VirtualRouterRole.Active || _link.Holds(member));

    // Rate-limits logging to one line in each interval for the same router and reason.
    private bool ShouldLog(in VrrpLinkEvent what)
    {
        var key = (what.Router, what.Kind == VrrpLinkEventKind.Discarded ? what.Number : -what.Number);
        if (_discardLoggedAt.TryGetValue(key, out var at) && what.At - at < s_discardLogInterval.Ticks * 100)
        {
            return false;
        }

        _discardLoggedAt[key] = what.At;
        return true;
    }

    private static LogLevel LevelOf(VirtualRouterNote note) => note switch
    {
        VirtualRouterNote.IntervalDiffers or VirtualRouterNote.PriorityChanged => LogLevel.InfoLevel,
        _ => LogLevel.WarningLevel,
    };

    // Scripts read Describe's text from JSON, so only the journal gets a different wording.
    private static string JournalText(VirtualRouterNote note) => note == VirtualRouterNote.OldGrant
        ? "Ignored an outdated request from the ha daemon to promote this router. The router has been demoted, or promoted again, since the cluster ordered that promotion. No action is needed."
        : Describe(note);

    // Returns what the journal adds to a diagnostic: its consequence, and what to do.
    private static string AdviceFor(VirtualRouterNote note, VipClass vipClass) => note switch
    {
        VirtualRouterNote.SilentWithoutLeave => vipClass switch
        {
            VipClass.Fenced => ". With the router's parameter class = fenced, this node must wait until the cluster promotes it. "
                + "If the previously active node is unreachable, the cluster fences that node first. Run 'ha status' if the wait continues.",
            VipClass.Bound => ". Check that this node has quorum, and that it runs the resource named in the router's parameter 'bound_to'.",
            _ => ". This node has no quorum, and the router's parameter without_quorum = yield forbids a takeover until quorum returns.",
        },
        VirtualRouterNote.LowerActive => ". This host keeps the virtual IPs. If this message repeats, check that the other host receives this host's VRRP advertisements.",
        VirtualRouterNote.SecondOwner => ". Only one host may have that priority; lower it on the other hosts.",
        VirtualRouterNote.DuplicateAddress => ". They are ignored, so both hosts may hold the virtual IPs. Check the network for a duplicate IP address.",
        VirtualRouterNote.ActiveBesideGrant => ". This node keeps the virtual IPs, so two hosts may hold them. Run 'ha vrrp watch' to find the other host.",
        VirtualRouterNote.PriorityChanged => ". Run 'ha vrrp show' with the router's name to see its current priority and the result of each check.",
        VirtualRouterNote.IntervalDiffers => ". Configure the same interval on all hosts of this virtual router.",
        _ => "",
    };

    /// <summary>Returns the log text for a diagnostic from a router's state machine.</summary>
    internal static string Describe(VirtualRouterNote note) => note switch
    {
        VirtualRouterNote.LowerActive => "a router with a lower priority is also active",
        VirtualRouterNote.SecondOwner => "another router also advertises as the address owner (priority 255)",
        VirtualRouterNote.DuplicateAddress => "another host sends advertisements from this host's source address",
        VirtualRouterNote.ActiveBesideGrant => "another host also advertises as VRRP master, although the cluster promoted the router on this node",
        VirtualRouterNote.SilentWithoutLeave => "the active router stopped advertising, but the cluster does not permit this node to take over the virtual IPs",
        VirtualRouterNote.OldGrant => "ignored an outdated request from the ha daemon to promote this router, because that promotion has since been revoked, has expired or has been replaced; no action is needed",
        VirtualRouterNote.PriorityChanged => "this router's priority changed, because the result of a tracked check changed",
        VirtualRouterNote.IntervalDiffers => "the active router's advertisement interval differs from the one configured on this host",
        _ => "",
    };
}
